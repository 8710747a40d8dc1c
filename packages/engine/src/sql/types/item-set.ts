import { allSteps, stepLength, type Steps } from "#base/steps.ts";
import { hashKeyFor, type HashKey } from "./compare.ts";
import type { Datum, SqlArray } from "./datum.ts";
import { losePatience, spendPatience } from "./patience.ts";

/** One set of a million grows in strides of tens of milliseconds, and ends at sixteen millions. */
const partsOfLong = 256;
const longItemsMin = 65_536;

/** Items of a list, to be looked up instead of compared one by one. */
export class ItemSet {
  readonly hasNull: boolean;
  readonly #parts: readonly ReadonlySet<unknown>[];
  readonly #hashKey: HashKey;

  private constructor(parts: readonly ReadonlySet<unknown>[], hasNull: boolean, hashKey: HashKey) {
    this.#parts = parts;
    this.hasNull = hasNull;
    this.#hashKey = hashKey;
  }

  /** Of values of one type. */
  static *steps(items: readonly Datum[], typeOid: number): Steps<ItemSet> {
    const hashKey = hashKeyFor(typeOid);
    const isLong = items.length >= longItemsMin;
    const keys = Array.from({ length: isLong ? partsOfLong : 1 }, (): unknown[] => []);
    let hasNull = false;
    for (let at = 0; at < items.length; at++) {
      if (at % (stepLength * 4) === stepLength * 4 - 1) yield;
      const item = items[at] ?? null;
      if (item === null) {
        hasNull = true;
        continue;
      }
      const key = hashKey(item);
      keys[isLong ? partOf(key) : 0]?.push(key);
    }
    const parts: ReadonlySet<unknown>[] = [];
    for (const part of keys) {
      parts.push(new Set(part));
      if (isLong) yield;
    }
    return new ItemSet(parts, hasNull, hashKey);
  }

  static of(items: readonly Datum[], typeOid: number): ItemSet {
    return allSteps(ItemSet.steps(items, typeOid));
  }

  /** Of a value that is not null. */
  has(value: Datum): boolean {
    const key = this.#hashKey(value);
    return this.#parts[this.#parts.length === 1 ? 0 : partOf(key)]?.has(key) === true;
  }
}

function partOf(key: unknown): number {
  if (typeof key === "number") return Math.abs(Math.trunc(key)) % partsOfLong || 0;
  if (typeof key === "bigint") return Number(BigInt.asUintN(8, key));
  if (typeof key !== "string") return 0;
  const { length } = key;
  return (key.charCodeAt(length - 1) * 31 + key.charCodeAt(length - 2) + length) & 0xff;
}

/** To keep the set of a shorter array for the next row would take as long as to go through it. */
export const keptItemsMin = 32;

/** Items that are made into a set at once; of more, others have their turn meanwhile. */
export const itemsAtOnce = 16_384;

/** Of patience, to look a value up in a large set. */
export const lookupSteps = 10;

const known = new WeakMap<SqlArray, ItemSet>();

/** The set of an array's elements, once it has been made. */
export function knownItemSet(array: SqlArray): ItemSet | undefined {
  return known.get(array);
}

export function* itemSetSteps(array: SqlArray): Steps<ItemSet> {
  const set = yield* ItemSet.steps(array.items, array.elementTypeOid);
  known.set(array, set);
  return set;
}

/** Tells whether a value is among the items; null never is. A long array is mostly the same for all rows, so its set is kept with it. */
export function isItemOf(array: SqlArray, hashKey: HashKey): (value: Datum) => boolean {
  const { items } = array;
  if (items.length < keptItemsMin) {
    const keys = new Set<unknown>();
    for (const item of items) if (item !== null) keys.add(hashKey(item));
    return (value) => value !== null && keys.has(hashKey(value));
  }
  if (items.length > itemsAtOnce && !known.has(array)) losePatience();
  const set = known.get(array) ?? allSteps(itemSetSteps(array));
  return (value) => {
    spendPatience(lookupSteps);
    return value !== null && set.has(value);
  };
}

/** The same for an array of texts. */
export function isTextOf(array: SqlArray): (text: string) => boolean {
  return isItemOf(array, String);
}
