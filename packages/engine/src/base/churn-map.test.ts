import { getHeapSpaceStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ChurnMap } from "./churn-map.ts";

test("it has the entries of a Map, in their order", async () => {
  const steps = fc.array(fc.tuple(fc.boolean(), fc.nat(12)), { minLength: 600, maxLength: 900 });
  const isLikeMap = fc.property(steps, (all) => {
    const [map, twin] = [new ChurnMap<number, number>(), new Map<number, number>()];
    for (const [at, [isSet, key]] of all.entries()) {
      for (const each of [map, twin]) {
        if (isSet) each.set(key, at);
        else each.delete(key);
      }
      expect([map.size, map.has(key), map.get(key), ...map]).toEqual([
        twin.size,
        twin.has(key),
        twin.get(key),
        ...twin,
      ]);
    }
  });
  await fc.assert(isLikeMap, { seed: 17, numRuns: 10 });
});

test("entries that have left do not reach the old generation", () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as (options?: { type: "minor" }) => void;
  const oldBytes = () =>
    getHeapSpaceStatistics().find(({ space_name }) => space_name === "old_space")
      ?.space_used_size ?? NaN;
  const map = new ChurnMap<number, readonly number[]>();
  const [count, underWay, valueBytes] = [10_000, 20, 2_000];
  const churn = (from: number, to: number): void => {
    for (let key = from; key < to; key++) {
      map.set(key, Array.from<number>({ length: valueBytes / 8 }).fill(0.5));
      map.delete(key - underWay);
      if (key % 500 === 0) collect({ type: "minor" });
    }
  };
  churn(0, 100);
  collect();
  const before = oldBytes();
  churn(100, count);
  expect(oldBytes() - before).toBeLessThan((count * valueBytes) / 10);
});
