import type { Expression } from "#sql/bind/expression.ts";
import { mapChildren, mapColumns, sameExpression } from "#sql/bind/expression-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { hasSubquery, readsOnly } from "./expression-facts.ts";
import { isComparison } from "./key-comparisons.ts";

/**
 * What the equalities of a join make of conditions on one of its sides: `u.id = 7` and `u.id = totals.user_id` give
 * `totals.user_id = 7`. All expressions are over the joined row.
 */
export function carriedConditions(
  conditions: readonly Expression[],
  equalities: readonly Expression[],
  isTarget: (slot: number) => boolean,
): readonly Expression[] {
  const carried: Expression[] = [];
  for (const equality of equalities) {
    if (equality.kind !== "call" || equality.syntax !== "operator" || equality.fn.name !== "=") {
      continue;
    }
    const columns = equality.args.filter((arg) => arg.kind === "column");
    const source = columns.find(({ slot }) => !isTarget(slot));
    const target = columns.find(({ slot }) => isTarget(slot));
    if (source === undefined || target?.result.type.oid !== source.result.type.oid) continue;
    for (const condition of conditions) {
      const compared = comparedOperand(condition);
      if (compared?.kind === "column" && compared.slot === source.slot)
        carried.push(mapColumns(condition, () => target));
    }
  }
  return carried;
}

/**
 * What conditions on the merged column of `FULL JOIN … USING` say of both columns that it is made of. Rows that match have equal
 * values there, so they are left out together, and none loses its match.
 */
export function mergedConditions(
  conditions: readonly Expression[],
  equalities: readonly Expression[],
): readonly (readonly Expression[])[] {
  return conditions.flatMap((condition) => {
    const merged = comparedOperand(condition);
    if (merged?.kind !== "coalesce" || merged.args.length !== 2) return [];
    const isTie = (equality: Expression): boolean =>
      equality.kind === "call" &&
      equality.syntax === "operator" &&
      equality.fn.name === "=" &&
      merged.args.every((arg, at) => {
        const operand = equality.args[at];
        return operand?.result.type.oid === merged.result.type.oid && sameExpression(operand, arg);
      });
    if (!equalities.some(isTie)) return [];
    return [
      merged.args.map((arg) => mapChildren(condition, (one) => (one === merged ? arg : one))),
    ];
  });
}

/** Whether the plan makes all its rows before a join sees one. A table needs no such help: the join looks its rows up. */
export function isMadeWhole(plan: QueryPlan): boolean {
  switch (plan.kind) {
    case "project":
    case "filter":
    case "sort":
      return isMadeWhole(plan.input);
    case "aggregate":
    case "distinct":
    case "window":
    case "setOperation":
      return true;
    default:
      return false;
  }
}

/** What a condition compares with values. Only such conditions say the same of all values that are equal. */
function comparedOperand(condition: Expression): Expression | undefined {
  const [operand, ...others] = operandsOf(condition).filter((one) => !readsOnly(one, () => false));
  if (operand === undefined || others.length > 0) return undefined;
  return isVolatile(condition) || hasSubquery(condition) ? undefined : operand;
}

function operandsOf(condition: Expression): readonly Expression[] {
  switch (condition.kind) {
    case "call":
      return condition.syntax === "operator" && isComparison(condition.fn.name)
        ? condition.args
        : [];
    case "in":
      return [condition.arg, ...condition.items];
    case "arrayComparison":
      return condition.operator.name === "=" && readsOnly(condition.array, () => false)
        ? [condition.left]
        : [];
    default:
      return [];
  }
}
