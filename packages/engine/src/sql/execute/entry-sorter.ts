import { assert } from "#base/assert.ts";
import type { EntryPlace } from "#kv/fill-builder.ts";
import { sortSteps, stepLength, type Steps } from "#sql/types/steps.ts";
import type { StoredEntry, WrittenEntry } from "./row-codec.ts";

const blockBits = 20;
const blockBytes = 2 ** blockBits;
/** A place has 32 bits. */
const blocksMax = 2 ** (32 - blockBits);
/** What an entry takes besides its bytes while it is sorted. */
const placeBytes = 32;
/** Length of the key, length of the value, and whether the entry is unique. */
const headBytes = 7;
/** As many bytes as a number compares exactly. */
const prefixBytes = 6;
/** Four such digits make a prefix, and the places that one pass writes to stay in the processor's cache. */
const digitValues = 4_096;
/** Entries that one step of such a pass moves. */
const digitStepLength = 50_000;
/** Entries that are looked up in one go. */
export const fetchLength = 256;

/** Places of entries, each with its prefix. */
interface Prefixed {
  readonly prefixes: Float64Array;
  readonly places: Uint32Array;
}

/**
 * Takes index entries in the order of their rows, and gives them in their own. They lie in a few large buffers, since as
 * objects a million of them would take ten times the memory.
 */
export class EntrySorter {
  readonly #blocks: Buffer[] = [];
  /** Bytes taken in the last block. */
  #taken = 0;
  /** Where each entry begins: its block's number times the size of a block, and its offset in there. */
  #places = new Uint32Array(64);
  #count = 0;
  #bytes = 0;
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

  /** Copies the entry. */
  add({ key, value, isUnique }: StoredEntry): void {
    const block = this.#reserve(key.length, value.length, isUnique);
    const keyEnd = this.#taken - value.length;
    copyInto(block, key, keyEnd - key.length);
    copyInto(block, value, keyEnd);
    this.#narrowCommon(block, keyEnd - key.length, keyEnd);
  }

  /** The same for one that is still in its writers. */
  addWritten({ key, value, isUnique }: WrittenEntry): void {
    const block = this.#reserve(key.length, value.length, isUnique);
    const keyEnd = this.#taken - value.length;
    key.copyInto(block, keyEnd - key.length);
    value.copyInto(block, keyEnd);
    this.#narrowCommon(block, keyEnd - key.length, keyEnd);
  }

  /** Writes the head of an entry. Returns the block whose last taken bytes are for its key and its value. */
  #reserve(keyLength: number, valueLength: number, isUnique: boolean): Buffer {
    const length = headBytes + keyLength + valueLength;
    let block = this.#blocks.at(-1);
    if (block === undefined || this.#taken + length > block.length) {
      assert(this.#blocks.length < blocksMax, "more entries are sorted than have a place");
      block = Buffer.allocUnsafeSlow(Math.max(blockBytes, length));
      this.#blocks.push(block);
      this.#taken = 0;
    }
    const at = this.#taken;
    block[at] = keyLength;
    block[at + 1] = keyLength >>> 8;
    for (let byte = 0; byte < 4; byte++) block[at + 2 + byte] = valueLength >>> (8 * byte);
    block[at + 6] = isUnique ? 1 : 0;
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

  #narrowCommon(block: Buffer, start: number, end: number): void {
    const common = this.#common ?? Uint8Array.from(block.subarray(start, end));
    const sharedMax = Math.min(common.length, end - start);
    let shared = 0;
    while (shared < sharedMax && common[shared] === block[start + shared]) shared++;
    this.#common = shared === common.length ? common : common.subarray(0, shared);
  }

  /** The entries' places in the order of their keys: by the digits of their prefixes, and then those with the same. */
  *sort(): Steps<Uint32Array> {
    const { count } = this;
    const prefixes = new Float64Array(count);
    const places = this.#places.slice(0, count);
    for (let from = 0; from < count; from += 4 * stepLength) {
      this.#findPrefixes({ prefixes, places }, from, Math.min(count, from + 4 * stepLength));
      yield;
    }
    let sorted: Prefixed = { prefixes, places };
    let spare: Prefixed = { prefixes: new Float64Array(count), places: new Uint32Array(count) };
    for (let scale = 1; scale < 256 ** prefixBytes; scale *= digitValues) {
      yield* sortByDigit(sorted, spare, scale);
      [sorted, spare] = [spare, sorted];
    }
    yield* this.#sortTies(sorted);
    return sorted.places;
  }

  *#sortTies({ prefixes, places }: Prefixed): Steps<void> {
    const compare = (one: number, other: number) => this.#compareKeys(one, other);
    let stepEnd = stepLength;
    for (let from = 0, to = 1; from < places.length; from = to++) {
      while (prefixes[to] === prefixes[from]) to++;
      if (to - from > stepLength) {
        places.set(yield* sortSteps([...places.subarray(from, to)], compare), from);
      } else if (to - from > 1) places.subarray(from, to).sort(compare);
      if (to < stepEnd) continue;
      stepEnd = to + stepLength;
      yield;
    }
  }

  /** Views of the entries at these places. */
  *inOrder(places: Uint32Array): Generator<StoredEntry> {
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
      const end = keyEnd + bytes.readUInt32LE(head + 2);
      visit({ bytes, start, keyEnd, end, isUnique: bytes[head + 6] === 1 });
    }
  }

  #fetch(places: Uint32Array): StoredEntry[] {
    const entries: StoredEntry[] = [];
    this.visit(places, ({ bytes, start, keyEnd, end, isUnique }) => {
      entries.push({
        key: bytes.subarray(start, keyEnd),
        value: bytes.subarray(keyEnd, end),
        isUnique,
      });
    });
    return entries;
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
  #findPrefixes({ prefixes, places }: Prefixed, from: number, to: number): void {
    const commonLength = this.#common?.length ?? 0;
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

  #compareKeys(one: number, other: number): number {
    const block = this.#blockAt(one);
    const otherBlock = this.#blockAt(other);
    const start = offsetOf(one) + headBytes;
    const otherStart = offsetOf(other) + headBytes;
    const length = this.#keyLengthAt(one);
    const otherLength = this.#keyLengthAt(other);
    for (let at = this.#common?.length ?? 0; at < length && at < otherLength; at++) {
      const difference = (block[start + at] ?? 0) - (otherBlock[otherStart + at] ?? 0);
      if (difference !== 0) return difference;
    }
    return length - otherLength;
  }
}

function offsetOf(place: number): number {
  return place & (blockBytes - 1);
}

/** For few bytes, a loop beats the call out of JavaScript. */
function copyInto(block: Buffer, bytes: Uint8Array, at: number): void {
  if (bytes.length > 32) block.set(bytes, at);
  else for (let next = 0; next < bytes.length; next++) block[at + next] = bytes[next] ?? 0;
}

/** One stable pass of a radix sort, by the digit that counts `scale` times. */
function* sortByDigit(source: Prefixed, target: Prefixed, scale: number): Steps<void> {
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
