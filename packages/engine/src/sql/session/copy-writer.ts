import type { Steps } from "#base/steps.ts";
import type { CopyFormat } from "#sql/bind/copy-format.ts";
import type { OutputColumn } from "#sql/bind/query-plan.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { PreparedRow } from "#sql/types/prepared-row.ts";
import { textFormatter } from "#sql/types/text-format.ts";
import { eachPiece, longValueMin } from "#sql/types/text-steps.ts";
import type { CopyFields } from "./copy-fields.ts";

/** Makes the lines of a result's rows. */
export class RowLines {
  readonly #format: CopyFormat;
  readonly #texts: PreparedRow;
  readonly #formatters: readonly ((datum: Datum) => string)[];
  readonly #lineOf: (fields: CopyFields) => string;
  readonly #fields: (string | null)[];
  #prepared: string | undefined;

  constructor(columns: readonly OutputColumn[], format: CopyFormat, context: InputContext) {
    const types = columns.map(({ type }) => type);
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
      const quote = field === null ? undefined : quoteOf(field, place, row.length);
      line += quote ?? field ?? nullText;
      if (field === null || quote === undefined) continue;
      yield* eachPiece(field, (piece) => void (line += escaped(String(piece))));
      line += quote;
    }
    this.#prepared = `${line}\n`;
  }

  of(row: Row): string {
    const line = this.#prepared ?? this.#lineOf(this.#fieldsOf(row));
    this.#prepared = undefined;
    return line;
  }

  #fieldsOf(row: Row): CopyFields {
    for (const [place, formatter] of this.#formatters.entries()) {
      const datum = row[place] ?? null;
      this.#fields[place] =
        datum === null ? null : (this.#texts.textOf(place, datum) ?? formatter(datum));
    }
    this.#texts.clear();
    return this.#fields;
  }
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

/** How fields are written. */
interface Cells {
  /** What stands around the field, if anything, with its characters `escaped`. Undefined: it is written as it is. */
  readonly quoteOf: (field: string, place: number, fieldCount: number) => string | undefined;
  /** Of any part of a field. */
  readonly escaped: (text: string) => string;
}

function cellsOf(format: CopyFormat): Cells {
  return format.kind === "text" ? textCells(format) : csvCells(format);
}

const escapes: Readonly<Record<string, string>> = {
  "\b": "\\b",
  "\f": "\\f",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\v": "\\v",
  "\\": "\\\\",
};

function textCells({ delimiter }: CopyFormat): Cells {
  const special = new Characters([...Object.keys(escapes), delimiter]);
  const escapeOf = (char: string): string => escapes[char] ?? `\\${char}`;
  return {
    quoteOf: (field) => (special.areIn(field) ? "" : undefined),
    escaped: (text) => text.replaceAll(special.pattern, escapeOf),
  };
}

function csvCells({ delimiter, quote, escape, nullText, forceQuote }: CopyFormat): Cells {
  const special = new Characters([delimiter, quote, "\r", "\n"]);
  const { pattern } = new Characters([quote, escape]);
  const replacement = `${escape === "$" ? "$$" : escape}$&`;
  return {
    quoteOf: (field, place, fieldCount) => {
      const needsQuotes =
        forceQuote.has(place) ||
        field === nullText ||
        special.areIn(field) ||
        // Alone on its line it would end the data.
        (fieldCount === 1 && field === "\\.");
      return needsQuotes ? quote : undefined;
    },
    escaped: (text) => text.replaceAll(pattern, replacement),
  };
}

/** Up to this length, a loop is quicker than the call of a regular expression. */
const shortLength = 24;

/** Some characters of ASCII. */
class Characters {
  readonly pattern: RegExp;
  readonly #isAmong = new Uint8Array(0x80);

  constructor(characters: readonly string[]) {
    const codes = characters.map((character) => character.charCodeAt(0));
    for (const code of codes) this.#isAmong[code] = 1;
    const written = codes.map((code) => `\\x${code.toString(16).padStart(2, "0")}`);
    this.pattern = new RegExp(`[${written.join("")}]`, "g");
  }

  areIn(text: string): boolean {
    if (text.length > shortLength) return text.search(this.pattern) !== -1;
    for (let at = 0; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code < 0x80 && this.#isAmong[code] === 1) return true;
    }
    return false;
  }
}
