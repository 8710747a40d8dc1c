import { someExpression } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { inputsOf, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";

/** Visits each node of a plan before the nodes of its subqueries, and those before its inputs. */
export function visitNodes(plan: QueryPlan, visit: (node: QueryPlan) => void): void {
  visit(plan);
  const visitInner = (expression: Expression): boolean => {
    if (expression.kind === "subquery") visitNodes(expression.plan, visit);
    return false;
  };
  mapOwnExpressions(plan, (expression) => {
    someExpression(expression, visitInner);
    return expression;
  });
  for (const input of inputsOf(plan)) visitNodes(input, visit);
}
