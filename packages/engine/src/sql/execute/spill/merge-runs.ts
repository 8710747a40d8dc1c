import type { ByteReader } from "#base/byte-reader.ts";
import type { Row } from "#sql/types/datum.ts";
import { batchRowsMax, type Batch } from "#sql/execute/operator.ts";
import type { Pacer } from "#sql/execute/pacer.ts";
import type { SlotOrder } from "#sql/execute/row-order.ts";
import { readSpilledRow } from "#sql/types/spilled-datum.ts";
import type { SpilledRows } from "./spilled-rows.ts";

export interface MergeOrder extends Pick<SlotOrder, "compare"> {
  /** Of `OrderNumbers` that have learnt all the rows. */
  readonly numberOf: ((row: Row) => number) | undefined;
}

/** Of the rows of one batch as they are stored, so that a batch of long rows has few. */
const batchBytesMax = 256 * 1024;

/** A place in a sorted run. Only its first row is decoded, so a merge needs no more than a block for each run. */
class Cursor {
  /** Of two equal rows, the one from the earlier run comes first. */
  readonly place: number;
  row: Row = [];
  /** The row's `MergeOrder.numberOf`. */
  number = 0.5;
  rowBytes = 0;
  readonly #run: SpilledRows;
  readonly #numberOf: MergeOrder["numberOf"];
  #reader: ByteReader | undefined;
  #nextBlock = 0;

  constructor(run: SpilledRows, place: number, order: MergeOrder) {
    this.#run = run;
    this.place = place;
    this.#numberOf = order.numberOf;
  }

  /** False at the end of a block. */
  next(): boolean {
    const reader = this.#reader;
    if (reader === undefined || reader.isAtEnd) return false;
    const { offset } = reader;
    this.row = readSpilledRow(reader);
    this.rowBytes = reader.offset - offset;
    this.number = this.#numberOf?.(this.row) ?? 0;
    return true;
  }

  /** False at the end of the run. */
  async nextBlock(): Promise<boolean> {
    this.#reader = await this.#run.readBlock(this.#nextBlock++);
    return this.next();
  }
}

/** The rows of sorted runs, in one order. */
export async function* mergeRuns(
  runs: readonly SpilledRows[],
  order: MergeOrder,
  pacer: Pick<Pacer, "pace">,
): AsyncGenerator<Batch> {
  const cursors: Cursor[] = [];
  for (const [place, run] of runs.entries()) {
    const cursor = new Cursor(run, place, order);
    if (await cursor.nextBlock()) cursors.push(cursor);
  }
  const heap = new CursorHeap(cursors, order);
  while (heap.first !== undefined) {
    const batch: Row[] = [];
    while (!heap.fill(batch)) heap.replaceFirst((await heap.first?.nextBlock()) === true);
    if (batch.length > 0) yield batch;
    const pause = pacer.pace();
    if (pause !== undefined) await pause;
  }
}

/** A binary heap of runs by their next rows. */
class CursorHeap {
  readonly #cursors: Cursor[];
  readonly #compare: MergeOrder["compare"];
  #batchBytes = 0;

  constructor(cursors: readonly Cursor[], { compare }: MergeOrder) {
    this.#compare = compare;
    this.#cursors = cursors.toSorted((left, right) => (this.#isBefore(left, right) ? -1 : 1));
  }

  get first(): Cursor | undefined {
    return this.#cursors[0];
  }

  /** True: the batch is full, or there are no more rows. False: the first run has to read its next block. */
  fill(batch: Row[]): boolean {
    if (batch.length === 0) this.#batchBytes = 0;
    for (;;) {
      const { first } = this;
      const isFull = batch.length >= batchRowsMax || this.#batchBytes >= batchBytesMax;
      if (first === undefined || isFull) return true;
      batch.push(first.row);
      this.#batchBytes += first.rowBytes;
      if (!first.next()) return false;
      this.replaceFirst(true);
    }
  }

  /** The first has moved on to its next row, or has no more. */
  replaceFirst(hasRow: boolean): void {
    const cursors = this.#cursors;
    const sunk = hasRow ? cursors[0] : cursors.pop();
    if (sunk === undefined || cursors.length === 0) return;
    let at = 0;
    for (let child = 1; child < cursors.length; child = 2 * at + 1) {
      let smaller = cursors[child] ?? sunk;
      if (child + 1 < cursors.length && this.#isBefore(cursors[child + 1] ?? sunk, smaller)) {
        smaller = cursors[++child] ?? sunk;
      }
      if (!this.#isBefore(smaller, sunk)) break;
      cursors[at] = smaller;
      at = child;
    }
    cursors[at] = sunk;
  }

  #isBefore(left: Cursor, right: Cursor): boolean {
    if (left.number !== right.number) return left.number < right.number;
    const order = this.#compare(left.row, right.row);
    return order === 0 ? left.place < right.place : order < 0;
  }
}
