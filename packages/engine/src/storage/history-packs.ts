import { assert } from "#base/assert.ts";
import { compareBytes, keyOf, keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import { isAbove } from "./deleted-runs.ts";
import { HistoryLevel, timesByte, type HistoryPackChange } from "./history-level.ts";
import type { OrderedRange, OrderedReader } from "./ordered-store.ts";
import type { PackReader } from "./pack.ts";
import type { Stretch } from "./stretches.ts";
import {
  groupKey,
  historyKey,
  lostRows,
  readTimestamp,
  timestampBytes,
  timestampHigh,
  timestampLow,
  ungroupKey,
} from "./version-codec.ts";

/** Each read of the history looks into all levels. Keys that are replaced more often than this go there one by one. */
const levelsMax = 8;

export type VisitHistory = (key: Buffer, value: Buffer, isPacked?: boolean) => boolean;

/**
 * Reads `history` as one table, whether its rows lie by themselves or in packs that were replaced as a whole.
 *
 * - No version is there twice.
 * - Each row of a pack has a later version with the pack's `replacedAt`, or had one that is garbage.
 * - A scan meets `lostRows` once for each damaged pack, before any other version of the first key that may be lost.
 */
export class HistoryPacks {
  readonly #tables: OrderedReader;
  /** Up to the highest that has had a pack. */
  readonly #levels: HistoryLevel[] = [];

  constructor(tables: OrderedReader) {
    this.#tables = tables;
    const packs = { start: Uint8Array.of(0), end: Uint8Array.of(timesByte), reverse: true };
    tables.scan("replaced", packs, ([highest = 0]) => {
      this.#level(Math.min(highest, levelsMax - 1));
      return false;
    });
  }

  get levels(): readonly HistoryLevel[] {
    return this.#levels;
  }

  /** The lowest one without a pack in the span; undefined if there is none. */
  freeLevel({ start, end }: Stretch): number | undefined {
    const free = this.#levels.find(({ directory }) => (directory.from(start)?.start ?? end) >= end);
    const level = free?.number ?? this.#levels.length;
    return level < levelsMax ? level : undefined;
  }

  /** A write is about to make these changes. Call the result when it is over. */
  changing(changes: readonly HistoryPackChange[]): () => void {
    const levels = [...new Set(changes.map(({ level }) => level))].map((one) => this.#level(one));
    for (const { number, directory } of levels) {
      directory.changing(changes.filter(({ level }) => level === number).map(({ end }) => end));
    }
    return () => {
      for (const { directory } of levels) directory.settled();
    };
  }

  #level(number: number): HistoryLevel {
    for (;;) {
      const level = this.#levels[number];
      if (level !== undefined) return level;
      this.#levels.push(new HistoryLevel(this.#tables, this.#levels.length));
    }
  }

  /**
   * The latest version of the key at or below the timestamp that a pack has, as a lent row of `newest`. It is `lostRows` if one
   * may be lost.
   */
  packedRow(key: Uint8Array, timestamp: Timestamp): Buffer | undefined {
    if (this.#levels.length === 0) return undefined;
    const name = keyString(key);
    const limit = { high: timestampHigh(timestamp), low: timestampLow(timestamp) };
    let latest: PackReader | undefined;
    let latestIndex = -1;
    for (const level of this.#levels) {
      const place = level.directory.from(name);
      if (place === undefined || name < place.start) continue;
      const pack = level.packAt(place);
      if (pack === undefined) return lostRows;
      if (isAbove(pack, limit) || (latest !== undefined && isAbove(latest, pack))) continue;
      const index = pack.indexOf(key);
      if (index === -1) continue;
      latest = pack;
      latestIndex = index;
    }
    return latest?.rowAt(latestIndex);
  }

  scanSingles(range: OrderedRange, visit: VisitHistory): void {
    this.#tables.scan("history", range, visit);
  }

  /** The visitor must not read the history. */
  scan(range: OrderedRange, visit: VisitHistory): void {
    const cursors = this.#cursorsIn(range);
    if (cursors.length === 0) return this.scanSingles(range, visit);
    const visitPackedBefore = (bound: Buffer | undefined): boolean => {
      for (;;) {
        let next: LevelCursor | undefined;
        let least = bound;
        for (const cursor of cursors) {
          if (cursor.key === undefined) continue;
          if (least !== undefined && compareBytes(cursor.key, least) >= 0) continue;
          [next, least] = [cursor, cursor.key];
        }
        if (next?.key === undefined) return true;
        if (!visit(next.key, next.value, true)) return false;
        next.advance();
      }
    };
    let goesOn = true;
    this.scanSingles(range, (lentKey, lentValue) => {
      const [key, value] = [Buffer.from(lentKey), Buffer.from(lentValue)];
      return (goesOn = visitPackedBefore(key) && visit(key, value));
    });
    if (goesOn) visitPackedBefore(undefined);
  }

  #cursorsIn(range: OrderedRange): readonly LevelCursor[] {
    if (this.#levels.length === 0) return [];
    assert(range.reverse !== true, "the history is read backwards");
    const nameIn = (bound: Uint8Array) => keyString(ungroupKey(Buffer.from(bound)));
    const first = range.start.length === 0 ? "" : nameIn(range.start);
    const last = range.end === undefined ? undefined : nameIn(range.end);
    const named = { start: range.start, end: range.end, first, last };
    return this.#levels
      .map((level) => new LevelCursor(level, named))
      .filter(({ key }) => key !== undefined);
  }
}

/** A range of `history`, and the names of the first and the last key that may have versions in it. */
interface NamedRange extends OrderedRange {
  readonly first: string;
  readonly last: string | undefined;
}

/** Walks the rows that one level has in a range, as `history` would have them. */
class LevelCursor {
  /** Undefined after the last row. */
  key: Buffer | undefined;
  /** Lent until the cursor moves. */
  value: Buffer = lostRows;
  readonly #level: HistoryLevel;
  readonly #range: NamedRange;
  /** Where the next pack is looked for. */
  #from: string;
  #pack: PackReader | undefined;
  #at = 0;

  constructor(level: HistoryLevel, range: NamedRange) {
    this.#level = level;
    this.#range = range;
    this.#from = range.first;
    this.advance();
  }

  advance(): void {
    const { end } = this.#range;
    const key = this.#next();
    this.key =
      key !== undefined && (end === undefined || compareBytes(key, end) < 0) ? key : undefined;
  }

  #next(): Buffer | undefined {
    const { start, first, last } = this.#range;
    for (;;) {
      for (const pack = this.#pack; pack !== undefined && this.#at < pack.count;) {
        const row = pack.rowAt(this.#at);
        const key = historyKey(pack.keyAt(this.#at++), readTimestamp(row));
        this.value = row.subarray(timestampBytes);
        if (compareBytes(key, start) >= 0) return key;
      }
      if (last !== undefined && this.#from > last) return undefined;
      const place = this.#level.directory.from(this.#from);
      if (place === undefined || (last !== undefined && place.start > last)) return undefined;
      this.#from = place.end;
      this.#pack = this.#level.packAt(place);
      if (this.#pack === undefined)
        return this.#lostFrom(place.start < first ? first : place.start);
      this.#at = this.#pack.from(keyOf(first));
    }
  }

  #lostFrom(name: string): Buffer {
    this.value = lostRows;
    const newest = groupKey(keyOf(name), timestampBytes);
    const { start } = this.#range;
    return compareBytes(newest, start) < 0 ? Buffer.from(start) : newest;
  }
}
