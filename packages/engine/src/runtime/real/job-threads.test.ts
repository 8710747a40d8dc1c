import { expect, test } from "vitest";
import type { ThreadJob } from "#base/thread-job.ts";
import { SimLog, type LogLine } from "#runtime/sim/sim-log.ts";
import { jobThreads } from "./job-threads.ts";

/** The thread's program has the body. */
const job: ThreadJob<string, string> = { name: "shout", run: () => "" };

const program = `
  import { parentPort } from "node:worker_threads";
  parentPort.on("message", ([, word]) => {
    while (word === "for ever");
    if (word === "fault") throw new Error(word);
    parentPort.postMessage(word.toUpperCase());
  });`;
const programUrl = new URL(`data:text/javascript,${encodeURIComponent(program)}`);

const { signal } = new AbortController();

test("a job that never ends keeps no other waiting, and a cancel ends it", async () => {
  const onThread = jobThreads(programUrl, new SimLog());
  const statement = new AbortController();
  const endless = onThread(job, "for ever", statement.signal);
  const others = ["a", "fault", "b"].map((word) => onThread(job, word, signal));
  expect(await Promise.all(others)).toEqual(["A", undefined, "B"]);
  statement.abort("cancelled");
  await expect(endless).rejects.toBe("cancelled");
});

test("others have a turn between an answer and the work on it", async () => {
  const onThread = jobThreads(programUrl, new SimLog());
  const order: (string | undefined)[] = [];
  process.once("worker", (worker) => {
    worker.once("message", () => setImmediate(() => setImmediate(() => order.push("others"))));
  });
  order.push(await onThread(job, "a", signal));
  expect(order).toEqual(["others", "A"]);
});

test("without its program, the caller is left to do the job, and the log says so", async () => {
  const lines: LogLine[] = [];
  const onThread = jobThreads(
    new URL("missing.mjs", import.meta.url),
    new SimLog((line) => lines.push(line)),
  );
  expect(await onThread(job, "a", signal)).toBeUndefined();
  expect(lines).toMatchObject([{ level: "warn" }]);
});
