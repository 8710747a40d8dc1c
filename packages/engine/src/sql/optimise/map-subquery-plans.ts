import type { Expression, Subquery } from "#sql/bind/expression.ts";
import { mapChildren } from "#sql/bind/expression-walk.ts";
import { mapInputs, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";

/** Maps the subquery plans directly inside this plan's expressions. The mapping must handle deeper ones. */
export function mapSubqueryPlans(
  plan: QueryPlan,
  map: (subquery: Subquery) => QueryPlan,
): QueryPlan {
  // One that a node has twice, as in a bound and in a filter, stays one object, and so runs once.
  let made: Map<Subquery, Subquery> | undefined;
  const mapExpression = (expression: Expression): Expression => {
    const mapped = mapChildren(expression, mapExpression);
    if (mapped.kind !== "subquery") return mapped;
    const inner = map(mapped);
    if (inner === mapped.plan) return mapped;
    const known = mapped.isCorrelated ? undefined : made?.get(mapped);
    const subquery = known?.plan === inner ? known : { ...mapped, plan: inner };
    (made ??= new Map()).set(mapped, subquery);
    return subquery;
  };
  const own = mapOwnExpressions(plan, mapExpression);
  return mapInputs(own, (input) => mapSubqueryPlans(input, map));
}
