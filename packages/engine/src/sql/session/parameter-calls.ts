import { isSqlError } from "#base/errors.ts";
import type { Call, Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import { mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";

/**
 * The calls of a bound plan that are made of parameters and constants alone, such as casts. With constants for the parameters, one
 * that fails is an error even where no row is found. Rows of VALUES are computed anyway.
 */
export function parameterCalls(plan: QueryPlan): readonly Call[] {
  const found: Call[] = [];
  const isParameter = ({ kind }: Expression): boolean => kind === "parameter";
  const note = (one: Expression): boolean => {
    if (one.kind === "call" && isFixed(one) && someExpression(one, isParameter)) found.push(one);
    return false;
  };
  visitNodes(plan, (node) => {
    if (node.kind === "values") return;
    mapOwnExpressions(node, (expression) => (someExpression(expression, note), expression));
  });
  return found;
}

function isFixed(expression: Expression): boolean {
  if (expression.kind !== "call") return ["constant", "parameter"].includes(expression.kind);
  return expression.fn.volatility === "immutable" && expression.args.every(isFixed);
}

/** Whether all of the calls take the values. */
export function takeValues(calls: readonly Call[], values: Row, context: EvalContext): boolean {
  try {
    for (const call of calls) valueOf(call, values, context);
    return true;
  } catch (error) {
    if (isSqlError(error)) return false;
    throw error;
  }
}

function valueOf(expression: Expression, values: Row, context: EvalContext): Datum {
  if (expression.kind === "parameter") return values[expression.index - 1] ?? null;
  if (expression.kind !== "call") return expression.kind === "constant" ? expression.value : null;
  const args = expression.args.map((arg) => valueOf(arg, values, context));
  return args.includes(null) ? null : expression.fn.evaluate(args, context);
}
