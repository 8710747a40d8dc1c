import type { Span } from "#base/ids.ts";
import { prefixSpan } from "#base/keys.ts";
import type { ReadOptions } from "#kv/api.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { measureParts, noteRowsRemoved } from "#sql/execute/measure.ts";
import type { Compiled } from "#sql/execute/operator.ts";
import { readAhead, readInTurn } from "#sql/execute/read-ahead.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import { compileColumnFilter, type ColumnFilter } from "./column-filter.ts";
import { Selection } from "./selection.ts";
import { TableColumns, type ColumnBlock } from "./table-columns.ts";

export interface SelectedRows {
  readonly block: ColumnBlock;
  /** Not empty. Valid until the next ones are asked for. */
  readonly selection: Selection;
}

/** Reads a whole table in columns. The node keeps those of its own ranges as long as nobody writes there. */
export class ColumnScan {
  readonly #plan: ScanPlan;
  readonly #span: Span;
  readonly #columns: TableColumns;
  readonly #filter: ColumnFilter | undefined;
  readonly #reading: ReadOptions;

  private constructor(plan: ScanPlan, filter: ColumnFilter | undefined, reading: ReadOptions) {
    const codec = tableCodec(plan.table);
    this.#plan = plan;
    this.#span = prefixSpan(codec.primary.prefix);
    this.#columns = new TableColumns(codec, plan.columnIds);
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
      plan.mergesBuckets !== true &&
      !plan.reverse;
    if (!isWhole) return undefined;
    if (plan.filter === undefined) return new ColumnScan(plan, undefined, reading);
    const filter = compileColumnFilter(plan.filter, compile);
    return filter === undefined ? undefined : new ColumnScan(plan, filter, reading);
  }

  /** For an aggregate that stands in for the scan's own operator, whose measures it keeps. */
  measured(frame: Frame): AsyncIterable<SelectedRows> {
    const parts = this.run(frame, true);
    return measureParts(this.#plan, frame.run, parts, ({ selection }) => selection.count);
  }

  /** `isDrained`: as `readAhead` asks. */
  async *run(frame: Frame, isDrained: boolean): AsyncGenerator<SelectedRows> {
    const { run } = frame;
    const { pacer, transaction } = run;
    const reads = run.usage.table(this.#plan.table.id).whole;
    reads.scans++;
    if (transaction.readTimestamp === undefined) await transaction.expectScans([this.#span]);
    const selection = new Selection();
    const options = { ...this.#reading, rowsMax: pacer.readRows, extractor: this.#columns };
    for await (const chunk of (isDrained ? readAhead : readInTurn)(run, this.#span, options)) {
      const block = this.#columns.blockOf(chunk);
      reads.rows += block.rowCount;
      selection.takeAll(block.rowCount);
      if (this.#filter !== undefined) {
        const filtering = this.#filter(block, selection, frame);
        if (filtering !== undefined) await filtering;
        noteRowsRemoved(run, this.#plan, block.rowCount - selection.count);
      }
      if (selection.count > 0) yield { block, selection };
      const pause = pacer.pace();
      if (pause !== undefined) await pause;
    }
  }
}
