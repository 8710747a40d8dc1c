// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and these loops see each row of a load
import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { keyBytesMax } from "#base/keys.ts";
import { viewOf } from "#base/xxh32.ts";
import type { KeyWrite } from "./write-batch.ts";

/** Numbers kept of each write: where its key begins and ends, and where its value begins (0 for a removal) and ends. */
const placesEach = 4;

/** So many writes are found in a few milliseconds. */
export const readStepWrites = 32_768;

/** Longer values gain nothing from a run, and have to be worked on in slices. */
const valueBytesMax = 32 * 1024;

/**
 * Writes in key order, left in the bytes of their log entry. A load brings millions, and objects for each of them cost more
 * than all else that a replica does with them. So an object is made of one only when it is asked for.
 *
 * - A run is never empty, and its keys ascend.
 * - Keys are given and asked for by their names, as keyString makes them.
 */
export class WriteRun {
  /** Each write is a key with its length, and a value with its length + 1, 0 for a removal. */
  readonly #bytes: Buffer;
  readonly #places: Uint32Array;
  /** Where the first write begins. */
  readonly #start: number;
  readonly count: number;
  readonly first: string;
  readonly last: string;

  private constructor(bytes: Buffer, places: Uint32Array, start: number) {
    this.#bytes = bytes;
    this.#places = places;
    this.#start = start;
    this.count = places.length / placesEach;
    this.first = this.nameAt(0);
    this.last = this.nameAt(this.count - 1);
  }

  /**
   * Undefined if these are not the writes for a run: none, not in order, or with a long value. Throws MalformedBytes
   * unless the bytes are so many writes.
   */
  static read(bytes: Uint8Array, count: number, lengthMax = valueBytesMax): WriteRun | undefined {
    if (count === 0 || count > bytes.length) return undefined;
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const places = newPlaces(count);
    if (!findPlaces(buffer, places, 0, lengthMax) || !areAscending(buffer, places))
      return undefined;
    return WriteRun.#whole(buffer, places);
  }

  /** As `read`, for more writes than should be found in one go. */
  static *readInSteps(
    bytes: Uint8Array,
    count: number,
    stepWrites: number,
  ): Generator<undefined, WriteRun | undefined> {
    if (count === 0 || count > bytes.length) return undefined;
    const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const places = newPlaces(count);
    for (let from = 0; from < places.length; from += stepWrites * placesEach) {
      const to = from + stepWrites * placesEach;
      const start = from === 0 ? 0 : places[from - 1]!;
      if (!findPlaces(buffer, places.subarray(from, to), start, valueBytesMax)) return undefined;
      // The first key of a step has to lie above the last one of the step before.
      const compared = places.subarray(Math.max(0, from - placesEach), to);
      if (!areAscending(buffer, compared)) return undefined;
      yield;
    }
    return WriteRun.#whole(buffer, places);
  }

