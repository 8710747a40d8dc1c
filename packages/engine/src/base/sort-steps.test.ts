import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sortSteps, sortStepsByNumber } from "./sort-steps.ts";
import { allSteps } from "./steps.ts";

test("the order is that of Array.prototype.sort, equal items included, and others get their turns", async () => {
  const items = fc.array(fc.nat(20), { minLength: 0, maxLength: 5_000, size: "max" });
  await fc.assert(
    fc.property(items, (keys) => {
      const entries = keys.map((key, place) => ({ key, place }));
      const compare = (a: { key: number }, b: { key: number }): number => a.key - b.key;
      const steps = sortSteps(entries, compare);
      let pauses = 0;
      let step = steps.next();
      for (; step.done !== true; step = steps.next()) pauses++;
      expect(step.value).toEqual(entries.toSorted(compare));
      expect(pauses).toBeGreaterThanOrEqual(Math.floor(keys.length / 1_024));
    }),
    { numRuns: 30 },
  );
});

test("so is that of items with numbers that say only a part of it", async () => {
  const items = fc.array(fc.integer({ min: -20, max: 20 }), { maxLength: 9_000, size: "max" });
  await fc.assert(
    fc.property(items, (keys) => {
      const entries = keys.map((key, place) => ({ key, place }));
      const compare = (a: { key: number }, b: { key: number }): number => a.key - b.key;
      const numberOf = ({ key }: { key: number }) => (key > 15 ? Infinity : Math.trunc(key / 4));
      const sorted = allSteps(sortStepsByNumber(entries, numberOf, compare));
      expect(sorted).toEqual(entries.toSorted(compare));
    }),
    { numRuns: 30 },
  );
});
