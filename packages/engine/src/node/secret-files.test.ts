import { chmodSync, mkdirSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { closeToOthers, isExposed } from "#runtime/real/permissions.ts";
import { readConfig } from "./config.ts";
import { SecretFiles } from "./secret-files.ts";

let folder: string;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "holo-secrets-test-"));
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

test("users are read again into what serves clients; a wrong file changes nothing", async () => {
  const file = (name: string, text: string) => {
    writeFileSync(join(folder, name), text);
    return join(folder, name);
  };
  const secrets = await SecretFiles.read(
    readConfig([`--pg-users-file=${file("users", "ada:one\nbob:two\n")}`], {}),
  );
  const { passwords } = secrets;
  file("users", "ada:three\n");
  await secrets.reload();
  expect([...passwords]).toEqual([["ada", "three"]]);
  file("users", "ada\n");
  await expect(secrets.reload()).rejects.toThrow("line 1 of");
  expect([...passwords]).toEqual([["ada", "three"]]);
});

test("the file of users may be saved as on Windows", async () => {
  const file = join(folder, "users");
  writeFileSync(file, "\uFEFFada:one\r\n\r\nbob:two\r\n");
  const { passwords } = await SecretFiles.read(readConfig([`--pg-users-file=${file}`], {}));
  expect(Object.fromEntries(passwords)).toEqual({ ada: "one", bob: "two" });
});

test("a data folder that others could read is closed to them, with all that is in it", () => {
  const log = join(folder, "wal");
  mkdirSync(log);
  writeFileSync(join(log, "1.wal"), "");
  for (const [path, mode] of [
    [folder, 0o755],
    [log, 0o755],
    [join(log, "1.wal"), 0o644],
  ] as const) {
    chmodSync(path, mode);
  }
  expect([closeToOthers(folder), closeToOthers(folder)]).toEqual([true, false]);
  const modes = [folder, log, join(log, "1.wal")].map((path) => statSync(path).mode & 0o777);
  expect(modes).toEqual([0o700, 0o700, 0o600]);
});

const isRoot = process.getuid?.() === 0;

/** Root may read and change everything. */
function asOrdinaryUser<Result>(act: () => Result): Result {
  if (isRoot) process.seteuid?.("nobody");
  try {
    return act();
  } finally {
    if (isRoot) process.seteuid?.(0);
  }
}

test("a data folder may be a volume with a lost+found that the node cannot read", () => {
  chmodSync(folder, 0o777);
  mkdirSync(join(folder, "lost+found"), { mode: 0 });
  const file = join(folder, "store.mdb");
  const isClosedNow = asOrdinaryUser(() => {
    writeFileSync(file, "", { mode: 0o644 });
    return closeToOthers(folder);
  });
  chmodSync(join(folder, "lost+found"), 0o700);
  expect(statSync(file).mode & 0o777).toBe(0o600);
  // A folder of root's stays as it is, and the log must not say otherwise.
  expect(isClosedNow).toBe(!isRoot);
});

test("a secret that others can read is exposed", () => {
  const file = join(folder, "users");
  writeFileSync(file, "");
  const exposed = [0o600, 0o604, 0o644].map((mode) => {
    chmodSync(file, mode);
    return isExposed(file);
  });
  expect(exposed).toEqual([false, true, true]);
});
