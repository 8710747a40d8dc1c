// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and these loops see each row of a table
import { ByteReader } from "#base/byte-reader.ts";
import { setUint32At, uint32At } from "#base/bytes.ts";
import { jsonTags, seekMember, skipJson } from "#sql/types/json-bytes.ts";
import type { StoredValues } from "./column.ts";
import type { Selection } from "./selection.ts";

/** Keys of nested objects, as `seekMember` takes them. */
export type MemberPath = readonly string[];

const keyBytesMax = 96;
/** A longer document is searched by the expression, which can pause. */
export const documentBytesMax = 16 * 1024;
const headBytes = 5;
const size = { bytesMin: 2 ** 9, growth: 16, bytesMax: 2 ** 21, bytesPerSlot: 8 } as const;
/** These begin a key, or the part of it for one path. */
const marks = { null: 0, whole: 1, missing: 2, found: 3 } as const;

/**
 * A `NumberCache` for short values by their stored bytes. With paths, it is one for documents by those members alone.
 *
 *   entry   number (4) ‖ length of the key ‖ key
 *
 * Entries are appended, and a full cache begins anew. A key has one slot that it can be in, and pushes out what was there.
 */
export class StoredCache {
  readonly #paths: readonly MemberPath[] | undefined;
  #column: StoredValues;
  #bytes = new Uint8Array(size.bytesMin);
  /** Where the key of an entry starts; 0 in a free slot. */
  #slots = new Int32Array(size.bytesMin / size.bytesPerSlot);
  /** The present row's key is put together where the next entry would have it. */
  #keyStart = headBytes;
  #keyEnd = headBytes;
  #hash = 0;
  #missedPlace = -1;

  constructor(column: StoredValues, paths: readonly MemberPath[] | undefined) {
    this.#column = column;
    this.#paths = paths;
  }

  begin(column: StoredValues): this {
    this.#column = column;
    return this;
  }

  nextMiss({ rows, count }: Selection, from: number, found: Uint32Array): number {
    this.#missedPlace = -1;
    for (let at = from; at < count; at++) {
      const place = rows[at]!;
      if (!this.#makeKey(place)) return at;
      const entry = this.#slots[this.#slot()]!;
      if (entry === 0 || !this.#isKeyAt(entry)) {
        this.#missedPlace = place;
        return at;
      }
      found[place] = uint32At(this.#bytes, entry - headBytes);
    }
    return count;
  }

  remember(place: number, number: number): void {
    if (place !== this.#missedPlace) return;
    this.#missedPlace = -1;
    const start = (this.#slots[this.#slot()] = this.#keyStart);
    setUint32At(this.#bytes, start - headBytes, number);
    this.#bytes[start - 1] = this.#keyEnd - start;
    this.#keyStart = this.#keyEnd + headBytes;
    if (this.#keyStart + keyBytesMax <= this.#bytes.length) return;
    this.#bytes = new Uint8Array(Math.min(size.bytesMax, size.growth * this.#bytes.length));
    this.#slots = new Int32Array(this.#bytes.length / size.bytesPerSlot);
    this.#keyStart = headBytes;
  }

  /** False if it would be too long. */
  #makeKey(place: number): boolean {
    const { payloads, ends, nulls } = this.#column;
    const start = place === 0 ? 0 : ends[place - 1]!;
    this.#keyEnd = this.#keyStart;
    this.#hash = 0;
    if (nulls !== undefined && nulls[place] === 1) return this.#add(marks.null, 0, 0);
    if (this.#paths === undefined) return this.#add(marks.whole, start, ends[place]!);
    if (ends[place]! - start > documentBytesMax) return false;
    for (const path of this.#paths) {
      if (!this.#addMember(new ByteReader(payloads, start), path)) return false;
    }
    return true;
  }

  /** Where the path meets what is no object, all of that counts: a step may be an index, and `?` finds items, too. */
  #addMember(reader: ByteReader, path: MemberPath): boolean {
    let depth = 0;
    for (; depth < path.length && reader.source[reader.offset] === jsonTags.object; depth++) {
      if (!seekMember(reader, path[depth]!)) return this.#add(marks.missing + 2 * depth, 0, 0);
    }
    const start = reader.offset;
    skipJson(reader);
    return this.#add(marks.found + 2 * depth, start, reader.offset);
  }

  #add(mark: number, start: number, end: number): boolean {
    let to = this.#keyEnd;
    if (to + 1 + end - start > this.#keyStart + keyBytesMax) return false;
    const bytes = this.#bytes;
    const { payloads } = this.#column;
    let hash = Math.imul(this.#hash ^ (bytes[to++] = mark), 0x9e37_79b1);
    for (let at = start; at < end; at++) {
      hash = Math.imul(hash ^ (bytes[to++] = payloads[at]!), 0x9e37_79b1);
    }
    this.#hash = hash;
    this.#keyEnd = to;
    return true;
  }

  #slot(): number {
    return this.#hash >>> Math.clz32(this.#slots.length - 1);
  }

  #isKeyAt(entry: number): boolean {
    const bytes = this.#bytes;
    const start = this.#keyStart;
    const length = this.#keyEnd - start;
    if (bytes[entry - 1] !== length) return false;
    for (let at = 0; at < length; at++) if (bytes[entry + at] !== bytes[start + at]) return false;
    return true;
  }
}
