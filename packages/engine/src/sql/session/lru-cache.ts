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

  set(key: string, value: Value): void {
    this.#remove(key);
    const length = this.#lengthOf(key, value);
    if (length > this.#lengthMax) return;
    this.#newest = key;
    this.#length += length;
    this.#entries.set(key, value);
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= this.#entriesMax && this.#length <= this.#lengthMax) return;
      this.#remove(oldest);
    }
  }

  clear(): void {
    this.#entries.clear();
    this.#length = 0;
  }

  #remove(key: string): void {
    const value = this.#entries.get(key);
    if (value === undefined) return;
    this.#entries.delete(key);
    this.#length -= this.#lengthOf(key, value);
  }
}
