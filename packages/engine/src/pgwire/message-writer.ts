import { assert } from "#base/assert.ts";
import { integerDigitsMax, putInteger } from "#base/decimal-digits.ts";
import { SqlError } from "#base/errors.ts";
import type { ClientEncoding } from "#sql/types/client-encoding.ts";
import type { StoredPrinter } from "#sql/types/sql-type.ts";
import { printedBytesExpected } from "#sql/types/stored-text.ts";

const chunkBytesMin = 4 * 1024;
const chunkBytesMax = 64 * 1024;
/** PostgreSQL's bound. The length of a message has 31 bits. */
const messageBytesMax = 0x3fff_ffff;

/** Three bytes for each character would be much to reserve for a long text. */
function roomForText(text: string): number {
  return text.length < chunkBytesMin ? text.length * 3 : Buffer.byteLength(text);
}

/**
 * Builds backend messages one after another in one buffer.
 *
 *   ── taken ──┼──── pending ────┼── free ──
 *           #start             #at
 *
 * - What `take` gives out is never written over: the socket may hold it for as long as it likes.
 *   New messages go behind it; a used-up buffer is replaced, not recycled.
 * - `pendingBytes` counts whole messages only between `begin` … `end` pairs.
 * - A message is written in one go. One that is still open at the next `begin`, `mark` or `take` was left by an exception, and is
 *   dropped: without its length, the client would wait for its end for ever.
 */
export class MessageWriter {
  #buffer: Buffer = Buffer.alloc(0);
  #view = new DataView(this.#buffer.buffer);
  #start = 0;
  #at = 0;
  /** Where the open message's length goes, relative to #start; -1 when none is open. */
  #lengthAt = -1;
  /** Of text; undefined: UTF-8. */
  encoding: ClientEncoding | undefined;

  get pendingBytes(): number {
    return this.#at - this.#start;
  }

  /** Opens a message; its fields follow, then `end`. */
  begin(type: number): void {
    this.#dropUnfinished();
    this.#reserve(5);
    this.#buffer[this.#at] = type;
    this.#lengthAt = this.#at + 1 - this.#start;
    this.#at += 5;
  }

  end(): void {
    const lengthAt = this.#start + this.#lengthAt;
    this.#view.setInt32(lengthAt, this.#at - lengthAt);
    this.#lengthAt = -1;
  }

  /** A message without a body. */
  bare(type: number): void {
    this.begin(type);
    this.end();
  }

  uint8(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#at++] = value;
  }

  int16(value: number): void {
    this.#reserve(2);
    this.#view.setInt16(this.#at, value);
    this.#at += 2;
  }

  int32(value: number): void {
    this.#reserve(4);
    this.#view.setInt32(this.#at, value);
    this.#at += 4;
  }

  float32(value: number): void {
    this.#reserve(4);
    this.#view.setFloat32(this.#at, value);
    this.#at += 4;
  }

  float64(value: number): void {
    this.#reserve(8);
    this.#view.setFloat64(this.#at, value);
    this.#at += 8;
  }

  bigint64(value: bigint): void {
    this.#reserve(8);
    this.#view.setBigInt64(this.#at, value);
    this.#at += 8;
  }

  bytes(value: Uint8Array): void {
    this.#reserve(value.length);
    this.#buffer.set(value, this.#at);
    this.#at += value.length;
  }

  /** Text and a zero byte. A zero inside would end the string early, so it is left out. */
  string(value: string): void {
    if (this.#shortAscii(value)) {
      this.uint8(0);
      return;
    }
    const clean = value.includes("\0") ? value.replaceAll("\0", "") : value;
    if (this.encoding !== undefined) {
      // What the client has no character for must not keep a message from it.
      this.bytes(this.encoding.encodeLoosely(clean));
      this.uint8(0);
      return;
    }
    this.#reserve(roomForText(clean) + 1);
    this.#at += this.#buffer.write(clean, this.#at, "utf8");
    this.#buffer[this.#at++] = 0;
  }

