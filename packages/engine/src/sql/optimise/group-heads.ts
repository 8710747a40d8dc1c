/*
 * The latest reading of each device is the first entry of each device in an index on both. Where the nodes above want no more than
 * the first rows of each group, a scan may jump from group to group. Those nodes stay as they are, and get fewer rows.
 */

import type { AggregateCall, Expression, SortKey } from "#sql/bind/expression.ts";
import { slotOf } from "#sql/bind/plan-steps.ts";
import { searchedWidth } from "#sql/bind/query-plan.ts";
import type {
  AggregatePlan,
  DistinctPlan,
  FilterPlan,
  QueryPlan,
  ScanPlan,
  SortPlan,
} from "#sql/bind/query-plan.ts";
import { int8Type } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { indexMatches, useIndex } from "./choose-index.ts";
import { chooseScan, costOfScans, fullDemand, savingMin, type Demand } from "./choose-scan.ts";
import { keysBelow } from "./elide-sorts.ts";
import { indexOf, sharedWidth } from "./estimate-keys.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { conditionsBeyond } from "./index-conditions.ts";
import { canPassColumns, directionOf, hasPlainSearches } from "./index-order.ts";
import { keyParts } from "./key-parts.ts";
import { cost, manyRowsMin, readCost, type ReadCost } from "./read-cost.ts";
import { lastRowNumber } from "./row-counts.ts";
import { boundsBehind } from "./skip-scan.ts";
import { append } from "./split-alternatives.ts";

/** Of the rows with equal values of `on`, only the first `count` in the order of `keys` bear on the result. */
export interface WantedHeads {
  readonly on: readonly Expression[];
  readonly keys: readonly SortKey[];
  /** The same wherever in the statement it is computed. Null: all. */
  readonly count: Expression;
}

/** For a count that is a parameter. */
const countGuess = 10;
const gainFactorMin = 2;
/** The rows that pass a filter may all lie at the far ends of their groups, and statistics cannot tell. */
export const worstCaseFactorMax = 4;

const one: Expression = { kind: "constant", value: 1n, result: int8Type };

interface Choosing {
  readonly estimator: RowEstimator;
  readonly demand: Demand;
}

/** The node over scans of the first rows of each group, with all their paths; undefined where no index makes that much cheaper. */
export function readGroupHeads(
  plan: DistinctPlan | AggregatePlan | FilterPlan,
  choosing: Choosing,
): QueryPlan | undefined {
  const { input } = plan;
  const over = (
    below: QueryPlan,
    wanted: readonly WantedHeads[] | undefined,
    isSorted: boolean,
  ): QueryPlan | undefined => wanted && headsOf(below, wanted, isSorted, choosing);
  if (plan.kind === "filter") {
    if (input.kind !== "window" || input.partitionBy.length === 0) return undefined;
    const count = lastRowNumber(plan.condition, input);
    // Other calls may look at the rows behind their own.
    const looksBack = input.calls.every(({ fn }) => fn.kind === "window" && fn.reads === "place");
    if (count === undefined || !looksBack) return undefined;
    const heads = over(input.input, [{ on: input.partitionBy, keys: input.orderBy, count }], true);
    return heads && { ...plan, input: { ...input, input: heads } };
  }
  if (plan.kind === "distinct" && plan.on !== undefined) {
    if (input.kind !== "sort") return undefined;
    const heads = over(input.input, [{ on: plan.on, keys: input.keys, count: one }], true);
    return heads && { ...plan, input: { ...input, input: heads } };
  }
  const wanted =
    plan.kind === "aggregate"
      ? headsForAggregate(plan)
      : [{ on: input.columns.map(slotOf), keys: [], count: one }];
  const heads = over(input, wanted, false);
  return heads && { ...plan, input: heads };
}

/** The sort over the first `count` rows of each group of an index that has its order behind another column. */
export function sortGroupHeads(
  sort: SortPlan,
  count: Expression,
  estimator: RowEstimator,
): SortPlan | undefined {
  const input = headsOf(sort.input, [{ on: [], keys: sort.keys, count }], false, {
    estimator,
    demand: fullDemand,
  });
  return input && { ...sort, input };
}

