import { keyString } from "#base/bytes.ts";

/** Removes duplicates from requested keys, because many rows may refer to one key. */
export class DistinctKeys {
  /** In the order of their first occurrence. */
  readonly keys: readonly Uint8Array[];
  /** For each requested key, its position in `keys`. */
  readonly #places: readonly number[];

  constructor(wanted: readonly Uint8Array[]) {
    const placeOf = new Map<string, number>();
    const keys: Uint8Array[] = [];
    this.#places = wanted.map((key) => {
      const name = keyString(key);
      const known = placeOf.get(name);
      if (known !== undefined) return known;
      placeOf.set(name, keys.length);
      return keys.push(key) - 1;
    });
    this.keys = keys;
  }

  /** Converts results for the first of `keys` to results for the requested keys, up to the first that has none. */
  spread<Found>(found: readonly (Found | undefined)[]): readonly (Found | undefined)[] {
    const places = this.#places;
    if (this.keys.length === places.length) return found;
    const known =
      found.length < this.keys.length ? places.slice(0, places.indexOf(found.length)) : places;
    return known.map((place) => found[place]);
  }
}
