import { expect, test } from "vitest";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { oids } from "./builtin-types.ts";
import { Interval, Jsonb, SqlArray, SqlRecord, timestampInfinity } from "./datum.ts";
import type { Datum } from "./datum.ts";
import { readSpilledRow, writeSpilledRow } from "./spilled-datum.ts";

test("each value comes back as it was, whatever its type", () => {
  const numbers = [0, -0, -1, 2 ** 31, 2 ** 51, -(2 ** 53), 0.1, NaN, Infinity, -Infinity, 1e300];
  const integers = [0n, -5n, 2n ** 51n, -(2n ** 51n) + 1n, timestampInfinity, -timestampInfinity];
  const array = new SqlArray(
    oids.int8,
    [1n, null, 3n, 4n],
    [
      { length: 2, lowerBound: -3 },
      { length: 2, lowerBound: 1 },
    ],
  );
  const row: readonly Datum[] = [
    ...numbers,
    ...integers,
    ...[null, true, false, "", "größer 🙂", new Uint8Array([0, 255])],
    new Interval(-1, 40, -(2n ** 60n)),
    new Jsonb(null),
    new Jsonb(["a", true, null]),
    array,
    new SqlArray(oids.text, [], []),
    new SqlRecord([1, "x", array], [oids.int4, oids.text, 1016]),
    new SqlRecord([1, null], [oids.int4, oids.text], ["id", "note"], 70_000),
  ];
  const writer = new ByteWriter();
  writeSpilledRow(writer, row);
  writeSpilledRow(writer, []);
  const reader = new ByteReader(writer.finish());
  expect(readSpilledRow(reader)).toEqual(row);
  expect([readSpilledRow(reader), reader.isAtEnd]).toEqual([[], true]);
});
