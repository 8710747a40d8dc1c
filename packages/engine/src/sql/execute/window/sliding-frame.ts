import { assert } from "#base/assert.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import { areLong } from "#sql/execute/ticks.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type {
  Accumulator,
  AccumulatorParts,
  AggregateFunction,
  EvalContext,
} from "#sql/types/function.ts";

/**
 * An aggregate over a frame whose start moves on, in a time that does not depend on the frame's width. The frame is cut in two
 * at a pivot. Each row before that has the partial state from itself to the pivot, and the rows behind it share one state. When
 * the start passes the pivot, the end becomes the next one. So each row is added twice at most, and none is ever taken out.
 */
export class SlidingFrame {
  readonly #fn: AggregateFunction;
  readonly #context: EvalContext;
  #pivot = 0;
  #end = 0;
  /** By the number of rows before the pivot that are in the state. */
  #heads: unknown[] = [];
  #tail: Accumulator;

  /** The aggregate's accumulators have parts. */
  constructor(fn: AggregateFunction, context: EvalContext) {
    this.#fn = fn;
    this.#context = context;
    this.#tail = fn.newAccumulator();
  }

  /** Over the rows from `start` to before `end`. `argsAt` gives nothing for a row that does not count. */
  *result(start: number, end: number, argsAt: (row: number) => Row | undefined): Steps<Datum> {
    const fn = this.#fn;
    if (this.#heads[this.#pivot - start] === undefined || end < this.#end) {
      this.#pivot = this.#end = end;
      this.#tail = fn.newAccumulator();
      this.#heads = [partsOf(this.#tail).state()];
      for (let row = end - 1; row >= start; row--) {
        const args = argsAt(row);
        if (row % stepLength === 0 || areLong(args)) yield;
        const head = fn.newAccumulator();
        if (args !== undefined) head.add(args, this.#context);
        partsOf(head).add(this.#heads.at(-1));
        this.#heads.push(partsOf(head).state());
      }
    }
    for (; this.#end < end; this.#end++) {
      const args = argsAt(this.#end);
      if (this.#end % stepLength === 0 || areLong(args)) yield;
      if (args !== undefined) this.#tail.add(args, this.#context);
    }
    const whole = fn.newAccumulator();
    partsOf(whole).add(this.#heads[this.#pivot - start]);
    partsOf(whole).add(partsOf(this.#tail).state());
    return whole.result(this.#context);
  }
}

function partsOf({ parts }: Accumulator): AccumulatorParts {
  assert(parts !== undefined, "an aggregate has no partial states");
  return parts;
}
