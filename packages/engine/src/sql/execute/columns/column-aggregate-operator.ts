import type { Expression } from "#sql/bind/expression.ts";
import type { AggregatePlan } from "#sql/bind/query-plan.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { KeptBytes } from "#sql/execute/kept-bytes.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import { batchRowsMax } from "#sql/execute/operator.ts";
import type { Batch, Compiled, Operator } from "#sql/execute/operator.ts";
import {
  AggregateColumn,
  compileColumnAggregate,
  type ColumnAggregate,
} from "./column-aggregates.ts";
import { ColumnGroups, isGroupedByColumns } from "./column-groups.ts";
import type { ColumnScan } from "./column-scan.ts";

/** Undefined: the plan needs whole rows. `byRows` does the same work where memory does not hold all groups. */
export function columnAggregate(
  plan: AggregatePlan,
  scan: ColumnScan | undefined,
  compile: (expression: Expression) => Compiled,
  byRows: () => Operator,
): Operator | undefined {
  const { groups, groupingSets, groupingCalls } = plan;
  if (scan === undefined || groupingSets !== undefined || groupingCalls.length > 0)
    return undefined;
  if (!isGroupedByColumns(groups)) return undefined;
  const aggregates: ColumnAggregate[] = [];
  for (const call of plan.aggregates) {
    const aggregate = compileColumnAggregate(call, compile);
    if (aggregate === undefined) return undefined;
    aggregates.push(aggregate);
  }
  const columns = groups.map(({ slot, result }) => ({ slot, typeOid: result.type.oid }));
  return new ColumnAggregateOperator(
    scan,
    columns,
    aggregates,
    columns.length === 0 ? undefined : byRows(),
  );
}

/** A table's groups, each with its number as its place. */
interface Grouped {
  readonly keys: readonly Row[];
  readonly states: readonly AggregateColumn[];
}

/** For each column of a group, in the maps that number its values. */
const numberedBytes = 64;

/** Groups and aggregates a whole table a column at a time. The result is that of AggregateOperator. */
class ColumnAggregateOperator implements Operator {
  readonly #scan: ColumnScan;
  readonly #columns: readonly { readonly slot: number; readonly typeOid: number }[];
  readonly #aggregates: readonly ColumnAggregate[];
  readonly #byRows: Operator | undefined;

  constructor(
    scan: ColumnScan,
    columns: readonly { readonly slot: number; readonly typeOid: number }[],
    aggregates: readonly ColumnAggregate[],
    byRows: Operator | undefined,
  ) {
    this.#byRows = byRows;
    this.#scan = scan;
    this.#columns = columns;
    this.#aggregates = aggregates;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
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
  async #group(frame: Frame, memory: KeptBytes): Promise<Grouped | undefined> {
    const { run } = frame;
    const states = this.#aggregates.map((aggregate) => new AggregateColumn(aggregate));
    const groupBytes = states.reduce(
      (sum, state) => sum + state.states.groupBytes,
      numberedBytes * this.#columns.length,
    );
    const keysOfGroups: Row[] = [];
    let blockBytes = 0;
    const addGroup = (keys: Row): void => {
      blockBytes += rowBytes(keys) + groupBytes;
      keysOfGroups.push(keys);
      for (const state of states) state.addGroup();
    };
    const groups = new ColumnGroups(this.#columns, addGroup);
    const maySpill = this.#byRows !== undefined && run.spill?.isOpen === true;
    for await (const { block, selection } of this.#scan.measured(frame)) {
      groups.find(block, selection);
      for (const state of states) {
        const adding = state.add(block, selection, groups.groupOf, frame);
        blockBytes += adding instanceof Promise ? await adding : adding;
      }
      // The groups of one block may be more than a small limit allows.
      if (maySpill && blockBytes > (run.memory.bytesMax - run.memory.bytes) / 2) return undefined;
      memory.grow(blockBytes);
      blockBytes = 0;
      if (maySpill && memory.spillSpace() !== undefined) return undefined;
    }
    // Without group columns there is one group even over nothing.
    if (keysOfGroups.length === 0 && this.#columns.length === 0) addGroup([]);
    return { keys: keysOfGroups, states };
  }
}

async function* resultsOf({ keys, states }: Grouped, { run }: Frame): AsyncGenerator<Batch> {
  let rows: Row[] = [];
  for (const [group, groupKeys] of keys.entries()) {
    const row: Datum[] = [...groupKeys];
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
