import { rowCountOf, type ScanChunk } from "#kv/api.ts";
import type { ReadWatcher } from "#sql/execute/statement-run.ts";
import { cost } from "#sql/optimise/read-cost.ts";
import type { Fallback, PlannedQuery } from "./planned-query.ts";

/** In the units of `cost`: some hundred searches. Beside as much reading, it costs little to plan once more. */
const unquestionedCost = 40_000;

/** Ends the reads of a run that has used up its allowance. No client gets it. */
export class AllowanceSpent extends Error {
  override readonly name = "AllowanceSpent";
  readonly fallback: PlannedQuery;

  constructor(fallback: PlannedQuery) {
    super("the query has read as much as another plan would in all");
    this.fallback = fallback;
  }
}

/**
 * A plan under LIMIT, EXISTS or `min` counts on finding its rows early, and pays much for each row that it looks at. Statistics cannot tell
 * whether those rows lie at the far end, or exist at all. So it may read only as much as the plan for all rows would, which then takes over.
 * By the estimates, the query then takes twice the time of the better plan at worst.
 *
 * Invariant: no read is refused after `end` has returned, and none was before.
 */
export class ReadAllowance implements ReadWatcher {
  readonly #findFallback: () => Fallback | undefined;
  #fallback: Fallback | undefined;
  #spent = 0;
  #allowed = unquestionedCost;
  #refusal: AllowanceSpent | undefined;

  constructor(findFallback: () => Fallback | undefined) {
    this.#findFallback = findFallback;
  }

  beforeRead(keyCount: number): void {
    this.#spent += keyCount === 0 ? cost.search : keyCount * cost.fetch;
    if (this.#spent <= this.#allowed) return;
    this.#fallback ??= this.#findFallback();
    this.#allowed = this.#fallback?.cost ?? Infinity;
    if (this.#fallback === undefined || this.#spent <= this.#allowed) return;
    throw (this.#refusal ??= new AllowanceSpent(this.#fallback.query));
  }

  scanned(chunk: ScanChunk): void {
    this.#spent +=
      chunk.block === undefined ? chunk.rows.length : rowCountOf(chunk) * cost.wholeRow;
  }

  /** Call it before the first row leaves. A read ahead may have been refused, whose error has not come out yet. */
  end(): void {
    if (this.#refusal !== undefined) throw this.#refusal;
    this.#allowed = Infinity;
  }
}
