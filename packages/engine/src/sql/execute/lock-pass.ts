import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Batch } from "./operator.ts";
import { startsAgainAfter } from "./stale-rows.ts";
import type { LockRequest, StatementRun } from "./statement-run.ts";

/** What became of an operator's passes in the earlier runs of its statement. */
export interface EarlierPasses {
  /** Those that came to the last row, and were in vain. */
  failedCount: number;
  /** One of them has locked each row of its snapshot, and found none of them gone. */
  hasAllRows: boolean;
}

/** After so many passes in vain, over so many rows or more, the statement locks their tables. */
const lastResort = { passes: 3, rowsMin: 1_000 } as const;

/**
 * One run of an operator that locks the rows that it finds. A row that has changed since the snapshot makes the statement start again, with
 * its locks. Beside busy writers each run would meet another such row, so three things bring that to an end:
 *
 * 1. The pass goes on after the conflict, and only locks. So the next run finds these rows unchanged.
 * 2. That run also finds rows that have come since, and that may change in turn. Under READ COMMITTED it leaves out those that others are at,
 *    as PostgreSQL leaves out all of them. It must not if a row was gone, since that one may be among them under a new primary key.
 * 3. Where that does not help, a large statement locks the table. Most of its writers wait for the rows by then anyway.
 */
export class LockPass {
  readonly #run: StatementRun;
  readonly #operator: object;
  #conflict: { readonly error: unknown } | undefined;
  #hasLostRows = false;
  /** So many have come so far. */
  rowCount = 0;

  constructor(run: StatementRun, operator: object) {
    this.#run = run;
    this.#operator = operator;
  }

  /** The rest of the rows are only to be locked. */
  get isInVain(): boolean {
    return this.#conflict !== undefined;
  }

  /** Only for an operator that runs once in its statement. */
  get mayLeaveOutNewRows(): boolean {
    return this.#run.earlierPasses?.get(this.#operator)?.hasAllRows === true;
  }

  /** `keys` has that of each row. */
  async withoutBusyNewRows(
    rows: Batch,
    keys: readonly Uint8Array[],
    { strength }: LockRequest,
  ): Promise<Batch> {
    const { transaction, pacer } = this.#run;
    const options = { strength, skipsChanged: true, onlyUnlocked: true, count: keys.length };
    const busy = await pacer.place.releaseWhile("lock", transaction.findHeld(keys, options));
    return busy.size === 0 ? rows : rows.filter((_, at) => !busy.has(at));
  }

  /** Throws the error unless the statement starts again after it. */
  meet(error: unknown): void {
    if (!startsAgainAfter(error, this.#run)) throw error;
    this.#conflict = { error };
  }

  async lockOnly(keys: readonly Uint8Array[], lock: LockRequest): Promise<void> {
    const request = { ...lock, onlyExistence: true, isWithoutValues: false };
    const { values } = await this.#run.lock(keys, request);
    this.#hasLostRows ||= values.includes(undefined);
  }

  /** Call it where the pass stops before the last row. Throws the conflict, if there was one. */
  breakOff(): void {
    if (this.#conflict !== undefined) throw this.#conflict.error;
  }

  /** The same after the last row. */
  async end(tables: readonly TableDescriptor[]): Promise<void> {
    if (this.#conflict === undefined) return;
    const run = this.#run;
    const earlier = run.earlierPasses?.get(this.#operator) ?? { failedCount: 0, hasAllRows: false };
    (run.earlierPasses ??= new Map()).set(this.#operator, earlier);
    earlier.hasAllRows ||= !this.#hasLostRows;
    if (++earlier.failedCount >= lastResort.passes && this.rowCount >= lastResort.rowsMin) {
      for (const table of tables) await run.lockForWrites(table);
    }
    throw this.#conflict.error;
  }
}
