import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { evaluateOne, type Compiled } from "#sql/execute/operator.ts";
import type { Datum } from "#sql/types/datum.ts";
import { fillRow } from "./column-filter.ts";
import type { Selection } from "./selection.ts";
import type { ColumnBlock } from "./table-columns.ts";

/** A condition that may wait at any row, as for a subquery. Of a block, it makes only the values that it reads. */
export class WaitingFilter {
  readonly #condition: Expression;
  readonly #compiled: Compiled;
  #slots: readonly number[] | undefined;

  constructor(condition: Expression, compiled: Compiled) {
    this.#condition = condition;
    this.#compiled = compiled;
  }

  /** Leaves the rows in the selection for which the condition is true. */
  async apply(block: ColumnBlock, selection: Selection, frame: Frame): Promise<void> {
    const slots = (this.#slots ??= slotsReadBy(this.#condition));
    const { rows, count } = selection;
    let kept = 0;
    for (let at = 0; at < count; at++) {
      const place = rows[at] ?? 0;
      // A subquery knows by the object which row it was run for.
      const row = new Array<Datum>(block.columns.length);
      const passes = evaluateOne(this.#compiled, fillRow(row, slots, block, place), frame);
      if ((passes instanceof Promise ? await passes : passes) === true) rows[kept++] = place;
    }
    selection.count = kept;
  }
}

/** Those that its subqueries read are among them. */
function slotsReadBy(condition: Expression): readonly number[] {
  const slots = new Set<number>();
  mapColumns(condition, ({ slot }) => void slots.add(slot));
  return [...slots];
}
