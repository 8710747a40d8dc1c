import { assert } from "#base/assert.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import type { Clock } from "#runtime/ports.ts";
import type { BlockColumn, RowExtractor } from "./block-columns.ts";
import type { BlockKeys } from "./block-keys.ts";
import type { TimestampHalves } from "./deleted-runs.ts";
import type { TransactionId } from "./intent.ts";
import type { OverlayLayer } from "./overlay.ts";
import { overlapping, writtenStretches, type Stretch } from "./stretches.ts";

/** With what it takes to make more of it. */
export interface KeptColumn {
  readonly column: BlockColumn;
  readonly extractor: RowExtractor;
  readonly place: number;
}

/** What the rows of a stretch of keys were found to be. */
export interface KeptBlock extends Stretch {
  readonly endKey: Uint8Array;
  /** The latest time in it, tombstones included: readers from there on see these rows. */
  readonly newest: TimestampHalves;
  /** Committed transactions whose intents in the block count as versions. */
  readonly intentsOf: readonly TransactionId[];
  readonly rowCount: number;
  readonly columns: ReadonlyMap<string, KeptColumn>;
  /** Only where rows were written lately, since they may take more memory than the columns. Without them, any write ends the block. */
  readonly keys: BlockKeys | undefined;
  /** Keys that have to be read anew, whether the block has a row for them or not. */
  readonly changed: ReadonlySet<string>;
  /** Of all rows that were patched in. It bounds by how much the rows have grown, and what replaced ones have left in the columns. */
  readonly patchedBytes: number;
}

interface Entry extends Stretch {
  block: KeptBlock & { readonly changed: Set<string> };
  bytes: number;
  usedAtMs: number;
}

const overheadBytes = 800;
const nameOverheadBytes = 64;
/** Blocks that were used since then are not given up for others: a table that does not fit would keep none. */
const restMs = 10_000;
/** Bytes of other blocks that are compressed for each byte of a new one, at most. It bounds how long one step of a scan takes. */
const compressedPerByteMax = 8;

/**
 * Columns of rows, in memory ([how they outlast writes](../../../../docs/decisions/0027-kept-columns-are-patched.md)).
 *
 * Invariant: for each key that is neither among its changed ones nor in a layer of the overlay, a block says what the backend
 * holds. A layer that leaves the overlay was written to the backend, so `noteWritten` adds its keys to the changed ones.
 */
export class KeptBlocks {
  readonly #clock: Clock;
  readonly #bytesMax: () => number;
  /** Rows of a new block. */
  readonly rowsMax: number;
  /** By their starts. No two overlap. */
  readonly #blocks = new OrderedMap<Entry>();
  /** The same, those first that were used longest ago. */
  readonly #byUse = new Set<Entry>();
  /** Those whose columns have not been compressed, in the same order. */
  readonly #plain = new Set<Entry>();
  #bytes = 0;

