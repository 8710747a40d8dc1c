import { assert } from "#base/assert.ts";
import { keyString } from "#base/bytes.ts";
import { isBefore, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import { keyBytesMax, tableIdOf } from "#base/keys.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import type { Intent } from "./intent.ts";
import type { RunChange, RunChanges } from "./intent-runs.ts";
import type { RangeStateWrite } from "./store.ts";
import { MergedCursor, ReverseCursor, type VersionCursor } from "./version-cursor.ts";
import { VersionRuns, type VersionRun } from "./version-runs.ts";
import type { KeyWrite, RunBatch, TransactionTag, WriteBatch } from "./write-batch.ts";

/** Shared by all versions of one batch. */
export interface OverlayBatch {
  readonly rangeId: RangeId;
  readonly timestamp: Timestamp;
  readonly tag: TransactionTag;
}

/** A version that is not flushed yet, and the next older one in the same layer. */
export interface OverlayVersion {
  readonly key: Uint8Array;
  readonly value: Uint8Array | undefined;
  readonly batch: OverlayBatch;
  readonly older: OverlayVersion | undefined;
}

/** The change to a key's row in the `lock` table. */
export interface IntentChange {
  readonly key: Uint8Array;
  readonly intent: Intent | undefined;
  /** Whether the key had an intent before the layer. */
  readonly hadOne: boolean;
}

/** Memory of a version in addition to its bytes. */
const versionOverheadBytes = 160;
/** A batch with no more writes is taken for that of a statement about single rows. */
const pointWritesMax = 16;
/** Longer rows share no pages, so they gain nothing by waiting for each other. */
const pointBatchBytesMax = 16 * 1024;

/**
 * Batches that were applied but not flushed, as an ordered map from each key to its versions, newest first.
 * One transaction flushes a whole layer, together with the applied indexes of its ranges.
 *
 * - Of two layers, the newer one has the newer versions of every key.
 * - A key is either in a run, with one version, or by itself.
 */
export class OverlayLayer implements RunChanges {
  readonly #versions = new OrderedMap<OverlayVersion>();
  readonly #runs = new VersionRuns();
  readonly #applied = new Map<RangeId, number>();
  readonly #state = new Map<RangeId, Map<string, Uint8Array | undefined>>();
  readonly #intents = new Map<string, IntentChange>();
  readonly #intentRuns = new Map<string, RunChange>();
  readonly #tableTimestamps = new Map<number, Timestamp>();
  #bytes = 0;
  #runBytes = 0;
  #pointBytes = 0;
  #maxTimestamp: Timestamp = zeroTimestamp;

  /** Keys and values of versions and intents, and their overhead. */
  get bytes(): number {
    return this.#bytes + this.#runBytes;
  }

  /** The part of them that lies in runs. */
  get runBytes(): number {
    return this.#runBytes;
  }

  /** The part of them that small batches have written. */
  get pointBytes(): number {
    return this.#pointBytes;
  }

  get keyCount(): number {
    return this.#versions.size + this.#runs.count;
  }

  get isEmpty(): boolean {
    return this.#applied.size === 0 && this.#intentRuns.size === 0;
  }

  /** No version in the layer is above this. */
  get maxTimestamp(): Timestamp {
    return this.#maxTimestamp;
  }

  /** The latest version of each table that the layer has one of. */
  get tableTimestamps(): ReadonlyMap<number, Timestamp> {
    return this.#tableTimestamps;
  }

  get applied(): ReadonlyMap<RangeId, number> {
    return this.#applied;
  }

  get state(): ReadonlyMap<RangeId, ReadonlyMap<string, Uint8Array | undefined>> {
    return this.#state;
  }

  /** Flushed: only what was written to keys is asked for from now on. */
  keepVersionsOnly(): void {
    this.#applied.clear();
    this.#state.clear();
    this.#intents.clear();
    this.#intentRuns.clear();
  }

  /** Changes of the `run` table. */
  get intentRuns(): Iterable<RunChange> {
    return this.#intentRuns.values();
  }

  /** Rows of the tables `lock` and `run` that a flush changes. */
  get intentCount(): number {
    return this.#intents.size + this.#intentRuns.size;
  }

  /** By key, in no particular order. Leaves out intents that were laid and removed within the layer. */
  get intents(): ReadonlyMap<string, IntentChange> {
    return this.#intents;
  }

  newest(key: string): OverlayVersion | undefined {
    return this.#versions.get(key) ?? this.#runs.find(key);
  }

  /** Walks upwards from the key on. */
  from(key: string): VersionCursor {
    const single = this.#versions.from(key);
    return this.#runs.count === 0 ? single : new MergedCursor(single, this.#runs.from(key), false);
  }

  /** Walks downwards from the last key below this one, or from the last of all. */
  before(key: string | undefined): VersionCursor {
    const single = new ReverseCursor(this.#versions.before(key));
    return this.#runs.count === 0 ? single : new MergedCursor(single, this.#runs.before(key), true);
  }

  /** The keys that are in no run, from this one on. */
  singles(start = ""): VersionCursor {
    return this.#versions.from(start);
  }

  runsWithin(start: string, end: string | undefined): Iterable<VersionRun> {
    return this.#runs.within(start, end);
  }

  hasRunsIn(start: string, end: string | undefined): boolean {
    return this.#runs.within(start, end).next().done !== true;
  }

  runs(): Iterable<VersionRun> {
    return this.#runs.all();
  }

  /** Adds writes [from, to) of the batch. */
  add(rangeId: RangeId, batch: WriteBatch, from: number, to: number): void {
    const shared = this.#begin(rangeId, batch);
    const bytesBefore = this.#bytes;
    for (let at = from; at < to; at++) {
      const write = batch.writes[at];
      assert(write !== undefined, "write batch has a hole");
      this.#addOne(shared, write);
    }
    const bytes = this.#bytes - bytesBefore;
    const isSmall = batch.writes.length <= pointWritesMax && bytes <= pointBatchBytesMax;
    if (isSmall) this.#pointBytes += bytes;
  }

  /** How many of the writes `addRun` would have to look at one by one, or of the versions between them. */
  crowdOf({ writes }: RunBatch): number {
    if (this.#runs.overlaps(writes)) return writes.count;
    const cursor = this.#versions.from(writes.first);
    let count = 0;
    while (count < writes.count && cursor.next() && cursor.key <= writes.last) count++;
    return count;
  }

  addRun(rangeId: RangeId, batch: RunBatch): void {
    const { writes } = batch;
    const shared = this.#begin(rangeId, batch);
    if (this.crowdOf(batch) === writes.count) {
      for (let at = 0; at < writes.count; at++) this.#addOne(shared, writes.at(at));
      return;
    }
    const tableId = tableIdOf(writes.keyAt(0));
    const isOfOne = tableId !== undefined && tableId === tableIdOf(writes.keyAt(writes.count - 1));
    for (let at = 0; at < (isOfOne ? 1 : writes.count); at++) {
      this.#noteTable(writes.keyAt(at), batch.timestamp);
    }
    const known: number[] = [];
    const cursor = this.#versions.from(writes.first);
    while (cursor.next() && cursor.key <= writes.last) {
      const index = writes.indexOf(cursor.key);
      if (index !== -1) known.push(index);
    }
    let from = 0;
    for (const index of known) {
      this.#runs.add(shared, writes.slice(from, index));
      this.#addOne(shared, writes.at(index));
      from = index + 1;
    }
    this.#runs.add(shared, writes.slice(from));
    this.#runBytes += writes.bytes;
  }

  #begin(rangeId: RangeId, { timestamp, tag }: WriteBatch | RunBatch): OverlayBatch {
    if (isBefore(this.#maxTimestamp, timestamp)) this.#maxTimestamp = timestamp;
    return { rangeId, timestamp, tag };
  }

  #noteTable(key: Uint8Array, timestamp: Timestamp): void {
    const tableId = tableIdOf(key);
    if (tableId === undefined) return;
    const latest = this.#tableTimestamps.get(tableId);
    if (latest === undefined || isBefore(latest, timestamp)) {
      this.#tableTimestamps.set(tableId, timestamp);
    }
  }

  #addOne(batch: OverlayBatch, { key, value }: KeyWrite): void {
    assert(key.length > 0 && key.length <= keyBytesMax, "a key of an impossible length is applied");
    this.#bytes += key.length + (value?.length ?? 0) + versionOverheadBytes;
    this.#noteTable(key, batch.timestamp);
    const name = keyString(key);
    this.#versions.update(name, (single) => {
      const older = single ?? this.#runs.take(name);
      assert(
        older === undefined || isBefore(older.batch.timestamp, batch.timestamp),
        "a version was applied out of the order of timestamps",
      );
      return { key, value, batch, older };
    });
  }

  /**
   * `before` is the key's present intent, from this layer or an older one. Returns what the layer keeps of
   * the change; undefined if the intent was laid and removed within the layer.
   */
  setIntent(
    name: string,
    change: { readonly key: Uint8Array; readonly intent: Intent | undefined },
    before: Intent | undefined,
  ): IntentChange | undefined {
    const { key, intent } = change;
    const hadOne = this.#intents.get(name)?.hadOne ?? before !== undefined;
    if (intent === undefined && !hadOne) {
      this.#intents.delete(name);
      return undefined;
    }
    this.#bytes += key.length + (intent?.value?.length ?? 0) + versionOverheadBytes;
    const kept = { key, intent, hadOne };
    this.#intents.set(name, kept);
    return kept;
  }

  setRun(change: RunChange): void {
    const before = this.#intentRuns.get(change.name);
    this.#intentRuns.set(change.name, change);
    this.#runBytes += bytesOf(change) - (before === undefined ? 0 : bytesOf(before));
  }

  setApplied(rangeId: RangeId, appliedIndex: number): void {
    this.#applied.set(rangeId, appliedIndex);
  }

  setState(rangeId: RangeId, writes: readonly RangeStateWrite[]): void {
    let state = this.#state.get(rangeId);
    if (state === undefined) {
      state = new Map();
      this.#state.set(rangeId, state);
    }
    for (const { name, value } of writes) state.set(name, value);
  }
}

