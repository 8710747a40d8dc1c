import type { Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import { answersAlone } from "#sql/bind/pinned-columns.ts";
import { mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { ScanPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { indexOf, isByWholeKeys } from "./estimate-keys.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { isTooDeepToRepeat, sizeOf } from "./expression-facts.ts";
import { isNeverKnown } from "./known-values.ts";
import { cost, manyRowsMin } from "./read-cost.ts";

/** The second way is compiled in one go, while the query runs. */
const partsMax = 200;

/**
 * `price > (SELECT avg(price) …)`, `tenant = t.id`: no plan can know how many keys these leave, so the index stays. This lets each run
 * that finds too many of them read the whole table instead. `conditions` are those that the scan had before it got its index.
 */
export function withWideScan(
  scan: ScanPlan,
  conditions: readonly Expression[],
  estimator: RowEstimator,
): ScanPlan {
  const { table, constraint } = scan;
  if (constraint === undefined || !fetchesSpans(scan) || !hasUnknownKeys(scan)) return scan;
  const index = indexOf(scan);
  // Its expressions may fail for the rows that it leaves out.
  if (index.predicate !== undefined && index.expressions !== undefined) return scan;
  const rows = estimator.tableRows(table) ?? 0;
  const entriesMin = Math.max(manyRowsMin, Math.ceil((rows * cost.wholeRow) / (1 + cost.fetch)));
  const shares = constraint.equalities.map((_, at) =>
    estimator.greatestShare(table, index.columnIds[at] ?? NaN),
  );
  if (rows * Math.min(1, ...shares) < entriesMin) return scan;
  const left = new Set(conjunctsOf(scan.filter));
  const answered = allOf(conditions.filter((one) => !left.has(one)));
  if (answered !== undefined && !mayRepeat(answered)) return scan;
  return { ...scan, wide: { entriesMin, answered } };
}

function mayRepeat(condition: Expression): boolean {
  if (isTooDeepToRepeat(condition) || sizeOf(condition) > partsMax) return false;
  // In a filter, a correlated subquery may run for each row of the table.
  const isCorrelated = (one: Expression) => one.kind === "subquery" && one.isCorrelated;
  return !isVolatile(condition) && !someExpression(condition, isCorrelated);
}

function fetchesSpans(scan: ScanPlan): boolean {
  const { table, indexId, columnIds, constraint, skipping } = scan;
  if (indexId === table.primaryIndex.id || (constraint?.terms ?? skipping) !== undefined)
    return false;
  return !isByWholeKeys(scan) && !answersAlone(table, indexOf(scan), columnIds);
}

/** A run whose parameters find many keys gets a plan of its own (wrong-guesses.ts). */
function hasUnknownKeys(scan: ScanPlan): boolean {
  let isUnknown = false;
  mapOwnExpressions({ ...scan, filter: undefined }, (key) => {
    isUnknown ||= isNeverKnown(key);
    return key;
  });
  return isUnknown;
}
