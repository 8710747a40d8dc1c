import { assert } from "#base/assert.ts";
import { sortSteps, stepLength, type Steps } from "#sql/types/steps.ts";
import type { StoredEntry } from "./row-codec.ts";

const blockBytes = 1024 * 1024;
/** Length of the key, length of the value, and whether the entry is unique. */
const headBytes = 7;
/** As many bytes as a number compares exactly. */
const prefixBytes = 6;
/** Four such digits make a prefix, and the places that one pass writes to stay in the processor's cache. */
const digitValues = 4_096;
/** Entries that one step of such a pass moves. */
const digitStepLength = 50_000;
/** Entries that are looked up in one go. */
const fetchLength = 256;

/** Numbers of entries, each with its prefix. */
interface Prefixed {
  readonly prefixes: Float64Array;
  readonly numbers: Uint32Array;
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
  readonly #places: number[] = [];
  #bytes = 0;
  /** How many bytes all keys begin with, as far as is known. */
  #commonLength = Infinity;

  get count(): number {
    return this.#places.length;
  }

  /** Bytes of keys and values, with what it takes to find them. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Copies the entry. */
  add({ key, value, isUnique }: StoredEntry): void {
    const length = headBytes + key.length + value.length;
    let block = this.#blocks.at(-1);
    if (block === undefined || this.#taken + length > block.length) {
      block = Buffer.allocUnsafeSlow(Math.max(blockBytes, length));
      this.#blocks.push(block);
      this.#taken = 0;
    }
    const at = this.#taken;
    block.writeUInt16LE(key.length, at);
    block.writeUInt32LE(value.length, at + 2);
    block[at + 6] = isUnique ? 1 : 0;
    copyInto(block, key, at + headBytes);
    copyInto(block, value, at + headBytes + key.length);
    this.#taken += length;
    this.#bytes += length + 32;
    this.#places.push((this.#blocks.length - 1) * blockBytes + at);
    this.#commonLength = this.#commonWith(key);
  }

  /** The entries' numbers in the order of their keys: by the digits of their prefixes, and then those with the same. */
  *sort(): Steps<Uint32Array> {
    const { count } = this;
    const prefixes = new Float64Array(count);
    const numbers = new Uint32Array(count);
    for (let entry = 0; entry < count; entry++) {
      prefixes[entry] = this.#prefixOf(entry);
      numbers[entry] = entry;
      if (entry % stepLength === 0) yield;
    }
    let sorted: Prefixed = { prefixes, numbers };
    let spare: Prefixed = { prefixes: new Float64Array(count), numbers: new Uint32Array(count) };
    for (let scale = 1; scale < 256 ** prefixBytes; scale *= digitValues) {
      yield* sortByDigit(sorted, spare, scale);
      [sorted, spare] = [spare, sorted];
    }
    yield* this.#sortTies(sorted);
    return sorted.numbers;
  }

  *#sortTies({ prefixes, numbers }: Prefixed): Steps<void> {
    const compare = (one: number, other: number) => this.#compareKeys(one, other);
    let stepEnd = stepLength;
    for (let from = 0, to = 1; from < numbers.length; from = to++) {
      while (prefixes[to] === prefixes[from]) to++;
      if (to - from > stepLength) {
        numbers.set(yield* sortSteps([...numbers.subarray(from, to)], compare), from);
      } else if (to - from > 1) numbers.subarray(from, to).sort(compare);
      if (to < stepEnd) continue;
      stepEnd = to + stepLength;
      yield;
    }
  }

  /** Views of the entries with these numbers. */
  *inOrder(numbers: Uint32Array): Generator<StoredEntry> {
    for (let from = 0; from < numbers.length; from += fetchLength) {
      yield* this.#fetch(numbers.subarray(from, from + fetchLength));
    }
  }

  /** In sorted order each entry misses the processor's cache twice. In short loops those misses overlap. */
  #fetch(numbers: Uint32Array): StoredEntry[] {
    const places = new Float64Array(numbers.length);
    const keyLengths = new Uint16Array(numbers.length);
    for (let at = 0; at < numbers.length; at++) places[at] = this.#places[numbers[at] ?? 0] ?? 0;
    for (let at = 0; at < numbers.length; at++) {
      const place = places[at] ?? 0;
      keyLengths[at] = this.#blockAt(place).readUInt16LE(place % blockBytes);
    }
    const entries: StoredEntry[] = [];
    for (let at = 0; at < numbers.length; at++) {
      const place = places[at] ?? 0;
      const block = this.#blockAt(place);
      const head = place % blockBytes;
      const keyEnd = head + headBytes + (keyLengths[at] ?? 0);
      entries.push({
        key: block.subarray(head + headBytes, keyEnd),
        value: block.subarray(keyEnd, keyEnd + block.readUInt32LE(head + 2)),
        isUnique: block[head + 6] === 1,
      });
    }
    return entries;
  }

  #blockAt(place: number): Buffer {
    const block = this.#blocks[Math.floor(place / blockBytes)];
    assert(block !== undefined, "an entry lies in a block");
    return block;
  }

  #find(entry: number): {
    readonly block: Buffer;
    readonly start: number;
    readonly keyEnd: number;
  } {
    const place = this.#places[entry] ?? 0;
    const block = this.#blockAt(place);
    const start = (place % blockBytes) + headBytes;
    return { block, start, keyEnd: start + block.readUInt16LE(start - headBytes) };
  }

  #commonWith(key: Uint8Array): number {
    const { block, start, keyEnd } = this.#find(0);
    const lengthMax = Math.min(this.#commonLength, key.length, keyEnd - start);
    let length = 0;
    while (length < lengthMax && block[start + length] === key[length]) length++;
    return length;
  }

  /** What follows the bytes that all keys begin with, as a number of the same order. */
  #prefixOf(entry: number): number {
    const { block, start, keyEnd } = this.#find(entry);
    const from = start + this.#commonLength;
    let prefix = 0;
    for (let at = from; at < from + prefixBytes; at++) {
      prefix = prefix * 256 + (at < keyEnd ? (block[at] ?? 0) : 0);
    }
    return prefix;
  }

  #compareKeys(one: number, other: number): number {
    const a = this.#find(one);
    const b = this.#find(other);
    return a.block.compare(b.block, b.start, b.keyEnd, a.start, a.keyEnd);
  }
}

/** For few bytes, a loop beats the call out of JavaScript. */
function copyInto(block: Buffer, bytes: Uint8Array, at: number): void {
  if (bytes.length > 32) block.set(bytes, at);
  else for (let next = 0; next < bytes.length; next++) block[at + next] = bytes[next] ?? 0;
}

/** One stable pass of a radix sort, by the digit that counts `scale` times. */
function* sortByDigit(source: Prefixed, target: Prefixed, scale: number): Steps<void> {
  const { length } = source.numbers;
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
      numbers: source.numbers.subarray(from, to),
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
  for (let at = 0; at < source.numbers.length; at++) {
    const prefix = source.prefixes[at] ?? 0;
    const digit = digitOf(prefix, scale);
    const place = starts[digit] ?? 0;
    starts[digit] = place + 1;
    target.prefixes[place] = prefix;
    target.numbers[place] = source.numbers[at] ?? 0;
  }
}
