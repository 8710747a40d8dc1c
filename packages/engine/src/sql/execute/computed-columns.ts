import type { Expression } from "#sql/bind/expression.ts";
import type { Frame } from "./frame.ts";
import { joinedRow, RowMaker } from "./operator.ts";
import type { Batch, Compiled, Operator } from "./operator.ts";

/** Gives expressions slots in an operator's rows: a column has one, and the others get theirs behind the columns. */
export class ComputedColumns {
  readonly #inputWidth: number;
  readonly #compile: (expression: Expression) => Compiled;
  readonly #computed: Compiled[] = [];

  constructor(inputWidth: number, compile: (expression: Expression) => Compiled) {
    this.#inputWidth = inputWidth;
    this.#compile = compile;
  }

  get width(): number {
    return this.#inputWidth + this.#computed.length;
  }

  slotOf(expression: Expression): number {
    if (expression.kind === "column") return expression.slot;
    this.#computed.push(this.#compile(expression));
    return this.width - 1;
  }

  /** The input's rows with all values that have got a slot. */
  over(input: Operator): Operator {
    if (this.#computed.length === 0) return input;
    const maker = new RowMaker(this.#computed);
    return {
      async *run(frame: Frame): AsyncGenerator<Batch> {
        for await (const batch of input.run(frame)) {
          for (let rows = batch; rows.length > 0;) {
            const made = await maker.makeSome(rows, frame);
            yield made.map((values, at) => joinedRow(rows[at] ?? [], values));
            rows = rows.slice(made.length);
          }
        }
      },
    };
  }
}
