import { crc32 } from "node:zlib";
import { hashKeyFor, type HashKey } from "#sql/types/compare.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { datumBytes } from "./memory-account.ts";
import { ticksOfRow, ticksOfSize } from "./ticks.ts";

/** The first slots of rows, by which they are told apart. Null is a value like any other here. */
export class RowKey {
  readonly columns: readonly HashKey[];
  readonly #hashedCount: number;

  /** `decidingCount`: so many first columns decide the others, which need not be hashed. */
  constructor(typeOids: readonly number[], decidingCount = typeOids.length) {
    this.#hashedCount = decidingCount;
    this.columns = typeOids.map(hashKeyFor);
  }

  /** 32 bits, the same for rows that are not distinct. */
  hashOf(row: Row): number {
    const { columns } = this;
    let hash = 0;
    for (let slot = 0; slot < this.#hashedCount; slot++) {
      const value = row[slot] ?? null;
      hash = mix(hash + (value === null ? nullHash : hashOfKey(columns[slot]?.(value) ?? 0)));
    }
    return hash;
  }
}

const nullHash = 0x3c6e_f372;
const double = new Float64Array(1);
const halves = new Int32Array(double.buffer);

/** Spreads each bit over all others. The factors are those of MurmurHash3's last step. */
export function mix(bits: number): number {
  let mixed = Math.imul(bits ^ (bits >>> 16), 0x85eb_ca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2_ae35);
  return mixed ^ (mixed >>> 16);
}

/** zlib goes through a longer text ten times as fast as a loop, which makes up for the way there. */
const loopLengthMax = 256;

/** zlib is given a copy in UTF-8. The memory for one of megabytes takes longer to get than to go through. */
const copiedLengthMax = 65_536;

function hashOfLongText(text: string): number {
  let hash = 0;
  for (let at = 0; at < text.length; at += copiedLengthMax)
    hash = crc32(text.slice(at, at + copiedLengthMax), hash);
  return hash | 0;
}

function hashOfKey(key: ReturnType<HashKey>): number {
  if (typeof key === "string") {
    if (key.length > loopLengthMax) return hashOfLongText(key);
    let hash = key.length;
    for (let at = 0; at < key.length; at++)
      hash = Math.imul(hash ^ key.charCodeAt(at), 0x0100_0193);
    return hash;
  }
  const number = Number(key);
  if ((number | 0) === number) return number | 0;
  if (Number.isNaN(number)) return 1;
  double[0] = number;
  const hash = mix(halves[0] ?? 0) ^ (halves[1] ?? 0);
  // A double has lost the low bits of a large integer, in which neighbours differ.
  const isRounded = typeof key === "bigint" && !Number.isSafeInteger(number);
  return isRounded ? hash ^ Number(BigInt.asIntN(32, key)) : hash;
}

const placesAtFirst = 8;
/** For each key beside its values: two to four places of eight bytes. */
const keyBytes = 32;
/** From so many keys on, the places are in several parts, which grow one at a time. */
const undividedKeysMax = 65_536;
const partCount = 64;
/** A whole batch of keys up to this size is hashed in one go. */
const shortKeyTicksMax = ticksOfSize(256);

/**
 * Where the numbers of keys are found by their hashes.
 *
 * - A place has a key's hash and its number plus one; 0 means that it is free. At least half of the places are.
 * - A key is at the first free place from the one that the high bits of its hash name. So the places are nearly in the
 *   order of the hashes, and to double them is one pass through memory.
 */
class Places {
  pairs: Int32Array;
  shift: number;
  #count = 0;

  /** `length` is a power of two. */
  constructor(length: number) {
    this.pairs = new Int32Array(2 * length);
    this.shift = Math.clz32(length) + 1;
  }

  put(hash: number, numberPlusOne: number): void {
    if (4 * this.#count >= this.pairs.length) this.#double();
    const { pairs } = this;
    const mask = pairs.length - 1;
    let at = 2 * (hash >>> this.shift);
    while (pairs[at + 1] !== 0) at = (at + 2) & mask;
    pairs[at] = hash;
    pairs[at + 1] = numberPlusOne;
    this.#count++;
  }

  #double(): void {
    const { pairs } = this;
    this.pairs = new Int32Array(2 * pairs.length);
    this.shift--;
    this.#count = 0;
    putAll(pairs, [this]);
  }
}

/** The low bits of a hash name its part. */
function putAll(pairs: Int32Array, parts: readonly Places[]): void {
  for (let at = 0; at < pairs.length; at += 2) {
    const hash = pairs[at] ?? 0;
    const numberPlusOne = pairs[at + 1] ?? 0;
    if (numberPlusOne !== 0) parts[hash & (parts.length - 1)]?.put(hash, numberPlusOne);
  }
}

/**
 * Numbers the different keys of rows from 0, as they come. A Map would need a string for each key of several columns, and
 * grows in strides of more than a tenth of a second when it has millions.
 */
