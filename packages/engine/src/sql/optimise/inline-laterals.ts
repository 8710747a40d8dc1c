import { slotOf } from "#sql/bind/plan-steps.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { hasSubquery } from "./expression-facts.ts";
import { lowered } from "./shift-outer.ts";

/** `LATERAL (SELECT price * count AS total)` only gives an expression a name: it becomes a projection of the left row. */
export function inlineLaterals(plan: QueryPlan): QueryPlan {
  const join = mapInputs(plan, inlineLaterals);
  if (join.kind !== "join" || !join.isLateral || conjunctsOf(join.condition).length > 0)
    return join;
  const { type, left, right, columns } = join;
  if ((type !== "inner" && type !== "left") || right.kind !== "project") return join;
  const { input, expressions } = right;
  const isOneEmptyRow =
    input.kind === "values" && input.rows.length === 1 && input.columns.length === 0;
  if (!isOneEmptyRow || expressions.some((one) => hasSubquery(one) || isVolatile(one))) return join;
  const all = [...left.columns.map(slotOf), ...expressions.map(lowered)];
  return { kind: "project", input: left, expressions: all, columns };
}
