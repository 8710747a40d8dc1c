import { isSqlError, SqlError } from "#base/errors.ts";
import { tablePrefix } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { JobKind } from "#jobs/job-runner.ts";
import type { JobRun } from "#jobs/job-run.ts";
import {
  CopyFiller,
  type FilledPiece,
  type FillOptions,
} from "#sql/execute/rewrite/copy-filler.ts";
import { giveUpSuccessor, succeed, type SucceededTable } from "#sql/execute/rewrite/succeed.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { SqlEngine } from "#sql/session/engine.ts";
import { BackgroundWork, type SchemaTarget } from "./background-work.ts";
import { FillProgress, RowsMoved, type Published } from "./fill-progress.ts";
import { estimateRows } from "./row-estimate.ts";

/** A piece is one transaction: few enough that nobody waits long for it, and many enough for it to be worth one. */
const pieceRows = 2_000;
/** After a piece was refused, the next ones are smaller, so that they meet fewer writers. */
const pieceRowsMin = 50;
/** They grow with each that was written. */
const pieceRowsFirst = 200;
/** On a quiet node, the next piece is read while the last one commits. */
const piecesUnderWayMax = 2;

interface PieceUnderWay {
  readonly from: Span;
  /** Undefined: it was refused. */
  readonly committed: Promise<FilledPiece | undefined>;
}

/**
 * Copies the rows of a table to its successor, which writers keep up already, and then puts that in the table's place.
 *
 *   descriptor with successor ── pieces ── new keys: none is missing? ── the successor alone, and the job is over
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
      await work.changeCatalog(async (catalog, transaction) => {
        const table = catalog.snapshot.findTableById(tableId);
        if (table !== undefined && hasSuccessor(table)) giveUpSuccessor(table, catalog);
        await job.fail(transaction, engine.runtime.clock.wallMs(), error);
      });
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
  #rowsMax = pieceRowsFirst;

  constructor(work: BackgroundWork, job: JobRun) {
    this.#work = work;
    this.#job = job;
    this.#run = work.newRun();
    this.#progress = new FillProgress(work, job);
    this.#tableId = (job.record.target as SchemaTarget).tableId;
  }

  async run(): Promise<void> {
    await estimateRows(this.#work, this.#job);
    for (let isAgain = false; ; this.#job.reached(0, undefined)) {
      let outcome: Published = "incomplete";
      try {
        await this.#fill(isAgain);
        if (await this.#isComplete()) outcome = await this.#publish();
      } catch (error) {
        if (!(error instanceof RowsMoved)) throw error;
      }
      if (outcome === "over") return;
      if (outcome === "goesOn") this.#work.engine.garbageLeft();
      isAgain = outcome === "incomplete";
    }
  }

  /** Writes what is left by the checkpoint. */
  async #fill(isAgain: boolean): Promise<void> {
    const filler = this.#fillerIn(await this.#work.presentCatalog());
    const underWay: PieceUnderWay[] = [];
    let looks = isAgain;
    let unread = this.#progress.left(filler);
    try {
      for (;;) {
        while (unread !== undefined && underWay.length < this.#piecesMax) {
          unread = await this.#begin(unread, looks, underWay);
        }
        const oldest = underWay.shift();
        if (oldest === undefined) return;
        const piece = await oldest.committed;
        // Others were in the way, perhaps with copies of their own: those stay.
        looks = isAgain || piece === undefined;
        if (piece === undefined) {
          await Promise.all(underWay.splice(0).map(({ committed }) => committed));
          unread = oldest.from;
        } else this.#progress.reached(filler, piece.rest, this.#job.rowsDone + piece.rows);
      }
    } finally {
      await Promise.allSettled(underWay.map(({ committed }) => committed));
    }
  }

  get #piecesMax(): number {
    return this.#work.isAlone ? piecesUnderWayMax : 1;
  }

  /** Adds a piece to those under way. Resolves when it is read: to the rows behind it, and to none if it was refused before that. */
  #begin(from: Span, looks: boolean, underWay: PieceUnderWay[]): Promise<Span | undefined> {
    return new Promise((resolve) => {
      const options = { rowsMax: this.#rowsMax, looks };
      const committed = this.#work.inTurn(() => this.#copy(from, options, resolve));
      underWay.push({ from, committed });
      // An error is thrown when it is this piece's turn.
      const onEnd = () => resolve(undefined);
      committed.then(onEnd, onEnd);
    });
  }

  /** Copies rows from the beginning of the span in one transaction. Undefined: others have changed some, or the table. */
  async #copy(
    span: Span,
    options: Omit<FillOptions, "snapshot">,
    onRead: (rest: Span | undefined) => void,
  ): Promise<FilledPiece | undefined> {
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
      const piece = await filler.fill(transaction, span, { ...options, snapshot });
      onRead(piece.rest);
      if ((await transaction.commit()).kind !== "committed") return undefined;
      this.#rowsMax = Math.min(pieceRows, this.#rowsMax + pieceRowsMin);
      return piece;
    } catch (error) {
      if (!isSqlError(error) || error.condition !== "serialization_failure") throw error;
      this.#work.signal.throwIfAborted();
      this.#rowsMax = Math.max(pieceRowsMin, this.#rowsMax >> 1);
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
