import { expect, test } from "vitest";
import { JobThrottle } from "./job-throttle.ts";

interface Course {
  /** Share of the time that the job works, over the last half. */
  readonly share: number;
  /** How many times as long statements took then as without the job. */
  readonly slowdown: number;
}

/**
 * A minute of a job, in pieces of 10 ms, beside clients whose statements take 5 ms alone. Each share of the time that the
 * job works makes them slower by `harm` times that share.
 */
function run(harm: number, everyMs: number): Course {
  const throttle = new JobThrottle();
  let recent = 0;
  let workedMs = 0;
  const took = { sum: 0, count: 0 };
  let workEndsMs = 0;
  let restEndsMs = 500;
  let nextMs = everyMs;
  for (let nowMs = 0; nowMs < 60_000; nowMs++) {
    const isWorking = nowMs < workEndsMs;
    recent += 0.02 * ((isWorking ? 1 : 0) - recent);
    if (isWorking && nowMs >= 30_000) workedMs++;
    if (nowMs === workEndsMs && nowMs > 0) restEndsMs = nowMs + throttle.restMs(10, nowMs);
    if (nowMs >= restEndsMs && nowMs >= workEndsMs) workEndsMs = nowMs + 10;
    if (nowMs < nextMs) continue;
    nextMs = nowMs + everyMs;
    const statementMs = 5 * (1 + harm * recent);
    throttle.finished(nowMs - statementMs, nowMs);
    if (nowMs >= 30_000) {
      took.sum += statementMs / 5;
      took.count++;
    }
  }
  return { share: workedMs / 30_000, slowdown: took.sum / Math.max(1, took.count) };
}

test("a job that nobody feels works nearly all of the time", () => {
  expect(run(0.1, 2).share).toBeGreaterThan(0.8);
});

test("one that would make statements take four times as long works less", () => {
  const { share, slowdown } = run(3, 2);
  expect(slowdown).toBeLessThan(1.7);
  expect(share).toBeGreaterThan(0.08);
  expect(share).toBeLessThan(0.4);
});

test("without clients there is no rest", () => {
  const throttle = new JobThrottle();
  for (let nowMs = 0; nowMs < 10_000; nowMs += 10) expect(throttle.restMs(10, nowMs)).toBe(0);
  throttle.finished(9_990, 10_000);
  expect([throttle.restMs(10, 10_010) > 0, throttle.tasks(10_010)]).toEqual([true, 1]);
  expect([throttle.restMs(10, 10_500), throttle.tasks(10_500)]).toEqual([0, 4]);
});

test("on a node whose clients feel nothing of it, a job takes longer turns within seconds", () => {
  const throttle = new JobThrottle();
  for (let nowMs = 0, workMs = 500; nowMs < 4_000; nowMs++) {
    throttle.finished(nowMs - 5, nowMs);
    if (nowMs >= workMs) workMs = nowMs + 10 + throttle.restMs(10, nowMs);
  }
  expect([throttle.tasks(4_000), throttle.sliceMs]).toEqual([4, 2]);
});

test("a job that has read at full effort begins to write with care", () => {
  const throttle = new JobThrottle();
  for (let nowMs = 0, workMs = 500; nowMs < 4_000; nowMs++) {
    throttle.finished(nowMs - 5, nowMs);
    if (nowMs >= workMs) workMs = nowMs + 10 + throttle.restMs(10, nowMs, "reading");
  }
  expect([throttle.restMs(10, 4_000, "reading"), throttle.sliceMs]).toEqual([0, 2]);
  expect([throttle.restMs(10, 4_001, "writing"), throttle.tasks(4_001)]).toEqual([10, 1]);
  // Another job that reads meanwhile holds back as much, since nobody can tell who does the harm.
  expect(throttle.restMs(10, 4_002, "reading")).toBe(10);
});
