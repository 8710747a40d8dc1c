import { SqlError } from "#base/errors.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { HeapWatch } from "#runtime/heap-watch.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { Interval, Jsonb, SqlArray, SqlRange, SqlRecord } from "#sql/types/datum.ts";
import { coefficientBytes, Numeric } from "#sql/types/numeric.ts";
import { undecodedBytesOf } from "#sql/types/stored-array.ts";
import { StoredJsonb } from "#sql/types/stored-jsonb.ts";
import { getType } from "#sql/types/type.ts";

/**
 * When a process's heap is full, it ends with all its sessions. These fractions of it say who gives way first. What sessions keep may stay
 * for days, so it has to leave room for statements. Short statements come last, since an operator needs them to find the cause.
 */
const heapLimits = {
  caches: 0.4,
  sessions: 0.5,
  spilling: 0.6,
  longMessages: 0.7,
  largeStatements: 0.75,
  shortStatements: 0.85,
} as const;

/** A session may always have so many prepared statements, cursors or savepoints. */
const alwaysKeptMax = 16;

const largerHeap = "start the node with a larger heap (NODE_OPTIONS=--max-old-space-size=…)";

/** From this share of a limit on, operators that can go on without their rows put them on disk. */
const roomyFraction = 0.75;
/** Of a statement's limit. Less is not worth a file. */
const spilledFractionMin = 1 / 16;

export interface MemoryWatches {
  /** Absent: nothing in the heap is garbage. */
  readonly heapWatch?: HeapWatch | undefined;
  /** Absent: there is always room for buffers. */
  readonly bufferWatch?: HeapWatch | undefined;
  /** Absent: the machine has room for both. */
  readonly ownMemoryWatch?: HeapWatch | undefined;
}

/** What the log, unflushed writes, caches and messages may have in buffers, with room to spare. */
const otherBufferBytes = 1024 * 1024 * 1024;

/** The room for buffers: a node that keeps to its limits uses about half of it. */
export function bufferBytesMax(
  knobs: Pick<KnobValues, "statementMemoryBytesMax" | "columnBytesMax">,
): number {
  return 2 * (knobs.statementMemoryBytesMax + knobs.columnBytesMax) + otherBufferBytes;
}

/**
 * Approximate memory of all statements of a node, with their common limit. If the process may use less than
 * that, or if the estimates are wrong, the heap itself is the limit.
 */
export class NodeMemory {
  readonly #knobs: Pick<KnobValues, "statementMemoryBytesMax">;
  readonly #heapFraction: () => number;
  readonly #heap: Pick<HeapWatch, "isFullerThan" | "hasJustExceeded">;
  readonly #buffers: Pick<HeapWatch, "isFullerThan"> | undefined;
  readonly #own: HeapWatch | undefined;
  #bytes = 0;
  /** Statements that got 53200. */
  refusals = 0;

