import type { Eventual } from "#base/and-then.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import { someExpression } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { inputsOf, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile, isVolatilePlan } from "#sql/bind/volatility.ts";
import type { StatementRun } from "./statement-run.ts";

const waveItemsMax = 32;
/** Of a statement, since waves may be nested. */
const searchesMax = 128;
/** Larger searches are worth their round trips, and many at a time would take much memory. */
export const smallSearch = { rowsMax: 1_024, bytesMax: 64 * 1024 } as const;

/**
 * Searches for several items side by side, once those before them have had to ask other nodes. The caller goes through its items in order, and
 * searches itself wherever it gets no result. The first search is always the caller's: make this object before that is awaited.
 *
 * - A search must not leave a trace (`mayRunAhead`): its result may not be needed, or it may be done again.
 * - Its error comes out when the caller gets to the item.
 * - No search is under way while the caller has control.
 */
export class Waves<Item, Result> {
  readonly #run: StatementRun;
  readonly #search: (item: Item) => Eventual<Result | undefined>;
  /** For the next items, the first one last. */
  #outcomes: (Result | SqlError | undefined)[] = [];
  /** The transaction's counts before the last step, which was a wave or a search of the caller. */
  #before = { reads: 0, bytes: 0, rows: 0 };
  #stepItems = 1;
  /** Most searches of a wave were left to the caller, and so were done twice. */
  #isGivenUp = false;

  /** `search` gives undefined for an item that it leaves to the caller. */
  constructor(run: StatementRun, search: (item: Item) => Eventual<Result | undefined>) {
    this.#run = run;
    this.#search = search;
    this.#beginStep();
  }

  /** Call it once for each item. A wave does not reach beyond the list. */
  resultFor(items: readonly Item[], at: number): Eventual<Result | undefined> {
    if (this.#outcomes.length > 0) return this.#take();
    const isWorthAWave = !this.#isGivenUp && this.#wasRemoteAndSmall();
    this.#beginStep();
    const count = Math.min(
      waveItemsMax,
      items.length - at,
      searchesMax - this.#run.searchesUnderWay,
    );
    return isWorthAWave && count > 1 ? this.#wave(items.slice(at, at + count)) : undefined;
  }

  #beginStep(): void {
    const { remoteReads, scannedRowCount } = this.#run.transaction;
    this.#before = { reads: remoteReads.count, bytes: remoteReads.bytes, rows: scannedRowCount };
    this.#stepItems = 1;
  }

  #wasRemoteAndSmall(): boolean {
    const { remoteReads, scannedRowCount } = this.#run.transaction;
    const { reads, bytes, rows } = this.#before;
    return (
      remoteReads.count > reads &&
      remoteReads.bytes - bytes <= this.#stepItems * smallSearch.bytesMax &&
      scannedRowCount - rows <= this.#stepItems * smallSearch.rowsMax
    );
  }

  async #wave(items: readonly Item[]): Promise<Result | undefined> {
    this.#stepItems = items.length;
    this.#run.searchesUnderWay += items.length;
    const settled = await Promise.allSettled(items.map(async (item) => this.#search(item)));
    this.#run.searchesUnderWay -= items.length;
    this.#outcomes = settled.map(outcomeOf).reverse();
    this.#isGivenUp = 2 * this.#outcomes.filter((one) => one === undefined).length > items.length;
    return this.#take();
  }

  #take(): Result | undefined {
    const outcome = this.#outcomes.pop();
    if (outcome instanceof SqlError) throw outcome;
    return outcome;
  }
}

function outcomeOf<Result>(settled: PromiseSettledResult<Result>): Result | SqlError | undefined {
  if (settled.status === "fulfilled") return settled.value;
  const error: unknown = settled.reason;
  if (!isSqlError(error)) throw error;
  // Alone, it has all of the statement's memory.
  return error.condition === "out_of_memory" ? undefined : error;
}

/** Whether nobody could tell that it was evaluated for a row, and the evaluations for several rows share nothing. */
export function mayRunAhead(expression: Expression): boolean {
  return !isVolatile(expression) && !sharesResults(expression);
}

/** The same where it has a subquery, too. */
export function goesInWaves(expression: Expression): boolean {
  return someExpression(expression, ({ kind }) => kind === "subquery") && mayRunAhead(expression);
}

export function mayPlanRunAhead(plan: QueryPlan): boolean {
  return !isVolatilePlan(plan) && !planSharesResults(plan);
}

/** The rows of a WITH query or an uncorrelated subquery are made by whoever needs them first. */
function sharesResults(expression: Expression): boolean {
  return someExpression(
    expression,
    (one) => one.kind === "subquery" && (!one.isCorrelated || planSharesResults(one.plan)),
  );
}

function planSharesResults(plan: QueryPlan): boolean {
  let shares = plan.kind === "cteScan";
  mapOwnExpressions(plan, (expression) => {
    shares ||= sharesResults(expression);
    return expression;
  });
  return shares || inputsOf(plan).some(planSharesResults);
}
