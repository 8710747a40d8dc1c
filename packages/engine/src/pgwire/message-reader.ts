import { uint32At } from "#base/bytes.ts";
import type { ClientEncoding } from "#sql/types/client-encoding.ts";
import { decodeText, shortAscii } from "#sql/types/utf8.ts";

/**
 * Bytes that are not a protocol message: a length that cannot be, a field cut short, a message
 * type that does not exist. There is no way to find the next message, so the connection ends.
 */
export class MalformedMessage extends Error {
  override readonly name = "MalformedMessage";
}

/** PostgreSQL's bound on a start-up packet. */
const startupBytesMax = 10_000;
/** No length a client sends may exceed this, whatever the configured limit: PostgreSQL's bound. */
const lengthMax = 0x3fff_ffff;
/** Messages whose size the client's data decides; all others are small. */
const largeTypes = new Set([..."QPBdp"].map((letter) => letter.charCodeAt(0)));
const smallMessageBytesMax = 30_000;
/** When so much of a message is here, there is room made for all of it. */
const wholeMessageBytesMin = 32_768;
/** A message of more bytes is taken in only if the node has the memory. */
const freeMessageBytesMax = 1024 * 1024;
/** The first byte of a TLS handshake. A start-up packet that began with it would be far too long. */
const tlsHandshakeType = 0x16;
const nameBytes = 16;
const queryBytes = 1_024;
const beyondAscii = /[\x80-\xff]/;
/** A connection may be idle for hours, so it lets go of more room than this once all of it is read. */
const idleBytesMax = 128 * 1024;
const noBytes = Buffer.alloc(0);

/** `tooLong`, `noRoom`: the message is refused, and its body is dropped as it arrives. */
export type NextMessage = "message" | "tooLong" | "noRoom" | "none";

export interface MessageLimits {
  readonly messageBytesMax: number;
  /** Asked once for each long message that has begun to arrive. Absent: yes. */
  readonly hasRoom?: () => boolean;
}

/**
 * Cuts a stream of bytes into frontend messages and reads their fields. After `next` returned
 * "message", the field methods read that message's body; `end` checks that all of it was read.
 *
 * - Bytes given out by `bytes` stay valid: memory is never written over once it was consumed.
 * - A message beyond the limits is reported once and its body dropped as it arrives,
 *   so that one statement that is too long costs no memory and not the connection.
 */
export class MessageReader {
  limits: MessageLimits;
  /** There was room for the message that is arriving. */
  #isAdmitted = false;
  #buffer: Buffer = noBytes;
  /** Whether #buffer's tail past #end is ours to fill. */
  #ownsTail = false;
  /** [#at, #end) holds what is not consumed. */
  #at = 0;
  #end = 0;
  #skipBytes = 0;
  #messageType = 0;
  #cursor = 0;
  #bodyEnd = 0;
  /** Of text; undefined: UTF-8. */
  encoding: ClientEncoding | undefined;

  constructor(limits: MessageLimits) {
    this.limits = limits;
  }

  /** Code of the message's first byte. */
  get messageType(): number {
    return this.#messageType;
  }

  get bufferedBytes(): number {
    return this.#end - this.#at;
  }

