import type { Expression, SortKey } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import type { JoinPlan, ProjectPlan, QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { hasOuterColumns } from "#sql/bind/outer-columns.ts";
import { asCatalogLookup, readsCatalog } from "./catalog-lookups.ts";
import { indexMatches, useIndex } from "./choose-index.ts";
import { chooseScan, costOfScans, fullDemand, type Demand } from "./choose-scan.ts";
import { drivenJoin, planCost, readsMuch, type Replan } from "./driven-joins.ts";
import { keysBelow } from "./elide-sorts.ts";
import { withFirstMatches, type FirstRows } from "./first-matches.ts";
import { isByWholeKeys } from "./estimate-keys.ts";
import { cost, manyRowsMin } from "./read-cost.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { failsOften, hasSubquery, readsOnly } from "./expression-facts.ts";
import { atWorst, worstCaseFactorMax } from "./group-heads.ts";
import { convertedJoinKey, fromRight, joinKey } from "./join-keys.ts";
import type { JoinKey } from "./join-keys.ts";
import { shiftOuter } from "./shift-outer.ts";
import { scanToHash, withWideJoin } from "./wide-joins.ts";
import { withWideScan } from "./wide-scans.ts";
import { typeOfColumn } from "#sql/bind/type-ref.ts";

/** For tables without statistics: the cost of one read by key, in rows of a scan. */
const lookupCostRows = 4;
/** The same for an index with many rows per key, which is read once for each left row. */
const rangeLookupCostRows = 40;

/** Below this, the memory that an outer join keeps is not worth the order of its left rows. */
const swappedRowsMin = 10_000;

/** So many searches take longer than to plan for the values of a run. */
const replannedSearchesMin = 200;

/** With the default limit, a node keeps a few columns of so many rows. */
const keptRowsMax = 5_000_000;

const mirrored: Partial<Record<JoinPlan["type"], JoinPlan["type"]>> = {
  inner: "inner",
  left: "right",
  right: "left",
  full: "full",
};

/** How the sides of a join get their paths. */
export interface SideChooser {
  readonly choose: (side: QueryPlan, demand: Demand) => QueryPlan;
  readonly replan: Replan;
  /** Only these of the join's rows are wanted. */
  readonly first?: FirstRows | undefined;
}

/** `withWideScan`, for a join that takes all rows of each search. */
type Widen = (scan: ScanPlan, conditions: readonly Expression[]) => ScanPlan;

/** Decides how a join finds the matches of a row: by hash, by key, by running its right side again, or by trying all. */
export function chooseJoin(
  written: JoinPlan,
  estimator: RowEstimator,
  demand: Demand,
  sides: SideChooser,
): QueryPlan {
  const { choose, first } = sides;
  if (isBetterAsLeftJoin(written, estimator)) {
    const project = swapped({ ...written, type: "left" });
    const input = chooseJoin(project.input, estimator, demand, { ...sides, first: undefined });
    return { ...project, input };
  }
  const ofFirst = first && forFirstRows(written, first, { estimator, demand, choose });
  if (ofFirst !== undefined) return ofFirst;
  const join = { ...written, left: choose(written.left, demand) };
  if (join.isLateral) return { ...join, right: choose(join.right, demand) };
  const whole: Demand = { ...demand, share: undefined };
  const { keys, rest } = keysOf(join);
  const takesAll = !demand.isWriting && demand.share === undefined && join.type in mirrored;
  const widen: Widen | undefined = takesAll
    ? (scan, conditions) => withWideScan(scan, conditions, estimator)
    : undefined;
  const driven = (right: QueryPlan): QueryPlan | undefined =>
    asDriven(
      written,
      { left: join.left, right },
      { estimator, demand, sides, hasKeys: keys.length > 0 },
    );
  if (keys.length === 0) {
    const canHash = hashKeysOf(join).keys.length > 0;
    const byRange = canHash ? undefined : asRangeLookup(join, estimator, widen);
    if (byRange !== undefined && byRange.cost < nestedLoopCost(join, estimator))
      return byRange.plan;
    const right = choose(join.right, whole);
    return (
      driven(right) ??
      (canHash ? hashJoin({ ...join, right }, estimator, demand) : { ...join, right })
    );
  }
  const lookup = asLookup(join, keys, rest, widen);
  if (lookup !== undefined && isLookupCheaper(join, lookup, estimator, demand)) {
    const { right } = join;
    if (right.kind !== "scan" || estimator.tableRows(right.table) === undefined) return lookup;
    return widened(lookup, { ...join, right: scanToHash(right, estimator) }, estimator, demand);
  }
  const inCatalog = asCatalogLookup(join, keys, rest, estimator);
  const right = choose(join.right, whole);
  if (inCatalog !== undefined) {
    const narrow = { ...inCatalog, right: choose(inCatalog.right, whole) };
    return widenedInCatalog(narrow, { ...join, right }, estimator, demand);
  }
  const fromTheRight =
    join.type === "inner" ? lookingLeft({ ...join, right }, estimator, demand) : undefined;
  return fromTheRight ?? driven(right) ?? hashJoin({ ...join, right }, estimator, demand);
}

/** A lookup that takes only the first matches of each row, in either side. Undefined where that has no index, or does not pay. */
function forFirstRows(
  written: JoinPlan,
  first: FirstRows,
  given: Pick<SideChooser, "choose"> & {
    readonly estimator: RowEstimator;
    readonly demand: Demand;
  },
): QueryPlan | undefined {
  const { estimator, demand, choose } = given;
  const lookingRight = (join: JoinPlan, order: readonly SortKey[]): JoinPlan | undefined => {
    const { keys, rest } = keysOf(join);
    const lookup = lookupsOf(join, keys, rest)
      .map((one) => withFirstMatches(one, { ...first, keys: order }, estimator))
      .find((one) => one !== undefined);
    if (lookup?.right.kind !== "scan" || join.right.kind !== "scan") return undefined;
    const worst = lookupCost({ ...lookup, right: atWorst(lookup.right) }, estimator) ?? Infinity;
    if (worst > worstCaseFactorMax * hashCost(join, estimator)) return undefined;
    if (!isLookupCheaper(join, lookup, estimator, demand)) return undefined;
    const left = choose(join.left, demand);
    // Only through `choose` does a run hear of guesses, and get a plan of its own where they are wrong.
    const right =
      estimator.rows(left) >= replannedSearchesMin
        ? choose(join.right, demand)
        : scanToHash(join.right, estimator);
    return widened({ ...lookup, left }, { ...join, left, right }, estimator, demand);
  };
  if (written.isLateral) return undefined;
  const straight = lookingRight(written, first.keys);
  if (straight !== undefined || written.type !== "inner") return straight;
  const project = swapped(written);
  const order = keysBelow(project, first.keys);
  const input = order && lookingRight(project.input, order);
  return input && { ...project, input };
}

/** The right side is kept in memory; the other way round when the left is clearly smaller. */
function hashJoin(join: JoinPlan, estimator: RowEstimator, demand: Demand): QueryPlan {
  const hash = asHash(join);
  const type = mirrored[join.type];
  const rightRows = estimator.rows(join.right);
  const mayLoseOrder = rightRows >= swappedRowsMin && !demand.isWriting && join.keepsOrder !== true;
  const isWorthIt = type === "inner" || mayLoseOrder;
  const isSmallerLeft = estimator.rows(join.left) * 2 < rightRows;
  return type !== undefined && isWorthIt && isSmallerLeft ? swapped({ ...hash, type }) : hash;
}

function asHash(join: JoinPlan): JoinPlan {
  const { keys, rest } = hashKeysOf(join);
  const sides = keys.map(({ left, right }) => ({ left, right }));
  return { ...join, algorithm: "hash", keys: sides, condition: allOf(rest) };
}

/** `whole` is the same join with all its conditions, and with paths to read its right side once. */
function widened(
  narrow: JoinPlan,
  whole: JoinPlan,
  estimator: RowEstimator,
  demand: Demand,
): JoinPlan {
  const hash = demand.isWriting ? undefined : asHash(whole);
  return hash?.keys[0] === undefined ? narrow : withWideJoin(narrow, hash, estimator, demand);
}

/** Only the right side of a join can be looked into. */
function isBetterAsLeftJoin(
  { type, isLateral, left, right }: JoinPlan,
  estimator: RowEstimator,
): boolean {
  if (type !== "right" || isLateral) return false;
  return estimator.rows(left) >= Math.max(manyRowsMin, 2 * estimator.rows(right));
}

/** One side runs for each row of the other, if that costs far less than to read it whole, as `chosen` has it. */
function asDriven(
  written: JoinPlan,
  chosen: Pick<JoinPlan, "left" | "right">,
  given: {
    readonly estimator: RowEstimator;
    readonly demand: Demand;
    readonly sides: SideChooser;
    readonly hasKeys: boolean;
  },
): QueryPlan | undefined {
  const { estimator, demand, hasKeys } = given;
  const { replan } = given.sides;
  // Lookups, and the order of inner joins, have been thought of for these.
  const mayGain = (side: QueryPlan): boolean =>
    !(hasKeys && side.kind === "scan") && readsMuch(side, estimator);
  const mayTurn = written.type === "inner" && !isInnerJoin(written.left) && mayGain(written.left);
  if (demand.skipsLocked || (!mayGain(written.right) && !mayTurn)) return undefined;
  const share = demand.share?.() ?? 1;
  const [leftRows, rightRows] = [estimator.rows(chosen.left) * share, estimator.rows(chosen.right)];
  const canHash = hasKeys || hashKeysOf(written).keys.length > 0;
  const work = (canHash ? leftRows + rightRows : leftRows * rightRows) * cost.probe;
  if (mayGain(written.right)) {
    const costToBeat = planCost(chosen.right, estimator) + work;
    const driving = { estimator, replan, runs: leftRows, costToBeat };
    const join = drivenJoin({ ...written, left: chosen.left }, driving);
    if (join !== undefined) return widened(join, { ...written, ...chosen }, estimator, demand);
  }
  if (!mayTurn) return undefined;
  const project = swapped({ ...written, right: chosen.right });
  const costToBeat = planCost(chosen.left, estimator) * share + work;
  const input = drivenJoin(project.input, { estimator, replan, runs: rightRows, costToBeat });
  const whole = { ...project.input, right: chosen.left };
  return input && { ...project, input: widened(input, whole, estimator, demand) };
}

function isInnerJoin(plan: QueryPlan): boolean {
  if (plan.kind === "project") return isInnerJoin(plan.input);
  return plan.kind === "join" && plan.type === "inner" && !plan.isLateral;
}

/** An inner join whose right rows look up their matches in the catalog on its left. */
function lookingLeft(
  join: JoinPlan,
  estimator: RowEstimator,
  demand: Demand,
): QueryPlan | undefined {
  if (!readsCatalog(join.left)) return undefined;
  const project = swapped(join);
  const { keys, rest } = keysOf(project.input);
  const input = asCatalogLookup(project.input, keys, rest, estimator);
  return input && { ...project, input: widenedInCatalog(input, project.input, estimator, demand) };
}

/** A join that runs for each row of another query would make its hash table again and again. */
function widenedInCatalog(
  narrow: JoinPlan,
  whole: JoinPlan,
  estimator: RowEstimator,
  demand: Demand,
): JoinPlan {
  return hasOuterColumns(narrow.left) ? narrow : widened(narrow, whole, estimator, demand);
}

/** What the cheapest way to do an inner join costs, to read its right side included. */
export function joinCost(join: JoinPlan, estimator: RowEstimator): number {
  const { keys, rest } = keysOf(join);
  if (keys.length === 0) {
    return Math.min(
      asRangeLookup(join, estimator)?.cost ?? Infinity,
      nestedLoopCost(join, estimator),
    );
  }
  const lookup = asLookup(join, keys, rest);
  const byKeys = lookup && lookupCost(lookup, estimator);
  return Math.min(byKeys ?? Infinity, hashCost(join, estimator));
}

/** Of reading one side of a join to its end. */
export function sideCost(side: QueryPlan, estimator: RowEstimator): number {
  const read =
    side.kind === "scan"
      ? costOfScans(chooseScan(side, estimator, fullDemand), estimator)
      : undefined;
  return read?.cost ?? estimator.rows(side);
}

function nestedLoopCost({ left, right }: JoinPlan, estimator: RowEstimator): number {
  return sideCost(right, estimator) + estimator.rows(left) * estimator.rows(right) * cost.probe;
}

function hashCost(join: JoinPlan, estimator: RowEstimator): number {
  const { left, right, type } = join;
  const isRightKept = mirrored[type] === undefined || estimator.rows(right) <= estimator.rows(left);
  const [kept, probing] = isRightKept ? [right, left] : [left, right];
  const { keys, rest } = keysOf(join);
  const keepsOnlyKeys = mirrored[type] === undefined && rest.length === 0;
  const work =
    estimator.rows(kept) * (keepsOnlyKeys ? cost.keptKey : cost.kept) +
    estimator.rows(probing) * (comesInColumns(probing) ? cost.columnProbe : cost.probe);
  const tests = rest.length === 0 ? 0 : furtherPairs(join, keys, estimator) * cost.probe;
  return sideCost(right, estimator) + work + tests;
}

/** Where both sides repeat their keys, the other conditions are tested for more pairs than either side has rows. */
function furtherPairs(join: JoinPlan, keys: readonly JoinKey[], estimator: RowEstimator): number {
  if (mirrored[join.type] === undefined) return 0;
  const condition = allOf(keys.map((key) => key.condition));
  const pairs = estimator.rows({ ...join, type: "inner", condition });
  return Math.max(0, pairs - estimator.rows(join.left) - estimator.rows(join.right));
}

/** Scans and joins whose ways are not chosen yet are taken to. */
function comesInColumns(plan: QueryPlan): boolean {
  if (plan.kind === "project" || plan.kind === "filter") return comesInColumns(plan.input);
  if (plan.kind === "scan") return plan.indexId === plan.table.primaryIndex.id;
  return plan.kind === "join" && plan.algorithm !== "lookup" && comesInColumns(plan.left);
}

/** Undefined: the table that is looked into has no statistics. */
function lookupCost(join: JoinPlan, estimator: RowEstimator): number | undefined {
  const { type, left, right, condition } = join;
  const each = costOfScans(right, estimator);
  const takesAll = right.kind === "scan" && (condition ?? right.filter) === undefined;
  const isFirstEnough = takesAll && (type === "semi" || type === "anti");
  const costMax = isFirstEnough ? cost.search + cost.fetch : Infinity;
  return each && Math.min(each.cost, costMax) * estimator.rows(left);
}

function isLookupCheaper(
  join: JoinPlan,
  lookup: JoinPlan,
  estimator: RowEstimator,
  { share, isWriting }: Demand,
): boolean {
  const byKeys = lookupCost(lookup, estimator);
  if (byKeys !== undefined) {
    const wanted = share?.() ?? 1;
    const rows = Math.max(estimator.rows(join.left), estimator.rows(lookup)) * wanted;
    const saved = rows >= manyRowsMin && !isWriting ? savedByKeptColumns(join.right, estimator) : 0;
    return byKeys * wanted < hashCost(join, estimator) - saved;
  }
  const isUnique = lookup.right.kind === "scan" && isByWholeKeys(lookup.right);
  const rowCost = isUnique ? lookupCostRows : rangeLookupCostRows;
  return estimator.rows(join.left) * rowCost < estimator.rows(join.right);
}

/** A report is mostly run again, and then finds the columns in memory, unless its table is too large for that. */
function savedByKeptColumns(side: QueryPlan, estimator: RowEstimator): number {
  const scan = side.kind === "scan" ? chooseScan(side, estimator, fullDemand) : side;
  if (scan.kind !== "scan" || scan.constraint !== undefined || !comesInColumns(scan)) return 0;
  const rows = estimator.tableRows(scan.table) ?? 0;
  return rows > keptRowsMax ? 0 : (rows * cost.wholeRow) / 2;
}

function hashKeysOf(join: JoinPlan): ReturnType<typeof keysOf> {
  return keysOf(
    join,
    (condition, width) => joinKey(condition, width) ?? convertedJoinKey(condition, width),
  );
}

function keysOf(
  join: JoinPlan,
  asKey = joinKey,
): { keys: readonly JoinKey[]; rest: readonly Expression[] } {
  const keys: JoinKey[] = [];
  const rest: Expression[] = [];
  for (const condition of conjunctsOf(join.condition)) {
    const key = asKey(condition, join.left.columns.length);
    if (key === undefined) rest.push(condition);
    else keys.push(key);
  }
  return { keys, rest };
}

/** The same join with its sides exchanged, and a projection that puts the columns back. */
function swapped(join: JoinPlan): ProjectPlan & { readonly input: JoinPlan } {
  const leftWidth = join.left.columns.length;
  const rightWidth = join.right.columns.length;
  const place = (slot: number): number => (slot < leftWidth ? rightWidth + slot : slot - leftWidth);
  const condition =
    join.condition === undefined
      ? undefined
      : mapColumns(join.condition, ({ slot, expression }) => {
          if (expression.kind !== "column" && expression.kind !== "outer") return undefined;
          const { name, table, result, position } = expression;
          return { kind: "column", slot: place(slot), name, table, result, position };
        });
  const exchanged: JoinPlan = {
    ...join,
    left: join.right,
    right: join.left,
    condition,
    keys: join.keys.map((key) => ({ left: key.right, right: key.left })),
    columns: [...join.right.columns, ...join.left.columns],
  };
  return {
    kind: "project",
    input: exchanged,
    expressions: join.columns.map((column, slot) => ({
      kind: "column",
      slot: place(slot),
      name: column.name,
      result: typeOfColumn(column),
    })),
    columns: join.columns,
  };
}

/** Reads the right side by the keys of each left row; undefined if it has no index for that. */
function asLookup(
  join: JoinPlan,
  keys: readonly JoinKey[],
  rest: readonly Expression[],
  widen?: Widen,
): JoinPlan | undefined {
  return lookupsOf(join, keys, rest, 1, widen)[0];
}

/** The same through each index that serves, the best one first. */
function lookupsOf(
  join: JoinPlan,
  keys: readonly JoinKey[],
  rest: readonly Expression[],
  countMax?: number,
  widen?: Widen,
): readonly JoinPlan[] {
  const scan = join.right;
  if (join.type === "right" || join.type === "full" || scan.kind !== "scan") return [];
  const own = conjunctsOf(scan.filter).map((condition) => shiftOuter(condition, 1));
  const driven = new Map<Expression, JoinKey>();
  for (const key of keys) {
    const [one, other] = key.condition.kind === "call" ? key.condition.args : [];
    if (one === undefined || other === undefined || key.condition.kind !== "call") continue;
    const width = join.left.columns.length;
    const args = [one, other].map((arg) => fromRight(arg, width));
    driven.set({ ...key.condition, args }, key);
  }
  const bounds = movableConditions(
    rest.filter((one) => !failsOften(one)),
    join.left.columns.length,
  );
  const keyed = [...own, ...driven.keys()];
  // Lists of values stay in the filter: each would multiply the searches.
  const matches = indexMatches(
    { ...scan, filter: allOf([...keyed, ...bounds.values()]) },
    { takesLists: false },
  ).filter(
    (candidate) =>
      candidate.equalityCount > 0 &&
      // Looking into every bucket for each row would cost too much.
      (candidate.isUnique || candidate.index.hashBuckets === undefined) &&
      [...driven.keys()].some((condition) => candidate.answered.has(condition)),
  );
  return matches.slice(0, countMax).map((match) => {
    const right = useIndex({ ...scan, filter: allOf(keyed) }, match);
    const answered = [...bounds.values()].filter((one) => match.answered.has(one));
    return {
      ...join,
      algorithm: "lookup",
      right: widen?.(right, [...keyed, ...answered]) ?? right,
      condition: allOf(
        rest.filter((one) => !bounds.has(one) || !match.answered.has(bounds.get(one))),
      ),
      keys: [],
    };
  });
}

/** The conditions of a join that its right side can test by itself, each as that side sees it. */
function movableConditions(
  conditions: readonly Expression[],
  width: number,
): ReadonlyMap<Expression, Expression> {
  const moved = new Map<Expression, Expression>();
  const isOfOneSide = (arg: Expression): boolean =>
    readsOnly(arg, (slot) => slot < width) || readsOnly(arg, (slot) => slot >= width);
  for (const one of conditions) {
    if (one.kind !== "call" || isVolatile(one) || hasSubquery(one)) continue;
    if (!one.args.every(isOfOneSide)) continue;
    moved.set(one, { ...one, args: one.args.map((arg) => fromRight(arg, width)) });
  }
  return moved;
}

/** `e.at >= day AND e.at < day + 1`: reads a span of a large table for each left row. Undefined if no index has one. */
function asRangeLookup(
  join: JoinPlan,
  estimator: RowEstimator,
  widen?: Widen,
): { readonly plan: JoinPlan; readonly cost: number } | undefined {
  const { right: scan, type } = join;
  if (type === "right" || type === "full" || scan.kind !== "scan") return undefined;
  const conditions = conjunctsOf(join.condition);
  const moved = movableConditions(conditions, join.left.columns.length);
  const driven = [...moved.values()];
  const rest = conditions.filter((one) => !moved.has(one));
  if (driven.length < 2 || (estimator.tableRows(scan.table) ?? 0) < manyRowsMin) return undefined;
  // The scan's own conditions stay out of the match: their bounds would be the same for all left rows.
  const match = indexMatches({ ...scan, filter: allOf(driven) }).find(
    ({ constraint, index }) =>
      constraint?.lower !== undefined &&
      constraint.upper !== undefined &&
      index.hashBuckets === undefined,
  );
  if (match === undefined) return undefined;
  const own = conjunctsOf(scan.filter).map((condition) => shiftOuter(condition, 1));
  const narrow = useIndex({ ...scan, filter: allOf([...own, ...driven]) }, match);
  const right = widen?.(narrow, [...own, ...driven]) ?? narrow;
  const plan: JoinPlan = { ...join, algorithm: "lookup", right, condition: allOf(rest), keys: [] };
  return { plan, cost: lookupCost(plan, estimator) ?? Infinity };
}
