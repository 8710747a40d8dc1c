import { someExpression } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { checkParts } from "#sql/types/value-parts.ts";
import type { Evaluator } from "./frame.ts";

/** Whether it makes an array, a row or a document of several others that its row has. Each query level can do that once more. */
export function mayDouble(expression: Expression): boolean {
  let mentions = 0;
  const isSecond = (one: Expression): boolean =>
    (one.kind === "column" || one.kind === "outer") && hasParts(one) && ++mentions > 1;
  return hasParts(expression) && someExpression(expression, isSecond);
}

export function withCheckedParts(evaluate: Evaluator): Evaluator {
  return (row, frame) => {
    const value = evaluate(row, frame);
    checkParts(value);
    return value;
  };
}

function hasParts({ result: { type } }: Expression): boolean {
  return type.oid === oids.jsonb || "ACP".includes(type.category);
}
