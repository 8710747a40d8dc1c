import type { Eventual } from "#base/and-then.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { batchBytesMax, leastBytes } from "./batch-bytes.ts";
import type { Blocks } from "./columns/block.ts";
import { evaluate, evaluateInSteps } from "./frame.ts";
import type { Evaluator, Frame } from "./frame.ts";
import { rowTicks } from "./ticks.ts";
import { Waves } from "./waves.ts";

/** Rows between two operators: never empty, and never changed once handed on. */
export type Batch = readonly Row[];

/** Rows beside what they are grouped, or joined, by. */
export interface KeyedBatch {
  readonly rows: Batch;
  readonly keys: readonly Row[];
}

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
  /** Like `run`, but few rows that need no waiting come at once. See short-run.ts. */
  runShort?(frame: Frame, rowsWanted: number): ShortRun;
  /** The rows of `run` in columns, in place of it. Undefined if this run would have to make rows anyway. */
  runBlocks?(frame: Frame): Blocks | undefined;
}

export type ShortRun = readonly Row[] | AsyncIterable<Batch>;

/** Gives one row or none. */
export type RunSingle = (frame: Frame) => Eventual<readonly Row[]>;

/** A compiled expression, and whether evaluating it may throw SuspendedSubquery. */
export interface Compiled {
  /** Never pauses: a loop that calls it, and not `evaluateOne`, has to call `paceAfter` for each row. */
  readonly evaluate: Evaluator;
  readonly suspends: boolean;
  /** Under `evaluateOne`, its calls on long values go in steps. */
  readonly hasSteps?: boolean;
  /** Whether it has a subquery, and may be evaluated for several rows side by side. */
  readonly goesInWaves?: (() => boolean) | undefined;
  /** See `rowWorkOf`. */
  readonly rowWork: number;
}

/** Others get their turn first if that is due, so a loop around this needs no pacing of its own. */
export function evaluateOne(expression: Compiled, row: Row, frame: Frame): Eventual<Datum> {
  const pause = frame.pacer.paceAfter(expression.rowWork);
  if (pause !== undefined) return evaluateAfter(pause, expression, row, frame);
  return evaluateNow(expression, row, frame);
}

/** The same for a loop that does its own pacing. */
export function evaluateNow(expression: Compiled, row: Row, frame: Frame): Eventual<Datum> {
  if (expression.hasSteps === true) return evaluateInSteps(expression.evaluate, row, frame);
  return expression.suspends
    ? evaluate(expression.evaluate, row, frame)
    : expression.evaluate(row, frame);
}

async function evaluateAfter(
  pause: Promise<void>,
  expression: Compiled,
  row: Row,
  frame: Frame,
): Promise<Datum> {
  await pause;
  return evaluateNow(expression, row, frame);
}

/** The rows for which the condition is true. */
export function filterBatch(
  condition: Compiled,
  batch: Batch,
  frame: Frame,
): Eventual<readonly Row[]> {
  const kept: Row[] = [];
  for (let at = 0; at < batch.length; at++) {
    const row = batch[at] as Row;
    frame.pacer.count(rowTicks);
    const result = evaluateOne(condition, row, frame);
    if (result === true) kept.push(row);
    else if (result instanceof Promise)
      return filterAfter(result, kept, condition, batch.slice(at), frame);
  }
  return kept;
}

/** `first` is the result for the first of the rows. */
async function filterAfter(
  first: Promise<Datum>,
  kept: Row[],
  condition: Compiled,
  batch: Batch,
  frame: Frame,
): Promise<readonly Row[]> {
  const waves =
    condition.goesInWaves?.() === true
      ? new Waves(frame.run, (row: Row) => evaluateOne(condition, row, frame.beside()))
      : undefined;
  for (let at = 0; at < batch.length; at++) {
    const row = batch[at] as Row;
    frame.pacer.count(rowTicks);
    const coming = at === 0 ? first : waves?.resultFor(batch, at);
    const known = coming instanceof Promise ? await coming : coming;
    const result = known === undefined ? evaluateOne(condition, row, frame) : known;
    if ((result instanceof Promise ? await result : result) === true) kept.push(row);
  }
  return kept;
}

/** A list of expressions over one row, as operators need them for keys, projections and values. */
export class RowMaker {
  readonly #expressions: readonly Compiled[];
  readonly #evaluators: readonly Evaluator[];
  readonly suspends: boolean;
  /** Under `make`, its calls on long values go in steps. */
  readonly hasSteps: boolean;
  readonly rowWork: number;

  constructor(expressions: readonly Compiled[]) {
    this.rowWork = expressions.reduce((sum, { rowWork }) => sum + rowWork, 0);
    this.#expressions = expressions;
    this.#evaluators = expressions.map((expression) => expression.evaluate);
    this.suspends = expressions.some((expression) => expression.suspends);
    this.hasSteps = expressions.some((expression) => expression.hasSteps === true);
  }

  get width(): number {
    return this.#evaluators.length;
  }

  /** Only when it does not suspend. Like `Compiled.evaluate`, it never pauses. */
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

