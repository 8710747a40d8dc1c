import { andThen, type Eventual } from "#base/and-then.ts";
import type { Span } from "#base/ids.ts";
import { prefixSpan } from "#base/keys.ts";
import { layoutKeeper } from "#base/layout-keeper.ts";
import { once } from "#base/once.ts";
import type { KeyValue, ReadOptions, ScanChunk, ScanOptions } from "#kv/api.ts";
import { DistinctKeys } from "#kv/distinct-keys.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import { filterBlocks } from "./columns/block-operators.ts";
import { asBatches, type Blocks } from "./columns/block.ts";
import { ColumnScan } from "./columns/column-scan.ts";
import { compileColumnFilter, type ColumnFilter } from "./columns/compute/compile-columns.ts";
import { entryDecoder, type EntryDecoder } from "./entry-decoder.ts";
import { EntryReader, gatheredBytesMax, gatheredSpansMax } from "./entry-reader.ts";
import { Frame } from "./frame.ts";
import { batchRowsMax, evaluateOne, filterBatch } from "./operator.ts";
import type { Batch, Compiled, Operator, RunSingle, ShortRun } from "./operator.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { FoundRows } from "./gin/found-rows.ts";
import { readAhead } from "./read-ahead.ts";
import { tableCodec } from "./row-codec.ts";
import type { IndexCodec, TableCodec } from "./row-codec.ts";
import { RowFetcher, type ScanLock } from "./row-fetcher.ts";
import { RowSieve } from "./row-sieve.ts";
import { RangeMaker, type ScanRange } from "./scan-range.ts";
import { measureLookup, noteRowsRemoved, noteWholeScan } from "./measure.ts";
import { inBatches, nowOrLater } from "./short-run.ts";
import { SkipScan } from "./skip-scan.ts";
import type { SkippedAhead } from "./skipped-ahead.ts";
import { callTicks, rowTicks } from "./ticks.ts";
import type { ReadCount } from "./usage/usage.ts";
import { Waves } from "./waves.ts";
import { asWholeScan, isWide } from "./wide-scan.ts";

/** Under a limit, a scan with a filter begins with so many rows more, in the hope that most of them pass. */
const filteredRowsMore = 32;

/** Of the one read of a short run. Where a filter or OFFSET drops some, a longer run saves making those. */
const shortRowsMax = { allKept: 256, someDropped: 64 } as const;

/** The first rows of a read show whether most fail the filter. */
const sampleRows = 32;

/** A filtered scan that is to ask for so many rows goes on in columns: of a whole table, or of a span in which most rows fail. */
const rowsBeforeColumns = 4 * batchRowsMax;

/** A lookup takes no further outer row once it has so many keys. Each may bring an array of them. */
const lookupKeysMax = 16 * batchRowsMax;

/** What the operator above needs of a scan. */
interface ScanUse {
  readonly lock?: ScanLock | undefined;
  readonly reading?: ReadOptions;
  /** A whole table is read in columns also where it has no filter. */
  readonly prefersColumns?: boolean;
  /** All of its rows are taken before the statement gives one, so they may be read ahead. */
  readonly isDrained?: boolean;
  /** So many of the first rows are only counted, as by OFFSET. They may come without their values. */
  readonly skipped?: Compiled | undefined;
  /** Under SKIP LOCKED. */
  readonly skippedAhead?: SkippedAhead | undefined;
  /** Makes the rows that are not taken from columns or from an index's keys. */
  readonly decoder?: EntryDecoder | undefined;
}

/** The rows of the first entries that pass the filter. */
interface KeptRows {
  readonly kept: Batch;
  readonly entryCount: number;
}

const keepLayout = layoutKeeper();

