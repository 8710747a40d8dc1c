/*
 * A lookup join reads one table by the keys of each left row. This does the same for any right side, such as a view with joins of
 * its own, and for conditions that are no equalities: the join becomes lateral, and its conditions go down into that side.
 */

import type { Expression } from "#sql/bind/expression.ts";
import { mapChildren } from "#sql/bind/expression-walk.ts";
import { inputsOf, pushesLeftRow } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile, isVolatilePlan } from "#sql/bind/volatility.ts";
import { readsServerView } from "./catalog-lookups.ts";
import { catalogScanCost, readsLargeCatalog } from "./catalog-shapes.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { hasSubquery, readsAny } from "./expression-facts.ts";
import { cost, manyRowsMin, readCost } from "./read-cost.ts";
import { shiftOuterPlan } from "./shift-outer.ts";

/** Of starting a plan once more, beside its reads. */
export const runCost = 100;

/** Left rows that were underestimated cost more this way than any other, so it has to promise a clear gain. */
const gainFactorMin = 3;

/** Plans a side anew with one more condition, paths included; undefined: there have been attempts enough. */
export type Replan = (side: QueryPlan, condition: Expression) => QueryPlan | undefined;

export interface Driving {
  readonly estimator: RowEstimator;
  readonly replan: Replan;
  /** How many left rows are likely to be read. */
  readonly runs: number;
  /** Of the other way to get at the right rows. */
  readonly costToBeat: number;
}

/** The left side has its paths, and the right one has none yet. */
export function drivenJoin(join: JoinPlan, driving: Driving): JoinPlan | undefined {
  const { estimator, replan, runs } = driving;
  const costMax = driving.costToBeat / gainFactorMin;
  if (join.type === "right" || join.type === "full" || runs * runCost >= costMax) return undefined;
  if (!readsMuch(join.right, estimator) || isVolatilePlan(join.right)) return undefined;
  if (readsServerView(join.right)) return undefined;
  const width = join.left.columns.length;
  const moved: Expression[] = [];
  const rest: Expression[] = [];
  for (const one of conjunctsOf(join.condition)) {
    const isMovable =
      readsAny(one, (slot) => slot >= width) && !isVolatile(one) && !hasSubquery(one);
    if (isMovable) moved.push(seenFromRight(one, width));
    else rest.push(one);
  }
  const condition = allOf(moved);
  const right = condition && replan(shiftOuterPlan(join.right, 1), condition);
  if (right === undefined || runs * (runCost + planCost(right, estimator)) >= costMax) {
    return undefined;
  }
  return { ...join, isLateral: true, right, condition: allOf(rest) };
}

/** Of one run to its end of a plan that has its paths. */
export function planCost(plan: QueryPlan, estimator: RowEstimator): number {
  if (plan.kind === "scan") return readCost(plan, estimator)?.cost ?? estimator.rows(plan);
  if (plan.kind === "virtualScan") return catalogScanCost(plan);
  if (plan.kind === "project") return planCost(plan.input, estimator);
  if (plan.kind === "join" && pushesLeftRow(plan)) {
    const each = planCost(plan.right, estimator) + (plan.isLateral ? runCost : 0);
    return planCost(plan.left, estimator) + estimator.rows(plan.left) * each;
  }
  const makesRows = inputsOf(plan).length === 0 || plan.kind === "aggregate";
  const each = sortsAll(plan) ? cost.sorted : cost.probe;
  return inputsOf(plan).reduce(
    (sum, input) => sum + planCost(input, estimator) + estimator.rows(input) * each,
    makesRows ? estimator.rows(plan) : 0,
  );
}

function sortsAll(plan: QueryPlan): boolean {
  if (plan.kind === "sort") return (plan.limitHint ?? plan.presortedCount) === undefined;
  return plan.kind === "window" && plan.presortedCount === undefined;
}

export function readsLargeTable(plan: QueryPlan, estimator: RowEstimator): boolean {
  if (plan.kind === "scan") return (estimator.tableRows(plan.table) ?? 0) >= manyRowsMin;
  return inputsOf(plan).some((input) => readsLargeTable(input, estimator));
}

export function readsMuch(plan: QueryPlan, estimator: RowEstimator): boolean {
  return readsLargeTable(plan, estimator) || readsLargeCatalog(plan);
}

/** An expression over the joined row, with the left row outside. It has no subqueries. */
function seenFromRight(expression: Expression, width: number): Expression {
  if (expression.kind === "outer") return { ...expression, depth: expression.depth + 1 };
  if (expression.kind !== "column") {
    return mapChildren(expression, (child) => seenFromRight(child, width));
  }
  return expression.slot < width
    ? { ...expression, kind: "outer", depth: 1 }
    : { ...expression, slot: expression.slot - width };
}
