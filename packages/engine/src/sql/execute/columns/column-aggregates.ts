import type { Eventual } from "#base/and-then.ts";
import type { AggregateCall, Expression } from "#sql/bind/expression.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { newGroupStates, type GroupStates } from "#sql/execute/aggregate/group-states.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import type { Compiled } from "#sql/execute/operator.ts";
import { RowMaker } from "#sql/execute/operator.ts";
import { isHeavy } from "#sql/execute/row-work.ts";
import { datumOf, type DecimalColumn, type NumberColumn } from "./column.ts";
import {
  compileColumnFilter,
  fillRow,
  isOrderedAsNumbers,
  slotsOf,
  type ColumnFilter,
} from "./column-filter.ts";
import { Selection } from "./selection.ts";
import type { ColumnBlock } from "./table-columns.ts";
import { rowTicks } from "#sql/execute/ticks.ts";

/** One aggregate of a plan over columns; it has no state of a run. */
export interface ColumnAggregate {
  readonly call: AggregateCall;
  readonly args: RowMaker;
  readonly slots: readonly number[];
  /** The only argument, when it is a column itself. */
  readonly slot: number | undefined;
  readonly filter: ColumnFilter | undefined;
}

/** Undefined: it needs whole rows, or has to wait for something. */
export function compileColumnAggregate(
  call: AggregateCall,
  compile: (expression: Expression) => Compiled,
): ColumnAggregate | undefined {
  if (call.distinct || call.orderBy.length > 0 || call.fn.orderedSet !== undefined)
    return undefined;
  const args = new RowMaker(call.args.map(compile));
  if (args.suspends || isHeavy(args)) return undefined;
  const filter = call.filter && compileColumnFilter(call.filter, compile);
  if (call.filter !== undefined && filter === undefined) return undefined;
  const [only] = call.args;
  return {
    call,
    args,
    slots: [...new Set(call.args.flatMap(slotsOf))],
    slot: call.args.length === 1 && only?.kind === "column" ? only.slot : undefined,
    filter,
  };
}

const noValues = new Float64Array(0);

/** The state of one aggregate in all groups of a run. */
export class AggregateColumn {
  readonly #aggregate: ColumnAggregate;
  readonly states: GroupStates;
  #groupCount = 0;
  readonly #own = new Selection();
  /** For min and max: the extreme of each group so far, as a number. */
  #extremes: Float64Array | undefined;

  constructor(aggregate: ColumnAggregate) {
    this.#aggregate = aggregate;
    this.states = newGroupStates(aggregate.call);
  }

  addGroup(): void {
    this.states.addGroup();
    this.#groupCount++;
  }

  /** Returns the bytes that the accumulators hold on to, for the caller to count. */
  add(block: ColumnBlock, all: Selection, groupOf: Uint32Array, frame: Frame): Eventual<number> {
    const { filter } = this.#aggregate;
    if (filter === undefined) return this.#add(block, all, groupOf, frame);
    const own = this.#own;
    own.takeFrom(all);
    const add = (): Eventual<number> => this.#add(block, own, groupOf, frame);
    return filter(block, own, frame)?.then(add) ?? add();
  }

