const setsPerRenewalMin = 64;
/** A larger one would take long to copy, and V8 seldom builds its table anew. */
const renewedSizeMax = 1_024;

/**
 * A lasting map whose entries leave soon, such as the requests under way.
 *
 * As entries come and go, V8 gives a `Map` one new table after the other. Each of the former ones keeps its entries, and points to the next.
 * Once one of them is in the old generation, no minor collection frees any that follow, nor what their entries can reach. This one
 * ends that chain, by copying its entries into a new `Map` now and then.
 *
 * An iteration may delete. It may miss what changes after a `set`.
 */
export class ChurnMap<Key, Value> {
  #entries = new Map<Key, Value>();
  #setCount = 0;

  get size(): number {
    return this.#entries.size;
  }

  has(key: Key): boolean {
    return this.#entries.has(key);
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key);
  }

  set(key: Key, value: Value): void {
    const { size } = this.#entries;
    if (++this.#setCount >= setsPerRenewalMin + 4 * size && size <= renewedSizeMax) {
      this.#entries = new Map(this.#entries);
      this.#setCount = 0;
    }
    this.#entries.set(key, value);
  }

  delete(key: Key): void {
    this.#entries.delete(key);
  }

  keys(): IterableIterator<Key> {
    return this.#entries.keys();
  }

  values(): IterableIterator<Value> {
    return this.#entries.values();
  }

  [Symbol.iterator](): IterableIterator<[Key, Value]> {
    return this.#entries.entries();
  }
}
