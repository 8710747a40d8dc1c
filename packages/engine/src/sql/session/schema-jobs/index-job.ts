import { assert } from "#base/assert.ts";
import { equalBytes } from "#base/bytes.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { withoutIndex } from "#catalog/changed-table.ts";
import { schemaRecordsSpan } from "#catalog/record.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { JobKind } from "#jobs/job-runner.ts";
import type { JobRun } from "#jobs/job-run.ts";
import type { EncodedWrites } from "#kv/api.ts";
import { IndexFiller, type ReadRows } from "#sql/execute/build-index.ts";
import { SortedEntries } from "#sql/execute/spill/sorted-entries.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { SqlEngine } from "#sql/session/engine.ts";
import { BackgroundWork, type SchemaTarget } from "./background-work.ts";
import { outlastEarlierWriters } from "./earlier-writers.ts";
import { FillProgress, RowsMoved, type FillPlace, type Published } from "./fill-progress.ts";
import { estimateRows } from "./row-estimate.ts";

/** The index that a job fills. Other schema changes may give it another id, and its table another name. */
export interface IndexTarget extends SchemaTarget {
  readonly indexOid: number;
}

/** Of a row, so much counts as done once it is read. */
const readShare = 1 / 3;

/**
 * Fills an index that all writers know already, and then lets readers have it.
 *
 *   descriptor with isBuilding ── fence ── pieces ── unique: none is missing? ── descriptor without it, and the job is over
 *
 * A piece is as many rows as there is room to sort. Their entries are made from one snapshot, sorted, and written where nobody
 * has written since (KvClient.fill).
 *
 * Invariant: each entry is either as some writer of its row has left it since the fence was set, or as the row was then, or
 * still missing. When no piece is left, none is missing.
 *
 * - No entry is written after the index was dropped or published, however many nodes work on it: each request names the
 *   time when the descriptor was read, and a range writes nothing when the catalog has changed since.
 * - Failed or cancelled, the index goes in one transaction with the job's end. The garbage collector removes its entries.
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
      await work.changeCatalog(async (catalog, transaction) => {
        const found = findTarget(catalog.snapshot, job.record.target as IndexTarget);
        if (found?.index.isBuilding === true) {
          catalog.putTable(withoutIndex(found.table, found.index.id));
          catalog.addGarbage(found.table.id, found.index.id);
        }
        await job.fail(transaction, engine.runtime.clock.wallMs(), error);
      });
      engine.garbageLeft();
    } finally {
      await work.close();
    }
  }
}

/** Some rows, one after the other, and what an index needs for them. */
interface Piece extends ReadRows {
  readonly entries: SortedEntries;
  readonly filler: IndexFiller;
  /** The snapshot that they were read at. */
  readonly since: Timestamp;
  /** When the catalog had the index, still to be filled, for the last time that somebody looked. */
  verifiedAt: Timestamp;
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
        // Old versions are kept for less time than a piece took. Read again, it has less left to write.
        if (isSqlError(error) && error.condition === "snapshot_too_old") continue;
        if (!(error instanceof RowsMoved)) throw error;
      }
      this.#job.reached(0, undefined);
    }
  }

  /** Writes what is left by the checkpoint. */
  async #fill(): Promise<void> {
    const filler = this.#fillerIn(await this.#work.presentCatalog());
    for (let span = this.#progress.left(filler); span !== undefined;) {
      const rowsBefore = this.#job.rowsDone;
      const { checkpoint } = this.#job;
      const report = (rows: number) => this.#job.reached(rowsBefore + Math.floor(rows), checkpoint);
      const entries = new SortedEntries(
        this.#run,
        this.#work.engine.knobs.schemaChangeSortBytesMax,
      );
      try {
        const piece = await this.#read(span, entries, report);
        if (piece.rest === undefined) this.#job.expects(rowsBefore + piece.rows);
        await this.#write(piece, report);
        this.#progress.reached(piece.filler, piece.rest, rowsBefore + piece.rows);
        span = piece.rest;
      } finally {
        await entries.close();
      }
    }
  }

  /** A piece from the beginning of the span. */
  #read(span: Span, entries: SortedEntries, report: (rows: number) => void): Promise<Piece> {
    return this.#work.readPresent(async ({ transaction, catalog, asOf }) => {
      const filler = this.#fillerIn(await catalog.reload());
      this.#progress.requireRowsOf(filler.table);
      const read = await filler.read(transaction, span, entries, (rows) =>
        report(rows * readShare),
      );
      return { ...read, entries, filler, since: asOf, verifiedAt: asOf };
    });
  }

  async #write(piece: Piece, report: (rows: number) => void): Promise<void> {
    const { entries, rows } = piece;
    const underWay = new Set<Promise<void>>();
    const failures: unknown[] = [];
    let written = 0;
    try {
      for await (const request of entries.requests()) {
        const writing = this.#work
          .inTurn(() => this.#writeEntries(piece, request))
          .then(() => {
            written += request.length;
            report(rows * (readShare + ((1 - readShare) * written) / entries.count));
          })
          .catch((error: unknown) => {
            failures.push(error);
          })
          .finally(() => {
            underWay.delete(writing);
          });
        underWay.add(writing);
        while (underWay.size >= this.#work.tasksMax) await Promise.race(underWay);
        if (failures.length > 0) break;
      }
    } finally {
      // None may go on when this piece is over.
      await Promise.all(underWay);
    }
    if (failures.length > 0) throw failures[0];
  }

  async #writeEntries(piece: Piece, writes: EncodedWrites): Promise<void> {
    const { kv } = this.#work.engine;
    const { label, signal } = this.#work;
    const parts = [writes];
    for (let left = parts.pop(); left !== undefined; left = parts.pop()) {
      const unchanged = { span: schemaRecordsSpan, at: piece.verifiedAt };
      const outcome = await kv.fill(left, { since: piece.since, unchanged, label, signal });
      if (outcome.kind === "changed") {
        await this.#verify(piece);
        parts.push(left);
      } else if (outcome.kind === "keyExists") {
        const at = left.countBelow(outcome.key);
        const { key, value } = left.at(at);
        assert(equalBytes(key, outcome.key) && value !== undefined, "the key is the request's");
        await this.#settle(value);
        if (at + 1 < left.length) parts.push(left.slice(at + 1));
        if (at > 0) parts.push(left.slice(0, at));
      }
    }
  }

  /** The catalog has changed, perhaps in what the piece needs. */
  async #verify(piece: Piece): Promise<void> {
    const { transaction, catalog } = this.#work.begin({ readOnly: true });
    try {
      const { table, index } = this.#fillerIn(await catalog.reload());
      const { filler } = piece;
      const isSame =
        table.primaryIndex.id === filler.table.primaryIndex.id && index.id === filler.index.id;
      if (!isSame) throw new RowsMoved();
      piece.verifiedAt = transaction.readTimestamp ?? piece.verifiedAt;
    } finally {
      transaction.rollback();
    }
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
