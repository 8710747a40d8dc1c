import type { Expression } from "#sql/bind/expression.ts";
import { RowKey, RowTable } from "#sql/execute/row-table.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { hashKeyFor, type HashKey } from "#sql/types/compare.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { datumAt, type Column } from "./column.ts";
import type { Selection } from "./selection.ts";
import type { ColumnBlock } from "./table-columns.ts";

/** Numbers from 0 up to this are looked up in an array. */
const smallMax = 4_096;

/** Numbers the different values of a column, in the order in which they come. */
class ValueNumbers {
  readonly #hash: HashKey;
  readonly #numbers = new Map<unknown, number>();
  /** Of small whole numbers, each plus one; 0: not met yet. */
  readonly #small = new Uint32Array(smallMax);
  /** Other numbers, which a Map is slow with, and what stands for each. */
  readonly #large = new RowTable(new RowKey([oids.float8]));
  readonly #ofLarge: number[] = [];
  readonly #value = [0.5];
  #count = 0;

  constructor(typeOid: number) {
    this.#hash = hashKeyFor(typeOid);
  }

  /** Writes each selected row's number to its place in `found`. */
  find(column: Column, { rows, count }: Selection, found: Uint32Array): void {
    if (column.kind === "numbers") {
      const { values, nulls } = column;
      for (let at = 0; at < count; at++) {
        const row = rows[at] ?? 0;
        const value = values[row] ?? 0;
        found[row] =
          nulls !== undefined && nulls[row] === 1 ? this.#of(null) : this.#ofNumber(value);
      }
      return;
    }
    if (column.kind === "texts") {
      const { texts, places } = column;
      // The number of each text of the block, plus one.
      const known = new Uint32Array(texts.length);
      for (let at = 0; at < count; at++) {
        const row = rows[at] ?? 0;
        const place = places[row] ?? 0;
        if (known[place] === 0) known[place] = this.#of(texts[place] ?? null) + 1;
        found[row] = (known[place] ?? 0) - 1;
      }
      return;
    }
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      found[row] = this.#of(datumAt(column, row));
    }
  }

  #ofNumber(value: number): number {
    // -0 is as small as 0, and equal to it.
    if (value >= 0 && value < smallMax && Number.isInteger(value)) {
      const known = this.#small[value] ?? 0;
      if (known > 0) return known - 1;
      this.#small[value] = ++this.#count;
      return this.#count - 1;
    }
    this.#value[0] = value;
    return (this.#ofLarge[this.#large.numberOf(this.#value)] ??= this.#count++);
  }

  #of(datum: Datum): number {
    if (datum === null) return this.#ofKey(null);
    const key = this.#hash(datum);
    if (typeof key === "string") return this.#ofKey(key);
    // Other blocks of the column may have the same value as a number.
    const number = Number(key);
    return typeof key !== "bigint" || BigInt(number) === key
      ? this.#ofNumber(number)
      : this.#ofKey(key);
  }

  #ofKey(key: unknown): number {
    const known = this.#numbers.get(key);
    if (known !== undefined) return known;
    this.#numbers.set(key, this.#count);
    return this.#count++;
  }
}

/** Finds the group of each row by the columns that it is grouped by. Groups are numbered as they come. */
export class ColumnGroups {
  readonly #slots: readonly number[];
  readonly #values: readonly ValueNumbers[];
  readonly #pairs: readonly RowTable[];
  readonly #onGroup: (keys: Row) => void;
  #next = new Uint32Array(0);
  /** By the place of a row in the block; only those of selected rows mean something. */
  groupOf = new Uint32Array(0);
  #count = 0;

  /** `onGroup` is called for each new group, with its values in its first row. */
  constructor(
    columns: readonly { readonly slot: number; readonly typeOid: number }[],
    onGroup: (keys: Row) => void,
  ) {
    this.#slots = columns.map(({ slot }) => slot);
    this.#values = columns.map(({ typeOid }) => new ValueNumbers(typeOid));
    this.#pairs = columns.slice(1).map(() => new RowTable(new RowKey([oids.int4, oids.int4])));
    this.#onGroup = onGroup;
  }

  find(block: ColumnBlock, selection: Selection): void {
    if (this.groupOf.length < block.rowCount) {
      this.groupOf = new Uint32Array(block.rowCount);
      this.#next = new Uint32Array(block.rowCount);
    }
    const { rows, count } = selection;
    const { groupOf } = this;
    for (const [at, slot] of this.#slots.entries()) {
      const column = block.columns[slot];
      const values = this.#values[at];
      if (column === undefined || values === undefined) continue;
      const pairs = this.#pairs[at - 1];
      values.find(column, selection, pairs === undefined ? groupOf : this.#next);
      if (pairs !== undefined) this.#join(selection, pairs);
    }
    // Without columns, all rows are in the group of the first.
    const tried = this.#slots.length === 0 ? Math.min(count, 1) : count;
    for (let at = 0; at < tried; at++) {
      const row = rows[at] ?? 0;
      if ((groupOf[row] ?? 0) < this.#count) continue;
      this.#count++;
      this.#onGroup(this.#keysOf(block, row));
    }
  }

  /** Numbers the pairs of what stands for the columns so far and the value of the next one. */
  #join({ rows, count }: Selection, pairs: RowTable): void {
    const { groupOf } = this;
    const pair = [0, 0];
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      pair[0] = groupOf[row] ?? 0;
      pair[1] = this.#next[row] ?? 0;
      groupOf[row] = pairs.numberOf(pair);
    }
  }

  #keysOf({ columns }: ColumnBlock, row: number): Row {
    return this.#slots.map((slot) => {
      const column = columns[slot];
      return column === undefined ? null : datumAt(column, row);
    });
  }
}

export function isGroupedByColumns(
  groups: readonly Expression[],
): groups is readonly Extract<Expression, { readonly kind: "column" }>[] {
  return groups.every(({ kind }) => kind === "column");
}
