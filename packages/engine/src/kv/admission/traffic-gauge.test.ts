import { expect, test } from "vitest";
import { TrafficGauge } from "./traffic-gauge.ts";

/** Asks every 10 ms for a second, while statements come at this rate. */
function lastAnswer(gauge: TrafficGauge, from: { count: number; ms: number }, perSecond: number) {
  let isBusy = false;
  for (let step = 0; step < 100; step++) {
    from.count += perSecond / 100;
    from.ms += 10;
    isBusy = gauge.isBusy(Math.floor(from.count), from.ms);
  }
  return isBusy;
}

test("a node is busy while many statements come, and no longer", () => {
  const gauge = new TrafficGauge();
  const from = { count: 0, ms: 0 };
  const answers = [10, 1_000, 0, 200, 50].map((rate) => lastAnswer(gauge, from, rate));
  expect(answers).toEqual([false, true, false, true, false]);
});

test("what happened since a question long ago says nothing about now", () => {
  const gauge = new TrafficGauge();
  gauge.isBusy(0, 0);
  expect(gauge.isBusy(1_000_000, 60_000)).toBe(false);
});
