import { assert } from "#base/assert.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import type { KeyWriter } from "#base/key-encoding.ts";
import { sortStepLength, sortSteps, type SortSteps } from "#base/sort-steps.ts";
import type { FilledEntry } from "./api.ts";
import type { EntryPlace } from "./fill-builder.ts";

const blockBits = 20;
const blockBytes = 2 ** blockBits;
/** Blocks grow from this size, since many sorters get few entries. */
const firstBlockBytes = 32 * 1024;
/** A place has 32 bits. */
const blocksMax = 2 ** (32 - blockBits);
/** What an entry takes besides its bytes while it is sorted. */
const placeBytes = 32;
/** Length of the key (2), length of the value (4), mark (4). */
const headBytes = 10;
const markAt = 6;
/** As many bytes as a number compares exactly. */
const prefixBytes = 6;
/** Four such digits make a prefix, and the places that one pass writes to stay in the processor's cache. */
const digitValues = 4_096;
/** Entries that one step of such a pass moves. */
const digitStepLength = 50_000;
/** Entries with equal prefixes are sorted by further ones, up to this many in all, and then by comparisons. */
const prefixDepthMax = 6;
/** Entries that are looked up in one go. */
export const fetchLength = 256;

/** An entry that is still in its writers. */
interface UnfinishedEntry {
  readonly key: KeyWriter;
  readonly value: ByteWriter;
  readonly isUnique: boolean;
}

/** Places of entries, each with its prefix. */
interface Prefixed {
  readonly prefixes: Float64Array;
  readonly places: Uint32Array;
}

/**
 * Takes keys with values in any order, and gives them in their own. They lie in a few large buffers, since as objects a million
 * of them would take ten times the memory, and hold up each collection of garbage.
 *
 * Each entry has a mark of 32 bits for its owner. That of an index entry is 1 if it is unique.
 */
export class EntrySorter {
  readonly #blocks: Buffer[] = [];
  /** Bytes taken in the last block. */
  #taken = 0;
  /** Where each entry begins: its block's number times the size of a block, and its offset in there. */
  #places = new Uint32Array(64);
  #count = 0;
  #bytes = 0;
  #ascendingCount = 0;
  /** What all keys begin with, as far as is known. */
  #common: Uint8Array | undefined;

  get count(): number {
    return this.#count;
  }

  /** Bytes of keys and values, with what it takes to find them. */
  get bytes(): number {
    return this.#bytes;
  }

  /** No more should be added. */
  get isFull(): boolean {
    return this.#blocks.length >= blocksMax / 2;
  }

  /** So many entries at the beginning have each a greater key than the one before. */
  get ascendingCount(): number {
    return this.#ascendingCount;
  }

  /** In the order in which the entries came. */
  get places(): Uint32Array {
    return this.#places;
  }

  /** Copies the entry. */
  add({ key, value, isUnique }: FilledEntry): void {
    this.addMarked(key, value, Number(isUnique));
  }

  /** Returns the place of the copy. */
  addMarked(key: Uint8Array, value: Uint8Array, mark: number): number {
    const block = this.#reserve(key.length, value.length, mark);
    const keyEnd = this.#taken - value.length;
    copyInto(block, key, keyEnd - key.length);
    copyInto(block, value, keyEnd);
    return this.#added(block, keyEnd - key.length, keyEnd);
  }

  addWritten({ key, value, isUnique }: UnfinishedEntry): void {
    const block = this.#reserve(key.length, value.length, Number(isUnique));
    const keyEnd = this.#taken - value.length;
    key.copyInto(block, keyEnd - key.length);
    value.copyInto(block, keyEnd);
    this.#added(block, keyEnd - key.length, keyEnd);
  }

