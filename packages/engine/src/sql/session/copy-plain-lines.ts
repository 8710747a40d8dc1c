import type { CopyFormat } from "#sql/bind/copy-format.ts";

const lineFeed = 10;
const carriageReturn = 13;
const backslash = 92;

/** What `PlainLines.split` returns for a line that is not plain, or not whole. */
export const notPlain = -1;

/**
 * Finds the end and the fields of a plain line in one pass. Most lines are plain: they have no escape but `\N` in text format,
 * and in CSV no quotes but those around a whole field. Other lines are left to CopyLines and CopyReader, which have all the rules.
 */
export class PlainLines {
  /** Of the last plain line. */
  fields: (string | null)[] = [];
  readonly #isCsv: boolean;
  readonly #delimiter: number;
  /** The character with which an escape or quotes begin. */
  readonly #special: number;
  readonly #csvEscape: number;
  readonly #nullText: string;

  private constructor({ kind, delimiter, quote, escape, nullText }: CopyFormat) {
    this.#isCsv = kind === "csv";
    this.#delimiter = delimiter.charCodeAt(0);
    this.#special = this.#isCsv ? quote.charCodeAt(0) : backslash;
    this.#csvEscape = escape.charCodeAt(0);
    this.#nullText = nullText;
  }

  /** Undefined for a format whose fields depend on their column. */
  static of(format: CopyFormat): PlainLines | undefined {
    const isByColumn = format.forceNull.size + format.forceNotNull.size > 0;
    return isByColumn ? undefined : new PlainLines(format);
  }

  /** Returns where the line that begins at `start` ends, which is before a line feed or a carriage return. */
  split(text: string, start: number): number {
    // It may be the marker of the end.
    if (this.#isCsv && text.charCodeAt(start) === backslash) return notPlain;
    const fields: (string | null)[] = [];
    const delimiter = this.#delimiter;
    for (let from = start; ;) {
      let end = this.#fieldEnd(text, from);
      if (end === text.length) return notPlain;
      let code = text.charCodeAt(end);
      if (code !== this.#special) {
        const raw = text.slice(from, end);
        fields.push(raw === this.#nullText ? null : raw);
      } else {
        if (end > from) return notPlain;
        end = this.#isCsv ? this.#quotedEnd(text, from) : this.#nullEnd(text, from);
        if (end === notPlain || end === text.length) return notPlain;
        fields.push(this.#isCsv ? text.slice(from + 1, end - 1) : null);
        code = text.charCodeAt(end);
      }
      if (code === lineFeed || code === carriageReturn) {
        this.fields = fields;
        return end;
      }
      if (code !== delimiter) return notPlain;
      from = end + 1;
    }
  }

  /** The first character that is not just data. */
  #fieldEnd(text: string, from: number): number {
    const [delimiter, special] = [this.#delimiter, this.#special];
    for (let at = from; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === delimiter || code === special) return at;
      if (code === lineFeed || code === carriageReturn) return at;
    }
    return text.length;
  }

  #nullEnd(text: string, from: number): number {
    return this.#nullText === "\\N" && text.startsWith("\\N", from) ? from + 2 : notPlain;
  }

  /** Behind the closing quote. */
  #quotedEnd(text: string, from: number): number {
    for (let at = from + 1; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === this.#special) return at + 1;
      if (code === this.#csvEscape || code === lineFeed || code === carriageReturn) break;
    }
    return notPlain;
  }
}
