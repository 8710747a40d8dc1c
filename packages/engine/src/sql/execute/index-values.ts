import { SqlError } from "#base/errors.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { isComputed } from "#sql/bind/bound-indexes.ts";
import { expressionsOf, indexContext } from "#sql/bind/index-binding.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { Steps } from "#sql/types/steps.ts";
import { compileExpression } from "./compile-expression.ts";
import { Frame } from "./frame.ts";
import type { Evaluation, Evaluator } from "./frame.ts";
import { evaluationSteps } from "./long-calls.ts";
import { inSteps } from "./pacer.ts";

const noRow: Row = [];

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
  /** What `of` is to give or to throw. Undefined until a row has had a long text. */
  #prepared: WeakMap<Row, Row | SqlError | null> | undefined;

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
    const prepared = this.#prepared?.get(row);
    if (prepared instanceof SqlError) throw prepared;
    if (prepared !== undefined) return prepared ?? undefined;
    const frame = new Frame(run, undefined, noRow, indexContext);
    if (this.#predicate !== undefined && this.#predicate(row, frame) !== true) return undefined;
    if (this.#expressions.length === 0) return row;
    const values: Datum[] = [...row];
    for (const expression of this.#expressions) values.push(expression(row, frame));
    return values;
  }

  /** For a row with a long text, which is not changed afterwards: does the work of `of` beforehand, with long calls in steps. */
  prepare(row: Row, run: Evaluation): Promise<void> {
    return inSteps(this.prepareSteps(row, run), run.pacer);
  }

  /** The same as a part of other steps. */
  *prepareSteps(row: Row, run: Evaluation): Steps<void> {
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
