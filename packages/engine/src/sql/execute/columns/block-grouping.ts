import { assert } from "#base/assert.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { PartialStates } from "#sql/execute/aggregate/group-states.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import { AggregateColumn, type ColumnAggregate } from "./column-aggregates.ts";
import { ColumnGroups } from "./column-groups.ts";
import { Selection } from "./selection.ts";
import type { SelectedRows, TableColumns } from "./table-columns.ts";

/** For each column of a group, in the maps that number its values. */
const numberedBytes = 64;

/** The groups of a table's rows so far, numbered in the order of their first rows, and the state of each aggregate in them. */
export class BlockGrouping {
  /** By group, its values in the slots. */
  readonly keys: Row[] = [];
  readonly states: readonly AggregateColumn[];
  readonly #columns: TableColumns;
  readonly #slots: readonly number[];
  readonly #groups: ColumnGroups;
  readonly #groupBytes: number;
  /** Taken since it was last asked. */
  #newBytes = 0;

  constructor(
    columns: TableColumns,
    slots: readonly number[],
    aggregates: readonly ColumnAggregate[],
  ) {
    this.#columns = columns;
    this.#slots = slots;
    this.states = aggregates.map((aggregate) => new AggregateColumn(aggregate));
    this.#groupBytes = this.states.reduce(
      (sum, { states }) => sum + states.groupBytes,
      numberedBytes * slots.length,
    );
    const typed = slots.map((slot) => ({ slot, typeOid: columns.typeOidAt(slot) }));
    this.#groups = new ColumnGroups(typed, this.addGroup);
  }

  readonly addGroup = (keys: Row): void => {
    this.#newBytes += rowBytes(keys) + this.#groupBytes;
    this.keys.push(keys);
    for (const state of this.states) state.addGroup();
  };

  /** Returns the memory that this has taken, for the caller to count. */
  async add({ block, selection }: SelectedRows, frame: Frame): Promise<number> {
    const groups = this.#groups;
    groups.find(block, selection);
    for (const state of this.states) {
      const adding = state.add(block, selection, groups.groupOf, frame);
      const bytes = adding instanceof Promise ? await adding : adding;
      this.#newBytes += bytes;
    }
    return this.#takeNewBytes();
  }

  /** A row for each group: its keys, then two values for each aggregate. Only if all of these have partial states. */
  partialRows(): readonly Row[] {
    const parts = this.#parts();
    return this.keys.map((keys, group) => {
      const row: Datum[] = [...keys];
      for (const part of parts) row.push(...part.of(group));
      return row;
    });
  }

  /** Takes the `partialRows` of the rows that come next. Returns as `add` does. */
  addPartial(rows: readonly Row[]): number {
    const selection = new Selection();
    selection.takeAll(rows.length);
    this.#groups.find(this.#columns.blockOfRows(rows, this.#slots), selection);
    const { groupOf } = this.#groups;
    for (const [number, part] of this.#parts().entries()) {
      const slot = this.#slots.length + 2 * number;
      for (const [at, row] of rows.entries()) {
        part.add(groupOf[at] ?? 0, [row[slot] ?? null, Number(row[slot + 1])]);
      }
    }
    return this.#takeNewBytes();
  }

  #parts(): readonly PartialStates[] {
    return this.states.map(({ states: { parts } }) => {
      assert(parts !== undefined, "an aggregate has no partial states");
      return parts;
    });
  }

  #takeNewBytes(): number {
    let bytes = this.#newBytes;
    for (const { states } of this.states) bytes += states.takeGrowth?.() ?? 0;
    this.#newBytes = 0;
    return bytes;
  }
}
