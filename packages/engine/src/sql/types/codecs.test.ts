import { hstore, hstoreOf } from "./builtin/hstore.ts";
import { rangeTypes } from "./builtin/range.ts";
import * as fc from "fast-check";
import { packTimeWithZone } from "./time-with-zone.ts";
import { describe, expect, test } from "vitest";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes } from "#base/bytes.ts";
import { KeyReader, KeyWriter } from "#base/key-encoding.ts";
import { fixedContext } from "#testing/postgres-oracle.ts";
import { parseBinary } from "./binary-format.ts";
import { oids } from "./builtin-types.ts";
import { formatAddress } from "./network-address.ts";
import { comparatorFor, hashKeyFor } from "./compare.ts";
import { Interval, Jsonb, SqlRange } from "./datum.ts";
import type { Datum, JsonValue } from "./datum.ts";
import { arrayOf } from "./array-text.ts";
import { jsonObject } from "./json-text.ts";
import { findEqualValueDecoder, findKeyColumnDecoder, keyColumnEncoder } from "./key-codec.ts";
import { Numeric, numericInfinity, numericNaN, numericNegativeInfinity } from "./numeric.ts";
import { orderNumbersFor } from "./order-numbers.ts";
import { formatText, parseText } from "./text-format.ts";
import { writeBinary } from "./type-parts.ts";
import { getType } from "./type.ts";
import { valueCodecFor } from "./value-codec.ts";

const text = fc
  .string({ unit: "grapheme", maxLength: 12 })
  .filter((value) => !value.includes("\0"));
/** With a length of the network that makes many share one. */
const address = fc
  .oneof(
    fc.uint8Array({ minLength: 4, maxLength: 4 }),
    fc.uint8Array({ minLength: 16, maxLength: 16 }),
  )
  .chain((bytes) =>
    fc.nat({ max: bytes.length * 8 }).map((bits) => `${formatAddress(bytes)}/${bits}`),
  );

const word = fc.oneof(
  text,
  fc.string({ unit: fc.constantFrom('"', "\\", ",", "=>", " ", "NULL") }),
);

function range(oid: number, value: fc.Arbitrary<number | bigint>): fc.Arbitrary<Datum> {
  return fc
    .tuple(fc.option(value), fc.option(value), fc.boolean(), fc.boolean())
    .filter(([lower, upper]) => lower === null || upper === null || lower <= upper)
    .map((parts) => rangeTypes.get(oid)?.algebra.canonical(new SqlRange(...parts)) ?? null);
}

const macaddr = (length: number): fc.Arbitrary<string> =>
  fc
    .array(fc.nat({ max: 255 }), { minLength: length, maxLength: length })
    .map((bytes) => bytes.map((byte) => byte.toString(16).padStart(2, "0")).join(":"));

const showPoint = (x: number, y: number): string =>
  `(${formatText(oids.float8, x, fixedContext())},${formatText(oids.float8, y, fixedContext())})`;

const int8 = fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n });
const unsigned = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const numeric = fc.oneof(
  fc
    .record({ coefficient: fc.bigInt({ min: -(10n ** 30n), max: 10n ** 30n }), scale: fc.nat(20) })
    .map(({ coefficient, scale }) => new Numeric("finite", coefficient, scale)),
  fc.constantFrom(numericNaN, numericInfinity, numericNegativeInfinity),
);
const micros = fc.bigInt({ min: -211_813_488_000_000_000n, max: 9_223_371_331_199_999_999n });
const json = fc.letrec<{ value: JsonValue }>((tie) => ({
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(null, true, false),
    text,
    fc.integer().map((value) => new Numeric("finite", BigInt(value), 1)),
    fc.array(tie("value"), { maxLength: 3 }),
    fc.array(fc.tuple(text, tie("value")), { maxLength: 3 }).map(jsonObject),
  ),
})).value;

const types: readonly (readonly [name: string, typeOid: number, arbitrary: fc.Arbitrary<Datum>])[] =
  [
    ["bool", oids.bool, fc.boolean()],
    ["int2", oids.int2, fc.integer({ min: -32_768, max: 32_767 })],
    ["int4", oids.int4, fc.integer()],
    ["int8", oids.int8, int8],
    ["float8", oids.float8, fc.double()],
    ["float4", oids.float4, fc.float()],
    ["numeric", oids.numeric, numeric],
    ["text", oids.text, text],
    ["bytea", oids.bytea, fc.uint8Array({ maxLength: 12 })],
    [
      "date",
      oids.date,
      fc.oneof(
        fc.integer({ min: -2_451_545, max: 100_000_000 }),
        fc.constantFrom(Infinity, -Infinity),
      ),
    ],
    ["timestamp", oids.timestamp, micros],
    ["timestamptz", oids.timestamptz, micros],
    [
      "timetz",
      oids.timetz,
      fc
        .tuple(
          fc.bigInt({ min: 0n, max: 86_400_000_000n }),
          fc.integer({ min: -57_599, max: 57_599 }),
        )
        .map(([time, offset]) => packTimeWithZone({ micros: time, offset })),
    ],
    [
      "interval",
      oids.interval,
      fc
        .tuple(
          fc.integer({ min: -9999, max: 9999 }),
          fc.integer({ min: -99_999, max: 99_999 }),
          micros,
        )
        .map(([months, days, rest]) => new Interval(months, days, rest / 1000n)),
    ],
    ["uuid", oids.uuid, fc.uuid()],
    ["int4range", 3904, range(3904, fc.integer({ min: -3, max: 3 }))],
    ["tstzrange", 3910, range(3910, fc.bigInt({ min: -3n, max: 3n }))],
    ["hstore", hstore.oid, fc.array(fc.tuple(word, fc.option(word))).map(hstoreOf)],
    ["money", 790, int8],
    ["inet", 869, address],
    ["bit varying", 1562, fc.string({ unit: fc.constantFrom("0", "1"), maxLength: 20 })],
    ["macaddr", 829, macaddr(6)],
    ["macaddr8", 774, macaddr(8)],
    ["point", oids.point, fc.tuple(fc.double(), fc.double()).map(([x, y]) => showPoint(x, y))],
    ["pg_lsn", oids.pgLsn, unsigned],
    ["xid8", oids.xid8, unsigned],
    [
      "tid",
      oids.tid,
      fc
        .tuple(fc.nat({ max: 2 ** 32 - 1 }), fc.nat({ max: 65_535 }))
        .map(([block, number]) => BigInt(block) * 65_536n + BigInt(number)),
    ],
    ["jsonb", oids.jsonb, json.map((value) => new Jsonb(value))],
    [
      "int4[]",
      oids.int4Array,
      fc.array(fc.option(fc.integer()), { maxLength: 4 }).map((items) => arrayOf(oids.int4, items)),
    ],
    [
      "text[]",
      oids.textArray,
      fc.array(fc.option(text), { maxLength: 4 }).map((items) => arrayOf(oids.text, items)),
    ],
  ];

