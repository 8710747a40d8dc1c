import type { Eventual } from "#base/and-then.ts";
import type { AggregateCall, Expression } from "#sql/bind/expression.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { FewGroups } from "#sql/execute/aggregate/few-groups.ts";
import { newGroupStates, type GroupStates } from "#sql/execute/aggregate/group-states.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { rowBytes } from "#sql/execute/memory-account.ts";
import type { Compiled } from "#sql/execute/operator.ts";
import { RowMaker } from "#sql/execute/operator.ts";
import { isHeavy } from "#sql/execute/row-work.ts";
import { fillRow, rowAt, type ColumnBlock } from "./block.ts";
import { datumAt, type Column, type DecimalColumn, type NumberColumn } from "./column.ts";
import {
  compileBlockMaker,
  compileBranches,
  compileColumnFilter,
  fitsBlock,
  isLong,
} from "./compute/compile-columns.ts";
import type { BlockMaker, Branches, ColumnFilter } from "./compute/compile-columns.ts";
import { isOrderedAsNumbers } from "./compute/comparisons.ts";
import { slotsOf } from "./compute/row-by-row.ts";
import { scaledNumbers, type ScaledNumbers } from "./compute/scaled-numbers.ts";
import { ExtremeRows } from "./extreme-rows.ts";
import { Selection } from "./selection.ts";
import { rowTicks } from "#sql/execute/ticks.ts";

/** One aggregate of a plan over columns; it has no state of a run. */
export interface ColumnAggregate {
  readonly call: AggregateCall;
  readonly args: RowMaker;
  readonly slots: readonly number[];
  /** The arguments of a whole block; undefined if they have to be made row by row. */
  readonly columns: BlockMaker | undefined;
  /** In place of that, for a CASE in an aggregate to which the order of the rows means nothing. */
  readonly branches: Branches | undefined;
  readonly filter: ColumnFilter | undefined;
}

/** Undefined: it needs whole rows, or has to wait for something. DISTINCT is left to the caller. */
export function compileColumnAggregate(
  call: AggregateCall,
  compile: (expression: Expression) => Compiled,
): ColumnAggregate | undefined {
  if (call.orderBy.length > 0 || call.fn.orderedSet !== undefined) return undefined;
  const args = new RowMaker(call.args.map(compile));
  if (args.suspends || isHeavy(args)) return undefined;
  const { filter } = call;
  if (filter !== undefined && (isLong(filter) || compile(filter).suspends)) return undefined;
  const [first] = call.args;
  const fits = call.args.every(fitsBlock);
  const isExactSum =
    ["sum", "avg", "count"].includes(call.fn.name) && newGroupStates(call).parts !== undefined;
  return {
    call,
    args,
    slots: [...new Set(call.args.flatMap(slotsOf))],
    columns: fits ? compileBlockMaker(call.args, compile) : undefined,
    branches: fits && isExactSum ? first && compileBranches(first, compile) : undefined,
    filter: filter && compileColumnFilter(filter, compile),
  };
}

const noValues = new Float64Array(0);

/** The state of one aggregate in all groups of a run. */
export class AggregateColumn {
  readonly #aggregate: ColumnAggregate;
  readonly #few: FewGroups;
  readonly states: GroupStates;
  readonly #own = new Selection();
  #extremes: ExtremeRows | undefined;

  /** The owner of the groups has `few` begin each block. */
  constructor(aggregate: ColumnAggregate, few: FewGroups, states = newGroupStates(aggregate.call)) {
    this.#aggregate = aggregate;
    this.#few = few;
    this.states = states;
  }

