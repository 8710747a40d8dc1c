import { ChunkedList } from "#sql/types/chunked-list.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { Expression } from "./expression.ts";

/**
 * The rows of a long VALUES, with every value computed that could be. Walkers over a plan see nothing of them, and
 * need not: they hold no subquery and read no row.
 */
export class LongRows {
  readonly width: number;
  /** Row by row; undefined where there is an expression. */
  readonly #values: ChunkedList<Datum | undefined>;
  readonly #expressions: ReadonlyMap<number, Expression>;

  constructor(
    width: number,
    values: ChunkedList<Datum | undefined>,
    expressions: ReadonlyMap<number, Expression>,
  ) {
    this.width = width;
    this.#values = values;
    this.#expressions = expressions;
  }

  /** Undefined unless all values of these rows are constants. */
  static ofConstants(rows: readonly (readonly Expression[])[]): LongRows | undefined {
    const values = new ChunkedList<Datum | undefined>();
    for (const row of rows) {
      for (const expression of row) {
        if (expression.kind !== "constant") return undefined;
        values.push(expression.value);
      }
    }
    return values.length === 0
      ? undefined
      : new LongRows(values.length / rows.length, values, new Map());
  }

  get length(): number {
    return this.#values.length / this.width;
  }

  /** `at` counts values over all rows. */
  valueAt(at: number): Datum | undefined {
    return this.#values.at(at);
  }

  /** Whether all values of the column are known, and none is null. */
  isNeverNull(column: number): boolean {
    for (let at = column; at < this.#values.length; at += this.width) {
      if ((this.#values.at(at) ?? null) === null) return false;
    }
    return true;
  }

  expressionAt(at: number): Expression | undefined {
    return this.#expressions.get(at);
  }
}
