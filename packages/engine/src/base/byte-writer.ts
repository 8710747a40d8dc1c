import { assert } from "./assert.ts";
import { copyStart, pooledBytesMax, pooledCopy, setUint32At } from "./bytes.ts";
import type { Timestamp } from "./hlc.ts";
import { pieceBytesMin, type Pieces } from "./pieces.ts";
import { StartViews } from "./start-views.ts";

const wallMsLowBits = 2 ** 14;
const logicalRange = 2 ** 18;

/**
 * Results of this size are handed over instead of copied, because allocating megabytes of new memory takes
 * long.
 */
const handedOverBytesMin = 256 * 1024;

/** Up to this many bytes or characters, a loop beats the call out of JavaScript. */
const shortLength = 24;

/** Buffer takes a bigint apart with arithmetic, which makes several more of them. */
const wide = BigInt64Array.of(1n);
const wideBytes = new Uint8Array(wide.buffer);
/** Where the processor has the lowest byte. */
const wideOrder = wideBytes.indexOf(1);

/** A long byte string that stands between what was written before and after it. */
interface Kept {
  /** Of the writer's own bytes, how many stand before it. */
  readonly at: number;
  readonly bytes: Uint8Array;
}

/**
 * Builds a byte string: the one way in which this project writes frames, log records and values.
 *
 * - Integers of fixed width are big-endian. A varint is LEB128, for integers in [0, 2^53).
 * - A signed varint is a varint of the zigzag form, for integers in [-2^52, 2^52).
 * - `bytes` and `string` put a varint length in front; `raw` puts nothing.
 * - A timestamp is 8 bytes, big-endian, so that byte order is time order.
 * - `keep` and `keepBytes` write as `raw` and `bytes`, but copy nothing long: `pieces` gives it as it is.
 *
 * A writer may be used again after `reset`; what `finish` returned stays valid.
 */
export class ByteWriter {
  #buffer: Buffer;
  #length = 0;
  /** The buffer now belongs to the caller of `finish`. */
  #isHandedOver = false;
  #kept: Kept[] = [];
  #keptBytes = 0;
  #views: StartViews | undefined;

  constructor(bytesExpected = 128) {
    this.#buffer = Buffer.allocUnsafe(bytesExpected);
  }

  get length(): number {
    return this.#length + this.#keptBytes;
  }

  reset(): this {
    this.#length = 0;
    if (this.#keptBytes > 0) {
      this.#kept = [];
      this.#keptBytes = 0;
    }
    if (this.#isHandedOver) {
      this.#buffer = Buffer.allocUnsafe(128);
      this.#isHandedOver = false;
    }
    return this;
  }

  u8(value: number): this {
    this.#reserve(1);
    this.#buffer[this.#length++] = value;
    return this;
  }

  boolean(value: boolean): this {
    return this.u8(value ? 1 : 0);
  }

  u16(value: number): this {
    this.#reserve(2);
    this.#length = this.#buffer.writeUInt16BE(value, this.#length);
    return this;
  }

