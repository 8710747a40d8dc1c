/*
 * Under a limit, a sort or a grouping whose input comes in the order of its first keys can give rows before it has read all.
 */

import type { Expression, SortKey } from "#sql/bind/expression.ts";
import type {
  AggregatePlan,
  DistinctPlan,
  QueryPlan,
  ScanPlan,
  SortPlan,
  WindowPlan,
} from "#sql/bind/query-plan.ts";
import { typeOfColumn } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { givesRowsEarly, windowOrder } from "#sql/bind/window-reach.ts";
import { costOfScans } from "./choose-scan.ts";
import { keysBelow, provideOrder } from "./elide-sorts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { hasSubquery } from "./expression-facts.ts";
import { manyRowsMin } from "./read-cost.ts";

/** With fewer values of the keys that an index has in order, the rows of one value cost as much as all of the table. */
const valuesMin = 25;

const gainFactorMin = 5;
const worstCaseFactorMax = 10;

/** Gives a plan the paths for a reader that stops early. */
type ChooseEarly = (plan: QueryPlan) => QueryPlan;

/** The sort over an input that need not be read to its end; undefined if no index gives one. */
export function presort(
  sort: SortPlan,
  estimator: RowEstimator,
  choose: ChooseEarly,
): SortPlan | undefined {
  const early = choose(sort.input);
  if (provideOrder(early, sort.keys, true) !== undefined) return { ...sort, input: early };
  for (let presortedCount = sort.keys.length - 1; presortedCount > 0; presortedCount--) {
    const input = inOrder(early, sort.keys.slice(0, presortedCount), estimator);
    if (input !== undefined) return { ...sort, input, presortedCount };
  }
  const [first] = sort.keys;
  const input = first && groupsInOrder(sort.input, first, estimator, choose);
  return input && { ...sort, input, presortedCount: 1 };
}

/**
 * The sort's input by an index that has its order, although another one answers its conditions; undefined where that may cost
 * much more than `chosen`. The rows that pass may all lie at the far end, and statistics cannot tell. Only its first scan has its path yet.
 */
export function filterInOrder(
  sort: SortPlan,
  chosen: QueryPlan,
  estimator: RowEstimator,
  share: number,
): QueryPlan | undefined {
  const ordered = firstScan(sort.input) && provideOrder(sort.input, sort.keys, true);
  const [all, sorting] = [ordered && firstScan(ordered), chosen].map(
    (plan) => plan && costOfScans(plan, estimator),
  );
  if (all === undefined || sorting?.isKnown !== true || sorting.rows < manyRowsMin)
    return undefined;
  // Under a limit, a table is read in columns only forwards, and not from its start.
  const allCost = Math.max(all.cost, all.rows);
  const isSafe = allCost <= worstCaseFactorMax * sorting.cost;
  return isSafe && allCost * share * gainFactorMin < sorting.cost ? ordered : undefined;
}

/** The scan whose order the plan's rows can keep. */
export function firstScan(plan: QueryPlan): ScanPlan | undefined {
  if (plan.kind === "project" || plan.kind === "filter") return firstScan(plan.input);
  if (plan.kind === "join") return firstScan(plan.left);
  return plan.kind === "scan" ? plan : undefined;
}

/** The window over an input that need not be read to its end; undefined if no index gives one. */
export function presortWindow(
  window: WindowPlan,
  estimator: RowEstimator,
  choose: ChooseEarly,
): WindowPlan | undefined {
  if (!givesRowsEarly(window)) return undefined;
  const keys = windowOrder(window);
  const early = choose(window.input);
  const ordered = provideOrder(early, keys, true);
  if (ordered !== undefined) return { ...window, input: ordered, presortedCount: keys.length };
  for (let presortedCount = keys.length - 1; presortedCount > 0; presortedCount--) {
    const input = inOrder(early, keys.slice(0, presortedCount), estimator);
    if (input !== undefined) return { ...window, input, presortedCount };
  }
  return undefined;
}

function inOrder(
  plan: QueryPlan,
  keys: readonly SortKey[],
  estimator: RowEstimator,
): QueryPlan | undefined {
  const input = provideOrder(plan, keys, true);
  if (input === undefined || estimator.rows(plan) < manyRowsMin) return undefined;
  const on = keys.map(({ expression }) => expression);
  const values = estimator.rows({ kind: "distinct", input, on, columns: input.columns });
  return values >= valuesMin ? input : undefined;
}

function groupsInOrder(
  plan: QueryPlan,
  key: SortKey,
  estimator: RowEstimator,
  choose: ChooseEarly,
): QueryPlan | undefined {
  switch (plan.kind) {
    case "project":
    case "filter": {
      const below = plan.kind === "project" ? keysBelow(plan, [key])?.[0] : key;
      const input = below && groupsInOrder(plan.input, below, estimator, choose);
      return input && { ...plan, input };
    }
    case "distinct":
      return plan.on === undefined
        ? groupsInOrder(asAggregate(plan), key, estimator, choose)
        : undefined;
    case "aggregate": {
      if (plan.groupingSets !== undefined || key.expression.kind !== "column") return undefined;
      const { slot } = key.expression;
      const expression = plan.groups[slot];
      if (expression === undefined || isVolatile(expression) || hasSubquery(expression)) {
        return undefined;
      }
      const input = inOrder(choose(plan.input), [{ ...key, expression }], estimator);
      return input && { ...plan, input, presortedGroup: slot };
    }
    default:
      return undefined;
  }
}

function asAggregate({ input, columns }: DistinctPlan): AggregatePlan {
  const groups = columns.map((column, slot): Expression => ({
    kind: "column",
    slot,
    name: column.name,
    result: typeOfColumn(column),
  }));
  const none = { groupingSets: undefined, aggregates: [], groupingCalls: [] };
  return { kind: "aggregate", input, groups, ...none, columns };
}
