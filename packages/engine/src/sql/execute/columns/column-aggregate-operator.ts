import type { Expression } from "#sql/bind/expression.ts";
import type { AggregatePlan } from "#sql/bind/query-plan.ts";
import { shortRun } from "#sql/execute/short-run.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { batchRowsMax } from "#sql/execute/operator.ts";
import type { Batch, Compiled, Operator, ShortRun } from "#sql/execute/operator.ts";
import { TaskMaker } from "#sql/execute/tasks/task-maker.ts";
import { BlockGrouping } from "./block-grouping.ts";
import { compileColumnAggregate, type ColumnAggregate } from "./column-aggregates.ts";
import type { ColumnScan } from "./column-scan.ts";

/** Undefined: no task could do the work. `byRows` does the same work where memory does not hold all groups, and for few rows. */
export function columnAggregate(
  plan: AggregatePlan,
  scan: ColumnScan | undefined,
  compile: (expression: Expression) => Compiled,
  byRows: () => Operator,
): Operator | undefined {
  const { groups, groupingSets, groupingCalls } = plan;
  if (scan === undefined || groupingSets !== undefined || groupingCalls.length > 0)
    return undefined;
  if (!groups.every((group) => group.kind === "column")) return undefined;
  const aggregates: ColumnAggregate[] = [];
  for (const call of plan.aggregates) {
    const aggregate = call.distinct ? undefined : compileColumnAggregate(call, compile);
    if (aggregate === undefined) return undefined;
    aggregates.push(aggregate);
  }
  const slots = groups.map(({ slot }) => slot);
  const isAlwaysEnough = slots.length === 0 && !scan.columns.isPartial;
  return new ColumnAggregateOperator(
    scan,
    slots,
    aggregates,
    isAlwaysEnough ? undefined : byRows(),
  );
}

/** Whether it looks at nothing of its rows, as `count(*)` does. */
export function onlyCounts({ groups, aggregates }: AggregatePlan): boolean {
  return (
    groups.length === 0 &&
    aggregates.every(
      ({ args, filter, orderBy }) => args.length + orderBy.length === 0 && filter === undefined,
    )
  );
}

/** Groups and aggregates the rows of a scan a column at a time. The result is that of AggregateOperator. */
class ColumnAggregateOperator implements Operator {
  readonly #scan: ColumnScan;
  readonly #slots: readonly number[];
  readonly #tasks: TaskMaker;
  readonly #aggregates: readonly ColumnAggregate[];
  readonly #byRows: Operator | undefined;

  constructor(
    scan: ColumnScan,
    slots: readonly number[],
    aggregates: readonly ColumnAggregate[],
    byRows: Operator | undefined,
  ) {
    this.#byRows = byRows;
    this.#scan = scan;
    this.#slots = slots;
    this.#tasks = new TaskMaker(scan.plan, {
      slots,
      aggregates: aggregates.map(({ call }) => call),
    });
    this.#aggregates = aggregates;
  }

  run(frame: Frame): ReturnType<Operator["run"]> {
    return this.#leaveToRows()?.run(frame) ?? this.#run(frame);
  }

  runShort(frame: Frame): ShortRun {
    const byRows = this.#leaveToRows();
    return byRows === undefined ? this.#run(frame) : shortRun(byRows, frame);
  }

  #leaveToRows(): Operator | undefined {
    if (!this.#scan.leavesRunToRows) return undefined;
    this.#scan.countRowRun();
    return this.#byRows;
  }

  async *#run(frame: Frame): AsyncGenerator<Batch> {
    const memory = new KeptBytes(frame.run);
    try {
      const grouped = await this.#group(frame, memory);
      if (grouped !== undefined) return yield* resultsOf(grouped, frame);
    } finally {
      memory.release();
    }
    if (this.#byRows !== undefined) yield* this.#byRows.run(frame);
  }

  /** Undefined: there are so many groups that some have to wait on disk, for which rows are needed. */
  async #group(frame: Frame, memory: KeptBytes): Promise<BlockGrouping | undefined> {
    const { run } = frame;
    const grouping = new BlockGrouping(this.#scan.columns, this.#slots, this.#aggregates);
    const maySpill = this.#slots.length > 0 && run.spill?.isOpen === true;
    for await (const part of this.#scan.measured(frame, this.#tasks)) {
      const blockBytes =
        "block" in part ? await grouping.add(part, frame) : grouping.addPartial(part.rows);
      // The groups of one block may be more than a small limit allows.
      if (maySpill && blockBytes > (run.memory.bytesMax - run.memory.bytes) / 2) return undefined;
      memory.grow(blockBytes);
      if (maySpill && memory.spillSpace() !== undefined) return undefined;
    }
    // Without group columns there is one group even over nothing.
    if (this.#slots.length === 0) grouping.groupFor([]);
    return grouping;
  }
}

async function* resultsOf({ keys, states }: BlockGrouping, { run }: Frame): AsyncGenerator<Batch> {
  let rows: Row[] = [];
  for (let group = 0; group < keys.size; group++) {
    const row = keys.copyKey(group, []);
    for (const state of states) {
      const result = state.states.result(group, run);
      row.push(result instanceof Promise ? await result : result);
    }
    rows.push(row);
    if (rows.length < batchRowsMax) continue;
    yield rows;
    rows = [];
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  if (rows.length > 0) yield rows;
}
