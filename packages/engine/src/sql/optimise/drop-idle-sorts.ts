import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "./expression-facts.ts";

/** ORMs count a list by wrapping its query, ORDER BY included. Rows that are only counted need no order. */
export function dropIdleSorts(plan: QueryPlan): QueryPlan {
  const mapped = mapInputs(plan, dropIdleSorts);
  if (mapped.kind !== "aggregate" || mapped.groups.length > 0) return mapped;
  const onlyCounts = mapped.aggregates.every(
    ({ fn, args }) => fn.name === "count" && args.length === 0,
  );
  return onlyCounts ? mapInputs(mapped, unsorted) : mapped;
}

function unsorted(plan: QueryPlan): QueryPlan {
  if (plan.kind === "project" && !plan.expressions.some(isVolatile))
    return mapInputs(plan, unsorted);
  const isIdle =
    plan.kind === "sort" && !plan.keys.some(({ expression }) => isVolatile(expression));
  return isIdle ? plan.input : plan;
}
