import { expect, test } from "vitest";
import type { GiveWay } from "#kv/api.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { onThread, type Steps } from "#sql/types/steps.ts";
import { inSteps, Pacer, type StatementPlace } from "./pacer.ts";

const place: StatementPlace = {
  isBackground: false,
  restMs: () => 0,
  releaseWhile: (_, wait) => wait,
};

test.each<[GiveWay, number, number]>([
  ["no", 3, 0],
  ["smallSteps", 3, 0],
  ["rests", 3, 6],
  ["rests", 1_000, 10],
])("a load that gives way by %s pauses after %d ms for %d", async (way, workedMs, restMs) => {
  const clock = new SimClock();
  const { signal } = new AbortController();
  const pacer = new Pacer(simRuntime(1, { clock }), () => signal, place);
  pacer.restFor({ mayKeepOthersWaiting: false, giveWay: () => way });
  await clock.time.runFor(workedMs);
  await clock.run(Promise.resolve(pacer.pace()));
  expect(Math.floor(clock.nowMs())).toBe(workedMs + restMs);
});

test("others have a turn between a thread's answer and the work on it", async () => {
  const clock = new SimClock();
  const { signal } = new AbortController();
  const pacer = new Pacer(simRuntime(1, { clock }), () => signal, place);
  const order: string[] = [];
  const job = { name: "echo", run: (request: string) => request };
  function* steps(): Steps<void> {
    clock.soon(() => order.push("others"));
    order.push((yield* onThread(job, "answer")) ?? "none");
  }
  await clock.run(inSteps(steps(), pacer));
  expect(order).toEqual(["others", "answer"]);
});
