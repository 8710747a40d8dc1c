import type { Expression, Subquery } from "#sql/bind/expression.ts";
import { mapChildren } from "#sql/bind/expression-walk.ts";
import { mapInputs, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";

/** Maps the subquery plans directly inside this plan's expressions. The mapping must handle deeper ones. */
export function mapSubqueryPlans(
  plan: QueryPlan,
  map: (subquery: Subquery) => QueryPlan,
): QueryPlan {
  const mapExpression = (expression: Expression): Expression => {
    const mapped = mapChildren(expression, mapExpression);
    if (mapped.kind !== "subquery") return mapped;
    const inner = map(mapped);
    return inner === mapped.plan ? mapped : { ...mapped, plan: inner };
  };
  const own = mapOwnExpressions(plan, mapExpression);
  return mapInputs(own, (input) => mapSubqueryPlans(input, map));
}
