import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { keyString } from "#base/bytes.ts";
import { EncodedWrites } from "#range/encoded-writes.ts";
import type { KeyValue } from "./api.ts";

export interface CollectedWrite extends KeyValue {
  /** Somebody's value of the key is a violation. */
  readonly mustBeAbsent: boolean;
}

/** Copies writes into the bytes that ranges take. If they come in key order, it makes no object for any of them. */
export class WritesCollector {
  readonly #writer: ByteWriter;
  readonly #absences: number[] = [];

  constructor(bytesExpected: number) {
    this.#writer = new ByteWriter(bytesExpected);
  }

  get count(): number {
    return this.#absences.length;
  }

  get bytes(): number {
    return this.#writer.length;
  }

  add({ key, value }: KeyValue, mustBeAbsent: boolean): void {
    this.#writer
      .bytes(key)
      .varint(value.length + 1)
      .raw(value);
    this.#absences.push(mustBeAbsent ? 1 : 0);
  }

  /** All in key order, or a key that two of them have. There must be some. */
  sorted(): EncodedWrites | { readonly duplicate: Uint8Array } {
    const absences = new Uint8Array(this.#absences);
    const ascending = EncodedWrites.ifAscending(this.#writer.view(), absences);
    if (ascending !== undefined) return ascending;
    const named = this.list().map((write) => ({ write, name: keyString(write.key) }));
    named.sort((one, other) => (one.name < other.name ? -1 : one.name > other.name ? 1 : 0));
    const second = named.find(({ name }, at) => name === named[at - 1]?.name);
    if (second !== undefined) return { duplicate: second.write.key };
    return EncodedWrites.of(named.map(({ write }) => write));
  }

  /** In the order in which they came. */
  list(): readonly CollectedWrite[] {
    const reader = new ByteReader(this.#writer.view());
    return this.#absences.map((absence) => ({
      key: reader.bytes(),
      value: reader.raw(reader.varint() - 1),
      mustBeAbsent: absence === 1,
    }));
  }
}
