import { assert } from "#base/assert.ts";
import {
  blockWithLongKeys,
  keyColumnsOfAggregate,
  mayBeLongKey,
  type KeyColumn,
} from "#sql/execute/long-keys.ts";
import type { Row } from "#sql/types/datum.ts";
import { FewGroups } from "#sql/execute/aggregate/few-groups.ts";
import type { PartialStates } from "#sql/execute/aggregate/group-states.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { RowKey, RowTable } from "#sql/execute/row-table.ts";
import { columnAt, rowAt, type ColumnBlock, type SelectedRows } from "./block.ts";
import { AggregateColumn, type ColumnAggregate } from "./column-aggregates.ts";
import { KeyCache } from "./key-cache.ts";
import type { Selection } from "./selection.ts";
import type { TableColumns } from "./table-columns.ts";

/** The groups of a table's rows so far, numbered in the order of their first rows, and the state of each aggregate in them. */
export class BlockGrouping {
  readonly keys: RowTable;
  readonly states: readonly AggregateColumn[];
  readonly #slots: readonly number[];
  readonly #mayBeLong: readonly KeyColumn[];
  readonly #cache: KeyCache;
  readonly #few = new FewGroups();
  readonly #groupBytes: number;
  /** By the place of a row in its block. */
  #groupOf = new Uint32Array(0);
  /** Taken since it was last asked. */
  #newBytes = 0;

  constructor(
    columns: TableColumns,
    slots: readonly number[],
    aggregates: readonly ColumnAggregate[],
  ) {
    const key = new RowKey(slots.map((slot) => columns.typeOidAt(slot)));
    this.keys = new RowTable(key);
    this.#cache = new KeyCache(key.columns);
    this.#slots = slots;
    this.#mayBeLong = [
      ...slots.map((slot): KeyColumn => ({ slot, typeOid: columns.typeOidAt(slot), use: "hash" })),
      ...keyColumnsOfAggregate({ groups: [], aggregates: aggregates.map(({ call }) => call) }),
    ].filter(mayBeLongKey);
    this.states = aggregates.map((aggregate) => new AggregateColumn(aggregate, this.#few));
    this.#groupBytes = this.states.reduce((sum, { states }) => sum + states.groupBytes, 0);
  }

  /** The group of a row that begins with the keys. It is added if it is new. */
  groupFor(row: Row): number {
    const { size } = this.keys;
    const group = this.keys.numberOf(row);
    if (group < size) return group;
    this.#newBytes += this.keys.bytesOf(row) + this.#groupBytes;
    for (const { states } of this.states) states.addGroup();
    return group;
  }

  /** Returns the memory that this has taken, for the caller to count. */
  async add(rows: SelectedRows, frame: Frame): Promise<number> {
    const { block, selection } =
      this.#mayBeLong.length === 0 ? rows : await blockWithLongKeys(rows, this.#mayBeLong, frame);
    if (this.#groupOf.length < block.rowCount) this.#groupOf = new Uint32Array(block.rowCount);
    if (this.#slots.length === 0) this.groupFor([]);
    else this.#findGroups(block, selection);
    this.#few.begin(selection, this.#groupOf, this.keys.size);
    for (const state of this.states) {
      const bytes = await state.add(block, selection, this.#groupOf, frame);
      this.#newBytes += bytes;
    }
    return this.#takeNewBytes();
  }

  /** A row for each group: its keys, then two values for each aggregate. Only if all of these have partial states. */
  partialRows(): readonly Row[] {
    const parts = this.#parts();
    return Array.from({ length: this.keys.size }, (_, group) => {
      const row = this.keys.copyKey(group, []);
      for (const part of parts) row.push(...part.of(group));
      return row;
    });
  }

  /** Takes the `partialRows` of the rows that come next. Returns as `add` does. */
  addPartial(rows: readonly Row[]): number {
    const groups = rows.map((row) => this.groupFor(row));
    for (const [number, part] of this.#parts().entries()) {
      const slot = this.#slots.length + 2 * number;
      for (const [at, row] of rows.entries()) {
        part.add(groups[at] ?? 0, [row[slot] ?? null, Number(row[slot + 1])]);
      }
    }
    return this.#takeNewBytes();
  }

  #findGroups(block: ColumnBlock, selection: Selection): void {
    const columns = this.#slots.map((slot) => columnAt(block, slot));
    const cache = this.#cache;
    const groupOf = this.#groupOf;
    cache.begin({ rowCount: block.rowCount, columns }, selection);
    for (let at = 0; (at = cache.nextMiss(selection, at, groupOf)) < selection.count; at++) {
      const place = selection.rows[at] ?? 0;
      cache.remember(place, (groupOf[place] = this.groupFor(rowAt(columns, place))));
    }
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
