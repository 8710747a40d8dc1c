import { assert } from "#base/assert.ts";
import type { Span } from "#base/ids.ts";
import { prefixSpan } from "#base/keys.ts";
import { rowCountOf, type ReadOptions } from "#kv/api.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { measureParts, noteRowsRemoved } from "#sql/execute/measure.ts";
import type { Compiled } from "#sql/execute/operator.ts";
import { readAhead, readInTurn } from "#sql/execute/read-ahead.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import { RangeMaker } from "#sql/execute/scan-range.ts";
import { decodeOutcome, type Outcome } from "#sql/execute/tasks/task-codec.ts";
import { TaskMaker, type MadeTask } from "#sql/execute/tasks/task-maker.ts";
import type { SelectedRows } from "./block.ts";
import { compileColumnFilter, isLong, type ColumnFilter } from "./compute/compile-columns.ts";
import { Selection } from "./selection.ts";
import { TableColumns } from "./table-columns.ts";

/** Fewer rows of a span are read sooner one by one. */
const spanRowsMin = 256;
/** After a run with so few, this many go by rows before one tries columns again. */
const rowRunsMax = 32;
/** See RowExtractor. */
const followingMax = 15;

/**
 * Reads a table in columns: all of it, or one span of an index. The node keeps those of its own ranges for later
 * scans. For a whole table, other nodes filter the rows of theirs where they can, and may group them.
 */
export class ColumnScan {
  readonly plan: ScanPlan;
  readonly #whole: Span;
  /** Undefined: it reads all of the table. */
  readonly #ranges: RangeMaker | undefined;
  readonly columns: TableColumns;
  readonly #tasks: TaskMaker;
  readonly #filter: ColumnFilter | undefined;
  readonly #reading: ReadOptions;
  #rowRunsLeft = 0;

  private constructor(
    plan: ScanPlan,
    filter: ColumnFilter | undefined,
    reading: ReadOptions,
    span?: { readonly ranges: RangeMaker; readonly columnIds: readonly number[] },
  ) {
    const codec = tableCodec(plan.table);
    this.plan = plan;
    this.#whole = prefixSpan(codec.primary.prefix);
    this.#ranges = span?.ranges;
    const extracting = { isPartial: span !== undefined, followingMax };
    this.columns = new TableColumns(codec, (span ?? plan).columnIds, extracting);
    this.#tasks = new TaskMaker(plan);
    this.#filter = filter;
    this.#reading = reading;
  }

  /** Undefined: the scan does not read all of a table, or its filter has to wait for something. */
  static of(
    plan: ScanPlan,
    compile: (expression: Expression) => Compiled,
    reading: ReadOptions = {},
  ): ColumnScan | undefined {
    const isWhole =
      plan.indexId === plan.table.primaryIndex.id &&
      plan.constraint === undefined &&
      plan.limitHint === undefined &&
      plan.skipping === undefined &&
      plan.mergesBuckets !== true &&
      !plan.reverse;
    if (!isWhole) return undefined;
    if (plan.filter === undefined) return new ColumnScan(plan, undefined, reading);
    const filter = filterOf(plan.filter, compile);
    return filter === undefined ? undefined : new ColumnScan(plan, filter, reading);
  }

  /** The same for a scan of one span of the primary key, or of another index whose entries are only counted. */
  static ofSpan(
    plan: ScanPlan,
    compile: (expression: Expression) => Compiled,
    reading: ReadOptions,
    isOnlyCounted = false,
  ): ColumnScan | undefined {
    const { constraint, table, indexId } = plan;
    // The plan still has the columns of the conditions that its index answers.
    const columnIds = isOnlyCounted && plan.filter === undefined ? [] : plan.columnIds;
    const codec = tableCodec(table).indexCodec(indexId);
    const isOneSpan =
      (indexId === table.primaryIndex.id || (isOnlyCounted && plan.filter === undefined)) &&
      codec.buckets === 0 &&
      constraint !== undefined &&
      (constraint.points ?? constraint.anyOf ?? constraint.alternatives ?? constraint.terms) ===
        undefined &&
      (!codec.index.unique || constraint.equalities.length < codec.columns.length) &&
      plan.limitHint === undefined &&
      plan.skipping === undefined &&
      !plan.reverse;
    if (!isOneSpan) return undefined;
    const filter = plan.filter && filterOf(plan.filter, compile);
    if (plan.filter !== undefined && filter === undefined) return undefined;
    return new ColumnScan(plan, filter, reading, {
      ranges: new RangeMaker(codec, plan, compile),
      columnIds,
    });
  }

  /** For `runRest`, whatever limit the scan has. */
  static ofRest(
    plan: ScanPlan,
    compile: (expression: Expression) => Compiled,
    reading: ReadOptions,
  ): ColumnScan | undefined {
    const all = { ...plan, limitHint: undefined };
    return ColumnScan.of(all, compile, reading) ?? ColumnScan.ofSpan(all, compile, reading);
  }

