import { assert } from "#base/assert.ts";
import { compareBytes, isKeyAfter, keyString } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { tableIdOf, tableSpan } from "#base/keys.ts";
import type { Clock } from "#runtime/ports.ts";
import type { FlushedLayers } from "./flushed-layers.ts";
import type { OverlayLayer, OverlayVersion } from "./overlay.ts";
import type { StoredChange, StoreReader } from "./store-reader.ts";
import type { WrittenKeys } from "./written-keys.ts";

export interface Change {
  readonly key: Uint8Array;
  readonly timestamp: Timestamp;
}

export interface ChangesOptions {
  readonly clock: Clock;
  readonly reader: StoreReader;
  /** Layers that are not flushed yet, newest first. */
  readonly layers: () => readonly OverlayLayer[];
  readonly flushed: FlushedLayers;
}

/** Flushed keys that are looked at in one go. */
const sliceRows = 5_000;

/**
 * Finds changes since a given time, so that a transaction can check whether its reads are still valid. Most
 * answers come from memory, which has the versions of the last seconds.
 */
export class Changes {
  readonly #options: ChangesOptions;

  constructor(options: ChangesOptions) {
    this.#options = options;
  }

  /** Whether the key has a version above the timestamp. */
  hasNewer(key: Uint8Array, timestamp: Timestamp): boolean {
    let name: string | undefined;
    for (const layer of this.#options.layers()) {
      // If such a layer has the key, what lies below it is older still.
      if (!isBefore(timestamp, layer.maxTimestamp)) continue;
      name ??= keyString(key);
      const version = layer.newest(name);
      if (version !== undefined) return isBefore(timestamp, version.batch.timestamp);
    }
    // What was flushed is not above its timestamp.
    const { flushed } = this.#options;
    if (!isBefore(timestamp, flushed.timestamp)) return false;
    if (!isBefore(timestamp, flushed.timestampOf(tableIdOf(key)))) return false;
    return this.#options.reader.hasNewerStored(key, timestamp);
  }

  /**
   * Finds a key in the span with a version above the timestamp, and that version's time, to validate reads.
   * Searches recent writes, and the whole span only for old timestamps.
   */
  findNewer(span: Span, timestamp: Timestamp): Change | undefined {
    if (span.end !== undefined && isKeyAfter(span.end, span.start)) {
      if (!this.hasNewer(span.start, timestamp)) return undefined;
      const newest = this.#options.reader.newest(span.start);
      assert(newest !== undefined, "a newer version went away");
      return { key: span.start, timestamp: newest.timestamp };
    }
    const recent = this.#findNewerInLayers(span, timestamp);
    if (recent !== undefined || !this.#isLongPast(span, timestamp)) return recent;
    return this.#options.reader.findNewerStored(span, timestamp).change;
  }

  /** Like findNewer, but never slow: returns undefined if only `findNewerSlowly` can tell. */
  findNewerLately(
    span: Span,
    timestamp: Timestamp,
  ): { readonly change: Change | undefined } | undefined {
    const isPoint = span.end !== undefined && isKeyAfter(span.end, span.start);
    if (isPoint || !this.#isLongPast(span, timestamp))
      return { change: this.findNewer(span, timestamp) };
    const change = this.#findNewerInLayers(span, timestamp);
    return change === undefined ? undefined : { change };
  }

  /** True only if the span has no version above the timestamp. It gives up where memory cannot tell, or not by so many versions. */
  isQuiet(span: Span, timestamp: Timestamp, looksMax: number): boolean {
    if (this.#isLongPast(span, timestamp)) return false;
    let looks = 0;
    const endsLook = (written: Timestamp) => isBefore(timestamp, written) || ++looks > looksMax;
    return this.#findNewerInLayers(span, timestamp, endsLook) === undefined;
  }

  /**
   * Looks at all of the span's keys that are flushed, in slices that let other work run. Sees what was flushed when
   * it began, and perhaps what came later.
   */
  async findNewerSlowly(span: Span, timestamp: Timestamp): Promise<Change | undefined> {
    let left: Span | undefined = span;
    while (left !== undefined) {
      const { change, rest }: StoredChange = this.#options.reader.findNewerStored(
        left,
        timestamp,
        sliceRows,
      );
      if (change !== undefined) return change;
      left = rest;
      if (left !== undefined) await this.#options.clock.yield();
    }
    return undefined;
  }

  /** Adds the keys that have a version above the timestamp. For a recent one, memory has all of them. */
  listNewer(timestamp: Timestamp, written: WrittenKeys): void {
    const { layers, flushed, reader } = this.#options;
    const isLongPast = this.#isLongPast(written.nextSource(), timestamp);
    if (isLongPast) reader.listNewerStored(timestamp, written);
    for (const layer of isLongPast ? layers() : [...layers(), ...flushed.newestFirst]) {
      if (!isBefore(timestamp, layer.maxTimestamp)) continue;
      const part = written.nextSource();
      const end = part.end === undefined ? undefined : keyString(part.end);
      for (const cursor = layer.from(keyString(part.start)); cursor.next();) {
        if (end !== undefined && cursor.key >= end) break;
        const { key, batch }: OverlayVersion = cursor.value;
        if (!written.look(key, isBefore(timestamp, batch.timestamp))) break;
      }
    }
  }

  /** Whether the span may have flushed versions above it that no layer in memory has. */
  #isLongPast({ start, end }: Span, timestamp: Timestamp): boolean {
    const { flushed } = this.#options;
    if (!isBefore(timestamp, flushed.unseenTimestamp)) return false;
    const tableId = tableIdOf(start);
    const tableEnd = tableId === undefined ? undefined : tableSpan(tableId).end;
    const isOfOne = end !== undefined && tableEnd !== undefined && compareBytes(end, tableEnd) <= 0;
    return !isOfOne || isBefore(timestamp, flushed.timestampOf(tableId));
  }

  #findNewerInLayers(
    span: Span,
    timestamp: Timestamp,
    isSought = (written: Timestamp) => isBefore(timestamp, written),
  ): Change | undefined {
    const start = keyString(span.start);
    const end = span.end === undefined ? undefined : keyString(span.end);
    const { layers, flushed } = this.#options;
    for (const layer of [...layers(), ...flushed.newestFirst]) {
      if (!isBefore(timestamp, layer.maxTimestamp)) continue;
      for (const cursor = layer.singles(start); cursor.next();) {
        if (end !== undefined && cursor.key >= end) break;
        const { key, batch }: OverlayVersion = cursor.value;
        if (isSought(batch.timestamp)) return { key, timestamp: batch.timestamp };
      }
      // A run has one time for all its keys.
      for (const { batch, writes } of layer.runsWithin(start, end)) {
        if (isSought(batch.timestamp)) return { key: writes.keyAt(0), timestamp: batch.timestamp };
      }
    }
    return undefined;
  }
}
