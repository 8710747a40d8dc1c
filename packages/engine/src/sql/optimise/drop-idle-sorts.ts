import type { Expression } from "#sql/bind/expression.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, SortPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";

/** ORMs count a list by wrapping its query, ORDER BY included. Rows that are only counted need no order. */
export function dropIdleSorts(plan: QueryPlan): QueryPlan {
  const mapped = mapInputs(plan, dropIdleSorts);
  if (mapped.kind === "sort") return withoutConstantKeys(mapped);
  if (mapped.kind !== "aggregate" || mapped.groups.length > 0) return mapped;
  const onlyCounts = mapped.aggregates.every(
    ({ fn, args }) => fn.name === "count" && args.length === 0,
  );
  return onlyCounts ? mapInputs(mapped, unsorted) : mapped;
}

/** Where a parameter chooses among several keys, the others have become null. */
function withoutConstantKeys(sort: SortPlan): QueryPlan {
  const { input } = sort;
  if (input.kind !== "project") return sort;
  const keys = sort.keys.filter(
    ({ expression }) =>
      expression.kind !== "column" || !isConstant(input.expressions[expression.slot]),
  );
  if (keys.length === sort.keys.length) return sort;
  return keys.length === 0 ? input : { ...sort, keys };
}

/** `(SELECT 1)` is what some ORMs write where their dialect wants an ORDER BY. */
function isConstant(key: Expression | undefined): boolean {
  if (key?.kind !== "subquery") return key?.kind === "constant";
  const { mode, plan } = key;
  return (
    mode === "scalar" &&
    plan.kind === "project" &&
    plan.input.kind === "values" &&
    plan.expressions.every(isConstant)
  );
}

function unsorted(plan: QueryPlan): QueryPlan {
  if (plan.kind === "project" && !plan.expressions.some(isVolatile))
    return mapInputs(plan, unsorted);
  const isIdle =
    plan.kind === "sort" && !plan.keys.some(({ expression }) => isVolatile(expression));
  return isIdle ? plan.input : plan;
}
