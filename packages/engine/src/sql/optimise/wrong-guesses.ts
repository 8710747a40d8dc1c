import type { Expression } from "#sql/bind/expression.ts";
import { parametersOf } from "#sql/bind/parameter-values.ts";
import { inputsOf, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { indexMatches, useIndex } from "./choose-index.ts";
import { isFarCheaper, savingMin, type Demand } from "./choose-scan.ts";
import { isByWholeKeys } from "./estimate-keys.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { cost, manyRowsMin, readCost } from "./read-cost.ts";
import { skipScans } from "./skip-scan.ts";

/** A smaller table is read in about the time of a few searches. */
const wholeRowsMin = 200;

/** A scan whose best index depends on parameters. */
export interface Guess {
  readonly scan: ScanPlan;
  /** It is read to its end, and how many rows it finds is not known. */
  readonly isOpen: boolean;
  readonly stopsEarly: boolean;
  /** The same scan by other indexes, of which that is not known. */
  readonly rivals: readonly ScanPlan[];
}

/** `chosen` is `written` with its index, or with one for each of its alternatives. */
export function guessesOf(
  written: ScanPlan,
  chosen: QueryPlan,
  estimator: RowEstimator,
  demand: Demand,
): readonly Guess[] {
  if (chosen.kind !== "scan") {
    return inputsOf(chosen).flatMap((branch) => guessesOf(written, branch, estimator, demand));
  }
  const guess = isByWholeKeys(chosen) ? undefined : guessOf(written, chosen, estimator, demand);
  return guess === undefined ? [] : [guess];
}

/** Undefined if the values make no difference. */
function guessOf(
  written: ScanPlan,
  chosen: ScanPlan,
  estimator: RowEstimator,
  { share }: Demand,
): Guess | undefined {
  if ((estimator.tableRows(chosen.table) ?? 0) < manyRowsMin) return undefined;
  const stopsEarly = share !== undefined;
  const mayBeOpen = chosen !== written && !stopsEarly;
  const mayHaveRivals = chosen.filter !== undefined && parametersOf([chosen.filter]).length > 0;
  const matches = mayHaveRivals ? indexMatches(written) : [];
  const others = matches
    .filter(({ index, constraint }) => constraint !== undefined && index.id !== chosen.indexId)
    .map((match) => useIndex(written, match));
  if (chosen.skipping === undefined) others.push(...skipScans(written, matches, estimator));
  if (!mayBeOpen && others.length === 0) return undefined;
  const isUnknown = (scan: ScanPlan): boolean => !estimator.keys(scan).isKnown;
  const isOpen = mayBeOpen && isUnknown(chosen);
  const rivals = others.filter(isUnknown);
  return isOpen || rivals.length > 0 ? { scan: chosen, isOpen, stopsEarly, rivals } : undefined;
}

export interface GuessedScan extends Guess {
  /** With fewer rows than this, searches may be cheaper than a table that the plan joins whole. */
  readonly rowsMin: number;
}

/** `estimator` is the one that the plan was made by, which knows no values. */
export function guessedScans(
  scans: readonly Guess[],
  plan: QueryPlan,
  estimator: RowEstimator,
): readonly GuessedScan[] {
  const wholeRows = scans.length === 0 ? 0 : rowsJoinedWhole(plan, estimator, false);
  const searchesMax = wholeRows < wholeRowsMin ? 0 : (wholeRows * cost.wholeRow) / cost.fetch;
  return scans.map((guess) => {
    const guessedRows = searchesMax === 0 ? 0 : (readCost(guess.scan, estimator)?.rows ?? 0);
    return { ...guess, rowsMin: Math.min(guessedRows / 2, searchesMax) };
  });
}

/**
 * `few`: another plan would read few rows, so that to make it would take most of the run's time. `many`: planning costs little beside
 * what has to be read.
 */
type Finding = "right" | "few" | "many";

/** How the guesses turn out. `estimator` knows the values of a run. */
export function findingOf(guesses: readonly GuessedScan[], estimator: RowEstimator): Finding {
  let finding: Finding = "right";
  for (const guess of guesses) {
    const one = findingOfOne(guess, estimator);
    if (one === "many") return one;
    if (one === "few") finding = one;
  }
  return finding;
}

function findingOfOne(guess: GuessedScan, estimator: RowEstimator): Finding {
  const { scan, isOpen, stopsEarly, rivals, rowsMin } = guess;
  const read = readCost(scan, estimator);
  if (read === undefined) return "right";
  const isSettled = isOpen && read.isKnown;
  const isMany = read.rows >= manyRowsMin;
  if (isSettled && !isMany && read.rows < rowsMin) return "few";
  let finding: Finding = isSettled && isMany ? "many" : "right";
  if (read.cost <= savingMin) return finding;
  for (const rival of rivals) {
    const other = readCost(rival, estimator);
    if (other?.isKnown !== true || !isFarCheaper(other, read, stopsEarly)) continue;
    if (other.rows < manyRowsMin) return "few";
    finding = "many";
  }
  return finding;
}

/** What tells runs apart that may be served best by different plans. */
export interface RunSizes {
  /** The entries that each of the scans and their rivals finds; -1 where that is not known. */
  readonly rows: readonly number[];
  /** The parameters in their keys. */
  readonly parameters: ReadonlySet<number>;
}

export function sizesOf(guesses: readonly GuessedScan[], estimator: RowEstimator): RunSizes {
  const scans = guesses.flatMap(({ scan, rivals }) => [scan, ...rivals]);
  const keys: Expression[] = [];
  for (const scan of scans) {
    mapOwnExpressions({ ...scan, filter: undefined }, (key) => (keys.push(key), key));
  }
  const rows = scans.map((scan) => {
    const read = readCost(scan, estimator);
    return read?.isKnown === true ? read.rows : -1;
  });
  return { rows, parameters: new Set(parametersOf(keys)) };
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
