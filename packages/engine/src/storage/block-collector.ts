// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and these loops see each row of a table
import { keyBytesMax } from "#base/keys.ts";
import type { BlockBuilder, BlockColumn, RowExtractor } from "./block-columns.ts";
import type { KeyRecorder } from "./block-keys.ts";
import type { PackReader } from "./pack.ts";
import { scanKeysMax, type Collector } from "./row-collector.ts";
import type { ScanResult } from "./store-reader.ts";
import {
  isNewestIntact,
  isNewestTombstone,
  newestHeaderBytes,
  newestValueEnd,
} from "./version-codec.ts";
import type { WriteRun } from "./write-run.ts";

/** The row that passes it is the last one of its block. */
export const blockBytesMax = 1024 * 1024;

/** A block of runs that are only counted may have so many times the rows of another. It has no columns that would grow with them. */
export const countedBlocksMax = 8;

/** A collector that also takes rows by the hundred, without an object for each. */
export interface BulkCollector extends Collector {
  copyPacked(pack: PackReader, from: number, to: number): number;
  /** Takes the writes [from, to), or as many as it has room for. */
  takeRun(writes: WriteRun, from: number, to: number): void;
}

/** The keys of runs are lent to builders from here, where there is a view of every length. */
const keyBytes = Buffer.allocUnsafeSlow(keyBytesMax);
const keyViews = Array.from<Buffer | undefined>({ length: keyBytesMax + 1 });

function lentKey(writes: WriteRun, index: number): Buffer {
  const { source } = writes;
  const start = writes.keyStart(index);
  const length = writes.keyLength(index);
  for (let at = 0; at < length; at++) keyBytes[at] = source[start + at]!;
  return (keyViews[length] ??= keyBytes.subarray(0, length));
}

/** Gives the rows of a scan to a builder, up to the limits of a block. */
export class BlockCollector implements BulkCollector {
  /** Undefined: no column is wanted, so rows are only counted. */
  readonly #builder: BlockBuilder | undefined;
  readonly #keys: KeyRecorder | undefined;
  readonly #rowsMax: number;
  readonly #keysMax: number;
  readonly #bytesMax: number;
  #bytes = 0;
  #keysSeen = 0;
  rowCount = 0;
  /** The keys of which it has not got the newest version in the backend. Undefined if there were runs. */
  otherKeys: Uint8Array[] | undefined = [];
  /** It has met a row that was written by itself. */
  hasSingles = false;
  newestHigh = 0;
  newestLow = 0;
  /** Set when the limit was reached. */
  lastKey: Uint8Array | undefined;
  uncertain: ScanResult["uncertain"];

  /** For the columns at these places of the extractor's names. Without a limit of rows there is no other. */
  constructor(
    extractor: RowExtractor,
    places: readonly number[],
    rowsMax: number,
    keys?: KeyRecorder,
  ) {
    this.#keys = keys;
    this.#builder = places.length === 0 ? undefined : extractor.begin(places);
    this.#rowsMax = rowsMax;
    this.#keysMax = rowsMax === Infinity ? Infinity : scanKeysMax;
    this.#bytesMax = rowsMax === Infinity ? Infinity : blockBytesMax;
  }

  get isDone(): boolean {
    return this.lastKey !== undefined || this.uncertain !== undefined;
  }

  finish(): readonly BlockColumn[] {
    return this.#builder?.finish() ?? [];
  }

  take(key: Uint8Array, value: Uint8Array | undefined): void {
    this.otherKeys?.push(key);
    if (value !== undefined) this.#add(key, value, 0, value.length);
    if (this.#isFull) this.lastKey = key;
  }

  takeRun(writes: WriteRun, from: number, to: number): void {
    this.otherKeys = undefined;
    const builder = this.#builder;
    if (builder === undefined) return this.#countRun(writes, from, to);
    for (let at = from; at < to; at++) {
      const start = writes.valueStart(at);
      if (start !== 0) {
        const length = writes.valueLength(at);
        builder.add(lentKey(writes, at), writes.source, start, start + length);
        this.rowCount++;
        this.#bytes += length;
      }
      if (!this.#isFull) continue;
      this.lastKey = Buffer.from(writes.keyAt(at));
      return;
    }
  }

  copy(key: Buffer, row: Buffer): boolean {
    if (!isNewestIntact(key, row)) return false;
    this.hasSingles = true;
    this.passOver(row.readUInt32BE(0), row.readUInt32BE(4));
    if (!isNewestTombstone(row)) this.#add(key, row, newestHeaderBytes, newestValueEnd(row));
    if (this.#isFull) this.lastKey = Buffer.from(key);
    return true;
  }

  copyPacked(pack: PackReader, from: number, to: number): number {
    this.passOver(pack.high, pack.low);
    const { source } = pack;
    for (let at = from; at < to; at++) {
      const key = pack.keyAt(at);
      if (!pack.hasIntactValue(at, key)) return at;
      this.#add(key, source, pack.valueStart(at), pack.valueEnd(at));
      if (!this.#isFull) continue;
      this.lastKey = Buffer.from(key);
      return at + 1;
    }
    return to;
  }

  stopAt(key: Uint8Array): void {
    this.lastKey ??= key;
  }

  passOver(high: number, low: number): void {
    if (high < this.newestHigh || (high === this.newestHigh && low <= this.newestLow)) return;
    this.newestHigh = high;
    this.newestLow = low;
  }

  #countRun(writes: WriteRun, from: number, to: number): void {
    const keysMax = Math.min(this.#keysMax, countedBlocksMax * this.#rowsMax);
    const end = Math.min(to, from + Math.max(1, keysMax - this.#keysSeen));
    this.rowCount += writes.countValues(from, end);
    this.#keysSeen += end - from;
    if (this.#keysSeen >= keysMax) this.lastKey = Buffer.from(writes.keyAt(end - 1));
  }

  #add(key: Uint8Array, bytes: Uint8Array, start: number, end: number): void {
    this.#keys?.add(key);
    this.#builder?.add(key, bytes, start, end);
    this.rowCount++;
    this.#bytes += end - start;
  }

  /** Called once for each key. */
  get #isFull(): boolean {
    return (
      ++this.#keysSeen >= this.#keysMax ||
      this.rowCount >= this.#rowsMax ||
      this.#bytes >= this.#bytesMax
    );
  }
}
