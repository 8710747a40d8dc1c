import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { inputsOf } from "#sql/bind/plan-walk.ts";
import { planCost, runCost } from "./driven-joins.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { mapSubqueryPlans } from "./map-subquery-plans.ts";

/**
 * What an optimised plan costs if nothing in it stops early, with its subqueries. Undefined where that would be a guess: a table has no
 * statistics, or a subquery runs for any number of rows.
 */
export function fullCost(plan: QueryPlan, estimator: RowEstimator): number | undefined {
  if (!isEstimated(plan, estimator)) return undefined;
  const parts: (number | undefined)[] = [planCost(plan, estimator)];
  const ofPage = subqueriesOfPage(plan);
  mapSubqueryPlans(plan, (subquery) => {
    const runsOnce = !subquery.isCorrelated;
    const each =
      runsOnce || ofPage.has(subquery.plan) ? fullCost(subquery.plan, estimator) : undefined;
    parts.push(each === undefined || runsOnce ? each : (runCost + each) * estimator.rows(plan));
    return subquery.plan;
  });
  const known = parts.filter((part) => part !== undefined);
  return known.length < parts.length ? undefined : known.reduce((sum, part) => sum + part);
}

/** The plans of those in the select list of a query that run for the rows that its LIMIT leaves. */
function subqueriesOfPage(plan: QueryPlan): ReadonlySet<QueryPlan> {
  const found = new Set<QueryPlan>();
  if (plan.kind !== "project" || plan.input.kind !== "limit") return found;
  const input: QueryPlan = { kind: "values", rows: [], columns: [] };
  mapSubqueryPlans({ ...plan, input }, (subquery) => (found.add(subquery.plan), subquery.plan));
  return found;
}

/** A recursion under a limit may have no end. */
function isEstimated(plan: QueryPlan, estimator: RowEstimator): boolean {
  if (plan.kind === "scan") return estimator.tableRows(plan.table) !== undefined;
  if (plan.kind === "recursive" || plan.kind === "functionScan" || plan.kind === "projectSet") {
    return false;
  }
  return inputsOf(plan).every((input) => isEstimated(input, estimator));
}
