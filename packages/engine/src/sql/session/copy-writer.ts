import { numberOf } from "#base/int64.ts";
import type { Steps } from "#base/steps.ts";
import type { CopyFormat } from "#sql/bind/copy-format.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { PreparedRow } from "#sql/types/prepared-row.ts";
import type { SqlType, StoredPrinter } from "#sql/types/sql-type.ts";
import { isPlace, storedRowOf } from "#sql/types/stored-text.ts";
import { textFormatter } from "#sql/types/text-format.ts";
import { eachPiece, longValueMin } from "#sql/types/text-steps.ts";
import { datumAtPlace } from "#sql/types/value-codec.ts";
import { cellsOf } from "./copy-cells.ts";
import type { CopyFields } from "./copy-fields.ts";
import { LineBytes } from "./copy-line-bytes.ts";

/** Makes the lines of a result's rows. */
export class RowLines {
  readonly #format: CopyFormat;
  readonly #texts: PreparedRow;
  readonly #formatters: readonly ((datum: Datum) => string)[];
  readonly #lineOf: (fields: CopyFields) => string;
  readonly #fields: (string | null)[];
  readonly #types: readonly SqlType[];
  readonly #printers: readonly (StoredPrinter | undefined)[];
  /** Undefined: lines are wanted as strings. */
  readonly #bytes: LineBytes | undefined;
  #prepared: string | undefined;

  /** With `isUtf8`, a line may come as bytes, which are lent until the next one. */
  constructor(
    columns: readonly OutputColumn[],
    format: CopyFormat,
    context: InputContext,
    isUtf8: boolean,
  ) {
    const types = columns.map(({ type }) => type);
    this.#types = types;
    this.#printers = types.map(({ text }) => text.stored?.printer(context));
    this.#bytes = isUtf8 ? new LineBytes(format, types.length) : undefined;
    this.#format = format;
    this.#texts = new PreparedRow(types, context);
    this.#formatters = types.map(({ oid }) => textFormatter(oid, context));
    this.#lineOf = copyLineWriter(format);
    this.#fields = types.map(() => null);
  }

  /** Makes the line of the next row, if that takes long. */
  prepare(row: Row): Steps<void> | undefined {
    const texts = this.#texts.prepare(row);
    return texts !== undefined || row.some(isLongText) ? this.#prepare(row, texts) : undefined;
  }

  *#prepare(row: Row, texts: Steps<void> | undefined): Steps<void> {
    if (texts !== undefined) yield* texts;
    const { delimiter, nullText } = this.#format;
    const { quoteOf, escaped } = cellsOf(this.#format);
    let line = "";
    for (const [place, field] of this.#fieldsOf(row).entries()) {
      if (place > 0) line += delimiter;
      const quote = field === null ? undefined : quoteOf(field, place, this.#types.length);
      line += quote ?? field ?? nullText;
      if (field === null || quote === undefined) continue;
      yield* eachPiece(field, (piece) => void (line += escaped(String(piece))));
      line += quote;
    }
    this.#prepared = `${line}\n`;
  }

  of(row: Row): string | Uint8Array {
    const line = this.#prepared ?? this.#printed(row) ?? this.#lineOf(this.#fieldsOf(row));
    this.#prepared = undefined;
    return line;
  }

  /** Only for a row with places. */
  #printed(row: Row): Uint8Array | undefined {
    const stored = storedRowOf(row, this.#types.length);
    const line = this.#bytes;
    if (stored === undefined || line === undefined) return undefined;
    line.begin();
    for (let column = 0; column < this.#types.length; column++) {
      const datum = row[column] ?? null;
      const print = this.#printers[column];
      if (print && typeof datum === "number" && line.print(print, stored, datum)) continue;
      const integer = integerOf(datum, this.#types[column]);
      if (integer === undefined) line.add(this.#textOf(column, datum, stored));
      else line.addInteger(integer);
    }
    return line.end();
  }

  #fieldsOf(row: Row): CopyFields {
    const stored = storedRowOf(row, this.#types.length);
    for (let column = 0; column < this.#types.length; column++) {
      this.#fields[column] = this.#textOf(column, row[column] ?? null, stored);
    }
    this.#texts.clear();
    return this.#fields;
  }

  #textOf(column: number, datum: Datum, stored: Uint8Array | undefined): string | null {
    const type = this.#types[column];
    const formatter = this.#formatters[column];
    if (datum === null || type === undefined || formatter === undefined) return null;
    if (stored && isPlace(datum, type)) return formatter(datumAtPlace(type, stored, datum));
    return this.#texts.textOf(column, datum) ?? formatter(datum);
  }
}

/** Undefined unless the text of the value is that of a 32-bit integer. */
function integerOf(datum: Datum, type: SqlType | undefined): number | undefined {
  if (typeof datum === "number") return type?.text.direct === "integer" ? datum : undefined;
  if (typeof datum !== "bigint" || type?.text.direct !== "bigint") return undefined;
  const near = numberOf(datum);
  return Math.abs(near) < 2 ** 31 ? near : undefined;
}

function isLongText(datum: Datum): boolean {
  return typeof datum === "string" && datum.length >= longValueMin;
}

/** Makes COPY's line of a row, line feed included: what CopyReader reads back as the same fields. */
export function copyLineWriter(format: CopyFormat): (fields: CopyFields) => string {
  const { delimiter, nullText } = format;
  const { quoteOf, escaped } = cellsOf(format);
  return (fields) => {
    let line = "";
    for (let place = 0; place < fields.length; place++) {
      const field = fields[place] ?? null;
      if (place > 0) line += delimiter;
      const quote = field === null ? undefined : quoteOf(field, place, fields.length);
      line +=
        field === null || quote === undefined
          ? (field ?? nullText)
          : quote + escaped(field) + quote;
    }
    return `${line}\n`;
  };
}

/** The first line of HEADER: names are quoted like values, but never taken for NULL. */
export function copyHeader(names: readonly string[], format: CopyFormat): string {
  return copyLineWriter({ ...format, forceQuote: new Set() })(names);
}