const context = fixedContext({ timeZone: "Europe/Berlin" });

function keyOf(typeOid: number, datum: Datum): Uint8Array {
  const writer = new KeyWriter();
  keyColumnEncoder(typeOid)(writer, datum);
  return writer.finish();
}

/** -0 and 0 are one key, as they are one value to SQL. */
function plain(datum: Datum): Datum {
  return datum === 0 ? 0 : datum;
}

describe.each(types)("%s", (_name, typeOid, arbitrary) => {
  test("text form reads back as it was", async () => {
    await fc.assert(
      fc.property(arbitrary, (datum) => {
        const shown = formatText(typeOid, datum, context);
        expect(parseText(typeOid, -1, shown, context)).toEqual(datum);
      }),
    );
  });

  test("binary form reads back as it was", async () => {
    await fc.assert(
      fc.property(arbitrary, (datum) => {
        expect(
          parseBinary(typeOid, -1, writeBinary(getType(typeOid), datum, context), context),
        ).toEqual(datum);
      }),
    );
  });

  test("row form reads back as it was", async () => {
    const codec = valueCodecFor(typeOid);
    await fc.assert(
      fc.property(arbitrary, (datum) => {
        const writer = new ByteWriter();
        codec.write(writer, datum);
        const reader = new ByteReader(writer.finish());
        expect(codec.read(reader)).toEqual(datum);
        expect(reader.isAtEnd).toBe(true);
      }),
    );
  });

  test.skipIf(getType(typeOid).order === undefined)(
    "keys sort as values do, and equal values hash alike",
    async () => {
      const compare = comparatorFor(typeOid);
      const hash = hashKeyFor(typeOid);
      await fc.assert(
        fc.property(arbitrary, arbitrary, (left, right) => {
          const order = Math.sign(compare(left, right));
          expect(Math.sign(compareBytes(keyOf(typeOid, left), keyOf(typeOid, right)))).toBe(order);
          const sameHash = new Set([hash(left), hash(right)]).size === 1;
          expect(sameHash).toBe(order === 0);
          expect(Math.sign(compare(left, left))).toBe(0);
        }),
      );
    },
  );

  test.skipIf(getType(typeOid).order === undefined || orderNumbersFor(typeOid) === undefined)(
    "a value with a smaller number for sorts comes first",
    async () => {
      const compare = comparatorFor(typeOid);
      await fc.assert(
        fc.property(arbitrary, arbitrary, (one, other) => {
          const numbers = orderNumbersFor(typeOid)?.();
          for (const value of [one, other]) numbers?.learn(value);
          const order = Math.sign((numbers?.numberOf(one) ?? 0) - (numbers?.numberOf(other) ?? 0));
          expect([0, NaN, Math.sign(compare(one, other))]).toContainEqual(order + 0);
        }),
      );
    },
  );

  test("keys that promise to give the value back do", async () => {
    const decode = findKeyColumnDecoder(typeOid);
    if (decode === undefined) return;
    await fc.assert(
      fc.property(arbitrary, (datum) => {
        expect(decode(new KeyReader(keyOf(typeOid, datum)))).toEqual(plain(datum));
      }),
    );
  });

  test("what is read of a key for people equals what was written", async () => {
    const decode = findEqualValueDecoder(typeOid);
    if (decode === undefined) return;
    const compare = comparatorFor(typeOid);
    await fc.assert(
      fc.property(arbitrary, (datum) => {
        expect(Math.abs(compare(decode(new KeyReader(keyOf(typeOid, datum))), datum))).toBe(0);
      }),
    );
  });
});

test("a stored document whose keys are in the order of a row's columns reads as the one it equals", () => {
  const codec = valueCodecFor(oids.jsonb);
  const writer = new ByteWriter();
  const byColumns = new Map<string, JsonValue>([
    ["zz", true],
    ["a", null],
  ]);
  codec.write(writer, new Jsonb(byColumns as unknown as JsonValue));
  const read = codec.read(new ByteReader(writer.finish()));
  const written = parseText(oids.jsonb, -1, '{"a": null, "zz": true}', fixedContext());
  expect(formatText(oids.jsonb, read, fixedContext())).toBe('{"a": null, "zz": true}');
  expect(comparatorFor(oids.jsonb)(read, written)).toBe(0);
  expect(hashKeyFor(oids.jsonb)(read)).toBe(hashKeyFor(oids.jsonb)(written));
});
