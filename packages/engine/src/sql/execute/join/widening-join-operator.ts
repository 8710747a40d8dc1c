import { isSqlError } from "#base/errors.ts";
import type { Frame } from "#sql/execute/frame.ts";
import type { Batch, Operator } from "#sql/execute/operator.ts";
import { inBatches, isAtHand, shortRun } from "#sql/execute/short-run.ts";

/** A join that is compiled, but for its left side. */
export type JoinOf = (left: Operator) => Operator;

export interface JoinWays {
  /** Runs the right side for each left row. */
  readonly narrow: JoinOf;
  /** Reads all of its right side before it asks for a left row. */
  readonly wide: JoinOf;
  /** So many left rows go the narrow way. */
  readonly rowsMin: number;
}

/** Of errors that a row, or the size of the right side, may bring. */
const avoidableClasses = ["21", "22", "53", "54"];

/** Joins the first left rows in one way and all further ones in another. Each left row goes to exactly one of them. */
export class WideningJoinOperator implements Operator {
  readonly #left: Operator;
  readonly #ways: JoinWays;

  constructor(left: Operator, ways: JoinWays) {
    this.#left = left;
    this.#ways = ways;
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    const { narrow, wide, rowsMin } = this.#ways;
    const run = shortRun(this.#left, frame);
    if (isAtHand(run) && run.length <= rowsMin) {
      yield* narrow({ run: () => inBatches(run), runShort: () => run }).run(frame);
      return;
    }
    const left = new LeftRows(isAtHand(run) ? inBatches(run) : run);
    try {
      yield* narrow(left.next(rowsMin)).run(frame);
      if (!(await left.hasMore())) return;
      try {
        yield* wide(left.next(Infinity)).run(frame);
      } catch (error) {
        // The searches may never get to the row that has failed, and need little memory.
        const isAvoidable = isSqlError(error) && avoidableClasses.includes(error.code.slice(0, 2));
        if (!isAvoidable || left.takenCount > rowsMin) throw error;
        yield* narrow(left.next(Infinity)).run(frame);
      }
    } finally {
      await left.close();
    }
  }
}

/** Hands the rows of one run out in parts. Who stops reading a part does not end the run. */
class LeftRows {
  readonly #batches: AsyncIterator<Batch>;
  #waiting: Batch = [];
  takenCount = 0;

  constructor(batches: AsyncIterable<Batch>) {
    this.#batches = batches[Symbol.asyncIterator]();
  }

  /** Gives the next rows, so many at most. */
  next(count: number): Operator {
    return { run: () => this.#take(count) };
  }

  async hasMore(): Promise<boolean> {
    while (this.#waiting.length === 0) {
      const step = await this.#batches.next();
      if (step.done === true) return false;
      this.#waiting = step.value;
    }
    return true;
  }

  async close(): Promise<void> {
    await this.#batches.return?.();
  }

  async *#take(count: number): AsyncGenerator<Batch> {
    for (let wanted = count; wanted > 0 && (await this.hasMore());) {
      const all = this.#waiting;
      const batch = all.length > wanted ? all.slice(0, wanted) : all;
      this.#waiting = all.slice(batch.length);
      wanted -= batch.length;
      this.takenCount += batch.length;
      yield batch;
    }
  }
}
