// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and these loops see each row of a load
import { assert } from "#base/assert.ts";
import { keyAfter } from "#base/bytes.ts";
import { haveSameIndex, keyBytesMax, tableIdOf } from "#base/keys.ts";
import { seedOf, xxh32, xxh32InView } from "#base/xxh32.ts";
import {
  RowEnds,
  rowEndBytes,
  stampBytes,
  stampOf,
  tombstoneFlag,
  type Stamp,
} from "./version-codec.ts";
import type { WriteRun } from "./write-run.ts";

/**
 * A pack is one row of the table `pack` that holds a hundred or so rows of `newest`: neighbours that one batch has written.
 * Its key is where its span ends.
 *
 *   span       length (2) ‖ key where it starts ‖ checksum (4)
 *   directory  count (2) ‖ prefix length (2) ‖ stamp (16) ‖ per row: end of its key (2), end of its row (2) ‖ keys ‖ checksum (4)
 *   rows       each without the stamp, which is timestamp and tag
 *
 * Keys stand without the prefix that they have in common with the start. Rows have their own checksums. The span has one of
 * its own, so that a pack whose directory is damaged still says which keys may be lost. A span alone says just that.
 */
export interface StoredPack {
  readonly end: Uint8Array;
  readonly value: Uint8Array;
}

/** What LMDB keeps in one page. */
const packBytesMax = 4_080;
/** Memory that a writer takes at a time. */
const pieceBytes = 32 * 1024;
const sumBytes = 4;
const entryBytes = 4;
const directoryHeadBytes = 4 + stampBytes;
/** No more would fit, however short they are. */
const packRowsMax = Math.ceil(packBytesMax / (entryBytes + rowEndBytes));

/** Bytes of a pack without any row. */
function emptyBytes(startLength: number): number {
  return 2 + startLength + sumBytes + directoryHeadBytes + sumBytes;
}

/**
 * Where the writes from this one on leave its index. No pack reaches across that: all rows that are added to the index
 * later would lie in its span, as would those of new indexes, and none of them could be packed.
 */
