import { assert } from "#base/assert.ts";
import { keyAfter, keyOf } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { readFlushedTimestamp } from "./flushed-timestamp.ts";
import { planPackRemoval } from "./history-pack-removal.ts";
import type { Integrity } from "./integrity.ts";
import type { OrderedRange, OrderedReader } from "./ordered-store.ts";
import { namedSpan } from "./pack-edits.ts";
import { tableRange } from "./snapshot-chunk.ts";
import type { PackedStore } from "./packed-store.ts";
import type { Store } from "./store.ts";
import type { Stretch } from "./stretches.ts";
import {
  groupKey,
  historyEnd,
  historyKey,
  historyTimestamp,
  isHistoryIntact,
  isHistoryTombstone,
  isNewestIntact,
  isNewestTombstone,
  isRowAbove,
  timestampHigh,
  timestampLow,
  ungroupKey,
} from "./version-codec.ts";

export interface CollectedGarbage {
  readonly versions: number;
  readonly bytes: number;
}

export interface CollectOptions {
  readonly rowsMax?: number;
  /**
   * Also searches all newest versions for tombstones whose history is already gone. There are few, and the
   * search reads the whole span, so do it rarely.
   */
  readonly withLoneTombstones?: boolean;
  /** Asked between slices. */
  readonly isCancelled?: () => boolean;
}

/**
 * Removes versions in the span that no read at the threshold or later can see: all versions older than the
 * newest one at or below it, and that one too if it is a tombstone. Works on flushed data, in slices that let
 * flushes and other work run. Resolves when the span is done.
 *
 * - The caller guarantees that nobody reads below the threshold any more, here or from a snapshot sent from
 *   here.
 * - Older versions of a key are removed first and a tombstone last. So a crash between two slices never
 *   brings back deleted data.
 * - If a damaged row decides what to remove, the key is reported and left as it is.
 * - Each replica does this by itself. Removed versions are not part of a range's state any more, so replicas
 *   may differ in them.
 */
export async function collectGarbage(
  store: Store,
  span: Span,
  threshold: Timestamp,
  options: CollectOptions = {},
): Promise<CollectedGarbage> {
  const sweep = new Sweep(store, threshold, options);
  await sweep.removePacks(span);
  await sweep.removeRows(planHistory, tableRange("history", span));
  if (options.withLoneTombstones === true) await sweep.removeRows(planTombstones, span);
  return { versions: sweep.versions, bytes: sweep.bytes };
}

class Sweep {
  versions = 0;
  bytes = 0;
  readonly #store: Store;
  readonly #threshold: Timestamp;
  readonly #rowsMax: number;
  readonly #isCancelled: () => boolean;

  constructor(store: Store, threshold: Timestamp, options: CollectOptions) {
    this.#store = store;
    this.#threshold = threshold;
    this.#rowsMax = options.rowsMax ?? rowsPerSlice;
    this.#isCancelled = options.isCancelled ?? (() => false);
  }

