import { keyString } from "#base/bytes.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { Batch } from "./operator.ts";
import { startsAgainAfter } from "./stale-rows.ts";
import type { LockRequest, StatementRun } from "./statement-run.ts";

/** What became of an operator's passes in the earlier runs of its statement. */
export interface EarlierPasses {
  /** Those that came to the last row, and were in vain. */
  readonly failedCount: number;
  /** Of all rows that the last of these found at its snapshot. It has locked each, and none was gone. */
  readonly keys: ReadonlySet<string> | undefined;
}

/** After so many passes in vain, over so many rows or more, the statement locks their tables. */
const lastResort = { passes: 3, rowsMin: 1_000 } as const;

/**
 * One run of an operator that locks the rows that it finds. A row that has changed since the snapshot makes the statement start again, with
 * its locks. Beside busy writers each run would meet another such row, so three things bring that to an end:
 *
 * 1. The pass goes on after the conflict, and only locks. So the next run finds these rows unchanged.
 * 2. That run also finds rows that have come since, and may be in vain for one of those. Then the next keeps to its rows, where `mayKeepToRows`
 *    allows it: it gives what PostgreSQL would from that snapshot. It must not if a row was gone, which may have got another primary key.
 * 3. Where that does not help, a large statement locks the table. Most of its writers wait for the rows by then anyway.
 */
export class LockPass {
  readonly #run: StatementRun;
  readonly #operator: object;
  readonly #earlier: EarlierPasses | undefined;
  /** Of the rows so far, as long as the next run might keep to them. */
  #keys: Set<string> | undefined;
  #conflict: { readonly error: unknown } | undefined;
  #rowCount = 0;

  constructor(run: StatementRun, operator: object) {
    this.#run = run;
    this.#operator = operator;
    this.#earlier = run.earlierPasses?.get(operator);
    if (run.mayKeepToRows) this.#keys = new Set();
  }

  /** The rest of the rows are only to be locked. */
  get isInVain(): boolean {
    return this.#conflict !== undefined;
  }

  /** So many have been taken. */
  get rowCount(): number {
    return this.#rowCount;
  }

  /** Of rows that were found, those that the pass goes on with. */
  take(found: Batch, keysOf: (rows: Batch) => readonly Uint8Array[]): Batch {
    let rows = found;
    if (this.#run.mayKeepToRows) {
      const keys = keysOf(found).map((key) => keyString(key));
      const kept = this.#earlier?.keys;
      const isTaken = keys.map((key) => kept?.has(key) ?? true);
      rows = found.filter((_, at) => isTaken[at]);
      for (const [at, key] of keys.entries()) if (isTaken[at] === true) this.#keys?.add(key);
      if (this.#run.hasManyLocks) this.#keys = undefined;
    }
    this.#rowCount += rows.length;
    return rows;
  }

  /** Throws the error unless the statement starts again after it. */
  meet(error: unknown): void {
    if (!startsAgainAfter(error, this.#run)) throw error;
    this.#conflict = { error };
  }

  async lockOnly(keys: readonly Uint8Array[], lock: LockRequest): Promise<void> {
    const request = { ...lock, onlyExistence: true, isWithoutValues: false };
    const { values } = await this.#run.lock(keys, request);
    if (values.includes(undefined)) this.#keys = undefined;
  }

  /** Call it where the pass stops before the last row. Throws the conflict, if there was one. */
  breakOff(): void {
    if (this.#conflict !== undefined) throw this.#conflict.error;
  }

  /** The same after the last row. */
  async end(tables: readonly TableDescriptor[]): Promise<void> {
    if (this.#conflict === undefined) return;
    const run = this.#run;
    const failedCount = (this.#earlier?.failedCount ?? 0) + 1;
    (run.earlierPasses ??= new Map()).set(this.#operator, { failedCount, keys: this.#keys });
    if (failedCount >= lastResort.passes && this.#rowCount >= lastResort.rowsMin) {
      for (const table of tables) await run.lockForWrites(table);
    }
    throw this.#conflict.error;
  }
}
