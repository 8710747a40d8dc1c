/*
 * Limits that follow from what a statement says elsewhere. They drop only rows that would be dropped anyway, and let the
 * nodes below them stop early.
 */

import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { sorted } from "#sql/bind/plan-steps.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { ProjectPlan, QueryPlan, SortPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { keysBelow } from "./elide-sorts.ts";
import { hasSubquery } from "./expression-facts.ts";
import { isFixed, lastRowNumber, rowCount, rowsTaken } from "./row-counts.ts";

export function limitEarly(plan: QueryPlan): QueryPlan {
  const mapped = mapInputs(plan, limitEarly);
  if (mapped.kind === "filter" && mapped.input.kind === "window") {
    const window = mapped.input;
    const last =
      window.partitionBy.length > 0 ? undefined : lastRowNumber(mapped.condition, window);
    return last === undefined ? mapped : { ...mapped, input: limited(window, last) };
  }
  if (mapped.kind !== "limit") return mapped;
  const count = rowsTaken(mapped);
  if (count === undefined || !isFixed(count)) return mapped;
  const input = limitUnderSort(mapped.input, rowCount(count));
  return input === mapped.input ? mapped : { ...mapped, input };
}

/** The first rows of a UNION ALL, in any order, are among the first rows of its branches. */
function limitUnderSort(plan: QueryPlan, count: Expression): QueryPlan {
  if (plan.kind === "project") return withInput(plan, limitUnderSort(plan.input, count));
  if (plan.kind !== "sort") return plan;
  const { input, keys } = plan;
  if (keys.some(({ expression }) => isVolatile(expression) || hasSubquery(expression))) return plan;
  return withInput(plan, limitBranches(input, keys, count, false));
}

function limitBranches(
  plan: QueryPlan,
  keys: readonly SortKey[],
  count: Expression,
  isBranch: boolean,
): QueryPlan {
  if (plan.kind === "setOperation" && plan.operation === "union" && plan.all) {
    const left = limitBranches(plan.left, keys, count, true);
    return { ...plan, left, right: limitBranches(plan.right, keys, count, true) };
  }
  if (plan.kind === "project" && !plan.expressions.some(isVolatile)) {
    const below = keysBelow(plan, keys);
    if (below !== undefined)
      return withInput(plan, limitBranches(plan.input, below, count, isBranch));
  }
  const readsTables = plan.kind === "scan" || plan.kind === "join";
  // A constant, as in SELECT 'order' AS kind, has no part in the order of its branch.
  const own = keys.filter(({ expression }) => expression.kind !== "constant");
  return isBranch && readsTables ? limited(sorted(plan, own), count) : plan;
}

function withInput(plan: ProjectPlan | SortPlan, input: QueryPlan): QueryPlan {
  return input === plan.input ? plan : { ...plan, input };
}

export function limited(input: QueryPlan, limit: Expression): QueryPlan {
  return {
    kind: "limit",
    input,
    limit,
    offset: undefined,
    tieKeys: undefined,
    columns: input.columns,
  };
}
