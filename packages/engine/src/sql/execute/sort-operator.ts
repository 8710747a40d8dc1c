import type { Expression } from "#sql/bind/expression.ts";
import type { SortPlan } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { evaluateOne, joinedRow } from "./operator.ts";
import type { Batch, Compiled, Operator, RowMaker } from "./operator.ts";
import { slotKey, slotOrder, type SlotOrder } from "./row-order.ts";
import { RowSorter } from "./row-sorter.ts";

/** Beyond this many rows a limit is not worth keeping the heap small for. */
const topRowsMax = 100_000;

/** Sorts its input, stably: all of it, or where it comes in the order of the first keys, a batch or so at a time. */
export class SortOperator implements Operator {
  readonly #input: Operator;
  readonly #width: number;
  /** The keys that are no columns. They stand behind a row's columns while it is sorted. */
  readonly #computed: RowMaker;
  readonly #limit: Compiled | undefined;
  readonly #order: SlotOrder;
  /** The order that the input has. */
  readonly #presorted: SlotOrder | undefined;

  constructor(
    plan: SortPlan,
    input: Operator,
    maker: (expressions: readonly Expression[]) => RowMaker,
    limit: Compiled | undefined,
  ) {
    this.#input = input;
    this.#width = plan.input.columns.length;
    this.#limit = limit;
    const computed: Expression[] = [];
    const slotOf = (expression: Expression): number =>
      expression.kind === "column" ? expression.slot : this.#width + computed.push(expression) - 1;
    const keys = plan.keys.map((key) => slotKey(key, slotOf(key.expression)));
    this.#order = slotOrder(keys);
    const { presortedCount } = plan;
    this.#presorted =
      presortedCount === undefined ? undefined : slotOrder(keys.slice(0, presortedCount));
    this.#computed = maker(computed);
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    let left = await this.#rowsWanted(frame);
    if (left === 0) return;
    const isPlain = this.#computed.width === 0;
    for await (const batch of this.#sorted(frame, left)) {
      const rows = batch.length <= left ? batch : batch.slice(0, left);
      yield isPlain ? rows : rows.map((row) => row.slice(0, this.#width));
      left -= rows.length;
      if (left === 0) return;
    }
  }

  /** With their computed keys. Only the first `rowsWanted` are right. */
  async *#sorted(frame: Frame, rowsWanted: number): AsyncGenerator<Batch> {
    const isPlain = this.#computed.width === 0;
    let sorter = new RowSorter(this.#order, frame.run, rowsWanted);
    let previous: Row | undefined;
    try {
      for await (const batch of this.#input.run(frame)) {
        let rows = isPlain ? batch : await this.#withKeys(batch, frame);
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

  async #withKeys(batch: Batch, frame: Frame): Promise<Batch> {
    const keys = await this.#computed.makeBatch(batch, frame);
    return batch.map((row, at) => joinedRow(row, keys[at] ?? []));
  }

  async #rowsWanted(frame: Frame): Promise<number> {
    if (this.#limit === undefined) return Infinity;
    const value = await evaluateOne(this.#limit, frame.row, frame);
    if (value === null || Number(value) > topRowsMax) return Infinity;
    return Math.max(0, Number(value));
  }
}
