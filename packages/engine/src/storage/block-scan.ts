import { assert } from "#base/assert.ts";
import { keyAfter, keyString } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { BlockCollector, type BulkCollector } from "./block-collector.ts";
import type { BlockColumn, RowBlock, RowExtractor } from "./block-columns.ts";
import type { Changes } from "./changes.ts";
import { isAbove, type TimestampHalves } from "./deleted-runs.ts";
import type { Intents } from "./intents.ts";
import { hasKeysIn, type KeptBlock, type KeptBlocks } from "./kept-blocks.ts";
import type { OverlayLayer } from "./overlay.ts";
import { keyOf } from "./pack-directory.ts";
import { RunsOver } from "./runs-over.ts";
import type { ScanResult, ScanSnapshot, StoreReader } from "./store-reader.ts";
import { timestampHigh, timestampLow } from "./version-codec.ts";
import { nameAfter, type WriteRun } from "./write-run.ts";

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

  /** Rows of a new block. */
  get rowsMax(): number {
    return this.#kept.rowsMax;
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
    const early = this.#collect(request, next ?? span.end, intents, collector);
    const { uncertain, lastKey, rowCount } = collector;
    const columns = collector.finish();
    if (uncertain !== undefined) return { block: { rowCount: 0, columns }, rest: span, uncertain };
    const stop = lastKey === undefined ? (early ?? next) : keyAfter(lastKey);
    const endKey = stop ?? span.end;
    if (collector.isAsStored && endKey !== undefined && !(isCut && lastKey === undefined)) {
      const newest = { high: collector.newestHigh, low: collector.newestLow };
      this.#keep({ start: span.start, endKey, newest, intentsOf: [], rowCount }, names, columns);
    }
    const rest = stop === undefined ? undefined : { start: stop, end: span.end };
    return { block: { rowCount, columns }, rest, uncertain };
  }

  /**
   * Reads up to `limit`, or up to the key that it returns. As long as the newest layers have only runs there, these are
   * laid over the rest like the intents, which takes a tenth of the time.
   */
  #collect(
    { span, timestamp, uncertaintyLimit }: BlockRequest,
    limit: Uint8Array | undefined,
    intents: readonly WriteRun[],
    block: BlockCollector,
  ): Uint8Array | undefined {
    const { layers } = this.#reader;
    const start = keyString(span.start);
    const bound = limit === undefined ? undefined : keyString(limit);
    let end = bound;
    const levels = [intents];
    for (const layer of layers) {
      const found = runsOf(layer, { start, end }, timestamp, this.#kept.rowsMax);
      if (found === undefined) break;
      levels.push(found.runs);
      ({ end } = found);
    }
    const overs: RunsOver[] = [];
    let collector: BulkCollector = block;
    for (const runs of levels) {
      if (runs.length === 0) continue;
      const over: RunsOver = new RunsOver(collector, runsBefore(runs, end));
      overs.unshift(over);
      collector = over;
    }
    const early = end === undefined || end === bound ? undefined : keyOf(end);
    const part = { span: { start: span.start, end: early ?? limit }, timestamp, uncertaintyLimit };
    this.#reader.collect(part, collector, layers.slice(levels.length - 1));
    for (const over of overs) over.finish();
    return early;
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
    names: readonly string[],
    columns: readonly BlockColumn[],
  ): void {
    const { timestamp, start, endKey: end } = block;
    const newer = this.#changes.findNewerLately({ start, end }, timestamp);
    if (newer === undefined || newer.change !== undefined) return;
    this.#keep({ ...block, newest: halvesOf(timestamp) }, names, columns);
  }

  /** Keeps the block if no layer has a version in it. */
  #keep(
    { start: startKey, ...block }: NewBlock,
    names: readonly string[],
    columns: readonly BlockColumn[],
  ): void {
    const start = keyString(startKey);
    const end = keyString(block.endKey);
    if (start >= end || this.#reader.layers.some((layer) => hasKeysIn(layer, start, end))) return;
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

/**
 * The runs that a layer has from `start` on, as far as one block can get, and where they stop being all that it has.
 * Undefined if it has single versions there, or some that the reader may not see.
 */
function runsOf(
  layer: OverlayLayer,
  { start, end: bound }: { readonly start: string; readonly end: string | undefined },
  timestamp: Timestamp,
  rowsMax: number,
): { readonly runs: readonly WriteRun[]; readonly end: string | undefined } | undefined {
  const runs: WriteRun[] = [];
  let room = rowsMax;
  let end = bound;
  for (const { batch, writes: all } of layer.runsWithin(start, bound)) {
    if (isBefore(timestamp, batch.timestamp)) return undefined;
    const writes = all.slice(0, Math.min(room, all.count)) ?? all;
    runs.push(writes);
    room -= writes.count;
    if (room > 0) continue;
    end = nameAfter(writes.last);
    break;
  }
  const singles = layer.singles(start);
  return singles.next() && (end === undefined || singles.key < end) ? undefined : { runs, end };
}

/** What the runs have before the key. */
function runsBefore(runs: readonly WriteRun[], end: string | undefined): readonly WriteRun[] {
  if (end === undefined) return runs;
  return runs.flatMap((run) => (run.last < end ? run : (run.slice(0, run.from(end)) ?? [])));
}

function halvesOf(timestamp: Timestamp): TimestampHalves {
  return { high: timestampHigh(timestamp), low: timestampLow(timestamp) };
}

function columnAt(columns: readonly BlockColumn[], at: number): BlockColumn {
  const column = columns[at];
  assert(column !== undefined, "an extractor makes all columns that it began");
  return column;
}
