import { isSqlError, SqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { StagedIds } from "#catalog/staging.ts";
import { cancelledError, isOver, lockJob, putJob } from "#jobs/job-record.ts";
import { JobStopped, type JobRun } from "#jobs/job-run.ts";
import type { AttendedJob, JobRunner } from "#jobs/job-runner.ts";
import type { Statement } from "#sql/bind/statement.ts";
import type { Pacer } from "#sql/execute/pacer.ts";
import type { PassProgress } from "#sql/execute/pass-progress.ts";
import { Checkpoints, type Checkpoint } from "#sql/execute/unlocked/checkpoints.ts";
import type { SessionState } from "#sql/session/session-state.ts";
import type { SqlTransaction } from "#sql/session/sql-transaction.ts";
import { BackgroundWork, type SchemaTarget } from "./background-work.ts";
import { titleOf } from "./job-title.ts";
import { expectedRows } from "./row-estimate.ts";
import { isShutdown, undoneMsMax, waitForJob } from "./wait-for-job.ts";

/** A title is one line in a list. */
const statementsNamedMax = 3;
/** How much of a row's work is left while its entries are in memory. */
const writingShare = 0.6;

/** What another node needs to run a statement that is all of its transaction. */
export interface StatementTarget extends SchemaTarget {
  readonly text: string;
  readonly settings: readonly (readonly [string, string])[];
  /** Any commit of the statement raises it, so none takes place twice. */
  readonly tableVersion: number;
  /** Its now(), which has to be the same for all rows. From cluster version 14 on. */
  readonly startedAt?: string;
}

/** A checkpoint from which so many attempts have got no further may be what makes them fail, as by its age. */
const attemptsMax = 3;
const attemptsFrom = new WeakMap<Checkpoint, number>();

/** What jobs have staged, and will go on with. */
export async function stagedByJobs(jobs: JobRunner): Promise<readonly StagedIds[]> {
  return (await jobs.list())
    .filter((job) => job.kind === "statement" && !isOver(job))
    .flatMap(({ checkpoint }) => (checkpoint as Checkpoint | undefined)?.steps ?? [])
    .flatMap(({ staged }) => staged ?? []);
}

/** Call it before each schema change. Releases before cluster version 13 would never end such a job. */
export function announceChange(
  state: SessionState,
  statement: Statement,
  { command, isAlone }: { readonly command: string; readonly isAlone: boolean },
): void {
  if (state.engine.knobs.clusterVersion < 13) return;
  const transaction = state.requireTransaction();
  transaction.job ??= new TransactionJob(state, transaction);
  transaction.job.announce(statement, command, isAlone);
}

/**
 * The job of a transaction that goes through the rows of large tables itself
 * ([why](../../../../../../docs/decisions/0024-transactions-attend-their-jobs.md)).
 *
 *   no record ── a pass has read many rows ── running ⇄ paused ──┬── the commit says that it has succeeded
 *                                                                └── any other end says that it has not
 *
 * - Once the job is cancelled, the transaction commits no schema change.
 * - A statement that is alone begins anew only when no other node can take its job over any more.
 */
export class TransactionJob implements PassProgress {
  /** Why the transaction fails, if it does. */
  failure: unknown;
  /** The tag of its latest schema change. */
  command = "";
  checkpoints: Checkpoints | undefined;
  #checkpoint: Checkpoint | undefined;
  /** Its node stops, and another one is to go on. */
  #isLeft = false;
  readonly #state: SessionState;
  readonly #transaction: SqlTransaction;
  /** Of the present statement, for the table whose rows it reads. */
  #titleFor: (table: TableDescriptor) => string = ({ name }) => name;
  readonly #titles = new Set<string>();
  /** Undefined: no other node could run the transaction. */
  #statement: StatementTarget | undefined;
  #run: JobRun | undefined;
  /** Undefined also where the job's runner has begun the session, and ends the job. */
  #attended: AttendedJob | undefined;
  #ending: Promise<boolean> | undefined;
  /** By the passes over large tables. */
  #rowsRead = 0;
  #rowsHeld = 0;
  /** As the last pass has found them. */
  readonly #rowsByTable = new Map<number, number>();

  constructor(state: SessionState, transaction: SqlTransaction) {
    this.#state = state;
    this.#transaction = transaction;
    if (state.takenJob === undefined) return;
    this.#checkpoint = nextAttemptFrom(state.takenJob.run.checkpoint as Checkpoint | undefined);
    this.#adopt(state.takenJob.run);
  }

  announce(statement: Statement, command: string, isAlone: boolean): void {
    this.command = command;
    const isOfTable = statement.kind === "alterTable" || statement.kind === "createIndex";
    const named = isOfTable ? statement.table : undefined;
    this.#titleFor = (table) => {
      const start = titleOf(statement) ?? (isOfTable ? command : `${command} FOR`);
      return `${start} ${(named ?? table).name}`;
    };
    if (!isAlone) return;
    const { databaseId, lastStatement, settings, takenJob } = this.#state;
    if (takenJob !== undefined) requireSame(takenJob.run.record.target as StatementTarget, named);
    if (named === undefined || lastStatement === undefined) return;
    const table = { tableId: named.id, tableVersion: named.version };
    this.#statement = { databaseId, ...table, text: lastStatement.text, settings: settings.own() };
    const { kv, knobs } = this.#state.engine;
    if (knobs.clusterVersion < 14 && this.#checkpoint === undefined) return;
    this.#statement = { ...this.#statement, startedAt: String(this.#transaction.startedAt) };
    this.checkpoints ??= new Checkpoints(this.#checkpoint, {
      kv,
      signal: () => this.#state.signal,
      save: (checkpoint) => {
        this.#checkpoint = checkpoint;
        this.#report();
      },
    });
  }

  /** Whether another run may go on with what the transaction has staged. Ask after `end`. */
  get leavesWork(): boolean {
    if (this.#checkpoint === undefined || this.#run === undefined) return false;
    return this.#attended === undefined || this.#isLeft || reasonOf(this.#run) === "lost";
  }

  begin(table: TableDescriptor, pacer: Pacer): (rows: number) => Promise<void> {
    const rowsBefore = this.#rowsRead;
    const committed = this.#transaction.catalog.committedTable(table.id);
    const isShared = committed !== undefined && table.schemaName !== this.#state.temporaries.name;
    const { schemaChangeJobRows } = this.#state.engine.knobs;
    let rowsSeen = 0;
    return async (rows) => {
      const wasSmall = rowsSeen <= schemaChangeJobRows;
      rowsSeen += rows;
      if (isShared && rowsSeen > schemaChangeJobRows) {
        if (wasSmall) await this.#list(committed, rowsBefore);
        this.#rowsRead = rowsBefore + rowsSeen;
        this.#rowsByTable.set(table.id, rowsSeen);
        this.#report();
      }
      await this.pause(pacer);
    };
  }

  holdBack(rows: number): void {
    const isWritten = rows < this.#rowsHeld;
    this.#rowsHeld = rows;
    if (isWritten) this.#report();
  }

  #report(): void {
    const rowsDone = Math.floor(this.#rowsRead - this.#rowsHeld * writingShare);
    this.#run?.reached(Math.max(this.#run.rowsDone, rowsDone), this.#checkpoint);
  }

  async pause(pacer: Pacer): Promise<void> {
    const run = this.#run;
    if (run === undefined) return;
    if (run.isWaiting && !this.#transaction.mayKeepOthersWaiting) {
      await pacer.waitFor((signal) => run.resumed(signal));
    }
    if (isCancelled(run)) throw cancelledError();
  }

  async #list(table: TableDescriptor, rowsBefore: number): Promise<void> {
    const { engine, options, settings, databaseId } = this.#state;
    this.#titles.add(this.#titleFor(table));
    const named = [...this.#titles].slice(0, statementsNamedMax);
    const more = this.#titles.size - named.length;
    const description = named.join("; ") + (more > 0 ? `; AND ${more} MORE` : "");
    let run = this.#run;
    if (run === undefined) {
      this.#attended = await engine.jobs.attend({
        kind: this.#statement === undefined ? "block" : "statement",
        description,
        user: options.user,
        application: settings.value("application_name"),
        createdAtMs: engine.runtime.clock.wallMs(),
        target: this.#statement ?? { databaseId, tableId: table.id },
      });
      run = this.#attended.run;
      this.#adopt(run);
      run.signal.addEventListener("abort", () => this.#stopped(), { once: true });
    }
    run.describe(description);
    run.expects(
      rowsBefore + (this.#rowsByTable.get(table.id) ?? (await this.#estimate(table, run))),
    );
  }

  async #estimate({ id }: TableDescriptor, { record }: JobRun): Promise<number> {
    // To count rows is background work, which rests. Writers would wait for that, too.
    if (this.#transaction.mayKeepOthersWaiting) return 0;
    const { engine, signal } = this.#state;
    const work = new BackgroundWork(engine, { record, signal });
    try {
      return (await expectedRows(work, id)) ?? 0;
    } finally {
      await work.close();
    }
  }

  #adopt(run: JobRun): void {
    this.#run = run;
    const rowsDone = this.#checkpoint?.steps.reduce((sum, { rowCount = 0 }) => sum + rowCount, 0);
    run.reached(rowsDone ?? 0, this.#checkpoint);
    run.keepsWritersWaiting = () => this.#transaction.mayKeepOthersWaiting;
  }

  /** A run that has only lost its lease goes on: its commit finds out whether it still may take place. */
  #stopped(): void {
    if (this.#run === undefined || this.#ending !== undefined) return;
    if (isCancelled(this.#run)) this.#state.cancel(cancelledError());
    else if (reasonOf(this.#run) === "lost") return;
    this.end();
  }

  /** Call it last before the commit. The record changes each second, so the transaction's snapshot is of no use for it. */
  async succeed(): Promise<void> {
    const run = this.#run;
    if (run === undefined) return;
    const { kv } = this.#transaction;
    const record = await lockJob(kv, run.record.id);
    if (isCancelled(run) || record?.isCancelled === true) throw cancelledError();
    if (record === undefined) return;
    // Whoever has ended the job of a block took its node for dead, and has done nothing else.
    if (isOver(record) && this.#statement !== undefined) {
      throw new SqlError("serialization_failure", `another node has ended job ${record.id}`);
    }
    run.reached(this.#rowsRead, undefined);
    putJob(kv, run.succeeded(record, this.#state.engine.runtime.clock.wallMs()));
  }

  /** The transaction is over, or cannot commit any more. */
  end(): void {
    const attended = this.#attended;
    if (attended === undefined || this.#ending !== undefined) return;
    const { signal } = this.#state;
    const failure: unknown = signal.aborted ? signal.reason : this.failure;
    const isStopping = isShutdown(failure) || reasonOf(attended.run) === "closing";
    this.#isLeft = isStopping && this.#statement !== undefined;
    const error = isSqlError(failure)
      ? failure
      : new SqlError("query_canceled", "the transaction was rolled back");
    this.#ending = attended.end(this.#isLeft ? undefined : error);
  }

  /**
   * For a statement that is alone, after an attempt has failed. True: its job has succeeded all the same, on another node or by a
   * commit whose answer was lost. Throws what the job has failed with elsewhere.
   */
  async hasSucceeded(): Promise<boolean> {
    const [ending, id] = [this.#ending, this.#run?.record.id];
    if (ending === undefined || id === undefined || this.#statement === undefined) return false;
    const state = this.#state;
    const hasEnded = await new Promise<boolean | undefined>((resolve) => {
      const stop = state.engine.runtime.clock.after(undoneMsMax, () => resolve(undefined));
      void ending.finally(stop).then(resolve);
    });
    if (hasEnded === undefined) {
      throw new SqlError("statement_completion_unknown", `job ${id} may still make the change`, {
        hint: "SHOW JOBS tells how it ends.",
      });
    }
    if (hasEnded) return false;
    await state.slot.releaseWhile("time", waitForJob(state, id));
    return true;
  }
}

function nextAttemptFrom(checkpoint: Checkpoint | undefined): Checkpoint | undefined {
  if (checkpoint === undefined) return undefined;
  const attempts = (attemptsFrom.get(checkpoint) ?? 0) + 1;
  attemptsFrom.set(checkpoint, attempts);
  return attempts > attemptsMax ? undefined : checkpoint;
}

function reasonOf({ signal }: JobRun): JobStopped["reason"] | undefined {
  return signal.reason instanceof JobStopped ? signal.reason.reason : undefined;
}

function isCancelled(run: JobRun): boolean {
  return reasonOf(run) === "cancelled";
}

function requireSame(target: StatementTarget, table: TableDescriptor | undefined): void {
  if (table?.id !== target.tableId || table.version !== target.tableVersion) throw tableChanged();
}

export function tableChanged(): SqlError {
  return new SqlError(
    "object_not_in_prerequisite_state",
    "the table was changed before another node could go on with the job",
  );
}
