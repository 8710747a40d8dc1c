/*
 * The 20 newest posts of the authors that a user follows are among the 20 newest of each author. So under a sort and a limit, a
 * lookup join may take only the first matches of each left row.
 */

import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import type { JoinPlan, LimitPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { keysBelow } from "./elide-sorts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { hasSubquery, readsOnly } from "./expression-facts.ts";
import { withGroupHeads } from "./group-heads.ts";
import { isFixed, rowCount, rowsTaken } from "./row-counts.ts";

/** Only the first `count` rows of a node, in the order of `keys`, bear on the result. */
export interface FirstRows {
  readonly keys: readonly SortKey[];
  readonly count: Expression;
}

/**
 * The input of the limit. `found` is told of its sort, and of the join below that. They are copies: the same join may stand elsewhere
 * in the plan, where all of its rows count.
 */
export function findFirstRows(limit: LimitPlan, found: Map<QueryPlan, FirstRows>): QueryPlan {
  const taken = rowsTaken(limit);
  if (taken === undefined || !isFixed(taken)) return limit.input;
  const count = rowCount(taken);
  const noted = (plan: QueryPlan, keys: readonly SortKey[]): QueryPlan => (
    found.set(plan, { keys, count }),
    plan
  );
  const belowSort = (plan: QueryPlan, keys: readonly SortKey[]): QueryPlan => {
    if (keys.some(({ expression }) => isVolatile(expression) || hasSubquery(expression)))
      return plan;
    if (plan.kind === "project") {
      const below = plan.expressions.some(isVolatile) ? undefined : keysBelow(plan, keys);
      return below === undefined ? plan : { ...plan, input: belowSort(plan.input, below) };
    }
    if (plan.kind !== "join") return plan;
    // A left join keeps each of its left rows.
    return plan.type === "left" && keys.every((key) => isOfLeft(key, plan))
      ? { ...plan, left: belowSort(plan.left, keys) }
      : noted({ ...plan }, keys);
  };
  const aboveSort = (plan: QueryPlan): QueryPlan => {
    if (plan.kind === "project") return { ...plan, input: aboveSort(plan.input) };
    return plan.kind === "sort"
      ? noted({ ...plan, input: belowSort(plan.input, plan.keys) }, plan.keys)
      : plan;
  };
  return aboveSort(limit.input);
}

function isOfLeft({ expression }: SortKey, { left }: JoinPlan): boolean {
  return readsOnly(expression, (slot) => slot < left.columns.length);
}

/** Undefined unless the lookup's index has the matches in that order, and they are many. */
export function withFirstMatches(
  lookup: JoinPlan,
  { keys, count }: FirstRows,
  estimator: RowEstimator,
): JoinPlan | undefined {
  const { type, right, condition } = lookup;
  if ((type !== "inner" && type !== "left") || right.kind !== "scan") return undefined;
  if (condition !== undefined || (right.filter && isVolatile(right.filter))) return undefined;
  const width = lookup.left.columns.length;
  // The matches of one left row do not differ in its columns.
  const own = keys.filter((key) => !isOfLeft(key, lookup));
  const isOfRight = ({ expression }: SortKey) => readsOnly(expression, (slot) => slot >= width);
  if (own.length === 0 || !own.every(isOfRight)) return undefined;
  const overScan = own.map((key) => ({
    ...key,
    expression: mapColumns(key.expression, ({ slot, expression }) =>
      expression.kind === "column" ? { ...expression, slot: slot - width } : undefined,
    ),
  }));
  const heads = withGroupHeads(right, { on: [], keys: overScan, count }, estimator);
  return heads && { ...lookup, right: heads };
}
