import { assert } from "#base/assert.ts";

/** A map that drops the least recently used entries when it has more than `entriesMax`, or they stand for more than `lengthMax` characters. */
export class LruCache<Value> {
  readonly #entriesMax: number;
  readonly #lengthMax: number;
  readonly #lengthOf: (key: string, value: Value) => number;
  #length = 0;
  readonly #entries = new Map<string, Value>();
  #newest: string | undefined;

  constructor(
    entriesMax: number,
    lengthMax = Infinity,
    lengthOf = (key: string, _value: Value) => key.length,
  ) {
    assert(entriesMax > 0, "a cache holds at least one entry");
    this.#entriesMax = entriesMax;
    this.#lengthMax = lengthMax;
    this.#lengthOf = lengthOf;
  }

  get size(): number {
    return this.#entries.size;
  }

  get(key: string): Value | undefined {
    const value = this.#entries.get(key);
    // Most often it is the last entry already, and moving it costs more than finding it.
    if (value === undefined || key === this.#newest) return value;
    this.#entries.delete(key);
    this.#entries.set(key, value);
    this.#newest = key;
    return value;
  }

  /** `heir` gets the entries that have to make room. */
  set(key: string, value: Value, heir?: LruCache<Value>): void {
    this.remove(key);
    const length = this.#lengthOf(key, value);
    if (length > this.#lengthMax) return;
    this.#newest = key;
    this.#length += length;
    this.#entries.set(key, value);
    for (const [oldest, dropped] of this.#entries) {
      if (this.#entries.size <= this.#entriesMax && this.#length <= this.#lengthMax) return;
      this.remove(oldest);
      heir?.set(oldest, dropped);
    }
  }

  clear(): void {
    this.#entries.clear();
    this.#length = 0;
  }

  /** Returns what it had. */
  remove(key: string): Value | undefined {
    const value = this.#entries.get(key);
    if (value === undefined) return undefined;
    this.#entries.delete(key);
    this.#length -= this.#lengthOf(key, value);
    return value;
  }
}

/**
 * Two such caches, each with these limits. An entry begins in the first, moves to the second when it is found, and back when that is
 * full. So keys that come only once take half of the room at most, and do not push out those that come again.
 *
 * Invariant: a key is in one of them at most.
 */
export class SegmentedCache<Value> {
  readonly #onTrial: LruCache<Value>;
  readonly #proven: LruCache<Value>;

  constructor(entriesMax: number, lengthMax: number) {
    this.#onTrial = new LruCache(entriesMax, lengthMax);
    this.#proven = new LruCache(entriesMax, lengthMax);
  }

  get(key: string): Value | undefined {
    const proven = this.#proven.get(key);
    if (proven !== undefined) return proven;
    const value = this.#onTrial.remove(key);
    if (value !== undefined) this.#proven.set(key, value, this.#onTrial);
    return value;
  }

  set(key: string, value: Value): void {
    this.#proven.remove(key);
    this.#onTrial.set(key, value);
  }

  clear(): void {
    this.#onTrial.clear();
    this.#proven.clear();
  }
}