  u32(value: number): this {
    this.#reserve(4);
    // This is no assertion: the value may come from a client, and a broken invariant may stop the node.
    if (value < 0 || value > 0xffff_ffff) throw new RangeError(`${value} does not fit 32 bits`);
    setUint32At(this.#buffer, this.#length, value);
    this.#length += 4;
    return this;
  }

  i64(value: bigint): this {
    this.#reserve(8);
    assert(BigInt.asIntN(64, value) === value, "an integer does not fit 64 bits");
    wide[0] = value;
    const buffer = this.#buffer;
    const end = (this.#length += 8);
    for (let at = 0; at < 8; at++) buffer[end - 1 - at] = wideBytes[at ^ wideOrder] ?? 0;
    return this;
  }

  u64(value: bigint): this {
    this.#reserve(8);
    this.#length = this.#buffer.writeBigUInt64BE(value, this.#length);
    return this;
  }

  f64(value: number): this {
    this.#reserve(8);
    this.#length = this.#buffer.writeDoubleBE(value, this.#length);
    return this;
  }

  varint(value: number): this {
    this.#reserve(8);
    const buffer = this.#buffer;
    let length = this.#length;
    if (value < 0x80 && value >= 0) {
      buffer[length] = value;
      this.#length = length + 1;
      return this;
    }
    assert(
      value >= 0 && value <= Number.MAX_SAFE_INTEGER && Number.isInteger(value),
      "varint % is not in [0, 2^53)",
      value,
    );
    while (value > 0x7fffffff) {
      buffer[length++] = (value & 0x7f) | 0x80;
      value = Math.floor(value / 0x80);
    }
    while (value >= 0x80) {
      buffer[length++] = (value & 0x7f) | 0x80;
      value >>>= 7;
    }
    buffer[length++] = value;
    this.#length = length;
    return this;
  }

  signedVarint(value: number): this {
    return this.varint(value >= 0 ? value * 2 : -value * 2 - 1);
  }

  timestamp(value: Timestamp): this {
    const { wallMs, logical } = value;
    const high = Math.floor(wallMs / wallMsLowBits);
    const low = (wallMs - high * wallMsLowBits) * logicalRange + logical;
    return this.u32(high).u32(low);
  }

  raw(bytes: Uint8Array): this {
    const { length } = bytes;
    this.#reserve(length);
    const buffer = this.#buffer;
    const start = this.#length;
    if (length > shortLength) buffer.set(bytes, start);
    else for (let at = 0; at < length; at++) buffer[start + at] = bytes[at] ?? 0;
    this.#length = start + length;
    return this;
  }

  /** Like `raw` for a part of the bytes, without a view of it. */
  rawPart(bytes: Uint8Array, start: number, end: number): this {
    if (end - start > 2 * shortLength) return this.raw(bytes.subarray(start, end));
    this.#reserve(end - start);
    const buffer = this.#buffer;
    let length = this.#length;
    for (let at = start; at < end; at++) buffer[length++] = bytes[at] ?? 0;
    this.#length = length;
    return this;
  }

  bytes(bytes: Uint8Array): this {
    this.varint(bytes.length);
    return this.raw(bytes);
  }

  /** Whoever has the bytes may change them no more. */
  keep(bytes: Uint8Array): this {
    if (bytes.length < pieceBytesMin) return this.raw(bytes);
    this.#kept.push({ at: this.#length, bytes });
    this.#keptBytes += bytes.length;
    return this;
  }

  keepBytes(bytes: Uint8Array): this {
    this.varint(bytes.length);
    return this.keep(bytes);
  }

  /** UTF-8. */
  string(text: string): this {
    if (text.length <= shortLength && this.#writeAscii(text)) return this;
    // A one-byte length is written first and corrected when the text turns out longer.
    const size = text.length < 0x80 / 3 ? -1 : Buffer.byteLength(text);
    if (size >= 0) {
      this.varint(size);
      this.#reserve(size);
      this.#length += this.#buffer.write(text, this.#length, size, "utf8");
      return this;
    }
    this.#reserve(1 + text.length * 3);
    const written = this.#buffer.write(text, this.#length + 1, "utf8");
    this.#buffer[this.#length] = written;
    this.#length += 1 + written;
    return this;
  }

  /** False if the text has other characters; then nothing is written. */
  #writeAscii(text: string): boolean {
    const { length } = text;
    this.#reserve(1 + length);
    const buffer = this.#buffer;
    const start = this.#length + 1;
    for (let at = 0; at < length; at++) {
      const code = text.charCodeAt(at);
      if (code >= 0x80) return false;
      buffer[start + at] = code;
    }
    buffer[start - 1] = length;
    this.#length = start + length;
    return true;
  }

  /** UTF-8, without its length in front. */
  text(text: string): this {
    const size = Buffer.byteLength(text);
    this.#reserve(size);
    this.#length += this.#buffer.write(text, this.#length, size, "utf8");
    return this;
  }

  /** Leaves room for a u32 that is known later; returns where, for `setU32`. */
  reserveU32(): number {
    const at = this.length;
    this.u32(0);
    return at;
  }

  setU32(at: number, value: number): this {
    let own = at;
    for (const kept of this.#kept) {
      if (own < kept.at) break;
      own -= kept.bytes.length;
    }
    this.#buffer.writeUInt32BE(value, own);
    return this;
  }

  /** Returns what was written. Call `reset` before the next write. */
  finish(): Uint8Array {
    if (this.#keptBytes > 0) return this.view();
    if (this.#length >= handedOverBytesMin) {
      this.#isHandedOver = true;
      return this.#buffer.subarray(0, this.#length);
    }
    const copy = Buffer.allocUnsafeSlow(this.#length);
    copyStart(this.#buffer, this.#length, copy, 0);
    return copy;
  }

  /**
   * Like `finish`, and several times faster for few bytes. The result shares a few kilobytes of memory with others, and keeps
   * them from being collected.
   */
  finishPooled(): Uint8Array {
    const length = this.#length;
    if (this.#keptBytes > 0 || length > pooledBytesMax) return this.finish();
    return pooledCopy(this.#buffer, length);
  }

  /** Writes what was written here to the other. For few bytes, a view of them takes longer than that. */
  copyTo(other: ByteWriter): void {
    const length = this.#length;
    if (length > shortLength || this.#keptBytes > 0) {
      other.raw(this.view());
      return;
    }
    other.#reserve(length);
    for (let at = 0; at < length; at++) other.#buffer[other.#length++] = this.#buffer[at] ?? 0;
  }

  /** The same into bytes that have room for it. */
  copyInto(target: Uint8Array, at: number): void {
    if (this.#keptBytes > 0) target.set(this.view(), at);
    else copyStart(this.#buffer, this.#length, target, at);
  }

  /** Returns what was written, without a copy unless long bytes were kept. Valid until the next write or reset. */
  view(): Uint8Array {
    if (this.#keptBytes > 0) return Buffer.concat(this.#list(0));
    return this.#buffer.subarray(0, this.#length);
  }

  /** Like `view`, for a writer of very many short values: all of one length get the same object. */
  lend(): Uint8Array {
    if (this.#keptBytes > 0) return this.view();
    return (this.#views ??= new StartViews()).of(this.#buffer, this.#length);
  }

  /** Returns what was written from `start` on, with long kept bytes as they were given. Valid as long as a view. */
  pieces(start = 0): Pieces {
    return this.#keptBytes > 0 ? this.#list(start) : this.#buffer.subarray(start, this.#length);
  }

  #list(start: number): readonly Uint8Array[] {
    const pieces: Uint8Array[] = [];
    let before = start;
    let from = 0;
    const add = (piece: Uint8Array): void => {
      const skipped = Math.min(before, piece.length);
      before -= skipped;
      if (skipped < piece.length) pieces.push(skipped === 0 ? piece : piece.subarray(skipped));
    };
    for (const { at, bytes } of this.#kept) {
      add(this.#buffer.subarray(from, at));
      add(bytes);
      from = at;
    }
    add(this.#buffer.subarray(from, this.#length));
    return pieces;
  }

  #reserve(bytes: number): void {
    const needed = this.#length + bytes;
    if (needed <= this.#buffer.length) return;
    // With room for what comes after something long, which would else be copied once more.
    const grown = Buffer.allocUnsafe(Math.max(needed + (needed >>> 4), this.#buffer.length * 2));
    this.#buffer.copy(grown, 0, 0, this.#length);
    this.#buffer = grown;
  }
}
