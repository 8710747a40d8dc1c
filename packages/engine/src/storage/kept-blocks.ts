import { assert } from "#base/assert.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import type { Clock } from "#runtime/ports.ts";
import type { BlockColumn } from "./block-columns.ts";
import type { TimestampHalves } from "./deleted-runs.ts";
import type { TransactionId } from "./intent.ts";
import type { OverlayLayer } from "./overlay.ts";
import { overlapping, writtenStretches, type Stretch } from "./stretches.ts";

/** What the rows of a stretch of keys were found to be, while no layer has a version there. */
export interface KeptBlock extends Stretch {
  readonly endKey: Uint8Array;
  /** The latest time in it, tombstones included: readers from there on see these rows. */
  readonly newest: TimestampHalves;
  /** Committed transactions whose intents in the block count as versions. */
  readonly intentsOf: readonly TransactionId[];
  readonly rowCount: number;
  readonly columns: Map<string, BlockColumn>;
  usedAtMs: number;
}

const overheadBytes = 500;
/** Blocks that were used since then are not given up for others: a table that does not fit would keep none. */
const restMs = 10_000;

/**
 * Columns of flushed rows, in memory as long as nobody writes to their keys.
 *
 * - A block says what the backend holds. A version in a layer of the overlay takes precedence, so `find` gives no
 *   block into which a layer has written.
 * - A layer that leaves the overlay was written to the backend: `forgetWritten` then drops the blocks that it changed.
 */
export class KeptBlocks {
  readonly #clock: Clock;
  readonly #bytesMax: () => number;
  /** Rows of a new block. */
  readonly rowsMax: number;
  /** By their starts. No two overlap. */
  readonly #blocks = new OrderedMap<KeptBlock>();
  /** The same, those first that were used longest ago. */
  readonly #byUse = new Set<KeptBlock>();
  #bytes = 0;

  constructor(clock: Clock, bytesMax: () => number, rowsMax: number) {
    this.#clock = clock;
    this.#bytesMax = bytesMax;
    this.rowsMax = rowsMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The block that begins here, if no layer has written to it and it does not go beyond the end. */
  find(
    start: string,
    end: string | undefined,
    layers: readonly OverlayLayer[],
  ): KeptBlock | undefined {
    this.#heedLimit();
    const block = this.#blocks.get(start);
    if (block === undefined || (end !== undefined && block.end > end)) return undefined;
    if (layers.some((layer) => hasKeysIn(layer, start, block.end))) return undefined;
    block.usedAtMs = this.#clock.monotonicMs();
    this.#byUse.delete(block);
    this.#byUse.add(block);
    return block;
  }

  /** Where the next block begins, if that is before the end. A new block must not reach into it. */
  nextStart(after: string, end: string | undefined): string | undefined {
    const cursor = this.#blocks.from(after);
    while (cursor.next()) {
      if (cursor.key === after) continue;
      return end === undefined || cursor.key < end ? cursor.key : undefined;
    }
    return undefined;
  }

  overlaps(stretch: Pick<KeptBlock, "start" | "end">): boolean {
    return [...overlapping(this.#blocks, stretch)].length > 0;
  }

  /** Keeps the block if there is room, or can be made. */
  add(block: Omit<KeptBlock, "usedAtMs">): void {
    let bytes = overheadBytes + block.endKey.length;
    for (const column of block.columns.values()) bytes += column.bytes;
    // One that other bounds of a range, or of a scan, have left behind.
    for (const other of overlapping(this.#blocks, block)) this.#drop(other);
    if (!this.#makeRoom(bytes)) return;
    const kept = { ...block, usedAtMs: this.#clock.monotonicMs() };
    this.#blocks.set(block.start, kept);
    this.#byUse.add(kept);
    this.#bytes += bytes;
  }

  /** Adds columns to a block that was just found. */
  extend(block: KeptBlock, columns: ReadonlyMap<string, BlockColumn>): void {
    let bytes = 0;
    for (const column of columns.values()) bytes += column.bytes;
    if (!this.#makeRoom(bytes) || this.#blocks.get(block.start) !== block) return;
    for (const [name, column] of columns) block.columns.set(name, column);
    this.#bytes += bytes;
  }

  /** The backend has taken over what the layer held. */
  forgetWritten(layer: OverlayLayer): void {
    this.#heedLimit();
    if (this.#byUse.size === 0 || layer.keyCount === 0) return;
    for (const block of writtenStretches(this.#blocks, layer)) this.#drop(block);
  }

  /** Other data has taken the place of all that was there. */
  clear(): void {
    this.#blocks.clear();
    this.#byUse.clear();
    this.#bytes = 0;
  }

  /** An operator may have lowered it. */
  #heedLimit(): void {
    const bytesMax = this.#bytesMax();
    if (this.#bytes <= bytesMax) return;
    for (const block of this.#byUse) if (this.#bytes > bytesMax) this.#drop(block);
  }

  #makeRoom(bytes: number): boolean {
    const bytesMax = this.#bytesMax();
    if (bytes > bytesMax) return false;
    const nowMs = this.#clock.monotonicMs();
    for (const block of this.#byUse) {
      if (this.#bytes + bytes <= bytesMax) return true;
      if (nowMs - block.usedAtMs < restMs) return false;
      this.#drop(block);
    }
    return this.#bytes + bytes <= bytesMax;
  }

  #drop(block: KeptBlock): void {
    assert(this.#blocks.delete(block.start), "a block is dropped twice");
    this.#byUse.delete(block);
    this.#bytes -= overheadBytes + block.endKey.length;
    for (const column of block.columns.values()) this.#bytes -= column.bytes;
  }
}

/** Whether the layer has a version of any key from `start` up to `end`. */
export function hasKeysIn(layer: OverlayLayer, start: string, end: string | undefined): boolean {
  if (layer.keyCount === 0) return false;
  const cursor = layer.from(start);
  return cursor.next() && (end === undefined || cursor.key < end);
}