  static #whole(bytes: Buffer, places: Uint32Array): WriteRun {
    if (places.at(-1) !== bytes.length) throw new MalformedBytes("bytes follow the last write");
    return new WriteRun(bytes, places, 0);
  }

  /** A copy of runs that follow each other in key order. */
  static join(runs: readonly WriteRun[]): WriteRun {
    const places = newPlaces(runs.reduce((sum, { count }) => sum + count, 0));
    let [at, offset] = [0, 0];
    for (const run of runs) {
      const shift = offset - run.#start;
      const own = run.#places;
      for (let from = 0; from < own.length; from++) {
        places[at++] = own[from] === 0 ? 0 : own[from]! + shift;
      }
      offset += run.encodedBytes;
    }
    return new WriteRun(Buffer.concat(runs.map(({ encoded }) => encoded)), places, 0);
  }

  /** As `read` takes them. */
  get encoded(): Buffer {
    return this.#bytes.subarray(this.#start, this.#places.at(-1));
  }

  get encodedBytes(): number {
    return this.#places.at(-1)! - this.#start;
  }

  /** Of the writes [from, to) that are no removals. */
  countValues(from = 0, to = this.count): number {
    const places = this.#places;
    let count = 0;
    for (let at = from * placesEach + 2; at < to * placesEach; at += placesEach) {
      if (places[at] !== 0) count++;
    }
    return count;
  }

  /** What it takes in memory. */
  get bytes(): number {
    return this.encodedBytes + this.#places.byteLength;
  }

  /** From the first key to the last. */
  get span(): Span {
    return { start: this.keyAt(0), end: keyAfter(this.keyAt(this.count - 1)) };
  }

  nameAt(index: number): string {
    const at = index * placesEach;
    return this.#bytes.toString("latin1", this.#places[at], this.#places[at + 1]);
  }

  keyAt(index: number): Uint8Array {
    const at = index * placesEach;
    return this.#view(this.#places[at]!, this.#places[at + 1]!);
  }

  valueAt(index: number): Uint8Array | undefined {
    const at = index * placesEach;
    const start = this.#places[at + 2]!;
    return start === 0 ? undefined : this.#view(start, this.#places[at + 3]!);
  }

  at(index: number): KeyWrite {
    return { key: this.keyAt(index), value: this.valueAt(index) };
  }

  /** The bytes that the places below are in, for loops that make no view of each write. */
  get source(): Uint8Array {
    return this.#bytes;
  }

  keyStart(index: number): number {
    return this.#places[index * placesEach]!;
  }

  keyLength(index: number): number {
    return this.#places[index * placesEach + 1]! - this.keyStart(index);
  }

  /** 0 for a removal. */
  valueStart(index: number): number {
    return this.#places[index * placesEach + 2]!;
  }

  valueLength(index: number): number {
    const start = this.valueStart(index);
    return start === 0 ? 0 : this.#places[index * placesEach + 3]! - start;
  }

  /** Below zero if the write's key is below the one that lies in these bytes. */
  compareKey(index: number, other: Uint8Array, otherStart: number, otherLength: number): number {
    const bytes = this.#bytes;
    const start = this.keyStart(index);
    const length = this.keyLength(index);
    const shared = Math.min(length, otherLength);
    for (let at = 0; at < shared; at++) {
      const difference = bytes[start + at]! - other[otherStart + at]!;
      if (difference !== 0) return difference;
    }
    return length - otherLength;
  }

  /** How many of the writes [from, to) have, one by one, the keys of the other run's from `at` on. */
  countSameKeys(from: number, to: number, other: WriteRun, at: number): number {
    const countMax = Math.min(to - from, other.count - at);
    if (countMax === 0) return 0;
    // The keys between two that begin alike begin so as well.
    const prefix = Math.min(
      this.commonPrefix(from, this, from + countMax - 1),
      this.commonPrefix(from, other, at),
      this.commonPrefix(from, other, at + countMax - 1),
    );
    const [bytes, places] = [this.#bytes, this.#places];
    const [otherBytes, otherPlaces] = [other.#bytes, other.#places];
    for (let count = 0; count < countMax; count++) {
      const [place, otherPlace] = [(from + count) * placesEach, (at + count) * placesEach];
      const end = places[place + 1]!;
      const shift = otherPlaces[otherPlace]! - places[place]!;
      if (otherPlaces[otherPlace + 1] !== end + shift) return count;
      for (let next = places[place]! + prefix; next < end; next++) {
        if (bytes[next] !== otherBytes[next + shift]) return count;
      }
    }
    return countMax;
  }

  /** How many bytes the keys of two writes begin with. */
  commonPrefix(index: number, other: WriteRun, otherIndex: number): number {
    const [start, otherStart] = [this.keyStart(index), other.keyStart(otherIndex)];
    const lengthMax = Math.min(this.keyLength(index), other.keyLength(otherIndex));
    let length = 0;
    while (length < lengthMax && this.#bytes[start + length] === other.#bytes[otherStart + length])
      length++;
    return length;
  }

  /** The first write whose key is at or above this one; `count` if there is none. */
  from(name: string): number {
    if (name <= this.first) return 0;
    if (name > this.last) return this.count;
    const found = this.#search(name);
    return found < 0 ? ~found : found;
  }

  /** -1 if the key is none of the run's. */
  indexOf(name: string): number {
    return Math.max(-1, this.#search(name));
  }

  /**
   * The index of the key, or the complement of that of the next one. Keys begin alike for most of their length, so it does not
   * compare again what the name has in common with both bounds.
   */
  #search(name: string): number {
    const [bytes, places] = [this.#bytes, this.#places];
    let low = 0;
    let high = this.count;
    let lowShared = 0;
    let highShared = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const start = places[middle * placesEach]!;
      const length = places[middle * placesEach + 1]! - start;
      const sharedMax = Math.min(length, name.length);
      let shared = Math.min(lowShared, highShared);
      while (shared < sharedMax && bytes[start + shared] === name.charCodeAt(shared)) shared++;
      const order =
        shared < sharedMax
          ? bytes[start + shared]! - name.charCodeAt(shared)
          : length - name.length;
      if (order === 0) return middle;
      if (order < 0) {
        low = middle + 1;
        lowShared = shared;
      } else {
        high = middle;
        highShared = shared;
      }
    }
    return ~low;
  }

  /** The writes [from, to), which share the bytes; undefined if there are none. */
  slice(from: number, to: number = this.count): WriteRun | undefined {
    if (from >= to) return undefined;
    if (from === 0 && to === this.count) return this;
    const start = from === 0 ? this.#start : this.#places[from * placesEach - 1]!;
    const places = this.#places.subarray(from * placesEach, to * placesEach);
    return new WriteRun(this.#bytes, places, start);
  }

  /** Divides it into runs within these limits. The write that passes `bytesMax` is the last one of its part. */
  *parts(countMax: number, bytesMax: number): IterableIterator<WriteRun> {
    const places = this.#places;
    for (let [from, start] = [0, this.#start]; from < this.count;) {
      let [low, high] = [from + 1, Math.min(this.count, from + countMax)];
      while (low < high) {
        const middle = (low + high) >>> 1;
        if (places[middle * placesEach - 1]! - start < bytesMax) low = middle + 1;
        else high = middle;
      }
      yield this.slice(from, low)!;
      from = low;
      start = places[low * placesEach - 1]!;
    }
  }

  #view(start: number, end: number): Uint8Array {
    return this.#bytes.subarray(start, end);
  }
}

/** The name of the smallest key above this one. */
export function nameAfter(name: string): string {
  return `${name}\0`;
}

/** An array with memory of its own takes as long to make as to fill with a hundred writes. Its numbers are not set. */
function newPlaces(count: number): Uint32Array {
  const { buffer, byteOffset } = Buffer.allocUnsafe(
    count * placesEach * Uint32Array.BYTES_PER_ELEMENT,
  );
  return new Uint32Array(buffer, byteOffset, count * placesEach);
}

/** Of the writes that begin at `start`. False if a key or a value has no place in a run. */
function findPlaces(bytes: Buffer, places: Uint32Array, start: number, lengthMax: number): boolean {
  let next = start;
  for (let at = 0; at < places.length; at += 2) {
    let length = bytes[next++] ?? 0x80;
    if (length >= 0x80) {
      const reader = new ByteReader(bytes, next - 1);
      length = reader.varint();
      next = reader.offset;
    }
    const isKey = at % placesEach === 0;
    if (isKey ? length === 0 || length > keyBytesMax : length > lengthMax) return false;
    places[at] = length === 0 ? 0 : next;
    next += isKey || length === 0 ? length : length - 1;
    places[at + 1] = next;
  }
  if (next > bytes.length) throw new MalformedBytes("writes are longer than their bytes");
  return true;
}

/** How many bytes two keys begin with, up to a limit. Neighbours begin alike, so they are compared four bytes at a time. */
function sharedLength(
  view: DataView<ArrayBufferLike>,
  start: number,
  otherStart: number,
  lengthMax: number,
): number {
  let at = 0;
  while (at + 4 <= lengthMax && view.getInt32(start + at) === view.getInt32(otherStart + at))
    at += 4;
  while (at < lengthMax && view.getUint8(start + at) === view.getUint8(otherStart + at)) at++;
  return at;
}

function areAscending(bytes: Buffer, places: Uint32Array): boolean {
  const view = viewOf(bytes.buffer);
  const { byteOffset } = bytes;
  for (let at = placesEach; at < places.length; at += placesEach) {
    const start = byteOffset + places[at]!;
    const length = places[at + 1]! - places[at]!;
    const startBefore = byteOffset + places[at - placesEach]!;
    const lengthBefore = places[at - placesEach + 1]! - places[at - placesEach]!;
    const shared = Math.min(length, lengthBefore);
    const next = sharedLength(view, start, startBefore, shared);
    const isAbove =
      next < shared
        ? view.getUint8(start + next) > view.getUint8(startBefore + next)
        : length > lengthBefore;
    if (!isAbove) return false;
  }
  return true;
}