/** One end of each group for the least value, and the other for the greatest. Each is a row of the input, so none spoils another call's result. */
function headsForAggregate(plan: AggregatePlan): readonly WantedHeads[] | undefined {
  const { groups: on, aggregates } = plan;
  if (plan.groupingSets !== undefined) return undefined;
  if (aggregates.length === 0) return on.length === 0 ? undefined : [{ on, keys: [], count: one }];
  const keys = aggregates.flatMap((call) => keyOfEnd(call) ?? []);
  return keys.length === aggregates.length && keys.length <= 2
    ? keys.map((key) => ({ on, keys: [key], count: one }))
    : undefined;
}

function keyOfEnd({ fn, args: [expression], filter }: AggregateCall): SortKey | undefined {
  if (expression === undefined || filter !== undefined) return undefined;
  if (fn.name !== "min" && fn.name !== "max") return undefined;
  return { expression, descending: fn.name === "max", nullsFirst: false };
}

/** `isSorted`: the rows go to a sort; otherwise to a hash table, for which a whole table stays in its columns. */
function headsOf(
  plan: QueryPlan,
  wanted: readonly WantedHeads[],
  isSorted: boolean,
  choosing: Choosing,
): QueryPlan | undefined {
  if (plan.kind === "project") {
    if (plan.expressions.some(isVolatile)) return undefined;
    const below = wanted.flatMap(({ on, keys, count }) => {
      const [onBelow, inOrder] = [keysBelow(plan, on.map(ascending)), keysBelow(plan, keys)];
      if (onBelow === undefined || inOrder === undefined) return [];
      return { on: onBelow.map(({ expression }) => expression), keys: inOrder, count };
    });
    if (below.length < wanted.length) return undefined;
    const input = headsOf(plan.input, below, isSorted, choosing);
    return input && { ...plan, input };
  }
  if (plan.kind !== "scan" || (plan.constraint ?? plan.skipping) !== undefined) return undefined;
  if (plan.filter !== undefined && isVolatile(plan.filter)) return undefined;
  const { estimator, demand } = choosing;
  const scans = wanted.flatMap((heads) => cheapestHeads(plan, heads, estimator) ?? []);
  const read = scans.length === wanted.length ? costOfAll(plan, isSorted, estimator) : undefined;
  if (read === undefined) return undefined;
  const all = read.cost;
  const costOf = (scan: ScanPlan): number => readCost(scan, estimator)?.cost ?? Infinity;
  // Where another index may find few rows for some values, a run that finds many is planned anew, and comes here with them.
  const isSafe = (scan: ScanPlan): boolean => {
    const worst = atWorst(scan);
    return worst === scan || (read.isKnown && costOf(worst) <= worstCaseFactorMax * all);
  };
  const expected = scans.reduce((sum, scan) => sum + costOf(scan), 0);
  const pays = expected * gainFactorMin + savingMin < all * (demand.share?.() ?? 1);
  const branches: readonly QueryPlan[] = scans;
  return pays && scans.every(isSafe) ? branches.reduce(append) : undefined;
}

function ascending(expression: Expression): SortKey {
  return { expression, descending: false, nullsFirst: false };
}

/** Of reading all rows in the best way, and of what is done with them. Undefined if they are few. */
function costOfAll(
  scan: ScanPlan,
  isSorted: boolean,
  estimator: RowEstimator,
): ReadCost | undefined {
  const chosen = chooseScan(scan, estimator, fullDemand);
  const read = costOfScans(chosen, estimator);
  if (read === undefined || read.rows < manyRowsMin) return undefined;
  if (isSorted) return { ...read, cost: read.cost + estimator.rows(chosen) * cost.sorted };
  const isInColumns = chosen.kind === "scan" && chosen.indexId === scan.table.primaryIndex.id;
  return isInColumns ? { ...read, cost: 2 * read.rows * cost.columnProbe } : read;
}

