import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ByteWriter } from "#base/byte-writer.ts";
import { fixedContext } from "#testing/postgres-oracle.ts";
import { oids } from "./builtin-types.ts";
import type { Datum } from "./datum.ts";
import { finiteNumeric } from "./numeric.ts";
import { placeOf, printedBytesExpected } from "./stored-text.ts";
import { getType } from "./type.ts";
import { datumAtPlace, valueCodecFor } from "./value-codec.ts";

const context = fixedContext();

/** Of every length, and often with zeros at their end. */
const integers = (bits: readonly bigint[], zerosMax: bigint) =>
  fc
    .tuple(
      fc.oneof(...bits.map((count) => fc.bigInt(-(2n ** count), 2n ** count))),
      fc.bigInt(0n, zerosMax),
    )
    .map(([value, zeros]) => value - (value % 10n ** zeros));

const numerics = fc
  .tuple(integers([8n, 30n, 53n, 110n], 25n), fc.nat(45))
  .map(([coefficient, scale]) => finiteNumeric(coefficient, scale));

test.each<[string, number, fc.Arbitrary<Datum>]>([
  ["numerics", oids.numeric, numerics],
  ["timestamps", oids.timestamptz, integers([40n, 52n, 53n], 7n)],
  ["uuids", oids.uuid, fc.uuid()],
])(
  "%s are printed from their bytes as they are formatted, within their room",
  async (_, oid, datums) => {
    const type = getType(oid);
    const print = type.text.stored?.printer(context);
    const format = type.text.formatter(context);
    let printedCount = 0;
    await fc.assert(
      fc.property(datums, (datum) => {
        const writer = new ByteWriter().u8(0xff);
        valueCodecFor(oid).write(writer, datum);
        const place = placeOf(1, writer.length - 1);
        const stored = writer.u8(0xff).finish();
        const out = Buffer.alloc(3 + printedBytesExpected(place));
        const end = print?.(stored, place, out, 3) ?? -1;
        expect(format(datumAtPlace(type, stored, place))).toBe(format(datum));
        if (end === -1) return;
        printedCount++;
        expect(out.toString("utf8", 0, end)).toBe(`\0\0\0${format(datum)}`);
      }),
      { numRuns: 2_000 },
    );
    expect(printedCount).toBeGreaterThan(1_000);
  },
);
