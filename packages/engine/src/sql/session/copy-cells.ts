import type { CopyFormat } from "#sql/bind/copy-format.ts";

/** How fields are written. */
export interface Cells {
  /** What stands around the field, if anything, with its characters `escaped`. Undefined: it is written as it is. */
  readonly quoteOf: (field: string, place: number, fieldCount: number) => string | undefined;
  /** Of any part of a field. */
  readonly escaped: (text: string) => string;
  /** The same as `quoteOf` for a field in UTF-8, but it may say yes where that would not. */
  readonly mayQuote: (bytes: Uint8Array, start: number, end: number, place: number) => boolean;
}

export function cellsOf(format: CopyFormat): Cells {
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
    mayQuote: (bytes, start, end) => special.areInBytes(bytes, start, end),
  };
}

const backslash = 0x5c;

function csvCells({ delimiter, quote, escape, nullText, forceQuote }: CopyFormat): Cells {
  const special = new Characters([delimiter, quote, "\r", "\n"]);
  const { pattern } = new Characters([quote, escape]);
  const replacement = `${escape === "$" ? "$$" : escape}$&`;
  const nullBytes = Buffer.byteLength(nullText);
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
    mayQuote: (bytes, start, end, place) =>
      forceQuote.has(place) ||
      end - start === nullBytes ||
      bytes[start] === backslash ||
      special.areInBytes(bytes, start, end),
  };
}

/** Up to this length, a loop is quicker than the call of a regular expression. */
const shortLength = 24;

/** Some characters of ASCII. */
class Characters {
  readonly pattern: RegExp;
  readonly #isAmong = new Uint8Array(0x100);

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

  areInBytes(bytes: Uint8Array, start: number, end: number): boolean {
    const isAmong = this.#isAmong;
    for (let at = start; at < end; at++) if (isAmong[bytes[at] ?? 0] === 1) return true;
    return false;
  }
}
