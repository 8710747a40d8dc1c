import type { Steps } from "#base/steps.ts";
import { inputsOf, mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import {
  chooseIndex,
  hasLongChoice,
  indexMatches,
  matchAhead,
  useIndex,
  withNullSearch,
} from "./choose-index.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { isByWholeKeys } from "./estimate-keys.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { asksForValues, withoutNullKeys } from "./null-keys.ts";
import { cost, manyRowsMin, readCost, type ReadCost } from "./read-cost.ts";
import { skipScans } from "./skip-scan.ts";
import { splitAlternatives, splitByIndexes } from "./split-alternatives.ts";
import { searchTerms } from "./term-searches.ts";
import { withWideScan } from "./wide-scans.ts";

/** What the nodes above a plan do with its rows. */
export interface Demand {
  /** What is locked may be left out, which the executor knows of single scans alone. */
  readonly skipsLocked: boolean;
  /** They lock or change rows. To read more than needed would bring conflicts, and save little beside the writes. */
  readonly isWriting: boolean;
  /** The share of the rows after which they stop reading; undefined: they read all. */
  readonly share: (() => number) | undefined;
  /** The limit that gives the share is known to take many rows, as those of export tools do. */
  readonly takesMany?: boolean;
}

export const fullDemand: Demand = { skipsLocked: false, isWriting: false, share: undefined };

/** Statistics are never exact: another way to read is taken only if it saves this much, in the units of `cost`. */
export const savingMin = 500;

/** About what a search in a GIN index reads at least. */
const rowsBesideTermsMax = 200;

/** So many scans get their paths in one go. */
const stepScans = 16;

/** What `chooseScan` has decided for readers of all rows. A join asks for each order that it tries. */
const chosenForAll = new WeakMap<RowEstimator, Map<ScanPlan, QueryPlan>>();

/** Orders of joins and paths are chosen in one go. So many scans, or those with very many alternatives, are weighed before that, in steps. */
export function* chooseAhead(plan: QueryPlan, estimator: RowEstimator): Steps<void> {
  const scans: ScanPlan[] = [];
  const ahead = [plan];
  for (let next = ahead.pop(); next !== undefined; next = ahead.pop()) {
    for (const input of inputsOf(next)) ahead.push(input);
    if (next.kind === "scan") scans.push(next);
  }
  for (const [at, scan] of scans.entries()) {
    const isLong = hasLongChoice(scan);
    if (!isLong && scans.length <= stepScans) continue;
    yield* matchAhead(scan);
    if (isLong) yield;
    chooseScan(scan, estimator, fullDemand);
    if (isLong || at % stepScans === 0) yield;
  }
}

/**
 * Decides how a scan reads its table. The conditions alone say which index narrows it most; statistics may then show that
 * another one does better, or that it is cheaper to read all rows.
 */
export function chooseScan(scan: ScanPlan, estimator: RowEstimator, demand: Demand): QueryPlan {
  if ((scan.constraint ?? scan.skipping) !== undefined) return scan;
  if (demand.share !== undefined || demand.isWriting || demand.skipsLocked) {
    return choose(scan, estimator, demand);
  }
  const known = chosenForAll.get(estimator) ?? new Map<ScanPlan, QueryPlan>();
  const chosen = known.get(scan) ?? choose(scan, estimator, demand);
  chosenForAll.set(estimator, known.set(scan, chosen));
  return chosen === scan ? scan : copyOf(chosen);
}

/** A scan may stand in several places of a plan, and the executor tells each by its object how to read. */
function copyOf(plan: QueryPlan): QueryPlan {
  return plan.kind === "scan" ? { ...plan } : mapInputs(plan, copyOf);
}

function choose(scan: ScanPlan, estimator: RowEstimator, demand: Demand): QueryPlan {
  const matches = indexMatches(scan);
  const ranked = chooseIndex(scan, matches);
  if (isByWholeKeys(ranked)) return ranked;
  const usable = [...matches, ...matches.flatMap((match) => withNullSearch(scan, match) ?? [])]
    .filter(({ constraint, index }) => constraint !== undefined || index.predicate !== undefined)
    .map((match) => useIndex(scan, match));
  // `failed_at IS NOT NULL` may hold for few rows.
  for (const match of asksForValues(scan) ? matches : []) {
    const narrowed = withoutNullKeys(useIndex(scan, match));
    if (narrowed.constraint?.isNotNull === true) usable.push(narrowed);
  }
  if (ranked.constraint?.terms !== undefined) {
    const isShort = (one: ScanPlan): boolean => {
      const read = readCost(one, estimator);
      return read?.isKnown === true && read.rows <= rowsBesideTermsMax;
    };
    const short = usable.find(isShort);
    // Where it is not known how many rows have the terms, no other search is preferred.
    if (short !== undefined || readCost(ranked, estimator)?.isKnown !== true)
      return short ?? ranked;
  }
  // `tenant = 1 AND tags @> '{a}'`: the index on the tenant may find far more than the terms do.
  const byTerms = searchTerms(scan);
  const chosen = cheapestOf(byTerms ? [...usable, byTerms] : usable, ranked, estimator, demand);
  const findsFew = (one: ScanPlan): boolean => {
    const read = readCost(one, estimator);
    return read?.isKnown === true && read.rows < manyRowsMin;
  };
  const byRank = () => splitAlternatives(scan, demand.share === undefined, findsFew);
  const split = (): QueryPlan | undefined => {
    if (chosen === scan) return byRank();
    // One index serves all alternatives of `(a = 1 AND id = 2) OR (a = 3 AND name = 'x')`, but each has a better one.
    const apart = chosen === ranked && matches[0]?.isLooseChoice === true ? byRank() : undefined;
    return apart !== undefined && readsOtherIndex(apart, chosen.indexId)
      ? apart
      : splitIfCheaper(scan, chosen, estimator, demand);
  };
  const plan = (!demand.skipsLocked && split()) || chosen;
  const mayReadAll = !demand.isWriting && demand.share === undefined;
  const plain = plan !== scan && mayReadAll ? orWhole(scan, plan, estimator) : plan;
  const skipping = skipScans(scan, matches, estimator);
  const first = skipping.length === 0 ? undefined : costOfScans(plain, estimator);
  if (first === undefined || first.rows < manyRowsMin) return plain;
  // A table that is read whole again and again stays in columns.
  const toBeat = plain === scan ? { ...first, cost: first.cost / 2 } : first;
  return cheapestBelow(toBeat, skipping, estimator, demand) ?? plain;
}

function readsOtherIndex(plan: QueryPlan, indexId: number): boolean {
  if (plan.kind === "scan") return plan.indexId !== indexId;
  return inputsOf(plan).some((input) => readsOtherIndex(input, indexId));
}

/** `tenant = 1 AND (name = 'a' OR parent = 7)`: the index on the tenant may narrow far less than those of the alternatives. */
function splitIfCheaper(
  scan: ScanPlan,
  chosen: ScanPlan,
  estimator: RowEstimator,
  { share }: Demand,
): QueryPlan | undefined {
  const hasChoice = conjunctsOf(chosen.filter).some(({ kind }) => kind === "or");
  const whole = hasChoice ? readCost(chosen, estimator) : undefined;
  if (whole === undefined || whole.rows < manyRowsMin) return undefined;
  const split = splitByIndexes(
    scan,
    (branch, matches) =>
      matches
        .filter(({ constraint }) => constraint !== undefined)
        .map((match) => useIndex(branch, match))
        .map((plan) => ({ plan, cost: readCost(plan, estimator)?.cost ?? Infinity }))
        .toSorted((one, other) => one.cost - other.cost)[0]?.plan,
  );
  const read = split && costOfScans(split, estimator);
  return read !== undefined && isFarCheaper(read, whole, share !== undefined) ? split : undefined;
}

/** Whether to read in another way than `first`. If the reader stops early, that one may be over after a few rows, since it has their order. */
export function isFarCheaper(other: ReadCost, first: ReadCost, stopsEarly: boolean): boolean {
  if (stopsEarly && other.rows >= manyRowsMin) return false;
  return other.cost < Math.min(first.cost / 2, first.cost - savingMin);
}

function cheapestOf(
  usable: readonly ScanPlan[],
  ranked: ScanPlan,
  estimator: RowEstimator,
  demand: Demand,
): ScanPlan {
  const first = usable.length === 0 ? undefined : readCost(ranked, estimator);
  return (first && cheapestBelow(first, usable, estimator, demand)) ?? ranked;
}

/** Undefined unless one is far cheaper than `first`. */
function cheapestBelow(
  first: ReadCost,
  usable: readonly ScanPlan[],
  estimator: RowEstimator,
  { share }: Demand,
): ScanPlan | undefined {
  let best: { readonly plan?: ScanPlan; readonly cost: number } = { cost: Infinity };
  for (const plan of usable) {
    const read = readCost(plan, estimator);
    if (read === undefined || !isFarCheaper(read, first, share !== undefined)) continue;
    if (read.cost < best.cost) best = { plan, cost: read.cost };
  }
  return best.plan;
}

/** `whole` if that is known to be cheaper than `plan`, which reads the same by indexes. */
function orWhole(whole: ScanPlan, plan: QueryPlan, estimator: RowEstimator): QueryPlan {
  if (isWholeCheaper(whole, plan, estimator)) return whole;
  return plan.kind === "scan" ? withWideScan(plan, conjunctsOf(whole.filter), estimator) : plan;
}

/** An index stays where the estimate is a guess: to read a large table for a few rows is the worse mistake. */
function isWholeCheaper(whole: ScanPlan, plan: QueryPlan, estimator: RowEstimator): boolean {
  const byIndex = costOfScans(plan, estimator);
  if (byIndex?.isKnown !== true || byIndex.rows < manyRowsMin) return false;
  const read = readCost(whole, estimator);
  // Each row of the table would be tested for each range.
  const tests = (plan.kind === "scan" && plan.constraint?.alternatives?.length) || 0;
  return (
    read !== undefined &&
    read.cost + read.rows * tests * cost.columnProbe + savingMin < byIndex.cost
  );
}

/** Of what `chooseScan` has made of a scan; undefined if the table has no statistics. */
export function costOfScans(plan: QueryPlan, estimator: RowEstimator): ReadCost | undefined {
  if (plan.kind === "scan") return readCost(plan, estimator);
  const sum = { cost: 0, rows: 0, isKnown: true };
  for (const input of inputsOf(plan)) {
    const part = costOfScans(input, estimator);
    if (part === undefined) return undefined;
    sum.cost += part.cost;
    sum.rows += part.rows;
    sum.isKnown &&= part.isKnown;
  }
  return sum;
}
