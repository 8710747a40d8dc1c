import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { isSqlError } from "#base/errors.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { KvClient } from "#kv/api.ts";
import { chunkLengthBesideOthers, restMsAfterChunk } from "#kv/giving-way.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Row } from "#sql/types/datum.ts";
import { Chunk, type ChunkTarget } from "./chunk.ts";
import { ChunkSize } from "./chunk-size.ts";
import { EarlyRows } from "./early-rows.ts";
import type { TableChanges } from "./foreign-keys/key-changes.ts";
import { HeldEntries, type HeldPart } from "./held-entries.ts";
import type { IngestJob } from "./ingest-jobs.ts";
import type { StoredRow } from "./row-codec.ts";
import type { StatementRun } from "./statement-run.ts";
import type { StoredKeys, TableWriter } from "./table-writer.ts";
import { TakenKey } from "./taken-key.ts";
import { rowTicks } from "./ticks.ts";

/** Chunks that wait for their ranges while the next one is made up. */
const chunksUnderWayMax = 4;
/**
 * So many of the largest chunks, or requests, still go into one plain commit, because intents cost several
 * times as much.
 */
const keptChunks = 8;
const keptRequests = 2;

export interface BulkInsertOptions {
  readonly clock: Clock;
  readonly kv: Pick<KvClient, "writeTravelMs">;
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
  #givesWay = false;
  /** Rows from before the first chunk, in their order. They are among the statement's writes, too. */
  #kept = new EarlyRows();
  #stream: Stream | undefined;

  constructor(options: BulkInsertOptions) {
    this.#options = options;
    this.#size = new ChunkSize(options.knobs);
  }

  /**
   * Rows leave in chunks: the statement cannot be run again in its transaction, and new rows are no longer among its
   * writes.
   */
  get isStreaming(): boolean {
    return this.#stream !== undefined;
  }

