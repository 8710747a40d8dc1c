import type { Expression } from "#sql/bind/expression.ts";
import { slotOf } from "#sql/bind/plan-steps.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { typeRef } from "#sql/bind/type-ref.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { groupedShape, reachesMost } from "./correlated-rows.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { allRowsOfEach, firstRowOfEach } from "./first-row-of-each.ts";
import { groupsOf, joinByKeys, moved } from "./join-for-subquery.ts";
import { pushFilters } from "./push-filters.ts";
import { manyRowsMin } from "./read-cost.ts";
import { areNeededOfAll, usedBelow, type RowUse } from "./row-use.ts";

/**
 * Makes a plain join of a lateral one that takes all its rows, the first one or aggregates, where it would run for many left rows. The
 * conditions of those have to be in their scans by now.
 */
export function unnestLaterals(
  plan: QueryPlan,
  estimator: RowEstimator,
  context: EvalContext,
  use: RowUse,
): QueryPlan {
  const join = mapInputs(plan, (input) =>
    unnestLaterals(input, estimator, context, usedBelow(plan, input, use)),
  );
  if (join.kind !== "join" || !join.isLateral || conjunctsOf(join.condition).length > 0)
    return join;
  const { type, left } = join;
  const isForAll = areNeededOfAll(use, (slot) => slot >= left.columns.length);
  if ((type !== "inner" && type !== "left") || !isForAll) return join;
  const leftRows = estimator.rows(left);
  if (leftRows < manyRowsMin) return join;
  return (
    withGroups(join, leftRows, estimator, context) ?? withRows(join, leftRows, estimator) ?? join
  );
}

function withGroups(
  join: JoinPlan,
  leftRows: number,
  estimator: RowEstimator,
  context: EvalContext,
): QueryPlan | undefined {
  const { left, right, columns } = join;
  const shape = groupedShape({ mode: "row", plan: right, result: typeRef(oids.record) }, context);
  if (shape === undefined || !reachesMost(leftRows, shape, estimator)) return undefined;
  const { keys, value, valueOfNone } = shape;
  const joined = joinByKeys(left, groupsOf(shape));
  if (joined === undefined || value.kind !== "row" || valueOfNone.kind !== "row") return undefined;
  const values = value.fields.map((field, at): Expression => {
    return joined.choose(moved(field, keys.length), valueOfNone.fields[at] ?? field);
  });
  const input = { ...joined.plan, right: pushFilters(joined.plan.right) };
  return { kind: "project", input, expressions: [...left.columns.map(slotOf), ...values], columns };
}

function withRows(
  { type, left, right, columns }: JoinPlan,
  leftRows: number,
  estimator: RowEstimator,
): QueryPlan | undefined {
  const rows = allRowsOfEach(right) ?? firstRowOfEach(right, leftRows, estimator);
  const joined = rows && joinByKeys(left, rows);
  if (joined === undefined) return undefined;
  const input = { ...joined.plan, type, right: pushFilters(joined.plan.right) };
  return { kind: "project", input, expressions: columns.map(slotOf), columns };
}
