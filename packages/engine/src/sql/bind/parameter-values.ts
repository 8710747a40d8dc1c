import type { Row } from "#sql/types/datum.ts";
import type { Expression } from "./expression.ts";
import { mapChildren, mapSubquery, someExpression } from "./expression-walk.ts";

/** The expression with constants in the place of its parameters, or of those with these numbers. */
export function withParameterValues(
  expression: Expression,
  values: Row,
  only?: ReadonlySet<number>,
): Expression {
  const replace = (one: Expression): Expression => {
    if (one.kind === "subquery") return mapSubquery(one, replace, replace);
    if (one.kind !== "parameter") return mapChildren(one, replace);
    if (only?.has(one.index) === false) return one;
    return { kind: "constant", value: values[one.index - 1] ?? null, result: one.result };
  };
  return replace(expression);
}

/** The numbers of their parameters, each once. */
export function parametersOf(expressions: readonly Expression[]): readonly number[] {
  const numbers = new Set<number>();
  for (const expression of expressions) {
    someExpression(
      expression,
      (one) => (one.kind === "parameter" && numbers.add(one.index), false),
    );
  }
  return [...numbers];
}
