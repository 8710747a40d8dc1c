import type { Steps } from "#base/steps.ts";
import type { Subquery } from "#sql/bind/expression.ts";
import { inputsOf } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { boundsFromJoins } from "./bounds-from-joins.ts";
import { bundleConditions } from "./bundle-conditions.ts";
import { choosePaths, type PathOptions } from "./choose-paths.ts";
import { chooseAhead } from "./choose-scan.ts";
import { countApart } from "./count-apart.ts";
import { driveSemiJoins } from "./drive-semi-joins.ts";
import { dropIdleSorts } from "./drop-idle-sorts.ts";
import { dropKnownNotNull } from "./drop-known-not-null.ts";
import { elideSorts } from "./elide-sorts.ts";
import { estimateCtes, type CteEstimates } from "./estimate-ctes.ts";
import { RowEstimator, type EstimatorContext } from "./estimate-rows.ts";
import { foldInSteps } from "./fold-constants.ts";
import { dropImplied } from "./index-conditions.ts";
import { inlineCtes } from "./inline-ctes.ts";
import { inlineLaterals } from "./inline-laterals.ts";
import { limitEarly } from "./limit-early.ts";
import { mapSubqueryPlans } from "./map-subquery-plans.ts";
import { mergeProjects } from "./merge-projects.ts";
import { minMaxByIndex } from "./min-max-by-index.ts";
import { oneTimeFilters } from "./one-time-filters.ts";
import { orderJoins } from "./order-joins.ts";
import { postponeSubqueries } from "./postpone-subqueries.ts";
import { postponeVolatile } from "./postpone-volatile.ts";
import { pruneColumns } from "./prune-columns.ts";
import { pushFilters } from "./push-filters.ts";
import { markRepeatedSearches } from "./repeated-searches.ts";
import { requireLockable } from "./require-lockable.ts";
import { usedByCaller } from "./row-use.ts";
import { setOperationsAsJoins } from "./set-lookups.ts";
import { spareRepeats } from "./spare-repeats.ts";
import { subqueriesLast } from "./subqueries-last.ts";
import { subqueryJoinKeys } from "./subquery-join-keys.ts";
import { subqueriesAsLists } from "./subquery-lists.ts";
import { unnestAggregates } from "./unnest-aggregates.ts";
import { unnestLaterals } from "./unnest-laterals.ts";
import { unnestSubqueries } from "./unnest-subqueries.ts";

export interface OptimiserContext extends EstimatorContext {
  /** Constants are folded under this; only immutable functions and casts to enums are. */
  readonly evalContext: EvalContext;
  /** Told of what depends on the values of parameters. */
  readonly listeners?: Omit<PathOptions, "wantsOneRow" | "readsAll"> | undefined;
  /** See PathOptions. */
  readonly readsAll?: boolean;
  /** Told before a call on constants is made that takes too long for one step. */
  readonly onLongCall?: (() => void) | undefined;
}

interface LevelContext extends OptimiserContext {
  /** The statement changes or locks rows. It would conflict with all writers of a table that it reads whole. */
  readonly isWriting: boolean;
}

/** Rewrites a bound plan into one that gives the same rows sooner. The plan itself is not changed. A step is one pass over one query level. */
export function* optimiseInSteps(plan: QueryPlan, context: OptimiserContext): Steps<QueryPlan> {
  const estimator = new RowEstimator(context);
  const folded = yield* foldInSteps(plan, context.evalContext, context.onLongCall);
  yield;
  const level = { isWriting: changesOrLocks(folded), ...context };
  return yield* optimiseLevel(yield* inlineCtes(folded), estimator, new Map(), level);
}

/** One query level; the plans of its subqueries are levels of their own. */
function* optimiseLevel(
  plan: QueryPlan,
  estimator: RowEstimator,
  ctes: CteEstimates,
  context: LevelContext,
  wantsOneRow = false,
): Steps<QueryPlan> {
  const paths = { wantsOneRow, readsAll: context.readsAll, ...context.listeners };
  const use = usedByCaller(wantsOneRow);
  const withPaths = (input: QueryPlan): QueryPlan => choosePaths(input, estimator, paths);
  const withKeptRows = (input: QueryPlan): QueryPlan =>
    context.isWriting ? input : markRepeatedSearches(input, estimator);
  const passes: readonly ((input: QueryPlan) => QueryPlan)[] = [
    // The logical plan: fewer and simpler nodes with the same rows.
    (input) => inlineLaterals(dropIdleSorts(input)),
    (input) => postponeSubqueries(postponeVolatile(input)),
    (input) => subqueryJoinKeys(unnestSubqueries(input)),
    (input) => setOperationsAsJoins(subqueriesAsLists(input, estimator), estimator),
    (input) => unnestAggregates(input, estimator, context.evalContext, use),
    pushFilters,
    (input) => lockable(mergeProjects(unnestLaterals(input, estimator, context.evalContext, use))),
    (input) => boundsFromJoins(estimateCtes(input, estimator, ctes), estimator),
    (input) => spareRepeats(countApart(input, estimator), estimator),
    (input) => driveSemiJoins(dropKnownNotNull(input), estimator),
    pruneColumns,
    (input) => limitEarly(mergeProjects(input)),
    // How it is done: indexes, join algorithms, orders.
    withPaths,
    mergeProjects,
    (input) => dropImplied(elideSorts(minMaxByIndex(input))),
    (input) => withKeptRows(subqueriesLast(oneTimeFilters(input))),
  ];
  let physical = plan;
  for (const pass of passes) {
    if (pass === pushFilters) physical = yield* bundleConditions(physical);
    if (pass === pruneColumns) physical = yield* orderJoins(physical, estimator);
    if (pass === withPaths) yield* chooseAhead(physical, estimator);
    physical = pass(physical);
    yield;
  }
  // A statement may have thousands of subqueries, so they are collected first and planned one by one.
  const subqueries: Subquery[] = [];
  mapSubqueryPlans(physical, (subquery) => (subqueries.push(subquery), subquery.plan));
  if (subqueries.length === 0) return physical;
  // One that the rules have repeated, as in a bound of an index and in the filter, is planned once.
  const planned = new Map<Subquery, QueryPlan>();
  for (const subquery of subqueries) {
    if (planned.has(subquery)) continue;
    const { plan: inner, mode } = subquery;
    planned.set(subquery, yield* optimiseLevel(inner, estimator, ctes, context, mode === "exists"));
  }
  let next = 0;
  return mapSubqueryPlans(
    physical,
    (subquery) => planned.get(subqueries[next++] ?? subquery) ?? subquery.plan,
  );
}

function changesOrLocks(plan: QueryPlan): boolean {
  return plan.kind === "modify" || plan.kind === "lockRows" || inputsOf(plan).some(changesOrLocks);
}

function lockable(plan: QueryPlan): QueryPlan {
  requireLockable(plan);
  return plan;
}
