import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { indexPrefixOf, isSystemKey } from "#base/keys.ts";
import { sortStepLength, type SortSteps } from "#base/sort-steps.ts";
import { EntrySorter } from "#kv/entry-sorter.ts";
import type { CommitWrite } from "#range/range-requests.ts";
import type { PageBuilder, WriteConditions, WritePage } from "./encoded-page.ts";
import { PlacesByHash } from "./places-by-hash.ts";
import type { WriteLayer } from "./write-layer.ts";

/** A write's mark: these two bits, and above them the number of its `since`. */
const marks = { mustBeAbsent: 1, removes: 2, sinceShift: 2 } as const;
/** A statement goes back and forth between the times of its locks and that of its snapshot. */
const recentSincesMax = 4;

const noValue = new Uint8Array(0);

/**
 * Writes to tables in memory, as bytes. It takes them in any order, is sorted once, and is a layer from then on. Of several writes of a
 * key it keeps the last value and the conditions of the first, as WriteBuffer does.
 *
 * Each index has its writes by themselves. Most get them in key order, and then need neither a sort nor a hash table.
 */
export class CompactWrites implements WriteLayer {
  /** A key that was written several times counts as often. */
  count = 0;
  bytes = 0;
  /** In key order. */
  readonly #indexes: IndexWrites[] = [];
  #recentAt = 0;
  readonly #sinces: (Timestamp | undefined)[] = [undefined];

  get memoryBytes(): number {
    return this.#indexes.reduce((sum, { entries }) => sum + entries.bytes, 0);
  }

  /** No more should be added. */
  get isCrowded(): boolean {
    return this.#indexes.some(({ entries }) => entries.isFull);
  }

