import { compareBytes, keyString } from "#base/bytes.ts";
import type { OrderedReader } from "./ordered-store.ts";
import type { PackDirectory } from "./pack-directory.ts";
import type { PackReader } from "./pack.ts";
import type { Stretch } from "./stretches.ts";
import { lostRows } from "./version-codec.ts";

/** After so many keys in a row without a row by itself, it pays to find out where the next one is. */
const missesMin = 16;

/** Keys from `start` up to `end` that something is known of; without an end, all behind the start. */
interface Gap {
  readonly start: Uint8Array;
  readonly end: Uint8Array | undefined;
}

function liesIn(key: Uint8Array, gap: Gap | undefined): boolean {
  if (gap === undefined || compareBytes(key, gap.start) < 0) return false;
  return gap.end === undefined || compareBytes(key, gap.end) < 0;
}

export interface NearbyParts {
  readonly tables: OrderedReader;
  readonly directory: PackDirectory;
  /** Returns a reader that has the pack, until it is called for another. Undefined if the pack is damaged. */
  readonly open: (place: Stretch) => PackReader | undefined;
  readonly cache: ScatteredRows | undefined;
}

/** Keeps rows that lie far from the one that was read before them, since each takes a search of its own. */
export interface ScatteredRows {
  find(key: Uint8Array): Buffer | undefined;
  offer(key: Uint8Array, row: Buffer): void;
}

/**
 * Finds the rows of `newest` for many keys. It remembers what lies around the last one, so keys that come in their order
 * mostly need no look at the disk. Any order is right. It must not be used after a write to `newest`.
 */
export class NearbyReader {
  readonly #parts: NearbyParts;
  #withoutSingles: Gap | undefined;
  #misses = 0;
  #missesMax = missesMin;
  /** Looks that `#withoutSingles` has saved. */
  #saved = missesMin;
  /** The keys from this name up to the end of that pack lie in its span, or before it in none. Without a pack, none lies behind them. */
  #around: { readonly name: string; readonly next: Stretch | undefined } | undefined;

  constructor(parts: NearbyParts) {
    this.#parts = parts;
  }

  /** As `PackedReader.get`. */
  get(key: Uint8Array): Buffer | undefined {
    const name = keyString(key);
    const cache = this.#isInLastPack(name) ? undefined : this.#parts.cache;
    const cached = cache?.find(key);
    if (cached !== undefined) return cached;
    const row = this.#single(key) ?? this.#packed(key, name);
    if (row !== undefined) cache?.offer(key, row);
    return row;
  }

  #packed(key: Uint8Array, name: string): Buffer | undefined {
    const place = this.#placeOf(name);
    if (place === undefined) return undefined;
    const pack = this.#parts.open(place);
    if (pack === undefined) return lostRows;
    const index = pack.indexOf(key);
    return index === -1 ? undefined : pack.rowAt(index);
  }

  #single(key: Uint8Array): Buffer | undefined {
    if (liesIn(key, this.#withoutSingles)) {
      this.#saved++;
      return undefined;
    }
    const { tables } = this.#parts;
    const row = tables.get("newest", key);
    this.#misses = row === undefined ? this.#misses + 1 : 0;
    if (this.#misses < this.#missesMax) return row;
    // Where such rows lie between the keys, the search costs more than it saves.
    this.#missesMax = this.#saved >= missesMin ? missesMin : 2 * this.#missesMax;
    this.#misses = 0;
    this.#saved = 0;
    let end: Uint8Array | undefined;
    tables.scan("newest", { start: key, end: undefined }, (next) => {
      end = Buffer.from(next);
      return false;
    });
    this.#withoutSingles = { start: Buffer.from(key), end };
    return undefined;
  }

  #isInLastPack(name: string): boolean {
    const last = this.#around?.next;
    return last !== undefined && last.start <= name && name < last.end;
  }

  #placeOf(name: string): Stretch | undefined {
    let around = this.#around;
    if (around === undefined || name < around.name || (around.next && name >= around.next.end)) {
      around = this.#around = { name, next: this.#parts.directory.from(name) };
    }
    const { next } = around;
    return next !== undefined && next.start <= name ? next : undefined;
  }
}
