import type { Expression } from "./expression.ts";
import { someExpression } from "./expression-walk.ts";
import { inputsOf, mapOwnExpressions } from "./plan-walk.ts";
import type { QueryPlan } from "./query-plan.ts";

/** A value that may differ each time it is computed: it must be computed as often as written. */
export function isVolatile(expression: Expression): boolean {
  return someExpression(expression, (one) => {
    if (one.kind === "call") return one.fn.volatility === "volatile";
    return one.kind === "subquery" && isVolatilePlan(one.plan);
  });
}

/**
 * The same, but for subqueries that run once for the whole statement, whatever is in them: their value may be computed
 * ahead of the rows, though not in two places.
 */
export function variesWithin(expression: Expression): boolean {
  return someExpression(expression, (one) => {
    if (one.kind === "call") return one.fn.volatility === "volatile";
    return one.kind === "subquery" && one.isCorrelated && isVolatilePlan(one.plan);
  });
}

export function isVolatilePlan(plan: QueryPlan): boolean {
  if (plan.kind === "modify" || plan.kind === "lockRows") return true;
  if (plan.kind === "functionScan" || plan.kind === "projectSet") {
    const calls = plan.kind === "functionScan" ? plan.calls : plan.items;
    for (const call of calls) {
      if ("fn" in call && call.fn?.volatility === "volatile") return true;
    }
  }
  return hasVolatileParts(plan);
}

/** The same, apart from what the node itself does. */
export function hasVolatileParts(plan: QueryPlan): boolean {
  let found = false;
  mapOwnExpressions(plan, (expression) => {
    if (isVolatile(expression)) found = true;
    return expression;
  });
  return found || inputsOf(plan).some(isVolatilePlan);
}
