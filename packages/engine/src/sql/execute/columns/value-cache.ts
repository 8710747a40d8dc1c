import type { Datum } from "#sql/types/datum.ts";
import type { Column } from "./column.ts";
import type { Selection } from "./selection.ts";
import { StoredCache, type MemberPath } from "./stored-cache.ts";

/**
 * Remembers a number for the values of rows, such as that of their group, so that most rows need no datum. A cache may forget
 * at any time. Whoever uses it goes from miss to miss, and finds those numbers in its own way.
 */
export interface NumberCache {
  /** Writes the numbers of the selected rows to their places in `found`, from `from` on. Returns where it knows none, or the count. */
  nextMiss(selection: Selection, from: number, found: Uint32Array): number;
  remember(place: number, number: number): void;
}

type Numbers = Int32Array | Uint32Array | Float64Array;
type Tags = Uint8Array | Uint32Array;

/** An entry takes 16 bytes. */
const entryBits = { min: 2, more: 2, max: 16 } as const;
/** Small whole numbers without a tag have a place each, in an array that grows with the misses. */
const direct = { lengthMax: 2 ** 19, lengthPerMiss: 256 } as const;
const none = new Uint32Array(0);

/** For a value and a tag. Each pair has one entry that it can be in, and pushes out what was there. */
export class PairCache implements NumberCache {
  #bits: number = entryBits.min;
  #keptValues = new Float64Array(1 << entryBits.min);
  /** For each entry its tag, and its number plus one. */
  #kept = new Int32Array(2 << entryBits.min);
  /** By value, its number plus one. */
  #direct = new Uint32Array(16);
  #missCount = 0;
  #entryCount = 0;
  #values: Numbers = none;
  #tags: Tags | undefined;
  #baseTag = 0;

  /** `baseTag` is added to the tag of each row. */
  begin(values: Numbers, tags: Tags | undefined, baseTag = 0): this {
    this.#values = values;
    this.#tags = tags;
    this.#baseTag = baseTag;
    return this;
  }

  nextMiss(selection: Selection, from: number, found: Uint32Array): number {
    const { rows, count } = selection;
    const values = this.#values;
    const tags = this.#tags;
    const baseTag = this.#baseTag;
    const keptValues = this.#keptValues;
    const kept = this.#kept;
    const bits = this.#bits;
    const numbers = this.#direct;
    const isPlain = tags === undefined && baseTag === 0 && values instanceof Int32Array;
    const start = isPlain ? findFours(values, numbers, selection, from, found) : from;
    for (let at = start; at < count; at++) {
      const row = rows[at] ?? 0;
      const value = values[row] ?? 0;
      const tag = tags === undefined ? baseTag : baseTag + (tags[row] ?? 0);
      const whole = value | 0;
      if (tag === 0 && whole === value && whole >>> 0 < numbers.length) {
        if (numbers[whole] === 0) return at;
        found[row] = (numbers[whole] ?? 0) - 1;
        continue;
      }
      const entry = entryOf(value, tag, bits);
      const numberPlusOne = kept[2 * entry + 1] ?? 0;
      if (keptValues[entry] !== value || kept[2 * entry] !== tag || numberPlusOne === 0) return at;
      found[row] = numberPlusOne - 1;
    }
    return count;
  }

