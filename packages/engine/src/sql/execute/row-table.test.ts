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

test("so are long texts that differ in one character", () => {
  const rows = Array.from({ length: 2_000 }, (_, at) => [
    `${"x".repeat(at % 500)}é${"x".repeat(499 - (at % 500))}`,
  ]);
  expect(compareWithMap([oids.text], rows)).toBe(500);
});
