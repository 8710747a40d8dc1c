import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { finiteNumeric } from "#sql/types/numeric.ts";
import { rowHasher } from "./row-hash.ts";
import { RowKey, RowTable } from "./row-table.ts";

/** Returns how many keys there are. */
function compareWithMap(typeOids: readonly number[], rows: readonly Row[]): number {
  const table = new RowTable(new RowKey(typeOids));
  const hash = rowHasher(typeOids);
  const numbers = new Map<unknown, number>();
  const differing = rows.filter((row) => {
    if (!numbers.has(hash(row))) numbers.set(hash(row), numbers.size);
    return table.numberOf(row) !== numbers.get(hash(row));
  });
  expect(differing).toEqual([]);
  return table.size;
}

test("keys are told apart as a Map does it, also those that are equal in several forms", () => {
  const random = new SimRandom(1);
  const pick = (values: readonly Datum[]): Datum => values[random.integer(values.length)] ?? null;
  const rows = Array.from({ length: 5_000 }, () => [
    pick([0, -0, NaN, 0.5, Infinity, 2 ** 40, null]),
    pick([finiteNumeric(10n, 1), finiteNumeric(100n, 2), finiteNumeric(11n, 1), null]),
    pick(["", "a", "a ", "b", null]),
  ]);
  expect(compareWithMap([oids.float8, oids.numeric, oids.bpchar], rows)).toBe(6 * 3 * 4);
});

test("so are many, and large integers that differ in their last bits", () => {
  const rows = Array.from({ length: 200_000 }, (_, at) => [2n ** 62n + BigInt(at % 150_000)]);
  expect(compareWithMap([oids.int8], rows)).toBe(150_000);
});

test("bigints come back as bigints, whatever their size", () => {
  const table = new RowTable(new RowKey([oids.int8, oids.int4]));
  const sizes = [0n, 1n, 2n ** 30n - 1n, 2n ** 30n, 2n ** 32n + 1n, 2n ** 63n - 1n];
  const rows = [null, ...sizes, ...sizes.map((size) => -size - 1n)].map((value) => [value, 1]);
  const numbers = [...rows, ...rows].map((row) => table.numberOf(row));
  expect(numbers).toEqual([...rows.keys(), ...rows.keys()]);
  expect(rows.map((_, number) => table.copyKey(number, []))).toEqual(rows);
});

test("a large table hashes short keys ahead, and leaves long ones to be paced", () => {
  const key = new RowKey([oids.text]);
  const table = new RowTable(key);
  const rows = [["a"], [null], ["7"]];
  expect(table.lookAhead(rows)).toBeUndefined();
  for (let number = 0; number < 70_000; number++) table.numberOf([String(number)]);
  expect(table.lookAhead(rows)).toEqual(Int32Array.from(rows, (row) => key.hashOf(row)));
  expect(table.lookAhead([...rows, ["long".repeat(100)]])).toBeUndefined();
});

test("long texts that differ in one character are told apart", () => {
  const rows = Array.from({ length: 2_000 }, (_, at) => [
    `${"x".repeat(at % 500)}é${"x".repeat(499 - (at % 500))}`,
  ]);
  expect(compareWithMap([oids.text], rows)).toBe(500);
});
