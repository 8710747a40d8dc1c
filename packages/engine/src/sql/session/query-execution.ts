import { SqlError, isSqlError } from "#base/errors.ts";
import { tablePrefix } from "#base/keys.ts";
import { isAtHand, shortRun } from "#sql/execute/short-run.ts";
import { KeptRows } from "#sql/execute/spill/kept-rows.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { finishWrites } from "#sql/execute/foreign-keys/enforce.ts";
import { FailedBatch } from "#sql/execute/failed-batch.ts";
import { Frame } from "#sql/execute/frame.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import type { Batch, Operator } from "#sql/execute/operator.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { ticksOfRow } from "#sql/execute/ticks.ts";
import type { Row } from "#sql/types/datum.ts";
import type { PlannedQuery } from "./planned-query.ts";
import type { ResultSink } from "./protocol.ts";

const noRows: Batch = [];

/** Of its memory, for the rows that a statement which changes or locks some returns. */
const heldShareMax = 1 / 8;

/** Connections, conflicts, resources, locks, cancels and the system: after these, one more read would fail or wait, too. */
const circumstances = /^(08|40|53|55P03|57|58|XX)/;

/**
 * Whether the error may come from a type, constraint or default that has changed since this node last looked at the catalog.
 * A client gets such an error only once the catalog is verified.
 */
export function mayComeFromSchema(error: unknown): boolean {
  return isSqlError(error) && !circumstances.test(error.code);
}

/** A query that is expected to give more rows polls the clocks instead (steady-snapshot.ts). */
const gathered = { rowsMax: 1_000, bytesMax: 2 ** 20 } as const;

export type RowSink = Pick<ResultSink, "row" | "prepareRow" | "drained">;

/**
 * A query on its way: rows are pulled as the client wants them.
 *
 * - Before the first row leaves, the catalog the query was planned with is known to be the
 *   transaction's; until then StaleCatalog may come out, and nothing has been sent.
 * - A query that changes data or locks rows runs to its end before its first row leaves, so that it can be
 *   run again when a row has changed under it.
 */
export class QueryExecution {
  readonly planned: PlannedQuery;
  readonly run: StatementRun;
  readonly #isPrinted: boolean;
  #batches: AsyncIterator<Batch> | undefined;
  #held: Batch = noRows;
  #heldFrom = 0;
  #isExhausted = false;
  #rowsSent = 0;
  #kept: KeptRows | undefined;
  /** An error has come out in place of rows. A cursor may outlive it by a savepoint, and must not look complete then. */
  #hasFailed = false;

  /** `isPrinted`: its rows only go to `send`, for a sink that takes places. */
  constructor(planned: PlannedQuery, run: StatementRun, isPrinted = false) {
    this.planned = planned;
    this.run = run;
    this.#isPrinted = isPrinted;
  }

