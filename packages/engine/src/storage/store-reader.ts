import { compareBytes, equalBytes, keyAfter, keyOf, keyString } from "#base/bytes.ts";
import { isBefore, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { keyBytesMax } from "#base/keys.ts";
import { DeletedRuns, isAbove, TombstoneWalk } from "./deleted-runs.ts";
import type { Integrity } from "./integrity.ts";
import { hasKeysIn, type KeptBlocks } from "./kept-blocks.ts";
import type { NearbyReader } from "./nearby-reader.ts";
import { intactVersion, OlderVersions } from "./older-versions.ts";
import { OverlayMerge, versionAt, type OverlayLayer, type OverlayVersion } from "./overlay.ts";
import type { VisitPacked } from "./packed-reader.ts";
import type { PackedStore } from "./packed-store.ts";
import { copyRow, type Collector } from "./row-collector.ts";
import { partOf, roomFor } from "./row-blocks.ts";
import type { Stretch } from "./stretches.ts";
import { runMayBeStored } from "./stored-keys.ts";
import {
  cutBound,
  decodeNewest,
  historyKey,
  isNewestIntact,
  isNewestTombstone,
  isRowAbove,
  lostRows,
  newestHeaderBytes,
  readTimestamp,
  timestampHigh,
  timestampLow,
  type StoredVersion,
} from "./version-codec.ts";
import type { TransactionTag } from "./write-batch.ts";
import type { WriteRun } from "./write-run.ts";
import type { WrittenKeys } from "./written-keys.ts";

/** A version of a key. */
export interface Version {
  readonly timestamp: Timestamp;
  readonly tag: TransactionTag;
  /** Undefined when the version is a tombstone. */
  readonly value: Uint8Array | undefined;
}

export interface PointRead {
  /** Undefined when there is no version at or below the timestamp, or it is a tombstone. */
  readonly value: Uint8Array | undefined;
  /** The newest version in (timestamp, uncertaintyLimit]; undefined when there is none. */
  readonly uncertain: Timestamp | undefined;
}

export interface ScanSnapshot {
  readonly span: Span;
  readonly timestamp: Timestamp;
  /** Versions in (timestamp, uncertaintyLimit] are reported. Absent: not looked for. */
  readonly uncertaintyLimit?: Timestamp | undefined;
  readonly reverse?: boolean | undefined;
}

export interface ScanRequest extends ScanSnapshot {
  /** Absent: no limit. */
  readonly rowsMax?: number | undefined;
  /** Soft: the row that passes it is the last one. Absent: no limit. */
  readonly bytesMax?: number | undefined;
}

export interface ScanRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

export interface ScanResult {
  /**
   * In key order, or against it when `reverse`. The caller may keep the bytes. Can be empty although
   * there is a rest: a scan also ends after many keys that have nothing to show.
   */
  readonly rows: readonly ScanRow[];
  /** The span for the next scan; undefined when everything was read. */
  readonly rest: Span | undefined;
  /** A key with a version in (timestamp, uncertaintyLimit]; the scan ends there. */
  readonly uncertain: { readonly key: Uint8Array; readonly timestamp: Timestamp } | undefined;
}

/** A key with a version above a timestamp, if there is one in what was looked at. */
export interface StoredChange {
  readonly change: { readonly key: Uint8Array; readonly timestamp: Timestamp } | undefined;
  readonly rest: Span | undefined;
}

/** What can be asked of single keys. */
export type KeyReads = Pick<StoreReader, "get" | "read" | "newest">;

/** For fewer keys a reader of their own is not worth it. */
const manyKeysMin = 32;
/** To load a pack takes as long as to look at so many rows. */
const looksPerPack = 8;
/** A scan ends after it has searched the history for so many keys, which takes some milliseconds. */
const olderVersionsMax = 2_048;

/**
 * Reads from the layers and the backend. The layers have the newest versions of a key, the backend the
 * others. So the first version from the top that is old enough is the right one.
 *
 * A row that does not match its checksum is reported, and ends the read with XX001. Its timestamp may be
 * wrong too, so it is unclear which version is the right one.
 */
export class StoreReader {
  readonly #backend: PackedStore;
  readonly #integrity: Integrity;
  readonly #blocks: KeptBlocks;
  readonly #deleted = new DeletedRuns();
  #layers: readonly OverlayLayer[] = [];
  #nearby: NearbyReader | undefined;

  constructor(backend: PackedStore, integrity: Integrity, blocks: KeptBlocks) {
    this.#backend = backend;
    this.#integrity = integrity;
    this.#blocks = blocks;
  }

  /** Newest first. */
  get layers(): readonly OverlayLayer[] {
    return this.#layers;
  }

  setLayers(layers: readonly OverlayLayer[]): void {
    const gone = this.#layers.filter((layer) => !layers.includes(layer));
    this.#layers = layers;
    for (const layer of gone) {
      this.#blocks.noteWritten(layer);
      this.#deleted.forgetWritten(layer);
    }
  }

  /** Other data has taken the place of a range's. */
  forget(): void {
    this.#blocks.clear();
    this.#deleted.clear();
  }

  /** A reader that is quicker for these keys, most so in their order. It knows no others, and is for this turn only. */
  forKeys(keys: readonly Uint8Array[]): KeyReads {
    let first = keys[0];
    if (first === undefined || keys.length < manyKeysMin) return this;
    let last = first;
    for (const key of keys) {
      if (compareBytes(key, last) > 0) last = key;
      else if (compareBytes(key, first) < 0) first = key;
    }
    const [start, end] = [keyString(first), keyString(keyAfter(last))];
    const reader = new StoreReader(this.#backend, this.#integrity, this.#blocks);
    reader.#layers = this.#layers.filter((layer) => hasKeysIn(layer, start, end));
    reader.#nearby = this.#backend.nearbyCached();
    return reader;
  }

  get(key: Uint8Array, timestamp: Timestamp): Uint8Array | undefined {
    const version = this.#overlayVersion(key, timestamp);
    if (version !== undefined) return version.value;
    const row = this.#row(key);
    if (row === undefined) return undefined;
    return isLater(row, timestamp)
      ? this.#storedAt(key, row, timestamp)?.value
      : this.#valueOf(key, row);
  }

  read(key: Uint8Array, timestamp: Timestamp, uncertaintyLimit: Timestamp): PointRead {
    const version = this.#overlayVersion(key, uncertaintyLimit);
    const row = version === undefined ? this.#row(key) : undefined;
    if (row !== undefined && !isLater(row, timestamp)) {
      return { value: this.#valueOf(key, row), uncertain: undefined };
    }
    const atLimit = version
      ? asVersion(version)
      : row && this.#storedAt(key, row, uncertaintyLimit);
    if (atLimit === undefined || !isBefore(timestamp, atLimit.timestamp)) {
      return { value: atLimit?.value, uncertain: undefined };
    }
    return { value: this.get(key, timestamp), uncertain: atLimit.timestamp };
  }

  newest(key: Uint8Array): Version | undefined {
    const name = keyString(key);
    for (const layer of this.#layers) {
      const version = layer.newest(name);
      if (version !== undefined) return asVersion(version);
    }
    const row = this.#stored(key);
    return row === undefined ? undefined : decodeNewest(row);
  }

  writtenBy(tag: TransactionTag, key: Uint8Array, after: Timestamp): Timestamp | undefined {
    const name = keyString(key);
    for (const layer of this.#layers) {
      for (let at = layer.newest(name); at !== undefined; at = at.older) {
        const { timestamp, tag: writer } = at.batch;
        if (!isBefore(after, timestamp)) return undefined;
        if (equalBytes(writer, tag)) return timestamp;
      }
    }
    const row = this.#stored(key);
    if (row === undefined) return undefined;
    const newest = decodeNewest(row);
    if (!isBefore(after, newest.timestamp)) return undefined;
    if (equalBytes(newest.tag, tag)) return newest.timestamp;
    const span = { start: historyKey(key, newest.timestamp), end: historyKey(key, after) };
    let found: Timestamp | undefined;
    this.#backend.scan("history", span, (stored, value) => {
      const version = intactVersion(key, { stored, value }, this.#integrity);
      if (equalBytes(version.tag, tag)) found = version.timestamp;
      return found === undefined;
    });
    return found;
  }

  hasNewerStored(key: Uint8Array, timestamp: Timestamp): boolean {
    const row = this.#stored(key);
    return row !== undefined && isLater(row, timestamp);
  }

  /** Among so many keys of the span at most; `rest` is what is left of it. */
  findNewerStored(span: Span, timestamp: Timestamp, keysMax = Infinity): StoredChange {
    const high = timestampHigh(timestamp);
    const low = timestampLow(timestamp);
    let change: StoredChange["change"];
    let rest: Span | undefined;
    let count = 0;
    this.#backend.scan("newest", cutSpan(span), (key, row) => {
      if (!isNewestIntact(key, row)) this.#integrity.refuse(key);
      if (isRowAbove(row, high, low)) {
        change = { key: Buffer.from(key), timestamp: readTimestamp(row) };
        return false;
      }
      if (++count < keysMax) return true;
      rest = { start: keyAfter(Buffer.from(key)), end: span.end };
      return false;
    });
    return { change, rest };
  }

  /** A pack has one time for all its rows, so an older one is passed in one step. */
  listNewerStored(timestamp: Timestamp, written: WrittenKeys): void {
    const after = { high: timestampHigh(timestamp), low: timestampLow(timestamp) };
    this.#backend.scanInBulk(
      cutSpan(written.nextSource()),
      (key, row) => {
        if (!isNewestIntact(key, row)) this.#integrity.refuse(key);
        return written.look(key, isRowAbove(row, after.high, after.low));
      },
      (pack, from, to) => {
        if (isAbove(pack, after)) return from;
        return written.look(pack.keyAt(to - 1), false, looksPerPack) ? to : undefined;
      },
    );
  }

  /** Whether any key of the span was ever written, as far as versions of it are left: tombstones count. */
  hasVersionsIn(span: Span): boolean {
    const end = span.end === undefined ? undefined : keyString(span.end);
    for (const layer of this.#layers) {
      const cursor = layer.from(keyString(span.start));
      if (cursor.next() && (end === undefined || cursor.key < end)) return true;
    }
    let isFound = false;
    this.#backend.scan("newest", cutSpan(span), () => {
      isFound = true;
      return false;
    });
    return isFound;
  }

  /** 0 for each write whose key surely has no version. */
  mayHaveVersions(writes: WriteRun): Uint8Array {
    const marks = runMayBeStored(this.#backend, writes);
    for (const layer of this.#layers) {
      let met = 0;
      for (const cursor = layer.from(writes.first); cursor.next() && cursor.key <= writes.last;) {
        if (++met > writes.count) return marks.fill(1);
        marks[writes.from(cursor.key)] = 1;
      }
    }
    return marks;
  }

  newestIn(span: Span): Timestamp {
    let newest = zeroTimestamp;
    const end = span.end === undefined ? undefined : keyString(span.end);
    for (const layer of this.#layers) {
      if (!isBefore(newest, layer.maxTimestamp)) continue;
      for (const cursor = layer.from(keyString(span.start)); cursor.next();) {
        if (end !== undefined && cursor.key >= end) break;
        newest = laterTimestamp(newest, cursor.value.batch.timestamp);
      }
    }
    this.#backend.scan("newest", cutSpan(span), (key, row) => {
      if (!isNewestIntact(key, row)) this.#integrity.refuse(key);
      newest = laterTimestamp(newest, readTimestamp(row));
      return true;
    });
    return newest;
  }

  /** Gives the collector the rows of the span until it is done. It may see to the newest layers itself, and name the others. */
  collect(request: ScanSnapshot, collector: Collector, layers = this.#layers): void {
    const { span, timestamp, uncertaintyLimit } = request;
    const reverse = request.reverse === true;
    const high = timestampHigh(timestamp);
    const low = timestampLow(timestamp);
    const overlay = new OverlayMerge(layers, {
      start: keyString(span.start),
      end: span.end === undefined ? undefined : keyString(span.end),
      reverse,
    });

    /** Takes the overlay's present key. Returns false if none of its versions is old enough. */
    const takeOverlay = (): boolean => {
      if (uncertaintyLimit !== undefined) {
        const newer = overlay.versionAt(uncertaintyLimit);
        if (newer !== undefined && isBefore(timestamp, newer.batch.timestamp)) {
          collector.uncertain = { key: newer.key, timestamp: newer.batch.timestamp };
          return true;
        }
      }
      const version = overlay.versionAt(timestamp);
      if (version === undefined) return false;
      collector.take(version.key, version.value);
      return true;
    };
    const takeOverlayBefore = (key: string | undefined): void => {
      while (!collector.isDone && overlay.isBefore(key)) {
        // A key that is too new counts toward the scan's limit: a layer may have a million of them.
        if (!takeOverlay()) collector.take(keyOf(overlay.key ?? ""), undefined);
        overlay.next();
      }
    };

    const walk = new TombstoneWalk(this.#deleted, { high, low }, reverse);
    let older: OlderVersions | undefined;
    let olderCount = 0;
    /** Where the scan goes on when it leaves out keys that were deleted. */
    let left: Span | undefined = cutSpan(span);
    const visit = (key: Buffer, row: Buffer): boolean => {
      // What the layers have under this key says nothing of the others.
      if (row === lostRows) this.#integrity.refuse(key);
      if (walk.isInRun && !isNewestTombstone(row)) walk.end(reverse ? keyAfter(key) : key);
      if (overlay.key !== undefined) {
        const name = keyString(key);
        takeOverlayBefore(name);
        if (collector.isDone) return false;
        if (overlay.key === name) {
          const isTaken = takeOverlay();
          overlay.next();
          if (isTaken) {
            if (walk.isInRun) walk.end(reverse ? keyAfter(key) : key);
            return !collector.isDone;
          }
        }
      }
      if (!isRowAbove(row, high, low)) {
        if (!collector.copy(key, row)) this.#integrity.refuse(key);
        if (!isNewestTombstone(row)) return !collector.isDone;
        const timestamp = { high: row.readUInt32BE(0), low: row.readUInt32BE(4) };
        const run = walk.pass(key, timestamp);
        if (collector.isDone) {
          walk.end(reverse ? key : keyAfter(key));
          return false;
        }
        if (run === undefined) return true;
        collector.passOver(run.newest.high, run.newest.low);
        left = restBehind(cutSpan(span), run, reverse);
        return false;
      }
      if (walk.isInRun) walk.end(reverse ? keyAfter(key) : key);
      if (!isNewestIntact(key, row)) this.#integrity.refuse(key);
      const kept = Buffer.from(key);
      older ??= this.#olderVersions();
      const version = storedAt(kept, row, uncertaintyLimit ?? timestamp, older);
      if (version !== undefined && isBefore(timestamp, version.timestamp)) {
        collector.uncertain = { key: kept, timestamp: version.timestamp };
        return false;
      }
      collector.take(kept, version?.value);
      if (++olderCount >= olderVersionsMax) collector.stopAt(kept);
      return !collector.isDone;
    };
    const visitPacked: VisitPacked = (pack, from, to) => {
      if (walk.isInRun || isAbove(pack, { high, low })) return from;
      const end = overlay.key === undefined ? to : Math.min(to, pack.from(keyOf(overlay.key)));
      if (end <= from) return from;
      const next = collector.copyPacked?.(pack, from, end) ?? from;
      return collector.isDone ? undefined : next;
    };
    const isBulk = !reverse && collector.copyPacked !== undefined;
    while (left !== undefined) {
      const part: Span = left;
      left = undefined;
      if (isBulk) this.#backend.scanInBulk(part, visit, visitPacked);
      else this.#backend.scan("newest", { start: part.start, end: part.end, reverse }, visit);
    }
    const bound = reverse ? span.start : span.end;
    if (!collector.isDone && walk.isInRun && bound !== undefined) walk.end(bound);
    takeOverlayBefore(undefined);
  }

  #valueOf(key: Uint8Array, row: Buffer): Uint8Array | undefined {
    if (!isNewestTombstone(row)) return copyValue(key, row) ?? this.#integrity.refuse(key);
    return isNewestIntact(key, row) ? undefined : this.#integrity.refuse(key);
  }

  #storedAt(key: Uint8Array, row: Buffer, timestamp: Timestamp): Version | undefined {
    if (!isNewestIntact(key, row)) this.#integrity.refuse(key);
    return storedAt(key, row, timestamp, this.#olderVersions());
  }

  #overlayVersion(key: Uint8Array, timestamp: Timestamp): OverlayVersion | undefined {
    let name: string | undefined;
    for (const layer of this.#layers) {
      // Where nobody writes, no read needs the name.
      if (layer.keyCount === 0) continue;
      name ??= keyString(key);
      const version = versionAt(layer.newest(name), timestamp);
      if (version !== undefined) return version;
    }
    return undefined;
  }

  /** The key's row of `newest`; no key longer than the longest is stored. */
  #row(key: Uint8Array): Buffer | undefined {
    if (key.length > keyBytesMax) return undefined;
    return this.#nearby === undefined ? this.#backend.cachedRow(key) : this.#nearby.get(key);
  }

  /** The same, with its checksum verified. */
  #stored(key: Uint8Array): Buffer | undefined {
    const row = this.#row(key);
    if (row !== undefined && !isNewestIntact(key, row)) this.#integrity.refuse(key);
    return row;
  }

  #olderVersions(): OlderVersions {
    return new OlderVersions(this.#backend.history, this.#integrity);
  }
}

