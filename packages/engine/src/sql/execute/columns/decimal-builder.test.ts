import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { readStoredNumeric, storeNumeric } from "#sql/types/builtin/numeric.ts";
import { finiteNumeric, type Numeric } from "#sql/types/numeric.ts";
import { datumAt, type Column } from "./column.ts";
import { DecimalBuilder } from "./decimal-builder.ts";

function stored(value: Numeric): Uint8Array {
  const writer = new ByteWriter();
  storeNumeric(writer, value);
  return writer.finish();
}

function columnOf(values: readonly (Numeric | null)[], from: "bytes" | "datums"): Column {
  const builder = new DecimalBuilder();
  for (const value of values) {
    if (value === null || from === "datums") builder.datum(value);
    else builder.bytes(Buffer.concat([Buffer.of(9), stored(value)]), 1, 1 + stored(value).length);
  }
  return builder.finish();
}

/** So many bits of digits that matter, of which up to `places` stand behind the point, and then some zeros. */
const numerics = (bits: number, places: number) =>
  fc
    .tuple(fc.bigInt(-(2n ** BigInt(bits)), 2n ** BigInt(bits)), fc.nat(places), fc.nat(45))
    .map(([digits, scale, zeros]) => finiteNumeric(digits * 10n ** BigInt(zeros), scale + zeros));

test.each(["bytes", "datums"] as const)(
  "a column made of %s has what it was given",
  async (from) => {
    const value = fc.oneof(numerics(4, 3), numerics(30, 100), numerics(53, 2), numerics(130, 2));
    await fc.assert(
      fc.property(fc.array(fc.option(value), { maxLength: 4 }), (values) => {
        const column = columnOf(values, from);
        expect(values.map((_, row) => datumAt(column, row))).toEqual(values);
        for (const one of values) {
          if (one !== null) expect(readStoredNumeric(new ByteReader(stored(one)))).toEqual(one);
        }
      }),
      { numRuns: 1_000 },
    );
  },
);

test.each(["bytes", "datums"] as const)(
  "amounts of any scale are numbers, from %s",
  async (from) => {
    await fc.assert(
      fc.property(fc.array(fc.option(numerics(32, 6))), (values) => {
        expect(columnOf(values, from).kind).toBe("decimals");
      }),
    );
  },
);

test("values of one scale need no scale for each row", () => {
  const values = [finiteNumeric(500n, 2), null, finiteNumeric(1_250n, 2)];
  expect(columnOf(values, "bytes")).toMatchObject({ scale: 2, shownScales: undefined });
});
