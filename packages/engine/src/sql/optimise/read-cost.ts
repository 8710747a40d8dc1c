import { answersAlone } from "#sql/bind/pinned-columns.ts";
import type { ScanPlan, Skipping } from "#sql/bind/query-plan.ts";
import { indexOf, isByWholeKeys } from "./estimate-keys.ts";
import type { RowEstimator } from "./estimate-rows.ts";

/** What work costs, in rows that are read one after the other in the order of a key. */
export const cost = {
  /** A row of a whole table, which is read in columns: far less if the node has kept them, about the same if not. */
  wholeRow: 0.5,
  /** A row that is found by its key, in one request with many others. */
  fetch: 6,
  /** A request for a span of an index. */
  search: 60,
  /** A row that a hash join keeps, and one that looks for its matches. */
  kept: 1,
  probe: 0.5,
  /** The same for a row that stays in the columns of its table. */
  columnProbe: 0.05,
  /** A row of which a hash join keeps only the key, if that is new. */
  keptKey: 0.5,
  /** A row that is sorted. */
  sorted: 2,
} as const;

/**
 * No table counts as smaller than this. Small ones grow many times over before their statistics are collected again, and
 * a serializable transaction that reads all of one is in the way of everybody who writes to it.
 */
const tableRowsMin = 2_000;

/** Fewer rows than this are few however they are read: no estimate overrules the plain way to them. */
export const manyRowsMin = 2_000;

export interface ReadCost {
  readonly cost: number;
  /** Entries of the index. */
  readonly rows: number;
  /** False: it rests on a guess. */
  readonly isKnown: boolean;
}

/** Of one run of the scan to its end; undefined if its table has no statistics. */
export function readCost(scan: ScanPlan, estimator: RowEstimator): ReadCost | undefined {
  const { table } = scan;
  const all = estimator.tableRows(table);
  if (all === undefined) return undefined;
  const isPrimary = scan.indexId === table.primaryIndex.id;
  if (isPrimary && scan.constraint === undefined && scan.skipping === undefined) {
    const wholeCost = cost.search + Math.max(all, tableRowsMin) * cost.wholeRow;
    return { cost: wholeCost, rows: all, isKnown: true };
  }
  const { share, searches, isKnown } = estimator.keys(scan);
  const hasRows = isPrimary || answersAlone(table, indexOf(scan), scan.columnIds);
  const fetchCost = hasRows ? 0 : cost.fetch;
  if (isByWholeKeys(scan)) {
    return { cost: searches * (cost.fetch + fetchCost), rows: searches, isKnown: true };
  }
  const rows = all * share * (scan.skipping?.expected.share ?? 1);
  const jumps = scan.skipping === undefined ? 0 : jumpsCost(scan, scan.skipping, all, estimator);
  return { cost: searches * cost.search + jumps + rows * (1 + fetchCost), rows, isKnown };
}

/** With bounds, a group takes one search to be found and one to be entered. Small groups are read through instead. */
function jumpsCost(
  scan: ScanPlan,
  { within, expected }: Skipping,
  tableRows: number,
  estimator: RowEstimator,
): number {
  const { share, searches } = estimator.keys({ ...scan, skipping: undefined });
  const jumps = expected.groupCount * (within === undefined ? 1 : 2) - searches;
  return Math.min(tableRows * share, Math.max(0, jumps) * cost.search);
}