/** The stored version at or below the timestamp, given the key's row of `newest`. */
function storedAt(
  key: Uint8Array,
  row: Buffer,
  timestamp: Timestamp,
  older: OlderVersions,
): StoredVersion | undefined {
  return isLater(row, timestamp) ? older.at(key, timestamp) : decodeNewest(row);
}

function isLater(row: Buffer, timestamp: Timestamp): boolean {
  return isRowAbove(row, timestampHigh(timestamp), timestampLow(timestamp));
}

function copyValue(key: Uint8Array, row: Buffer): Uint8Array | undefined {
  const room = roomFor(row.length);
  const { start } = room;
  const end = copyRow(key, row, room, start);
  return end === undefined ? undefined : partOf(room, start + newestHeaderBytes, end);
}

/** What is left of the span behind a run; undefined: nothing. */
function restBehind({ start, end }: Span, run: Stretch, reverse: boolean): Span | undefined {
  const bound = Buffer.from(reverse ? run.start : run.end, "latin1");
  const rest = reverse ? { start, end: bound } : { start: bound, end };
  return rest.end === undefined || compareBytes(rest.start, rest.end) < 0 ? rest : undefined;
}

function cutSpan(span: Span): Span {
  const { start, end } = span;
  return { start: cutBound(start), end: end === undefined ? undefined : cutBound(end) };
}

function asVersion(version: OverlayVersion): Version {
  const { timestamp, tag } = version.batch;
  return { timestamp, tag, value: version.value };
}