  constructor(clock: Clock, bytesMax: () => number, rowsMax: number) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
    this.rowsMax = rowsMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The block that begins here, if it does not go beyond the end. */
  find(start: string, end: string | undefined): KeptBlock | undefined {
    this.#heedLimit();
    const entry = this.#blocks.get(start);
    if (entry === undefined || (end !== undefined && entry.end > end)) return undefined;
    entry.usedAtMs = this.#clock.monotonicMs();
    this.#byUse.delete(entry);
    this.#byUse.add(entry);
    if (this.#plain.delete(entry)) this.#plain.add(entry);
    return entry.block;
  }

  /** The next block, if it begins before the end. A new block must not reach into it. */
  next(after: string, end: string | undefined): KeptBlock | undefined {
    const cursor = this.#blocks.from(after);
    while (cursor.next()) {
      if (cursor.key === after) continue;
      return end === undefined || cursor.key < end ? cursor.value.block : undefined;
    }
    return undefined;
  }

  overlapping(stretch: Stretch): readonly KeptBlock[] {
    return overlapping(this.#blocks, stretch).map(({ block }) => block);
  }

  /** Keeps the block in place of those that it overlaps, if there is room, or can be made. Otherwise they stay. */
  add(block: KeptBlock): void {
    const { start, end } = block;
    const bytes = bytesOf(block);
    const replaced = overlapping(this.#blocks, block);
    for (const entry of replaced) this.#drop(entry);
    if (!this.#makeRoom(bytes)) {
      for (const entry of replaced) this.#put(entry);
      return;
    }
    const own = { ...block, changed: new Set(block.changed) };
    this.#put({ start, end, block: own, bytes, usedAtMs: this.#clock.monotonicMs() });
  }

  /** A small block behind it goes, too. Otherwise one that has grown would leave another sliver each time that it is made anew. */
  giveUp({ start, end }: KeptBlock): void {
    const [entry, next] = [this.#blocks.get(start), this.#blocks.get(end)];
    if (entry !== undefined) this.#drop(entry);
    if (next !== undefined && 8 * next.block.rowCount < (entry?.block.rowCount ?? 0))
      this.#drop(next);
  }

  /** The backend has taken over what the layer held. */
  noteWritten(layer: OverlayLayer): void {
    for (const entry of this.#byUse.size === 0 ? [] : writtenStretches(this.#blocks, layer)) {
      const { block } = entry;
      if (!this.#byUse.has(entry)) continue;
      if (addWritten(block.changed, block, layer)) this.#recount(entry);
      else this.giveUp(block);
    }
    this.#heedLimit();
  }

  /** Other data has taken the place of all that was there. */
  clear(): void {
    this.#blocks.clear();
    this.#byUse.clear();
    this.#plain.clear();
    this.#bytes = 0;
  }

  /** Blocks grow by their changed keys, and an operator may lower the limit. */
  #heedLimit(): void {
    const bytesMax = this.#bytesMax();
    if (this.#bytes <= bytesMax) return;
    for (const block of this.#byUse) if (this.#bytes > bytesMax) this.#drop(block);
  }

  #makeRoom(bytes: number): boolean {
    const bytesMax = this.#bytesMax();
    if (bytes > bytesMax) return false;
    let workBytes = 0;
    for (const entry of this.#plain) {
      if (this.#bytes + bytes <= bytesMax || workBytes > compressedPerByteMax * bytes) break;
      workBytes += entry.bytes;
      this.#compress(entry);
    }
    const nowMs = this.#clock.monotonicMs();
    for (const block of this.#byUse) {
      if (this.#bytes + bytes <= bytesMax) return true;
      if (nowMs - block.usedAtMs < restMs) return false;
      this.#drop(block);
    }
    return this.#bytes + bytes <= bytesMax;
  }

  /** Running scans have the columns as they were, so the block is replaced. */
  #compress(entry: Entry): void {
    const columns = new Map<string, KeptColumn>();
    for (const [name, { column, extractor, place }] of entry.block.columns) {
      columns.set(name, { column: extractor.compress?.(column) ?? column, extractor, place });
    }
    entry.block = { ...entry.block, columns };
    this.#plain.delete(entry);
    this.#recount(entry);
  }

  #recount(entry: Entry): void {
    this.#bytes -= entry.bytes;
    this.#bytes += entry.bytes = bytesOf(entry.block);
  }

  #put(entry: Entry): void {
    this.#blocks.set(entry.start, entry);
    this.#plain.add(entry);
    this.#byUse.add(entry);
    this.#bytes += entry.bytes;
  }

  #drop(entry: Entry): void {
    assert(this.#blocks.delete(entry.start), "a block is dropped twice");
    this.#byUse.delete(entry);
    this.#plain.delete(entry);
    this.#bytes -= entry.bytes;
  }
}

function bytesOf({ end, columns, keys, changed }: KeptBlock): number {
  let bytes =
    overheadBytes + (keys?.bytes ?? 0) + (1 + changed.size) * (nameOverheadBytes + end.length);
  for (const { column } of columns.values()) bytes += column.bytes;
  return bytes;
}

/** With more changed keys, it is quicker to read all rows again. */
export function changedKeysMax(rowCount: number): number {
  return 4 + (rowCount >> 3);
}

/** Adds the keys that the layer has in the block. False if the block cannot be patched for them all. */
export function addWritten(names: Set<string>, block: KeptBlock, layer: OverlayLayer): boolean {
  const { start, end, keys, rowCount } = block;
  if (!hasKeysIn(layer, start, end)) return true;
  if (keys === undefined || isOverwritten(block, layer)) return false;
  const countMax = changedKeysMax(rowCount);
  for (const cursor = layer.from(start); cursor.next() && cursor.key < end;) {
    if (names.add(cursor.key).size > countMax) return false;
  }
  return true;
}

/** Whether the layer's runs alone change more rows than the block can be patched for. It reads none of their keys. */
export function isOverwritten(block: KeptBlock, layer: OverlayLayer): boolean {
  let room = block.keys === undefined ? 0 : changedKeysMax(block.rowCount);
  for (const { writes } of layer.runsWithin(block.start, block.end)) {
    if ((room -= writes.count) < 0) return true;
  }
  return false;
}

/** Whether the layer has a version of any key from `start` up to `end`. */
export function hasKeysIn(layer: OverlayLayer, start: string, end: string | undefined): boolean {
  if (layer.keyCount === 0) return false;
  const cursor = layer.from(start);
  return cursor.next() && (end === undefined || cursor.key < end);
}