function endOfIndex(writes: WriteRun, from: number, to: number): number {
  const first = writes.keyAt(from);
  if (tableIdOf(first) === undefined || haveSameIndex(first, writes.keyAt(to - 1))) return to;
  let [low, high] = [from + 1, to - 1];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (haveSameIndex(first, writes.keyAt(middle))) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** How many of the writes from this one on fit into a pack. */
export function packableCount(writes: WriteRun, from: number, to: number): number {
  if (to === from) return 0;
  const end = endOfIndex(writes, from, Math.min(to, from + packRowsMax));
  let bytes = emptyBytes(writes.keyLength(from));
  // All of them have this much in common. Only the last few need more of a prefix to fit.
  const leastPrefix = writes.commonPrefix(from, writes, end - 1);
  let at = from;
  for (; at < end; at++) {
    bytes += entryBytes + writes.keyLength(at) + writes.valueLength(at) + rowEndBytes;
    const count = at + 1 - from;
    if (bytes - leastPrefix * count <= packBytesMax) continue;
    const prefix = writes.commonPrefix(from, writes, at);
    if (bytes - prefix * count > packBytesMax) break;
  }
  return at - from;
}

/** Makes packs of writes with one stamp, several in one piece of memory. */
export class PackWriter {
  #bytes = Buffer.alloc(0);
  #view: DataView<ArrayBufferLike> = new DataView(this.#bytes.buffer);
  #end = 0;

  /** The writes [from, to), which fit. */
  write(stamp: Stamp, writes: WriteRun, from: number, to: number): StoredPack {
    if (this.#end + packBytesMax > this.#bytes.length) this.#renew();
    const { source } = writes;
    const [bytes, view, begin] = [this.#bytes, this.#view, this.#end];
    const end = keyAfter(writes.keyAt(to - 1));
    const prefix = writes.commonPrefix(from, writes, to - 1);
    const directory = putSpan(bytes, begin, writes.keyAt(from), end);
    view.setUint16(directory, to - from, true);
    view.setUint16(directory + 2, prefix, true);
    const rows = new RowEnds(stamp);
    rows.putStamp(view, directory + 4);
    const entries = directory + directoryHeadBytes;
    let next = entries + (to - from) * entryBytes;
    for (let at = from; at < to; at++) {
      const keyStart = writes.keyStart(at);
      const keyEnd = keyStart + writes.keyLength(at);
      for (let byte = keyStart + prefix; byte < keyEnd; byte++) bytes[next++] = source[byte]!;
      view.setUint16(entries + (at - from) * entryBytes, next - begin, true);
    }
    const sumAt = next;
    next += sumBytes;
    const sourceView = new DataView(source.buffer, source.byteOffset, source.length);
    for (let at = from; at < to; at++) {
      next = rows.put(writes, sourceView, at, bytes, view, next);
      view.setUint16(entries + (at - from) * entryBytes + 2, next - begin, true);
    }
    view.setUint32(sumAt, xxh32(bytes, directory, sumAt, seedOf(end, 0)), true);
    this.#end = next;
    return { end, value: bytes.subarray(begin, next) };
  }

  #renew(): void {
    this.#bytes = Buffer.allocUnsafeSlow(pieceBytes);
    this.#view = new DataView(this.#bytes.buffer);
    this.#end = 0;
  }
}

/** Says of a span that its rows are lost. */
export function lostPack(start: Uint8Array, end: Uint8Array): StoredPack {
  const value = Buffer.alloc(2 + start.length + sumBytes);
  putSpan(value, 0, start, end);
  return { end, value };
}

/** Where the span of a stored pack starts, as a view; undefined if that is damaged. */
export function startOfPack(end: Uint8Array, value: Buffer): Buffer | undefined {
  if (value.length < 2) return undefined;
  const sumAt = 2 + value.readUInt16LE(0);
  if (value.length < sumAt + sumBytes) return undefined;
  const isIntact = value.readUInt32LE(sumAt) === xxh32(value, 0, sumAt, seedOf(end, 0));
  return isIntact ? value.subarray(2, sumAt) : undefined;
}

export const copySlackBytes = 3;

/** What a reader has room for. `views` is a power of two. */
const roomForAny = {
  packBytes: packBytesMax,
  keyBytes: 2_048,
  rowBytes: packBytesMax,
  views: 8_192,
};
const viewsOfCopy = 8;

/**
 * Reads one pack after the other. It has a copy, since the store lends its bytes only until the next read, and lends keys and
 * rows in turn: each is put together in the same place, for which there is a view of every length.
 */
export class PackReader {
  readonly #bytes: Buffer;
  readonly #view: DataView<ArrayBufferLike>;
  readonly #keySlot: number;
  readonly #rowSlot: number;
  readonly #viewMask: number;
  readonly #keyViews: (Buffer | undefined)[] = [];
  readonly #rowViews: (Buffer | undefined)[] = [];
  #directory = 0;
  #entries = 0;
  #prefix = 0;
  #sumAt = 0;
  /** Made when the first row is verified here. */
  #ends: RowEnds | undefined;
  count = 0;
  /** The halves of the timestamp that all its rows have. */
  high = 0;
  low = 0;

  constructor({ packBytes, keyBytes, rowBytes, views } = roomForAny) {
    this.#keySlot = packBytes;
    this.#rowSlot = packBytes + keyBytes + copySlackBytes;
    this.#bytes = Buffer.allocUnsafeSlow(this.#rowSlot + stampBytes + rowBytes + copySlackBytes);
    this.#view = new DataView(this.#bytes.buffer);
    this.#viewMask = views - 1;
  }

  /** A reader of this pack that has no room for another, and so takes half the memory. */
  copy(end: Uint8Array): PackReader {
    const packBytes = this.#rowEnd(this.count - 1);
    let [keyBytes, rowBytes] = [0, 0];
    for (let at = 0; at < this.count; at++) {
      keyBytes = Math.max(keyBytes, this.#prefix + this.#keyEnd(at) - this.#keyStart(at));
      rowBytes = Math.max(rowBytes, this.#rowEnd(at) - this.#rowStart(at));
    }
    const copy = new PackReader({ packBytes, keyBytes, rowBytes, views: viewsOfCopy });
    const isIntact = copy.load(end, this.#bytes.subarray(0, packBytes));
    assert(isIntact, "a pack that was intact is not");
    return copy;
  }

  /** False if it is damaged. */
  load(end: Uint8Array, value: Buffer): boolean {
    this.count = 0;
    if (value.length < 2 || value.length > packBytesMax) return false;
    const view = this.#view;
    this.#bytes.set(value);
    const startLength = view.getUint16(0, true);
    if (startLength > keyBytesMax || value.length < emptyBytes(startLength)) return false;
    const seed = seedOf(end, 0);
    const directory = 2 + startLength + sumBytes;
    const spanSumAt = directory - sumBytes;
    if (view.getUint32(spanSumAt, true) !== xxh32InView(view, 0, spanSumAt, seed)) return false;
    const count = view.getUint16(directory, true);
    const entries = directory + directoryHeadBytes;
    if (count === 0 || entries + count * entryBytes > value.length) return false;
    const sumAt = view.getUint16(entries + (count - 1) * entryBytes, true);
    if (sumAt < entries || sumAt + sumBytes > value.length) return false;
    if (view.getUint32(sumAt, true) !== xxh32InView(view, directory, sumAt, seed)) return false;
    this.count = count;
    this.#directory = directory;
    this.#entries = entries;
    this.#sumAt = sumAt;
    this.#ends = undefined;
    this.high = view.getUint32(directory + 4);
    this.low = view.getUint32(directory + 8);
    this.#prefix = view.getUint16(directory + 2, true);
    copyWords(view, 2, 2 + this.#prefix, this.#keySlot);
    copyWords(view, directory + 4, entries, this.#rowSlot);
    return true;
  }

  /** Lent until the next one. */
  keyAt(index: number): Buffer {
    const start = this.#keyStart(index);
    const end = this.#keyEnd(index);
    copyWords(this.#view, start, end, this.#keySlot + this.#prefix);
    return this.#slot(this.#keyViews, this.#keySlot, this.#prefix + end - start);
  }

  /** As `newest` would have it. Lent until the next one. */
  rowAt(index: number): Buffer {
    const start = this.#rowStart(index);
    const end = this.#rowEnd(index);
    copyWords(this.#view, start, end, this.#rowSlot + stampBytes);
    return this.#slot(this.#rowViews, this.#rowSlot, stampBytes + end - start);
  }

  /** False for a tombstone, and for a row that does not match its checksum. `key` is the row's. */
  hasIntactValue(index: number, key: Uint8Array): boolean {
    this.#ends ??= new RowEnds(stampOf(this.#slot(this.#rowViews, this.#rowSlot, stampBytes)));
    return this.#ends.hasIntactValue(key, this.#view, this.#rowStart(index), this.#rowEnd(index));
  }

  /** Copies the row's key, and its value behind that. It may write `copySlackBytes` beyond them. */
  copyTo(index: number, target: DataView<ArrayBufferLike>, at: number): void {
    const view = this.#view;
    const [start, end] = [this.#keyStart(index), this.#keyEnd(index)];
    const rest = at + this.#prefix;
    copyWords(view, 2, 2 + this.#prefix, at, target);
    copyWords(view, start, end, rest, target);
    copyWords(view, this.valueStart(index), this.valueEnd(index), rest + end - start, target);
  }

  /** The bytes that the places of values are in. Lent until the next pack is loaded. */
  get source(): Uint8Array {
    return this.#bytes;
  }

  /** Behind the row's flags. */
  valueStart(index: number): number {
    return this.#rowStart(index) + 1;
  }

  valueEnd(index: number): number {
    return this.#rowEnd(index) - sumBytes;
  }

  /** The rows [from, to) that are no tombstones, and the bytes of their keys and values. */
  countLive(from: number, to: number): { readonly keys: number; readonly bytes: number } {
    let keys = 0;
    let bytes = 0;
    for (let at = from; at < to; at++) {
      if (this.isTombstone(at)) continue;
      keys++;
      bytes += this.#prefix + this.#keyEnd(at) - this.#keyStart(at);
      bytes += this.valueEnd(at) - this.valueStart(at);
    }
    return { keys, bytes };
  }

  /** Of the keys and rows [from, to), as `newest` would have them. */
  bytesOf(from: number, to: number): number {
    const keyBytes = this.#keyEnd(to - 1) - this.#keyStart(from);
    const rowBytes = this.#rowEnd(to - 1) - this.#rowStart(from);
    return keyBytes + rowBytes + (to - from) * (this.#prefix + stampBytes);
  }

  /** By its flags, which may be damaged. */
  isTombstone(index: number): boolean {
    return (this.#bytes[this.#rowStart(index)]! & tombstoneFlag) !== 0;
  }

  /** The first row whose key is at or above this one; `count` if there is none. */
  from(key: Uint8Array): number {
    const order = this.#comparePrefix(key);
    if (order !== 0) return order > 0 ? 0 : this.count;
    let low = 0;
    let high = this.count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#compareRest(middle, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** -1 if the key is none of the pack's. */
  indexOf(key: Uint8Array): number {
    const index = this.from(key);
    return index < this.count && this.compare(index, key) === 0 ? index : -1;
  }

  /** Below zero if the row's key is below the other. */
  compare(index: number, key: Uint8Array): number {
    return this.#comparePrefix(key) || this.#compareRest(index, key);
  }

  /** How many of the rows [from, to) have, one by one, the keys of the writes from `at` on. It may find fewer than there are. */
  countSameKeys(from: number, to: number, writes: WriteRun, at: number): number {
    const countMax = Math.min(to - from, writes.count - at);
    // The keys between two that have the prefix have it as well.
    if (!this.#isPrefixOf(writes, at) || !this.#isPrefixOf(writes, at + countMax - 1)) return 0;
    const [bytes, { source }, prefix] = [this.#bytes, writes, this.#prefix];
    for (let count = 0, next = this.#keyStart(from); count < countMax; count++) {
      const end = this.#keyEnd(from + count);
      if (writes.keyLength(at + count) - prefix !== end - next) return count;
      for (let other = writes.keyStart(at + count) + prefix; next < end; next++, other++) {
        if (bytes[next] !== source[other]) return count;
      }
    }
    return countMax;
  }

  #isPrefixOf(writes: WriteRun, index: number): boolean {
    if (writes.keyLength(index) < this.#prefix) return false;
    const [bytes, { source }, start] = [this.#bytes, writes, writes.keyStart(index)];
    for (let at = 0; at < this.#prefix; at++)
      if (bytes[2 + at] !== source[start + at]) return false;
    return true;
  }

  /** The pack with these rows only, which are in order and at least one. Its span stays. */
  keeping(end: Uint8Array, indexes: readonly number[]): StoredPack {
    const value = Buffer.allocUnsafe(this.#rowEnd(this.count - 1));
    const entries = this.#entries;
    this.#bytes.copy(value, 0, 0, entries);
    value.writeUInt16LE(indexes.length, this.#directory);
    let next = entries + indexes.length * entryBytes;
    for (const [at, index] of indexes.entries()) {
      next += this.#bytes.copy(value, next, this.#keyStart(index), this.#keyEnd(index));
      value.writeUInt16LE(next, entries + at * entryBytes);
    }
    const sumAt = next;
    next += sumBytes;
    for (const [at, index] of indexes.entries()) {
      next += this.#bytes.copy(value, next, this.#rowStart(index), this.#rowEnd(index));
      value.writeUInt16LE(next, entries + at * entryBytes + 2);
    }
    value.writeUInt32LE(xxh32(value, this.#directory, sumAt, seedOf(end, 0)), sumAt);
    return { end, value: value.subarray(0, next) };
  }

  #comparePrefix(key: Uint8Array): number {
    const bytes = this.#bytes;
    const shared = Math.min(this.#prefix, key.length);
    for (let at = 0; at < shared; at++) {
      const difference = bytes[2 + at]! - key[at]!;
      if (difference !== 0) return difference;
    }
    return this.#prefix - shared;
  }

  #compareRest(index: number, key: Uint8Array): number {
    const bytes = this.#bytes;
    const offset = this.#keyStart(index) - this.#prefix;
    const length = this.#keyEnd(index) - offset;
    const shared = Math.min(length, key.length);
    for (let at = this.#prefix; at < shared; at++) {
      const difference = bytes[offset + at]! - key[at]!;
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  #keyStart(index: number): number {
    return index === 0 ? this.#entries + this.count * entryBytes : this.#keyEnd(index - 1);
  }

  #keyEnd(index: number): number {
    return this.#view.getUint16(this.#entries + index * entryBytes, true);
  }

  #rowStart(index: number): number {
    return index === 0 ? this.#sumAt + sumBytes : this.#rowEnd(index - 1);
  }

  #rowEnd(index: number): number {
    return this.#view.getUint16(this.#entries + index * entryBytes + 2, true);
  }

  #slot(views: (Buffer | undefined)[], start: number, length: number): Buffer {
    const at = length & this.#viewMask;
    while (views.length <= at) views.push(undefined);
    const view = views[at];
    return view?.length === length
      ? view
      : (views[at] = this.#bytes.subarray(start, start + length));
  }
}

/** Returns where the directory begins. */
function putSpan(bytes: Buffer, at: number, start: Uint8Array, end: Uint8Array): number {
  bytes.writeUInt16LE(start.length, at);
  bytes.set(start, at + 2);
  const sumAt = at + 2 + start.length;
  return bytes.writeUInt32LE(xxh32(bytes, at, sumAt, seedOf(end, 0)), sumAt);
}

/** Copies up to three bytes too many, which is quicker than to leave them out. */
function copyWords(
  view: DataView<ArrayBufferLike>,
  start: number,
  end: number,
  to: number,
  target = view,
): void {
  for (let at = start; at < end; at += 4) {
    target.setInt32(to + at - start, view.getInt32(at, true), true);
  }
}
