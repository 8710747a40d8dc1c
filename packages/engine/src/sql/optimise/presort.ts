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
import { planCost } from "./driven-joins.ts";
import { keysBelow, provideOrder } from "./elide-sorts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { hasSubquery } from "./expression-facts.ts";
import { cost, manyRowsMin, readCost } from "./read-cost.ts";

/** With fewer values of the keys that an index has in order, the rows of one value cost as much as all of the table. */
const valuesMin = 25;

const gainFactorMin = 5;
const worstCaseFactorMax = 10;
/** To read a large table for rows that were at hand after all is the worse mistake. */
const wholeFactorMin = 1.5;

/** Gives a plan the paths for a reader that stops early. */
type ChooseEarly = (plan: QueryPlan) => QueryPlan;

/** The same in this order, although another index answers its conditions; undefined where that is not worth it. */
type ChooseInOrder = (plan: QueryPlan, keys: readonly SortKey[]) => QueryPlan | undefined;

/** The share of the rows that a limit takes, and what they cost in another way that stops early. */
interface Wanted {
  readonly share: number;
  readonly costToBeat: number;
}

/** The sort over an input that need not be read to its end; undefined if no index gives one. */
export function presort(
  sort: SortPlan,
  estimator: RowEstimator,
  choose: ChooseEarly,
  chooseInOrder: ChooseInOrder,
): SortPlan | undefined {
  const early = choose(sort.input);
  const ordered = withFirstKeys(sort, early, estimator);
  if (ordered !== undefined)
    return ordered.presortedCount === undefined ? { ...sort, input: early } : ordered;
  const [first] = sort.keys;
  const rowsInOrder = (plan: QueryPlan, key: SortKey): QueryPlan | undefined => {
    const found = inOrder(choose(plan), [key], estimator);
    const other = found === undefined ? chooseInOrder(plan, [key]) : undefined;
    return found ?? (other && inOrder(other, [key], estimator));
  };
  const input = first && groupsInOrder(sort.input, first, rowsInOrder);
  return input && { ...sort, input, presortedCount: 1 };
}

/**
 * The sort over an index that has its order, or its first keys, although another one answers its conditions; undefined where that may cost
 * much more than `chosen`. The rows that pass may all lie at the far end, and statistics cannot tell. Only its first scan has its path yet.
 */
export function filterInOrder(
  sort: SortPlan,
  chosen: QueryPlan,
  estimator: RowEstimator,
  wanted: Wanted,
): SortPlan | undefined {
  const early = firstScan(sort.input) && withFirstKeys(sort, sort.input, estimator);
  return early && isOrderWorthIt(early.input, chosen, estimator, wanted) ? early : undefined;
}

export function isOrderWorthIt(
  ordered: QueryPlan,
  chosen: QueryPlan,
  estimator: RowEstimator,
  { share, costToBeat }: Wanted,
): boolean {
  const [all, sorting] = [firstScan(ordered), chosen].map(
    (plan) => plan && costOfScans(plan, estimator),
  );
  if (all === undefined || sorting?.isKnown !== true || sorting.rows < manyRowsMin) return false;
  // Under a limit, a table is read in columns only forwards, and not from its start.
  const allCost = Math.max(all.cost, all.rows);
  const sortingCost = sorting.cost + estimator.rows(chosen) * cost.kept;
  const isSafe = allCost <= worstCaseFactorMax * sortingCost;
  return isSafe && allCost * share < Math.min(sortingCost / gainFactorMin, costToBeat);
}

/** What the first rows cost at least where the sort would merge searches for them; undefined if it would not. */
export function costOfMerging(sort: SortPlan, estimator: RowEstimator): number | undefined {
  const ordered = provideOrder(sort.input, sort.keys.slice(0, sort.presortedCount), true);
  const scan = ordered && firstScan(ordered);
  return scan?.mergedFrom === undefined ? undefined : estimator.keys(scan).searches * cost.search;
}

