import type { Relations, StoredRelation } from "./relations.ts";

/**
 * The keys under which a relation is to be found. They may depend on nothing but its descriptor. The function itself names the
 * lookup, so it must be a constant.
 */
export type KeysOfRelation<Key> = (relation: StoredRelation) => readonly Key[];

interface Lookup {
  relations: Relations;
  readonly found: Map<unknown, Map<number, StoredRelation>>;
}

/**
 * Finds relations by what they contain, without a look at all of them. Snapshots that were made from each other share one of these.
 * A lookup is made at its first use, and follows to the snapshot that asks next by what differs between the two.
 */
export class RelationLookups {
  readonly #lookups = new Map<KeysOfRelation<unknown>, Lookup>();

  /** In the order of their oids. */
  find<Key>(
    relations: Relations,
    keysOf: KeysOfRelation<Key>,
    key: Key,
  ): readonly StoredRelation[] {
    const found = this.#lookupAt(relations, keysOf).found.get(key) ?? [];
    return [...found].sort(([one], [other]) => one - other).map(([, relation]) => relation);
  }

  newTo(relations: Relations, keysOf: KeysOfRelation<unknown>): readonly StoredRelation[] {
    const changes = relations.changesFrom(this.#lookups.get(keysOf)?.relations);
    return [...changes.values()].filter((relation) => relation !== undefined);
  }

  #lookupAt(relations: Relations, keysOf: KeysOfRelation<unknown>): Lookup {
    const known = this.#lookups.get(keysOf);
    if (known?.relations === relations) return known;
    // If `keysOf` throws, no half-changed lookup stays behind.
    this.#lookups.delete(keysOf);
    const lookup: Lookup = { relations, found: known?.found ?? new Map() };
    const { found } = lookup;
    for (const [id, next] of relations.changesFrom(known?.relations)) {
      const previous = known?.relations.findStored(id);
      for (const key of previous === undefined ? [] : keysOf(previous)) {
        found.get(key)?.delete(id);
        if (found.get(key)?.size === 0) found.delete(key);
      }
      if (next === undefined) continue;
      for (const key of keysOf(next)) {
        found.set(key, (found.get(key) ?? new Map<number, StoredRelation>()).set(id, next));
      }
    }
    this.#lookups.set(keysOf, lookup);
    return lookup;
  }
}
