import type { Expression } from "#sql/bind/expression.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import { answersAlone } from "#sql/bind/pinned-columns.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { indexOf } from "./estimate-keys.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { hasPlainSearches } from "./index-order.ts";
import { cost, manyRowsMin, readCost } from "./read-cost.ts";
import { keptRowsMax } from "./wide-joins.ts";

/** Longer searches are few, and may go by columns. */
const searchedRowsMax = 64;

/**
 * A subquery that stays one searches an index for each outer row. This tells each such scan after how many runs it is cheaper to keep
 * all rows in a hash table (`RepeatedScan`). That is when the searches have cost twice as much as that will.
 */
export function markRepeatedSearches(plan: QueryPlan, estimator: RowEstimator): QueryPlan {
  if (plan.kind !== "scan")
    return mapInputs(plan, (input) => markRepeatedSearches(input, estimator));
  const indexId = isByOuterValues(plan) ? indexInSameOrder(plan) : undefined;
  const rows = indexId === undefined ? undefined : estimator.tableRows(plan.table);
  if (indexId === undefined || rows === undefined || rows > keptRowsMax) return plan;
  if ((readCost(plan, estimator)?.rows ?? Infinity) > searchedRowsMax) return plan;
  const afterRuns = Math.max(manyRowsMin, (2 * rows * (cost.wholeRow + cost.kept)) / cost.search);
  return { ...plan, kept: { indexId, afterRuns } };
}

function isByOuterValues(scan: ScanPlan): boolean {
  const { equalities = [], ...others } = scan.constraint ?? {};
  const isOuter = (one: Expression): boolean => someExpression(one, ({ kind }) => kind === "outer");
  if (!equalities.some(isOuter) || !equalities.every(isAtHand)) return false;
  const isPlain = [...Object.values(others), scan.skipping, scan.mergedFrom].every(
    (part) => part === undefined,
  );
  return isPlain && hasPlainSearches(scan) && indexOf(scan).predicate === undefined;
}

function isAtHand(value: Expression): boolean {
  if (value.kind !== "call") return ["outer", "constant", "parameter"].includes(value.kind);
  return (value.syntax === "cast" || value.syntax === "relabel") && value.args.every(isAtHand);
}

/** An index that can be read from end to end without further reads, and has the rows of each search in the order in which that finds them. */
function indexInSameOrder(scan: ScanPlan): number | undefined {
  const { table, columnIds, constraint } = scan;
  const [index, primary] = [indexOf(scan), table.primaryIndex];
  const isWhollySearched = constraint?.equalities.length === index.columnIds.length;
  if (index.id === primary.id || (isWhollySearched && primary.hashBuckets === undefined))
    return primary.id;
  return answersAlone(table, index, columnIds) ? index.id : undefined;
}
