import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { withLongKeys } from "./long-keys.ts";
import { rowBytes } from "./memory-account.ts";
import { evaluateOne } from "./operator.ts";
import type { Batch, Compiled, Operator, ShortRun } from "./operator.ts";
import { slotOrder, type SlotKey, type SlotOrder } from "./row-order.ts";
import { RowSorter } from "./row-sorter.ts";
import { inBatches, isAtHand, shortRun } from "./short-run.ts";
import { longRowBytes } from "./ticks.ts";

/** Beyond this many rows a limit is not worth keeping the heap small for. */
export const topRowsMax = 100_000;

export interface Sorting {
  readonly keys: readonly SlotKey[];
  /** The input comes in the order of so many of the first keys. */
  readonly presortedCount?: number | undefined;
  /** Only so many first rows are wanted. */
  readonly limit?: Compiled | undefined;
  /** Only so many of a row's columns are passed on; those behind them are keys. */
  readonly width?: number | undefined;
}

/** Sorts its input, stably: all of it, or where it comes in the order of the first keys, a batch or so at a time. */
export class SortOperator implements Operator {
  readonly #input: Operator;
  readonly #width: number | undefined;
  readonly #limit: Compiled | undefined;
  readonly #order: SlotOrder;
  /** The order that the input has. */
  readonly #presorted: SlotOrder | undefined;

  constructor(input: Operator, { keys, presortedCount = 0, limit, width }: Sorting) {
    const columns = keys.map(({ slot, typeOid }) => ({ slot, typeOid, use: "order" as const }));
    this.#input = withLongKeys(input, columns);
    this.#width = width;
    this.#limit = limit;
    this.#order = slotOrder(keys);
    this.#presorted = presortedCount === 0 ? undefined : slotOrder(keys.slice(0, presortedCount));
  }

  run(frame: Frame): AsyncGenerator<Batch> {
    return this.#over(this.#input.run(frame), frame);
  }

  runShort(frame: Frame): ShortRun {
    if (this.#presorted !== undefined || this.#width !== undefined) return this.run(frame);
    const input = shortRun(this.#input, frame);
    if (!isAtHand(input)) return this.#over(input, frame);
    return input.some((row) => rowBytes(row) >= longRowBytes)
      ? this.#over(inBatches(input), frame)
      : input.toSorted(this.#order.compare);
  }

  async *#over(input: AsyncIterable<Batch>, frame: Frame): AsyncGenerator<Batch> {
    let left = await this.#rowsWanted(frame);
    if (left === 0) return;
    const width = this.#width;
    for await (const batch of this.#sorted(input, frame, left)) {
      const rows = batch.length <= left ? batch : batch.slice(0, left);
      yield width === undefined ? rows : rows.map((row) => row.slice(0, width));
      left -= rows.length;
      if (left === 0) return;
    }
  }

  /** Only the first `rowsWanted` are right. */
  async *#sorted(
    input: AsyncIterable<Batch>,
    frame: Frame,
    rowsWanted: number,
  ): AsyncGenerator<Batch> {
    let sorter = new RowSorter(this.#order, frame.run, rowsWanted);
    let previous: Row | undefined;
    try {
      for await (let rows of input) {
        const start = this.#lastGroupStart(rows, previous);
        previous = rows.at(-1) ?? previous;
        if (start !== undefined) {
          await sorter.add(rows.slice(0, start));
          yield* sorter.sorted();
          await sorter.close();
          sorter = new RowSorter(this.#order, frame.run, rowsWanted);
          rows = rows.slice(start);
        }
        await sorter.add(rows);
        const pause = frame.run.pacer.pace();
        if (pause !== undefined) await pause;
      }
      yield* sorter.sorted();
    } finally {
      await sorter.close();
    }
  }

  /** Where the presorted keys last change in these rows; no later row sorts before those ahead of that place. */
  #lastGroupStart(rows: Batch, previous: Row | undefined): number | undefined {
    const [order, last] = [this.#presorted, rows.at(-1)];
    if (order === undefined || last === undefined) return undefined;
    const before = rows.findLastIndex((row) => order.compare(row, last) !== 0);
    if (before !== -1) return before + 1;
    return previous !== undefined && order.compare(previous, last) !== 0 ? 0 : undefined;
  }

  async #rowsWanted(frame: Frame): Promise<number> {
    if (this.#limit === undefined) return Infinity;
    const value = await evaluateOne(this.#limit, frame.row, frame);
    if (value === null || Number(value) > topRowsMax) return Infinity;
    return Math.max(0, Number(value));
  }
}
