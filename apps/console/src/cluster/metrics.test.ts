import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  growthInSteps,
  peaksInSteps,
  quantileOf,
  ratesOf,
  readingGapMs,
  type Bucket,
  type Grid,
} from "./metrics.ts";

const second = 1_000;
const grid: Grid = { startMs: 0, stepMs: 10 * second, count: 3 };

/** Readings each five seconds from 0; `starts` names the process of each. */
function readings(starts: readonly number[]) {
  return { atMs: starts.map((_, index) => index * 5 * second), startedAtMs: starts };
}

function ratesOfSteps(starts: readonly number[], values: readonly number[]) {
  return ratesOf(growthInSteps(readings(starts), values, grid), grid.stepMs);
}

test("a counter's growth is spread over the time in which it was measured", () => {
  expect(ratesOfSteps([1, 1, 1, 1, 1, 1, 1], [0, 50, 100, 100, 100, 200, 400])).toEqual([
    10, 0, 30,
  ]);
});

test("a process that started anew counts from 0, even when it has passed the old value already", () => {
  expect(ratesOfSteps([1, 1, 2, 2, 2], [1_000, 1_100, 20, 40, 60])).toEqual([12, 4, null]);
  expect(ratesOfSteps([1, 1, 2, 2, 2], [10, 10, 500, 500, 500])).toEqual([50, 0, null]);
});

test("a counter that fell was reset, whatever its process says", () => {
  expect(ratesOfSteps([1, 1, 1, 1, 1], [1_000, 1_100, 30, 30, 30])).toEqual([13, 0, null]);
});

test("a counter that was not there yet has counted from 0", () => {
  expect(ratesOfSteps([1, 1, 1, 1, 1], [Number.NaN, Number.NaN, 40, 60, 60])).toEqual([4, 2, null]);
});

test("what nobody measured is a gap and not a zero", () => {
  const node = { atMs: [0, 5, 10, 30].map((at) => at * second), startedAtMs: [1, 1, 1, 1] };
  expect(30 * second - 10 * second).toBeGreaterThan(readingGapMs);
  const growths = growthInSteps(node, [0, 10, 20, 900], grid);
  expect(ratesOf(growths, grid.stepMs)).toEqual([2, null, null]);
  expect(peaksInSteps(node, [3, 9, Number.NaN, 4], { ...grid, count: 4 })).toEqual([
    9,
    null,
    null,
    4,
  ]);
});

test("no growth is lost or made up, however steps and readings lie", async () => {
  await fc.assert(
    fc.property(
      fc.array(
        fc.record({
          pauseMs: fc.integer({ min: 1, max: readingGapMs }),
          grown: fc.nat(1_000),
          isReset: fc.boolean(),
        }),
        { minLength: 1, maxLength: 40 },
      ),
      fc.integer({ min: 1, max: 30_000 }),
      (intervals, stepMs) => {
        const atMs = [7];
        const startedAtMs = [1];
        const values = [500];
        let total = 0;
        for (const { pauseMs, grown, isReset } of intervals) {
          atMs.push((atMs.at(-1) ?? 0) + pauseMs);
          startedAtMs.push((startedAtMs.at(-1) ?? 0) + (isReset ? 1 : 0));
          values.push(isReset ? grown : (values.at(-1) ?? 0) + grown);
          total += grown;
        }
        const count = Math.ceil(((atMs.at(-1) ?? 0) + 1) / stepMs);
        const growths = growthInSteps({ atMs, startedAtMs }, values, { startMs: 0, stepMs, count });
        const counted = growths.reduce((sum, { amount }) => sum + amount, 0);
        expect(counted).toBeCloseTo(total, 3);
      },
    ),
  );
});

/** Buckets as a node counts them: how many of the values are at most each bound. */
function bucketsOf(values: readonly number[], bounds: readonly number[]): Bucket[] {
  return [...bounds, Number.POSITIVE_INFINITY].map((le) => ({
    le,
    count: values.filter((value) => value <= le).length,
  }));
}

test("a percentile lies in the bucket of the value that has that rank", async () => {
  const bounds = [1, 2, 5, 10, 20, 50, 100];
  await fc.assert(
    fc.property(
      fc.array(fc.integer({ min: 1, max: 100 }), { minLength: 1, maxLength: 200 }),
      fc.constantFrom(0.5, 0.95, 0.99),
      (values, quantile) => {
        const sorted = values.toSorted((a, b) => a - b);
        const exact = sorted[Math.ceil(quantile * sorted.length) - 1] ?? 0;
        const upper = bounds.find((bound) => exact <= bound) ?? 0;
        const lower = bounds[bounds.indexOf(upper) - 1] ?? 0;
        const found = quantileOf(quantile, bucketsOf(values, bounds)) ?? Number.NaN;
        expect(found).toBeGreaterThanOrEqual(lower);
        expect(found).toBeLessThanOrEqual(upper);
      },
    ),
  );
});

test("beyond the last bound nothing is known, and without observations nothing at all", () => {
  expect(quantileOf(0.99, bucketsOf([80, 90], [10, 60]))).toBe(60);
  expect(quantileOf(0.99, bucketsOf([], [10, 60]))).toBeUndefined();
  expect(quantileOf(0.99, [])).toBeUndefined();
});