  #add(
    block: ColumnBlock,
    selection: Selection,
    groupOf: Uint32Array,
    frame: Frame,
  ): Eventual<number> {
    const { call, slot } = this.#aggregate;
    if (call.args.length === 0 && this.states.addNumbers !== undefined) {
      const { rows, count } = selection;
      this.states.addNumbers({ rows, count, groupOf, values: noValues });
      return 0;
    }
    const column = slot === undefined ? undefined : block.columns[slot];
    if (column?.kind === "decimals" && this.states.addDecimal !== undefined) {
      this.#addDecimals(column, selection, groupOf);
      return 0;
    }
    if (column?.kind === "numbers" && call.fn.strict) {
      if (this.states.addNumbers !== undefined) {
        this.#addNumbers(column, selection, groupOf);
        return 0;
      }
      const isExtreme = call.fn.name === "min" || call.fn.name === "max";
      if (isExtreme && isOrderedAsNumbers(call.fn.argTypes[0] ?? 0)) {
        this.#addExtremes(column, selection, groupOf, frame);
        return 0;
      }
    }
    return this.#addRows(block, selection, groupOf, frame);
  }

  #addNumbers({ values, nulls }: NumberColumn, selection: Selection, groupOf: Uint32Array): void {
    let { rows, count } = selection;
    if (nulls !== undefined) {
      const own = this.#own;
      if (selection !== own) own.takeFrom(selection);
      ({ rows } = own);
      count = 0;
      for (let at = 0; at < own.count; at++) {
        const row = rows[at] ?? 0;
        if (nulls[row] !== 1) rows[count++] = row;
      }
    }
    this.states.addNumbers?.({ rows, count, groupOf, values });
  }

  #addDecimals(column: DecimalColumn, { rows, count }: Selection, groupOf: Uint32Array): void {
    const { values, nulls } = column.coefficients;
    const { states } = this;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      if (nulls !== undefined && nulls[row] === 1) continue;
      states.addDecimal?.(groupOf[row] ?? 0, values[row] ?? 0, column.scale);
    }
  }

  /** Most rows are no new extreme. Where a comparison cannot tell, as with NaN, the accumulator does. */
  #addExtremes(
    column: NumberColumn,
    selection: Selection,
    groupOf: Uint32Array,
    frame: Frame,
  ): void {
    const { values, nulls, form } = column;
    const { rows, count } = selection;
    const isMax = this.#aggregate.call.fn.name === "max";
    const extremes = this.#extremesOfGroups();
    const args: Datum[] = [null];
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      if (nulls !== undefined && nulls[row] === 1) continue;
      const group = groupOf[row] ?? 0;
      const value = values[row] ?? 0;
      const extreme = extremes[group] ?? 0;
      if (isMax ? value <= extreme : value >= extreme) continue;
      args[0] = datumOf(value, form);
      this.states.add(group, args, frame.context);
      extremes[group] = value;
    }
  }

  #extremesOfGroups(): Float64Array {
    const before = this.#extremes;
    if (before !== undefined && before.length >= this.#groupCount) return before;
    const extremes = new Float64Array(2 * this.#groupCount);
    extremes.fill(NaN);
    if (before !== undefined) extremes.set(before);
    this.#extremes = extremes;
    return extremes;
  }

  #addRows(
    block: ColumnBlock,
    selection: Selection,
    groupOf: Uint32Array,
    frame: Frame,
    from = 0,
    /** The arguments of the row at `from`, if they had to be waited for. */
    first?: Row,
  ): Eventual<number> {
    const { call, args, slots } = this.#aggregate;
    const { strict, keepsArguments } = call.fn;
    const { context, pacer } = frame;
    const { rows, count } = selection;
    const row: Datum[] = block.columns.map(() => null);
    let bytes = 0;
    for (let at = from; at < count; at++) {
      const place = rows[at] ?? 0;
      fillRow(row, slots, block, place);
      const values = (at === from && first) || args.makeNow(row, frame);
      if (values instanceof Promise) {
        const rest = this.#addRows.bind(this, block, selection, groupOf, frame, at);
        return values.then(rest).then(plus(bytes));
      }
      if (!strict || !values.includes(null)) {
        if (keepsArguments) bytes += rowBytes(values);
        this.states.add(groupOf[place] ?? 0, values, context);
      }
      const pause = pacer.paceAfter(rowTicks);
      if (pause === undefined) continue;
      const rest = this.#addRows.bind(this, block, selection, groupOf, frame, at + 1, undefined);
      return pause.then(rest).then(plus(bytes));
    }
    return bytes;
  }
}

function plus(some: number): (more: number) => number {
  return (more) => some + more;
}
