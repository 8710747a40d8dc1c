import * as fc from "fast-check";
import { expect, test } from "vitest";
import { bigintOf, numberOf } from "./int64.ts";

/** Near a power of two, where halves, signs and rounding change. */
const nearEdges = fc
  .tuple(fc.bigInt(0n, 70n), fc.bigInt(-1_030n, 1_030n), fc.constantFrom(1n, -1n))
  .map(([bits, offset, sign]) => sign * 2n ** bits + offset);
const bigints = fc.oneof(nearEdges, fc.bigInt(-(2n ** 65n), 2n ** 65n));

test("both ways give what the language's conversions do", async () => {
  await fc.assert(
    fc.property(bigints, (value) => {
      expect(numberOf(value)).toBe(Number(value));
      expect(bigintOf(Number(value))).toBe(BigInt(Number(value)));
    }),
    { seed: 1, numRuns: 5_000 },
  );
  expect(bigintOf(-0)).toBe(0n);
});

test.each([0.5, NaN, Infinity])("%d is no bigint", (value) => {
  expect(() => bigintOf(value)).toThrow(RangeError);
});