/** Reads a table through one of its indexes. */
export class ScanOperator implements Operator {
  readonly #plan: ScanPlan;
  readonly #codec: TableCodec;
  readonly #decoder: EntryDecoder;
  readonly #ranges: RangeMaker;
  readonly #filter: Compiled | undefined;
  readonly #limitHint: Compiled | undefined;
  readonly #isPrimary: boolean;
  readonly #index: IndexCodec;
  /** Of a GIN index, instead of ranges of keys. */
  readonly #found: FoundRows | undefined;
  /** Undefined: the index's entries lack a column that is wanted, so the rows are read. */
  readonly #entries: EntryDecoder | undefined;
  /** For a whole table: only the rows that pass the filter are made. */
  readonly #columns: ColumnScan | undefined;
  /** The same for one span of the primary key, all of whose rows are taken. */
  readonly #spanColumns: ColumnScan | undefined;
  /** The filter, where it is one that `#columns` cannot apply. */
  readonly #waitingFilter: ColumnFilter | undefined;
  /** These two serve a filter that turns out to drop most rows, and are made only then. */
  readonly #sieve: (() => RowSieve | undefined) | undefined;
  readonly #lateColumns: (() => ColumnScan | undefined) | undefined;
  /** For runs that find too many keys. */
  readonly #whole: (() => ScanOperator) | undefined;
  readonly #skipped: Compiled | undefined;
  readonly #skippedAhead: SkippedAhead | undefined;
  readonly #skipScan: SkipScan | undefined;
  readonly #fetcher: RowFetcher;
  readonly #searches: EntryReader;
  readonly #reading: ReadOptions;
  readonly #isDrained: boolean;
  /** So many rows more than are wanted a short run reads, because the filter has dropped some in the runs before. */
  #spareRows = 0;
  readonly runSingle: RunSingle | undefined;

