import type { AggregateCall, Expression } from "#sql/bind/expression.ts";
import type { AggregatePlan } from "#sql/bind/query-plan.ts";
import { goesInWaves } from "#sql/execute/waves.ts";

interface Lifted {
  /** Those of the input, and behind them the arguments. */
  readonly columns: readonly Expression[];
  readonly aggregates: readonly AggregateCall[];
}

/**
 * Moves arguments with subqueries into a projection of the input, which can run those of many rows side by side. An aggregate takes its
 * rows one by one. Undefined if there are none.
 */
export function liftSubqueries(plan: AggregatePlan): Lifted | undefined {
  if (!plan.aggregates.some((call) => takesEachRow(call) && call.args.some(goesInWaves)))
    return undefined;
  const columns = plan.input.columns.map((result, slot) => columnAt(slot, result));
  const lift = (arg: Expression) =>
    goesInWaves(arg) ? columnAt(columns.push(arg) - 1, arg.result) : arg;
  const aggregates = plan.aggregates.map((call) =>
    takesEachRow(call) ? { ...call, args: call.args.map(lift) } : call,
  );
  return { columns, aggregates };
}

/** Whether all of its arguments are evaluated for each row, and only as arguments. */
function takesEachRow(call: AggregateCall): boolean {
  const isOrderedSet = call.fn.orderedSet !== undefined;
  return call.filter === undefined && !call.distinct && !isOrderedSet;
}

function columnAt(slot: number, result: Expression["result"]): Expression {
  return { kind: "column", slot, name: "", result };
}
