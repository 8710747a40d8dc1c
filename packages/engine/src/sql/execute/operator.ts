import type { Eventual } from "#base/and-then.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { eachPaced } from "./each-paced.ts";
import { evaluate } from "./frame.ts";
import type { Evaluator, Frame } from "./frame.ts";

/** Rows between two operators: never empty, and never changed once handed on. */
export type Batch = readonly Row[];

/** Most rows of a batch that an operator makes. */
export const batchRowsMax = 1_024;

/**
 * A node of a compiled plan. It has no state of a run, so many runs may use it at once. Leaving the loop over
 * its batches early also ends everything below it.
 */
export interface Operator {
  run(frame: Frame): AsyncIterable<Batch>;
  /** Only where there is one row at most. It does what `run` does, without a generator, and is not measured. */
  readonly runSingle?: RunSingle | undefined;
}

/** Gives one row or none. */
export type RunSingle = (frame: Frame) => Eventual<readonly Row[]>;

/** A compiled expression, and whether evaluating it may throw SuspendedSubquery. */
export interface Compiled {
  readonly evaluate: Evaluator;
  readonly suspends: boolean;
  /** See `rowWorkOf`. */
  readonly rowWork: number;
}

export function evaluateOne(expression: Compiled, row: Row, frame: Frame): Datum | Promise<Datum> {
  return expression.suspends
    ? evaluate(expression.evaluate, row, frame)
    : expression.evaluate(row, frame);
}

/** The rows for which the condition is true. */
export function filterBatch(
  condition: Compiled,
  batch: Batch,
  frame: Frame,
): Eventual<readonly Row[]> {
  if (condition.suspends) return filterWaiting(condition, batch, frame);
  const test = condition.evaluate;
  const kept: Row[] = [];
  const rest = eachPaced(batch, frame.run.pacer, (row) => {
    if (test(row, frame) === true) kept.push(row);
  });
  return rest?.then(() => kept) ?? kept;
}

async function filterWaiting(
  condition: Compiled,
  batch: Batch,
  frame: Frame,
): Promise<readonly Row[]> {
  const kept: Row[] = [];
  for (const row of batch) {
    const result = evaluate(condition.evaluate, row, frame);
    if ((result instanceof Promise ? await result : result) === true) kept.push(row);
    const pause = frame.run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  return kept;
}

/** A list of expressions over one row, as operators need them for keys, projections and values. */
export class RowMaker {
  readonly #evaluators: readonly Evaluator[];
  readonly suspends: boolean;
  readonly rowWork: number;

  constructor(expressions: readonly Compiled[]) {
    this.rowWork = expressions.reduce((sum, { rowWork }) => sum + rowWork, 0);
    this.#evaluators = expressions.map((expression) => expression.evaluate);
    this.suspends = expressions.some((expression) => expression.suspends);
  }

  get width(): number {
    return this.#evaluators.length;
  }

  /** Only when it does not suspend. */
  makeSync(row: Row, frame: Frame): Datum[] {
    // Do not use push: a growing array reserves 17 places with its first item, three times what a row needs.
    return this.#evaluators.map((evaluator) => evaluator(row, frame));
  }

  /** Likewise, into a list that is used again. Returns whether a value is null. */
  fill(row: Row, frame: Frame, values: Datum[]): boolean {
    let hasNull = false;
    for (let at = 0; at < this.#evaluators.length; at++) {
      const value = this.#evaluators[at]?.(row, frame) ?? null;
      hasNull ||= value === null;
      values[at] = value;
    }
    return hasNull;
  }

  make(row: Row, frame: Frame): Eventual<Datum[]> {
    return this.suspends ? this.#makeWaiting(row, frame) : this.makeSync(row, frame);
  }

  async #makeWaiting(row: Row, frame: Frame): Promise<Datum[]> {
    const made: Datum[] = [];
    for (const evaluator of this.#evaluators) made.push(await evaluate(evaluator, row, frame));
    return made;
  }

  makeBatch(batch: Batch, frame: Frame): Eventual<Datum[][]> {
    if (this.suspends) return this.#makeBatchWaiting(batch, frame);
    if (batch.length <= 1) return batch.map((row) => this.makeSync(row, frame));
    const made: Datum[][] = [];
    const rest = eachPaced(batch, frame.run.pacer, (row) => made.push(this.makeSync(row, frame)));
    return rest?.then(() => made) ?? made;
  }

  async #makeBatchWaiting(batch: Batch, frame: Frame): Promise<Datum[][]> {
    const made: Datum[][] = [];
    for (const row of batch) {
      made.push(await this.make(row, frame));
      const pause = frame.run.pacer.pace();
      if (pause !== undefined) await pause;
    }
    return made;
  }

  /** For any number of rows. Lets other work run in between. */
  async makeAll(rows: readonly Row[], frame: Frame): Promise<Datum[][]> {
    const made: Datum[][] = [];
    for (const batch of batchesOf(rows)) {
      for (const each of await this.makeBatch(batch, frame)) made.push(each);
      const pause = frame.run.pacer.pace();
      if (pause !== undefined) await pause;
    }
    return made;
  }
}

/** All rows of an operator, counted against the statement's memory; the caller gives them back. */
export async function collectRows(
  operator: Operator,
  frame: Frame,
  rowCost: (row: Row) => number,
): Promise<{ readonly rows: Row[]; readonly bytes: number }> {
  const rows: Row[] = [];
  let bytes = 0;
  for await (const batch of operator.run(frame)) {
    for (const row of batch) {
      const cost = rowCost(row);
      bytes += cost;
      frame.run.memory.grow(cost);
      rows.push(row);
    }
    const pause = frame.run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  return { rows, bytes };
}

/** One row followed by the other, in a third of the time that `concat` takes. */
export function joinedRow(left: Row, right: Row): Datum[] {
  const joined = new Array<Datum>(left.length + right.length);
  for (let at = 0; at < left.length; at++) joined[at] = left[at] ?? null;
  for (let at = 0; at < right.length; at++) joined[left.length + at] = right[at] ?? null;
  return joined;
}

/** Cuts rows into batches. */
export function* batchesOf<Item = Row>(
  rows: readonly Item[],
  rowsMax = batchRowsMax,
): Generator<readonly Item[]> {
  if (rows.length === 0) return;
  if (rows.length <= rowsMax) {
    yield rows;
    return;
  }
  for (let start = 0; start < rows.length; start += rowsMax) {
    yield rows.slice(start, start + rowsMax);
  }
}
