import { inputsOf } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { cost, manyRowsMin, readCost } from "./read-cost.ts";

/** A smaller table is read in about the time that planning takes. */
const wholeRowsMin = 10_000;

/** A scan whose rows depend on parameters. */
export interface GuessedScan {
  readonly scan: ScanPlan;
  /** With fewer rows than this, searches may be cheaper than a table that the plan joins whole. */
  readonly rowsMin: number;
}

/** `estimator` is the one that the plan was made by, which knows no values. */
export function guessedScans(
  scans: readonly ScanPlan[],
  plan: QueryPlan,
  estimator: RowEstimator,
): readonly GuessedScan[] {
  const wholeRows = scans.length === 0 ? 0 : rowsJoinedWhole(plan, estimator, false);
  const searchesMax = wholeRows < wholeRowsMin ? 0 : (wholeRows * cost.wholeRow) / cost.fetch;
  return scans.map((scan) => {
    const guessedRows = searchesMax === 0 ? 0 : (readCost(scan, estimator)?.rows ?? 0);
    return { scan, rowsMin: Math.min(guessedRows / 2, searchesMax) };
  });
}

/** `estimator` knows the values of a run. In both cases, planning costs little beside what the present plan would read. */
export function isWrongGuess({ scan, rowsMin }: GuessedScan, estimator: RowEstimator): boolean {
  const read = readCost(scan, estimator);
  return read?.isKnown === true && (read.rows >= manyRowsMin || read.rows < rowsMin);
}

/** Of the largest table that is read whole below a join. */
function rowsJoinedWhole(plan: QueryPlan, estimator: RowEstimator, isJoined: boolean): number {
  if (plan.kind === "scan") {
    return isJoined && plan.constraint === undefined ? (estimator.tableRows(plan.table) ?? 0) : 0;
  }
  let rows = 0;
  for (const input of inputsOf(plan)) {
    rows = Math.max(rows, rowsJoinedWhole(input, estimator, isJoined || plan.kind === "join"));
  }
  return rows;
}
