import type { Expression } from "#sql/bind/expression.ts";
import type { AggregatePlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { RowMaker, type Batch, type Compiled, type Operator } from "#sql/execute/operator.ts";
import { RowKey } from "#sql/execute/row-table.ts";
import { compileAggregate } from "./compiled-aggregate.ts";
import { Grouping, type GroupingSet } from "./grouping.ts";

/** Each set that spills has a file and buffers of its own; the groups of a larger CUBE stay in memory. */
const spillingSetsMax = 16;

/** GROUP BY and aggregates over rows, by the hash of their keys. */
export class AggregateOperator implements Operator {
  readonly #input: Operator;
  readonly #groups: RowMaker;
  readonly #sets: readonly GroupingSet[];

  constructor(
    { groups, groupingSets = [[...groups.keys()]], groupingCalls, aggregates }: AggregatePlan,
    input: Operator,
    compile: (expression: Expression) => Compiled,
  ) {
    this.#input = input;
    this.#groups = new RowMaker(groups.map(compile));
    const shared = {
      key: new RowKey(groups.map(({ result }) => result.type.oid)),
      groupSlots: groups.map((group) => (group.kind === "column" ? group.slot : undefined)),
      aggregates: aggregates.map((call) => compileAggregate(call, compile)),
    };
    this.#sets = groupingSets.map((set) => ({
      ...shared,
      columns: groups.map((_, at) => set.includes(at)),
      groupingBits: groupingCalls.map((call) =>
        call.reduce((bits, at) => bits * 2 + (set.includes(at) ? 0 : 1), 0),
      ),
      maySpill: set.length > 0 && groupingSets.length <= spillingSetsMax,
    }));
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const groupings = this.#sets.map((set) => new Grouping(set, frame));
    try {
      for await (const rows of this.#input.run(frame)) {
        const keys = this.#groups.width === 0 ? [] : await this.#groups.makeBatch(rows, frame);
        for (const grouping of groupings) await grouping.add({ rows, keys });
      }
      for (const grouping of groupings) yield* grouping.results();
    } finally {
      for (const grouping of groupings) await grouping.close();
    }
  }
}
