import type { KnobValues } from "#base/knobs.ts";
import type { Clock } from "#runtime/ports.ts";
import { sortChunk } from "./chunk-writes.ts";
import { ChunkSize } from "./chunk-size.ts";
import { HeldEntries, type HeldPart } from "./held-entries.ts";
import type { IngestJob } from "./ingest-jobs.ts";
import type { StatementRun } from "./statement-run.ts";
import {
  storedBytes,
  storedCount,
  writeOverheadBytes,
  type StoredKeys,
  type TableWriter,
} from "./table-writer.ts";

/** Chunks that wait for their ranges while the next one is made up. */
const chunksUnderWayMax = 4;
/**
 * So many of the largest chunks, or requests, still go into one plain commit, because intents cost several
 * times as much.
 */
const keptChunks = 8;
const keptRequests = 2;
/** Beside many other statements, one small chunk goes at a time. `rests`: of the time that it took, so many follow. */
const besideOthers = { rows: 512, rests: 2, restMsMax: 100 } as const;

export interface BulkInsertOptions {
  readonly clock: Clock;
  readonly knobs: Pick<
    KnobValues,
    | "bulkChunkRowsInitial"
    | "bulkChunkRowsMin"
    | "bulkChunkRowsMax"
    | "bulkChunkLowLatencyMs"
    | "bulkChunkHighLatencyMs"
    | "bulkBatchBytesMax"
  >;
  /** Whether other clients have many statements run on this node. */
  readonly isBusy: () => boolean;
  /** Called with the table's name once there is more than one chunk. */
  readonly begin: (table: string) => IngestJob;
}

/**
 * Sends the rows of an INSERT to their ranges while the statement still produces more, so that it keeps only
 * a limited number in memory. The statement must be the whole transaction, and insert into one table.
 *
 *   rows ── more than one commit should carry ── chunk by chunk written ahead ── finish: all are laid ── commit
 *
 * - Until then, the rows wait among the statement's writes, and its commit carries them.
 * - From then on, the ranges check for existing keys instead of the statement, and it gives way to other statements.
 */
export class BulkInsert {
  readonly #options: BulkInsertOptions;
  readonly #size: ChunkSize;
  readonly #underWay = new Set<Promise<void>>();
  readonly #failures: unknown[] = [];
  #job: IngestJob | undefined;
  #isStreaming = false;
  #givesWay = false;
  #held: HeldEntries | undefined;
  /**
   * Rows in the order in which they were written. They are among the statement's writes, too, until the first chunk goes.
   */
  #kept: StoredKeys[] = [];
  /** So many of them have left. */
  #left = 0;
  /** Size of their keys and values. */
  #keptBytes = 0;
  /** Rows of all chunks so far. */
  #sentRows = 0;

  constructor(options: BulkInsertOptions) {
    this.#options = options;
    this.#size = new ChunkSize(options.knobs);
  }

  /**
   * Rows leave in chunks: the statement cannot be run again in its transaction, and new rows are no longer among its
   * writes.
   */
  get isStreaming(): boolean {
    return this.#isStreaming;
  }

