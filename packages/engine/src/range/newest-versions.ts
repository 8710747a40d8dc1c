import { haveSameIndex } from "#base/keys.ts";
import type { KeyReads } from "#storage/store-reader.ts";
import type { Store } from "#storage/store.ts";
import type { KeyWrite } from "#storage/write-batch.ts";

/** To prepare for fewer keys takes longer than to look for each. */
const writesMin = 32;

/**
 * Finds the newest versions of the keys of writes, which are in key order and are asked for so, within one turn.
 *
 * Each index gets a reader of its own. That knows which layers have anything between its keys: after many batches of rows there are a
 * dozen, and for a key that ascends, none of them has.
 */
export class NewestVersions {
  readonly #store: Store;
  readonly #writes: readonly Pick<KeyWrite, "key">[];
  #reads: KeyReads;
  /** `#reads` serves the writes before this one. */
  #end: number;

  constructor(store: Store, writes: readonly Pick<KeyWrite, "key">[]) {
    this.#store = store;
    this.#writes = writes;
    this.#reads = store;
    this.#end = writes.length < writesMin ? writes.length : 0;
  }

  /** `at`: the key's place among the writes. */
  of(key: Uint8Array, at: number): ReturnType<Store["newest"]> {
    if (at >= this.#end) {
      const keys = this.#keysOfIndex(key, at);
      this.#reads = this.#store.forKeys(keys);
      this.#end = at + keys.length;
    }
    return this.#reads.newest(key);
  }

  /** The key, and those of its index that follow. */
  #keysOfIndex(key: Uint8Array, at: number): readonly Uint8Array[] {
    const keys = [key];
    for (;;) {
      const next = this.#writes[at + keys.length]?.key;
      if (next === undefined || !haveSameIndex(key, next)) return keys;
      keys.push(next);
    }
  }
}
