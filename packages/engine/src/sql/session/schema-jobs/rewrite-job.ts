import { isSqlError, SqlError } from "#base/errors.ts";
import { tablePrefix } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { JobKind } from "#jobs/job-runner.ts";
import type { JobRun } from "#jobs/job-run.ts";
import type { ReadRows } from "#sql/execute/piece-reading.ts";
import { CopyFiller } from "#sql/execute/rewrite/copy-filler.ts";
import { giveUpSuccessor, succeed, type SucceededTable } from "#sql/execute/rewrite/succeed.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { SqlEngine } from "#sql/session/engine.ts";
import { BackgroundWork, type SchemaTarget } from "./background-work.ts";
import { FillProgress, RowsMoved, type Published } from "./fill-progress.ts";
import { fillPieces, type FillEnd } from "./piece-fill.ts";
import { estimateRows } from "./row-estimate.ts";

/** Rows of a transaction: few enough that nobody waits long for it, and many enough for it to be worth one. */
const transactionRowsMax = 2_000;
/** After one was refused, the next ones are smaller, so that they meet fewer writers. */
const transactionRowsMin = 50;
/** They grow with each that was committed. */
const transactionRowsFirst = 200;

/**
 * Copies the rows of a table to its successor, which writers keep up already, and then puts that in the table's place.
 *
 *   descriptor with successor ── pieces ── new keys: none is missing? ── the successor alone, and the job is over
 *
 * Pieces are filled in as those of an index are, but without a look at whose entry a new key has. So two rows with one key leave
 * an entry too few. The job then goes through the rows again in transactions, which name the duplicate, or write what is missing.
 *
 * Where the successor has a next one, that follows in the same way. The descriptor says which of the two is under way.
 *
 * Either the copies or the old rows are left to the garbage collector, in one transaction with the job's end.
 */
export class RewriteJob implements JobKind {
  readonly #engine: () => SqlEngine;

  constructor(engine: () => SqlEngine) {
    this.#engine = engine;
  }

  async run(job: JobRun): Promise<void> {
    const engine = this.#engine();
    const work = new BackgroundWork(engine, job);
    try {
      // New columns may take their values from a sequence that the catalog in this node's cache does not have yet.
      await work.presentCatalog();
      await new RowCopying(work, job).run();
      engine.garbageLeft();
    } finally {
      await work.close();
    }
  }

  async undo(job: JobRun, error: SqlError): Promise<void> {
    const engine = this.#engine();
    const { tableId } = job.record.target as SchemaTarget;
    const work = new BackgroundWork(engine, job);
    try {
      await work.changeCatalog(
        (catalog) => {
          const table = catalog.snapshot.findTableById(tableId);
          if (table !== undefined && hasSuccessor(table)) giveUpSuccessor(table, catalog);
        },
        (transaction, nowMs) => job.fail(transaction, nowMs, error),
      );
      engine.garbageLeft();
    } finally {
      await work.close();
    }
  }
}

class RowCopying {
  readonly #work: BackgroundWork;
  readonly #job: JobRun;
  readonly #run: StatementRun;
  readonly #progress: FillProgress;
  readonly #tableId: number;
  #filler: CopyFiller | undefined;
  #rowsMax = transactionRowsFirst;

  constructor(work: BackgroundWork, job: JobRun) {
    this.#work = work;
    this.#job = job;
    this.#run = work.newRun();
    this.#progress = new FillProgress(work, job);
    this.#tableId = (job.record.target as SchemaTarget).tableId;
  }

  async run(): Promise<void> {
    await estimateRows(this.#work, this.#job);
    for (let lacksEntries = false; ; this.#job.reached(0, undefined)) {
      let outcome: Published = "incomplete";
      try {
        if (lacksEntries || (await this.#fill()) === "repeatedKey") await this.#complete();
        lacksEntries = !(await this.#isComplete());
        if (!lacksEntries) outcome = await this.#publish();
      } catch (error) {
        if (!(error instanceof RowsMoved)) throw error;
      }
      if (outcome === "over") return;
      if (outcome === "goesOn") this.#work.engine.garbageLeft();
    }
  }

  /** Writes what is left by the checkpoint. */
  #fill(): Promise<FillEnd> {
    return fillPieces({
      work: this.#work,
      job: this.#job,
      run: this.#run,
      progress: this.#progress,
      fillerIn: (snapshot) => this.#fillerIn(snapshot),
    });
  }

  /** The same in transactions, which take several times as long. */
  async #complete(): Promise<void> {
    const filler = this.#fillerIn(await this.#work.presentCatalog());
    for (let left = this.#progress.left(filler); left !== undefined;) {
      const span = left;
      const copied = await this.#work.inTurn(() => this.#copy(span));
      if (copied === undefined) continue;
      this.#progress.reached(filler, copied.rest, this.#job.rowsDone + copied.rows);
      left = copied.rest;
    }
  }

  /** Copies rows from the beginning of the span in one transaction. Undefined: others have changed some, or the table. */
  async #copy(span: Span): Promise<ReadRows | undefined> {
    const { transaction, catalog } = this.#work.begin({
      isolation: "repeatableRead",
      spill: this.#work.engine.spill,
    });
    try {
      const isPromised = catalog.presumes(tablePrefix(this.#tableId)) && catalog.confirm();
      const snapshot = isPromised ? catalog.snapshot : await catalog.reload();
      const filler = this.#fillerIn(snapshot);
      this.#progress.requireRowsOf(filler.table);
      catalog.expectUnchanged(filler.table);
      const piece = await filler.complete(transaction, span, { rowsMax: this.#rowsMax, snapshot });
      if ((await transaction.commit()).kind !== "committed") return undefined;
      this.#rowsMax = Math.min(transactionRowsMax, this.#rowsMax + transactionRowsMin);
      return piece;
    } catch (error) {
      if (!isSqlError(error) || error.condition !== "serialization_failure") throw error;
      this.#work.signal.throwIfAborted();
      this.#rowsMax = Math.max(transactionRowsMin, this.#rowsMax >> 1);
      return undefined;
    } finally {
      transaction.rollback();
    }
  }

  #fillerIn(snapshot: CatalogSnapshot): CopyFiller {
    const table = requireSuccessor(snapshot, this.#tableId);
    if (this.#filler?.table !== table) this.#filler = new CopyFiller(table, this.#run);
    return this.#filler;
  }

  /** Counts the entries at one time, when all were written. */
  async #isComplete(): Promise<boolean> {
    const filler = this.#filler;
    if (filler?.mayLoseEntries !== true) return true;
    return this.#work.readPresent(({ transaction }) =>
      this.#work.inTurn(() => filler.isComplete(transaction), { onlyReads: true }),
    );
  }

  /** Puts the successor in the table's place. */
  #publish(): Promise<Published> {
    const { context, sequences } = this.#run;
    return this.#progress.publish(
      (snapshot) => {
        const table = requireSuccessor(snapshot, this.#tableId);
        return { table, index: table.successor.table.primaryIndex };
      },
      async ({ catalog, transaction }, { table }) => {
        await succeed(table, { catalog, transaction, context, sequences });
        return table.successor.next === undefined ? "over" : "goesOn";
      },
    );
  }
}

/** Throws 42704 when somebody has dropped the table. */
function requireSuccessor(snapshot: CatalogSnapshot, tableId: number): SucceededTable {
  const table = snapshot.findTableById(tableId);
  if (table !== undefined && hasSuccessor(table)) return table;
  throw new SqlError("undefined_object", "the table was dropped while its rows were written anew");
}

function hasSuccessor(table: TableDescriptor): table is SucceededTable {
  return table.successor !== undefined;
}
