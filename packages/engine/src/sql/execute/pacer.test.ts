import { expect, test } from "vitest";
import type { GiveWay } from "#kv/api.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { Pacer, type StatementPlace } from "./pacer.ts";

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
