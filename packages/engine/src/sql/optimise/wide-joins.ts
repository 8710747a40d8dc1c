import { mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan, ScanPlan, WideJoin } from "#sql/bind/query-plan.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import { chooseScan, costOfScans, fullDemand, type Demand } from "./choose-scan.ts";
import { planCost, runCost } from "./driven-joins.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { hasSubquery, isTooDeepToRepeat, sizeOf } from "./expression-facts.ts";
import { isDeeper } from "./join-cluster.ts";
import { cost, readCost } from "./read-cost.ts";

/** The cost of 2,000 reads by key. To save less, a join does not read a whole table, and conflict with all its writers. */
const spentMin = 12_000;

/** Of the cost of the hash join's right side, whose columns are often in memory. */
const wholeShare = 0.5;

/** A plan that may stop early waits so much longer. Mostly it is replaced as a whole by then (sql/session/read-allowance.ts). */
const earlyStopFactor = 10;

const guessedGainMin = 8;

/** Searches need no memory. What takes their place should need no files. */
export const keptRowsMax = 500_000;

/** Each such join takes several times the stack of a plain one. */
const depthMax = 32;

/** Nodes and expressions. The second way is compiled in one go, while the query runs. */
const partsMax = 1_000;

/**
 * A join that runs its right side for each left row is the better one only for few of these, and an estimate may be a hundred times too
 * low. So it gives way to `hash` when its runs have cost about as much as to read that one's right side.
 */
export function withWideJoin(
  narrow: JoinPlan,
  hash: Omit<WideJoin, "rowsMin">,
  estimator: RowEstimator,
  { share }: Demand,
): JoinPlan {
  const { right, keys, condition } = hash;
  if (isDeeper(narrow, depthMax)) return narrow;
  const keptRows = estimator.rows(right);
  if (keptRows > keptRowsMax || !mayRepeat(right) || isVolatilePlan(right)) return narrow;
  if (condition !== undefined && (hasSubquery(condition) || sizeOf(condition) > partsMax)) {
    return narrow;
  }
  const mayEndEarly = narrow.type === "semi" || narrow.type === "anti";
  const readMax = mayEndEarly ? cost.search + cost.fetch : Infinity;
  const each =
    Math.min(planCost(narrow.right, estimator), readMax) + (narrow.isLateral ? runCost : 0);
  const whole = planCost(right, estimator) + keptRows * cost.kept;
  const spent =
    Math.max(spentMin, whole * wholeShare) * (share === undefined ? 1 : earlyStopFactor);
  const rowsMin = Math.ceil(spent / Math.max(1, each));
  return { ...narrow, wide: { rowsMin, right, keys, condition } };
}

/**
 * The paths of a table for such a hash join. No run is planned anew for their sake, so a guess has to promise much more of an index
 * than elsewhere: it may cost a dozen times as much as the table.
 */
export function scanToHash(scan: ScanPlan, estimator: RowEstimator): QueryPlan {
  const chosen = chooseScan(scan, estimator, fullDemand);
  const [byIndex, whole] = [costOfScans(chosen, estimator), readCost(scan, estimator)];
  return byIndex?.isKnown === false &&
    whole !== undefined &&
    whole.cost < guessedGainMin * byIndex.cost
    ? scan
    : chosen;
}

function mayRepeat(side: QueryPlan): boolean {
  let parts = 0;
  visitNodes(side, (node) => {
    parts++;
    mapOwnExpressions(node, (expression) => {
      if (parts <= partsMax) parts += isTooDeepToRepeat(expression) ? Infinity : sizeOf(expression);
      return expression;
    });
  });
  return parts <= partsMax;
}