  /** Whether the next run had better go by rows: no plan tells how many a span has, but the runs before it do. */
  get leavesRunToRows(): boolean {
    return this.#rowRunsLeft > 0;
  }

  countRowRun(): void {
    if (this.#rowRunsLeft > 0) this.#rowRunsLeft--;
  }

  /** For an aggregate that stands in for the scan's own operator, whose measures it keeps. Outcomes are groups. */
  measured(frame: Frame, tasks: TaskMaker): AsyncIterable<SelectedRows | Outcome> {
    return measureParts(this.plan, frame.run, this.#parts(frame, true, tasks), (part) =>
      "block" in part ? part.selection.count : part.passedCount,
    );
  }

  /** `isDrained`: as `readAhead` asks. */
  run(frame: Frame, isDrained: boolean): AsyncIterable<SelectedRows> {
    // The scan's own tasks make no groups.
    return this.#parts(frame, isDrained, this.#tasks) as AsyncIterable<SelectedRows>;
  }

  /** Goes on with a scan of the table that has read its first rows one by one. */
  runRest(rest: Span, frame: Frame): AsyncIterable<SelectedRows> {
    return this.#parts(frame, false, this.#tasks, rest) as AsyncIterable<SelectedRows>;
  }

  async *#parts(
    frame: Frame,
    isDrained: boolean,
    tasks: TaskMaker,
    rest?: Span,
  ): AsyncGenerator<SelectedRows | Outcome> {
    const { run } = frame;
    const { pacer, transaction } = run;
    const { plan, columns } = this;
    const isWhole = this.#ranges === undefined;
    const { table, indexId } = plan;
    const reads = isWhole ? run.usage.table(table.id).whole : run.usage.index(table.id, indexId);
    if (rest === undefined) reads.scans++;
    const ranges = this.#ranges;
    const span = ranges === undefined ? this.#whole : (rest ?? (await spanOf(ranges, frame)));
    if (span === undefined) return;
    if (transaction.readTimestamp === undefined) await transaction.expectScans([span]);
    const selection = new Selection();
    let rowsRead = 0;
    const lazy = new LazyTask(tasks, frame);
    // Background work rests for the statements of its own node, and cannot for those of others.
    const task = pacer.place.isBackground || !isWhole ? undefined : lazy.bytesFor;
    const options = { rowsMax: pacer.readRows, extractor: columns, task, ...this.#reading };
    for await (const chunk of (isDrained ? readAhead : readInTurn)(run, rest ?? span, options)) {
      const rowCount = rowCountOf(chunk);
      const outcome = chunk.outcome && decodeOutcome(chunk.outcome.bytes);
      reads.rows += rowCount;
      rowsRead += rowCount;
      if (outcome !== undefined) {
        noteRowsRemoved(run, plan, rowCount - outcome.passedCount);
        if (outcome.passedCount > 0) yield lazy.isGrouping ? outcome : this.#rowsOf(outcome);
        await pacer.pace();
        continue;
      }
      for (const block of columns.blocksOf(chunk)) {
        selection.takeAll(block.rowCount);
        const filtering = this.#filter?.(block, selection, frame);
        if (filtering !== undefined) await filtering;
        noteRowsRemoved(run, plan, block.rowCount - selection.count);
        if (selection.count > 0) yield { block, selection };
        const pause = pacer.pace();
        if (pause !== undefined) await pause;
      }
    }
    if (!isWhole && rowsRead < spanRowsMin) this.#rowRunsLeft = rowRunsMax;
  }

  #rowsOf({ rows }: Outcome): SelectedRows {
    return { block: this.columns.blockOfRows(rows), selection: Selection.ofAll(rows.length) };
  }
}

/** Undefined: the condition has to wait for something, such as a subquery, or is too long for a task. */
function filterOf(
  condition: Expression,
  compile: (expression: Expression) => Compiled,
): ColumnFilter | undefined {
  if (isLong(condition) || compile(condition).suspends) return undefined;
  return compileColumnFilter(condition, compile);
}

/** Undefined if its bounds leave no key. */
async function spanOf(ranges: RangeMaker, frame: Frame): Promise<Span | undefined> {
  const range = await ranges.make(frame);
  assert(range.kind === "spans" && range.spans.length <= 1, "a scan in columns has one span");
  return range.spans[0];
}

/** The task of one run, made when the scan first gets to a range of another node. */
class LazyTask {
  readonly #maker: TaskMaker;
  readonly #frame: Frame;
  #made: { readonly task: MadeTask | undefined } | undefined;

  constructor(maker: TaskMaker, frame: Frame) {
    this.#maker = maker;
    this.#frame = frame;
  }

  get isGrouping(): boolean {
    return this.#made?.task?.isGrouping === true;
  }

  /** All rows of some columns come sooner from a replica on this node. */
  readonly bytesFor = (isFar: boolean): Uint8Array | undefined => {
    const { task } = (this.#made ??= { task: this.#maker.make(this.#frame) });
    return isFar || task?.isReducing === true ? task?.bytes : undefined;
  };
}
