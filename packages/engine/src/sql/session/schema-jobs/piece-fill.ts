import { assert } from "#base/assert.ts";
import { equalBytes } from "#base/bytes.ts";
import { isSqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { schemaRecordsSpan } from "#catalog/record.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { JobRun } from "#jobs/job-run.ts";
import type { EncodedWrites } from "#kv/api.ts";
import type { PieceReading, ReadRows } from "#sql/execute/piece-reading.ts";
import { SortedEntries } from "#sql/execute/spill/sorted-entries.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { BackgroundWork } from "./background-work.ts";
import { RowsMoved, type FillPlace, type FillProgress } from "./fill-progress.ts";

/** Of a row, so much counts as done once it is read. */
const readShare = 1 / 3;

export interface Filler extends FillPlace {
  /** Of the indexes that it writes to. */
  readonly indexIds: readonly number[];
  read(span: Span, piece: PieceReading): Promise<ReadRows>;
}

export interface PieceFillOptions {
  readonly work: BackgroundWork;
  readonly job: JobRun;
  readonly run: StatementRun;
  readonly progress: FillProgress;
  /** Throws when there is nothing to fill any more. */
  readonly fillerIn: (snapshot: CatalogSnapshot) => Filler;
  /**
   * Deals with the value of a unique entry whose key has another one. Without it, such an entry is written like any other. That
   * suits values which change with their rows: each row that a writer has changed meanwhile would have to be settled.
   */
  readonly settle?: (value: Uint8Array) => Promise<void>;
}

/** `repeatedKey`: there is no `settle`, and the piece behind the checkpoint has a unique key twice. */
export type FillEnd = "filled" | "repeatedKey";

class RepeatedKey extends Error {
  override readonly name = "RepeatedKey";
}

/**
 * Writes the entries that all writers keep up already, for the rows that the job's checkpoint leaves.
 *
 * A piece is as many rows as there is room to sort. Their entries are made from one snapshot, sorted, and written where nobody
 * has written since (KvClient.fill).
 *
 * Invariant: each entry is either as some writer of its row has left it since the job began, or as the row was then, or still missing.
 * When no piece is left, a row can lack only a unique entry, and only if another row has had the same key.
 */
export async function fillPieces(options: PieceFillOptions): Promise<FillEnd> {
  const { work, progress, fillerIn } = options;
  const left = async () => progress.left(fillerIn(await work.presentCatalog()));
  for (let span = await left(); span !== undefined;) {
    try {
      span = await fillPiece(span, options);
    } catch (error) {
      if (error instanceof RepeatedKey) return "repeatedKey";
      // Old versions are kept for less time than a piece took. Read again, it has less left to write.
      if (!isSqlError(error) || error.condition !== "snapshot_too_old") throw error;
      span = await left();
    }
  }
  return "filled";
}

/** Resolves to the rest of the span. */
async function fillPiece(span: Span, options: PieceFillOptions): Promise<Span | undefined> {
  const { work, job, run, progress } = options;
  const { rowsDone: rowsBefore, checkpoint } = job;
  const entries = new SortedEntries(run, work.engine.knobs.schemaChangeSortBytesMax);
  const done = { rows: 0, sentEarly: 0, written: 0 };
  const report = (): void => {
    const writtenShare = done.written / Math.max(1, entries.count + done.sentEarly);
    const rows = done.rows * (readShare + (1 - readShare) * writtenShare);
    job.reached(rowsBefore + Math.floor(rows), checkpoint);
  };
  const onWritten = (count: number): void => {
    done.written += count;
    report();
  };
  let begun: PieceWriter | undefined;
  try {
    const { writer, rows, rest } = await work.readPresent(
      async ({ transaction, catalog, asOf }) => {
        const snapshot = await catalog.reload();
        const filler = options.fillerIn(snapshot);
        progress.requireRowsOf(filler.table);
        const pieceWriter = (begun = new PieceWriter(options, { filler, since: asOf, onWritten }));
        const read = await filler.read(span, {
          transaction,
          snapshot,
          entries,
          sendEarly: (writes) => {
            done.sentEarly += writes.length;
            return pieceWriter.send(writes);
          },
          onProgress: (rowsRead) => {
            done.rows = rowsRead;
            report();
          },
        });
        return { ...read, writer: pieceWriter };
      },
    );
    if (rest === undefined) job.expects(rowsBefore + rows);
    for await (const writes of entries.requests()) await writer.send(writes);
    await writer.finish();
    progress.reached(writer.filler, rest, rowsBefore + rows);
    return rest;
  } finally {
    // No request may go on when its piece is over.
    await begun?.idle();
    await entries.close();
  }
}

interface Piece {
  readonly filler: Filler;
  /** The snapshot that its rows are read at. */
  readonly since: Timestamp;
  readonly onWritten: (count: number) => void;
}

/**
 * Has as many requests of a piece under way as the job may.
 *
 * No entry is written after its index was dropped or published, however many nodes work on it: each request names the
 * time when the descriptor was read, and a range writes nothing when the catalog has changed since.
 */
class PieceWriter {
  readonly #options: PieceFillOptions;
  readonly #piece: Piece;
  readonly #underWay = new Set<Promise<void>>();
  readonly #failures: unknown[] = [];
  /** When the catalog had the indexes, still to be filled, for the last time that somebody looked. */
  #verifiedAt: Timestamp;
  #lastKey: string | undefined;

  constructor(options: PieceFillOptions, piece: Piece) {
    this.#options = options;
    this.#piece = piece;
    this.#verifiedAt = piece.since;
  }

  get filler(): Filler {
    return this.#piece.filler;
  }

  /** Resolves when there is room for the next request. Throws what an earlier one has. */
  async send(writes: EncodedWrites): Promise<void> {
    const { work, settle } = this.#options;
    // A request ends between two entries with one key.
    const isRepeated = writes.mustBeAbsent(0) && writes.run.first === this.#lastKey;
    if (isRepeated && settle === undefined) throw new RepeatedKey();
    this.#lastKey = writes.run.last;
    const underWay = this.#underWay;
    const writing = work
      .inTurn(() => this.#write(writes))
      .then(() => this.#piece.onWritten(writes.length))
      .catch((error: unknown) => {
        this.#failures.push(error);
      })
      .finally(() => {
        underWay.delete(writing);
      });
    underWay.add(writing);
    while (underWay.size >= work.tasksMax) await Promise.race(underWay);
    if (this.#failures.length > 0) await this.finish();
  }

  async idle(): Promise<void> {
    await Promise.all(this.#underWay);
  }

  async finish(): Promise<void> {
    await this.idle();
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  async #write(writes: EncodedWrites): Promise<void> {
    const { work, settle } = this.#options;
    const { engine, label, signal } = work;
    const { since } = this.#piece;
    const parts = [settle === undefined ? writes.overwriting() : writes];
    for (let left = parts.pop(); left !== undefined; left = parts.pop()) {
      const unchanged = { span: schemaRecordsSpan, at: this.#verifiedAt };
      const outcome = await engine.kv.fill(left, { since, unchanged, label, signal });
      if (outcome.kind === "changed") {
        await this.#verify();
        parts.push(left);
      } else if (outcome.kind === "keyExists") {
        const at = left.countBelow(outcome.key);
        const { key, value } = left.at(at);
        assert(equalBytes(key, outcome.key) && value !== undefined, "the key is the request's");
        await settle?.(value);
        if (at + 1 < left.length) parts.push(left.slice(at + 1));
        if (at > 0) parts.push(left.slice(0, at));
      }
    }
  }

  /** The catalog has changed, perhaps in what the piece needs. */
  async #verify(): Promise<void> {
    const { work, fillerIn } = this.#options;
    const { transaction, catalog } = work.begin({ readOnly: true });
    try {
      if (placeOf(fillerIn(await catalog.reload())) !== placeOf(this.filler)) throw new RowsMoved();
      this.#verifiedAt = transaction.readTimestamp ?? this.#verifiedAt;
    } finally {
      transaction.rollback();
    }
  }
}

function placeOf({ table, indexIds }: Filler): string {
  return [table.primaryIndex.id, ...indexIds].join();
}
