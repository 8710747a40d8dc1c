/* Left joins that give each outer row the value that a correlated subquery would. */

import type { Expression, Subquery } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { slotOf } from "#sql/bind/plan-steps.ts";
import type { AggregatePlan, JoinPlan, OutputColumn, QueryPlan } from "#sql/bind/query-plan.ts";
import { boolType, outputColumn } from "#sql/bind/type-ref.ts";
import { withoutWidening } from "#sql/bind/widening.ts";
import { allOf } from "./conjuncts.ts";
import { correlatedRows, isMovable } from "./correlated-rows.ts";
import type { CorrelatedRows, GroupedShape } from "./correlated-rows.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { hasSubquery } from "./expression-facts.ts";
import { firstRowOfEach } from "./first-row-of-each.ts";
import { keepsLeftRows } from "./idle-joins.ts";
import { joinKey } from "./join-keys.ts";
import { lowered, shiftOuterPlan } from "./shift-outer.ts";

export interface Joined {
  readonly plan: JoinPlan;
  /** The subquery's value, over the plan's row. */
  readonly value: Expression;
  /** The join computes nothing from the outer row. It would do so for all rows, also those for which that fails. */
  readonly isByColumns: boolean;
}

export function joinGroups(
  outer: QueryPlan,
  subquery: Subquery,
  shape: GroupedShape,
): Joined | undefined {
  const { keys, input } = groupsOf(shape);
  const { value, valueOfNone } = shape;
  return joinLeft(outer, input, subquery, { keys, value: moved(value, keys.length), valueOfNone });
}

/** The keys, and then the aggregates. */
export function groupsOf(shape: GroupedShape): CorrelatedRows {
  const { aggregates, aggregateColumns, keys } = shape;
  const keyColumns = keys.map(({ inner }): OutputColumn => {
    const name = inner.kind === "column" ? inner.name : "key";
    return outputColumn(inner.result, name);
  });
  const groups: AggregatePlan = {
    kind: "aggregate",
    input: shiftOuterPlan(shape.input, -1),
    groups: keys.map((key) => key.inner),
    groupingSets: undefined,
    aggregates,
    groupingCalls: [],
    columns: [...keyColumns, ...aggregateColumns],
  };
  return {
    keys: keys.map((key, at) => ({ ...key, inner: slotOf(keyColumns[at] as OutputColumn, at) })),
    input: groups,
  };
}

export function joinFirstRow(
  outer: QueryPlan,
  subquery: Subquery,
  outerRows: number,
  estimator: RowEstimator,
): Joined | undefined {
  const { mode, plan, result } = subquery;
  const rows = mode === "scalar" ? firstRowOfEach(plan, outerRows, estimator) : undefined;
  const [column] = plan.columns;
  if (rows === undefined || column === undefined) return undefined;
  const valueOfNone: Expression = { kind: "constant", value: null, result };
  const value = slotOf(column, 0);
  return joinLeft(outer, rows.input, subquery, { keys: rows.keys, value, valueOfNone });
}

/** `(SELECT name FROM customers c WHERE c.id = o.customer_id)`. */
export function joinRow(outer: QueryPlan, subquery: Subquery): Joined | undefined {
  const { mode, plan, result } = subquery;
  if (mode !== "scalar" || plan.kind !== "project" || !isMovable(plan)) return undefined;
  const [value] = plan.expressions;
  const rows = correlatedRows(plan.input);
  if (rows === undefined || value === undefined || hasSubquery(value)) return undefined;
  const valueOfNone: Expression = { kind: "constant", value: null, result };
  const right = shiftOuterPlan(rows.input, -1);
  const joined = joinLeft(outer, right, subquery, { keys: rows.keys, value, valueOfNone });
  // Only of a column is it sure that it is null where no row was found.
  const showsMatch = rows.keys.every(({ inner }) => withoutWidening(inner).kind === "column");
  return joined !== undefined && showsMatch && keepsLeftRows(joined.plan) ? joined : undefined;
}

/** Keys and values are over the right row; values may mention the outer row. */
function joinLeft(
  left: QueryPlan,
  right: QueryPlan,
  { result, position }: Subquery,
  { keys, value, valueOfNone }: Pick<GroupedShape, "keys" | "value" | "valueOfNone">,
): Joined | undefined {
  const joined = joinByKeys(left, { keys, input: right });
  if (joined === undefined) return undefined;
  return {
    plan: joined.plan,
    isByColumns: keys.every(({ outer }) => withoutWidening(outer).kind === "column"),
    value: { ...joined.choose(value, valueOfNone), result, position },
  };
}

interface KeyedJoin {
  readonly plan: JoinPlan;
  /** Over the joined row: the first value where it has a match, and the second one elsewhere. */
  readonly choose: (value: Expression, valueOfNone: Expression) => Expression & { kind: "case" };
}

export function joinByKeys(
  left: QueryPlan,
  { keys, input: right }: CorrelatedRows,
): KeyedJoin | undefined {
  const width = left.columns.length;
  const [first] = keys;
  if (first === undefined) return undefined;
  const conditions = keys.map(({ condition, inner, outer, isInnerFirst }): Expression => {
    const own = moved(inner, width);
    return { ...condition, args: isInnerFirst ? [own, outer] : [outer, own] };
  });
  if (conditions.some((one) => joinKey(one, width) === undefined)) return undefined;
  const plan: JoinPlan = {
    kind: "join",
    type: "left",
    left,
    right,
    condition: allOf(conditions),
    isLateral: false,
    algorithm: "nestedLoop",
    keys: [],
    columns: [...left.columns, ...right.columns],
    ...(isSorted(left) && { keepsOrder: true }),
  };
  // A matched key is never null, since equality with null matches nothing.
  const when: Expression = {
    kind: "nullTest",
    arg: moved(first.inner, width),
    negated: true,
    result: boolType,
  };
  return {
    plan,
    choose: (value, valueOfNone) => ({
      kind: "case",
      branches: [{ when, then: lowered(moved(value, width)) }],
      otherwise: lowered(valueOfNone),
      result: value.result,
    }),
  };
}

/** As when the subqueries of a select list wait for what ORDER BY and LIMIT leave. */
function isSorted(plan: QueryPlan): boolean {
  if (plan.kind === "join") return plan.keepsOrder === true;
  if (plan.kind === "aggregate" || !("input" in plan)) return false;
  return plan.kind === "sort" || isSorted(plan.input);
}

export function moved(expression: Expression, slots: number): Expression {
  return mapColumns(expression, ({ slot, expression: column }) =>
    column.kind === "column" ? { ...column, slot: slots + slot } : undefined,
  );
}