function cheapestHeads(
  scan: ScanPlan,
  wanted: WantedHeads,
  estimator: RowEstimator,
): ScanPlan | undefined {
  return indexMatches(scan)
    .flatMap((match) => withGroupHeads(useIndex(scan, match), wanted, estimator) ?? [])
    // Without groups, an index that has the order itself is for `presort` to weigh.
    .filter(
      ({ skipping, constraint }) =>
        wanted.on.length > 0 || (skipping?.width ?? 0) > searchedWidth(constraint),
    )
    .map((plan) => ({ plan, cost: readCost(plan, estimator)?.cost ?? Infinity }))
    .toSorted((left, right) => left.cost - right.cost)[0]?.plan;
}

/**
 * The scan, which has its index, told which rows are enough. Undefined if that index does not have them first, or if they are most
 * of its entries. Each search has groups of its own: the first rows of a larger group are among theirs.
 */
export function withGroupHeads(
  scan: ScanPlan,
  { on, keys, count }: WantedHeads,
  estimator: RowEstimator,
): ScanPlan | undefined {
  if (!hasPlainSearches(scan)) return undefined;
  const index = indexOf(scan);
  const parts = keyParts(scan, index);
  const places = on.map((one) => index.columnIds.indexOf(parts.idOf(one) ?? NaN));
  const searched = searchedWidth(scan.constraint);
  if (places.includes(-1) || estimator.tableRows(scan.table) === undefined) return undefined;
  const grouped = Math.max(searched, ...places.map((place) => place + 1));
  // One more column may stand before those of the order: `max(at)` is the greatest of those of all devices.
  const width = [grouped, grouped + 1].find(
    (one) => one <= index.columnIds.length && directionOf(scan, keys, one) !== undefined,
  );
  if (width === undefined || (width > searched && !canPassColumns(scan, width))) return undefined;
  const reverse = directionOf(scan, keys, width) === true;
  const groupCount = countGroups(scan, { on, places, width }, estimator);
  const share = (groupCount * (estimator.count(count) ?? countGuess)) / estimator.rows(scan);
  if (share * gainFactorMin > 1) return undefined;
  const within = width > searched ? boundsBehind(scan, width)?.within : undefined;
  return { ...scan, reverse, skipping: { width, count, within, expected: { groupCount, share } } };
}

/** Of the first `width` columns of the scan's index, whatever its filter leaves. `on` has these `places` among them. */
function countGroups(
  scan: ScanPlan,
  {
    on,
    places,
    width,
  }: Pick<WantedHeads, "on"> & { readonly places: readonly number[]; readonly width: number },
  estimator: RowEstimator,
): number {
  const { columnIds } = indexOf(scan);
  const searched = searchedWidth(scan.constraint);
  const input = { ...scan, filter: undefined };
  const values = estimator.rows({ kind: "distinct", input, on, columns: scan.columns });
  const isGrouped = (place: number) => places.includes(place);
  const { searches } = estimator.keys(scan);
  const isSearchGrouped = [...columnIds.keys()]
    .slice(sharedWidth(scan.constraint ?? { equalities: [] }), searched)
    .every(isGrouped);
  return columnIds
    .slice(0, width)
    .filter((_, place) => place >= searched && !isGrouped(place))
    .reduce(
      (product, id) => product * (estimator.valueCount(scan.table, id) ?? Infinity),
      places.every((place) => place < searched)
        ? searches
        : values * (isSearchGrouped ? 1 : searches),
    );
}

/** The scan as it reads if no group has enough rows that pass its filter; the same one if all pass that it does not skip. */
export function atWorst(scan: ScanPlan): ScanPlan {
  const { skipping } = scan;
  const answered = skipping?.within && boundsBehind(scan, skipping.width)?.answered;
  const keepsAll = conditionsBeyond(scan, indexOf(scan)).every(
    (one) => answered?.has(one) === true,
  );
  if (skipping === undefined || keepsAll) return scan;
  const expected = { ...skipping.expected, share: 1 };
  return { ...scan, skipping: { ...skipping, count: undefined, expected } };
}