  /** Rows that may be written before room is to be made again; at least 1. */
  get room(): number {
    return Math.max(1, this.#chunkRows - (this.#waitingRows % this.#chunkRows));
  }

  /** Room is to be made before the next row. */
  get hasFullChunk(): boolean {
    if (this.#waitingRows >= this.#chunkRows) return true;
    const bytes = this.#stream?.chunk.bytes;
    return bytes === undefined ? this.#isHeavy : bytes >= this.#options.knobs.bulkBatchBytesMax;
  }

  /** Call it before writing more rows. Returns undefined if there is no need to wait. */
  makeRoom(run: StatementRun, writer: TableWriter): Promise<void> | undefined {
    if (this.#failures.length > 0) return this.#fail();
    if (!this.hasFullChunk) return undefined;
    if (this.#job === undefined) {
      this.#job = this.#options.begin(writer.table.name);
      this.#job.made(this.#kept.count, this.#kept.bytes);
    }
    const isBusy = this.#options.isBusy();
    const rowsMax = keptChunks * this.#options.knobs.bulkChunkRowsMax;
    const mayKeep = !this.#isHeavy && this.#kept.count < rowsMax && !run.writes.isFull;
    if (this.#stream === undefined && mayKeep) return undefined;
    this.#givesWay = isBusy;
    return this.#stream === undefined ? this.#beginStream(run, writer) : this.#send(this.#stream);
  }

  /** Until it is streaming: these rows are among the statement's writes. */
  added(rows: readonly StoredKeys[]): void {
    assert(this.#stream === undefined, "rows are kept after the first chunk");
    const bytes = this.#kept.add(rows);
    this.#job?.made(rows.length, bytes);
  }

  /** The same for one that `TableWriter.isPlain`, in lent bytes. `bytes`: of all its keys and values. */
  addedPlain(row: StoredRow, bytes: number): void {
    assert(this.#stream === undefined, "rows are kept after the first chunk");
    this.#kept.addPlain(row, bytes);
    this.#job?.made(1, bytes);
  }

  /**
   * While it is streaming: gives a row that is complete and checked to the present chunk. Returns a promise only for a long row, or
   * when it is the turn of others.
   */
  stream(row: Row, changes?: TableChanges): Eventual<void> {
    assert(this.#stream !== undefined, "a row is streamed before the first chunk");
    const { run, writer, chunk } = this.#stream;
    const bytesBefore = chunk.bytes;
    // The checks of foreign keys keep the keys of rows.
    if (changes === undefined && writer.isPlain(row, run)) {
      chunk.addPlain(row);
      return this.#streamed(run, chunk.bytes - bytesBefore);
    }
    return andThen(writer.encode(row, run), (encoded) => {
      changes?.inserted(encoded, true);
      chunk.add(encoded);
      return this.#streamed(run, chunk.bytes - bytesBefore);
    });
  }

  #streamed(run: StatementRun, bytes: number): Promise<void> | undefined {
    run.memory.grow(bytes);
    this.#job?.made(1, bytes);
    return run.pacer.paceAfter(rowTicks + (bytes >> 4));
  }

  /** Call it after the last row. Resolves when the ranges have everything that the commit does not carry. */
  async finish(run: StatementRun, writer: TableWriter): Promise<void> {
    // One row cannot be divided, and as the anchor of its transaction it would travel with each renewal.
    if (this.#isHeavy && this.#kept.count > 1) await this.makeRoom(run, writer);
    const stream = this.#stream;
    if (stream === undefined) return;
    if (stream.chunk.rowCount > 0) await this.#send(stream);
    await this.#sendHeld(stream);
    await this.#allLaid();
  }

  /** Call it at the end, also after an error. */
  async close(): Promise<void> {
    await this.#stream?.held.close();
  }

  get #chunkRows(): number {
    if (!this.#givesWay) return this.#size.rows;
    const rows = Math.max(chunkLengthBesideOthers, this.#options.knobs.bulkChunkRowsMin);
    return Math.min(rows, this.#size.rows);
  }

  /** Rows that are in no chunk that has left. */
  get #waitingRows(): number {
    return this.#stream?.chunk.rowCount ?? this.#kept.count;
  }

  get #isHeavy(): boolean {
    return this.#kept.bytes >= keptRequests * this.#options.knobs.bulkBatchBytesMax;
  }

  /** Moves the kept rows into chunks. */
  async #beginStream(run: StatementRun, writer: TableWriter): Promise<void> {
    const target = { run, writer, held: new HeldEntries(run, writer) };
    const stream = { ...target, chunk: new Chunk(target) };
    const kept = this.#kept;
    this.#stream = stream;
    this.#kept = new EarlyRows();
    run.writes.clear();
    for (const row of kept.rows()) {
      const { chunk } = stream;
      const bytesBefore = chunk.bytes;
      if ("primary" in row) chunk.add(row);
      else chunk.addPlain(writer.decode(row));
      run.memory.grow(chunk.bytes - bytesBefore);
      const pause = this.hasFullChunk ? this.#send(stream) : run.pacer.paceAfter(rowTicks);
      if (pause !== undefined) await pause;
    }
  }

  /** Begins to lay the present chunk. */
  async #send(stream: Stream): Promise<void> {
    const { run, held, chunk } = stream;
    stream.chunk = new Chunk(stream, chunk);
    await this.#start(run, () => this.#lay(run, chunk));
    if (held.isFull && !(await held.spill())) await this.#sendHeld(stream);
  }

  async #sendHeld({ run, held }: Stream): Promise<void> {
    const limits = () => {
      this.#givesWay = this.#options.isBusy();
      return { count: this.#chunkRows, bytes: this.#options.knobs.bulkBatchBytesMax };
    };
    for (const parts of held.indexes(limits)) {
      // A duplicate in the index before may have equal entries in this one, and a request has each key once.
      await this.#allLaid();
      for await (const part of parts) await this.#start(run, () => this.#layHeld(run, part));
    }
    await held.close();
  }

  async #lay(run: StatementRun, chunk: Chunk): Promise<void> {
    const { clock, kv } = this.#options;
    const { rowCount, bytes } = chunk;
    const isFull = rowCount >= this.#size.rows;
    const startMs = clock.monotonicMs();
    const keyCount = await chunk.lay();
    // How long a small one takes says nothing about large ones.
    if (isFull && 2 * keyCount >= rowCount)
      this.#size.observed(clock.monotonicMs() - startMs, kv.writeTravelMs);
    this.#job?.laid(rowCount, bytes);
    run.memory.shrink(bytes);
  }

  async #layHeld(run: StatementRun, { writes, violation }: HeldPart): Promise<void> {
    const { clock, kv } = this.#options;
    const isFull = writes.length >= this.#size.rows;
    const startMs = clock.monotonicMs();
    const written = await run.transaction.writeAhead([writes]);
    if (written.kind === "keyExists") throw violation(written.key);
    if (isFull) this.#size.observed(clock.monotonicMs() - startMs, kv.writeTravelMs);
  }

  async #allLaid(): Promise<void> {
    await Promise.all(this.#underWay);
    if (this.#failures.length > 0) await this.#fail();
  }

  /** A refused chunk stops the others with 40001, and they may be quicker to say so. */
  async #fail(): Promise<never> {
    const isReason = (error: unknown) =>
      !isSqlError(error) || error.condition !== "serialization_failure";
    if (!this.#failures.some(isReason)) await Promise.all(this.#underWay);
    const reason = this.#failures.find(isReason) ?? this.#failures[0];
    const stream = this.#stream;
    if (!(reason instanceof TakenKey) || stream === undefined) throw reason;
    throw await stream.writer.violationAt(reason, stream.run);
  }

  /** Waits until one more chunk may be under way, and begins to lay it. */
  async #start(run: StatementRun, lay: () => Promise<void>): Promise<void> {
    while (this.#underWay.size >= chunksUnderWayMax) await Promise.race(this.#underWay);
    if (this.#failures.length > 0) await this.#fail();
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
    await clock.sleep(restMsAfterChunk(clock.monotonicMs() - startMs));
  }
}

interface Stream extends ChunkTarget {
  /** The one that takes the next rows. */
  chunk: Chunk;
}
