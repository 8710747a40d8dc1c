import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test, vi } from "vitest";
import { SeedProcess } from "./seed-process.ts";

test("a seed that hangs or ends its process fails, and the next one runs", async () => {
  const folder = mkdtempSync(join(tmpdir(), "holo-seed-process-"));
  const program = join(folder, "seeds.mjs");
  writeFileSync(
    program,
    `process.on("message", ({ seed }) => {
      while (seed === 1);
      if (seed === 2) process.exit(3);
      process.send({ committed: seed, problems: [] });
    });`,
  );
  const seeds = new SeedProcess(60_000, pathToFileURL(program));
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => {
    seeds.close();
    vi.useRealTimers();
    rmSync(folder, { recursive: true });
  });
  const run = (seed: number) => seeds.run({ seed, nodes: 3, durationMs: 1 });
  const hanging = run(1);
  vi.advanceTimersByTime(60_000);
  expect((await hanging).problems).toEqual(["it hangs: no result after 60 s of real time"]);
  expect((await run(2)).problems).toEqual(["its process ended with 3"]);
  expect(await run(3)).toEqual({ committed: 3, problems: [] });
});
