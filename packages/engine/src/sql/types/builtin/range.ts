import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import { dayFromCivil } from "#sql/types/calendar.ts";
import { SqlRange } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import { nullableScalar, text, typeOf } from "#sql/types/define.ts";
import type { ScalarFunction } from "#sql/types/function.ts";
import { checkInt4, checkInt8 } from "#sql/types/number-conversion.ts";
import { RangeAlgebra, type RangeElements } from "#sql/types/ranges/range-algebra.ts";
import { boundsOf, flagsOf, readRange } from "#sql/types/ranges/range-bytes.ts";
import { formatRange, parseRange } from "#sql/types/ranges/range-text.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type { BinaryForm, KeyForm, SqlType } from "#sql/types/sql-type.ts";
import { codecOf, hashOf, orderOf, readBinary, writeBinary } from "#sql/types/type-parts.ts";
import { date } from "./date.ts";
import { int4 } from "./int4.ts";
import { int8 } from "./int8.ts";
import { numeric } from "./numeric.ts";
import { timestamp } from "./timestamp.ts";
import { timestamptz } from "./timestamptz.ts";

export interface RangeType {
  readonly type: SqlType;
  readonly element: SqlType;
  readonly algebra: RangeAlgebra;
}

function rangeKey({ key }: SqlType): KeyForm<SqlRange> {
  assert(key !== undefined, "bounds can stand in keys");
  return {
    write: (writer, { isEmpty, lower, upper, includesLower, includesUpper }) => {
      writer.boolean(!isEmpty);
      if (isEmpty) return;
      writer.boolean(lower !== null);
      if (lower !== null) key.write(writer, lower);
      writer.boolean(!includesLower).boolean(upper === null);
      if (upper !== null) key.write(writer, upper);
      writer.boolean(includesUpper);
    },
  };
}

function rangeBinary(element: SqlType, algebra: RangeAlgebra): BinaryForm<SqlRange> {
  return {
    read: (reader, context) => {
      const readBound = (): Datum => readBinary(element, reader.bytes(reader.int32()), context);
      return algebra.canonical(readRange(reader.uint8(), readBound));
    },
    write: (range, context) => {
      const parts = boundsOf(range).flatMap((bound) => {
        const bytes = writeBinary(element, bound, context);
        const length = Buffer.alloc(4);
        length.writeInt32BE(bytes.length);
        return [length, bytes];
      });
      return Buffer.concat([Uint8Array.of(flagsOf(range)), ...parts]);
    },
  };
}

function withBrackets(lower: Datum, upper: Datum, brackets: string | null): SqlRange {
  if (brackets === null) {
    throw new SqlError("data_exception", "range constructor flags argument must not be null");
  }
  if (!/^[[(][\])]$/.test(brackets)) {
    throw new SqlError("syntax_error", "invalid range bound flags", {
      hint: 'Valid values are "[]", "[)", "(]", and "()".',
    });
  }
  return new SqlRange(lower, upper, brackets.startsWith("["), brackets.endsWith("]"));
}

function defineRange(
  name: string,
  oid: number,
  element: SqlType,
  next?: RangeElements["next"],
): RangeType {
  const algebra = new RangeAlgebra({ compare: orderOf(element).compare, next });
  const [codec, hash, bound] = [codecOf(element), hashOf(element), typeOf(element.oid)];
  const make = (lower: Datum, upper: Datum, brackets: string | null): SqlRange =>
    algebra.canonical(withBrackets(lower, upper, brackets));
  const constructors: readonly ScalarFunction[] = [
    nullableScalar(name, [bound, bound], typeOf(oid), (lower, upper) => make(lower, upper, "[)")),
    nullableScalar(name, [bound, bound, text], typeOf(oid), make),
  ];
  const type = defineType<SqlRange>({
    sinceClusterVersion: 9,
    oid,
    arrayOid: oid + 1,
    name,
    length: -1,
    byValue: false,
    kind: "range",
    category: "R",
    alignment: element.alignment,
    storage: "x",
    ioPrefix: "range_",
    text: {
      parse: (source, context) =>
        algebra.canonical(parseRange(source, (part) => element.text.parse(part, context, -1))),
      formatter: (context) => {
        const formatBound = element.text.formatter(context);
        return (range) => formatRange(range, formatBound);
      },
      dependsOn: element.text.dependsOn,
      isTimeDependent: (source) =>
        source.split(/[[\](),"]/, 9).some((part) => element.text.isTimeDependent?.(part) === true),
    },
    binary: rangeBinary(element, algebra),
    // The operators are those of anyrange.
    order: {
      compare: (left, right) => algebra.compare(left, right),
      operators: "none",
      hasExtremes: false,
    },
    hash: { key: (range) => formatRange(range, (value) => String(hash.key(value))) },
    key: rangeKey(element),
    value: {
      write: (writer, range) => {
        writer.u8(flagsOf(range));
        for (const value of boundsOf(range)) codec.write(writer, value);
      },
      read: (reader) => readRange(reader.u8(), () => codec.read(reader)),
    },
    column: "nested",
    functions: constructors.map((fn) => ({ ...fn, sinceClusterVersion: 9 })),
  });
  return { type, element, algebra };
}

const lastDay = dayFromCivil(5_874_897, 12, 31);

function nextDay(day: Datum): Datum | undefined {
  if (day === lastDay) throw new SqlError("datetime_field_overflow", "date out of range");
  return Number.isFinite(day) ? Number(day) + 1 : undefined;
}

/** By oid. */
export const rangeTypes: ReadonlyMap<number, RangeType> = new Map(
  [
    defineRange("int4range", 3904, int4, (value) => checkInt4(Number(value) + 1)),
    defineRange("numrange", 3906, numeric),
    defineRange("tsrange", 3908, timestamp),
    defineRange("tstzrange", 3910, timestamptz),
    defineRange("daterange", 3912, date, nextDay),
    defineRange("int8range", 3926, int8, (value) => checkInt8((value as bigint) + 1n)),
  ].map((range) => [range.type.oid, range]),
);
