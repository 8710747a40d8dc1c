import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { LimitPlan, ProjectPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { keysBelow } from "./elide-sorts.ts";
import { hasSubquery } from "./expression-facts.ts";

/** Runs the subqueries of a select list for the rows that LIMIT leaves, not for all that are sorted or skipped. */
export function postponeSubqueries(plan: QueryPlan): QueryPlan {
  const mapped = mapInputs(plan, postponeSubqueries);
  if (mapped.kind !== "limit" || mapped.tieKeys !== undefined) return mapped;
  return postponed(mapped, mapped.input) ?? mapped;
}

/** `input` under the limit, with its projections moved above it; undefined if no subquery gains by that. */
function postponed(limit: LimitPlan, input: QueryPlan): QueryPlan | undefined {
  const limited = (plan: QueryPlan): QueryPlan => ({
    ...limit,
    input: plan,
    columns: plan.columns,
  });
  if (input.kind === "project" && isMovable(input)) {
    const own = input.expressions.some(hasSubquery) ? limited(input.input) : undefined;
    const below = postponed(limit, input.input) ?? own;
    return below && { ...input, input: below };
  }
  if (input.kind !== "sort") return undefined;
  const { input: project } = input;
  if (project.kind !== "project" || !project.expressions.some(hasSubquery)) return undefined;
  const keys = isMovable(project) ? keysBelow(project, input.keys) : undefined;
  if (keys === undefined) return undefined;
  const { input: rows } = project;
  return { ...project, input: limited({ ...input, input: rows, keys, columns: rows.columns }) };
}

function isMovable(project: ProjectPlan): boolean {
  return !project.expressions.some(isVolatile);
}