  remember(place: number, number: number): void {
    const value = this.#values[place] ?? 0;
    const tag = this.#baseTag + (this.#tags?.[place] ?? 0);
    const lengthMax = Math.min(direct.lengthMax, direct.lengthPerMiss * ++this.#missCount);
    const before = this.#direct;
    if (tag === 0 && value >>> 0 === value && value < Math.max(lengthMax, before.length)) {
      if (value >= before.length)
        (this.#direct = new Uint32Array(2 ** (32 - Math.clz32(value)))).set(before);
      this.#direct[value | 0] = number + 1;
      return;
    }
    if (this.#bits < entryBits.max && ++this.#entryCount > 1 << (this.#bits - 2)) this.#grow();
    this.#put(value, tag, number + 1);
  }

  #put(value: number, tag: number, numberPlusOne: number): void {
    const entry = entryOf(value, tag, this.#bits);
    this.#keptValues[entry] = value;
    this.#kept[2 * entry] = tag;
    this.#kept[2 * entry + 1] = numberPlusOne;
  }

  #grow(): void {
    const values = this.#keptValues;
    const kept = this.#kept;
    this.#bits += entryBits.more;
    this.#keptValues = new Float64Array(1 << this.#bits);
    this.#kept = new Int32Array(2 << this.#bits);
    for (let entry = 0; entry < values.length; entry++) {
      const numberPlusOne = kept[2 * entry + 1] ?? 0;
      if (numberPlusOne !== 0) this.#put(values[entry] ?? 0, kept[2 * entry] ?? 0, numberPlusOne);
    }
  }
}

/**
 * The first rows of `nextMiss`, where values are places in `numbers`. It takes four at a time, for the reason that
 * `GroupStates.addNumbers` gives, and returns where it has not known all four.
 */
function findFours(
  values: Int32Array | Uint16Array | Uint32Array,
  numbers: Uint32Array,
  { rows, count, isDense }: Selection,
  from: number,
  found: Uint32Array,
): number {
  if (isDense) return findDenseFours(values, numbers, count, from, found);
  let at = from;
  for (; at + 4 <= count; at += 4) {
    const first = numberAt(numbers, values[rows[at] ?? 0] ?? 0);
    const second = numberAt(numbers, values[rows[at + 1] ?? 0] ?? 0);
    const third = numberAt(numbers, values[rows[at + 2] ?? 0] ?? 0);
    const fourth = numberAt(numbers, values[rows[at + 3] ?? 0] ?? 0);
    if (first === 0 || second === 0 || third === 0 || fourth === 0) break;
    found[rows[at] ?? 0] = first - 1;
    found[rows[at + 1] ?? 0] = second - 1;
    found[rows[at + 2] ?? 0] = third - 1;
    found[rows[at + 3] ?? 0] = fourth - 1;
  }
  return at;
}

function findDenseFours(
  values: Int32Array | Uint16Array | Uint32Array,
  numbers: Uint32Array,
  count: number,
  from: number,
  found: Uint32Array,
): number {
  let row = from;
  for (; row + 4 <= count; row += 4) {
    const first = numberAt(numbers, values[row] ?? 0);
    const second = numberAt(numbers, values[row + 1] ?? 0);
    const third = numberAt(numbers, values[row + 2] ?? 0);
    const fourth = numberAt(numbers, values[row + 3] ?? 0);
    if (first === 0 || second === 0 || third === 0 || fourth === 0) break;
    found[row] = first - 1;
    found[row + 1] = second - 1;
    found[row + 2] = third - 1;
    found[row + 3] = fourth - 1;
  }
  return row;
}

function numberAt(numbers: Uint32Array, place: number): number {
  return place >>> 0 < numbers.length ? (numbers[place] ?? 0) : 0;
}

/** Multiplicative hashing spreads neighbours evenly (Knuth, TAOCP, section 6.4). `rest` tells fractions apart. */
function entryOf(value: number, tag: number, bits: number): number {
  const whole = value | 0;
  const rest = whole === value ? 0 : ((value - Math.floor(value)) * 2 ** 31) | 0;
  return (Math.imul(whole ^ rest, 0x9e37_79b1) + Math.imul(tag, 0x6a09_e667)) >>> (32 - bits);
}

/** For the codes of one dictionary. */
class CodeCache implements NumberCache {
  #dictionary: readonly Datum[] | undefined;
  #codes: Uint16Array | Uint32Array = none;
  /** By code, plus one. */
  #numbers = none;

  begin(dictionary: readonly Datum[], codes: Uint16Array | Uint32Array): this {
    const isSame = dictionary === this.#dictionary;
    const before = this.#numbers;
    if (before.length < dictionary.length) {
      this.#numbers = new Uint32Array(dictionary.length + before.length);
      if (isSame) this.#numbers.set(before);
    } else if (!isSame) before.fill(0);
    this.#dictionary = dictionary;
    this.#codes = codes;
    return this;
  }

  nextMiss(selection: Selection, from: number, found: Uint32Array): number {
    const { rows, count } = selection;
    const codes = this.#codes;
    const numbers = this.#numbers;
    for (let at = findFours(codes, numbers, selection, from, found); at < count; at++) {
      const row = rows[at] ?? 0;
      const numberPlusOne = numbers[codes[row] ?? 0] ?? 0;
      if (numberPlusOne === 0) return at;
      found[row] = numberPlusOne - 1;
    }
    return count;
  }

  remember(place: number, number: number): void {
    this.#numbers[this.#codes[place] ?? 0] = number + 1;
  }
}

export const noCache: NumberCache = { nextMiss: (_selection, from) => from, remember() {} };

/** For one column, block after block. Rows share a number only if they have the very same value, or 0 and -0. */
export class ValueCache {
  #numbers: PairCache | undefined;
  #codes: CodeCache | undefined;
  #stored: StoredCache | undefined;
  readonly #paths: readonly MemberPath[] | undefined;

  /** With `paths`, documents may also share a number if they have the same members there. */
  constructor(paths?: readonly MemberPath[]) {
    this.#paths = paths;
  }

  begin(column: Column): NumberCache {
    switch (column.kind) {
      case "numbers":
        return (this.#numbers ??= new PairCache()).begin(column.values, column.nulls);
      case "decimals": {
        const { values, nulls } = column.coefficients;
        const cache = (this.#numbers ??= new PairCache());
        if (column.shownScales === undefined) return cache.begin(values, nulls, 2 * column.scale);
        // 1.0 and 1.00 are not the very same value.
        const tags = column.shownScales.map((shown, row) => 2 * shown + (nulls?.[row] ?? 0));
        return cache.begin(values, tags, 256 * (column.scale + 1));
      }
      case "coded":
        return (this.#codes ??= new CodeCache()).begin(column.dictionary, column.codes);
      case "stored":
        return (this.#stored ??= new StoredCache(column, this.#paths)).begin(column);
      case "datums":
        return noCache;
    }
  }
}
