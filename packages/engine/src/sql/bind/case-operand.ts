import { mapChildren, someExpression } from "./expression-walk.ts";
import type { Case, Expression } from "./expression.ts";

/** An operand of more nodes is worth keeping, and those of nested CASEs would double with each level. */
const repeatedNodesMax = 32;

/**
 * What the comparisons of `CASE x WHEN …` and NULLIF have in place of x. That is x itself where it can be computed again
 * and again. Otherwise it is a stand-in, and x becomes the `operand` of the CASE.
 */
export function comparedFor(operand: Expression): Expression {
  let nodes = 0;
  const isOnceOnly = someExpression(
    operand,
    (one) =>
      ++nodes > repeatedNodesMax ||
      one.kind === "subquery" ||
      (one.kind === "call" && one.fn.volatility === "volatile"),
  );
  const { result, position } = operand;
  return isOnceOnly ? { kind: "caseOperand", result, position } : operand;
}

/** The CASE with its operand wherever a stand-in was. */
export function withOperandInPlace({ operand, ...rest }: Case): Case {
  if (operand === undefined) return rest;
  const put = (part: Expression): Expression => {
    if (part.kind === "caseOperand") return operand;
    return part.kind === "case" && part.operand !== undefined ? part : mapChildren(part, put);
  };
  const branches = rest.branches.map(({ when, then }) => ({ when: put(when), then }));
  return { ...rest, branches, otherwise: put(rest.otherwise) };
}
