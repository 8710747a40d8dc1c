import { isSqlError, SqlError } from "#base/errors.ts";
import { withoutIndex } from "#catalog/changed-table.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { JobKind } from "#jobs/job-runner.ts";
import type { JobRun } from "#jobs/job-run.ts";
import { IndexFiller } from "#sql/execute/build-index.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { SqlEngine } from "#sql/session/engine.ts";
import { BackgroundWork, type SchemaTarget } from "./background-work.ts";
import { outlastEarlierWriters } from "./earlier-writers.ts";
import { FillProgress, RowsMoved, type FillPlace, type Published } from "./fill-progress.ts";
import { fillPieces } from "./piece-fill.ts";
import { estimateRows } from "./row-estimate.ts";

/** The index that a job fills. Other schema changes may give it another id, and its table another name. */
export interface IndexTarget extends SchemaTarget {
  readonly indexOid: number;
}

/**
 * Fills an index that all writers know already, and then lets readers have it.
 *
 *   descriptor with isBuilding ── fence ── pieces ── unique: none is missing? ── descriptor without it, and the job is over
 *
 * Failed or cancelled, the index goes in one transaction with the job's end. The garbage collector removes its entries.
 */
export class IndexJob implements JobKind {
  readonly #engine: () => SqlEngine;

  constructor(engine: () => SqlEngine) {
    this.#engine = engine;
  }

  async run(job: JobRun): Promise<void> {
    const work = new BackgroundWork(this.#engine(), job);
    try {
      await new IndexBuild(work, job).run();
    } finally {
      await work.close();
    }
  }

  async undo(job: JobRun, error: SqlError): Promise<void> {
    const engine = this.#engine();
    const work = new BackgroundWork(engine, job);
    try {
      await work.changeCatalog(
        (catalog) => {
          const found = findTarget(catalog.snapshot, job.record.target as IndexTarget);
          if (found?.index.isBuilding === true) {
            catalog.putTable(withoutIndex(found.table, found.index.id));
            catalog.addGarbage(found.table.id, found.index.id);
          }
        },
        (transaction, nowMs) => job.fail(transaction, nowMs, error),
      );
      engine.garbageLeft();
    } finally {
      await work.close();
    }
  }
}

class IndexBuild {
  readonly #work: BackgroundWork;
  readonly #job: JobRun;
  readonly #run: StatementRun;
  readonly #progress: FillProgress;
  #filler: IndexFiller | undefined;

  constructor(work: BackgroundWork, job: JobRun) {
    this.#work = work;
    this.#job = job;
    this.#run = work.newRun();
    this.#progress = new FillProgress(work, job);
  }

  async run(): Promise<void> {
    await outlastEarlierWriters(this.#work, this.#target.tableId);
    await estimateRows(this.#work, this.#job);
    for (;;) {
      try {
        await this.#fill();
        await this.#requireDistinct();
        if ((await this.#isComplete()) && (await this.#publish()) === "over") return;
      } catch (error) {
        // Old versions are kept for less time than a look at all entries took.
        if (isSqlError(error) && error.condition === "snapshot_too_old") continue;
        if (!(error instanceof RowsMoved)) throw error;
      }
      this.#job.reached(0, undefined);
    }
  }

  async #fill(): Promise<void> {
    await fillPieces({
      work: this.#work,
      job: this.#job,
      run: this.#run,
      progress: this.#progress,
      fillerIn: (snapshot) => this.#fillerIn(snapshot),
      settle: (value) => this.#settle(value),
    });
  }

  /** For the value of a unique entry whose key has another one: looks at both rows as they are now. */
  async #settle(value: Uint8Array): Promise<void> {
    for (;;) {
      const { transaction, catalog } = this.#work.begin({ isolation: "repeatableRead" });
      try {
        const filler = this.#fillerIn(await catalog.reload());
        this.#progress.requireRowsOf(filler.table);
        catalog.expectUnchanged(filler.table);
        await filler.settle(transaction, value);
        await transaction.commit();
        return;
      } catch (error) {
        if (!isSqlError(error) || error.condition !== "serialization_failure") throw error;
        this.#work.signal.throwIfAborted();
      } finally {
        transaction.rollback();
      }
    }
  }

  #fillerIn(snapshot: CatalogSnapshot): IndexFiller {
    const { table, index } = requireTarget(snapshot, this.#target);
    if (this.#filler?.table !== table) this.#filler = new IndexFiller(table, index, this.#run);
    return this.#filler;
  }

  /** Counts the entries of a unique index at one time, when all were written. */
  async #isComplete(): Promise<boolean> {
    const filler = this.#filler;
    if (filler?.index.unique !== true) return true;
    return this.#work.readPresent(({ transaction }) =>
      this.#work.inTurn(() => filler.isComplete(transaction), { onlyReads: true }),
    );
  }

  /**
   * Looks for duplicates under a deferrable key at one time, when all entries are there. Who commits later has counted the
   * entries of its values, and fails if one was filled in after that (`requireDistinct` of statements).
   */
  async #requireDistinct(): Promise<void> {
    const filler = this.#filler;
    if (filler?.index.deferrable === undefined) return;
    await this.#work.readPresent(({ transaction }) =>
      this.#work.inTurn(() => filler.requireDistinct(transaction), { onlyReads: true }),
    );
  }

  #publish(): Promise<Published> {
    return this.#progress.publish(
      (snapshot) => requireTarget(snapshot, this.#target),
      ({ catalog }, { table, index }) => {
        const { isBuilding: _, ...complete } = index;
        catalog.putTable({
          ...table,
          secondaryIndexes: table.secondaryIndexes.map((one) => (one === index ? complete : one)),
        });
        return "over";
      },
    );
  }

  get #target(): IndexTarget {
    return this.#job.record.target as IndexTarget;
  }
}

function findTarget(snapshot: CatalogSnapshot, target: IndexTarget): FillPlace | undefined {
  const table = snapshot.findTableById(target.tableId);
  const index = table?.secondaryIndexes.find(({ oid }) => oid === target.indexOid);
  return table === undefined || index === undefined ? undefined : { table, index };
}

/** The index, still to be filled. Throws 42704 when somebody has dropped it. */
function requireTarget(snapshot: CatalogSnapshot, target: IndexTarget): FillPlace {
  const found = findTarget(snapshot, target);
  if (found?.index.isBuilding === true) return found;
  throw new SqlError("undefined_object", "the index was dropped while it was built");
}
