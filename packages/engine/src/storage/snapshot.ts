import { assert } from "#base/assert.ts";
import { keyAfter } from "#base/bytes.ts";
import type { RangeId, Span } from "#base/ids.ts";
import type { Clock } from "#runtime/ports.ts";
import { SqlError } from "#base/errors.ts";
import { MalformedBytes } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import type { StorageFormat } from "#base/storage-format.ts";
import type { Integrity } from "./integrity.ts";
import { IntentEncoder } from "./intent.ts";
import { decodeIntentRun, intentOf } from "./intent-runs.ts";
import type { OrderedRange, OrderedReader } from "./ordered-store.ts";
import { readRangeRecords, rangeRecordSpan } from "./range-records.ts";
import {
  damagedKey,
  formatOfChunk,
  readChunk,
  snapshotTables,
  stagedChunkKey,
  startChunk,
  tableRange,
  withChecksum,
  type SnapshotTable,
} from "./snapshot-chunk.ts";
import {
  dropStagedChunks,
  putInstallation,
  runInstallation,
  type Installation,
} from "./snapshot-installation.ts";
import type { RangeStateWrite, Store } from "./store.ts";

export interface SnapshotOptions {
  readonly rangeId: RangeId;
  /** Or how to read it from the range's own records as they are in the snapshot. */
  readonly span: Span | ((records: ReadonlyMap<string, Uint8Array>) => Span);
  /** Default 256 KiB: two or three milliseconds of reading. */
  readonly chunkBytes?: number;
}

/** Flushes first, so that the snapshot is of the newest applied index. */
export async function openSnapshot(store: Store, options: SnapshotOptions): Promise<StoreSnapshot> {
  await store.flush();
  let snapshot: StoreSnapshot | undefined;
  // Between two flushes, so that none is half visible.
  await store.queue.run((backend) => {
    snapshot = new StoreSnapshot(store, backend.openView(), options);
    return Promise.resolve();
  });
  assert(snapshot !== undefined, "no view was opened");
  return snapshot;
}

/**
 * The state of a range at one applied index, cut into chunks for a replica that lags too far.
 *
 * - It is what is durable when it is opened: never below what the shared log was truncated to.
 * - Chunks are opaque to all but SnapshotWriter; each is about chunkBytes long, and that is all the
 *   memory it takes.
 * - While it is open the store reuses no pages that it sees, so the file grows with every write:
 *   read it to the end or close it within seconds to a few minutes.
 */
export class StoreSnapshot {
  readonly span: Span;
  readonly appliedIndex: number;
  /** All of the range's own records at that index. */
  readonly state: readonly RangeStateWrite[];
  /** Bytes of live keys and values: a lower bound of what the chunks will add up to. */
  readonly bytesExpected: number;
  readonly #clock: Clock;
  readonly #integrity: Integrity;
  readonly #view: OrderedReader & { close(): void };
  readonly #chunkBytes: number;
  /** What is left to read, for each table. */
  readonly #rest: { readonly table: SnapshotTable | "run"; range: OrderedRange }[];

  /** Closes the view when it is done. */
  constructor(
    { clock, integrity }: Pick<Store, "clock" | "integrity">,
    view: OrderedReader & { close(): void },
    options: SnapshotOptions,
  ) {
    this.#clock = clock;
    this.#integrity = integrity;
    this.#view = view;
    this.#chunkBytes = options.chunkBytes ?? 256 * 1024;
    const record = readRangeRecords(view, rangeRecordSpan(options.rangeId)).get(options.rangeId);
    const state = record?.state.all() ?? new Map<string, Uint8Array>();
    const { span } = options;
    this.span = typeof span === "function" ? span(state) : span;
    this.#rest = ([...snapshotTables, "run"] as const).map((table) => ({
      table,
      range: tableRange(table, this.span),
    }));
    this.appliedIndex = record?.appliedIndex ?? 0;
    assert(
      this.appliedIndex >= (record?.partialIndex ?? 0),
      "snapshot of a range that has not replayed its log",
    );
    this.state = [...state].map(([name, value]) => ({ name, value }));
    this.bytesExpected = record?.statistics.liveBytes ?? 0;
  }

  /** The next chunk; undefined when all were given. Rejects with XX001 at a damaged row: it is not to spread. */
  async next(): Promise<Uint8Array | undefined> {
    await this.#clock.yield();
    const part = this.#rest[0];
    if (part === undefined) return undefined;
    const table = part.table === "run" ? "lock" : part.table;
    const writer = startChunk(table, this.#chunkBytes, this.#integrity.format);
    const emptyBytes = writer.length;
    let lastKey: Uint8Array | undefined;
    this.#view.scan(part.table, part.range, (key, value) => {
      const damaged = damagedKey(table, key, value);
      if (damaged !== undefined) this.#integrity.refuse(damaged);
      if (part.table === "run") appendRun(writer, value);
      else writer.bytes(key).bytes(value);
      if (writer.length < this.#chunkBytes) return true;
      lastKey = Buffer.from(key);
      return false;
    });
    if (lastKey === undefined) this.#rest.shift();
    else part.range = { start: keyAfter(lastKey), end: part.range.end };
    // Most ranges have no runs.
    if (part.table === "run" && writer.length === emptyBytes) return undefined;
    return writer.view();
  }

  close(): void {
    this.#rest.length = 0;
    this.#view.close();
  }
}

