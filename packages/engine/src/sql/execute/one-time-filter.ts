import { andThen } from "#base/and-then.ts";
import type { Blocks } from "./columns/block.ts";
import type { Frame } from "./frame.ts";
import {
  evaluateOne,
  type Batch,
  type Compiled,
  type Operator,
  type ShortRun,
} from "./operator.ts";
import { nowOrLater, shortRun } from "./short-run.ts";

/** Runs its input only if a condition holds that reads no row. */
export class OneTimeFilterOperator implements Operator {
  readonly #condition: Compiled;
  readonly #input: Operator;
  readonly #otherwise: Operator | undefined;

  /** `otherwise` gives the rows if it does not; by default there are none. */
  constructor(condition: Compiled, input: Operator, otherwise?: Operator) {
    this.#condition = condition;
    this.#input = input;
    this.#otherwise = otherwise;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const holds = (await evaluateOne(this.#condition, frame.row, frame)) === true;
    yield* (holds ? this.#input : this.#otherwise)?.run(frame) ?? [];
  }

  runShort(frame: Frame, rowsWanted: number): ShortRun {
    return nowOrLater(
      andThen(evaluateOne(this.#condition, frame.row, frame), (value) => {
        const operator = value === true ? this.#input : this.#otherwise;
        return operator === undefined ? [] : shortRun(operator, frame, rowsWanted);
      }),
    );
  }

  runBlocks(frame: Frame): Blocks | undefined {
    // Blocks are read only when they are asked for.
    const blocks = this.#otherwise === undefined ? this.#input.runBlocks?.(frame) : undefined;
    return blocks && this.#guarded(blocks, frame);
  }

  async *#guarded(blocks: Blocks, frame: Frame): Blocks {
    if ((await evaluateOne(this.#condition, frame.row, frame)) === true) yield* blocks;
  }
}