  /** Returns the bytes that the accumulators hold on to, for the caller to count. */
  async add(
    block: ColumnBlock,
    all: Selection,
    groupOf: Uint32Array,
    frame: Frame,
  ): Promise<number> {
    const { filter, columns, branches } = this.#aggregate;
    const selection = filter === undefined ? all : this.#own;
    if (filter !== undefined) {
      selection.takeFrom(all);
      await filter(block, selection, frame);
      if (selection.count === 0) return 0;
    }
    if (columns === undefined) return this.#addRows(block, selection, groupOf, frame);
    if (branches === undefined)
      return this.#addArguments(await columns(block, selection, frame), selection, groupOf, frame);
    for (const { column, taken } of await branches(block, selection, frame)) {
      await this.#addArguments(
        { rowCount: block.rowCount, columns: [column] },
        taken,
        groupOf,
        frame,
      );
    }
    return 0;
  }

  #addArguments(
    args: ColumnBlock,
    selection: Selection,
    groupOf: Uint32Array,
    frame: Frame,
  ): Eventual<number> {
    const isDone = args.columns.length <= 1 && this.#addColumn(args, selection, groupOf, frame);
    return isDone ? 0 : this.#addRows(args, selection, groupOf, frame);
  }

  /** False if that takes the datums. */
  #addColumn(
    { columns: [column], rowCount }: ColumnBlock,
    selection: Selection,
    groupOf: Uint32Array,
    frame: Frame,
  ): boolean {
    const { name, strict, argTypes } = this.#aggregate.call.fn;
    const { states } = this;
    if (column === undefined) {
      const { rows, count } = selection;
      const few = this.#few.ofRows(selection);
      states.addNumbers?.({ rows, count, groupOf, values: noValues, scale: 0, few });
      return states.addNumbers !== undefined;
    }
    if (name === "min" || name === "max") {
      const isOrdered =
        column.kind === "decimals" ||
        (column.kind === "numbers" && isOrderedAsNumbers(argTypes[0] ?? 0));
      if (isOrdered) this.#addExtremes(column, selection, groupOf, frame);
      return isOrdered;
    }
    if (!strict || states.addNumbers === undefined) return false;
    const numbers =
      name === "count"
        ? nullsOnly(column, selection, rowCount)
        : scaledNumbers(column, selection, rowCount);
    if (numbers === undefined) return false;
    this.#addNumbers(numbers, selection, groupOf);
    return true;
  }

  #addNumbers(
    { values, nulls, scale, shownScales }: ScaledNumbers,
    selection: Selection,
    groupOf: Uint32Array,
  ): void {
    const own = this.#own;
    if (nulls !== undefined) {
      if (selection !== own) own.takeFrom(selection);
      own.keepWhere(nulls, "zero");
    }
    const present = nulls === undefined ? selection : own;
    const { rows, count } = present;
    const few = this.#few.ofRows(present);
    this.states.addNumbers?.({ rows, count, groupOf, values, scale, shownScales, few });
  }

  #addExtremes(
    column: NumberColumn | DecimalColumn,
    selection: Selection,
    groupOf: Uint32Array,
    frame: Frame,
  ): void {
    this.#extremes ??= new ExtremeRows(this.#aggregate.call.fn.name === "max");
    for (const row of this.#extremes.candidates(column, selection, groupOf)) {
      this.states.add(groupOf[row] ?? 0, [datumAt(column, row)], frame.context);
    }
  }

  /** The block has the arguments, if the aggregate makes columns of them. */
  #addRows(
    block: ColumnBlock,
    selection: Selection,
    groupOf: Uint32Array,
    frame: Frame,
    from = 0,
    /** The arguments of the row at `from`, if they had to be waited for. */
    first?: Row,
  ): Eventual<number> {
    const { call, args, slots, columns } = this.#aggregate;
    const { strict, keepsArguments } = call.fn;
    const { context, pacer } = frame;
    const { rows, count } = selection;
    const row: Datum[] = block.columns.map(() => null);
    let bytes = 0;
    for (let at = from; at < count; at++) {
      const place = rows[at] ?? 0;
      const values =
        columns === undefined
          ? (at === from && first) || args.makeNow(fillRow(row, slots, block, place), frame)
          : rowAt(block.columns, place);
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

function nullsOnly(column: Column, { rows, count }: Selection, rowCount: number): ScaledNumbers {
  const plain = column.kind === "decimals" ? column.coefficients : column;
  if ("nulls" in plain) return { values: noValues, nulls: plain.nulls, scale: 0 };
  const nulls = new Uint8Array(rowCount);
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    if (datumAt(plain, row) === null) nulls[row] = 1;
  }
  return { values: noValues, nulls, scale: 0 };
}

function plus(some: number): (more: number) => number {
  return (more) => some + more;
}
