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
  row: Row = [];
  rowBytes = 0;
  readonly #run: SpilledRows;
  #reader: ByteReader | undefined;
  #nextBlock = 0;

  constructor(run: SpilledRows) {
    this.#run = run;
  }

  /** False at the end of a block. */
  next(): boolean {
    const reader = this.#reader;
    if (reader === undefined || reader.isAtEnd) return false;
    const { offset } = reader;
    this.row = readSpilledRow(reader);
    this.rowBytes = reader.offset - offset;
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
  for (const run of runs) {
    const cursor = new Cursor(run);
    if (await cursor.nextBlock()) cursors.push(cursor);
  }
  const tree = new Tournament(cursors, order);
  while (tree.first !== undefined) {
    const batch: Row[] = [];
    while (!tree.fill(batch)) tree.replaceFirst((await tree.first?.nextBlock()) === true);
    if (batch.length > 0) yield batch;
    const pause = pacer.pace();
    if (pause !== undefined) await pause;
  }
}

/**
 * A tree of losers (Knuth, TAOCP, section 5.4.1): a row takes one comparison for each level, where a heap takes two.
 *
 * Invariant: run `r` is the leaf `count + r`. Each node from 1 on has the run that lost the match between the winners below it.
 */
class Tournament {
  /** Undefined for a run that has ended. */
  readonly #cursors: (Cursor | undefined)[];
  /** By run, the `MergeOrder.numberOf` of its row. They decide most matches without a look at the rows. */
  readonly #numbers: Float64Array;
  readonly #losers: Int32Array;
  readonly #order: MergeOrder;
  #winner: number;
  #batchBytes = 0;

  /** Each cursor is at a row. Of two equal rows, that of the earlier one comes first. */
  constructor(cursors: readonly Cursor[], order: MergeOrder) {
    this.#order = order;
    this.#cursors = [...cursors];
    this.#numbers = Float64Array.from(cursors, ({ row }) => order.numberOf?.(row) ?? 0);
    this.#losers = new Int32Array(cursors.length);
    this.#winner = cursors.length === 0 ? 0 : this.#playOut(1);
  }

  get first(): Cursor | undefined {
    return this.#cursors[this.#winner];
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
    const numbers = this.#numbers;
    const losers = this.#losers;
    let winner = this.#winner;
    if (!hasRow) this.#cursors[winner] = undefined;
    const row = this.first?.row;
    numbers[winner] = row === undefined ? Infinity : (this.#order.numberOf?.(row) ?? 0);
    for (let node = (losers.length + winner) >> 1; node > 0; node >>= 1) {
      const other = losers[node] ?? 0;
      // Either outcome is as likely, so a branch would mostly be mispredicted.
      const swap = (winner ^ other) & -this.#beats(other, winner);
      losers[node] = other ^ swap;
      winner ^= swap;
    }
    this.#winner = winner;
  }

  /** Returns the winner below the node. */
  #playOut(node: number): number {
    const count = this.#losers.length;
    if (node >= count) return node - count;
    const [left, right] = [this.#playOut(2 * node), this.#playOut(2 * node + 1)];
    const isLeft = this.#beats(left, right) === 1;
    this.#losers[node] = isLeft ? right : left;
    return isLeft ? left : right;
  }

  /** 1 if the row of the one run comes before that of the other, else 0. */
  #beats(one: number, other: number): number {
    const number = this.#numbers[one] ?? 0;
    const otherNumber = this.#numbers[other] ?? 0;
    if (number !== otherNumber) return +(number < otherNumber);
    const left = this.#cursors[one];
    const right = this.#cursors[other];
    if (left === undefined || right === undefined) return +(left !== undefined);
    return +((this.#order.compare(left.row, right.row) || one - other) < 0);
  }
}