  /** Takes ownership of the chunk. */
  push(chunk: Uint8Array): void {
    if (this.#skipBytes > 0) {
      const skipped = Math.min(this.#skipBytes, chunk.length);
      this.#skipBytes -= skipped;
      if (skipped === chunk.length) return;
      chunk = chunk.subarray(skipped);
    }
    if (this.#at === this.#end) {
      this.#startWith(chunk);
      return;
    }
    const kept = this.#end - this.#at;
    if (!this.#ownsTail || this.#end + chunk.length > this.#buffer.length) {
      const grown = Buffer.allocUnsafeSlow(this.#roomFor(kept + chunk.length));
      this.#buffer.copy(grown, 0, this.#at, this.#end);
      this.#buffer = grown;
      this.#ownsTail = true;
      this.#at = 0;
      this.#end = kept;
    }
    this.#buffer.set(chunk, this.#end);
    this.#end += chunk.length;
  }

  #startWith(chunk: Uint8Array): void {
    this.#buffer = Buffer.isBuffer(chunk)
      ? chunk
      : Buffer.from(chunk.buffer, chunk.byteOffset, chunk.byteLength);
    this.#ownsTail = false;
    this.#at = 0;
    this.#end = chunk.length;
  }

  /**
   * Twice the bytes that are here; for a long message all that it will have, as to move what has come of it takes
   * long. Memory that is not written to yet costs next to nothing.
   */
  #roomFor(bytes: number): number {
    const doubled = Math.max(2 * bytes, 1024);
    if (this.#end - this.#at < wholeMessageBytesMin) return doubled;
    const messageBytes = uint32At(this.#buffer, this.#at + 1) + 1;
    const isLong = messageBytes > bytes && messageBytes <= this.limits.messageBytesMax;
    // The next message may begin in the chunk that ends this one.
    return isLong ? messageBytes + wholeMessageBytesMin * 2 : doubled;
  }

  /** True when `next` would return something other than "none". */
  get hasMessage(): boolean {
    const available = this.#end - this.#at;
    return available >= 5 && available > uint32At(this.#buffer, this.#at + 1);
  }

  /** The type of the first message after the present one that is of none of these types; 0 if its first byte is not here. */
  nextTypeBehind(passedOver: ReadonlySet<number>): number {
    for (let at = this.#at; at < this.#end; at += 1 + this.#buffer.readUInt32BE(at + 1)) {
      const type = this.#buffer[at] ?? 0;
      if (!passedOver.has(type)) return type;
      if (at + 5 > this.#end) break;
    }
    return 0;
  }

  /** Moves to the next whole message. Throws MalformedMessage when the frame makes no sense. */
  next(): NextMessage {
    const available = this.#end - this.#at;
    if (available === 0 && this.#buffer.length > idleBytesMax) this.#startWith(noBytes);
    if (available < 5) return "none";
    const length = uint32At(this.#buffer, this.#at + 1);
    const type = this.#buffer[this.#at] ?? 0;
    if (length < 4 || length > lengthMax) throw new MalformedMessage("invalid message length");
    if (length - 4 > smallMessageBytesMax && !largeTypes.has(type)) {
      throw new MalformedMessage("invalid message length");
    }
    this.#messageType = type;
    if (length - 4 > this.limits.messageBytesMax) {
      this.#drop(length + 1);
      return "tooLong";
    }
    if (available < length + 1) {
      if (length <= freeMessageBytesMax || this.#isAdmitted) return "none";
      this.#isAdmitted = this.limits.hasRoom?.() ?? true;
      if (this.#isAdmitted) return "none";
      this.#drop(length + 1);
      return "noRoom";
    }
    this.#isAdmitted = false;
    this.#cursor = this.#at + 5;
    this.#bodyEnd = this.#at + 1 + length;
    this.#at = this.#bodyEnd;
    return "message";
  }

  /** Passes over so many bytes, also those that are still to come. */
  #drop(bytes: number): void {
    const dropped = Math.min(bytes, this.#end - this.#at);
    this.#at += dropped;
    this.#skipBytes = bytes - dropped;
  }

  /** Moves to a start-up packet, which has a length and no type. */
  nextStartup(): "message" | "none" {
    const available = this.#end - this.#at;
    if (available < 4) return "none";
    const length = uint32At(this.#buffer, this.#at);
    if (length < 8 || length > startupBytesMax) {
      throw new MalformedMessage("invalid length of startup packet");
    }
    if (available < length) return "none";
    this.#cursor = this.#at + 4;
    this.#bodyEnd = this.#at + length;
    this.#at = this.#bodyEnd;
    return "message";
  }

  /** Takes out all that is not consumed, if that is the beginning of a TLS handshake. */
  takeTlsHandshake(): Uint8Array | undefined {
    if (this.#at === this.#end || this.#buffer[this.#at] !== tlsHandshakeType) return undefined;
    const bytes = this.#buffer.subarray(this.#at, this.#end);
    this.#at = this.#end;
    return bytes;
  }

  get remainingBytes(): number {
    return this.#bodyEnd - this.#cursor;
  }

  uint8(): number {
    this.#require(1);
    return this.#buffer[this.#cursor++] ?? 0;
  }

  uint16(): number {
    this.#require(2);
    const value = ((this.#buffer[this.#cursor] ?? 0) << 8) | (this.#buffer[this.#cursor + 1] ?? 0);
    this.#cursor += 2;
    return value;
  }

  int32(): number {
    this.#require(4);
    const value = uint32At(this.#buffer, this.#cursor) | 0;
    this.#cursor += 4;
    return value;
  }

  uint32(): number {
    return this.int32() >>> 0;
  }

  bytes(length: number): Uint8Array {
    this.#require(length);
    const from = this.#cursor;
    this.#cursor += length;
    return this.#buffer.subarray(from, this.#cursor);
  }

  skip(length: number): void {
    this.#require(length);
    this.#cursor += length;
  }

  /** What is left of the body. It is still to be read. */
  get rest(): Uint8Array {
    return this.#buffer.subarray(this.#cursor, this.#bodyEnd);
  }

  /** The rest of the body, and the bodies of the whole messages of its type that follow it, as far as they fit into so many bytes. */
  joinedBodies(bytesMax: number): Uint8Array {
    const first = this.bytes(this.remainingBytes);
    const buffer = this.#buffer;
    let [end, total] = [this.#at, first.length];
    while (end + 5 <= this.#end && buffer[end] === this.#messageType) {
      const length = uint32At(buffer, end + 1) - 4;
      const isWhole = length >= 0 && end + 5 + length <= this.#end;
      if (!isWhole || length > this.limits.messageBytesMax || total + length > bytesMax) break;
      end += 5 + length;
      total += length;
    }
    if (end === this.#at) return first;
    const joined = Buffer.allocUnsafe(total);
    joined.set(first);
    for (let filled = first.length; this.#at < end;) {
      const next = this.#at + 1 + uint32At(buffer, this.#at + 1);
      filled += buffer.copy(joined, filled, this.#at + 5, next);
      this.#at = next;
    }
    return joined;
  }

  /** A zero-terminated string; 22021 when it is not UTF-8. */
  string(): string {
    const from = this.#cursor;
    // Most are names of statements and portals, which are empty or short.
    let end = from;
    while (end < from + nameBytes && (this.#buffer[end] ?? 0) !== 0) end++;
    if (this.#buffer[end] !== 0) end = this.#buffer.indexOf(0, end);
    if (end === -1 || end >= this.#bodyEnd) {
      throw new MalformedMessage("invalid string in message");
    }
    this.#cursor = end + 1;
    const short = shortAscii(this.#buffer, from, end);
    if (short !== undefined) return short;
    // The text of most queries is short ASCII, for which a view of its bytes costs as much as the string.
    if (this.encoding === undefined && end - from <= queryBytes) {
      const text = this.#buffer.toString("latin1", from, end);
      if (!beyondAscii.test(text)) return text;
    }
    const bytes = this.#buffer.subarray(from, end);
    return this.encoding === undefined ? decodeText(bytes) : this.encoding.decode(bytes);
  }

  end(): void {
    if (this.#cursor !== this.#bodyEnd) throw new MalformedMessage("invalid message format");
  }

  #require(bytes: number): void {
    if (this.#bodyEnd - this.#cursor < bytes) {
      throw new MalformedMessage("insufficient data left in message");
    }
  }
}
