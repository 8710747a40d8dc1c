import { integerDigitsMax, putInteger } from "#base/decimal-digits.ts";
import { textOfUtf8 } from "#base/utf8-text.ts";
import type { CopyFormat } from "#sql/bind/copy-format.ts";
import type { StoredPrinter } from "#sql/types/sql-type.ts";
import { printedBytesExpected } from "#sql/types/stored-text.ts";
import { cellsOf, type Cells } from "./copy-cells.ts";

const lineFeed = 0x0a;

/** Up to this length, a loop is quicker than a call out of JavaScript. */
const loopLengthMax = 32;

/** Puts one line of a COPY after another together in UTF-8. Each field has a delimiter behind it, and the last one becomes the line feed. */
export class LineBytes {
  readonly #cells: Cells;
  readonly #delimiter: number;
  readonly #nullText: string;
  readonly #fieldCount: number;
  #buffer = Buffer.allocUnsafe(1_024);
  #at = 0;
  #field = 0;

  constructor(format: CopyFormat, fieldCount: number) {
    this.#cells = cellsOf(format);
    this.#delimiter = format.delimiter.charCodeAt(0);
    this.#nullText = format.nullText;
    this.#fieldCount = fieldCount;
  }

  begin(): void {
    this.#at = 0;
    this.#field = 0;
  }

  /** Adds the value at a place of a stored row. False: the printer has given up, and nothing is added. */
  print(printer: StoredPrinter, stored: Uint8Array, place: number): boolean {
    const end = printer(stored, place, this.#roomFor(printedBytesExpected(place)), this.#at);
    if (end !== -1) this.#takePrinted(end);
    return end !== -1;
  }

  /** Of 32 bits. */
  addInteger(value: number): void {
    this.#takePrinted(putInteger(this.#roomFor(integerDigitsMax), this.#at, value));
  }

  add(field: string | null): void {
    const { quoteOf, escaped } = this.#cells;
    const quote = field === null ? undefined : quoteOf(field, this.#field, this.#fieldCount);
    const isPlain = field === null || quote === undefined;
    this.#endField(this.#put(isPlain ? (field ?? this.#nullText) : quote + escaped(field) + quote));
  }

  /** The line is lent until the next one begins. It has a field. */
  end(): Uint8Array {
    this.#buffer[this.#at - 1] = lineFeed;
    return this.#buffer.subarray(0, this.#at);
  }

  /** The next field has been written up to there, as if it needed no quotes. */
  #takePrinted(end: number): void {
    const out = this.#buffer;
    const start = this.#at;
    if (this.#cells.mayQuote(out, start, end, this.#field)) this.add(textOfUtf8(out, start, end));
    else this.#endField(end);
  }

  /** Returns where the text ends. */
  #put(text: string): number {
    const { length } = text;
    const start = this.#at;
    if (length <= loopLengthMax) {
      const out = this.#roomFor(length);
      let bits = 0;
      for (let at = 0; at < length; at++) bits |= out[start + at] = text.charCodeAt(at);
      if (bits < 0x80) return start + length;
    }
    return start + this.#roomFor(Buffer.byteLength(text)).write(text, start);
  }

  #endField(end: number): void {
    this.#at = end;
    this.#roomFor(1)[this.#at++] = this.#delimiter;
    this.#field++;
  }

  #roomFor(bytes: number): Buffer {
    const old = this.#buffer;
    if (this.#at + bytes <= old.length) return old;
    this.#buffer = Buffer.allocUnsafe(Math.max(2 * old.length, this.#at + bytes));
    old.copy(this.#buffer, 0, 0, this.#at);
    return this.#buffer;
  }
}
