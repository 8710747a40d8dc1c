import { assert } from "#base/assert.ts";
import { numberOf } from "#base/int64.ts";
import type { Steps } from "#base/steps.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import { inClientEncoding } from "#sql/types/binary-format.ts";
import { timestampInfinity } from "#sql/types/datum.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { PreparedRow } from "#sql/types/prepared-row.ts";
import type { StoredPrinter } from "#sql/types/sql-type.ts";
import { storedRowOf } from "#sql/types/stored-text.ts";
import { writeBinary } from "#sql/types/type-parts.ts";
import type { SqlType } from "#sql/types/type.ts";
import { datumAtPlace } from "#sql/types/value-codec.ts";
import { dataRowType } from "./backend-messages.ts";
import type { MessageWriter } from "./message-writer.ts";

/** Writes one value that is not null: its 4-byte length, then the value. */
type ColumnWriter = (writer: MessageWriter, datum: Datum) => void;

/** The same for a value that has stayed in its stored row. */
type PlaceWriter = (writer: MessageWriter, stored: Uint8Array, place: number) => void;

/** Writes rows of one shape as DataRow messages; how each column is written is chosen once. */
export class RowEncoder {
  readonly #columns: readonly ColumnWriter[];
  /** Undefined for a column whose type has no places. */
  readonly #places: readonly (PlaceWriter | undefined)[];
  readonly #prepared: PreparedRow;

  constructor(
    columns: readonly OutputColumn[],
    formats: readonly (0 | 1)[] | undefined,
    context: InputContext,
  ) {
    const types = columns.map(({ type }) => type);
    this.#prepared = new PreparedRow(types, context, formats);
    this.#columns = types.map((type, index) =>
      (formats?.[index] === 1 ? binaryWriter : textWriter)(type, context, this.#prepared, index),
    );
    this.#places = types.map((type, index) => {
      const { stored } = type.text;
      const write = this.#columns[index];
      if (stored === undefined || write === undefined) return undefined;
      const isText = formats?.[index] !== 1 || type.binary?.texts === "whole";
      return placeWriter(type, isText ? stored.printer(context) : undefined, write);
    });
  }

  /** Makes the forms that take long, for `write`. Undefined: there are none. */
  prepare(row: Row): Steps<void> | undefined {
    return this.#prepared.prepare(row);
  }

  /** A row of a binary COPY has the same form, in a message of another type. */
  write(writer: MessageWriter, row: Row, type = dataRowType, before?: Uint8Array): void {
    const columns = this.#columns;
    const extra = row.length - columns.length;
    assert(extra === 0 || extra === 1, "a row has as many values as the result has columns");
    const stored = storedRowOf(row, columns.length);
    writer.begin(type);
    if (before !== undefined) writer.bytes(before);
    writer.int16(columns.length);
    for (let i = 0; i < columns.length; i++) {
      const datum = row[i];
      const write = columns[i];
      const writePlace = stored && this.#places[i];
      if (datum === null || datum === undefined || write === undefined) writer.int32(-1);
      else if (stored && writePlace && typeof datum === "number") writePlace(writer, stored, datum);
      else write(writer, datum);
    }
    writer.end();
    this.#prepared.clear();
  }
}

function placeWriter(
  type: SqlType,
  print: StoredPrinter | undefined,
  write: ColumnWriter,
): PlaceWriter {
  return (writer, stored, place) => {
    if (print !== undefined && writer.printedValue(print, stored, place)) return;
    write(writer, datumAtPlace(type, stored, place));
  };
}

function textWriter(
  { text: { direct, formatter } }: SqlType,
  context: InputContext,
  prepared: PreparedRow,
  index: number,
): ColumnWriter {
  if (direct !== undefined) return directTexts[direct];
  const format = formatter(context);
  return (writer, datum) => writer.textValue(prepared.textOf(index, datum) ?? format(datum));
}

function binaryWriter(
  type: SqlType,
  context: InputContext,
  prepared: PreparedRow,
  index: number,
): ColumnWriter {
  const { direct, texts } = type.binary ?? {};
  if (direct !== undefined) return directBinaries[direct];
  // Both formats are the same, in the client's encoding.
  if (texts === "whole") return textWriter(type, context, prepared, index);
  return (writer, datum) => {
    const text = prepared.textOf(index, datum);
    const made = text === undefined ? prepared.bytesOf(index, datum) : type.binary?.ofText?.(text);
    const inUtf8 = made ?? writeBinary(type, datum, context);
    const bytes = inClientEncoding(type, inUtf8, writer.encoding, context);
    writer.int32(bytes.length);
    writer.bytes(bytes);
  };
}

function writeIntegerText(writer: MessageWriter, datum: Datum): void {
  assert(typeof datum === "number", "the value is held as a number");
  writer.integerValue(datum);
}

const smallMax = 2 ** 31;

function writeBigintText(writer: MessageWriter, datum: Datum): void {
  assert(typeof datum === "bigint", "the value is held as a bigint");
  const near = numberOf(datum);
  if (near < smallMax && near > -smallMax) writer.integerValue(near);
  else writer.textValue(datum.toString());
}

function writeString(writer: MessageWriter, datum: Datum): void {
  assert(typeof datum === "string", "the value is held as a string");
  writer.textValue(datum);
}

const directTexts: Readonly<Record<NonNullable<SqlType["text"]["direct"]>, ColumnWriter>> = {
  boolean: (writer, datum) => writer.textValue(datum === true ? "t" : "f"),
  integer: writeIntegerText,
  bigint: writeBigintText,
  string: writeString,
};

/** `-infinity` on the wire: one below what stands for it in memory. */
const timestampNegativeInfinity = -(2n ** 63n);

const directBinaries: Readonly<
  Record<NonNullable<NonNullable<SqlType["binary"]>["direct"]>, ColumnWriter>
> = {
  boolean: (writer, datum) => {
    writer.int32(1);
    writer.uint8(datum === true ? 1 : 0);
  },
  int32: (writer, datum) => {
    writer.int32(4);
    writer.int32(Number(datum));
  },
  bigint: (writer, datum) => {
    assert(typeof datum === "bigint", "the value is held as a bigint");
    writer.int32(8);
    writer.bigint64(datum);
  },
  timestamp: (writer, datum) => {
    assert(typeof datum === "bigint", "the value is held as a bigint");
    writer.int32(8);
    writer.bigint64(datum === -timestampInfinity ? timestampNegativeInfinity : datum);
  },
  float64: (writer, datum) => {
    writer.int32(8);
    writer.float64(Number(datum));
  },
  string: writeString,
};
