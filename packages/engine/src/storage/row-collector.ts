import { keyAfter } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import type { BulkCollector } from "./block-collector.ts";
import { copySlackBytes, type PackReader } from "./pack.ts";
import { partOf, roomFor, type Block } from "./row-blocks.ts";
import type { ScanRequest, ScanResult, ScanRow } from "./store-reader.ts";
import {
  copyIntactValue,
  isNewestIntact,
  isNewestTombstone,
  newestHeaderBytes,
  newestValueEnd,
} from "./version-codec.ts";
import type { WriteRun } from "./write-run.ts";

/** A scan ends after this many keys, whether or not they had anything to show. */
export const scanKeysMax = 16_384;

/** Takes what a scan finds, key by key. */
export interface Collector {
  /** It has enough, or has met an uncertain version. */
  readonly isDone: boolean;
  uncertain: ScanResult["uncertain"];
  /** Adds a row that owns its bytes. An absent value is a deleted key. */
  take(key: Uint8Array, value: Uint8Array | undefined): void;
  /**
   * Like `take`, for a row of `newest`, whose bytes the next read overwrites. Returns false if the row is
   * damaged.
   */
  copy(key: Buffer, row: Buffer): boolean;
  /**
   * Like `copy`, for the rows [from, to) of a pack, in a forward scan. Returns how far it got: it stops when it is done, and
   * before a row that it leaves to `copy`.
   */
  copyPacked?(pack: PackReader, from: number, to: number): number;
  /** It is done behind this key, which it has just been given. */
  stopAt(key: Uint8Array): void;
  /** Tombstones up to this time are left out. */
  passOver(high: number, low: number): void;
}

/** Returns the end of the row's value in the block; undefined if the row is damaged. */
export function copyRow(key: Uint8Array, row: Buffer, { bytes, view }: Block, to: number) {
  const end = copyIntactValue(key, row, view, to);
  if (end !== undefined || !isNewestIntact(key, row)) return end;
  bytes.set(row, to);
  return to + newestValueEnd(row);
}

/** Gathers the rows of one scan up to its limits. */
export class RowCollector implements BulkCollector {
  readonly #span: Span;
  readonly #isReverse: boolean;
  readonly #rowsMax: number;
  readonly #bytesMax: number;
  readonly #rows: ScanRow[] = [];
  #bytes = 0;
  #keysSeen = 0;
  #headCount: number | undefined;
  #lastKey: Uint8Array | undefined;
  uncertain: ScanResult["uncertain"];

  constructor(request: ScanRequest) {
    this.#span = request.span;
    this.#isReverse = request.reverse === true;
    this.#rowsMax = request.rowsMax ?? Infinity;
    this.#bytesMax = request.bytesMax ?? Infinity;
  }

  get isDone(): boolean {
    return this.#lastKey !== undefined || this.uncertain !== undefined;
  }

  /** The deleted keys that it has met before its first row. */
  get headCount(): number {
    return this.#headCount ?? this.#keysSeen;
  }

  /** Adds a row that owns its bytes. An absent value is a deleted key. */
  take(key: Uint8Array, value: Uint8Array | undefined): void {
    this.#keysSeen++;
    if (value !== undefined) {
      this.#headCount ??= this.#keysSeen - 1;
      this.#rows.push({ key, value });
      this.#bytes += key.length + value.length;
    }
    if (
      this.#rows.length >= this.#rowsMax ||
      this.#bytes >= this.#bytesMax ||
      this.#keysSeen >= scanKeysMax
    ) {
      this.#lastKey = key;
    }
  }

  /**
   * Like `take`, for a row of `newest`, whose bytes the next read overwrites. Returns false if the row is
   * damaged.
   */
  copy(key: Buffer, row: Buffer): boolean {
    if (isNewestTombstone(row)) {
      this.#keysSeen++;
      if (this.#keysSeen >= scanKeysMax) this.#lastKey = Buffer.from(key);
      return isNewestIntact(key, row);
    }
    const room = roomFor(key.length + row.length);
    const { bytes, start } = room;
    const from = start + key.length;
    for (let at = 0; at < key.length; at++) bytes[start + at] = key[at] ?? 0;
    const end = copyRow(key, row, room, from);
    if (end === undefined) return false;
    this.take(partOf(room, start, from), partOf(room, from + newestHeaderBytes, end));
    return true;
  }

  copyPacked(pack: PackReader, from: number, to: number): number {
    for (let at = from; at < to; at++) {
      const key = pack.keyAt(at);
      if (!pack.hasIntactValue(at, key)) return at;
      const length = key.length + pack.valueEnd(at) - pack.valueStart(at);
      const room = roomFor(length + copySlackBytes);
      const { start } = room;
      const keyEnd = start + key.length;
      pack.copyTo(at, room.view, start);
      this.take(partOf(room, start, keyEnd), partOf(room, keyEnd, start + length));
      if (this.isDone) return at + 1;
    }
    return to;
  }

  takeRun(writes: WriteRun, from: number, to: number): void {
    for (let at = from; at < to && !this.isDone; at++) {
      const value = writes.valueAt(at);
      if (value !== undefined || this.#keysSeen + 1 >= scanKeysMax)
        this.take(writes.keyAt(at), value);
      else this.#keysSeen++;
    }
  }

  stopAt(key: Uint8Array): void {
    this.#lastKey ??= key;
  }

  passOver(): void {}

  /** `stoppedAt`: where a forward scan has ended before the end of its span. */
  finish(stoppedAt?: Uint8Array): ScanResult {
    const rest = this.#rest() ?? (stoppedAt && { start: stoppedAt, end: this.#span.end });
    return { rows: this.#rows, rest, uncertain: this.uncertain };
  }

  #rest(): Span | undefined {
    if (this.uncertain !== undefined) return this.#span;
    if (this.#lastKey === undefined) return undefined;
    return this.#isReverse
      ? { start: this.#span.start, end: this.#lastKey }
      : { start: keyAfter(this.#lastKey), end: this.#span.end };
  }
}
