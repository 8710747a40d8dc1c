import type { CopyFormat } from "#sql/bind/copy-format.ts";
import { clientEncoding, utf8Pieces, type TextPieces } from "#sql/types/client-encoding.ts";
import { decodeText } from "#sql/types/utf8.ts";
import { CopyLines, malformed } from "./copy-lines.ts";
import type { PlainLines } from "./copy-plain-lines.ts";

/** The fields of one line; null where the line says NULL. */
export type CopyFields = readonly (string | null)[];

/**
 * Turns the client's data into lines, and lines into fields. Pieces may end anywhere, even inside a
 * character. Lines before invalid bytes are returned first.
 */
export class CopyReader {
  readonly #format: CopyFormat;
  readonly #pieces: TextPieces;
  readonly #lines: CopyLines;

  /** `encoding`: of the bytes, by PostgreSQL's name. */
  constructor(format: CopyFormat, encoding = "UTF8") {
    this.#format = format;
    this.#pieces = clientEncoding(encoding)?.pieces() ?? utf8Pieces();
    this.#lines = new CopyLines(format);
  }

  /** The number of the present line in messages. */
  get lineNumber(): number {
    return this.#lines.lineNumber;
  }

  /** No line has come yet. */
  get isEmpty(): boolean {
    return this.#lines.count === 0;
  }

  /** The present line is the first. */
  get isAtStart(): boolean {
    return this.#lines.count === 1;
  }

  /** The lines that a piece completes; without a piece, at the end, what is left. */
  lines(piece: Uint8Array | undefined): Iterable<string> {
    const { text, error } = this.#pieces.decode(piece);
    const lines = this.#lines.cut(text, piece === undefined && error === undefined);
    return error === undefined ? lines : before(lines, error);
  }

  /** See CopyLines. */
  takePlain(plain: PlainLines): string | undefined {
    return this.#lines.takePlain(plain);
  }

  fields(line: string): CopyFields {
    return this.#format.kind === "text"
      ? textFields(line, this.#format)
      : csvFields(line, this.#format);
  }
}

function* before(lines: Iterable<string>, error: unknown): Generator<string> {
  yield* lines;
  throw error;
}

/** Of a line without escapes. Searching beats `split` by a factor of two. */
function plainFields(line: string, { delimiter, nullText }: CopyFormat): CopyFields {
  const fields: (string | null)[] = [];
  for (let from = 0; ;) {
    const to = line.indexOf(delimiter, from);
    const raw = line.slice(from, to === -1 ? line.length : to);
    fields.push(raw === nullText ? null : raw);
    if (to === -1) return fields;
    from = to + delimiter.length;
  }
}

function textFields(line: string, format: CopyFormat): CopyFields {
  if (!line.includes("\\")) return plainFields(line, format);
  const { delimiter, nullText } = format;
  const parts = line.split(delimiter);
  const fields: (string | null)[] = [];
  let from = 0;
  for (const [place, part] of parts.entries()) {
    const isLast = place === parts.length - 1;
    if (!isLast && endsInEscape(part)) continue;
    // The delimiters between these parts were escaped.
    const joined = from === place ? part : parts.slice(from, place + 1).join(delimiter);
    // A backslash that ends the line stands for nothing.
    const raw = isLast && endsInEscape(part) ? joined.slice(0, -1) : joined;
    fields.push(raw === nullText ? null : unescaped(raw));
    from = place + 1;
  }
  return fields;
}

/** The last backslash has nothing to escape yet. */
function endsInEscape(part: string): boolean {
  let start = part.length;
  while (part[start - 1] === "\\") start--;
  return (part.length - start) % 2 === 1;
}

const escapes: Readonly<Record<string, string>> = {
  b: "\b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};

const escape = /\\(?:([0-7]{1,3})|x([0-9a-fA-F]{1,2})|(.))/gsu;

function unescaped(raw: string): string {
  if (!raw.includes("\\")) return raw;
  let hasBytes = false;
  const text = raw.replaceAll(escape, (_whole, octal?: string, hex?: string, other = "") => {
    const code = codeOf(octal, hex);
    if (code === undefined) return escapes[other] ?? other;
    hasBytes ||= code === 0 || code > 0x7f;
    return String.fromCharCode(code);
  });
  return hasBytes ? unescapedBytes(raw) : text;
}

/** Octal and hexadecimal escapes name bytes, which only together are characters. */
function unescapedBytes(raw: string): string {
  const bytes: Buffer[] = [];
  let from = 0;
  for (const match of raw.matchAll(escape)) {
    const [whole, octal, hex, other = ""] = match;
    bytes.push(Buffer.from(raw.slice(from, match.index)));
    from = match.index + whole.length;
    const code = codeOf(octal, hex);
    bytes.push(code === undefined ? Buffer.from(escapes[other] ?? other) : Buffer.of(code));
  }
  bytes.push(Buffer.from(raw.slice(from)));
  return decodeText(Buffer.concat(bytes));
}

function codeOf(octal: string | undefined, hex: string | undefined): number | undefined {
  if (octal !== undefined) return Number.parseInt(octal, 8) & 0xff;
  return hex === undefined ? undefined : Number.parseInt(hex, 16);
}

function csvFields(line: string, format: CopyFormat): CopyFields {
  const { delimiter, quote, escape, nullText, forceNull, forceNotNull } = format;
  if (forceNotNull.size === 0 && !line.includes(quote)) return plainFields(line, format);
  const fields: (string | null)[] = [];
  let text = "";
  let isQuoted = false;
  let wasQuoted = false;
  const finish = (): void => {
    const place = fields.length;
    const isNull =
      text === nullText && (wasQuoted ? forceNull.has(place) : !forceNotNull.has(place));
    fields.push(isNull ? null : text);
    text = "";
    wasQuoted = false;
  };
  for (let at = 0; at < line.length; at++) {
    const char = line[at] ?? "";
    if (isQuoted) {
      const next = line[at + 1];
      if (char === escape && (next === escape || next === quote)) {
        text += next;
        at++;
      } else if (char === quote) isQuoted = false;
      else text += char;
    } else if (char === delimiter) finish();
    else if (char === quote) {
      isQuoted = true;
      wasQuoted = true;
    } else text += char;
  }
  if (isQuoted) throw malformed("unterminated CSV quoted field");
  finish();
  return fields;
}
