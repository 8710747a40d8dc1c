import { SqlError } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { isComputed } from "#sql/bind/bound-indexes.ts";
import { expressionsOf } from "#sql/bind/index-binding.ts";
import { indexContext } from "#sql/bind/index-context.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { compileExpression } from "./compile-expression.ts";
import { Frame } from "./frame.ts";
import type { Evaluation, Evaluator } from "./frame.ts";
import { evaluationSteps, valueIfQuick, valueInOneGo } from "./long-calls.ts";
import { inSteps } from "./pacer.ts";

const noRow: Row = [];

/** What `of` is to give or to throw; null stands for undefined. */
type Prepared = Row | SqlError | null;

/**
 * What a partial index, or one on expressions, keeps of a row.
 *
 * Invariant: an index and its table agree row by row. The entries of a row follow from the row and the table's descriptor
 * alone, never from the session or the time. So a later change computes the same entries from the stored row, and removes
 * exactly those that are there; and since entries are written in the transaction of their row, they come and go with it.
 */
export class IndexValues {
  readonly #expressions: readonly Evaluator[];
  readonly #predicate: Evaluator | undefined;
  /** Of the row that was prepared last, if that was quick. Mostly `of` follows at once. */
  #lastRow: Row | undefined;
  #last: Prepared = null;
  /** Undefined until a row has come to a long call. */
  #prepared: WeakMap<Row, Prepared> | undefined;

  constructor(table: TableDescriptor, index: IndexDescriptor) {
    const { expressions, predicate } = expressionsOf(table, index);
    this.#expressions = expressions.map((one) => compileExpression(one, neverWaits));
    this.#predicate = predicate && compileExpression(predicate, neverWaits);
  }

  /**
   * The row, followed by the values of the index's expressions; undefined if the index has no entry for it. An expression
   * is computed only for rows that the index has: for others it may fail.
   */
  of(row: Row, run: Evaluation): Row | undefined {
    let prepared = this.#lastRow === row ? this.#takeLast() : this.#prepared?.get(row);
    if (prepared === undefined) prepared = this.#attempt(row, run, valueInOneGo);
    if (prepared instanceof SqlError) throw prepared;
    return prepared ?? undefined;
  }

  /**
   * Does the work of `of` beforehand, with long calls in steps. The row is not changed afterwards. Undefined: there were none. No size of
   * the row tells that, since a call may get its text from a document or from another call.
   */
  prepare(row: Row, run: Evaluation): Promise<void> | undefined {
    const steps = this.prepareSteps(row, run);
    return steps && inSteps(steps, run.pacer);
  }

  /** The same as a part of other steps. */
  prepareSteps(row: Row, run: Evaluation): Steps<void> | undefined {
    if (this.#prepared?.has(row) === true) return undefined;
    const quick = this.#attempt(row, run, valueIfQuick);
    if (quick === undefined) return this.#prepareLong(row, run);
    this.#lastRow = row;
    this.#last = quick;
    return undefined;
  }

  #takeLast(): Prepared {
    const last = this.#last;
    this.#lastRow = undefined;
    this.#last = null;
    return last;
  }

  /** Undefined: `evaluate` has given up. */
  #attempt(row: Row, run: Evaluation, evaluate: typeof valueIfQuick): Prepared | undefined {
    const frame = new Frame(run, undefined, noRow, indexContext);
    try {
      const isKept = this.#predicate === undefined || evaluate(this.#predicate, row, frame);
      if (isKept !== true) return isKept === undefined ? undefined : null;
      if (this.#expressions.length === 0) return row;
      const values: Datum[] = [...row];
      for (const expression of this.#expressions) {
        const value = evaluate(expression, row, frame);
        if (value === undefined) return undefined;
        values.push(value);
      }
      return values;
    } catch (error) {
      if (error instanceof SqlError) return error;
      throw error;
    }
  }

  *#prepareLong(row: Row, run: Evaluation): Steps<void> {
    const prepared = (this.#prepared ??= new WeakMap());
    try {
      prepared.set(row, yield* this.#steps(row, new Frame(run, undefined, noRow, indexContext)));
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      prepared.set(row, error);
    }
  }

  *#steps(row: Row, frame: Frame): Steps<Row | null> {
    const predicate = this.#predicate;
    if (predicate !== undefined && (yield* evaluationSteps(predicate, row, frame)) !== true)
      return null;
    const values: Datum[] = [...row];
    for (const expression of this.#expressions)
      values.push(yield* evaluationSteps(expression, row, frame));
    return values;
  }
}

/** Undefined: the index has all rows, and its keys are made of columns. */
export function indexValues(
  table: TableDescriptor,
  index: IndexDescriptor,
): IndexValues | undefined {
  return isComputed(index) ? new IndexValues(table, index) : undefined;
}

/** The binder lets nothing into an index that would have to wait: no subqueries, no volatile functions. */
export const neverWaits = {
  subquery: (): Evaluator => () => null,
  noteSuspension: (): void => undefined,
};

/** For expressions of indexes and domains whose work their caller counts. */
export const unpaced: Evaluation = {
  context: indexContext,
  pacer: {
    count: () => undefined,
    paceAfter: () => undefined,
    pace: () => undefined,
    send: () => Promise.resolve(),
  },
};
