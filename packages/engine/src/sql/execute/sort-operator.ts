import type { Expression } from "#sql/bind/expression.ts";
import type { SortPlan } from "#sql/bind/query-plan.ts";
import type { Frame } from "./frame.ts";
import { evaluateOne, joinedRow } from "./operator.ts";
import type { Batch, Compiled, Operator, RowMaker } from "./operator.ts";
import { slotKey, slotOrder, type SlotOrder } from "./row-order.ts";
import { RowSorter } from "./row-sorter.ts";

/** Beyond this many rows a limit is not worth keeping the heap small for. */
const topRowsMax = 100_000;

/** Sorts all of its input, stably. */
export class SortOperator implements Operator {
  readonly #input: Operator;
  readonly #width: number;
  /** The keys that are no columns. They stand behind a row's columns while it is sorted. */
  readonly #computed: RowMaker;
  readonly #limit: Compiled | undefined;
  readonly #order: SlotOrder;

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
    this.#order = slotOrder(plan.keys.map((key) => slotKey(key, slotOf(key.expression))));
    this.#computed = maker(computed);
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    let left = await this.#rowsWanted(frame);
    if (left === 0) return;
    const isPlain = this.#computed.width === 0;
    const sorter = new RowSorter(this.#order, frame.run, left);
    try {
      for await (const batch of this.#input.run(frame)) {
        await sorter.add(isPlain ? batch : await this.#withKeys(batch, frame));
        const pause = frame.run.pacer.pace();
        if (pause !== undefined) await pause;
      }
      for await (const batch of sorter.sorted()) {
        const rows = batch.length <= left ? batch : batch.slice(0, left);
        yield isPlain ? rows : rows.map((row) => row.slice(0, this.#width));
        left -= rows.length;
        if (left === 0) return;
      }
    } finally {
      await sorter.close();
    }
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
