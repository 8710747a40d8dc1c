import { hasNoNulls } from "#catalog/descriptor.ts";
import type { AggregateCall, Expression, SortKey } from "#sql/bind/expression.ts";
import { slotOf } from "#sql/bind/plan-steps.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { AggregatePlan, QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { boolType, int8Type } from "#sql/bind/type-ref.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import { withoutWidening } from "#sql/bind/widening.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { provideOrder } from "./elide-sorts.ts";
import { keyParts } from "./key-parts.ts";
import { append } from "./split-alternatives.ts";

/** min(key) and max(key) read one end of an index. Scans have their indexes by now. */
export function minMaxByIndex(plan: QueryPlan): QueryPlan {
  const mapped = mapInputs(plan, minMaxByIndex);
  return mapped.kind === "aggregate" ? readEnds(mapped) : mapped;
}

/** Whether all that it computes are least and greatest values. */
export function isMinOrMax(plan: AggregatePlan): boolean {
  if (plan.groups.length > 0 || plan.groupingSets !== undefined) return false;
  if (plan.aggregates.length === 0 || plan.groupingCalls.length > 0) return false;
  return plan.aggregates.every(
    ({ fn, filter }) => filter === undefined && (fn.name === "max" || fn.name === "min"),
  );
}

/**
 * The aggregate over one row for each of its calls. Each of these is a row of the input, so none spoils another call's result.
 * The same plan unless indexes help all of them.
 */
export function readEnds(plan: AggregatePlan): AggregatePlan {
  if (!isMinOrMax(plan)) return plan;
  if (plan.aggregates.length > 1 && isVolatilePlan(plan.input)) return plan;
  const ends = plan.aggregates.flatMap((call) => endOf(plan.input, call) ?? []);
  return ends.length === plan.aggregates.length ? { ...plan, input: ends.reduce(append) } : plan;
}

function endOf(input: QueryPlan, call: AggregateCall): QueryPlan | undefined {
  const arg = call.args[0] && withoutWidening(call.args[0]);
  const isMax = call.fn.name === "max";
  if (arg?.kind !== "column") return arg && endOfExpression(input, arg, isMax);
  return endsOfBranches(input, arg.slot, isMax) ?? endOfRead(input, arg.slot, isMax);
}

/** The ends of all branches of a UNION ALL. Undefined if the plan is none, or an index does not help each. */
function endsOfBranches(plan: QueryPlan, slot: number, isMax: boolean): QueryPlan | undefined {
  if (plan.kind === "project") {
    const source = plan.expressions[slot];
    const input =
      source?.kind === "column" ? endsOfBranches(plan.input, source.slot, isMax) : undefined;
    return input && { ...plan, input };
  }
  if (plan.kind !== "setOperation" || plan.operation !== "union" || !plan.all) return undefined;
  const [left, right] = [plan.left, plan.right].map(
    (branch) => endsOfBranches(branch, slot, isMax) ?? endOfRead(branch, slot, isMax),
  );
  return left && right && { ...plan, left, right };
}

function endOfRead(input: QueryPlan, slot: number, isMax: boolean): QueryPlan | undefined {
  const filtered = withoutNulls(input, slot);
  const column = input.columns[slot];
  return filtered && column && firstRowBy(slotOf(column, slot), filtered, isMax);
}

/** `max(lower(name))`, where an index has that expression. */
function endOfExpression(input: QueryPlan, arg: Expression, isMax: boolean): QueryPlan | undefined {
  if (input.kind !== "scan" || arg.result.type.category === "C") return undefined;
  const isIndexed = input.table.secondaryIndexes.some(
    (index) => keyParts(input, index).idOf(arg) !== undefined,
  );
  return isIndexed ? firstRowBy(arg, whereNotNull(input, arg), isMax) : undefined;
}

/** The expression has no nulls in the plan, so where they would stand does not matter. */
function firstRowBy(
  expression: Expression,
  plan: QueryPlan,
  isMax: boolean,
): QueryPlan | undefined {
  const key: SortKey = { expression, descending: isMax, nullsFirst: isMax };
  const ordered = provideOrder(plan, [key], true);
  if (ordered === undefined) return undefined;
  return {
    kind: "limit",
    input: ordered,
    limit: { kind: "constant", value: 1n, result: int8Type },
    offset: undefined,
    tieKeys: undefined,
    columns: ordered.columns,
  };
}

/** The plan without the rows in which the column is null; undefined when it is not a plain read of a table. */
function withoutNulls(plan: QueryPlan, slot: number): QueryPlan | undefined {
  if (plan.kind === "project") {
    const source = plan.expressions[slot];
    const input = source?.kind === "column" ? withoutNulls(plan.input, source.slot) : undefined;
    return input === undefined ? undefined : { ...plan, input };
  }
  if (plan.kind !== "scan") return undefined;
  const columnId = plan.columnIds[slot];
  const column = plan.table.columns.find((one) => one.id === columnId);
  if (column === undefined) return undefined;
  if (hasNoNulls(column)) return plan;
  const shape = plan.columns[slot];
  if (shape === undefined) return undefined;
  const arg: Expression = {
    kind: "column",
    slot,
    name: column.name,
    table: plan.alias,
    result: { type: shape.type, typmod: shape.typmod },
  };
  return whereNotNull(plan, arg);
}

function whereNotNull(scan: ScanPlan, arg: Expression): ScanPlan {
  const notNull: Expression = { kind: "nullTest", arg, negated: true, result: boolType };
  return { ...scan, filter: allOf([...conjunctsOf(scan.filter), notNull]) };
}