  /** Writes the head of an entry. Returns the block whose last taken bytes are for its key and its value. */
  #reserve(keyLength: number, valueLength: number, mark: number): Buffer {
    const length = headBytes + keyLength + valueLength;
    let block = this.#blocks.at(-1);
    if (block === undefined || this.#taken + length > block.length) {
      assert(this.#blocks.length < blocksMax, "more entries are sorted than have a place");
      const usual = Math.min(blockBytes, Math.max(firstBlockBytes, this.#bytes));
      block = Buffer.allocUnsafeSlow(Math.max(usual, length));
      this.#blocks.push(block);
      this.#taken = 0;
    }
    const at = this.#taken;
    block[at] = keyLength;
    block[at + 1] = keyLength >>> 8;
    putWord(block, at + 2, valueLength);
    putWord(block, at + markAt, mark);
    this.#taken += length;
    this.#bytes += length + placeBytes;
    if (this.#count === this.#places.length) {
      const more = new Uint32Array(2 * this.#count);
      more.set(this.#places);
      this.#places = more;
    }
    this.#places[this.#count++] = (this.#blocks.length - 1) * blockBytes + at;
    return block;
  }

  /** Takes note of the last entry's key, and returns its place. */
  #added(block: Buffer, start: number, end: number): number {
    const last = this.#count - 1;
    const place = this.#places[last] ?? 0;
    this.#narrowCommon(block, start, end);
    if (this.#ascendingCount === last) {
      const isAbove = last === 0 || this.compareKeys(this.#places[last - 1] ?? 0, place) < 0;
      if (isAbove) this.#ascendingCount++;
    }
    return place;
  }

  #narrowCommon(block: Buffer, start: number, end: number): void {
    const common = this.#common ?? Uint8Array.from(block.subarray(start, end));
    const sharedMax = Math.min(common.length, end - start);
    let shared = 0;
    while (shared < sharedMax && common[shared] === block[start + shared]) shared++;
    this.#common = shared === common.length ? common : common.subarray(0, shared);
  }

  /** The entries' places in the order of their keys: by the digits of their prefixes, and then those with the same. It is stable. */
  *sort(): SortSteps<Uint32Array> {
    const { count } = this;
    if (this.#ascendingCount === count) return this.#places.subarray(0, count);
    return yield* this.#sortBehind(this.#places.slice(0, count), this.#common?.length ?? 0, 1);
  }

  /** For entries whose keys have their first `offset` bytes in common. It may use up `places`. */
  *#sortBehind(places: Uint32Array, offset: number, depth: number): SortSteps<Uint32Array> {
    const count = places.length;
    let sorted: Prefixed = { prefixes: new Float64Array(count), places };
    for (let from = 0; from < count; from += 4 * sortStepLength) {
      this.#findPrefixes(sorted, offset, from, Math.min(count, from + 4 * sortStepLength));
      yield;
    }
    let spare: Prefixed = { prefixes: new Float64Array(count), places: new Uint32Array(count) };
    for (let scale = 1; scale < 256 ** prefixBytes; scale *= digitValues) {
      yield* sortByDigit(sorted, spare, scale);
      [sorted, spare] = [spare, sorted];
    }
    yield* this.#sortTies(sorted, offset, depth);
    return sorted.places;
  }

  *#sortTies({ prefixes, places }: Prefixed, offset: number, depth: number): SortSteps<void> {
    const compare = (one: number, other: number) => this.compareKeys(one, other);
    let stepEnd = sortStepLength;
    for (let from = 0, to = 1; from < places.length; from = to++) {
      while (prefixes[to] === prefixes[from]) to++;
      if (to - from > sortStepLength) {
        const tied = places.subarray(from, to);
        const shared = yield* this.#sharedUnlessOrdered(tied, offset);
        if (shared !== undefined) {
          tied.set(
            depth < prefixDepthMax
              ? yield* this.#sortBehind(tied, shared, depth + 1)
              : yield* sortSteps([...tied], compare),
          );
        }
      } else if (to - from > 1) places.subarray(from, to).sort(compare);
      if (to < stepEnd) continue;
      stepEnd = to + sortStepLength;
      yield;
    }
  }

  /**
   * How many bytes all these keys begin with, which is `offset` at least. Undefined if they are in order, as the entries of one value
   * of an index are when they come in the order of their rows.
   */
  *#sharedUnlessOrdered(places: Uint32Array, offset: number): SortSteps<number | undefined> {
    let [shared, isOrdered] = [Infinity, true];
    for (let at = 1; at < places.length; at++) {
      const [before, place] = [places[at - 1] ?? 0, places[at] ?? 0];
      const length = this.#sharedLength(before, place, offset);
      shared = Math.min(shared, length);
      isOrdered &&= this.compareKeys(before, place, length) <= 0;
      if (at % (8 * sortStepLength) === 0) yield;
    }
    return isOrdered ? undefined : shared;
  }

  #sharedLength(one: number, other: number, offset: number): number {
    const [block, otherBlock] = [this.#blockAt(one), this.#blockAt(other)];
    const [start, otherStart] = [offsetOf(one) + headBytes, offsetOf(other) + headBytes];
    const lengthMax = Math.min(this.#keyLengthAt(one), this.#keyLengthAt(other));
    let length = offset;
    while (length < lengthMax && block[start + length] === otherBlock[otherStart + length])
      length++;
    return length;
  }

  /** Views of the entries at these places. */
  *inOrder(places: Uint32Array): Generator<FilledEntry> {
    for (let from = 0; from < places.length; from += fetchLength) {
      yield* this.#fetch(places.subarray(from, from + fetchLength));
    }
  }

  /** Shows the entries at these few places without views of them. */
  visit(places: Uint32Array, visit: (entry: EntryPlace) => void): void {
    // In sorted order each entry misses the processor's cache. In a short loop those misses overlap.
    const keyLengths = new Uint16Array(places.length);
    for (let at = 0; at < places.length; at++) keyLengths[at] = this.#keyLengthAt(places[at] ?? 0);
    for (let at = 0; at < places.length; at++) {
      const place = places[at] ?? 0;
      const bytes = this.#blockAt(place);
      const head = offsetOf(place);
      const start = head + headBytes;
      const keyEnd = start + (keyLengths[at] ?? 0);
      const end = keyEnd + wordAt(bytes, head + 2);
      visit({ bytes, start, keyEnd, end, isUnique: bytes[head + markAt] === 1 });
    }
  }

  #fetch(places: Uint32Array): FilledEntry[] {
    const entries: FilledEntry[] = [];
    this.visit(places, ({ bytes, start, keyEnd, end, isUnique }) => {
      entries.push({
        key: bytes.subarray(start, keyEnd),
        value: bytes.subarray(keyEnd, end),
        isUnique,
      });
    });
    return entries;
  }

  placeOf(place: number): EntryPlace {
    const bytes = this.#blockAt(place);
    const head = offsetOf(place);
    const start = head + headBytes;
    const keyEnd = start + this.#keyLengthAt(place);
    const end = keyEnd + wordAt(bytes, head + 2);
    return { bytes, start, keyEnd, end, isUnique: bytes[head + markAt] === 1 };
  }

  keyAt(place: number): Uint8Array {
    const start = offsetOf(place) + headBytes;
    return this.#blockAt(place).subarray(start, start + this.#keyLengthAt(place));
  }

  valueAt(place: number): Uint8Array {
    const block = this.#blockAt(place);
    const start = offsetOf(place) + headBytes + this.#keyLengthAt(place);
    return block.subarray(start, start + wordAt(block, offsetOf(place) + 2));
  }

  markAt(place: number): number {
    return wordAt(this.#blockAt(place), offsetOf(place) + markAt);
  }

  setMark(place: number, mark: number): void {
    putWord(this.#blockAt(place), offsetOf(place) + markAt, mark);
  }

  /** Below zero if the entry's key is below this one. */
  compareWith(place: number, key: Uint8Array): number {
    const block = this.#blockAt(place);
    const start = offsetOf(place) + headBytes;
    const length = this.#keyLengthAt(place);
    for (let at = 0; at < length && at < key.length; at++) {
      const difference = (block[start + at] ?? 0) - (key[at] ?? 0);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  #blockAt(place: number): Buffer {
    const block = this.#blocks[place >>> blockBits];
    assert(block !== undefined, "an entry lies in a block");
    return block;
  }

  #keyLengthAt(place: number): number {
    const block = this.#blockAt(place);
    return (block[offsetOf(place)] ?? 0) | ((block[offsetOf(place) + 1] ?? 0) << 8);
  }

  /** A prefix is what follows the bytes that all keys begin with, as a number of the same order. */
  #findPrefixes(
    { prefixes, places }: Prefixed,
    commonLength: number,
    from: number,
    to: number,
  ): void {
    for (let entry = from; entry < to; entry++) {
      const place = places[entry] ?? 0;
      const block = this.#blockAt(place);
      const start = offsetOf(place) + headBytes;
      const keyEnd = start + this.#keyLengthAt(place);
      let prefix = 0;
      for (let at = start + commonLength; at < start + commonLength + prefixBytes; at++) {
        prefix = prefix * 256 + (at < keyEnd ? (block[at] ?? 0) : 0);
      }
      prefixes[entry] = prefix;
    }
  }

  /** `offset`: so many bytes are known to be equal. */
  compareKeys(one: number, other: number, offset = this.#common?.length ?? 0): number {
    const block = this.#blockAt(one);
    const otherBlock = this.#blockAt(other);
    const start = offsetOf(one) + headBytes;
    const otherStart = offsetOf(other) + headBytes;
    const length = this.#keyLengthAt(one);
    const otherLength = this.#keyLengthAt(other);
    for (let at = offset; at < length && at < otherLength; at++) {
      const difference = (block[start + at] ?? 0) - (otherBlock[otherStart + at] ?? 0);
      if (difference !== 0) return difference;
    }
    return length - otherLength;
  }
}

function offsetOf(place: number): number {
  return place & (blockBytes - 1);
}

function putWord(block: Buffer, at: number, word: number): void {
  for (let byte = 0; byte < 4; byte++) block[at + byte] = word >>> (8 * byte);
}

function wordAt(block: Buffer, at: number): number {
  let word = 0;
  for (let byte = 0; byte < 4; byte++) word |= (block[at + byte] ?? 0) << (8 * byte);
  return word >>> 0;
}

/** For few bytes, a loop beats the call out of JavaScript. */
function copyInto(block: Buffer, bytes: Uint8Array, at: number): void {
  if (bytes.length > 32) block.set(bytes, at);
  else for (let next = 0; next < bytes.length; next++) block[at + next] = bytes[next] ?? 0;
}

/** One stable pass of a radix sort, by the digit that counts `scale` times. */
function* sortByDigit(source: Prefixed, target: Prefixed, scale: number): SortSteps<void> {
  const { length } = source.places;
  const starts = new Uint32Array(digitValues);
  for (let from = 0; from < length; from += digitStepLength) {
    countDigits(source.prefixes.subarray(from, from + digitStepLength), scale, starts);
    yield;
  }
  let start = 0;
  for (const [digit, count] of starts.entries()) {
    starts[digit] = start;
    start += count;
  }
  for (let from = 0; from < length; from += digitStepLength) {
    const to = from + digitStepLength;
    const part = {
      prefixes: source.prefixes.subarray(from, to),
      places: source.places.subarray(from, to),
    };
    moveByDigit(part, target, scale, starts);
    yield;
  }
}

function digitOf(prefix: number, scale: number): number {
  return (prefix / scale) & (digitValues - 1);
}

function countDigits(prefixes: Float64Array, scale: number, counts: Uint32Array): void {
  for (let at = 0; at < prefixes.length; at++) {
    const digit = digitOf(prefixes[at] ?? 0, scale);
    counts[digit] = (counts[digit] ?? 0) + 1;
  }
}

function moveByDigit(source: Prefixed, target: Prefixed, scale: number, starts: Uint32Array): void {
  for (let at = 0; at < source.places.length; at++) {
    const prefix = source.prefixes[at] ?? 0;
    const digit = digitOf(prefix, scale);
    const place = starts[digit] ?? 0;
    starts[digit] = place + 1;
    target.prefixes[place] = prefix;
    target.places[place] = source.places[at] ?? 0;
  }
}
