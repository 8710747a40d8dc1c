import { ticksOf, ticksOfSize } from "#sql/execute/ticks.ts";
import type { HashKey } from "#sql/types/compare.ts";
import { columnAt, type ColumnBlock } from "./block.ts";
import { datumAt, type Column } from "./column.ts";
import type { Selection } from "./selection.ts";
import { noCache, PairCache, ValueCache, type NumberCache } from "./value-cache.ts";

/** No account counts a cache, and each column takes several megabytes. */
const columnsMax = 6;
const namedValuesMax = 8_192;
const namedTicksMax = ticksOfSize(100);
/** After so many misses, a cache for several columns is given up if they are most of the rows. */
const trialMisses = 50_000;
/** Ids have to fit into the tags of a `PairCache`. */
const idsMax = 2 ** 30;

/** Gives ids to the values of a column. Values with one id are equal; equal ones mostly have one id. */
class ValueIds {
  readonly #hashKey: HashKey;
  readonly #cache = new ValueCache();
  /** Blocks have dictionaries of their own, and one may have a value many times. */
  readonly #named = new Map<unknown, number>();
  #count = 0;

  constructor(hashKey: HashKey) {
    this.#hashKey = hashKey;
  }

  find(column: Column, selection: Selection, ids: Uint32Array): void {
    const cache = this.#cache.begin(column);
    for (let at = 0; (at = cache.nextMiss(selection, at, ids)) < selection.count; at++) {
      const place = selection.rows[at] ?? 0;
      cache.remember(place, (ids[place] = this.#idAt(column, place)));
    }
  }

  #idAt(column: Column, place: number): number {
    if (this.#named.size === namedValuesMax && column.kind === "numbers") return this.#count++;
    const value = datumAt(column, place);
    if (ticksOf(value) > namedTicksMax) return this.#count++;
    const key = value === null ? null : this.#hashKey(value);
    // A record may have long fields.
    if (ticksOf(key) > namedTicksMax) return this.#count++;
    const known = this.#named.get(key);
    if (known !== undefined) return known;
    if (this.#named.size < namedValuesMax) this.#named.set(key, this.#count);
    return this.#count++;
  }
}

/** A cache for keys of one column or more. Rows share a number only if their keys are not distinct. */
export class KeyCache implements NumberCache {
  readonly #only: ValueCache | undefined;
  /** Each cache is for the id of the columns before and that of this one. */
  #steps: readonly { readonly values: ValueIds; readonly pairs: PairCache }[];
  #present = noCache;
  #before = new Uint32Array(0);
  #ids = new Uint32Array(0);
  #pairCount = 0;
  #rowCount = 0;
  #missCount = 0;

  constructor(hashKeys: readonly HashKey[]) {
    const { length } = hashKeys;
    this.#only = length === 1 ? new ValueCache() : undefined;
    this.#steps = (length === 1 || length > columnsMax ? [] : hashKeys).map((hashKey) => ({
      values: new ValueIds(hashKey),
      pairs: new PairCache(),
    }));
  }

  /** The block begins with the columns of the key. */
  begin(block: ColumnBlock, selection: Selection): void {
    const isInVain = this.#missCount > trialMisses && 2 * this.#missCount > this.#rowCount;
    if (isInVain || this.#rowCount * columnsMax > idsMax) this.#steps = [];
    this.#rowCount += selection.count;
    this.#present = this.#only?.begin(columnAt(block, 0)) ?? this.#ofSeveral(block, selection);
  }

  nextMiss(selection: Selection, from: number, found: Uint32Array): number {
    const at = this.#present.nextMiss(selection, from, found);
    if (at < selection.count) this.#missCount++;
    return at;
  }

  remember(place: number, number: number): void {
    this.#present.remember(place, number);
  }

  /** Removes rows whose key it has met before. Some of those may stay. */
  dropRepeats(block: ColumnBlock, selection: Selection): void {
    this.begin(block, selection);
    const unused = new Uint32Array(block.rowCount);
    const { rows, count } = selection;
    let kept = 0;
    for (let at = 0; (at = this.nextMiss(selection, at, unused)) < count; at++) {
      this.remember((rows[kept++] = rows[at] ?? 0), 0);
    }
    selection.count = kept;
  }

  #ofSeveral(block: ColumnBlock, selection: Selection): NumberCache {
    if (this.#ids.length < block.rowCount) {
      this.#before = new Uint32Array(block.rowCount);
      this.#ids = new Uint32Array(block.rowCount);
    }
    let last = noCache;
    for (const [slot, { values, pairs }] of this.#steps.entries()) {
      if (slot > 1) this.#giveIds(last, selection);
      values.find(columnAt(block, slot), selection, slot === 0 ? this.#before : this.#ids);
      last = pairs.begin(this.#before, this.#ids);
    }
    return last;
  }

  #giveIds(pairs: NumberCache, selection: Selection): void {
    const before = this.#before;
    for (let at = 0; (at = pairs.nextMiss(selection, at, before)) < selection.count; at++) {
      const place = selection.rows[at] ?? 0;
      pairs.remember(place, this.#pairCount);
      before[place] = this.#pairCount++;
    }
  }
}
