import { someExpression } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { voidType } from "#sql/types/builtin/pseudo-types.ts";
import { visitNodes } from "./visit-nodes.ts";

/**
 * Whether all that a statement reads are rows that it locks against changes, and each one's own values decide whether it is among them.
 * Then nothing in its result can tell a later snapshot from an earlier one, but for rows that have changed or come in between.
 */
export function locksRowsByOwnValues(statement: QueryPlan): boolean {
  let scanCount = 0;
  const sources: QueryPlan[] = [];
  visitNodes(statement, (node) => {
    if (node.kind === "scan") scanCount++;
    else if (node.kind === "modify" && node.modify.kind !== "insert") {
      sources.push(node.modify.source);
    } else if (node.kind === "lockRows" && node.locks.length === 1) {
      if (node.locks[0]?.strength !== "keyShare") sources.push(node.input);
    }
  });
  return scanCount === 1 && sources.length === 1 && sources.every(goesByOwnValues);
}

function goesByOwnValues(plan: QueryPlan): boolean {
  if (plan.kind === "project") return goesByOwnValues(plan.input);
  if (plan.kind === "sort") return plan.limitHint === undefined && goesByOwnValues(plan.input);
  if (plan.kind !== "scan" && plan.kind !== "filter") return false;
  let isForeign = false;
  mapOwnExpressions(plan, (expression) => {
    isForeign ||= someExpression(expression, mayDifferNextTime);
    return expression;
  });
  return !isForeign && (plan.kind === "scan" || goesByOwnValues(plan.input));
}

function mayDifferNextTime(expression: Expression): boolean {
  if (expression.kind !== "call") return ["subquery", "outer"].includes(expression.kind);
  return expression.fn.volatility === "volatile" && expression.result.type !== voidType;
}
