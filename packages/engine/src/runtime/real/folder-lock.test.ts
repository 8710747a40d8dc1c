import { mkdtempSync, readFileSync, rmSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { FolderInUse, lockFolder } from "./folder-lock.ts";

let folder: string;
const file = () => join(folder, "process.lock");

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "holo-lock-test-"));
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

test("who has the same number is kept out too, as the first process of another container", () => {
  const release = lockFolder(folder);
  expect(() => lockFolder(folder)).toThrow(`is in use by process ${process.pid}`);
  release();
  lockFolder(folder)();
});

test("the file is never empty, since a full disk would not give its block back", () => {
  lockFolder(folder)();
  expect(readFileSync(file(), "utf8")).toBe("\n");
});

test("the holder in another container is named by its host", () => {
  const release = lockFolder(folder);
  writeFileSync(file(), "1 4711 locked pid:[1] db-2\n");
  expect(() => lockFolder(folder)).toThrow(
    "in use by process 1 of another container or machine, whose host name is db-2",
  );
  release();
});

test("what the file says is history once the kernel's lock is free", () => {
  writeFileSync(file(), `${process.ppid} ${ticksOf(process.ppid)} locked pid:[1] db-2\n`);
  lockFolder(folder)();
  // Written by a release that knows no other lock: its process lives.
  writeFileSync(file(), `${process.ppid} ${ticksOf(process.ppid)}\n`);
  expect(() => lockFolder(folder)).toThrow(FolderInUse);
});

test("a file that was removed under its holder locks nothing, and the next one holds again", () => {
  lockFolder(folder);
  unlinkSync(file());
  const release = lockFolder(folder);
  expect(() => lockFolder(folder)).toThrow(FolderInUse);
  release();
});

function ticksOf(pid: number): string {
  return readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]?.split(" ")[19] ?? "?";
}