  get #operator(): Operator {
    return this.#isPrinted ? this.planned.printedOperator : this.planned.operator;
  }

  /** Makes the first row ready, or finds that there is none; a change of data is done after this. */
  async start(): Promise<void> {
    const { planned, run } = this;
    if (planned.readsNames) await run.verifyCatalog();
    const isRunToEnd = !planned.isReadOnly || planned.lockingPhrase !== undefined;
    try {
      // Compiling the plan raises the errors of its constants.
      const runSingle = run.measures === undefined ? this.#operator.runSingle : undefined;
      if (runSingle === undefined) await (isRunToEnd ? this.#runToEnd() : this.#pull());
      else {
        this.#isExhausted = true;
        const rows = runSingle(new Frame(run, undefined, []));
        this.#held = rows instanceof Promise ? await rows : rows;
        if (isRunToEnd) for (const row of this.#held) run.memory.grow(rowBytes(row));
      }
      // Checks of keys may take a new snapshot, and the tables must be as they were in this one.
      if (run.keyChanges?.isEmpty === false) planned.watchTables(run.catalog);
      const finishing = isRunToEnd ? finishWrites(run) : undefined;
      if (finishing !== undefined) await finishing;
    } catch (error) {
      if (!mayComeFromSchema(error)) throw error;
      // The error may tell of a row as a pending commit has it, which is not to be seen before that is durable.
      await run.transaction.settle();
      await this.#verifyCatalog();
      throw error;
    }
    const verifying = this.#verifyCatalog();
    if (verifying !== undefined) await verifying;
  }

  /** Reads on after `start` if it has few rows so far: a conflict that comes before the first one leaves can be hidden. */
  gather(): Promise<void> | undefined {
    return this.#isExhausted || this.#held.length >= gathered.rowsMax ? undefined : this.#gather();
  }

  async #gather(): Promise<void> {
    const rows: Row[] = [];
    let bytes = 0;
    try {
      do {
        for (const row of this.#held) {
          rows.push(row);
          if (bytes < gathered.bytesMax) bytes += rowBytes(row);
        }
      } while (rows.length < gathered.rowsMax && bytes < gathered.bytesMax && (await this.#pull()));
      this.#held = rows;
    } catch (error) {
      this.#batches = FailedBatch.orThrow(rows, error).batches();
      this.#hasFailed = false;
    }
  }

  #verifyCatalog(): Promise<void> | undefined {
    if (!this.planned.readsCatalog || this.run.catalog.isVerified) return undefined;
    const [table] = this.planned.tables;
    return this.run.verifyCatalog(table === undefined ? undefined : tablePrefix(table.id));
  }

  /** Whether no rows are left to be sent, as after a change without RETURNING. */
  get isSpent(): boolean {
    return this.#isExhausted && this.#heldFrom >= this.#held.length;
  }

  /** Sends at most rowsMax rows (0: all). True when there are no more. */
  async send(rowsMax: number, sink: RowSink): Promise<boolean> {
    this.#rowsSent = 0;
    const limit = rowsMax === 0 ? Infinity : rowsMax;
    for (;;) {
      while (this.#heldFrom < this.#held.length) {
        const row = this.#held[this.#heldFrom++];
        if (row === undefined) break;
        this.#rowsSent++;
        const preparation = sink.prepareRow(row);
        if (preparation !== undefined) await inSteps(preparation, this.run.pacer);
        if (!sink.row(row)) await this.run.pacer.place.releaseWhile("client", sink.drained());
        // Whether there are more, the client asks, as it does of PostgreSQL.
        if (this.#rowsSent >= limit) return false;
        const pause = this.run.pacer.paceAfter(row.length + ticksOfRow(row));
        if (pause !== undefined) await pause;
      }
      if (!(await this.#pull())) return true;
    }
  }

  /** Reads rows without sending them. */
  async take(rowsMax: number): Promise<Row[]> {
    const rows: Row[] = [];
    while (rows.length < rowsMax) {
      if (this.#heldFrom >= this.#held.length && !(await this.#pull())) break;
      const row = this.#held[this.#heldFrom++];
      if (row !== undefined) rows.push(row);
    }
    this.#rowsSent = rows.length;
    return rows;
  }

  /**
   * Reads the rest now, because what the transaction shows is about to change. The error of a row waits until the client
   * gets there.
   */
  async settle(): Promise<void> {
    if (this.#isExhausted || this.#hasFailed || this.#kept !== undefined) return;
    const kept = (this.#kept = new KeptRows(this.run));
    let failure: SqlError | undefined;
    try {
      await kept.add(this.#held.slice(this.#heldFrom));
      while (await this.#pull()) await kept.add(this.#held);
    } catch (error) {
      this.#held = noRows;
      this.#hasFailed = !mayComeFromSchema(error);
      if (this.#hasFailed || !isSqlError(error)) throw error;
      failure = error;
    }
    this.#batches = kept.read(failure);
    this.#isExhausted = false;
  }

  /** Very many rows wait as bytes, and on disk if need be. */
  async #runToEnd(): Promise<void> {
    const bytes = await this.#hold(this.run.memory.bytesMax * heldShareMax);
    if (this.#isExhausted) return;
    const kept = (this.#kept = new KeptRows(this.run));
    await kept.add(this.#held);
    this.run.memory.shrink(bytes);
    while (await this.#pull()) await kept.add(this.#held);
    this.#batches = kept.read(undefined);
    this.#isExhausted = false;
  }

  /** Reads on to the end, or until it holds so many bytes. Returns how many it has added. */
  async #hold(bytesMax = Infinity): Promise<number> {
    if (this.#isExhausted) return 0;
    const rest = this.#held.slice(this.#heldFrom);
    let heldBytes = 0;
    while (heldBytes < bytesMax && (await this.#pull())) {
      for (const row of this.#held) {
        const bytes = rowBytes(row);
        this.run.memory.grow(bytes);
        heldBytes += bytes;
        rest.push(row);
      }
    }
    this.#held = rest;
    return heldBytes;
  }

  /** Every row that is left, to go back to as long as this is open. */
  async all(): Promise<Batch> {
    await this.#hold();
    return this.#held.slice(this.#heldFrom);
  }

  get commandTag(): string {
    return commandTag(this.planned, this.run, this.#rowsSent);
  }

  close(): Promise<void> | undefined {
    const batches = this.#isExhausted ? undefined : this.#batches;
    this.#isExhausted = true;
    if (batches !== undefined || this.#kept !== undefined) return this.#closeEarly(batches);
    this.run.close();
    return undefined;
  }

  async #closeEarly(batches: AsyncIterator<Batch> | undefined): Promise<void> {
    try {
      await batches?.return?.();
    } finally {
      this.run.close();
      if (this.#kept !== undefined) await this.#kept.close();
    }
  }

  async #pull(): Promise<boolean> {
    this.#held = noRows;
    this.#heldFrom = 0;
    if (this.#isExhausted) return false;
    if (this.#hasFailed) {
      throw new SqlError("object_not_in_prerequisite_state", "the cursor has failed before");
    }
    this.#hasFailed = true;
    if (this.#batches === undefined) {
      const rows = shortRun(this.#operator, new Frame(this.run, undefined, []));
      if (isAtHand(rows)) {
        this.#hasFailed = false;
        this.#isExhausted = true;
        this.#held = rows;
        return rows.length > 0;
      }
      this.#batches = rows[Symbol.asyncIterator]();
    }
    const step = await this.#batches.next();
    this.#hasFailed = false;
    if (step.done === true) {
      this.#isExhausted = true;
      return false;
    }
    this.#held = step.value;
    return true;
  }
}

function commandTag(planned: PlannedQuery, run: StatementRun, rowsSent: number): string {
  const { command, modify } = planned;
  if (modify === undefined) return `SELECT ${rowsSent}`;
  // A statement with RETURNING may have returned some rows earlier.
  const count = modify.returning === undefined ? run.affectedBy(modify) : rowsSent;
  return command === "INSERT" ? `INSERT 0 ${count}` : `${command} ${count}`;
}