  async removeRows(plan: typeof planHistory, range: OrderedRange): Promise<void> {
    const { queue, integrity } = this.#store;
    let from = range;
    await queue.runSlices(async (backend) => {
      if (this.#isCancelled()) return "done";
      const slice = plan({ reader: backend, integrity }, from, this.#threshold, this.#rowsMax);
      this.versions += slice.removals.length;
      this.bytes += slice.bytes;
      if (slice.removals.length > 0) await remove(backend, slice.removals);
      if (slice.rest === undefined) return "done";
      from = slice.rest;
      return "more";
    });
  }

  /** Packs of the history, and then the tombstones that have hidden nothing else. */
  async removePacks(whole: Span): Promise<void> {
    const span = namedSpan(whole);
    const hulls: Stretch[] = [];
    let [number, from] = [0, span.start];
    await this.#store.queue.runSlices(async (backend) => {
      const level = backend.history.levels[number];
      if (level === undefined || this.#isCancelled()) return "done";
      const slice = planPackRemoval(level, span, from, {
        threshold: this.#threshold,
        flushedAt: readFlushedTimestamp(backend),
        packsMax: Math.ceil(this.#rowsMax / rowsPerPack),
      });
      if (slice.changes.length > 0) await backend.changeHistoryPacks(slice.changes);
      this.versions += slice.versions;
      this.bytes += slice.bytes;
      if (slice.hull !== undefined) hulls.push(slice.hull);
      if (slice.rest === undefined) number++;
      from = slice.rest ?? span.start;
      return "more";
    });
    let done = span.start;
    for (const hull of hulls.sort((one, other) => (one.start < other.start ? -1 : 1))) {
      const start = hull.start < done ? done : hull.start;
      const end = span.end !== undefined && span.end < hull.end ? span.end : hull.end;
      if (start >= end) continue;
      await this.removeRows(planTombstones, { start: keyOf(start), end: keyOf(end) });
      done = end;
    }
  }
}

/** Two or three milliseconds of looking, and one write of moderate size. */
const rowsPerSlice = 1_000;
/** To look into the history of one key takes as long as to pass so many rows. */
const rowsPerKey = 4;
/** The same for removing a pack. */
const rowsPerPack = 10;

interface Removal {
  readonly table: "newest" | "history";
  readonly key: Uint8Array;
}

interface Slice {
  readonly removals: readonly Removal[];
  readonly bytes: number;
  /** Where the next slice begins; undefined when the span is done. */
  readonly rest: OrderedRange | undefined;
}

/** Where to search, and where to report damage. */
interface Source {
  readonly reader: PackedStore;
  readonly integrity: Integrity;
}

function planHistory(
  source: Source,
  range: OrderedRange,
  threshold: Timestamp,
  rowsMax: number,
): Slice {
  const removals: Removal[] = [];
  let bytes = 0;
  let start = range.start;
  for (let rowsLeft = rowsMax * rowsPerKey; rowsLeft > 0 && removals.length < rowsMax;) {
    const next = nextOldKey(source.reader, { start, end: range.end }, threshold, rowsLeft);
    if (next === undefined) return { removals, bytes, rest: undefined };
    rowsLeft -= next.rowsSeen + rowsPerKey;
    // The key's later versions come first, and none of them is garbage.
    start = historyKey(next.key, threshold);
    if (!next.isOld) continue;
    const found = garbageOf(source, next.key, threshold, rowsMax - removals.length);
    removals.push(...found.removals);
    bytes += found.bytes;
    if (!found.isAll) break;
    start = historyEnd(next.key);
  }
  return { removals, bytes, rest: { start, end: range.end } };
}

/** Tombstones at or below the threshold that hide nothing. */
function planTombstones(
  { reader, integrity }: Source,
  range: OrderedRange,
  threshold: Timestamp,
  rowsMax: number,
): Slice {
  const high = timestampHigh(threshold);
  const low = timestampLow(threshold);
  const tombstones: Uint8Array[] = [];
  let keysSeen = 0;
  let last: Uint8Array | undefined;
  reader.scan("newest", range, (key, row) => {
    if (isNewestTombstone(row) && !isRowAbove(row, high, low)) {
      if (isNewestIntact(key, row)) tombstones.push(Buffer.from(key));
      else integrity.report(key);
    }
    if (++keysSeen < rowsMax) return true;
    last = Buffer.from(key);
    return false;
  });
  const removals: Removal[] = [];
  let bytes = 0;
  const [lowest, highest] = [tombstones[0], tombstones.at(-1)];
  // After a DELETE of many rows, one look does for all of them.
  const mayHide =
    lowest !== undefined && highest !== undefined && hasHistory(reader, lowest, highest);
  for (const key of tombstones) {
    if (mayHide && hasHistory(reader, key, key)) continue;
    removals.push({ table: "newest", key });
    bytes += key.length;
  }
  const rest = last === undefined ? undefined : { start: keyAfter(last), end: range.end };
  return { removals, bytes, rest };
}

function hasHistory(reader: OrderedReader, first: Uint8Array, last: Uint8Array): boolean {
  let isFound = false;
  reader.scan("history", { start: groupKey(first), end: historyEnd(last) }, () => {
    isFound = true;
    return false;
  });
  return isFound;
}

/**
 * The first key of the range with a single row of history at or below the threshold: no other has garbage. After so many rows,
 * the key at which the search has stopped.
 */
function nextOldKey(
  reader: PackedStore,
  range: OrderedRange,
  threshold: Timestamp,
  rowsMax: number,
): { readonly key: Uint8Array; readonly isOld: boolean; readonly rowsSeen: number } | undefined {
  let found: ReturnType<typeof nextOldKey>;
  let rowsSeen = 0;
  reader.history.scanSingles(range, (stored) => {
    const isOld = !isBefore(threshold, historyTimestamp(stored));
    if (++rowsSeen < rowsMax && !isOld) return true;
    found = { key: ungroupKey(stored), isOld, rowsSeen };
    return false;
  });
  return found;
}

function garbageOf(
  { reader, integrity }: Source,
  key: Uint8Array,
  threshold: Timestamp,
  rowsMax: number,
): { readonly removals: readonly Removal[]; readonly bytes: number; readonly isAll: boolean } {
  const newest = reader.get("newest", key);
  assert(newest !== undefined, "a key has a history and no newest version");
  const nothing = { removals: [], bytes: 0, isAll: true };
  if (!isNewestIntact(key, newest)) {
    integrity.report(key);
    return nothing;
  }
  const isNewestVisible = !isRowAbove(newest, timestampHigh(threshold), timestampLow(threshold));
  const isNewestGarbage = isNewestVisible && isNewestTombstone(newest);
  let bytes = 0;
  const removals: Removal[] = [];
  /** The version that reads at the threshold see, when that is no row of `newest`. */
  let visible: { readonly key: Uint8Array; readonly isTombstone: boolean } | undefined;
  let isAll = true;
  let isDamaged = false;
  const range = { start: historyKey(key, threshold), end: historyEnd(key) };
  /** A row in a pack goes only with the pack, and until then needs the tombstone that hides it. */
  let hasPacked = false;
  reader.history.scan(range, (stored, value, isPacked = false) => {
    hasPacked ||= isPacked;
    if (!isNewestVisible && visible === undefined) {
      isDamaged = !isHistoryIntact(key, historyTimestamp(stored), value);
      if (isDamaged) return false;
      visible = { key: Buffer.from(stored), isTombstone: isHistoryTombstone(value) };
      return true;
    }
    if (isPacked) return true;
    if (removals.length >= rowsMax) {
      isAll = false;
      return false;
    }
    removals.push({ table: "history", key: Buffer.from(stored) });
    bytes += stored.length + value.length;
    return true;
  });
  if (isDamaged) {
    integrity.report(key);
    return nothing;
  }
  if (isAll && !hasPacked && visible?.isTombstone === true) {
    removals.push({ table: "history", key: visible.key });
    bytes += visible.key.length;
  }
  if (isAll && !hasPacked && isNewestGarbage) {
    removals.push({ table: "newest", key });
    bytes += key.length;
  }
  return { removals, bytes, isAll };
}

function remove(backend: PackedStore, removals: readonly Removal[]): Promise<void> {
  return backend.write((batch) => {
    for (const { table, key } of removals) {
      batch.remove(table, key);
      // A key's first version may still lie in its pack, too.
      if (table === "history") batch.removeHidden(ungroupKey(Buffer.from(key)));
    }
  });
}
