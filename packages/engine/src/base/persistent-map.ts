/** What changes in a map: a new value for each key, or undefined where there is to be none. */
export type Changes<Key, Value> = ReadonlyMap<Key, Value | undefined>;

/**
 * An immutable map. A copy with changes shares with the original what is the same in both, so that making it takes
 * about as long as there are changes, however large the map is.
 *
 * - Layers stand newest first, and the first one that has a key decides.
 * - Each layer is less than half as large as the next, so a map of a million keys has at most 20.
 */
export class PersistentMap<Key, Value> {
  readonly #layers: readonly Changes<Key, Value>[];

  private constructor(layers: readonly Changes<Key, Value>[]) {
    this.#layers = layers;
  }

  static of<Key, Value>(entries: ReadonlyMap<Key, Value>): PersistentMap<Key, Value> {
    return new PersistentMap([entries]);
  }

  get(key: Key): Value | undefined {
    for (const layer of this.#layers) {
      const value = layer.get(key);
      if (value !== undefined || layer.has(key)) return value;
    }
    return undefined;
  }

  with(changes: Changes<Key, Value>): PersistentMap<Key, Value> {
    if (changes.size === 0) return this;
    let newest = changes;
    let rest = this.#layers;
    for (let [next] = rest; next !== undefined && newest.size * 2 >= next.size; [next] = rest) {
      rest = rest.slice(1);
      newest = merged(next, newest, rest.length === 0);
    }
    return new PersistentMap([newest, ...rest]);
  }

  /** All keys whose values may differ in the other map. They are few if both have come from one map by few changes. */
  keysApartFrom(other: PersistentMap<Key, Value>): ReadonlySet<Key> {
    let shared = 0;
    const most = Math.min(this.#layers.length, other.#layers.length);
    while (shared < most && this.#layers.at(-1 - shared) === other.#layers.at(-1 - shared))
      shared++;
    const keys = new Set<Key>();
    for (const layers of [this.#layers, other.#layers]) {
      for (const layer of layers.slice(0, layers.length - shared)) {
        for (const key of layer.keys()) keys.add(key);
      }
    }
    return keys;
  }

  /** In no particular order. */
  values(): readonly Value[] {
    const values: Value[] = [];
    const decided = new Set<Key>();
    for (const layer of this.#layers) {
      const isLast = layer === this.#layers.at(-1);
      layer.forEach((value, key) => {
        if (value !== undefined && !decided.has(key)) values.push(value);
        if (!isLast) decided.add(key);
      });
    }
    return values;
  }
}

/** `isLast`: nothing lies below, so a key without a value can go. */
function merged<Key, Value>(
  lower: Changes<Key, Value>,
  upper: Changes<Key, Value>,
  isLast: boolean,
): Changes<Key, Value> {
  const result = new Map(lower);
  for (const [key, value] of upper) {
    if (value === undefined && isLast) result.delete(key);
    else result.set(key, value);
  }
  return result;
}
