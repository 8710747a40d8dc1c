import { compareBytes, equalBytes, keyAfter } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { Integrity } from "./integrity.ts";
import type { OrderedRange, OrderedReader } from "./ordered-store.ts";
import { damagedKey, tableRange } from "./snapshot-chunk.ts";
import {
  historyEnd,
  historyTimestamp,
  isHistoryTombstone,
  isNewestTombstone,
  readTimestamp,
  sumOfHistory,
  sumOfNewest,
  ungroupKey,
} from "./version-codec.ts";

/** A sum over the versions of a span, and how many they are. */
export interface SpanDigest {
  readonly sum: bigint;
  readonly versions: number;
}

interface Row {
  readonly key: Uint8Array;
  readonly timestamp: Timestamp;
  readonly isTombstone: boolean;
  readonly sum: number;
}

/** Read from each table in one go. */
const sliceBytes = 1024 * 1024;

/**
 * Sums up what a view holds of a span, as reads at the threshold and later can tell it: the same on every replica at one
 * applied index, whatever each has collected as garbage and in whichever format it has its rows.
 */
export class DigestWalk {
  readonly #reader: OrderedReader;
  readonly #integrity: Integrity;
  readonly #threshold: Timestamp;
  #newest: OrderedRange | undefined;
  #history: OrderedRange;
  /** Newest versions that are read and not summed up yet, the first key last. */
  #waiting: Row[] = [];
  /** What is left of the history that goes with them; undefined when the next ones are due. */
  #older: OrderedRange | undefined;
  /** The key that was begun last, and whether its further versions count. */
  #key: Uint8Array | undefined;
  #countsOlder = false;
  #a = 0;
  #b = 0;
  #versions = 0;

  constructor(reader: OrderedReader, integrity: Integrity, span: Span, threshold: Timestamp) {
    this.#reader = reader;
    this.#integrity = integrity;
    this.#threshold = threshold;
    this.#newest = tableRange("newest", span);
    this.#history = tableRange("history", span);
  }

  get digest(): SpanDigest {
    const sum = (BigInt(this.#a >>> 0) << 32n) | BigInt(this.#b >>> 0);
    return { sum, versions: this.#versions };
  }

  /**
   * Processes up to so many more rows of each table: a busy key has millions of versions. Returns their size in bytes, or
   * undefined at the end. Throws XX001 for a damaged row.
   */
  next(rowsMax: number): number | undefined {
    const newest = this.#older === undefined ? this.#newest : undefined;
    const bytes = newest === undefined ? 0 : this.#readNewest(newest, rowsMax);
    return this.#older === undefined ? undefined : bytes + this.#addHistory(this.#older, rowsMax);
  }

  /** Those that wait, up to this key or all. */
  #addNewest(upTo: Uint8Array | undefined): void {
    for (let row = this.#waiting.at(-1); row !== undefined; row = this.#waiting.at(-1)) {
      if (upTo !== undefined && compareBytes(row.key, upTo) > 0) return;
      this.#waiting.pop();
      this.#key = row.key;
      this.#countsOlder = this.#addVersion(row);
    }
  }

  /** Returns whether reads can see what is older. */
  #addVersion({ timestamp, isTombstone, sum }: Row): boolean {
    const isLast = !isBefore(this.#threshold, timestamp);
    if (!isLast || !isTombstone) this.#add(sum);
    return !isLast;
  }

  #add(sum: number): void {
    this.#versions++;
    this.#a = Math.imul(this.#a ^ sum, 0x9e3779b1);
    this.#a ^= this.#a >>> 15;
    this.#b = (Math.imul(this.#b, 0x85ebca77) + (sum ^ (sum >>> 13))) | 0;
  }

  #readNewest(range: OrderedRange, rowsMax: number): number {
    const rows: Row[] = [];
    let bytes = 0;
    let last: Uint8Array | undefined;
    this.#reader.scan("newest", range, (key, row) => {
      if (damagedKey("newest", key, row) !== undefined) this.#integrity.refuse(key);
      rows.push({
        key: Buffer.from(key),
        timestamp: readTimestamp(row),
        isTombstone: isNewestTombstone(row),
        sum: sumOfNewest(key, row),
      });
      bytes += key.length + row.length;
      if (rows.length >= rowsMax || bytes >= sliceBytes) last = Buffer.from(key);
      return last === undefined;
    });
    this.#waiting = rows.reverse();
    this.#newest = last === undefined ? undefined : { start: keyAfter(last), end: range.end };
    const { start, end } = this.#history;
    this.#older = { start, end: last === undefined ? end : historyEnd(last) };
    if (last !== undefined) this.#history = { start: historyEnd(last), end };
    return bytes;
  }

  #addHistory(range: OrderedRange, rowsMax: number): number {
    let count = 0;
    let bytes = 0;
    let rest: OrderedRange | undefined;
    this.#reader.scan("history", range, (stored, value) => {
      const damaged = damagedKey("history", stored, value);
      if (damaged !== undefined) this.#integrity.refuse(damaged);
      const key = ungroupKey(stored);
      const timestamp = historyTimestamp(stored);
      const sum = sumOfHistory(key, timestamp, value);
      const row = { key, timestamp, isTombstone: isHistoryTombstone(value), sum };
      this.#addNewest(key);
      // A history without its newest version is damage too, and makes another sum.
      if (this.#key === undefined || !equalBytes(key, this.#key)) this.#addVersion(row);
      else if (this.#countsOlder) this.#countsOlder = this.#addVersion(row);
      bytes += stored.length + value.length;
      if (++count < rowsMax && bytes < sliceBytes) return true;
      rest = { start: keyAfter(stored), end: range.end };
      return false;
    });
    this.#older = rest;
    if (rest === undefined) this.#addNewest(undefined);
    return bytes;
  }
}
