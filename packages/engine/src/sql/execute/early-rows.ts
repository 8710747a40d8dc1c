import { assert } from "#base/assert.ts";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { keyString } from "#base/bytes.ts";
import type { IndexEntry } from "./index-entries.ts";
import type { IndexCodec, StoredRow } from "./row-codec.ts";
import type { NamedKey } from "./statement-writes.ts";
import { storedBytes, type StoredKeys } from "./table-writer.ts";

/** So many rows become bytes at a time. A statement with fewer copies none. */
const packRows = 1_024;
/** Beside rows of more bytes than this on average, their objects do not matter. */
const rowBytesMax = 1_024;
const plainBytesMax = 256 * 1024;

/** Keys and values of rows whose index entries can be made again. */
interface PlainRows {
  readonly writer: ByteWriter;
}

/**
 * The rows of a bulk insert from before its first chunk, in their order. Most inserts end before that, and never ask for them
 * again. As objects, tens of thousands would hold up each collection of garbage meanwhile.
 */
export class EarlyRows {
  count = 0;
  /** Of their keys and values. */
  bytes = 0;
  readonly #packs: (Uint8Array | readonly StoredKeys[] | PlainRows)[] = [];
  /** Packed entries name their index by its place here. */
  readonly #codecs: IndexCodec[] = [];
  #latest: StoredKeys[] = [];
  #latestBytes = 0;

  /** Returns the size of their keys and values. */
  add(rows: readonly StoredKeys[]): number {
    let bytes = 0;
    for (const { primary, entries, terms } of rows) {
      const kept = { primary, entries, terms };
      this.#latest.push(kept);
      bytes += storedBytes(kept);
    }
    this.count += rows.length;
    this.bytes += bytes;
    this.#latestBytes += bytes;
    if (this.#latest.length >= packRows) this.#pack();
    return bytes;
  }

  /** Copies the row. `bytes`: of all its keys and values. */
  addPlain({ key, value }: StoredRow, bytes: number): void {
    if (this.#latest.length > 0) this.#pack();
    let last = this.#packs.at(-1);
    if (last === undefined || !("writer" in last) || last.writer.length >= plainBytesMax) {
      this.#packs.push((last = { writer: new ByteWriter(plainBytesMax + rowBytesMax) }));
    }
    last.writer.bytes(key).bytes(value);
    this.count++;
    this.bytes += bytes;
  }

  /** Those from `addPlain` come without their entries. */
  *rows(): Generator<StoredKeys | StoredRow, void> {
    for (const pack of [...this.#packs, this.#latest]) {
      if ("writer" in pack) {
        const reader = new ByteReader(pack.writer.view());
        while (!reader.isAtEnd) yield { key: reader.bytes(), value: reader.bytes() };
      } else yield* pack instanceof Uint8Array ? this.#unpack(new ByteReader(pack)) : pack;
    }
  }

  #pack(): void {
    const [rows, bytes] = [this.#latest, this.#latestBytes];
    [this.#latest, this.#latestBytes] = [[], 0];
    if (bytes > rows.length * rowBytesMax) {
      this.#packs.push(rows);
      return;
    }
    const writer = new ByteWriter(bytes + 16 * rows.length);
    for (const { primary, entries, terms } of rows) {
      writer.bytes(primary.key).bytes(primary.value);
      this.#writeEntries(writer, entries);
      this.#writeEntries(writer, terms);
    }
    this.#packs.push(writer.view());
  }

  #writeEntries(writer: ByteWriter, entries: readonly IndexEntry[]): void {
    writer.varint(entries.length);
    for (const { codec, key, value, isUnique } of entries) {
      if (!this.#codecs.includes(codec)) this.#codecs.push(codec);
      writer.varint(this.#codecs.indexOf(codec)).boolean(isUnique).bytes(key).bytes(value);
    }
  }

  *#unpack(reader: ByteReader): Generator<StoredKeys, void> {
    while (!reader.isAtEnd) {
      const primary = readNamed(reader);
      yield { primary, entries: this.#readEntries(reader), terms: this.#readEntries(reader) };
    }
  }

  #readEntries(reader: ByteReader): readonly IndexEntry[] {
    const entries: IndexEntry[] = [];
    for (let left = reader.varint(); left > 0; left--) {
      const codec = this.#codecs[reader.varint()];
      assert(codec !== undefined, "a packed entry names an index");
      const isUnique = reader.boolean();
      const { key, name, value } = readNamed(reader);
      entries.push({ codec, key, name, value, isUnique });
    }
    return entries;
  }
}

function readNamed(reader: ByteReader): StoredRow & NamedKey {
  const key = reader.bytes();
  return { key, name: keyString(key), value: reader.bytes() };
}
