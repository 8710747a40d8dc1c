import type { EntrySorter } from "#kv/entry-sorter.ts";
import { shortHashOf } from "./key-filter.ts";

/**
 * Finds entries of a sorter by their keys: a hash table with linear probing, in one typed array. A Map would need a string for
 * each key. It is at most half full.
 */
export class PlacesByHash {
  readonly #entries: Pick<EntrySorter, "compareWith">;
  /** For each slot: the key's hash plus one, or 0 if the slot is free, and the entry's place. */
  #slots = new Uint32Array(2 * 1_024);
  #count = 0;

  constructor(entries: Pick<EntrySorter, "compareWith">) {
    this.#entries = entries;
  }

  get(key: Uint8Array): number | undefined {
    const at = this.#slotOf(key, shortHashOf(key) + 1);
    return this.#slots[at] === 0 ? undefined : this.#slots[at + 1];
  }

  /** The entry takes the place of an earlier one with its key. */
  set(key: Uint8Array, place: number): void {
    const hash = shortHashOf(key) + 1;
    const at = this.#slotOf(key, hash);
    if (this.#slots[at] === 0) this.#count++;
    this.#slots[at] = hash;
    this.#slots[at + 1] = place;
    if (4 * this.#count > this.#slots.length) this.#grow();
  }

  /** The slot that has the key, or else the free one where it belongs. */
  #slotOf(key: Uint8Array, hash: number): number {
    const slots = this.#slots;
    const mask = slots.length - 1;
    for (let at = (hash << 1) & mask; ; at = (at + 2) & mask) {
      if (slots[at] === 0) return at;
      if (slots[at] === hash && this.#entries.compareWith(slots[at + 1] ?? 0, key) === 0) return at;
    }
  }

  #grow(): void {
    const old = this.#slots;
    const slots = (this.#slots = new Uint32Array(2 * old.length));
    const mask = slots.length - 1;
    for (let from = 0; from < old.length; from += 2) {
      const hash = old[from] ?? 0;
      if (hash === 0) continue;
      let at = (hash << 1) & mask;
      while (slots[at] !== 0) at = (at + 2) & mask;
      slots[at] = hash;
      slots[at + 1] = old[from + 1] ?? 0;
    }
  }
}
