import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sqrtBigint } from "./numeric-functions.ts";
import { compareNumeric, decimalDigits, finiteNumeric, pow10, trimScale } from "./numeric.ts";

/** Also those next to a power of ten, where a logarithm cannot tell on which side they lie. */
const longIntegers = fc
  .tuple(fc.bigInt(1n, 10n ** 20n), fc.integer({ min: 0, max: 4_000 }), fc.bigInt(-2n, 2n))
  .chain(([first, zeros, offset]) =>
    fc.constantFrom(first, 1n).map((factor) => factor * 10n ** BigInt(zeros + 1) + offset),
  );

test("digits are counted as in the text", async () => {
  await fc.assert(
    fc.property(longIntegers, (value) => {
      const { length } = String(value);
      expect([decimalDigits(value), decimalDigits(-value)]).toEqual([length, length]);
    }),
    { seed: 1, numRuns: 400 },
  );
});

test("an integer root is the greatest whose square is not above the value", async () => {
  await fc.assert(
    fc.property(longIntegers, (root) => {
      const square = root * root;
      expect([square - 1n, square, square + 2n * root].map(sqrtBigint)).toEqual([
        root - 1n,
        root,
        root,
      ]);
    }),
    { seed: 2, numRuns: 200 },
  );
});

test.each([79, 80, 16_383, 16_384, 18_431, 131_072, 150_000])("10 to the power of %i", (power) => {
  expect(pow10(power) === 10n ** BigInt(power)).toBe(true);
});

test.each([15, 511, 512, 1_041])("%i zeros at the end of a fraction are dropped", (zeros) => {
  const trimmed = (scale: number) => trimScale(finiteNumeric(70n * pow10(zeros), scale));
  expect(trimmed(zeros)).toEqual(finiteNumeric(70n, 0));
  expect(trimmed(zeros + 3)).toEqual(finiteNumeric(7n, 2));
});

test("numerics of any lengths and scales are in the order of their values", async () => {
  const coefficients = fc.oneof(
    fc.bigInt(-3n, 3n),
    fc
      .tuple(fc.bigInt(-3n, 3n), fc.constantFrom(78, 79, 90))
      .map(([first, zeros]) => first * pow10(zeros)),
  );
  const numerics = fc.tuple(coefficients, fc.constantFrom(0, 1, 12, 90));
  await fc.assert(
    fc.property(numerics, numerics, (left, right) => {
      const difference = left[0] * pow10(right[1]) - right[0] * pow10(left[1]);
      const order = compareNumeric(finiteNumeric(...left), finiteNumeric(...right));
      expect(order).toBe(Math.sign(Number(difference)));
    }),
    { seed: 3, numRuns: 3_000 },
  );
});