  constructor(
    knobs: Pick<KnobValues, "statementMemoryBytesMax">,
    heapFraction: () => number,
    { heapWatch, bufferWatch, ownMemoryWatch }: MemoryWatches = {},
  ) {
    this.#buffers = bufferWatch;
    this.#own = ownMemoryWatch;
    this.#knobs = knobs;
    this.#heapFraction = heapFraction;
    this.#heap = heapWatch ?? {
      isFullerThan: (limit) => heapFraction() > limit,
      hasJustExceeded: () => false,
    };
  }

  get bytes(): number {
    return this.#bytes;
  }

  get bytesMax(): number {
    return this.#knobs.statementMemoryBytesMax;
  }

  get isTight(): boolean {
    return (
      this.#bytes > this.bytesMax * roomyFraction ||
      this.#heapFraction() > heapLimits.spilling ||
      (this.#own?.fraction ?? 0) > heapLimits.spilling
    );
  }

  /** 53200 when there is not so much left. */
  take(bytes: number): void {
    if (this.#bytes + bytes > this.bytesMax) {
      this.refuse(
        `All statements of this node together may hold ${this.bytesMax} bytes, and ${this.#bytes} are taken.`,
        "Try again when others have ended, or raise HOLO_FUSION_STATEMENT_MEMORY_BYTES_MAX.",
      );
    }
    this.requireHeapFor("largeStatements");
    this.#bytes += bytes;
  }

  /** 53200 when the heap, the room for buffers or the machine is too full for these. It catches what no estimate has counted. */
  requireHeapFor(work: "largeStatements" | "shortStatements"): void {
    if (this.#buffers?.isFullerThan(heapLimits[work]) === true) {
      this.refuse(
        "The node's process has nearly as many bytes in buffers as it may.",
        "Try again when others have ended, or raise HOLO_FUSION_STATEMENT_MEMORY_BYTES_MAX if the machine has the memory.",
      );
    }
    if (this.#own?.isFullerThan(heapLimits[work]) === true) {
      this.refuse(
        "The node's process has nearly all the memory of its machine or container.",
        "Try again when others have ended, or give the node more memory.",
      );
    }
    if (!this.#heap.isFullerThan(heapLimits[work])) return;
    this.refuse(
      "The memory of the node's process is nearly used up.",
      `Try again when others have ended, or ${largerHeap}.`,
    );
  }

  /** Whether a long message of a client may arrive. The statements that are here already come first, since they give memory back. */
  takesMessage(): boolean {
    const limit = heapLimits.longMessages;
    const isFull = [this.#buffers, this.#own, this.#heap].some(
      (watch) => watch?.isFullerThan(limit) === true,
    );
    if (isFull) this.refusals++;
    return !isFull;
  }

  /** True once whenever a collection has found the heap too full for caches. */
  takeCallToShed(): boolean {
    return this.#heap.hasJustExceeded(heapLimits.caches);
  }

  /** For a session that has `count` of these things, and is about to keep another. */
  requireHeapToKeep(things: string, count: number): void {
    if (count < alwaysKeptMax || !this.#heap.isFullerThan(heapLimits.sessions)) return;
    this.refuse(
      `This session has ${count} ${things}, and half of the memory of the node's process is in use.`,
      `Release those that are no longer needed, or ${largerHeap}.`,
    );
  }

  refuse(detail: string, hint: string): never {
    this.refusals++;
    throw new SqlError("out_of_memory", "out of memory", { detail, hint });
  }

  /** Counts memory that is already in use, without checking the limit. */
  note(bytes: number): void {
    this.#bytes += bytes;
  }

  give(bytes: number): void {
    this.#bytes -= bytes;
  }
}

/** One transaction's share of the node's memory: its running statements and its writes. */
export class TransactionMemory {
  readonly node: NodeMemory;
  #bytes = 0;
  #writeBytes = 0;
  #isClosed = false;

  constructor(node: NodeMemory) {
    this.node = node;
  }

  get bytes(): number {
    return this.#bytes;
  }

  take(bytes: number): void {
    this.node.take(bytes);
    this.#bytes += bytes;
  }

  give(bytes: number): void {
    if (this.#isClosed) return;
    this.node.give(bytes);
    this.#bytes -= bytes;
  }

  /** The writes that wait for the commit. */
  keepWrites(bytes: number): void {
    this.node.note(bytes - this.#writeBytes);
    this.#bytes += bytes - this.#writeBytes;
    this.#writeBytes = bytes;
  }

  /** Everything goes back, also what a statement that was cut off had not given back. */
  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.node.give(this.#bytes);
  }
}

/** Statements take the node's memory in pieces of this size; small ones take none. */
const pieceBytes = 64 * 1024;

/** Approximate memory of a statement, with its limit. Beyond it, the statement gets 53200. */
export class MemoryAccount {
  readonly #knobs: Pick<KnobValues, "queryMemoryBytesMax">;
  readonly #transaction: TransactionMemory;
  #bytes = 0;
  #peakBytes = 0;
  /** Taken from the transaction, in whole pieces: bytes < #takenBytes + pieceBytes. */
  #takenBytes = 0;

  constructor(knobs: Pick<KnobValues, "queryMemoryBytesMax">, transaction: TransactionMemory) {
    this.#knobs = knobs;
    this.#transaction = transaction;
  }

  get bytes(): number {
    return this.#bytes;
  }

  get bytesMax(): number {
    return this.#knobs.queryMemoryBytesMax;
  }

  grow(bytes: number): void {
    this.#bytes += bytes;
    if (this.#bytes >= this.#takenBytes + pieceBytes) this.#take();
    if (this.#bytes <= this.#peakBytes) return;
    const { queryMemoryBytesMax } = this.#knobs;
    if (this.#bytes > queryMemoryBytesMax) {
      this.#transaction.node.refuse(
        `The statement needs more than its limit of ${queryMemoryBytesMax} bytes.`,
        "Read fewer rows at a time, or raise HOLO_FUSION_QUERY_MEMORY_BYTES_MAX.",
      );
    }
    // What was refused is to be refused again.
    this.#peakBytes = this.#bytes;
  }

  /**
   * Whether an operator that keeps so much should put it on disk, for the sake of others in the statement or the node.
   * Little is not worth a file, unless as little is left: so each of several operators leaves something to the next.
   * `share`: of the statement's limit, from which on it should.
   */
  shouldSpill(keptBytes: number, share = roomyFraction): boolean {
    const { queryMemoryBytesMax } = this.#knobs;
    return (
      keptBytes >
        Math.min(
          queryMemoryBytesMax * spilledFractionMin,
          (queryMemoryBytesMax - this.#bytes) / 4,
        ) &&
      (this.#bytes > queryMemoryBytesMax * share || this.#transaction.node.isTight)
    );
  }

  shrink(bytes: number): void {
    this.#bytes -= bytes;
    const spare = this.#takenBytes - this.#wholePieces();
    // Return memory in larger pieces: a finished sort frees it row by row.
    if (spare >= 16 * pieceBytes) this.#give(spare);
  }

  /** The statement is over. */
  close(): void {
    this.#bytes = 0;
    this.#give(this.#takenBytes);
  }

  #take(): void {
    const more = this.#wholePieces() - this.#takenBytes;
    this.#transaction.take(more);
    this.#takenBytes += more;
  }

  #give(bytes: number): void {
    if (bytes === 0) return;
    this.#takenBytes -= bytes;
    this.#transaction.give(bytes);
  }

  #wholePieces(): number {
    return Math.max(0, Math.floor(this.#bytes / pieceBytes)) * pieceBytes;
  }
}

const rowOverheadBytes = 48;
const datumOverheadBytes = 16;

/** An estimate of what a kept row costs: heap objects are counted, shared strings are not told apart. */
export function rowBytes(row: Row): number {
  let bytes = rowOverheadBytes;
  for (let slot = 0; slot < row.length; slot++) bytes += datumBytes(row[slot] ?? null);
  return bytes;
}

/**
 * What a row takes behind one that is kept already. That is less than `rowBytes` where both have the very same long value, as the rows
 * for the items of an array have that array.
 */
export function bytesBehind(row: Row, before: Row | undefined): number {
  let bytes = rowBytes(row);
  if (bytes < notedBytesMin) return bytes;
  for (const [slot, datum] of row.entries()) bytes -= bytesIfShared(datum, before?.[slot]);
  return bytes;
}

/** Equal texts cannot be told from the same one. */
export function bytesIfShared(datum: Datum, before: Datum | undefined): number {
  const bytes = typeof datum === "object" && datum === before ? datumBytes(datum) : 0;
  return bytes < notedBytesMin ? 0 : bytes;
}

export function datumBytes(datum: Datum): number {
  if (typeof datum === "string") return datumOverheadBytes + datum.length;
  if (typeof datum === "bigint") return 24;
  if (typeof datum !== "object" || datum === null) return 8;
  if (datum instanceof Uint8Array) return 96 + datum.length;
  if (datum instanceof Numeric) return 64 + coefficientBytes(datum);
  if (datum instanceof Interval) return 64;
  if (datum instanceof SqlArray) return measuredOnce(datum, arrayBytes);
  if (datum instanceof SqlRecord) {
    return datum.fields.reduce<number>((sum, field) => sum + datumBytes(field), 64);
  }
  if (datum instanceof SqlRange) return 48 + datumBytes(datum.lower) + datumBytes(datum.upper);
  // About what it takes when it is decoded, as it may be at any time.
  if (datum instanceof StoredJsonb) return 96 + datum.bytes.length + 72 * datum.partCount;
  return datum instanceof Jsonb ? measuredOnce(datum, documentBytes) : 64;
}

/** A join repeats one large value in all its rows, as in `items[i]` for each `i`. */
const measured = new WeakMap<SqlArray | Jsonb, number>();
const notedBytesMin = 4_096;

function measuredOnce<Value extends SqlArray | Jsonb>(
  value: Value,
  measure: (value: Value) => number,
): number {
  const known = measured.get(value);
  if (known !== undefined) return known;
  const bytes = measure(value);
  if (bytes >= notedBytesMin) measured.set(value, bytes);
  return bytes;
}

function arrayBytes(array: SqlArray): number {
  const stored = undecodedBytesOf(array);
  if (stored === undefined)
    return array.items.reduce<number>((sum, item) => sum + datumBytes(item), 170);
  // About what it takes when it is decoded, as it may be at any time.
  const { byValue, category, length } = getType(array.elementTypeOid);
  if (byValue) return 170 + (length < 8 ? 8 : 24) * array.itemCount;
  return 170 + stored.length + (category === "S" ? datumOverheadBytes : 64) * array.itemCount;
}

function documentBytes({ value }: Jsonb): number {
  return jsonBytes(value);
}

function jsonBytes(value: Jsonb["value"]): number {
  if (value === null || typeof value === "boolean") return 8;
  if (typeof value === "string") return datumOverheadBytes + value.length;
  if (value instanceof Numeric) return 64 + coefficientBytes(value);
  if (value instanceof Map) {
    let bytes = 64;
    for (const [key, item] of value) bytes += 48 + key.length + jsonBytes(item);
    return bytes;
  }
  let bytes = 32;
  for (const item of value as readonly Jsonb["value"][]) bytes += jsonBytes(item);
  return bytes;
}
