/*
 * Limits that follow from what a statement says elsewhere. They drop only rows that would be dropped anyway, and let the
 * nodes below them stop early.
 */

import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { sorted } from "#sql/bind/plan-steps.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type {
  LimitPlan,
  ProjectPlan,
  QueryPlan,
  SortPlan,
  WindowPlan,
} from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { isSameKey, keysBelow } from "./elide-sorts.ts";
import { hasSubquery } from "./expression-facts.ts";
import { isFixed, lastRowNumber, rowCount, rowsTaken } from "./row-counts.ts";

export function limitEarly(plan: QueryPlan): QueryPlan {
  const mapped = mapInputs(plan, limitEarly);
  if (mapped.kind === "filter" && mapped.input.kind === "window") {
    const { condition, input: window } = mapped;
    if (window.partitionBy.length > 0) return mapped;
    const last = lastRowNumber(condition, window);
    if (last !== undefined) return { ...mapped, input: limited(overFirstRows(window, last), last) };
    const lastRank = lastRowNumber(condition, window, "rank");
    return lastRank === undefined ? mapped : { ...mapped, input: overFirstRows(window, lastRank) };
  }
  if (mapped.kind !== "limit") return mapped;
  const count = rowsTaken(mapped);
  if (count === undefined || !isFixed(count)) return mapped;
  const input = limitUnderWindow(limitUnderSort(mapped.input, rowCount(count)), rowCount(count));
  return input === mapped.input ? mapped : { ...mapped, input };
}

/** A leaderboard. `keys`: those of the sort between the limit and the plan, if there is one. */
function limitUnderWindow(
  plan: QueryPlan,
  count: Expression,
  keys?: readonly SortKey[],
): QueryPlan {
  if (plan.kind === "sort" && keys === undefined)
    return withInput(plan, limitUnderWindow(plan.input, count, plan.keys));
  if (plan.kind === "project" && !plan.expressions.some(isVolatile)) {
    const below = keys && keysBelow(plan, keys);
    if (keys !== undefined && below === undefined) return plan;
    return withInput(plan, limitUnderWindow(plan.input, count, below));
  }
  if (plan.kind !== "window" || plan.partitionBy.length > 0) return plan;
  const first = keys?.[0];
  const isByPlace =
    first?.descending === false &&
    first.expression.kind === "column" &&
    first.expression.slot >= plan.input.columns.length;
  const isInOrder =
    keys === undefined || isByPlace || plan.orderBy.every((key, at) => isSameKey(key, keys[at]));
  return isInOrder ? overFirstRows(plan, count) : plan;
}

/** The window, which has no partitions, for so many first rows and their peers. The others bear on no rank of these. */
function overFirstRows(window: WindowPlan, count: Expression): WindowPlan {
  const { input, orderBy, calls } = window;
  const looksBack = calls.every(({ fn }) => fn.kind === "window" && fn.reads === "place");
  const isPlain = orderBy.every(
    ({ expression }) => !isVolatile(expression) && !hasSubquery(expression),
  );
  if (!looksBack || !isPlain || orderBy.length === 0) return window;
  return { ...window, input: { ...limited(sorted(input, orderBy), count), tieKeys: orderBy } };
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

export function limited(input: QueryPlan, limit: Expression): LimitPlan {
  return {
    kind: "limit",
    input,
    limit,
    offset: undefined,
    tieKeys: undefined,
    columns: input.columns,
  };
}
