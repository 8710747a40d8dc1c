import { parametersOf } from "#sql/bind/parameter-values.ts";
import type { KeyConstraint, QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { visitNodes } from "#sql/plan/visit-nodes.ts";
import { indexOf, isByWholeKeys } from "./estimate-keys.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { manyRowsMin, readCost } from "./read-cost.ts";

/*
 * A plan for any values is as good as one for given values while it reads few rows: no estimate overrules the plain way to those.
 */

/**
 * The scans of large tables that read few rows or many, depending on the bounds that parameters give them. Undefined if the plan
 * may read many rows whatever its parameters are, or another index may be better for some. `estimator` knows no values.
 */
export function openRanges(
  plan: QueryPlan,
  estimator: RowEstimator,
): readonly ScanPlan[] | undefined {
  const scans: ScanPlan[] = [];
  let readsCatalog = false;
  // These take over only once a run has met many rows, with constants as well.
  const ofWideSteps = new Set<QueryPlan>();
  visitNodes(plan, (node) => {
    if (node.kind === "recursive" && node.wide !== undefined) {
      visitNodes(node.wide.step, (inner) => ofWideSteps.add(inner));
      visitNodes(node.step, (inner) => ofWideSteps.delete(inner));
    }
    if (node.kind === "scan" && !ofWideSteps.has(node)) scans.push(node);
    readsCatalog ||= node.kind === "virtualScan";
  });
  if (readsCatalog || scans.some(mayHaveSmallerIndex)) return undefined;
  const isFiltered = scans.some(({ filter }) => filter && parametersOf([filter]).length > 0);
  const open = scans.filter((scan) => {
    // Where a filter decides how far the limit lets a scan go, another index may be far better for some values.
    if (isSearch(scan.constraint) || (scan.limitHint !== undefined && !isFiltered)) return false;
    return (estimator.tableRows(scan.table) ?? 0) >= manyRowsMin;
  });
  return open.some(({ constraint }) => constraint === undefined) ? undefined : open;
}

/** `estimator` knows the values of a run. */
export function areShort(ranges: readonly ScanPlan[], estimator: RowEstimator): boolean {
  return ranges.every((scan) => (readCost(scan, estimator)?.rows ?? 0) < manyRowsMin);
}

/** A read by whole keys has no variants for partial indexes. One may have the row, if the key decides what is in it. */
function mayHaveSmallerIndex(scan: ScanPlan): boolean {
  const { columnIds } = indexOf(scan);
  return (
    isByWholeKeys(scan) &&
    scan.table.secondaryIndexes.some(({ predicate }) =>
      predicate?.columnIds.some((id) => columnIds.includes(id)),
    )
  );
}

/** A search that finds many rows after all gets another plan when it runs: see `wrong-guesses.ts`. */
function isSearch(constraint: KeyConstraint | undefined): boolean {
  if (constraint === undefined) return false;
  const { equalities, points = [], anyOf, terms, alternatives } = constraint;
  if (alternatives !== undefined) return alternatives.every(isSearch);
  return equalities.length + points.length > 0 || (anyOf ?? terms) !== undefined;
}
