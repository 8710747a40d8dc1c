import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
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
      if (comparedSlot(condition) === source.slot)
        carried.push(mapColumns(condition, () => target));
    }
  }
  return carried;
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

/** The column that a condition compares with values. Only such conditions say the same of all values that are equal. */
function comparedSlot(condition: Expression): number | undefined {
  const operands = operandsOf(condition);
  const [column, ...others] = operands.filter((one) => !readsOnly(one, () => false));
  if (column?.kind !== "column" || others.length > 0) return undefined;
  return isVolatile(condition) || hasSubquery(condition) ? undefined : column.slot;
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
