import type { CopyFormat } from "#sql/bind/copy-format.ts";
import type { CopyFields } from "./copy-reader.ts";

/** Makes COPY's line of a row, line feed included: what CopyReader reads back as the same fields. */
export function copyLineWriter(format: CopyFormat): (fields: CopyFields) => string {
  const { delimiter, nullText } = format;
  const cellOf = format.kind === "text" ? textCells(format) : csvCells(format);
  return (fields) => {
    let line = "";
    for (let place = 0; place < fields.length; place++) {
      const field = fields[place] ?? null;
      if (place > 0) line += delimiter;
      line += field === null ? nullText : cellOf(field, place, fields.length);
    }
    return `${line}\n`;
  };
}

/** The first line of HEADER: names are quoted like values, but never taken for NULL. */
export function copyHeader(names: readonly string[], format: CopyFormat): string {
  return copyLineWriter({ ...format, forceQuote: new Set() })(names);
}

type CellOf = (field: string, place: number, fieldCount: number) => string;

const escapes: Readonly<Record<string, string>> = {
  "\b": "\\b",
  "\f": "\\f",
  "\n": "\\n",
  "\r": "\\r",
  "\t": "\\t",
  "\v": "\\v",
  "\\": "\\\\",
};

function textCells({ delimiter }: CopyFormat): CellOf {
  const special = new Characters([...Object.keys(escapes), delimiter]);
  const escaped = (char: string): string => escapes[char] ?? `\\${char}`;
  return (field) => (special.areIn(field) ? field.replaceAll(special.pattern, escaped) : field);
}

function csvCells({ delimiter, quote, escape, nullText, forceQuote }: CopyFormat): CellOf {
  const special = new Characters([delimiter, quote, "\r", "\n"]);
  const { pattern } = new Characters([quote, escape]);
  const replacement = `${escape === "$" ? "$$" : escape}$&`;
  return (field, place, fieldCount) => {
    const needsQuotes =
      forceQuote.has(place) ||
      field === nullText ||
      special.areIn(field) ||
      // Alone on its line it would end the data.
      (fieldCount === 1 && field === "\\.");
    return needsQuotes ? `${quote}${field.replaceAll(pattern, replacement)}${quote}` : field;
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