function bytesOf({ run }: RunChange): number {
  return (run?.writes.bytes ?? 0) + versionOverheadBytes;
}

/** The newest version at or below the timestamp, from this one on. */
export function versionAt(
  newest: OverlayVersion | undefined,
  timestamp: Timestamp,
): OverlayVersion | undefined {
  let version = newest;
  while (version !== undefined && isBefore(timestamp, version.batch.timestamp)) {
    version = version.older;
  }
  return version;
}

/** A copy of the newer versions that goes on with the older ones. */
function stacked(newer: OverlayVersion, older: OverlayVersion): OverlayVersion {
  const versions = [newer];
  for (let next = newer.older; next !== undefined; next = next.older) versions.push(next);
  return versions.reduceRight(
    (below, { key, value, batch }) => ({ key, value, batch, older: below }),
    older,
  );
}

interface LayerPlace {
  readonly cursor: VersionCursor;
  /** Undefined past the last key. */
  key: string | undefined;
}

/** Walks the keys of several layers, given newest first, in either direction. */
export class OverlayMerge {
  readonly #places: readonly LayerPlace[];
  readonly #isReverse: boolean;
  readonly #bound: string | undefined;
  /** The key it is on; undefined at the end. */
  key: string | undefined;

  constructor(
    layers: readonly OverlayLayer[],
    span: { readonly start: string; readonly end: string | undefined; readonly reverse: boolean },
  ) {
    this.#isReverse = span.reverse;
    this.#bound = span.reverse ? span.start : span.end;
    this.#places = layers
      .filter((layer) => layer.keyCount > 0)
      .map((layer) => ({
        cursor: span.reverse ? layer.before(span.end) : layer.from(span.start),
        key: undefined,
      }));
    for (const place of this.#places) this.#step(place);
    this.#findKey();
  }

  /** Whether this key comes before the other in the direction of the walk. False past the end. */
  isBefore(other: string | undefined): boolean {
    if (this.key === undefined) return false;
    return other === undefined || (this.#isReverse ? this.key > other : this.key < other);
  }

  /** The newest version of the key it is on that is at or below the timestamp. */
  versionAt(timestamp: Timestamp): OverlayVersion | undefined {
    for (const place of this.#places) {
      if (place.key !== this.key) continue;
      const version = versionAt(place.cursor.value, timestamp);
      if (version !== undefined) return version;
    }
    return undefined;
  }

  /** The newest version of the key it is on, with those of all layers as its older ones. */
  allVersions(): OverlayVersion {
    let all: OverlayVersion | undefined;
    for (let at = this.#places.length - 1; at >= 0; at--) {
      const place = this.#places[at];
      if (place === undefined || place.key !== this.key) continue;
      all = all === undefined ? place.cursor.value : stacked(place.cursor.value, all);
    }
    assert(all !== undefined, "the walk is past its end");
    return all;
  }

  next(): void {
    const key = this.key;
    for (const place of this.#places) if (place.key === key) this.#step(place);
    this.#findKey();
  }

  #step(place: LayerPlace): void {
    place.key = place.cursor.next() ? place.cursor.key : undefined;
    if (place.key === undefined || this.#bound === undefined) return;
    if (this.#isReverse ? place.key < this.#bound : place.key >= this.#bound) {
      place.key = undefined;
    }
  }

  #findKey(): void {
    this.key = undefined;
    for (const { key } of this.#places) {
      if (key === undefined) continue;
      if (this.key === undefined || (this.#isReverse ? key > this.key : key < this.key)) {
        this.key = key;
      }
    }
  }
}
