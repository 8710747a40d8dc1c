import { expect, test } from "vitest";
import type { RangeId } from "#base/ids.ts";
import { decodeAbsorbed, encodeAbsorbed } from "./merge.ts";

test("a range that is split and merged again and again remembers each that it took over", () => {
  let shared: readonly RangeId[] = [];
  for (let id = 1; id <= 12; id++)
    shared = decodeAbsorbed(encodeAbsorbed([...shared, ...shared, id]));
  // The left half has taken over range 20 since the last split.
  expect(decodeAbsorbed(encodeAbsorbed([...shared, 20, ...shared, 21]))).toEqual([
    ...shared,
    20,
    21,
  ]);
});
