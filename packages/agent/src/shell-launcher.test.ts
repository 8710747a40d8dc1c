import { mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { ShellLauncher } from "./shell-launcher.ts";

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "holo-agent-"));
});
afterEach(() => rm(folder, { recursive: true }));

const launcher = (code: string) =>
  new ShellLauncher(folder, async () => ({
    file: process.execPath,
    arguments: ["-e", code],
    environment: process.env,
  }));

test("a process is found by the next agent, takes SIGTERM, and tells both how it ended", async () => {
  const first = launcher(
    `process.on("SIGTERM", () => { console.error("bye"); process.exit(7); });
     console.log("up"); setInterval(() => {}, 1000);`,
  );
  const started = await first.launch();
  while ((await first.logEnd()) !== "up") await new Promise((resolve) => setTimeout(resolve, 10));
  const second = launcher("never run");
  const found = await second.find();
  if (found === undefined || !("exit" in found)) throw new Error("it runs and was not found");
  expect(found.pid).toBe(started.pid);

  found.signal("SIGTERM");
  expect(await Promise.all([started.exit, found.exit])).toEqual([7, 7]);
  expect(await second.logEnd()).toBe("up\nbye");
  expect(await launcher("never run").find()).toEqual({ pid: started.pid, code: 7 });
});

test("a process whose exit code cannot be read has ended all the same", async () => {
  const started = await launcher("setTimeout(() => process.exit(3), 100)").launch();
  await mkdir(join(folder, "node.exit"));
  expect(await started.exit).toBe(3);
  expect(await launcher("never run").find()).toEqual({ pid: started.pid, code: undefined });
});

test("a process runs although it cannot be written down, and is once that works again", async () => {
  const obstacle = join(folder, "node.pid.new");
  await mkdir(obstacle);
  const started = await launcher("setInterval(() => {}, 1000)").launch();
  const find = () => launcher("never run").find();
  try {
    expect(await find()).toBeUndefined();
    await rm(obstacle, { recursive: true });
    await expect.poll(find, { timeout: 10_000 }).toMatchObject({ pid: started.pid });
  } finally {
    started.signal("SIGKILL");
  }
  expect(await started.exit).toBe(137);
});
