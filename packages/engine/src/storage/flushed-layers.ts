import { laterTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";
import type { OverlayLayer } from "./overlay.ts";

/** Memory limit for these layers. */
const bytesMax = 8 * 2 ** 20;
/** Few snapshots are older; an idle node gives the memory back. */
const keptMsMax = 30_000;
/** Beyond so many, all tables count as written at the latest time of any. */
const tablesMax = 10_000;

interface FlushedLayer {
  readonly layer: OverlayLayer;
  /** By the monotonic clock. */
  readonly untilMs: number;
}

/** Recently flushed layers, kept in memory for a while to validate reads without the backend. */
export class FlushedLayers {
  readonly #clock: Clock;
  /** Newest first. */
  #kept: readonly FlushedLayer[] = [];
  #newestFirst: readonly OverlayLayer[] = [];
  #timestamp: Timestamp;
  #unseenTimestamp: Timestamp;
  /** The latest flushed version of each table that was written after `#otherTablesTimestamp`. */
  readonly #tableTimestamps = new Map<number, Timestamp>();
  #otherTablesTimestamp: Timestamp;
  #timer: Cancel | undefined;

  constructor(clock: Clock, timestamp: Timestamp) {
    this.#clock = clock;
    this.#timestamp = timestamp;
    this.#unseenTimestamp = timestamp;
    this.#otherTablesTimestamp = timestamp;
  }

  /** No flushed version is above this. */
  get timestamp(): Timestamp {
    return this.#timestamp;
  }

  /**
   * No version of the table is above this, except in layers that have not been added. On a node at work something is flushed
   * all the time, so this is what spares a long transaction from reading its keys again.
   */
  timestampOf(tableId: number | undefined): Timestamp {
    if (tableId === undefined) return this.#timestamp;
    return this.#tableTimestamps.get(tableId) ?? this.#otherTablesTimestamp;
  }

  /** Versions up to this are in the backend, or are about to be. */
  raise(timestamp: Timestamp): void {
    this.#timestamp = laterTimestamp(this.#timestamp, timestamp);
  }

  get newestFirst(): readonly OverlayLayer[] {
    return this.#newestFirst;
  }

  /** All flushed versions above this time are in these layers. */
  get unseenTimestamp(): Timestamp {
    return this.#unseenTimestamp;
  }

  add(layer: OverlayLayer): void {
    layer.keepVersionsOnly();
    this.#noteTables(layer);
    this.#keep([{ layer, untilMs: this.#clock.monotonicMs() + keptMsMax }, ...this.#kept]);
    this.#dropOld();
  }

  close(): void {
    this.#timer?.();
  }

  #noteTables(layer: OverlayLayer): void {
    for (const [tableId, timestamp] of layer.tableTimestamps) {
      this.#tableTimestamps.set(tableId, laterTimestamp(this.timestampOf(tableId), timestamp));
    }
    if (this.#tableTimestamps.size > tablesMax) this.#forgetTables();
  }

  #forgetTables(): void {
    this.#tableTimestamps.clear();
    this.#otherTablesTimestamp = this.#timestamp;
  }

  #dropOld(): void {
    const nowMs = this.#clock.monotonicMs();
    let bytes = 0;
    const count = this.#kept.findIndex(({ layer, untilMs }) => {
      bytes += layer.bytes;
      return bytes > bytesMax || untilMs <= nowMs;
    });
    if (count !== -1) {
      for (const { layer } of this.#kept.slice(count)) {
        this.#unseenTimestamp = laterTimestamp(this.#unseenTimestamp, layer.maxTimestamp);
      }
      this.#keep(this.#kept.slice(0, count));
    }
    const oldest = this.#kept.at(-1);
    if (oldest === undefined) return;
    this.#timer ??= this.#clock.after(Math.ceil(oldest.untilMs - nowMs), () => {
      this.#timer = undefined;
      this.#dropOld();
    });
  }

  /** Other versions have come into the backend, up to the timestamp. */
  forget(timestamp: Timestamp): void {
    this.raise(timestamp);
    this.#unseenTimestamp = this.#timestamp;
    this.#forgetTables();
    this.#keep([]);
  }

  #keep(kept: readonly FlushedLayer[]): void {
    this.#kept = kept;
    this.#newestFirst = kept.map(({ layer }) => layer);
  }
}
