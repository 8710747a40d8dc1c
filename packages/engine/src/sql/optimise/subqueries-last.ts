import type { Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { failsOften } from "./expression-facts.ts";

/** Conditions are tested in their order. One that runs a subquery for each row waits for those that drop rows at little cost. */
export function subqueriesLast(plan: QueryPlan): QueryPlan {
  const mapped = mapInputs(plan, subqueriesLast);
  if (mapped.kind === "scan") {
    const filter = reordered(mapped.filter);
    return filter === undefined ? mapped : { ...mapped, filter };
  }
  if (mapped.kind !== "filter" && mapped.kind !== "join") return mapped;
  const condition = reordered(mapped.condition);
  return condition === undefined ? mapped : { ...mapped, condition };
}

/** Undefined if the order stays. */
function reordered(condition: Expression | undefined): Expression | undefined {
  const written = conjunctsOf(condition);
  const { early, late } = splitAtSubqueries(written);
  return early.every((one, at) => one === written[at]) ? undefined : allOf([...early, ...late]);
}

/** The conditions that are tested before any that runs a subquery, and the rest. One that may fail stays behind what may guard it. */
export function splitAtSubqueries(conditions: readonly Expression[]): {
  readonly early: readonly Expression[];
  readonly late: readonly Expression[];
} {
  const early: Expression[] = [];
  const late: Expression[] = [];
  for (const one of conditions) {
    const waits = runsSubquery(one) || (late.length > 0 && (failsOften(one) || isVolatile(one)));
    (waits ? late : early).push(one);
  }
  return { early, late };
}

function runsSubquery(condition: Expression): boolean {
  return someExpression(condition, (one) => one.kind === "subquery" && one.isCorrelated);
}
