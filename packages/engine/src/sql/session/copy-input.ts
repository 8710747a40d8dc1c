import type { Steps } from "#base/steps.ts";
import type { CopyFromStatement } from "#sql/bind/statement.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { fitted } from "#sql/types/typmod.ts";
import { longInputMin, mayBeLongInput, parseTextInSteps } from "#sql/types/long-input.ts";
import { textParser } from "#sql/types/text-format.ts";
import { placeCopyError, shortened, type CopyErrorSubject } from "./copy-error.ts";
import { fieldsOf, type CopyFields } from "./copy-fields.ts";
import { malformed } from "./copy-lines.ts";
import { PlainLines } from "./copy-plain-lines.ts";
import { CopyReader } from "./copy-reader.ts";

/** After a longer line, the next one is searched by V8, which passes over long values faster than a loop. */
const plainLengthMax = 400;

/** The steps that make the row of a long line. They must be taken before the next row is asked for. */
export class LongRow {
  readonly steps: Steps<Row>;

  constructor(steps: Steps<Row>) {
    this.steps = steps;
  }
}

/** Rows out of what a client sends for a COPY. */
export interface CopyInput {
  /**
   * The rows that this piece completes. Without a piece, at the end, the remaining rows. Errors name their
   * line.
   */
  rows(piece: Uint8Array | undefined): Generator<Row | LongRow>;
  /** Line of the row that was returned last, or that is being read. */
  readonly lineNumber: number;
  /** Its text; undefined in binary format. */
  readonly line: string | undefined;
}

/** Text and CSV format. */
export class TextCopyInput implements CopyInput {
  readonly #statement: CopyFromStatement;
  readonly #context: InputContext;
  readonly #parsers: readonly ((text: string) => Datum)[];
  readonly #nulls: readonly Datum[];
  readonly #reader: CopyReader;
  readonly #plain: PlainLines | undefined;
  line = "";

  constructor(statement: CopyFromStatement, context: InputContext, encoding: string) {
    this.#statement = statement;
    this.#context = context;
    this.#parsers = statement.columns.map(({ type }) => textParser(type.oid, type.typmod, context));
    this.#nulls = statement.columns.map(() => null);
    this.#reader = new CopyReader(statement.format, encoding);
    this.#plain = PlainLines.of(statement.format);
  }

  get lineNumber(): number {
    return this.#reader.lineNumber;
  }

  *rows(piece: Uint8Array | undefined): Generator<Row | LongRow> {
    const { header } = this.#statement.format;
    try {
      for (const line of this.#reader.lines(piece)) {
        this.line = line;
        if (header === false || !this.#reader.isAtStart) {
          const isLong = line.length >= longInputMin;
          yield isLong ? new LongRow(this.#longRow(line)) : this.#row(line, this.#fields(line));
        } else if (header === "match") this.#checkHeader(line);
        for (let row = this.#plainRow(); row !== undefined; row = this.#plainRow()) yield row;
      }
    } catch (error) {
      throw this.#placed(error);
    }
    if (piece === undefined && header === "match" && this.#reader.isEmpty) this.#checkHeader("");
  }

  #plainRow(): Row | undefined {
    const plain = this.#plain;
    if (plain === undefined || this.line.length > plainLengthMax) return undefined;
    const line = this.#reader.takePlain(plain);
    if (line === undefined) return undefined;
    this.line = line;
    return this.#row(line, plain.fields);
  }

  #row(line: string, fields: CopyFields): Row {
    this.#refuseExtra(line, fields);
    const row = this.#nulls.slice();
    for (let place = 0; place < row.length; place++) {
      const field = fields[place];
      if (field === undefined) throw this.#missing(line, place);
      if (field !== null) row[place] = this.#datum(field, place);
    }
    return row;
  }

  /** The same as `#row`. */
  *#longRow(line: string): Steps<Row> {
    const { columns, format } = this.#statement;
    let fields: CopyFields;
    try {
      fields = yield* fieldsOf(line, format);
    } catch (error) {
      throw this.#placed(error, line);
    }
    this.#refuseExtra(line, fields);
    const row: Datum[] = [];
    for (const [place, { type }] of columns.entries()) {
      const field = fields[place];
      if (field === undefined) throw this.#missing(line, place);
      if (field === null || !mayBeLongInput(type.oid, field.length)) {
        row.push(field === null ? null : this.#datum(field, place));
        if (field !== null && field.length > plainLengthMax) yield;
        continue;
      }
      try {
        const datum = yield* parseTextInSteps(type.oid, field, this.#context);
        row.push(fitted(type.oid, type.typmod, datum));
      } catch (error) {
        throw this.#inColumn(error, field, place);
      }
    }
    return row;
  }

  #refuseExtra(line: string, fields: CopyFields): void {
    const { columns } = this.#statement;
    // An empty line has one empty field, also when there are no columns to copy.
    if (fields.length > columns.length && !(columns.length === 0 && line === "")) {
      throw this.#placed(malformed("extra data after last expected column"), line);
    }
  }

  #missing(line: string, place: number): Error {
    const name = this.#statement.columns[place]?.name;
    return this.#placed(malformed(`missing data for column "${name}"`), line);
  }

  #datum(field: string, place: number): Datum {
    try {
      return this.#parsers[place]?.(field) ?? null;
    } catch (error) {
      throw this.#inColumn(error, field, place);
    }
  }

  #inColumn(error: unknown, field: string, place: number): unknown {
    const column = this.#statement.columns[place]?.name ?? "";
    return this.#placed(error, { column, value: `: "${shortened(field)}"` });
  }

  #fields(line: string): CopyFields {
    try {
      return this.#reader.fields(line);
    } catch (error) {
      throw this.#placed(error, line);
    }
  }

  #checkHeader(line: string): void {
    const { columns, format } = this.#statement;
    const fail = (message: string): never => {
      throw this.#placed(malformed(message), line);
    };
    const fields = this.#fields(line);
    if (fields.length !== columns.length) {
      fail(
        `wrong number of fields in header line: got ${fields.length}, expected ${columns.length}`,
      );
    }
    for (const [place, column] of columns.entries()) {
      const field = fields[place] ?? null;
      if (field === column.name) continue;
      const got = field === null ? `null value ("${format.nullText}")` : `"${field}"`;
      fail(
        `column name mismatch in header line field ${place + 1}: got ${got}, expected "${column.name}"`,
      );
    }
  }

  #placed<Other>(error: Other, subject?: CopyErrorSubject): Other | Error {
    return placeCopyError(error, this.#statement.plan.table.name, this.lineNumber, subject);
  }
}