  /** Rows that may be written before room is to be made again; at least 1. */
  get room(): number {
    return Math.max(1, this.#chunkRows - (this.#keptCount % this.#chunkRows));
  }

  /** Call it before writing more rows. Returns undefined if there is no need to wait. */
  makeRoom(run: StatementRun, writer: TableWriter): Promise<void> | undefined {
    if (this.#failures.length > 0) throw this.#failures[0];
    if (this.#keptCount < this.#chunkRows && !this.#isHeavy) return undefined;
    if (this.#job === undefined) {
      this.#job = this.#options.begin(writer.table.name);
      this.#job.made(this.#keptCount, this.#keptBytes);
    }
    const isBusy = this.#options.isBusy();
    if (!this.#isStreaming) {
      const rowsMax = keptChunks * this.#options.knobs.bulkChunkRowsMax;
      if (!this.#isHeavy && this.#keptCount < rowsMax) return undefined;
      this.#isStreaming = true;
      run.writes.clear();
    }
    this.#givesWay = isBusy;
    return this.#send(run, writer, this.#chunkRows);
  }

  /** These rows are written: among the statement's writes, unless it `isStreaming`. */
  added(rows: readonly StoredKeys[]): void {
    let bytes = 0;
    for (const { primary, entries, terms } of rows) {
      const kept = { primary, entries, terms };
      this.#kept.push(kept);
      bytes += storedBytes(kept);
    }
    this.#keptBytes += bytes;
    this.#job?.made(rows.length, bytes);
  }

  /** Call it after the last row. Resolves when the ranges have everything that the commit does not carry. */
  async finish(run: StatementRun, writer: TableWriter): Promise<void> {
    // One row cannot be divided, and as the anchor of its transaction it would travel with each renewal.
    if (this.#isHeavy && this.#keptCount > 1) await this.makeRoom(run, writer);
    if (!this.#isStreaming) return;
    await this.#send(run, writer, 1);
    await this.#sendHeld(run);
    await this.#allLaid();
  }

  /** Call it at the end, also after an error. */
  async close(): Promise<void> {
    await this.#held?.close();
  }

  get #chunkRows(): number {
    if (!this.#givesWay) return this.#size.rows;
    const rows = Math.max(besideOthers.rows, this.#options.knobs.bulkChunkRowsMin);
    return Math.min(rows, this.#size.rows);
  }

  get #keptCount(): number {
    return this.#kept.length - this.#left;
  }

  get #isHeavy(): boolean {
    return this.#keptBytes >= keptRequests * this.#options.knobs.bulkBatchBytesMax;
  }

  /** Chunk by chunk, until fewer rows than this are kept, and not too many bytes. */
  async #send(run: StatementRun, writer: TableWriter, rowsMin: number): Promise<void> {
    while (this.#keptCount >= rowsMin || this.#isHeavy) {
      const held = this.#held;
      if (held?.isFull === true && !(await held.spill())) await this.#sendHeld(run);
      await this.#start(run, () => this.#lay(run, writer, this.#nextChunk()));
    }
  }

  async #sendHeld(run: StatementRun): Promise<void> {
    const limits = () => {
      this.#givesWay = this.#options.isBusy();
      return { count: this.#chunkRows, bytes: this.#options.knobs.bulkBatchBytesMax };
    };
    for (const parts of this.#held?.indexes(limits) ?? []) {
      // A duplicate in the index before may have equal entries in this one, and a request has each key once.
      await this.#allLaid();
      for await (const part of parts) await this.#start(run, () => this.#layHeld(run, part));
    }
    await this.#held?.close();
  }

  async #layHeld(run: StatementRun, { writes, violation }: HeldPart): Promise<void> {
    const { clock } = this.#options;
    const isFull = writes.length >= this.#size.rows;
    const startMs = clock.monotonicMs();
    const written = await run.transaction.writeAhead(writes);
    if (written.kind === "keyExists") throw violation(written.key);
    if (isFull) this.#size.observed(clock.monotonicMs() - startMs);
  }

  async #allLaid(): Promise<void> {
    await Promise.all(this.#underWay);
    if (this.#failures.length > 0) throw this.#failures[0];
  }

  /** Waits until one more chunk may be under way, and begins to lay it. */
  async #start(run: StatementRun, lay: () => Promise<void>): Promise<void> {
    while (this.#underWay.size >= chunksUnderWayMax) await Promise.race(this.#underWay);
    if (this.#failures.length > 0) throw this.#failures[0];
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
    const laying = lay()
      .catch((error: unknown) => {
        this.#failures.push(error);
      })
      .finally(() => {
        this.#underWay.delete(laying);
      });
    this.#underWay.add(laying);
    if (this.#givesWay) await this.#restAfter(laying);
  }

  async #restAfter(laying: Promise<void>): Promise<void> {
    const { clock } = this.#options;
    const startMs = clock.monotonicMs();
    await laying;
    const tookMs = clock.monotonicMs() - startMs;
    await clock.sleep(Math.min(besideOthers.restMsMax, tookMs * besideOthers.rests));
  }

  #nextChunk(): Chunk {
    const { bulkBatchBytesMax } = this.#options.knobs;
    let bytes = 0;
    const rows: StoredKeys[] = [];
    while (rows.length < this.#chunkRows && bytes < bulkBatchBytesMax) {
      const row = this.#kept[this.#left];
      if (row === undefined) break;
      this.#left++;
      bytes += storedBytes(row);
      rows.push(row);
    }
    // Not with each chunk: there may be many more rows than one takes.
    if (this.#left * 2 >= this.#kept.length) {
      this.#kept = this.#kept.slice(this.#left);
      this.#left = 0;
    }
    const count = rows.length;
    this.#keptBytes -= bytes;
    const rowsBefore = this.#sentRows;
    this.#sentRows += count;
    return { rows, rowsBefore, bytes, isFull: count >= this.#size.rows };
  }

  async #lay(
    run: StatementRun,
    writer: TableWriter,
    { rows, rowsBefore, bytes, isFull }: Chunk,
  ): Promise<void> {
    const { clock } = this.#options;
    const startMs = clock.monotonicMs();
    const writes = (this.#held ??= new HeldEntries(run, writer)).takeFrom(rows, rowsBefore);
    const duplicate = sortChunk(writes);
    if (duplicate !== undefined) throw writer.violationAt(duplicate, { rows, rowsBefore }, run);
    const written = writes.length === 0 ? undefined : await run.transaction.writeAhead(writes);
    if (written?.kind === "keyExists") {
      throw writer.violationAt(written.key, { rows, rowsBefore }, run);
    }
    // How long a small one takes says nothing about large ones.
    if (isFull && 2 * writes.length >= rows.length)
      this.#size.observed(clock.monotonicMs() - startMs);
    this.#job?.laid(rows.length, bytes);
    const writeCount = rows.reduce((sum, row) => sum + storedCount(row), 0);
    run.memory.shrink(bytes + writeCount * writeOverheadBytes);
  }
}

interface Chunk {
  readonly rows: readonly StoredKeys[];
  /** Rows of the statement in chunks before this one. */
  readonly rowsBefore: number;
  readonly bytes: number;
  readonly isFull: boolean;
}
