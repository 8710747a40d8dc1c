import { sortSteps } from "#base/sort-steps.ts";
import type { SortKey } from "#sql/bind/expression.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import { datumOrder, rowOrder, slotKey } from "#sql/execute/row-order.ts";
import { rowTicks, ticksOf, ticksOfRow } from "#sql/execute/ticks.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { rowAt } from "./block.ts";
import { datumAt, fixedColumn, type Column } from "./column.ts";
import { compareColumns } from "./compute/comparisons.ts";
import type { Selection } from "./selection.ts";

/** The keys of the first rows so far. Rows that are equal to the last leader stay, since further keys may put them ahead. */
export class Leaders {
  readonly #isDescending: boolean;
  readonly #count: number;
  readonly #compareFirst: (left: Datum, right: Datum) => number;
  readonly #compare: (left: Row, right: Row) => number;
  /** In order, and no more than `#count`. */
  #leaders: readonly Row[] = [];

  constructor(keys: readonly [SortKey, ...SortKey[]], count: number) {
    this.#isDescending = keys[0].descending;
    this.#count = count;
    this.#compareFirst = datumOrder(slotKey(keys[0], 0));
    this.#compare = rowOrder(keys);
  }

  /** Takes out the rows that are behind the last leader by their first key. */
  async dropLater(
    keys: Column,
    selection: Selection,
    rowCount: number,
    { pacer }: Frame,
  ): Promise<void> {
    const last = this.#leaders[this.#count - 1]?.[0];
    if (last === undefined) return;
    if (keys.kind === "stored") {
      const later = selection.copy();
      const block = { rowCount, columns: [keys, fixedColumn(last, rowCount)] };
      if (compareColumns(this.#isDescending ? "<" : ">", block, later)) selection.remove(later);
    }
    const { rows, count } = selection;
    let kept = 0;
    for (let at = 0; at < count; at++) {
      const place = rows[at] ?? 0;
      const value = datumAt(keys, place);
      const pause = pacer.paceAfter(rowTicks + ticksOf(value));
      if (pause !== undefined) await pause;
      if (this.#compareFirst(value, last) <= 0) rows[kept++] = place;
    }
    selection.count = kept;
  }

  /** Leaves the rows that are among the leaders from now on. */
  async narrow(keys: readonly Column[], selection: Selection, frame: Frame): Promise<void> {
    const compare = this.#compare;
    const { rows } = selection;
    const last = this.#leaders[this.#count - 1];
    const candidates: Row[] = [];
    for (let at = 0; at < selection.count; at++) {
      const place = rows[at] ?? 0;
      const values = rowAt(keys, place);
      const pause = frame.pacer.paceAfter(rowTicks + ticksOfRow(values));
      if (pause !== undefined) await pause;
      if (last === undefined || compare(values, last) <= 0)
        rows[candidates.push(values) - 1] = place;
    }
    if (candidates.length > 0) {
      const sorted = await inSteps(
        sortSteps(this.#leaders.concat(candidates), compare),
        frame.run.pacer,
      );
      this.#leaders = sorted.slice(0, this.#count);
    }
    const newLast = this.#leaders[this.#count - 1];
    selection.count = 0;
    for (const [at, values] of candidates.entries()) {
      if (newLast === undefined || compare(values, newLast) <= 0) {
        rows[selection.count++] = rows[at] ?? 0;
      }
    }
  }
}