  /** As `make`, for a loop that does its own pacing. It does not suspend for subqueries. */
  makeNow(row: Row, frame: Frame): Eventual<Datum[]> {
    if (!this.hasSteps) return this.makeSync(row, frame);
    if (this.#evaluators.length > 1) return this.make(row, frame);
    const value = evaluateInSteps(this.#evaluators[0] as Evaluator, row, frame);
    return value instanceof Promise ? value.then(rowOf) : [value];
  }

  /** As with `evaluateOne`, others may get their turn before each value. */
  make(row: Row, frame: Frame): Eventual<Datum[]> {
    const expressions = this.#expressions;
    const made = new Array<Datum>(expressions.length);
    const { pacer } = frame;
    for (let at = 0; at < expressions.length; at++) {
      const expression = expressions[at] as Compiled;
      const pause = pacer.paceAfter(expression.rowWork);
      if (pause !== undefined) return this.#makeRest(made, at, row, frame, pause);
      if (expression.hasSteps !== true && !expression.suspends) {
        made[at] = expression.evaluate(row, frame);
        continue;
      }
      const value = evaluateNow(expression, row, frame);
      if (value instanceof Promise)
        return this.#makeRest(made, at + 1, row, frame, put(value, made, at));
      made[at] = value;
    }
    return made;
  }

  async #makeRest(
    made: Datum[],
    from: number,
    row: Row,
    frame: Frame,
    pause?: Promise<void>,
  ): Promise<Datum[]> {
    if (pause !== undefined) await pause;
    for (let at = from; at < made.length; at++) {
      const value = evaluateOne(this.#expressions[at] as Compiled, row, frame);
      made[at] = value instanceof Promise ? await value : value;
    }
    return made;
  }

  /** For few rows: a thousand may make gigabytes. */
  makeBatch(batch: Batch, frame: Frame): Eventual<Datum[][]> {
    const made: Datum[][] = [];
    for (const row of batch) {
      const making = this.make(row, frame);
      if (making instanceof Promise) return this.#makeBatchAfter(making, made, batch, frame);
      made.push(making);
    }
    return made;
  }

  async #makeBatchAfter(
    next: Promise<Datum[]>,
    made: Datum[][],
    batch: Batch,
    frame: Frame,
  ): Promise<Datum[][]> {
    made.push(await next);
    while (made.length < batch.length) {
      const making = this.make(batch[made.length] ?? [], frame);
      made.push(making instanceof Promise ? await making : making);
    }
    return made;
  }

  /** Only if all of its expressions may run ahead. */
  wavesIn(frame: Frame): Waves<Row, Datum[]> {
    return new Waves(frame.run, (row) => this.make(row, frame.beside()));
  }

  /** As `makeBatch`, but it ends with the row that passes `batchBytesMax`. If it fails, `made` has the rows before. */
  makeSome(
    batch: Batch,
    frame: Frame,
    waves?: Waves<Row, Datum[]>,
    made: Datum[][] = [],
  ): Eventual<Datum[][]> {
    return this.#makeMore(made, 0, batch, frame, waves);
  }

  /** For all rows, in the parts of `makeSome`. */
  async *makeParts(rows: Batch, frame: Frame): AsyncGenerator<Batch> {
    for await (const { keys } of this.keyed(rows, frame)) yield keys;
  }

  /** The same parts, each with the rows that it is made of. */
  async *keyed(rows: Batch, frame: Frame): AsyncGenerator<KeyedBatch> {
    for (let left = rows; left.length > 0;) {
      const keys = await this.makeSome(left, frame);
      yield { rows: keys.length === left.length ? left : left.slice(0, keys.length), keys };
      left = left.slice(keys.length);
    }
  }

  #makeMore(
    made: Datum[][],
    madeBytes: number,
    batch: Batch,
    frame: Frame,
    waves: Waves<Row, Datum[]> | undefined,
  ): Eventual<Datum[][]> {
    for (let bytes = madeBytes; made.length < batch.length && bytes < batchBytesMax;) {
      const row =
        waves?.resultFor(batch, made.length) ?? this.make(batch[made.length] ?? [], frame);
      if (row instanceof Promise) return this.#makeMoreAfter(row, made, bytes, batch, frame, waves);
      bytes += leastBytes(row);
      made.push(row);
    }
    return made;
  }

  async #makeMoreAfter(
    next: Promise<Datum[] | undefined>,
    made: Datum[][],
    madeBytes: number,
    batch: Batch,
    frame: Frame,
    waves: Waves<Row, Datum[]> | undefined,
  ): Promise<Datum[][]> {
    const row = (await next) ?? (await this.make(batch[made.length] ?? [], frame));
    made.push(row);
    return this.#makeMore(made, madeBytes + leastBytes(row), batch, frame, waves);
  }
}

/** The batches with their keys. Where those are long, a batch comes in several parts. */
export async function* keyed(
  batches: AsyncIterable<Batch>,
  keys: RowMaker,
  frame: Frame,
): AsyncGenerator<KeyedBatch> {
  for await (const rows of batches) yield* keys.keyed(rows, frame);
}

const rowOf = (value: Datum): Datum[] => [value];

async function put(value: Promise<Datum>, row: Datum[], slot: number): Promise<void> {
  row[slot] = await value;
}

/** All rows of an operator, counted against the statement's memory; the caller gives them back. */
export async function collectRows(
  operator: Operator,
  frame: Frame,
  rowCost: (row: Row) => number,
): Promise<{ readonly rows: Row[]; readonly bytes: number }> {
  const rows: Row[] = [];
  let bytes = 0;
  try {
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
  } catch (error) {
    // The statement outlives the failure of a search in a wave.
    frame.run.memory.shrink(bytes);
    throw error;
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
