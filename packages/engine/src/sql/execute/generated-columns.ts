import type { Steps } from "#base/steps.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { generationOf } from "#sql/bind/generated-column.ts";
import { indexContext } from "#sql/bind/index-context.ts";
import type { Datum } from "#sql/types/datum.ts";
import { compileExpression } from "./compile-expression.ts";
import { evaluateInSteps, Frame, type Evaluator } from "./frame.ts";
import { neverWaits } from "./index-values.ts";
import { evaluationSteps } from "./long-calls.ts";
import type { StatementRun } from "./statement-run.ts";

interface GeneratedColumn {
  readonly slot: number;
  readonly value: Evaluator;
}

/**
 * Computes the generated columns of a row from the others. As in an index, a value follows from the row alone, never from
 * the session or the time.
 */
export class GeneratedColumns {
  readonly #columns: readonly GeneratedColumn[];

  private constructor(table: TableDescriptor) {
    const expressions = generationOf(table);
    this.#columns = table.columns.flatMap(({ id }, slot) => {
      const expression = expressions.get(id);
      return expression === undefined
        ? []
        : [{ slot, value: compileExpression(expression, neverWaits) }];
    });
  }

  /** Undefined: the table has none. */
  static of(table: TableDescriptor): GeneratedColumns | undefined {
    const hasSome = table.columns.some(({ generated }) => generated !== undefined);
    return hasSome ? new GeneratedColumns(table) : undefined;
  }

  /** As a part of other steps. */
  *fillSteps(row: Datum[], run: StatementRun): Steps<void> {
    const frame = new Frame(run, undefined, [], indexContext);
    for (const { slot, value } of this.#columns)
      row[slot] = yield* evaluationSteps(value, row, frame);
  }

  /** Undefined: there were no long calls, and the row is filled. */
  fillInSteps(row: Datum[], run: StatementRun, from = 0): Promise<void> | undefined {
    const frame = new Frame(run, undefined, [], indexContext);
    for (let at = from; at < this.#columns.length; at++) {
      const { slot, value } = this.#columns[at] as GeneratedColumn;
      const made = evaluateInSteps(value, row, frame);
      if (made instanceof Promise) return this.#fillAfter(made, at, row, run);
      row[slot] = made;
    }
    return undefined;
  }

  async #fillAfter(
    value: Promise<Datum>,
    at: number,
    row: Datum[],
    run: StatementRun,
  ): Promise<void> {
    row[(this.#columns[at] as GeneratedColumn).slot] = await value;
    return this.fillInSteps(row, run, at + 1);
  }
}
