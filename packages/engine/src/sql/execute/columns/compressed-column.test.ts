import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import type { Datum } from "#sql/types/datum.ts";
import { finiteNumeric } from "#sql/types/numeric.ts";
import {
  datumAt,
  NumberBuilder,
  TextBuilder,
  type BuiltColumn,
  type ColumnBuilder,
} from "./column.ts";
import { compressed, expanded } from "./compressed-column.ts";
import { DecimalBuilder } from "./decimal-builder.ts";

const integers = () => new NumberBuilder("bigint", false);
const floats = () => new NumberBuilder("number", true);
const rowCount = 512;

function columnOf(builder: ColumnBuilder, valueAt: (row: number) => Datum): BuiltColumn {
  for (let row = 0; row < rowCount; row++) builder.datum(valueAt(row));
  return builder.finish();
}

/** Each with the bytes that a value then takes; 0: it is left as it is. */
const cases: readonly (readonly [string, () => ColumnBuilder, (row: number) => Datum, number])[] = [
  ["small integers", integers, (row) => BigInt(row % 256), 1],
  ["one more of them", integers, (row) => BigInt(row % 257), 2],
  ["integers on both sides of zero", integers, (row) => BigInt((row % 256) - 100), 1],
  ["large ids with nulls", integers, (row) => (row % 7 ? 2n ** 52n - BigInt(row) : null), 2],
  ["times a second apart", integers, (row) => 10n ** 15n + BigInt(row * 1e6), 4],
  ["all of int4", integers, (row) => (row % 2 ? 2n ** 31n - 1n : -(2n ** 31n)), 0],
  ["integers far apart", integers, (row) => BigInt(row % 2) << 32n, 0],
  ["integers beyond doubles", integers, (row) => 2n ** 60n + BigInt(row), 0],
  ["nothing but nulls", integers, () => null, 1],
  ["prices", floats, (row) => (row * 7 - 900) / 100, 2],
  ["thirds", floats, (row) => row / 3, 0],
  ["a negative zero", floats, (row) => (row === 300 ? -0 : 1), 0],
  ["no number", floats, (row) => (row === 300 ? NaN : 1), 0],
  ["infinite dates", floats, () => Infinity, 0],
  ["numerics", () => new DecimalBuilder(), (row) => finiteNumeric(BigInt(row), row % 3), 2],
  ["256 texts", () => new TextBuilder(), (row) => `text ${row % 256}`, 1],
  ["257 texts", () => new TextBuilder(), (row) => `text ${row % 257}`, 0],
];

test.each(cases)("a column of %s comes back as it was", (_name, newBuilder, valueAt, bytes) => {
  const column = columnOf(newBuilder(), valueAt);
  const small = compressed(column);
  expect(small.kind === "compressed" ? small.numbers.offsets.BYTES_PER_ELEMENT : 0).toBe(bytes);
  expect(small.bytes < column.bytes).toBe(bytes > 0);
  expect(compressed(small)).toBe(small);
  const whole = expanded(small);
  for (let row = 0; row < rowCount; row++) expect(datumAt(whole, row)).toEqual(valueAt(row));
});

test("floats of any size and scale come back bit for bit", () => {
  let compressedCount = 0;
  for (let seed = 0; seed < 300; seed++) {
    const random = new SimRandom(seed);
    const base = random.pick([0, 1, -1]) * 2 ** random.integer(56);
    const [spread, divisor] = [2 ** random.integer(31), 10 ** random.integer(8)];
    const column = columnOf(floats(), () => (base + random.integer(spread)) / divisor);
    const small = compressed(column);
    if (small !== column) compressedCount++;
    expect(expanded(small), `seed ${seed}`).toEqual(column);
  }
  expect(compressedCount).toBeGreaterThan(200);
});
