import { hasNoNulls } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";

/** Drops `column IS NOT NULL`, and `OR column IS NULL`, from scans of columns that never are. */
export function dropKnownNotNull(plan: QueryPlan): QueryPlan {
  if (plan.kind !== "scan") return mapInputs(plan, dropKnownNotNull);
  if (plan.filter === undefined) return plan;
  const isKnown = (condition: Expression, negated: boolean): boolean => {
    if (condition.kind !== "nullTest" || condition.negated !== negated) return false;
    const { arg } = condition;
    // A row that is there is not NOT NULL while a field of it is null.
    if (arg.kind !== "column" || arg.result.type.kind === "composite") return false;
    const columnId = plan.columnIds[arg.slot];
    return hasNoNulls(plan.table.columns.find((column) => column.id === columnId));
  };
  const narrowed = (condition: Expression): readonly Expression[] => {
    if (isKnown(condition, true)) return [];
    if (condition.kind !== "or") return [condition];
    const args = condition.args.filter((one) => !isKnown(one, false));
    if (args.length === 0 || args.length === condition.args.length) return [condition];
    return args.length === 1 ? conjunctsOf(args[0]) : [{ ...condition, args }];
  };
  const conditions = conjunctsOf(plan.filter);
  const kept = conditions.flatMap(narrowed);
  const isSame =
    kept.length === conditions.length && kept.every((one, at) => one === conditions[at]);
  return isSame ? plan : { ...plan, filter: allOf(kept) };
}