  /** Copies key and value. */
  set(
    key: Uint8Array,
    value: Uint8Array | undefined,
    mustBeAbsent: boolean,
    since: Timestamp | undefined,
  ): void {
    const mark =
      (this.#numberOf(since) << marks.sinceShift) |
      (value === undefined ? marks.removes : 0) |
      (mustBeAbsent ? marks.mustBeAbsent : 0);
    (this.#indexOf(key) ?? this.#addIndex(key)).add(key, value ?? noValue, mark);
    this.count++;
    this.bytes += key.length + (value?.length ?? 0);
  }

  find(key: Uint8Array): CommitWrite | undefined {
    const index = this.#indexOf(key);
    const place = index?.find(key);
    if (index === undefined || place === undefined) return undefined;
    return writeAt(index.entries, place, this.#sinces);
  }

  /** Nothing is added afterwards. */
  *sort(): SortSteps<void> {
    for (const index of this.#indexes) yield* index.sort();
  }

  *pages({ start, end }: Span, reverse: boolean): Generator<WritePage, void> {
    for (const index of reverse ? this.#indexes.toReversed() : this.#indexes) {
      const { entries, sorted } = index;
      const to = end === undefined ? sorted.length : index.countBelow(end);
      const places = sorted.subarray(index.countBelow(start), to);
      if (places.length > 0) yield new PlacedWrites(entries, places, this.#sinces);
    }
  }

  #numberOf(since: Timestamp | undefined): number {
    const sinces = this.#sinces;
    if (since === undefined) return 0;
    for (let at = sinces.length - 1; at > 0 && at >= sinces.length - recentSincesMax; at--) {
      if (sinces[at] === since) return at;
    }
    return sinces.push(since) - 1;
  }

  /** A row goes to the indexes in turn, so the search begins at the last one. */
  #indexOf(key: Uint8Array): IndexWrites | undefined {
    const indexes = this.#indexes;
    for (let tried = 0, at = this.#recentAt; tried < indexes.length; tried++) {
      const index = indexes[at];
      if (index?.holds(key) === true) {
        this.#recentAt = at;
        return index;
      }
      at = at + 1 === indexes.length ? 0 : at + 1;
    }
    return undefined;
  }

  #addIndex(key: Uint8Array): IndexWrites {
    assert(!isSystemKey(key), "a spool takes writes to tables");
    const index = new IndexWrites(indexPrefixOf(key));
    this.#indexes.push(index);
    this.#indexes.sort((one, other) => compareBytes(one.prefix, other.prefix));
    return index;
  }
}

type Sinces = readonly (Timestamp | undefined)[];

function conditionsOf(mark: number, sinces: Sinces): WriteConditions {
  return {
    removes: (mark & marks.removes) !== 0,
    mustBeAbsent: (mark & marks.mustBeAbsent) !== 0,
    since: sinces[mark >>> marks.sinceShift],
  };
}

function writeAt(entries: EntrySorter, place: number, sinces: Sinces): CommitWrite {
  const { removes, mustBeAbsent, since } = conditionsOf(entries.markAt(place), sinces);
  const value = removes ? undefined : entries.valueAt(place);
  return { key: entries.keyAt(place), value, mustBeAbsent, since };
}

/** The writes at these places. An object is made of one only when it is asked for. */
class PlacedWrites implements WritePage {
  readonly #entries: EntrySorter;
  readonly #places: Uint32Array;
  readonly #sinces: Sinces;

  constructor(entries: EntrySorter, places: Uint32Array, sinces: Sinces) {
    this.#entries = entries;
    this.#places = places;
    this.#sinces = sinces;
  }

  get length(): number {
    return this.#places.length;
  }

  at(index: number): CommitWrite | undefined {
    const place = this.#places[index];
    return place === undefined ? undefined : writeAt(this.#entries, place, this.#sinces);
  }

  copyTo(builder: PageBuilder, from: number, to: number): number {
    const entries = this.#entries;
    let at = from;
    for (; at < to && builder.room > 0; at++) {
      const place = this.#places[at] ?? 0;
      builder.addPlaced(entries.placeOf(place), conditionsOf(entries.markAt(place), this.#sinces));
    }
    return at;
  }
}

/** The writes to one index. Until they are sorted, those that came in order are found by bisection, and the others by their hash. */
class IndexWrites {
  readonly prefix: Uint8Array;
  readonly entries = new EntrySorter();
  #unordered: PlacesByHash | undefined;
  #sorted: Uint32Array | undefined;

  constructor(prefix: Uint8Array) {
    this.prefix = prefix;
  }

  /** The places of the writes in key order, one for each key. */
  get sorted(): Uint32Array {
    assert(this.#sorted !== undefined, "writes are walked before they are sorted");
    return this.#sorted;
  }

  holds(key: Uint8Array): boolean {
    const { prefix } = this;
    // Indexes of one table differ at the end.
    for (let at = prefix.length - 1; at >= 0; at--) if (prefix[at] !== key[at]) return false;
    return true;
  }

  add(key: Uint8Array, value: Uint8Array, mark: number): void {
    assert(this.#sorted === undefined, "a write is added to sorted ones");
    const { entries } = this;
    const place = entries.addMarked(key, value, mark);
    if (entries.ascendingCount === entries.count) return;
    (this.#unordered ??= new PlacesByHash(entries)).set(key, place);
  }

  /** The place of the key's last write. */
  find(key: Uint8Array): number | undefined {
    const late = this.#unordered?.get(key);
    if (late !== undefined) return late;
    const { entries } = this;
    const places = this.#sorted ?? entries.places;
    const count = this.#sorted?.length ?? entries.ascendingCount;
    const at = this.#bisect(places, count, key);
    const place = at < count ? places[at] : undefined;
    return place !== undefined && entries.compareWith(place, key) === 0 ? place : undefined;
  }

  countBelow(key: Uint8Array): number {
    return this.#bisect(this.sorted, this.sorted.length, key);
  }

  *sort(): SortSteps<void> {
    if (this.#sorted !== undefined) return;
    const places = yield* this.entries.sort();
    this.#sorted = this.#unordered === undefined ? places : yield* this.#lastOfEach(places);
    this.#unordered = undefined;
  }

  /** The sort is stable, so the writes of a key follow each other in the order of their making. */
  *#lastOfEach(places: Uint32Array): SortSteps<Uint32Array> {
    const { entries } = this;
    let count = 0;
    for (let at = 0; at < places.length; at++) {
      const place = places[at] ?? 0;
      const before = count === 0 ? undefined : places[count - 1];
      if (before !== undefined && entries.compareKeys(before, place) === 0) {
        const own = entries.markAt(place) & (marks.removes | marks.mustBeAbsent);
        entries.setMark(place, (entries.markAt(before) & ~marks.removes) | own);
        count--;
      }
      places[count++] = place;
      if (at % (8 * sortStepLength) === 0) yield;
    }
    return places.subarray(0, count);
  }

  /** How many of the first `count` places, which are in key order, have keys below this one. */
  #bisect(places: Uint32Array, count: number, key: Uint8Array): number {
    let [low, high] = [0, count];
    // New keys mostly lie behind all others, so the end is tried first.
    for (let middle = high - 1; low < high; middle = (low + high) >>> 1) {
      if (this.entries.compareWith(places[middle] ?? 0, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
