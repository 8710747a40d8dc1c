import type { Span } from "#base/ids.ts";
import { rowCountOf, type ScanChunk, type ScanOptions, type SpanPart } from "#kv/api.ts";
import { KeptBytes } from "./kept-bytes.ts";
import type { StatementRun } from "./statement-run.ts";

/** Ranges on other nodes that are read at a time. */
const rangesMax = 4;
/** Of the rows that have come from one of them and wait for their turn; one chunk more may be under way. */
const waitingBytesMax = 2 * 1024 * 1024;
/** A statement with less memory than this reads nothing ahead. */
const statementBytesMin = 16 * rangesMax * waitingBytesMax;
/** For each row beside its bytes. */
const entryBytes = 200;
/** With a replica here, a task pays while its outcome has no more than this for each row read, and this much besides. */
const rowBytesMax = 2;
const smallBytes = 16 * 1024;
/** Nor do tasks pay that read fewer rows than this on average, as in small ranges. That is judged after so many. */
const taskRowsMin = 256;
const tasksToJudge = 8;

/**
 * The chunks of a span in the order of their keys. Ranges of which this node has no replica, and those whose leaseholders do
 * the scan's task, are read ahead, several at a time, so that their nodes and this one work at once.
 *
 * It is for callers that take all chunks before the statement gives a row. So nothing is read that would not be anyway,
 * and no read is under way when the transaction goes on to something else.
 */
export async function* readAhead(
  run: StatementRun,
  span: Span,
  options: ScanOptions,
): AsyncGenerator<ScanChunk> {
  // The first read chooses the snapshot and verifies the catalog. Most spans end with it.
  const first = await run.scan(span, withoutTask(options));
  yield first;
  if (first.rest === undefined) return;
  const mayReadAhead = !run.pacer.place.isBackground && run.memory.bytesMax >= statementBytesMin;
  const parts = mayReadAhead
    ? await run.transaction.divide(first.rest)
    : [{ span: first.rest, isFar: false, isLedElsewhere: false }];
  const memory = new KeptBytes(run);
  const sizes = new TaskSizes();
  const inParts = { whole: span, ...options };
  const readers = parts.map(
    (part) => new PartReader(part, options, new LongScan(run, inParts, sizes), memory),
  );
  const ahead = readers.filter(({ isAhead }) => isAhead);
  let aheadDone = 0;
  try {
    for (const reader of readers) {
      for (const next of ahead.slice(aheadDone, aheadDone + rangesMax)) next.fill();
      for (let chunk = await reader.take(); chunk !== undefined; chunk = await reader.take()) {
        yield chunk;
      }
      if (reader.isAhead) aheadDone++;
    }
  } finally {
    await Promise.all(ahead.slice(aheadDone, aheadDone + rangesMax).map((reader) => reader.stop()));
    memory.release();
  }
}

/** Reads one part, with one request at a time: each says where the next begins. */
class PartReader {
  readonly isAhead: boolean;
  readonly #chunks: LongScan;
  readonly #memory: KeptBytes;
  #rest: Span | undefined;
  readonly #waiting: { readonly chunk: ScanChunk; readonly bytes: number }[] = [];
  #waitingBytes = 0;
  /** Never rejects. */
  #reading: Promise<void> | undefined;
  #failure: { readonly error: unknown } | undefined;
  #isStopped = false;

  constructor(part: SpanPart, options: ScanOptions, chunks: LongScan, memory: KeptBytes) {
    this.isAhead = part.isFar || (part.isLedElsewhere && options.task?.(false) !== undefined);
    this.#rest = part.span;
    this.#chunks = chunks;
    this.#memory = memory;
  }

  /** Goes on reading until enough is waiting. */
  fill(): void {
    const rest = this.#rest;
    if (rest === undefined || this.#reading !== undefined || this.#isStopped) return;
    if (this.#failure !== undefined || this.#waitingBytes >= waitingBytesMax) return;
    this.#reading = this.#read(rest).then(() => {
      this.#reading = undefined;
      this.fill();
    });
  }

  /** Undefined after the last chunk. */
  async take(): Promise<ScanChunk | undefined> {
    if (!this.isAhead) {
      const chunk = this.#rest && (await this.#chunks.read(this.#rest));
      this.#rest = chunk?.rest;
      return chunk;
    }
    if (this.#waiting.length === 0) await this.#reading;
    if (this.#failure !== undefined) throw this.#failure.error;
    const { chunk, bytes = 0 } = this.#waiting.shift() ?? {};
    this.#waitingBytes -= bytes;
    this.#memory.shrink(bytes);
    this.fill();
    return chunk;
  }

  /** Resolves when no read is under way. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#reading;
  }

  async #read(rest: Span): Promise<void> {
    try {
      const chunk = await this.#chunks.read(rest);
      let bytes = entryBytes * (1 + (chunk.block === undefined ? 0 : rowCountOf(chunk)));
      bytes += chunk.outcome?.bytes.length ?? 0;
      for (const { key, value } of chunk.rows) bytes += entryBytes + key.length + value.length;
      this.#rest = chunk.rest;
      this.#waiting.push({ chunk, bytes });
      this.#waitingBytes += bytes;
      this.#memory.grow(bytes);
    } catch (error) {
      this.#failure = { error };
    }
  }
}

/** The same chunks, each read when it is asked for. */
export async function* readInTurn(
  run: StatementRun,
  span: Span,
  options: ScanOptions,
): AsyncGenerator<ScanChunk> {
  let chunk = await run.scan(span, withoutTask(options));
  yield chunk;
  if (chunk.rest === undefined) return;
  const chunks = new LongScan(run, options, new TaskSizes());
  while (chunk.rest !== undefined) {
    chunk = await chunks.read(chunk.rest);
    yield chunk;
  }
}

/** How many rows the tasks of one scan have read. */
class TaskSizes {
  #taskCount = 0;
  #rowCount = 0;

  get areSmall(): boolean {
    return this.#taskCount >= tasksToJudge && this.#rowCount < this.#taskCount * taskRowsMin;
  }

  add(rowCount: number): void {
    this.#taskCount++;
    this.#rowCount += rowCount;
  }
}

/** Reads the chunks behind a scan's first one. It stops sending the task once that was declined, or has not paid. */
class LongScan {
  readonly #run: StatementRun;
  readonly #sizes: TaskSizes;
  #options: ScanOptions;
  /** Of the present chunk. */
  #sent: { readonly isFar: boolean } | undefined;

  constructor(run: StatementRun, options: ScanOptions, sizes: TaskSizes) {
    const task = (isFar: boolean): Uint8Array | undefined => {
      const bytes = isFar || !sizes.areSmall ? options.task?.(isFar) : undefined;
      this.#sent = bytes && { isFar };
      return bytes;
    };
    this.#run = run;
    this.#sizes = sizes;
    this.#options = { ...options, isLong: true, task };
  }

  async read(rest: Span): Promise<ScanChunk> {
    const chunk = await this.#run.scan(rest, this.#options);
    const { outcome } = chunk;
    const sent = this.#sent;
    this.#sent = undefined;
    if (sent === undefined) return chunk;
    if (outcome !== undefined) this.#sizes.add(outcome.rowCount);
    const hasPaid =
      outcome !== undefined &&
      (sent.isFar || outcome.bytes.length <= smallBytes + outcome.rowCount * rowBytesMax);
    if (!hasPaid) this.#options = { ...this.#options, task: undefined };
    return chunk;
  }
}

function withoutTask(options: ScanOptions): ScanOptions {
  return options.task === undefined ? options : { ...options, task: undefined };
}