/** A snapshot has each intent by itself, so that it says nothing of how its sender keeps them. */
function appendRun(writer: ByteWriter, row: Uint8Array): void {
  const run = decodeIntentRun(row);
  const encoder = new IntentEncoder();
  for (let index = 0; index < run.writes.count; index++) {
    const intent = intentOf(run, index);
    writer.bytes(intent.key).bytes(encoder.encode(intent));
  }
}

/**
 * Receives the chunks of a snapshot and replaces the span and the range's records with them.
 *
 *   open ── write chunk … ── install | abort
 *
 * - Chunks are collected in a staging table. `install` first records durably that they are complete. A crash
 *   before that leaves the old state; after a crash later, opening the store finishes the installation.
 * - `install` waits while the disk is full, since the old state may be partly gone. Other ranges are flushed meanwhile.
 * - Nothing may read from or apply to the range between `install` and its resolution.
 */
export class SnapshotWriter {
  readonly #store: Store;
  readonly #rangeId: RangeId;
  readonly #span: Span;
  #chunkCount = 0;
  #state: "open" | "finished" = "open";

  private constructor(store: Store, rangeId: RangeId, span: Span) {
    this.#store = store;
    this.#rangeId = rangeId;
    this.#span = span;
  }

  /**
   * One at a time for a store: it drops what earlier writers have left. Refuses with 53100 when the disk is too full for this
   * size.
   */
  static async open(
    store: Store,
    options: { readonly rangeId: RangeId; readonly span: Span; readonly bytesExpected: number },
  ): Promise<SnapshotWriter> {
    await store.stagingQueue.run(dropStagedChunks);
    // Staged once, put in place once.
    await store.ensureSpaceFor(options.bytesExpected * 2);
    return new SnapshotWriter(store, options.rangeId, options.span);
  }

  /** Installs a snapshot without rows. This frees space, so it needs none beforehand, and it may run beside a writer. */
  static clear(
    store: Store,
    { rangeId, span }: { readonly rangeId: RangeId; readonly span: Span },
    state: readonly RangeStateWrite[],
  ): Promise<void> {
    return new SnapshotWriter(store, rangeId, span).install(store.appliedIndex(rangeId) + 1, state);
  }

  /** Resolves when the chunk is staged. Throws MalformedBytes for what is no chunk, or is damaged. */
  async write(chunk: Uint8Array): Promise<void> {
    assert(this.#state === "open", "chunk for a snapshot that is finished");
    const { format } = this.#store.integrity;
    if (formatOfChunk(chunk) > format) {
      // The cluster was raised a moment ago. What an older release can read stays so until this node knows.
      throw new SqlError("insufficient_resources", "the store is not of the snapshot's format yet");
    }
    const staged = chunkAsStored(chunk, format);
    const key = stagedChunkKey(this.#rangeId, this.#chunkCount++);
    await this.#store.stagingQueue.run((backend) =>
      backend.write((batch) => batch.put("staging", key, staged)),
    );
  }

  /**
   * Durable when resolved; after it the range's shared log must be `reset` to the same index. Takes the
   * place of everything in `replaced`, which is wider when the range was larger here before.
   */
  async install(
    appliedIndex: number,
    state: readonly RangeStateWrite[],
    replaced: Span = this.#span,
  ): Promise<void> {
    assert(this.#state === "open", "install of a snapshot that is finished");
    this.#state = "finished";
    const installation: Installation = {
      rangeId: this.#rangeId,
      span: replaced,
      appliedIndex,
      state,
      chunkCount: this.#chunkCount,
    };
    this.#store.divideRunsAround(replaced);
    if (this.#chunkCount === 0) await this.#install(installation);
    // No later writer may drop its chunks meanwhile.
    else await this.#store.stagingQueue.run(() => this.#install(installation));
  }

  async #install(installation: Installation): Promise<void> {
    const store = this.#store;
    const { span: replaced } = installation;
    let isRecorded = false;
    await store.patiently(`the snapshot of range ${this.#rangeId}`, async () => {
      // Everything that the range still has in memory belongs to the old state.
      if (!isRecorded) await store.flush();
      await store.queue.run(async (backend) => {
        if (!isRecorded) {
          await backend.write((batch) => putInstallation(batch, installation));
          isRecorded = true;
          await store.forgetIntents(replaced);
        }
        const { record, maxTimestamp } = await runInstallation(backend, installation);
        await store.replaceRange(this.#rangeId, replaced, { record, maxTimestamp });
      });
    });
  }

  async abort(): Promise<void> {
    if (this.#state === "finished") return;
    this.#state = "finished";
    await this.#store.stagingQueue.run(dropStagedChunks);
  }
}

/** The rows of a chunk as they will lie in a store of this format. */
function chunkAsStored(chunk: Uint8Array, format: StorageFormat): Uint8Array {
  let lacksChecksums = false;
  readChunk(chunk, (table, key, value) => {
    if (damagedKey(table, key, value) !== undefined) {
      throw new MalformedBytes("a row of a snapshot does not match its checksum");
    }
    lacksChecksums ||= format > 1 && withChecksum(table, key, value) !== value;
  });
  if (!lacksChecksums) return chunk;
  let writer: ByteWriter | undefined;
  readChunk(chunk, (table, key, value) => {
    writer ??= startChunk(table, chunk.length, format);
    writer.bytes(key).bytes(withChecksum(table, key, value));
  });
  return writer?.view() ?? chunk;
}
