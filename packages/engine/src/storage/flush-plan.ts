import { assert } from "#base/assert.ts";
import { isBefore, logicalMax, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import type { HistoryPackChange } from "./history-level.ts";
import type { Integrity } from "./integrity.ts";
import type { NearbyReader } from "./nearby-reader.ts";
import type { OverlayBatch, OverlayVersion } from "./overlay.ts";
import { findReplacements, type ReplacedPack } from "./pack-replacement.ts";
import { packableCount, PackWriter, type StoredPack } from "./pack.ts";
import type { PackedBatch, PackedStore } from "./packed-store.ts";
import type { RangeStatistics } from "./range-records.ts";
import { runMayBeStored } from "./stored-keys.ts";
import type { Stretch } from "./stretches.ts";
import { versionOf, type VersionRun } from "./version-runs.ts";
import {
  encodeHistory,
  encodeNewest,
  historyEnd,
  historyKey,
  historyTimestamp,
  isNewestIntact,
  isNewestTombstone,
  newestValueBytes,
  readTimestamp,
  timestampBytes,
  withNewestChecksum,
  type StoredVersion,
} from "./version-codec.ts";
import type { WriteRun } from "./write-run.ts";

interface Row {
  readonly table: "newest" | "history";
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** To write a pack takes as long as to write so many rows. */
const rowsPerPack = 8;
/** The size of a layer says nothing of the rows that it replaces: a few deletions may move gigabytes to the history. */
const movedBytesMax = 4 * 2 ** 20;

/**
 * Computes the rows to write when a layer is flushed. The newest version of a key replaces the stored one,
 * which moves to the history with the layer's other versions. Also counts the changes to the ranges' live
 * keys.
 */
export class FlushPlan {
  readonly #reader: PackedStore;
  readonly #rows: Row[] = [];
  readonly #packs: StoredPack[] = [];
  readonly #retired: Stretch[] = [];
  readonly #historyPacks: HistoryPackChange[] = [];
  readonly #packWriter = new PackWriter();
  readonly #changes = new Map<RangeId, { liveKeys: number; liveBytes: number }>();
  #movedBytes = 0;

  readonly #stored: NearbyReader;
  readonly #integrity: Integrity;
  readonly #isReplaying: (rangeId: RangeId) => boolean;

  /** While a range replays its log, its writes may already be in the backend. */
  constructor(
    reader: PackedStore,
    integrity: Integrity,
    isReplaying: (rangeId: RangeId) => boolean,
  ) {
    this.#reader = reader;
    this.#stored = reader.nearby();
    this.#integrity = integrity;
    this.#isReplaying = isReplaying;
  }

  /** Whether it is to be written before more is added. */
  isFull(rowsMax: number): boolean {
    const rowCount =
      this.#rows.length + (this.#packs.length + this.#historyPacks.length) * rowsPerPack;
    return rowCount >= rowsMax || this.#movedBytes >= movedBytesMax;
  }

  /** Adds this key's versions, given the newest, and its row if that took long to make. Keys come in their order. */
  add(newest: OverlayVersion, row?: Buffer): void {
    const { key, batch } = newest;
    const stored = this.#stored.get(key);
    if (stored === undefined) {
      this.#addVersions(newest, undefined, row);
      return;
    }
    // Its timestamp may be what is damaged. Moved to the history under that, it would hide from readers.
    if (!isNewestIntact(key, stored)) {
      this.#replaceDamaged(newest, stored, row);
      return;
    }
    const timestamp = readTimestamp(stored);
    // After a split, the later versions are of a range that has nothing to replay.
    const oldest = oldestOf(newest).batch;
    if (!isBefore(timestamp, oldest.timestamp)) {
      assert(
        this.#isReplaying(oldest.rangeId),
        "a version was applied that is not newer than the stored one",
      );
      if (!isBefore(timestamp, batch.timestamp)) return;
    }
    this.#moveToHistory(key, stored, timestamp, batch.rangeId);
    this.#addVersions(newest, timestamp, row);
  }

  /** Key and row are only lent. */
  #moveToHistory(key: Uint8Array, stored: Buffer, timestamp: Timestamp, rangeId: RangeId): void {
    if (!isNewestTombstone(stored)) {
      const change = this.#changeOf(rangeId);
      change.liveKeys--;
      change.liveBytes -= key.length + newestValueBytes(stored);
    }
    const summed = this.#integrity.format > 1 ? withNewestChecksum(key, stored) : undefined;
    const value = Buffer.from((summed ?? stored).subarray(timestampBytes));
    this.#movedBytes += value.length;
    this.#rows.push({ table: "history", key: historyKey(key, timestamp), value });
  }

  /** Adds the versions of a run, wherever its keys lie. Returns how many: it may be full before the last. */
  addRun(run: VersionRun): number {
    const { batch, writes } = run;
    let at = 0;
    for (const { from, to, packs } of findReplacements(this.#reader, run)) {
      at += this.#addAmongStored(batch, writes.slice(at, from));
      if (at < from) return at;
      for (const pack of packs) this.#retire(pack, batch);
      this.#addInFreeSpan(run, from, to);
      at = to;
    }
    return at + this.#addAmongStored(batch, writes.slice(at));
  }

  /** Moves all rows of a pack to the history. */
  #retire({ place, live }: ReplacedPack, { rangeId, timestamp: replacedAt }: OverlayBatch): void {
    const whole = this.#reader.retirement(place, replacedAt);
    this.#retired.push(place);
    if (whole !== undefined) {
      this.#historyPacks.push(whole);
      const change = this.#changeOf(rangeId);
      change.liveKeys -= live.keys;
      change.liveBytes -= live.bytes;
      return;
    }
    const pack = this.#reader.packAt(place);
    assert(pack !== undefined, "a pack that was intact is not");
    const timestamp = readTimestamp(pack.rowAt(0));
    for (let index = 0; index < pack.count; index++) {
      this.#moveToHistory(pack.keyAt(index), pack.rowAt(index), timestamp, rangeId);
    }
  }

  /** The writes [from, to), between which nothing stays stored. */
  #addInFreeSpan(run: VersionRun, from: number, to: number): void {
    for (let at = from; at < to;) {
      const count = this.#packCount(run.writes, at, to);
      if (count < this.#reader.packRowsMin) {
        this.#addVersions(versionOf(run, at++), undefined, undefined);
        continue;
      }
      this.#addPack(run, at, at + count);
      at += count;
    }
  }

  #addAmongStored(batch: OverlayBatch, writes: WriteRun | undefined): number {
    if (writes === undefined) return 0;
    const run = { batch, writes };
    const marks = runMayBeStored(this.#reader, run.writes);
    for (let from = 0; from < marks.length; from++) {
      const marked = marks.indexOf(1, from);
      this.#addNew(run, from, marked === -1 ? marks.length : marked);
      if (marked === -1) break;
      this.add(versionOf(run, marked));
      if (this.#movedBytes >= movedBytesMax) return marked + 1;
      from = marked;
    }
    return writes.count;
  }

  /** The writes [from, to), of whose keys none is stored. They go into packs wherever no other pack lies. */
  #addNew(run: VersionRun, from: number, to: number): void {
    const { writes } = run;
    const { packRowsMin } = this.#reader;
    for (let at = from; at < to;) {
      const other = to - at < packRowsMin ? undefined : this.#reader.packFrom(writes.keyAt(at));
      const freeEnd = other === undefined ? to : Math.min(to, writes.from(other.start));
      const count = freeEnd - at < packRowsMin ? 0 : this.#packCount(writes, at, freeEnd);
      if (count >= packRowsMin) {
        this.#addPack(run, at, at + count);
        at += count;
        continue;
      }
      const isBlocked = other !== undefined && freeEnd - at < packRowsMin;
      const end = isBlocked ? writes.from(other.end) : at + packRowsMin;
      for (; at < Math.min(to, end); at++) {
        this.#addVersions(versionOf(run, at), undefined, undefined);
      }
    }
  }

  /** As many as fit, unless that leaves too few for another pack. */
  #packCount(writes: WriteRun, from: number, to: number): number {
    const { packRowsMin } = this.#reader;
    const count = packableCount(writes, from, to);
    const left = to - from - count;
    return left > 0 && left < packRowsMin && count >= 2 * packRowsMin ? count - packRowsMin : count;
  }

  #addPack({ batch, writes }: VersionRun, from: number, to: number): void {
    this.#packs.push(this.#packWriter.write(batch, writes, from, to));
    const change = this.#changeOf(batch.rangeId);
    for (let at = from; at < to; at++) {
      if (writes.valueStart(at) === 0) continue;
      change.liveKeys++;
      change.liveBytes += writes.keyLength(at) + writes.valueLength(at);
    }
  }

  put(batch: PackedBatch): void {
    for (const { table, key, value } of this.#rows) batch.put(table, key, value);
    for (const place of this.#retired) batch.removePack(place);
    for (const change of this.#historyPacks) batch.changeHistoryPack(change);
    for (const pack of this.#packs) batch.putPack(pack);
  }

  changesStatisticsOf(rangeId: RangeId): boolean {
    return this.#changes.has(rangeId);
  }

  statistics(rangeId: RangeId, before: RangeStatistics): RangeStatistics {
    const change = this.#changes.get(rangeId);
    if (change === undefined) return before;
    // After a split the figures before are an estimate until the range is counted.
    return {
      liveKeys: Math.max(0, before.liveKeys + change.liveKeys),
      liveBytes: Math.max(0, before.liveBytes + change.liveBytes),
      ...(before.isGuess !== undefined && { isGuess: before.isGuess }),
    };
  }

  /**
   * The stored row is damaged, so its timestamp says nothing. It goes directly above the versions that are older than
   * it, so that whoever may need it notices the damage.
   */
  #replaceDamaged(newest: OverlayVersion, stored: Buffer, row: Buffer | undefined): void {
    const { key } = newest;
    // The reader lends the row only until the next read.
    const value = Buffer.from(stored.subarray(timestampBytes));
    this.#integrity.report(key);
    let older = zeroTimestamp;
    const span = { start: historyKey(key, newest.batch.timestamp), end: historyEnd(key) };
    this.#reader.scan("history", span, (found) => {
      older = historyTimestamp(found);
      return false;
    });
    this.#rows.push({ table: "history", key: historyKey(key, nextTimestamp(older)), value });
    this.#addVersions(newest, undefined, row);
  }

  /** The newest version, and those older ones that are above what is stored. */
  #addVersions(
    newest: OverlayVersion,
    stored: Timestamp | undefined,
    newestRow: Buffer | undefined,
  ): void {
    const { key, value } = newest;
    for (let older = newest.older; older !== undefined; older = older.older) {
      const version = storedVersion(older);
      if (stored !== undefined && !isBefore(stored, version.timestamp)) break;
      const historic = historyKey(key, version.timestamp);
      const row = encodeHistory(key, version, this.#integrity.format);
      this.#rows.push({ table: "history", key: historic, value: row });
    }
    if (value !== undefined) {
      const change = this.#changeOf(newest.batch.rangeId);
      change.liveKeys++;
      change.liveBytes += key.length + value.length;
    }
    const row = newestRow ?? encodeNewest(key, storedVersion(newest), this.#integrity.format);
    this.#rows.push({ table: "newest", key, value: row });
  }

  #changeOf(rangeId: RangeId): { liveKeys: number; liveBytes: number } {
    let change = this.#changes.get(rangeId);
    if (change === undefined) {
      change = { liveKeys: 0, liveBytes: 0 };
      this.#changes.set(rangeId, change);
    }
    return change;
  }
}

function nextTimestamp({ wallMs, logical }: Timestamp): Timestamp {
  return logical < logicalMax
    ? { wallMs, logical: logical + 1 }
    : { wallMs: wallMs + 1, logical: 0 };
}

function oldestOf(newest: OverlayVersion): OverlayVersion {
  let oldest = newest;
  while (oldest.older !== undefined) oldest = oldest.older;
  return oldest;
}

function storedVersion(version: OverlayVersion): StoredVersion {
  const { timestamp, tag } = version.batch;
  return { timestamp, tag, value: version.value };
}
