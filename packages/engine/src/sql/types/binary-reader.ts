import { SqlError } from "#base/errors.ts";

/** Reads one binary value; every read past its end is a protocol violation. */
export class BinaryReader {
  readonly #buffer: Buffer;
  #at = 0;

  constructor(bytes: Uint8Array) {
    this.#buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }

  get remaining(): number {
    return this.#buffer.length - this.#at;
  }

  #take(length: number): number {
    if (length < 0 || length > this.remaining) {
      throw new SqlError("protocol_violation", "insufficient data left in message");
    }
    const at = this.#at;
    this.#at += length;
    return at;
  }

  uint8(): number {
    return this.#buffer.readUInt8(this.#take(1));
  }

  int16(): number {
    return this.#buffer.readInt16BE(this.#take(2));
  }

  uint16(): number {
    return this.#buffer.readUInt16BE(this.#take(2));
  }

  int32(): number {
    return this.#buffer.readInt32BE(this.#take(4));
  }

  uint32(): number {
    return this.#buffer.readUInt32BE(this.#take(4));
  }

  int64(): bigint {
    return this.#buffer.readBigInt64BE(this.#take(8));
  }

  float32(): number {
    return this.#buffer.readFloatBE(this.#take(4));
  }

  float64(): number {
    return this.#buffer.readDoubleBE(this.#take(8));
  }

  bytes(length: number): Buffer {
    const at = this.#take(length);
    return this.#buffer.subarray(at, at + length);
  }

  /** The bytes before the next zero, which is read too. */
  terminated(): Buffer {
    const bytes = this.bytes(this.#buffer.indexOf(0, this.#at) - this.#at);
    this.#at++;
    return bytes;
  }

  rest(): Buffer {
    return this.bytes(this.remaining);
  }
}

/** From here on, the oids of PostgreSQL's types differ between its releases and databases. */
const firstUnstableOid = 10_000;

/**
 * Whether an item or a field surely has another type than expected. A binary COPY from another database has that database's
 * oids for enums, domains and the like, so as in PostgreSQL only those of built-in types are compared.
 */
export function isOtherType(sentOid: number, expectedOid: number): boolean {
  return sentOid !== expectedOid && sentOid < firstUnstableOid && expectedOid < firstUnstableOid;
}
