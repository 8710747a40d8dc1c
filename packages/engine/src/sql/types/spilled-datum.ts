import { type ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import { bigintOf, numberOf } from "#base/int64.ts";
import { oids } from "./builtin-types.ts";
import { Interval, Jsonb, SqlArray, SqlRange, SqlRecord } from "./datum.ts";
import type { Datum, Row } from "./datum.ts";
import { Numeric } from "./numeric.ts";
import { boundsOf, flagsOf, readRange } from "./ranges/range-bytes.ts";
import { valueCodecFor } from "./value-codec.ts";

/**
 * How rows are written to a spill file: each value by the form that it has in memory, since a query's columns may have
 * types that no stored column has. Tasks of scans and their outcomes travel between nodes in the same form, so it
 * changes only with the version of the cluster.
 */
const form = {
  null: 0,
  true: 1,
  false: 2,
  integer: 3,
  float: 4,
  shortBigint: 5,
  bigint: 6,
  string: 7,
  bytes: 8,
  numeric: 9,
  interval: 10,
  jsonb: 11,
  array: 12,
  record: 13,
  range: 14,
} as const;

const numeric = valueCodecFor(oids.numeric);
const jsonb = valueCodecFor(oids.jsonb);

/** Integers up to there have the short form. */
const shortMax = 2 ** 51;

export function writeSpilledRow(writer: ByteWriter, row: Row): void {
  writer.varint(row.length);
  for (let slot = 0; slot < row.length; slot++) writeDatum(writer, row[slot] ?? null);
}

export function readSpilledRow(reader: ByteReader): Datum[] {
  const length = reader.varint();
  if (length > reader.remaining) throw new MalformedBytes("bytes end early");
  const row = new Array<Datum>(length);
  for (let slot = 0; slot < length; slot++) row[slot] = readDatum(reader);
  return row;
}

function writeDatum(writer: ByteWriter, datum: Datum): void {
  // A switch would have V8 make the name of the type, and compare that.
  if (typeof datum === "string") writer.u8(form.string).string(datum);
  else if (typeof datum === "boolean") writer.u8(datum ? form.true : form.false);
  else if (typeof datum === "number") {
    const isShort = Number.isInteger(datum) && Math.abs(datum) < shortMax && !Object.is(datum, -0);
    if (isShort) writer.u8(form.integer).signedVarint(datum);
    else writer.u8(form.float).f64(datum);
  } else if (typeof datum === "bigint") {
    const near = numberOf(datum);
    if (Math.abs(near) < shortMax) writer.u8(form.shortBigint).signedVarint(near);
    else writer.u8(form.bigint).i64(datum);
  } else writeObject(writer, datum);
}

function writeObject(writer: ByteWriter, datum: Exclude<Datum, string | number | bigint>): void {
  if (datum === null) {
    writer.u8(form.null);
  } else if (datum instanceof Uint8Array) {
    writer.u8(form.bytes).bytes(datum);
  } else if (datum instanceof Numeric) {
    numeric.write(writer.u8(form.numeric), datum);
  } else if (datum instanceof Interval) {
    writer.u8(form.interval).signedVarint(datum.months).signedVarint(datum.days).i64(datum.micros);
  } else if (datum instanceof Jsonb) {
    jsonb.write(writer.u8(form.jsonb), datum);
  } else if (datum instanceof SqlArray) {
    writer.u8(form.array).varint(datum.elementTypeOid).varint(datum.dimensions.length);
    for (const { length, lowerBound } of datum.dimensions) {
      writer.varint(length).signedVarint(lowerBound);
    }
    writeSpilledRow(writer, datum.items);
  } else if (datum instanceof SqlRecord) {
    writeRecord(writer.u8(form.record), datum);
  } else if (datum instanceof SqlRange) {
    writer.u8(form.range).u8(flagsOf(datum));
    for (const bound of boundsOf(datum)) writeDatum(writer, bound);
  }
}

function writeRecord(writer: ByteWriter, record: SqlRecord): void {
  writer.varint(record.typeOid ?? 0);
  writeSpilledRow(writer, record.fields);
  writeSpilledRow(writer, record.fieldTypeOids);
  writer.boolean(record.fieldNames !== undefined);
  if (record.fieldNames !== undefined) writeSpilledRow(writer, record.fieldNames);
}

function readDatum(reader: ByteReader): Datum {
  const read = reader.u8();
  switch (read) {
    case form.null:
      return null;
    case form.true:
      return true;
    case form.false:
      return false;
    case form.integer:
      return reader.signedVarint();
    case form.float:
      return reader.f64();
    case form.shortBigint:
      return bigintOf(reader.signedVarint());
    case form.bigint:
      return reader.i64();
    case form.string:
      return reader.string();
    case form.bytes:
      return Uint8Array.from(reader.bytes());
    case form.numeric:
      return numeric.read(reader);
    case form.interval:
      return new Interval(reader.signedVarint(), reader.signedVarint(), reader.i64());
    case form.jsonb:
      return jsonb.read(reader);
    case form.array:
      return readArray(reader);
    case form.range:
      return readRange(reader.u8(), () => readDatum(reader));
    case form.record:
      return readRecord(reader);
    default:
      throw new MalformedBytes(`spilled value of form ${read}`);
  }
}

function readArray(reader: ByteReader): SqlArray {
  const elementTypeOid = reader.varint();
  const dimensions: { length: number; lowerBound: number }[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    dimensions.push({ length: reader.varint(), lowerBound: reader.signedVarint() });
  }
  return new SqlArray(elementTypeOid, readSpilledRow(reader), dimensions);
}

function readRecord(reader: ByteReader): SqlRecord {
  const typeOid = reader.varint();
  const fields = readSpilledRow(reader);
  const fieldTypeOids = readSpilledRow(reader).map(Number);
  const names = reader.boolean() ? readSpilledRow(reader).map(String) : undefined;
  return new SqlRecord(fields, fieldTypeOids, names, typeOid === 0 ? undefined : typeOid);
}
