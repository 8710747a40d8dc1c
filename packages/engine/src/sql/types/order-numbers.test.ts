import * as fc from "fast-check";
import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { citextType } from "./builtin/citext.ts";
import { oids } from "./builtin-types.ts";
import { comparatorFor } from "./compare.ts";
import type { Datum } from "./datum.ts";
import {
  decimalDigits,
  finiteNumeric,
  formatNumeric,
  numericInfinity,
  numericNaN,
  numericNegativeInfinity,
  numericToNumber,
} from "./numeric.ts";
import { orderNumbersFor } from "./order-numbers.ts";

function numbersOf(typeOid: number, values: readonly Datum[]): readonly number[] {
  const numbers = orderNumbersFor(typeOid)?.();
  assert(numbers !== undefined, "the type has no numbers");
  for (const value of values) numbers.learn(value);
  return values.map((value) => numbers.numberOf(value));
}

function expectInOrder(typeOid: number, values: readonly Datum[]): void {
  const compare = comparatorFor(typeOid);
  const numbers = numbersOf(typeOid, values);
  expect(numbers).not.toContain(NaN);
  for (const [at, value] of values.entries()) {
    const lower = values.filter((_, other) => (numbers[other] ?? 0) < (numbers[at] ?? 0));
    expect(lower.filter((other) => compare(other, value) >= 0)).toEqual([]);
  }
}

test("a text with a smaller number comes first", async () => {
  const unit = fc.constantFrom(..."\x01ab\x7f\x80éĀ\u7eff\u7f00\u7f01\uffee".split(""), "😀", "😁");
  const ends = fc.array(fc.string({ unit, maxLength: 8 }), { maxLength: 20 });
  await fc.assert(
    fc.property(
      fc.constantFrom("", "https://", "x".repeat(127), "x".repeat(200)),
      ends,
      (start, some) =>
        expectInOrder(
          oids.text,
          some.map((end) => start + end),
        ),
    ),
    { numRuns: 500 },
  );
});

test("what all texts begin with does not keep their numbers from telling them apart", () => {
  const texts = ["a", "b", "é", "я"].map((end) => `https://example.com/${end}`);
  expect(new Set(numbersOf(oids.text, texts)).size).toBe(texts.length);
});

test("texts that are not compared by their characters have no numbers", () => {
  expect(orderNumbersFor(citextType.oid)).toBeUndefined();
});

test("the spaces at the end of a padded text have no part in its number", () => {
  const texts = ["a", "a  ", "a\x01", "a b", `a${" ".repeat(300)}b`, "", " "];
  expectInOrder(oids.bpchar, texts);
  expect(new Set(numbersOf(oids.bpchar, ["a ", "b "])).size).toBe(2);
});

const coefficients = fc
  .tuple(
    fc.bigInt(-12n, 12n),
    fc.constantFrom(1n, 10n ** 8n, 10n ** 15n, 2n ** 53n, 10n ** 400n),
    fc.bigInt(-1n, 1n),
  )
  .map(([factor, power, offset]) => factor * power + offset);
const finite = fc
  .tuple(
    fc.oneof(coefficients, fc.bigInt(-(2n ** 54n), 2n ** 54n)),
    fc.constantFrom(0, 1, 2, 8, 9, 15, 22, 23, 400),
  )
  .map(([coefficient, scale]) => finiteNumeric(coefficient, scale));

test("so does a numeric, whatever its scale", async () => {
  const special = fc.constantFrom(numericNaN, numericInfinity, numericNegativeInfinity);
  await fc.assert(
    fc.property(
      fc.array(fc.oneof({ arbitrary: finite, weight: 9 }, special), { maxLength: 30 }),
      (values) => expectInOrder(oids.numeric, values),
    ),
    { numRuns: 300 },
  );
});

test("a numeric has the double and the digits that its text has", async () => {
  await fc.assert(
    fc.property(finite, (value) => {
      expect(numericToNumber(value)).toBe(Number(formatNumeric(value)));
      expect(decimalDigits(value.coefficient)).toBe(
        String(value.coefficient).replace(/^[-0]/, "").length,
      );
    }),
    { numRuns: 2_000 },
  );
});