  /** Text alone, whatever the client's encoding is. */
  utf8(value: string): void {
    if (this.#shortAscii(value)) return;
    this.#reserve(roomForText(value));
    this.#at += this.#buffer.write(value, this.#at, "utf8");
  }

  /** A 4-byte length and the text: a column's value in text form. */
  textValue(value: string): void {
    if (this.encoding !== undefined) {
      const bytes = this.encoding.encode(value);
      this.int32(bytes.length);
      this.bytes(bytes);
      return;
    }
    this.#reserve(4 + roomForText(value));
    const lengthAt = this.#at;
    this.#at += 4;
    if (!this.#shortAscii(value)) this.#at += this.#buffer.write(value, this.#at, "utf8");
    this.#view.setInt32(lengthAt, this.#at - lengthAt - 4);
  }

  /** The same for the value at a place of a stored row. False, with nothing written, if it has to be decoded for that. */
  printedValue(print: StoredPrinter, stored: Uint8Array, place: number): boolean {
    if (this.encoding !== undefined) return false;
    this.#reserve(4 + printedBytesExpected(place));
    const from = this.#at + 4;
    const end = print(stored, place, this.#buffer, from);
    if (end === -1) return false;
    this.#view.setInt32(this.#at, end - from);
    this.#at = end;
    return true;
  }

  /** Writes a text that is the same in all encodings, if it is so short that a loop beats the call out of JavaScript. */
  #shortAscii(value: string): boolean {
    const { length } = value;
    if (length > 32) return false;
    this.#reserve(length);
    const buffer = this.#buffer;
    const from = this.#at;
    for (let index = 0; index < length; index++) {
      const unit = value.charCodeAt(index);
      if (unit === 0 || unit > 0x7f) return false;
      buffer[from + index] = unit;
    }
    this.#at = from + length;
    return true;
  }

  /** A 4-byte length and a 32-bit integer in decimal. */
  integerValue(value: number): void {
    this.#reserve(4 + integerDigitsMax);
    const from = this.#at + 4;
    const at = putInteger(this.#buffer, from, value);
    this.#view.setInt32(this.#at, at - from);
    this.#at = at;
  }

  /** Where the pending bytes end now, for `rewind`. */
  mark(): number {
    this.#dropUnfinished();
    return this.#at - this.#start;
  }

  /** What was written after the mark. Nothing may have been taken since. */
  copySince(mark: number): Uint8Array {
    return new Uint8Array(this.#buffer.subarray(this.#start + mark, this.#at));
  }

  /** Drops what was written after the mark. Nothing may have been taken since. */
  rewind(mark: number): void {
    assert(mark >= 0 && mark <= this.pendingBytes, "mark % is not in the pending bytes", mark);
    this.#at = this.#start + mark;
    this.#lengthAt = -1;
  }

  /** Gives out the first `count` pending bytes (all by default) for writing. */
  take(count?: number): Uint8Array {
    this.#dropUnfinished();
    const bytes = count ?? this.pendingBytes;
    assert(bytes <= this.pendingBytes, "cannot take more than is pending");
    const taken = this.#buffer.subarray(this.#start, this.#start + bytes);
    this.#start += bytes;
    if (this.#start === this.#at && this.#buffer.length > chunkBytesMax) this.#use(0);
    return taken;
  }

  #dropUnfinished(): void {
    if (this.#lengthAt !== -1) this.rewind(this.#lengthAt - 1);
  }

  #reserve(bytes: number): void {
    if (this.#at + bytes <= this.#buffer.length) return;
    const pending = this.pendingBytes;
    if (this.#lengthAt !== -1 && pending - this.#lengthAt + bytes > messageBytesMax) {
      this.#dropUnfinished();
      throw new SqlError("program_limit_exceeded", "a row of the result is too large", {
        detail: `A message may have at most ${messageBytesMax} bytes.`,
      });
    }
    const old = this.#buffer;
    const from = this.#start;
    const doubled = Math.min(2 * old.length, chunkBytesMax);
    const needed = pending + bytes;
    // A message that outgrows a chunk doubles, so that copying stays linear in its size.
    const grown = Math.min(Math.max(2 * pending, needed + chunkBytesMin), this.#roomMax);
    this.#use(Math.max(chunkBytesMin, doubled, needed > doubled ? grown : needed));
    old.copy(this.#buffer, 0, from, from + pending);
    this.#at = pending;
  }

  /** With no more room, the open message cannot pass its limit unnoticed. */
  get #roomMax(): number {
    return this.#lengthAt === -1 ? Infinity : this.#lengthAt + messageBytesMax;
  }

  #use(bytes: number): void {
    this.#buffer = bytes === 0 ? Buffer.alloc(0) : Buffer.allocUnsafeSlow(bytes);
    this.#view = new DataView(
      this.#buffer.buffer,
      this.#buffer.byteOffset,
      this.#buffer.byteLength,
    );
    this.#start = 0;
    this.#at = 0;
  }
}