  constructor(plan: ScanPlan, compile: (expression: Expression) => Compiled, use: ScanUse = {}) {
    const { lock, reading = {}, prefersColumns = false, isDrained = false, skipped } = use;
    this.#reading = reading;
    this.#isDrained = isDrained;
    this.#plan = plan;
    this.#codec = tableCodec(plan.table);
    this.#decoder = use.decoder ?? this.#codec.decoder(plan.columnIds);
    this.#index = this.#codec.indexCodec(plan.indexId);
    this.#entries = entryDecoder(this.#codec, this.#index, plan.columnIds, this.#decoder);
    this.#ranges = new RangeMaker(this.#index, plan, compile);
    const terms = plan.constraint?.terms;
    this.#found = terms && new FoundRows(this.#index, terms, compile);
    const keyOf = terms === undefined ? this.#ranges.singleKey : undefined;
    this.runSingle = keyOf && ((frame) => this.#single(keyOf(frame), frame));
    this.#filter = plan.filter === undefined ? undefined : compile(plan.filter);
    this.#fetcher = new RowFetcher({
      codec: this.#codec,
      decoder: this.#decoder,
      index: this.#index,
      entries: this.#entries,
      filter: this.#filter,
      lock,
      reading,
    });
    this.#searches = new EntryReader(plan, this.#index, this.#fetcher, reading);
    const { skipping } = plan;
    this.#skipScan = skipping && new SkipScan({ ...plan, skipping }, this.#index, compile, reading);
    this.#limitHint = plan.limitHint === undefined ? undefined : compile(plan.limitHint);
    this.#isPrimary = plan.indexId === plan.table.primaryIndex.id;
    const isWorthColumns = prefersColumns || plan.filter !== undefined;
    const filtering = isWorthColumns ? ColumnScan.of(plan, compile, reading) : undefined;
    this.#columns = isWorthColumns
      ? (filtering ?? ColumnScan.of({ ...plan, filter: undefined }, compile, reading))
      : undefined;
    const takesAll = prefersColumns && isDrained;
    this.#spanColumns = takesAll ? ColumnScan.ofSpan(plan, compile, reading) : undefined;
    const isFilterLeft = this.#columns !== undefined && filtering === undefined;
    if (isFilterLeft && plan.filter !== undefined) {
      this.#waitingFilter = compileColumnFilter(plan.filter, compile);
    }
    if (this.#isPrimary && this.#filter?.suspends === false) {
      this.#sieve = once(() => RowSieve.of(plan, compile));
      this.#lateColumns = once(() => ColumnScan.ofRest(plan, compile, reading));
    }
    if (plan.wide !== undefined && (plan.limitHint ?? plan.skipping) === undefined) {
      this.#whole = once(() => new ScanOperator(asWholeScan(plan), compile, { isDrained }));
    }
    this.#skipped = skipped;
    this.#skippedAhead = use.skippedAhead;
    keepLayout(this);
  }

  run(frame: Frame): AsyncGenerator<Batch> {
    const blocks = this.runBlocks(frame);
    return blocks === undefined ? this.#rows(frame) : asBatches(blocks, frame.run.pacer);
  }

  runBlocks(frame: Frame): Blocks | undefined {
    const blocks = this.#columnsOfRun()?.run(frame, this.#isDrained);
    const filter = this.#waitingFilter;
    return blocks && filter ? filterBlocks(blocks, filter, this.#plan, frame) : blocks;
  }

  runShort(frame: Frame, rowsWanted: number): ShortRun {
    if (this.runSingle !== undefined) return nowOrLater(this.runSingle(frame));
    const isShort =
      rowsWanted <= this.#shortRows(frame) || (this.#limitHint ?? this.#skipped) === undefined;
    if (!isShort || (this.#found ?? this.#skipScan ?? this.#columnsOfRun()) !== undefined)
      return this.run(frame);
    return nowOrLater(
      andThen(this.#ranges.make(frame), (range) => this.#search(range, rowsWanted, frame)),
    );
  }

  #shortRows({ run }: Frame): number {
    if ((this.#filter ?? this.#skipped) !== undefined) return shortRowsMax.someDropped;
    return Math.min(shortRowsMax.allKept, run.pacer.batchRows);
  }

  #search(range: ScanRange, rowsWanted: number, frame: Frame): Eventual<ShortRun> {
    const span = range.kind === "spans" && range.spans.length === 1 ? range.spans[0] : undefined;
    const expecting = span && !this.#limitHint && frame.run.transaction.expectScans([span]);
    if (expecting) return expecting.then(() => this.#rows(frame, range));
    const chunk =
      span &&
      frame.run.scanNow(span, {
        isUnchecked: this.#reading.isUnchecked === true,
        rowsMax: Math.min(rowsWanted + this.#spareRows, this.#shortRows(frame)),
        reverse: this.#plan.reverse,
      });
    if (chunk === undefined) return this.#rows(frame, range);
    const { rows: entries, rest } = chunk;
    if (rest !== undefined && this.#whole !== undefined && entries.length < rowsWanted)
      return this.#rows(frame, range);
    this.#spanColumns?.countRowRun();
    this.reads(frame).scans++;
    frame.pacer.count(callTicks + rowTicks * entries.length);
    return andThen(this.#kept(entries, frame), ({ kept, entryCount }) => {
      if (kept.length >= rowsWanted || (rest === undefined && entryCount === entries.length))
        return kept;
      if (kept.length < entryCount)
        this.#spareRows = Math.min(2 * this.#spareRows + 1, filteredRowsMore);
      const rowsMax = Math.min(rowsWanted + filteredRowsMore, batchRowsMax);
      const behind = rest === undefined ? [] : this.#scan(rest, rowsMax, { rows: 0 }, frame);
      return inBatches(kept, this.#keepEntries(entries.slice(entryCount), frame), behind);
    });
  }

  #columnsOfRun(): ColumnScan | undefined {
    return this.#spanColumns?.leavesRunToRows === false ? this.#spanColumns : this.#columns;
  }

  async *#rows(frame: Frame, made?: ScanRange): AsyncGenerator<Batch> {
    this.#spanColumns?.countRowRun();
    if (this.#found !== undefined) {
      this.reads(frame).scans++;
      for await (const rows of this.#foundRows(this.#found, frame)) {
        const kept = await this.#keep(rows, frame);
        if (kept.length > 0) yield kept;
      }
      return;
    }
    const making = made ?? this.#ranges.make(frame);
    const range = making instanceof Promise ? await making : making;
    this.reads(frame).scans++;
    if (range.kind === "points") {
      const keys = this.#plan.reverse ? [...range.keys].reverse() : range.keys;
      for (let start = 0; start < keys.length;) {
        const rows = await this.#fetcher.fetch(keys.slice(start, start + batchRowsMax), frame);
        start += rows.length;
        const kept = await this.#keep(rows.filter(isRow), frame);
        if (kept.length > 0) yield kept;
        const pause = frame.run.pacer.pace();
        if (pause !== undefined) await pause;
      }
      return;
    }
    const taken = this.#limitHint && (await rowsWanted(this.#limitHint, frame));
    const limit = taken && taken + (this.#skippedAhead?.rows ?? 0);
    const { run } = frame;
    if (range.kind === "prefixes") {
      yield* this.#keepAll(this.#searches.ofPrefixes(range, run), frame, limit);
      return;
    }
    if (
      (this.#limitHint ?? this.#skipScan) === undefined &&
      run.transaction.readTimestamp === undefined
    ) {
      const spans = range.kind === "buckets" ? range.buckets.flat() : range.spans;
      await run.transaction.expectScans(spans);
    }
    const { wide } = this.#plan;
    if (wide && this.#whole && range.kind === "spans" && (await isWide(range.spans, wide, frame))) {
      noteWholeScan(run, this.#plan);
      yield* this.#whole().run(frame);
      return;
    }
    const expected = this.#filter === undefined ? limit : limit && limit + filteredRowsMore;
    if (
      range.kind === "buckets" ||
      (this.#plan.mergedFrom !== undefined && range.spans.length > 1)
    ) {
      yield* this.#keepAll(this.#searches.merged(range, expected, run), frame, expected);
      return;
    }
    const rowsMax = Math.min(expected ?? batchRowsMax, batchRowsMax);
    const spans = this.#plan.reverse ? [...range.spans].reverse() : range.spans;
    if (this.#skipScan !== undefined) {
      yield* this.#skipScan.rows(spans, frame, (entries) => this.#keepEntries(entries, frame));
      return;
    }
    if (spans.length > 1 && limit === undefined) {
      yield* this.#scanSpans(spans, frame);
      return;
    }
    const skipped = this.#skipped && (await evaluateOne(this.#skipped, frame.row, frame));
    const skipping = { rows: this.#filter === undefined ? Number(skipped ?? 0) : 0 };
    for (const span of spans) yield* this.#scan(span, rowsMax, skipping, frame, limit);
  }

  #single(key: Eventual<Uint8Array | undefined>, frame: Frame): Eventual<readonly Row[]> {
    if (key instanceof Promise) return key.then((made) => this.#single(made, frame));
    this.reads(frame).scans++;
    if (key === undefined) return [];
    return andThen(this.#fetcher.fetch([key], frame), ([row]) =>
      row === undefined ? [] : this.#keep([row], frame),
    );
  }

  /** Whether each outer row gives whole keys, so that `lookup` can read with one request. */
  get isPointLookup(): boolean {
    return this.#ranges.isPoints;
  }

  /** The rows that each of these outer rows finds, in their order. With many keys or long rows, only for the first ones: one at least. */
  lookup(outerRows: readonly Row[], frame: Frame): Promise<readonly Batch[]> {
    return measureLookup(this.#plan, frame.run, () => this.#lookup(outerRows, frame));
  }

  async #lookup(outerRows: readonly Row[], frame: Frame): Promise<readonly Batch[]> {
    const keys: Uint8Array[] = [];
    const owners: number[] = [];
    const frames: Frame[] = [];
    const found: Row[][] = [];
    for (const [owner, outerRow] of outerRows.entries()) {
      if (keys.length >= lookupKeysMax) break;
      const inner = new Frame(frame.run, frame, outerRow);
      const own: Row[] = [];
      frames.push(inner);
      found.push(own);
      const making = this.#ranges.make(inner);
      const range = making instanceof Promise ? await making : making;
      if (range.kind === "prefixes") {
        const entries = this.#searches.ofPrefixes(range, frame.run);
        for await (const rows of this.#keepAll(entries, inner)) own.push(...rows);
        break;
      }
      if (range.kind !== "points") continue;
      for (const key of range.keys) {
        keys.push(key);
        owners.push(owner);
      }
    }
    // Many outer rows may find one row, which is read and decoded once.
    const distinct = new DistinctKeys(keys);
    let fetched = await this.#fetcher.fetch(distinct.keys, frame);
    let rows = distinct.spread(fetched);
    while (owners[rows.length] === 0) {
      await frame.run.pacer.pace();
      fetched = fetched.concat(
        await this.#fetcher.fetch(distinct.keys.slice(fetched.length), frame),
      );
      rows = distinct.spread(fetched);
    }
    const unfinished = owners[rows.length];
    if (unfinished !== undefined) {
      found.length = unfinished;
      rows = rows.slice(0, owners.indexOf(unfinished));
    }
    const reads = this.reads(frame);
    reads.scans += found.length;
    reads.rows += rows.filter(isRow).length;
    for (const [at, row] of rows.entries()) {
      const owner = owners[at];
      const inner = owner === undefined ? undefined : frames[owner];
      if (row === undefined || owner === undefined || inner === undefined) continue;
      if (this.#filter === undefined || (await evaluateOne(this.#filter, row, inner)) === true) {
        found[owner]?.push(row);
      }
    }
    return found;
  }

  /** Under a limit, each row may be the last one that is needed. So the first are made by themselves, and then twice as many each time. */
  async *#keepAll(
    source: AsyncIterable<readonly KeyValue[]>,
    frame: Frame,
    firstRows = Infinity,
  ): AsyncGenerator<Batch> {
    let taken = 0;
    for await (const entries of source) {
      let start = 0;
      do {
        const some = entries.slice(start, start + Math.max(firstRows - taken, taken));
        yield* this.#keepEntries(some, frame);
        start += some.length;
        taken += some.length;
      } while (start < entries.length);
    }
  }

  /** The rows that a GIN index finds; all, if that is no way to find them. */
  async *#foundRows(found: FoundRows, frame: Frame): AsyncGenerator<readonly Row[]> {
    const { run } = frame;
    const { prefix } = this.#codec.primary;
    const scan = async (span: Span, rowsMax: number): Promise<ScanChunk> => {
      const pause = run.pacer.pace();
      if (pause !== undefined) await pause;
      return run.scan(span, { rowsMax: Math.min(rowsMax, run.pacer.readRows), ...this.#reading });
    };
    const batches = await found.keys(frame, scan);
    if (batches !== undefined) {
      for await (const keys of batches) {
        const primaryKeys = keys.map((key) => Buffer.concat([prefix, key]));
        for (let left = primaryKeys; left.length > 0;) {
          const rows = await this.#fetcher.fetchPrimary(left, frame);
          yield rows.filter(isRow);
          left = left.slice(rows.length);
        }
      }
      return;
    }
    for (let rest: Span | undefined = prefixSpan(prefix); rest !== undefined;) {
      const chunk: ScanChunk = await scan(rest, batchRowsMax);
      ({ rest } = chunk);
      yield chunk.rows.map(({ key, value }) => this.#decoder.decode(key, value));
    }
  }

  /** Many spans mostly have few entries each. These go on together, so that their rows are read, and locked, with one request. */
  async *#scanSpans(spans: readonly Span[], frame: Frame): AsyncGenerator<Batch> {
    const { run } = frame;
    const options = { rowsMax: run.pacer.readRows, reverse: this.#plan.reverse, ...this.#reading };
    let entries: KeyValue[] = [];
    let bytes = 0;
    const search = (span: Span) => run.scanNow(span, options) ?? run.scan(span, options);
    const waves = new Waves(run, search);
    for (const [at, span] of spans.entries()) {
      const coming = waves.resultFor(spans, at) ?? search(span);
      const { rows, rest } =
        coming instanceof Promise ? ((await coming) ?? (await search(span))) : coming;
      for (const row of rows) {
        entries.push(row);
        bytes += row.value.length;
      }
      const isEnough = entries.length >= options.rowsMax || bytes >= gatheredBytesMax;
      const isTurnOver = at % gatheredSpansMax === gatheredSpansMax - 1 || at === spans.length - 1;
      if (isEnough || isTurnOver || rest !== undefined) {
        yield* this.#keepEntries(entries, frame);
        entries = [];
        bytes = 0;
      }
      if (rest !== undefined) yield* this.#scan(rest, batchRowsMax, { rows: 0 }, frame);
      const pause = run.pacer.pace();
      if (pause !== undefined) await pause;
    }
  }

  /** If the first rows are not enough, each read takes more than the one before, or as many as should give the `limit`. */
  async *#scan(
    span: Span,
    firstRows: number,
    skipping: { rows: number },
    frame: Frame,
    limit = 0,
  ): AsyncGenerator<Batch> {
    const mayReadAhead = this.#isDrained && !this.#plan.reverse;
    // The entries of one value mostly come with the first read.
    const isNarrow = (this.#plan.constraint?.equalities.length ?? 0) > 0;
    let rest: Span | undefined = span;
    const counts = { read: 0, kept: 0 };
    for (let rowsMax = firstRows; rest !== undefined; rowsMax = nextRows(rowsMax, counts, limit)) {
      if (mayReadAhead && (rest !== span || !isNarrow)) {
        const options = { rowsMax: frame.run.pacer.readRows, ...this.#reading };
        for await (const { rows } of readAhead(frame.run, rest, options)) {
          yield* this.#keepEntries(rows, frame);
        }
        return;
      }
      const isSifting = this.#plan.constraint === undefined || 2 * counts.kept < counts.read;
      const columns = isSifting && rowsMax > rowsBeforeColumns ? this.#lateColumns?.() : undefined;
      if (columns !== undefined) {
        yield* asBatches(columns.runRest(rest, frame), frame.run.pacer);
        return;
      }
      const { run } = frame;
      const options: ScanOptions = {
        isUnchecked: this.#reading.isUnchecked === true,
        rowsMax: Math.min(rowsMax, run.pacer.readRows),
        reverse: this.#plan.reverse,
        isLong: rest !== span && rowsMax >= batchRowsMax,
      };
      const chunk: ScanChunk =
        (rest === span ? run.scanNow(span, options) : undefined) ?? (await run.scan(rest, options));
      rest = chunk.rest;
      const skipped = Math.min(skipping.rows, chunk.rows.length);
      skipping.rows -= skipped;
      if (skipped > 0) yield await this.#keep(new Array<Row>(skipped).fill([]), frame);
      const entries = skipped > 0 ? chunk.rows.slice(skipped) : chunk.rows;
      counts.read += entries.length;
      if (entries.length > Math.min(2 * sampleRows, run.pacer.batchRows)) {
        for await (const kept of this.#keepEntries(entries, frame)) {
          counts.kept += kept.length;
          yield kept;
        }
        continue;
      }
      // These are one batch, which is not worth a generator.
      const keeping = this.#kept(entries, frame);
      const { kept, entryCount } = keeping instanceof Promise ? await keeping : keeping;
      counts.kept += kept.length;
      if (kept.length > 0) yield kept;
      if (entryCount < entries.length) yield* this.#keepEntries(entries.slice(entryCount), frame);
      const pause = run.pacer.pace();
      if (pause !== undefined) await pause;
    }
  }

  /** The rows of these entries that pass the filter. */
  async *#keepEntries(entries: readonly KeyValue[], frame: Frame): AsyncGenerator<Batch> {
    const { pacer } = frame.run;
    const maySieve = entries.length > 2 * sampleRows && this.#sieve !== undefined;
    let sieve: RowSieve | undefined;
    let start = 0;
    do {
      const end = start + (maySieve && start === 0 ? sampleRows : pacer.batchRows);
      const part = start === 0 && end >= entries.length ? entries : entries.slice(start, end);
      const { kept, entryCount } = await (sieve === undefined
        ? this.#kept(part, frame)
        : this.#sieved(sieve, part, frame));
      // The rows that pass are decoded twice.
      if (maySieve && start === 0 && 2 * kept.length < sampleRows) sieve = this.#sieve?.();
      if (kept.length > 0) yield kept;
      const pause = pacer.pace();
      if (pause !== undefined) await pause;
      start += entryCount;
    } while (start < entries.length);
  }

  async #sieved(sieve: RowSieve, entries: readonly KeyValue[], frame: Frame): Promise<KeptRows> {
    const passing = await sieve.passing(entries, frame);
    this.reads(frame).rows += entries.length;
    noteRowsRemoved(frame.run, this.#plan, entries.length - passing.length);
    const kept = passing.map(({ key, value }) => this.#decoder.decode(key, value));
    return { kept, entryCount: entries.length };
  }

  /** Like `#keepEntries`, for one batch. */
  #kept(entries: readonly KeyValue[], frame: Frame): Eventual<KeptRows> {
    const keep = (rows: readonly Row[], entryCount: number): Eventual<KeptRows> =>
      andThen(this.#keep(rows, frame), (kept) => ({ kept, entryCount }));
    const decoder = this.#entries;
    if (decoder !== undefined) {
      const rows = entries.map(({ key, value }) => decoder.decode(key, value));
      return keep(rows, rows.length);
    }
    const keys = entries.map(({ value }) => this.#codec.primaryKeyOfEntry(this.#index, value));
    return andThen(this.#fetcher.fetchPrimary(keys, frame), (rows) =>
      keep(rows.filter(isRow), rows.length),
    );
  }

  reads({ run }: Frame): ReadCount {
    const { table, indexId, constraint } = this.#plan;
    const isWhole = this.#isPrimary && constraint === undefined;
    return isWhole ? run.usage.table(table.id).whole : run.usage.index(table.id, indexId);
  }

  #keep(rows: readonly Row[], frame: Frame): Eventual<Batch> {
    this.reads(frame).rows += rows.length;
    return this.#filtered(rows, frame);
  }

  #filtered(rows: readonly Row[], frame: Frame): Eventual<Batch> {
    if (this.#filter === undefined || rows.length === 0) return rows;
    return andThen(filterBatch(this.#filter, rows, frame), (kept) => {
      noteRowsRemoved(frame.run, this.#plan, rows.length - kept.length);
      return kept;
    });
  }
}

function nextRows(
  lastRows: number,
  { read, kept }: { readonly read: number; readonly kept: number },
  limit: number,
): number {
  const rows = kept < limit ? (1.5 * (limit - kept) * read) / kept : Infinity;
  return rows < batchRowsMax
    ? Math.min(8 * lastRows, Math.ceil(rows) + filteredRowsMore)
    : 8 * lastRows;
}

async function rowsWanted(hint: Compiled, frame: Frame): Promise<number | undefined> {
  const limit = await evaluateOne(hint, frame.row, frame);
  return limit === null ? undefined : Math.max(1, Number(limit));
}

function isRow<T>(row: T | undefined): row is T {
  return row !== undefined;
}
