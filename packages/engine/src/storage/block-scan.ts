import { assert } from "#base/assert.ts";
import { keyAfter, keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { BlockCollector, countedBlocksMax } from "./block-collector.ts";
import type { BlockColumn, RowBlock, RowExtractor } from "./block-columns.ts";
import type { Changes } from "./changes.ts";
import { isAbove, type TimestampHalves } from "./deleted-runs.ts";
import type { Intents } from "./intents.ts";
import { hasKeysIn, type KeptBlock, type KeptBlocks } from "./kept-blocks.ts";
import { collectOverRuns } from "./runs-over.ts";
import type { ScanResult, ScanSnapshot, StoreReader } from "./store-reader.ts";
import { timestampHigh, timestampLow } from "./version-codec.ts";
import type { WriteRun } from "./write-run.ts";

export interface BlockRequest extends Omit<ScanSnapshot, "reverse"> {
  readonly extractor: RowExtractor;
  /** The span ends where it does for this scan alone, so a block that ends there is not worth keeping. */
  readonly isCut: boolean;
}

export interface BlockResult extends Pick<ScanResult, "rest" | "uncertain"> {
  readonly block: RowBlock;
}

export interface NewBlock extends Pick<KeptBlock, "endKey" | "newest" | "intentsOf" | "rowCount"> {
  readonly start: Uint8Array;
}

/** Reads stretches of keys as blocks of columns, and keeps those that are worth it. */
export class BlockScans {
  readonly #reader: StoreReader;
  readonly #kept: KeptBlocks;
  readonly #intents: Intents;
  readonly #changes: Changes;

  constructor(reader: StoreReader, kept: KeptBlocks, intents: Intents, changes: Changes) {
    this.#reader = reader;
    this.#kept = kept;
    this.#intents = intents;
    this.#changes = changes;
  }

  get keptBytes(): number {
    return this.#kept.bytes;
  }

  /** So many writes of runs are enough for a new block. */
  runWritesMax({ names }: RowExtractor): number {
    return this.#kept.rowsMax * (names.length === 0 ? countedBlocksMax : 1);
  }

  /** The block at the start of the span, if it is kept and readers at the timestamp see no other rows there. */
  find(request: BlockRequest): BlockResult | undefined {
    const { span, timestamp, extractor } = request;
    const end = span.end === undefined ? undefined : keyString(span.end);
    const known = this.#kept.find(keyString(span.start), end, this.#reader.layers);
    if (known === undefined || isAbove(known.newest, halvesOf(timestamp))) return undefined;
    const { intentsOf, endKey, rowCount } = known;
    const stretch = { start: span.start, end: endKey };
    const intents = this.#intents;
    if (intents.count > 0 && intents.within(stretch, 1, intentsOf).length > 0) return undefined;
    const isWhole = extractor.names.every((name) => known.columns.has(name));
    // Columns of intents cannot be made from what the backend has.
    if (!isWhole && intentsOf.length > 0) return undefined;
    const columns = this.#completed(request, known);
    const rest = known.end === end ? undefined : { start: endKey, end: span.end };
    return { block: { rowCount, columns, isKept: isWhole }, rest, uncertain: undefined };
  }

  /**
   * Makes a block of the first rows of the span. It is kept if they are as the backend has them. `intents` count as the
   * newest versions of their keys: they lie in the span, in key order, and it has no others.
   */
  scan(request: BlockRequest, intents: readonly WriteRun[] = []): BlockResult {
    const { span, extractor, isCut } = request;
    const { names } = extractor;
    const next = this.nextStart(span);
    const collector = new BlockCollector(extractor, [...names.keys()], this.#kept.rowsMax);
    const part = { start: span.start, end: next ?? span.end };
    const over = { intents, rowsMax: this.runWritesMax(extractor) };
    const early = collectOverRuns(this.#reader, { ...request, span: part }, over, collector);
    const { uncertain, lastKey, rowCount } = collector;
    const columns = collector.finish();
    if (uncertain !== undefined) return { block: { rowCount: 0, columns }, rest: span, uncertain };
    const stop = lastKey === undefined ? (early ?? next) : keyAfter(lastKey);
    const endKey = stop ?? span.end;
    const isShort = lastKey === undefined && (isCut || extractor.isPartial === true);
    if (collector.isAsStored && endKey !== undefined && !isShort) {
      const newest = { high: collector.newestHigh, low: collector.newestLow };
      this.#keep(
        { start: span.start, endKey, newest, intentsOf: [], rowCount },
        extractor,
        columns,
      );
    }
    const rest = stop === undefined ? undefined : { start: stop, end: span.end };
    return { block: { rowCount, columns }, rest, uncertain };
  }

  /** Where the next kept block begins behind the start of the span; undefined: there is none in it. */
  nextStart({ start, end }: Span): Uint8Array | undefined {
    const bound = end === undefined ? undefined : keyString(end);
    const next = this.#kept.nextStart(keyString(start), bound);
    return next === undefined ? undefined : Buffer.from(next, "latin1");
  }

  /** For a block of versions and intents: what readers from `timestamp` on see as long as nobody writes there. */
  keep(
    block: Omit<NewBlock, "newest"> & { readonly timestamp: Timestamp },
    extractor: RowExtractor,
    columns: readonly BlockColumn[],
  ): void {
    if (extractor.isPartial === true && block.rowCount < this.#kept.rowsMax) return;
    const { timestamp, start, endKey: end } = block;
    const newer = this.#changes.findNewerLately({ start, end }, timestamp);
    if (newer === undefined || newer.change !== undefined) return;
    this.#keep({ ...block, newest: halvesOf(timestamp) }, extractor, columns);
  }

  /** Keeps the block if no layer has a version in it. */
  #keep(
    { start: startKey, ...block }: NewBlock,
    { names, isPartial = false }: RowExtractor,
    columns: readonly BlockColumn[],
  ): void {
    const start = keyString(startKey);
    const end = keyString(block.endKey);
    if (start >= end || this.#reader.layers.some((layer) => hasKeysIn(layer, start, end))) return;
    if (isPartial && this.#kept.overlaps({ start, end })) return;
    const byName = new Map(names.map((name, at) => [name, columnAt(columns, at)]));
    this.#kept.add({ ...block, start, end, columns: byName });
  }

  /** The columns that are asked for, of which those are made that the block has not. */
  #completed(
    { span, timestamp, extractor }: BlockRequest,
    known: KeptBlock,
  ): readonly BlockColumn[] {
    const { names } = extractor;
    const missing: number[] = [];
    for (let at = 0; at < names.length; at++) {
      if (!known.columns.has(names[at] ?? "")) missing.push(at);
    }
    const made = new Map<string, BlockColumn>();
    if (missing.length > 0) {
      const collector = new BlockCollector(extractor, missing, Infinity);
      const stretch = { start: span.start, end: known.endKey };
      this.#reader.collect({ span: stretch, timestamp }, collector);
      assert(
        collector.isAsStored && collector.rowCount === known.rowCount,
        "a block has changed although nobody wrote there",
      );
      const columns = collector.finish();
      for (const [place, at] of missing.entries()) {
        made.set(names[at] ?? "", columnAt(columns, place));
      }
      this.#kept.extend(known, made);
    }
    return names.map((name) => {
      const column = known.columns.get(name) ?? made.get(name);
      assert(column !== undefined, "a column was not made");
      return column;
    });
  }
}

function halvesOf(timestamp: Timestamp): TimestampHalves {
  return { high: timestampHigh(timestamp), low: timestampLow(timestamp) };
}

function columnAt(columns: readonly BlockColumn[], at: number): BlockColumn {
  const column = columns[at];
  assert(column !== undefined, "an extractor makes all columns that it began");
  return column;
}
