/*
 * `SELECT *, count(*) OVER () … LIMIT 20` is how applications get a page together with the number of all rows. As a window, it has to
 * make and keep every row. As a subquery, the count needs hardly a column, and the page ends after its rows.
 */

import { assert } from "#base/assert.ts";
import type { Expression, WindowCall } from "#sql/bind/expression.ts";
import { slotOf } from "#sql/bind/plan-steps.ts";
import { inputsOf, mapInputs } from "#sql/bind/plan-walk.ts";
import type { OutputColumn, QueryPlan, WindowPlan } from "#sql/bind/query-plan.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import { sideCost } from "./choose-join.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { mergeProjects } from "./merge-projects.ts";
import { postponeSubqueries } from "./postpone-subqueries.ts";
import { manyRowsMin } from "./read-cost.ts";
import { shiftOuterPlan } from "./shift-outer.ts";

/** What a window takes for a row, in the units of `cost`. */
const windowRowCost = 5;

/** A plan of these gives the same rows however it is read, and can stop early. */
const plainKinds: ReadonlySet<QueryPlan["kind"]> = new Set(["scan", "filter", "project", "join"]);

/** Filters have been pushed down, and scans have no indexes yet. */
export function countApart(plan: QueryPlan, estimator: RowEstimator): QueryPlan {
  const mapped = mapInputs(plan, (input) => countApart(input, estimator));
  if (mapped.kind !== "limit" || mapped.limit === undefined) return mapped;
  const input = withoutWindow(mapped.input, estimator);
  return input === undefined
    ? mapped
    : postponeSubqueries({ ...mapped, input: mergeProjects(input) });
}

function withoutWindow(plan: QueryPlan, estimator: RowEstimator): QueryPlan | undefined {
  if (plan.kind === "project" || plan.kind === "sort") {
    const input = withoutWindow(plan.input, estimator);
    return input && { ...plan, input };
  }
  if (plan.kind !== "window" || !onlyCountsAll(plan) || !mayRunTwice(plan)) return undefined;
  const { input, calls, columns } = plan;
  const [call] = calls;
  const counted = columns.at(-1);
  if (call === undefined || counted === undefined || !pays(input, estimator)) return undefined;
  const expressions = [...input.columns.map(slotOf), countOf(input, call, counted)];
  return { kind: "project", input, expressions, columns };
}

function onlyCountsAll({ partitionBy, orderBy, calls }: WindowPlan): boolean {
  const [call, other] = calls;
  if (call === undefined || other !== undefined) return false;
  const { mode, start, end, exclude } = call.frame;
  const isWhole =
    partitionBy.length + orderBy.length === 0 &&
    start.kind === "unboundedPreceding" &&
    (end.kind === "unboundedFollowing" || (mode === "range" && end.kind === "currentRow")) &&
    exclude === "no others";
  return isWhole && call.fn.name === "count";
}

function mayRunTwice(window: WindowPlan): boolean {
  let isPlain = true;
  visitNodes(window, (node) => {
    isPlain &&= node === window || plainKinds.has(node.kind);
  });
  return isPlain && !isVolatilePlan(window) && shiftOuterPlan(window, 1) === window;
}

/** Not where few rows pass a filter that takes long: it would be tested twice. */
function pays(input: QueryPlan, estimator: RowEstimator): boolean {
  const readCost = (plan: QueryPlan): number =>
    plan.kind === "scan"
      ? sideCost(plan, estimator)
      : inputsOf(plan).reduce((sum, below) => sum + readCost(below), 0);
  const rows = estimator.rows(input);
  return rows >= manyRowsMin && rows * windowRowCost > readCost(input);
}

function countOf(input: QueryPlan, call: WindowCall, column: OutputColumn): Expression {
  const { fn, args, filter, result } = call;
  assert(fn.kind === "aggregate", "count is an aggregate");
  const plan: QueryPlan = {
    kind: "aggregate",
    input,
    groups: [],
    groupingSets: undefined,
    aggregates: [{ fn, args, filter, result, distinct: false, orderBy: [] }],
    groupingCalls: [],
    columns: [column],
  };
  const alone = { isCorrelated: false, operands: [], test: undefined };
  return { kind: "subquery", mode: "scalar", plan, ...alone, result };
}
