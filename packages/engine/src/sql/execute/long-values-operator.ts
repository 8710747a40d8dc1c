import { assert } from "#base/assert.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { LongRows } from "#sql/bind/long-rows.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Frame } from "./frame.ts";
import { batchRowsMax, evaluateOne } from "./operator.ts";
import type { Batch, Compiled, Operator } from "./operator.ts";

/** Rows made in one go. */
const stepRows = 128;

/** The rows of a long VALUES. Its expressions are compiled when they are first met, and others have turns meanwhile. */
export class LongValuesOperator implements Operator {
  readonly #rows: LongRows;
  readonly #compile: (expression: Expression) => Compiled;
  readonly #compiled = new Map<number, Compiled>();

  constructor(rows: LongRows, compile: (expression: Expression) => Compiled) {
    this.#rows = rows;
    this.#compile = compile;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const { width, length } = this.#rows;
    let batch: Row[] = [];
    for (let row = 0; row < length; row++) {
      const made: Datum[] = [];
      for (let at = row * width; at < (row + 1) * width; at++) {
        const value = this.#rows.valueAt(at);
        if (value !== undefined) {
          made.push(value);
          continue;
        }
        const computed = evaluateOne(this.#expression(at), frame.row, frame);
        made.push(computed instanceof Promise ? await computed : computed);
        const pause = frame.run.pacer.pace();
        if (pause !== undefined) await pause;
      }
      batch.push(made);
      if (row % stepRows === stepRows - 1) {
        const pause = frame.run.pacer.pace();
        if (pause !== undefined) await pause;
      }
      if (batch.length < batchRowsMax) continue;
      yield batch;
      batch = [];
    }
    if (batch.length > 0) yield batch;
  }

  #expression(at: number): Compiled {
    let compiled = this.#compiled.get(at);
    if (compiled === undefined) {
      const expression = this.#rows.expressionAt(at);
      assert(expression !== undefined, "no value and no expression at %", at);
      compiled = this.#compile(expression);
      this.#compiled.set(at, compiled);
    }
    return compiled;
  }
}