/** The sort over this input in the order of all its keys, or of as many first ones as can be had. */
export function withFirstKeys(
  sort: SortPlan,
  plan: QueryPlan,
  estimator: RowEstimator,
): SortPlan | undefined {
  const ordered = provideOrder(plan, sort.keys, true);
  if (ordered !== undefined) return { ...sort, input: ordered };
  for (let presortedCount = sort.keys.length - 1; presortedCount > 0; presortedCount--) {
    const input = inOrder(plan, sort.keys.slice(0, presortedCount), estimator);
    if (input !== undefined) return { ...sort, input, presortedCount };
  }
  return undefined;
}

/**
 * The plan with its one table read whole, if that is better than to search for its first rows in the order of `ordered`: where the
 * filter leaves few, that search passes much of the table row by row. `whole` is the plan for all rows.
 */
export function readWholeInstead(
  ordered: QueryPlan,
  whole: QueryPlan,
  estimator: RowEstimator,
  share: () => number,
): QueryPlan | undefined {
  if (whole.kind === "project" && ordered.kind === "project") {
    const input = readWholeInstead(ordered.input, whole.input, estimator, share);
    return input && { ...whole, input };
  }
  if (whole.kind !== "scan" || ordered.kind !== "scan" || ordered.filter === undefined)
    return undefined;
  const { id } = whole.table.primaryIndex;
  // Forwards by the primary key, a search goes on in columns by itself.
  if (
    whole.indexId !== id ||
    whole.constraint !== undefined ||
    (ordered.indexId === id && !ordered.reverse)
  )
    return undefined;
  const [search, all] = [readCost(ordered, estimator), readCost(whole, estimator)];
  if (search === undefined || all === undefined || search.rows < manyRowsMin) return undefined;
  return Math.max(search.cost, search.rows) * share() > wholeFactorMin * all.cost
    ? { ...whole, givesNoOrder: true }
    : undefined;
}

/** The same for joins, whose first table is read in the order of `ordered`. `whole` makes the plan for all rows. */
export function joinWholeInstead(
  ordered: QueryPlan,
  whole: () => QueryPlan,
  estimator: RowEstimator,
  share: () => number,
): QueryPlan | undefined {
  const scan = firstScan(ordered);
  if (scan?.filter === undefined || scan.constraint !== undefined) return undefined;
  if (scan.indexId === scan.table.primaryIndex.id && !scan.reverse) return undefined;
  const read = readCost(scan, estimator);
  const search = read === undefined ? 0 : Math.max(read.cost, read.rows) * share();
  if (search < wholeFactorMin * cost.wholeRow * Math.max(manyRowsMin, read?.rows ?? 0))
    return undefined;
  const instead = withoutOrders(whole());
  return search > wholeFactorMin * planCost(instead, estimator) ? instead : undefined;
}

function withoutOrders(plan: QueryPlan): QueryPlan {
  if (plan.kind === "project" || plan.kind === "filter")
    return { ...plan, input: withoutOrders(plan.input) };
  if (plan.kind === "join") return { ...plan, left: withoutOrders(plan.left) };
  return plan.kind === "scan" && plan.constraint === undefined
    ? { ...plan, givesNoOrder: true }
    : plan;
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
  rowsInOrder: (plan: QueryPlan, key: SortKey) => QueryPlan | undefined,
): QueryPlan | undefined {
  switch (plan.kind) {
    case "project":
    case "filter": {
      const below = plan.kind === "project" ? keysBelow(plan, [key])?.[0] : key;
      const input = below && groupsInOrder(plan.input, below, rowsInOrder);
      return input && { ...plan, input };
    }
    case "distinct":
      return plan.on === undefined ? groupsInOrder(asAggregate(plan), key, rowsInOrder) : undefined;
    case "aggregate": {
      if (plan.groupingSets !== undefined || key.expression.kind !== "column") return undefined;
      const { slot } = key.expression;
      const expression = plan.groups[slot];
      if (expression === undefined || isVolatile(expression) || hasSubquery(expression)) {
        return undefined;
      }
      const input = rowsInOrder(plan.input, { ...key, expression });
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
