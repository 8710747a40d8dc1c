import { compareBytes, keyOf } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { RowExtractor } from "#storage/block-columns.ts";
import type { BlockRequest, BlockResult, FollowingBlocks } from "#storage/block-scan.ts";
import { isAmong, type TransactionId } from "#storage/intent.ts";
import type { Store } from "#storage/store.ts";
import { nameAfter, type WriteRun } from "#storage/write-run.ts";
import type { ScanRequest } from "./range-requests.ts";
import type { RangeResponse } from "./range-responses.ts";
import type { ReadsAmongIntents } from "./reads-among-intents.ts";

/** Rows of a block that has intents in it. */
const mixedRowsMax = 2_048;
/** With intents of more transactions than these, a block would hardly last. */
const transactionsMax = 8;

/** With more intents in the store, a large transaction has laid them, and a block would have too many. */
const fewIntentsMax = 4_096;

/** Answers scans with columns. */
export class ServingBlocks {
  readonly #store: Store;
  readonly #amongIntents: ReadsAmongIntents;

  constructor(store: Store, amongIntents: ReadsAmongIntents) {
    this.#store = store;
    this.#amongIntents = amongIntents;
  }

  /** Undefined: the scan is not for columns. */
  scan(request: ScanRequest, timestamp: Timestamp): RangeResponse | undefined {
    const store = this.#store;
    const { extractor, span, reverse, uncertaintyLimit } = request;
    if (extractor === undefined || reverse) return undefined;
    const limit = isBefore(timestamp, uncertaintyLimit) ? uncertaintyLimit : undefined;
    const wanted = { span, timestamp, uncertaintyLimit: limit, extractor, isCut: false };
    const kept = this.#find(request, wanted);
    if (kept !== undefined) return kept;
    const ofRuns =
      store.intentCount === 0
        ? undefined
        : (this.#countRuns(request, wanted) ?? this.#scanRuns(request, wanted));
    if (ofRuns !== undefined) return answer(request, timestamp, ofRuns);
    const [intent] = store.intentCount === 0 ? [] : store.intentsIn(span, 1);
    if (intent === undefined) return answer(request, timestamp, store.blocks.scan(wanted));
    const patched =
      store.intentCount > fewIntentsMax
        ? undefined
        : this.#scanAndPatch(request, wanted, intent.key);
    if (patched !== undefined) return patched;
    // A block without intents ends where the first one is.
    const { key } = intent;
    if (compareBytes(key, span.start) <= 0) return this.#scanMixed(request, extractor, timestamp);
    const part = { start: span.start, end: key };
    const found = store.blocks.scan({ ...wanted, span: part, isCut: true });
    const rest = { start: found.rest?.start ?? key, end: span.end };
    return answer(request, timestamp, { ...found, rest });
  }

  /** A kept block, or what the reader has to know first about its intents. */
  #find(request: ScanRequest, wanted: BlockRequest): RangeResponse | undefined {
    const { span, timestamp, uncertaintyLimit, extractor, isCut } = wanted;
    let inTheWay: RangeResponse | undefined;
    const readAmongIntents: BlockRequest["readAmongIntents"] = (keys) => {
      const found = this.#amongIntents.get(
        { ...request, kind: "get", keys, mayShorten: true },
        timestamp,
      );
      if (found.kind !== "values") inTheWay = found;
      return found.kind === "values" ? found.values : undefined;
    };
    const { blocks } = this.#store;
    const kept = blocks.find({
      span,
      timestamp,
      uncertaintyLimit,
      extractor,
      isCut,
      readAmongIntents,
    });
    if (kept === undefined) return inTheWay;
    const { block, rest } = kept;
    if (block.isKept !== true || rest === undefined || (extractor.followingMax ?? 0) === 0)
      return answer(request, timestamp, kept);
    const more = blocks.findFollowing(wanted, rest);
    return answer(request, timestamp, { block, uncertain: undefined, ...more });
  }

  /** The intents of small transactions come and go. Blocks that ended at them would get ever smaller, so this makes one of the versions alone. */
  #scanAndPatch(
    request: ScanRequest,
    wanted: BlockRequest,
    firstIntent: Uint8Array,
  ): RangeResponse | undefined {
    const { isPartial, isTransient } = wanted.extractor;
    if (isPartial === true || isTransient === true) return undefined;
    const found = this.#store.blocks.scan(wanted);
    const endsBefore = found.rest !== undefined && compareBytes(found.rest.start, firstIntent) <= 0;
    return endsBefore ? answer(request, wanted.timestamp, found) : this.#find(request, wanted);
  }

  /** Counts the rows of committed runs by their outlines. Undefined unless the span begins with such runs, and has nothing under them. */
  #countRuns(request: ScanRequest, wanted: BlockRequest): BlockResult | undefined {
    const { span, timestamp, extractor } = wanted;
    if (extractor.names.length > 0) return undefined;
    const store = this.#store;
    const isVersion = this.#amongIntents.versionsFor(request, timestamp);
    const keysMax = store.blocks.runWritesMax(extractor);
    let [rowCount, keyCount, last] = [0, 0, ""];
    for (const outline of store.runOutlinesIn(span)) {
      if (keyCount >= keysMax || !isVersion(outline)) break;
      rowCount += outline.valueCount;
      keyCount += outline.count;
      ({ last } = outline);
    }
    if (keyCount === 0) return undefined;
    const end = keyOf(nameAfter(last));
    const part = { start: span.start, end };
    if (store.hasVersionsIn(part) || store.singleIntentsIn(part, 1).length > 0) return undefined;
    return { block: { rowCount, columns: [] }, rest: restFrom(end, span), uncertain: undefined };
  }

  /**
   * After a large load its rows are intents for minutes. Those of transactions that have committed by the timestamp
   * are as good as versions, so a block with them is kept like any other. This makes it straight from their runs.
   * Undefined unless the first intents of the span are such runs.
   */
  #scanRuns(request: ScanRequest, wanted: BlockRequest): BlockResult | undefined {
    const store = this.#store;
    const { span, timestamp, extractor } = wanted;
    const isVersion = this.#amongIntents.versionsFor(request, timestamp);
    const runs: WriteRun[] = [];
    const intentsOf: TransactionId[] = [];
    let { end } = span;
    let count = 0;
    for (const run of store.intentRunsIn(span)) {
      const { writes, transaction } = run;
      if (!isVersion(run)) {
        end = writes.keyAt(0);
        break;
      }
      // Behind a long row of versions the block would not get to the runs.
      const isFar = runs.length === 0 && store.hasVersionsIn({ ...span, end: writes.keyAt(0) });
      if (isFar) return undefined;
      runs.push(writes);
      if (!isAmong(intentsOf, transaction.id)) intentsOf.push(Buffer.from(transaction.id));
      count += writes.count;
      if (count < store.blocks.runWritesMax(extractor)) continue;
      ({ end } = writes.span);
      break;
    }
    const part = { start: span.start, end };
    if (runs.length === 0 || store.singleIntentsIn(part, 1).length > 0) return undefined;
    const found = store.blocks.scan({ ...wanted, span: part, isCut: true }, runs);
    if (found.uncertain !== undefined) return found;
    const endKey = found.rest?.start ?? end;
    if (endKey === undefined) return found;
    const { rowCount, columns } = found.block;
    if (intentsOf.length <= transactionsMax) {
      const block = { start: span.start, endKey, intentsOf, rowCount, timestamp };
      store.blocks.keep(block, extractor, columns);
    }
    return { ...found, rest: restFrom(endKey, span) };
  }

  /** The same for intents of any kind, row by row. */
  #scanMixed(request: ScanRequest, extractor: RowExtractor, timestamp: Timestamp): RangeResponse {
    const { span } = request;
    // With other bounds than before, this block and all behind it would take the places of those that are kept.
    const next = this.#store.blocks.nextStart(span);
    const part = next === undefined ? span : { start: span.start, end: next };
    const intentsOf: TransactionId[] = [];
    let isSettled = true;
    const found = this.#amongIntents.scan(
      { ...request, span: part, rowsMax: mixedRowsMax, bytesMax: Infinity },
      timestamp,
      (id, isVersion) => {
        if (!isVersion) isSettled = false;
        else if (!isAmong(intentsOf, id)) intentsOf.push(id);
      },
    );
    if (found.kind !== "rows") return found;
    const { rows } = found;
    const { names } = extractor;
    const builder = extractor.begin([...names.keys()]);
    for (const { key, value } of rows) builder.add(key, value, 0, value.length);
    const columns = builder.finish();
    const endKey = found.rest === undefined ? part.end : found.rest.start;
    if (isSettled && endKey !== undefined && intentsOf.length <= transactionsMax) {
      const block = { start: span.start, endKey, intentsOf, rowCount: rows.length, timestamp };
      this.#store.blocks.keep(block, extractor, columns);
    }
    const isWhole = found.rest === undefined && next === undefined;
    const rest = isWhole || endKey === undefined ? undefined : { start: endKey, end: span.end };
    return { ...found, rows: [], rest, block: { rowCount: rows.length, columns } };
  }
}

function restFrom(start: Uint8Array, { end }: Span): Span | undefined {
  return end !== undefined && compareBytes(start, end) >= 0 ? undefined : { start, end };
}

function answer(
  request: ScanRequest,
  timestamp: Timestamp,
  { block, following, rest, uncertain }: BlockResult & Partial<FollowingBlocks>,
): RangeResponse {
  if (uncertain !== undefined) return { kind: "uncertain", timestamp: uncertain.timestamp };
  const isCertain = request.timestamp === undefined;
  return { kind: "rows", rows: [], block, following, rest, timestamp, isCertain };
}