export class RowTable {
  readonly #key: RowKey;
  /**
   * The values of each column, by the numbers of the keys. A bigint of up to 31 bits stands there as a number, which is
   * no object for the garbage collector to copy.
   */
  readonly #values: Datum[][];
  /** By column, whether its numbers stand for bigints. No type has datums of both kinds. */
  readonly #hasBigints: boolean[];
  #parts: readonly Places[] = [new Places(placesAtFirst)];
  #size = 0;

  constructor(key: RowKey) {
    this.#key = key;
    this.#values = key.columns.map(() => []);
    this.#hasBigints = key.columns.map(() => false);
  }

  get size(): number {
    return this.#size;
  }

  /** The number of the row's key, or -1. `hash` is from `RowKey.hashOf`. */
  find(row: Row, hash: number): number {
    const part = this.#partOf(hash);
    if (part === undefined) return -1;
    const { pairs } = part;
    const mask = pairs.length - 1;
    for (let at = 2 * (hash >>> part.shift); ; at = (at + 2) & mask) {
      const number = (pairs[at + 1] ?? 0) - 1;
      if (number < 0 || (pairs[at] === hash && this.#isAt(number, row))) return number;
    }
  }

  /**
   * The hashes of rows that will be looked for next, or undefined if the table is small or a key long. It reads their places
   * in one loop, so that the processor waits for the memory of many at once.
   */
  lookAhead(rows: readonly Row[]): Int32Array | undefined {
    if (this.#size <= undividedKeysMax) return undefined;
    const hashes = new Int32Array(rows.length);
    for (let at = 0; at < rows.length; at++) {
      const row = rows[at] ?? [];
      if (ticksOfRow(row) > shortKeyTicksMax) return undefined;
      hashes[at] = this.#key.hashOf(row);
    }
    let read = 0;
    for (let at = 0; at < hashes.length; at++) {
      const hash = hashes[at] ?? 0;
      const part = this.#partOf(hash);
      read |= part?.pairs[2 * (hash >>> part.shift)] ?? 0;
    }
    // The compiler would leave out reads that nothing uses.
    halves[0] = read;
    return hashes;
  }

  /** Of a key that is not there yet. */
  add(row: Row, hash: number): number {
    if (this.#size === undividedKeysMax) this.#divide();
    const values = this.#values;
    for (let slot = 0; slot < values.length; slot++) {
      const value = row[slot] ?? null;
      const isSmall = typeof value === "bigint" && BigInt.asIntN(31, value) === value;
      if (isSmall) this.#hasBigints[slot] = true;
      values[slot]?.push(isSmall ? Number(value) | 0 : value);
    }
    this.#partOf(hash)?.put(hash, ++this.#size);
    return this.#size - 1;
  }

  /** Of the row's key, which is added if it is new. */
  numberOf(row: Row): number {
    const hash = this.#key.hashOf(row);
    const number = this.find(row, hash);
    return number < 0 ? this.add(row, hash) : number;
  }

  /** What it costs to add the row's key. */
  bytesOf(row: Row): number {
    let bytes = keyBytes;
    for (let slot = 0; slot < this.#values.length; slot++)
      bytes += 8 + datumBytes(row[slot] ?? null);
    return bytes;
  }

  /** Of a column of integers, by the numbers of the keys. Each may be a number or a bigint, whatever its type. */
  integersAt(slot: number): readonly Datum[] {
    return this.#values[slot] ?? [];
  }

  /** Writes the key to the first slots of the row. */
  copyKey(number: number, row: Datum[]): Datum[] {
    const values = this.#values;
    for (let slot = 0; slot < values.length; slot++) row[slot] = this.#datumAt(slot, number);
    return row;
  }

  #datumAt(slot: number, number: number): Datum {
    const kept = this.#values[slot]?.[number] ?? null;
    return typeof kept === "number" && this.#hasBigints[slot] === true ? BigInt(kept) : kept;
  }

  #isAt(number: number, row: Row): boolean {
    const values = this.#values;
    for (let slot = 0; slot < values.length; slot++) {
      const stored = values[slot]?.[number] ?? null;
      const value = row[slot] ?? null;
      const isUnboxed = typeof stored === "number" && typeof value === "bigint";
      if (isUnboxed ? stored === Number(value) : stored === value) continue;
      const kept = this.#datumAt(slot, number);
      const keyOf = this.#key.columns[slot];
      if (kept === null || value === null || keyOf === undefined) return false;
      const one = keyOf(kept);
      const other = keyOf(value);
      if (one !== other && !Object.is(one, other)) return false;
    }
    return true;
  }

  #partOf(hash: number): Places | undefined {
    return this.#parts[hash & (this.#parts.length - 1)];
  }

  #divide(): void {
    const length = (4 * undividedKeysMax) / partCount;
    const parts = Array.from({ length: partCount }, () => new Places(length));
    for (const { pairs } of this.#parts) putAll(pairs, parts);
    this.#parts = parts;
  }
}
