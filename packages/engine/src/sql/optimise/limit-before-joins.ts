/*
 * The 20 newest authors with their posts, or with a count of these, need the posts of those 20 authors alone. So where no index has
 * the order, the rows are sorted and limited first, and joined and grouped afterwards. That holds through nodes which
 *
 * - give at least one row for each row of their input, and
 * - never make one row of two, so a grouping has to have a key of the sorted table among its columns.
 */

import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { sorted } from "#sql/bind/plan-steps.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile, isVolatilePlan } from "#sql/bind/volatility.ts";
import { keysBelow } from "./elide-sorts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { hasSubquery, readsOnly } from "./expression-facts.ts";
import type { FirstRows } from "./first-matches.ts";
import { dropsNoLeftRow, isKeyOf } from "./idle-joins.ts";
import { limited } from "./limit-early.ts";

/** The limit has to leave no more than this share of the rows, unless a subquery runs for each. */
const leftShareMax = 0.5;

/** What the nodes above a plan make of its rows. */
interface Above {
  readonly keys: readonly SortKey[];
  /** Rows that differ in these slots stay apart. Undefined: all do. */
  readonly grouped: readonly number[] | undefined;
  /** The costliest thing that is done for each row. */
  readonly work: "none" | "some" | "subquery";
}

/** The input of a sort, with a limit as far down as it can stand. Undefined where that spares nothing. It has no paths yet. */
export function limitBeforeJoins(
  input: QueryPlan,
  { keys, count }: FirstRows,
  estimator: RowEstimator,
): QueryPlan | undefined {
  const limitHere = (plan: QueryPlan, { keys: order, grouped, work }: Above) => {
    if (work === "none" || (grouped !== undefined && !isKeyOf(plan, grouped))) return undefined;
    const first = limited(sorted(plan, order), count);
    const pays =
      work === "subquery" || estimator.rows(first) <= leftShareMax * estimator.rows(plan);
    return pays ? first : undefined;
  };
  const descend = (plan: QueryPlan, above: Above): QueryPlan | undefined =>
    through(plan, above, descend) ?? limitHere(plan, above);
  const isPlain = keys.every(
    ({ expression }) => !isVolatile(expression) && !hasSubquery(expression),
  );
  return isPlain ? descend(input, { keys, grouped: undefined, work: "none" }) : undefined;
}

function through(
  plan: QueryPlan,
  above: Above,
  descend: (plan: QueryPlan, above: Above) => QueryPlan | undefined,
): QueryPlan | undefined {
  const { keys, grouped } = above;
  const work = above.work === "none" ? "some" : above.work;
  switch (plan.kind) {
    case "project": {
      const below = plan.expressions.some(isVolatile) ? undefined : keysBelow(plan, keys);
      const slots = grouped && columnSlots(grouped.map((slot) => plan.expressions[slot]));
      const input = below && descend(plan.input, { ...above, keys: below, grouped: slots });
      return input && { ...plan, input };
    }
    case "join": {
      const isLeft = (slot: number): boolean => slot < plan.left.columns.length;
      if (!keys.every(({ expression }) => readsOnly(expression, isLeft))) return undefined;
      if (!dropsNoLeftRow(plan)) return undefined;
      const left = descend(plan.left, {
        keys,
        grouped: grouped?.filter(isLeft),
        work: plan.isLateral ? "subquery" : work,
      });
      return left && { ...plan, left };
    }
    case "distinct": {
      if (plan.on !== undefined) return undefined;
      const input = descend(plan.input, {
        keys,
        grouped: grouped ?? [...plan.columns.keys()],
        work,
      });
      return input && { ...plan, input };
    }
    case "aggregate": {
      const { groups, groupingSets } = plan;
      if (groups.length === 0 || groupingSets !== undefined) return undefined;
      if (isVolatilePlan(plan)) return undefined;
      const below = keysBelow({ expressions: groups }, keys);
      const slots = columnSlots(grouped?.map((slot) => groups[slot]) ?? groups);
      const input = below && descend(plan.input, { keys: below, grouped: slots, work });
      return input && { ...plan, input };
    }
    default:
      return undefined;
  }
}

function columnSlots(expressions: readonly (Expression | undefined)[]): readonly number[] {
  return expressions.flatMap((one) => (one?.kind === "column" ? [one.slot] : []));
}
