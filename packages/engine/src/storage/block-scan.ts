import { assert } from "#base/assert.ts";
import { keyAfter, keyOf, keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { blockBytesMax, BlockCollector, countedBlocksMax } from "./block-collector.ts";
import type { BlockColumn, RowBlock, RowExtractor } from "./block-columns.ts";
import { KeyRecorder } from "./block-keys.ts";
import { keptColumn, patched, readChanges, type ChangedRow } from "./block-patch.ts";
import type { Changes } from "./changes.ts";
import { halvesOf, isAbove } from "./deleted-runs.ts";
import type { Intents } from "./intents.ts";
import {
  changedKeysMax,
  hasKeysIn,
  isOverwritten,
  type KeptBlock,
  type KeptBlocks,
  type KeptColumn,
} from "./kept-blocks.ts";
import { collectOverRuns } from "./runs-over.ts";
import type { ScanResult, ScanSnapshot, StoreReader } from "./store-reader.ts";
import type { WriteRun } from "./write-run.ts";

export interface BlockRequest extends Omit<ScanSnapshot, "reverse"> {
  readonly extractor: RowExtractor;
  /** The span ends where it does for this scan alone, so a block that ends there is not worth keeping. */
  readonly isCut: boolean;
  /** Gives the values of keys that have intents, or undefined if the reader cannot tell them yet. Without it, no block with intents is found. */
  readonly readAmongIntents?: (
    keys: readonly Uint8Array[],
  ) => readonly (Uint8Array | undefined)[] | undefined;
}

export interface BlockResult extends Pick<ScanResult, "rest" | "uncertain"> {
  readonly block: RowBlock;
}

export interface FollowingBlocks extends Pick<ScanResult, "rest"> {
  readonly following: readonly RowBlock[];
}

export interface NewBlock extends Pick<KeptBlock, "endKey" | "newest" | "intentsOf" | "rowCount"> {
  readonly start: Uint8Array;
}

/** A block is given its keys if one of its rows was written within this time. */
const writtenLatelyMs = 3_600_000;
const patchedIntentsMax = 64;

const recorder = new KeyRecorder();
const noNames: ReadonlySet<string> = new Set();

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

  /** The block at the start of the span, if it is kept and readers at the timestamp see few other rows there. */
  find(request: BlockRequest): BlockResult | undefined {
    const { span, timestamp, extractor } = request;
    if (extractor.isTransient === true) return undefined;
    const end = span.end === undefined ? undefined : keyString(span.end);
    const known = this.#kept.find(keyString(span.start), end);
    if (known === undefined || isAbove(known.newest, halvesOf(timestamp))) return undefined;
    const isKept = extractor.names.every((name) => known.columns.has(name));
    const intents = this.#rowsOfIntents(request, known);
    // Columns of intents cannot be made from what the backend has.
    if (intents === undefined || (!isKept && known.intentsOf.length > 0)) return undefined;
    const changes = readChanges(this.#reader, known, request);
    if (changes === undefined || (known.keys?.count ?? 0) > 2 * this.#kept.rowsMax) {
      this.#kept.giveUp(known);
      return undefined;
    }
    if ("uncertain" in changes) return uncertainResult(span, changes.uncertain);
    let block = known;
    let { rows } = changes;
    if (!isKept || changes.left.size < known.changed.size) {
      block = {
        ...patched(known, rows, extractor.names, "withOthers"),
        newest: changes.newest,
        changed: changes.left,
      };
      if (!isKept) block = this.#completed(request, block);
      this.#kept.add(block);
      rows = [];
    }
    // What only this reader may see is not kept.
    block = patched(patched(block, rows, extractor.names), intents, extractor.names);
    const columns = extractor.names.map((name) => keptColumn(block, name).column);
    const rest = known.end === end ? undefined : { start: known.endKey, end: span.end };
    return { block: { rowCount: block.rowCount, columns, isKept }, rest, uncertain: undefined };
  }

  /** The blocks that follow each other from the start of the span on, as far as they are kept just as the reader sees them. */
  findFollowing({ timestamp, extractor }: BlockRequest, span: Span): FollowingBlocks {
    const { names, followingMax = 0 } = extractor;
    const end = span.end === undefined ? undefined : keyString(span.end);
    const readAt = halvesOf(timestamp);
    const following: RowBlock[] = [];
    let [name, key] = [keyString(span.start), span.start];
    while (following.length < followingMax && name !== end) {
      const block = this.#kept.find(name, end);
      if (block === undefined || isAbove(block.newest, readAt)) break;
      if (block.changed.size > 0 || !names.every((each) => block.columns.has(each))) break;
      if (this.#reader.layers.some((layer) => hasKeysIn(layer, name, block.end))) break;
      const keys = { start: key, end: block.endKey };
      if (this.#intents.count > 0 && this.#intents.within(keys, 1, block.intentsOf).length > 0)
        break;
      const columns = names.map((each) => keptColumn(block, each).column);
      following.push({ rowCount: block.rowCount, columns, isKept: true });
      [name, key] = [block.end, block.endKey];
    }
    return { following, rest: name === end ? undefined : { start: key, end: span.end } };
  }

  /**
   * Makes a block of the first rows of the span. It is kept if most are as the backend has them. `intents` count as the
   * newest versions of their keys: they lie in the span, in key order, and it has no others.
   */
  scan(request: BlockRequest, intents: readonly WriteRun[] = []): BlockResult {
    const { span, extractor, isCut } = request;
    const { names } = extractor;
    const next = this.nextStart(span);
    const collector = new BlockCollector(
      extractor,
      [...names.keys()],
      this.#kept.rowsMax,
      recorder.reset(),
    );
    const part = { start: span.start, end: next ?? span.end };
    const over = { intents, rowsMax: this.runWritesMax(extractor) };
    const early = collectOverRuns(this.#reader, { ...request, span: part }, over, collector);
    const { uncertain, lastKey, rowCount, otherKeys } = collector;
    const columns = collector.finish();
    if (uncertain !== undefined) return uncertainResult(span, uncertain);
    const stop = lastKey === undefined ? (early ?? next) : keyAfter(lastKey);
    const endKey = stop ?? span.end;
    const isShort = lastKey === undefined && (isCut || extractor.isPartial === true);
    const isWorthIt =
      !isShort && otherKeys !== undefined && otherKeys.length <= changedKeysMax(rowCount);
    if (isWorthIt && endKey !== undefined) {
      const { start } = span;
      const newest = { high: collector.newestHigh, low: collector.newestLow };
      const lately = {
        wallMs: Math.max(0, request.timestamp.wallMs - writtenLatelyMs),
        logical: 0,
      };
      const isWritten =
        otherKeys.length > 0 ||
        (collector.hasSingles && isAbove(newest, halvesOf(lately))) ||
        this.#hasUnflushed({ start, end: endKey });
      const keys = isWritten ? recorder.finish() : undefined;
      const changed = new Set(otherKeys.map(keyString));
      if (keys !== undefined || changed.size === 0) {
        this.#keep(
          { start, endKey, newest, intentsOf: [], rowCount, keys, changed },
          extractor,
          columns,
        );
      }
    }
    const rest = stop === undefined ? undefined : { start: stop, end: span.end };
    return { block: { rowCount, columns }, rest, uncertain };
  }

  /**
   * Where the next kept block begins behind the start of the span; undefined: there is none in it. Blocks that a large write has
   * overwritten are given up on the way, as far as one new block can reach. Otherwise each of them would end one.
   */
  nextStart({ start, end }: Span): Uint8Array | undefined {
    const [name, bound] = [keyString(start), end === undefined ? undefined : keyString(end)];
    const { layers } = this.#reader;
    for (let givenUp = 0; ; givenUp++) {
      const next = this.#kept.next(name, bound);
      if (next === undefined) return undefined;
      if (givenUp === countedBlocksMax || !layers.some((layer) => isOverwritten(next, layer)))
        return keyOf(next.start);
      this.#kept.giveUp(next);
    }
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
    this.#keep(
      { ...block, newest: halvesOf(timestamp), keys: undefined, changed: noNames },
      extractor,
      columns,
    );
  }

  #keep(
    { start: startKey, ...block }: NewBlock & Pick<KeptBlock, "keys" | "changed">,
    extractor: RowExtractor,
    made: readonly BlockColumn[],
  ): void {
    const start = keyString(startKey);
    const end = keyString(block.endKey);
    const { layers } = this.#reader;
    if (start >= end || extractor.isTransient === true) return;
    if (block.keys === undefined && layers.some((layer) => hasKeysIn(layer, start, end))) return;
    // A reader of the past is not to take a block from those of the present.
    const mayReplace = (other: KeptBlock): boolean =>
      extractor.isPartial !== true &&
      (block.changed.size === 0 || !isAbove(other.newest, block.newest));
    if (!this.#kept.overlapping({ start, end }).every(mayReplace)) return;
    const columns = new Map(namedColumns(extractor, [...extractor.names.keys()], made));
    this.#kept.add({ ...block, start, end, columns, patchedBytes: 0 });
  }

  #hasUnflushed(span: Span & { readonly end: Uint8Array }): boolean {
    const [start, end] = [keyString(span.start), keyString(span.end)];
    return (
      this.#reader.layers.some((layer) => hasKeysIn(layer, start, end)) ||
      (this.#intents.count > 0 && this.#intents.within(span, 1).length > 0)
    );
  }

  /** What the reader sees of the block's keys that have intents. Undefined if it has to go another way. */
  #rowsOfIntents(request: BlockRequest, known: KeptBlock): readonly ChangedRow[] | undefined {
    if (this.#intents.count === 0) return [];
    const span = { start: request.span.start, end: known.endKey };
    const countMax = known.keys === undefined ? 0 : patchedIntentsMax;
    const intents = this.#intents.within(span, countMax + 1, known.intentsOf, false, blockBytesMax);
    if (intents.length === 0) return [];
    const bytes = intents.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
    if (intents.length > countMax || bytes >= blockBytesMax) return undefined;
    const values = request.readAmongIntents?.(intents.map(({ key }) => key));
    if (values?.length !== intents.length) return undefined;
    return intents.map(({ key }, at) => ({ name: keyString(key), key, value: values[at] }));
  }

  /** Adds the columns that the block lacks. It has the rows that the store has at the timestamp. */
  #completed({ span, timestamp, extractor }: BlockRequest, block: KeptBlock): KeptBlock {
    const missing = extractor.names.flatMap((name, at) => (block.columns.has(name) ? [] : at));
    const collector = new BlockCollector(extractor, missing, Infinity);
    this.#reader.collect({ span: { start: span.start, end: block.endKey }, timestamp }, collector);
    assert(
      collector.rowCount === block.rowCount &&
        (block.keys !== undefined || collector.otherKeys?.length === 0),
      "a block has changed although nobody wrote there",
    );
    const made = namedColumns(extractor, missing, collector.finish());
    return { ...block, columns: new Map([...block.columns, ...made]) };
  }
}

function uncertainResult(span: Span, uncertain: BlockResult["uncertain"]): BlockResult {
  return { block: { rowCount: 0, columns: [] }, rest: span, uncertain };
}

function namedColumns(
  extractor: RowExtractor,
  places: readonly number[],
  made: readonly BlockColumn[],
): readonly (readonly [string, KeptColumn])[] {
  return places.map((place, at) => [
    extractor.names[place] ?? "",
    { column: columnAt(made, at), extractor, place },
  ]);
}

function columnAt(columns: readonly BlockColumn[], at: number): BlockColumn {
  const column = columns[at];
  assert(column !== undefined, "an extractor makes all columns that it began");
  return column;
}
