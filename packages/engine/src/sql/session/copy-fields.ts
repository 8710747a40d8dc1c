import { detachedText } from "#base/detached-text.ts";
import type { Steps } from "#base/steps.ts";
import type { CopyFormat } from "#sql/bind/copy-format.ts";
import { decodeText } from "#sql/types/utf8.ts";
import { malformed } from "./copy-lines.ts";

/** The fields of one line; null where the line says NULL. */
export type CopyFields = readonly (string | null)[];

/** Characters that are read in one go, unless nothing special is among them. */
const stepLength = 32_768;

/** No table has so many columns. The rest of such a line is not read. */
const fieldsMax = 65_536;

const backslash = 0x5c;

/** Splits a line, and takes its quotes and escapes away. */
export function fieldsOf(line: string, format: CopyFormat): Steps<CopyFields> {
  return format.kind === "text" ? textFields(line, format) : csvFields(line, format);
}

/** Finds one character in a line, from places that only go forward, and looks at no part of it twice. */
class Search {
  readonly #line: string;
  readonly #character: string;
  #found = -1;

  constructor(line: string, character: string) {
    this.#line = line;
    this.#character = character;
  }

  /** The line's length if there is none. */
  from(start: number): number {
    if (this.#found < start) this.#found = this.#line.indexOf(this.#character, start);
    if (this.#found === -1) this.#found = this.#line.length;
    return this.#found;
  }
}

/** A field that is put together of parts. V8 would keep each part of a long one as a node of a tree, and walk over all in one go. */
class FieldText {
  #done = "";
  #last = "";

  add(part: string): void {
    this.#last += part;
  }

  endStep(): void {
    // The copy is in one piece. To read a character would join the parts too, but V8 drops a read whose result is not used.
    this.#done += detachedText(this.#last);
    this.#last = "";
  }

  take(): string {
    const text = this.#done + this.#last;
    this.#done = this.#last = "";
    return text;
  }
}

function* textFields(line: string, { delimiter, nullText }: CopyFormat): Steps<CopyFields> {
  const fields: (string | null)[] = [];
  const [delimiters, escapes] = [new Search(line, delimiter), new Search(line, "\\")];
  const text = new FieldText();
  /** Octal and hexadecimal escapes name bytes, which only together are characters. */
  let bytes: number[] = [];
  for (let start = 0, at = 0, stepEnd = stepLength; fields.length < fieldsMax;) {
    if (at >= stepEnd) {
      text.endStep();
      yield;
      stepEnd = at + stepLength;
    }
    const special = Math.min(delimiters.from(at), escapes.from(at));
    // A backslash that ends the line stands for nothing.
    const isEscape = special < line.length - 1 && line.charCodeAt(special) === backslash;
    const isLast = !isEscape && line[special] !== delimiter;
    if (!isEscape && special - start === nullText.length && line.startsWith(nullText, start)) {
      fields.push(null);
      text.take();
      bytes = [];
    } else {
      const escape = isEscape ? escapeAt(line, special + 1) : undefined;
      const value = escape?.value ?? "";
      const part = line.slice(at, special) + (typeof value === "string" ? value : "");
      if (bytes.length === 0) text.add(part);
      // The message about an invalid character shows up to four bytes.
      else if (part.length < 3 && escape !== undefined) bytes.push(...Buffer.from(part));
      else {
        text.add(decodeText(Buffer.concat([Buffer.from(bytes), Buffer.from(part)])));
        bytes = [];
      }
      if (typeof value === "number") bytes.push(value);
      if (escape !== undefined) {
        at = escape.end;
        continue;
      }
      fields.push(text.take());
    }
    if (isLast) break;
    start = at = special + 1;
  }
  return fields;
}

const letters: Readonly<Record<string, string>> = {
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

const numbered = /[0-7]{1,3}|x[0-9a-fA-F]{1,2}/y;

/** What stands behind a backslash: a character, or a byte that is none by itself. */
function escapeAt(line: string, start: number): { value: string | number; end: number } {
  const first = String.fromCodePoint(line.codePointAt(start) ?? 0);
  numbered.lastIndex = start;
  const digits =
    first === "x" || (first >= "0" && first <= "7") ? numbered.exec(line)?.[0] : undefined;
  if (digits === undefined) return { value: letters[first] ?? first, end: start + first.length };
  const code =
    first === "x" ? Number.parseInt(digits.slice(1), 16) : Number.parseInt(digits, 8) & 0xff;
  const isAscii = code > 0 && code < 0x80;
  return { value: isAscii ? String.fromCharCode(code) : code, end: start + digits.length };
}

function* csvFields(line: string, format: CopyFormat): Steps<CopyFields> {
  const { delimiter, quote, escape, nullText, forceNull, forceNotNull } = format;
  const fields: (string | null)[] = [];
  const [delimiters, quotes] = [new Search(line, delimiter), new Search(line, quote)];
  const escapes = escape === quote ? quotes : new Search(line, escape);
  const text = new FieldText();
  let isQuoted = false;
  let wasQuoted = false;
  for (let at = 0, stepEnd = stepLength; at <= line.length && fields.length < fieldsMax; at++) {
    if (at >= stepEnd) {
      text.endStep();
      yield;
      stepEnd = at + stepLength;
    }
    const special = Math.min(quotes.from(at), (isQuoted ? escapes : delimiters).from(at));
    text.add(line.slice(at, special));
    at = special;
    const char = line[at];
    if (isQuoted) {
      if (char === undefined) throw malformed("unterminated CSV quoted field");
      const next = line[at + 1];
      if (char === escape && (next === escape || next === quote)) text.add(line.charAt(++at));
      else if (char === quote) isQuoted = false;
      else text.add(char);
    } else if (char === quote) {
      isQuoted = wasQuoted = true;
    } else {
      const field = text.take();
      const place = fields.length;
      const isNull =
        field === nullText && (wasQuoted ? forceNull.has(place) : !forceNotNull.has(place));
      fields.push(isNull ? null : field);
      wasQuoted = false;
    }
  }
  return fields;
}
