/*
 * An index on (device, at) also finds the rows of one hour: by a search for each device. The conditions stay in the scan's filter.
 */

import { indexBehind } from "#catalog/covered-columns.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { searchedWidth, type KeyConstraint, type ScanPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { useIndex } from "./choose-index.ts";
import { indexOf } from "./estimate-keys.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { comparisonsOf } from "./implied-bounds.ts";
import { canPassColumns, hasPlainSearches, plainConditions } from "./index-order.ts";
import { isNoList } from "./key-comparisons.ts";
import { keyParts } from "./key-parts.ts";
import { matchIndex, type IndexMatch } from "./match-index.ts";
import { isFixed } from "./row-counts.ts";

/** The scan through each index that has conditions for the columns behind the first one without a value. */
export function skipScans(
  written: ScanPlan,
  matches: readonly IndexMatch[],
  estimator: RowEstimator,
): readonly ScanPlan[] {
  if (written.filter === undefined) return [];
  return matches.flatMap((match) => {
    if (match.index.columnIds.length < match.equalityCount + 2) return [];
    const scan = useIndex(written, match);
    const width = searchedWidth(scan.constraint) + 1;
    const within = hasPlainSearches(scan) ? boundsBehind(scan, width)?.within : undefined;
    if (within === undefined || !canPassColumns(scan, width)) return [];
    const values = estimator.valueCount(scan.table, match.index.columnIds[width - 1] ?? 0);
    if (values === undefined) return [];
    const groupCount = values * estimator.keys(scan).searches;
    return { ...scan, skipping: { width, within, expected: { groupCount, share: 1 } } };
  });
}

/** What the filter of a scan that has its index says of the columns behind the first `width`, and which conditions say no more. */
export function boundsBehind(
  scan: ScanPlan,
  width: number,
):
  | { readonly within: KeyConstraint; readonly answered: ReadonlySet<Expression | undefined> }
  | undefined {
  if (scan.filter === undefined) return undefined;
  const index = indexOf(scan);
  // For the values of an outer row, a hash table is better: see `RepeatedScan`.
  const comparisons = comparisonsOf(plainConditions(scan), keyParts(scan, index)).filter(
    (one) => isNoList(one) && one.continuedIn === undefined && one.values.every(isFixed),
  );
  const { constraint, answered } = matchIndex(indexBehind(index, width), [], comparisons);
  if (constraint === undefined || isVolatile(scan.filter)) return undefined;
  return { within: constraint, answered };
}
