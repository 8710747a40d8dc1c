import type { Eventual } from "#base/and-then.ts";
import { once } from "#base/once.ts";
import type { Call, Case, Expression } from "#sql/bind/expression.ts";
import { callsVolatile, hasEffects, isOfRowAlone } from "#sql/bind/expression-walk.ts";
import { columnAt, type ColumnBlock } from "#sql/execute/columns/block.ts";
import { datumAt, fixedColumn, onlyValueOf, type Column } from "#sql/execute/columns/column.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import { oncePerRun } from "#sql/execute/compile-membership.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { evaluateOne, type Compiled } from "#sql/execute/operator.ts";
import { isHeavy, rowWorkOf } from "#sql/execute/row-work.ts";
import { isOfAnySize } from "#sql/execute/ticks.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Comparator } from "#sql/types/compare.ts";
import type { Datum } from "#sql/types/datum.ts";
import { kernelOf, type Kernel } from "./arithmetic.ts";
import { compareColumns, isComparedAsNumbers, sequenceComparator } from "./comparisons.ts";
import { memberSieveOf } from "./member-search.ts";
import { asListTest, NumberList, type ListTest } from "./number-lists.ts";
import { RowByRow, slotsOf } from "./row-by-row.ts";
import { scaledNumbers } from "./scaled-numbers.ts";

/*
 * Expressions over blocks. No part is evaluated for a row that would not get to it by itself, so `x <> 0 AND 1 / x > 1` and the
 * branches of CASE raise no other errors than they do in rows. Most plans never see a block, so all is compiled on its first use.
 */

/** The selection is not empty. */
type OverBlock<Result> = (
  block: ColumnBlock,
  selection: Selection,
  frame: Frame,
) => Eventual<Result>;
type ColumnValue = OverBlock<Column>;
/** Leaves those rows in the selection for which a condition is true. */
export type ColumnFilter = OverBlock<void>;
/** A block with a column for each of some expressions. */
export type BlockMaker = OverBlock<ColumnBlock>;

export type Compile = (expression: Expression) => Compiled;

export function compileColumnFilter(condition: Expression, compile: Compile): ColumnFilter {
  const compiled = once(() =>
    isLong(condition) || hasEffects(condition)
      ? filterByRows(condition, compile)
      : filterOf(condition, compile),
  );
  return (block, selection, frame) => compiled()(block, selection, frame);
}

export function compileBlockMaker(
  expressions: readonly Expression[],
  compile: Compile,
): BlockMaker {
  const values = once(() =>
    expressions.map((one) => (isLong(one) ? valueByRows(one, compile) : valueOf(one, compile))),
  );
  return async (block, selection, frame) => {
    const columns: Column[] = [];
    for (const value of values()) {
      const column = value(block, selection, frame);
      columns.push(column instanceof Promise ? await column : column);
    }
    const pause = frame.pacer.paceAfter(selection.count);
    if (pause !== undefined) await pause;
    return { rowCount: block.rowCount, columns };
  };
}

/** Whether it may be computed for a whole block before any value is used: nobody could tell, and the values are short. */
export function fitsBlock(expression: Expression): boolean {
  const inner = withoutRelabel(expression);
  if (inner.kind === "column") return true;
  return (!isOfAnySize(inner) || inner.result.type.oid === oids.numeric) && isOfRowAlone(inner);
}

/** The same for a select list. One `random()` in it, as for a sample by ORDER BY, gives each row the number that it would get by itself. */
export function listFitsBlock(list: readonly Expression[]): boolean {
  const [other, ...more] = list.filter((one) => !fitsBlock(one));
  const isRandom = other?.kind === "call" && other.fn.name === "random" && other.args.length === 0;
  return other === undefined || (isRandom && more.length === 0);
}

export function isLong(expression: Expression): boolean {
  return isHeavy({ rowWork: rowWorkOf(expression) });
}

function filterOf(condition: Expression, compile: Compile): ColumnFilter {
  if (condition.kind === "and") return allOf(condition.args.map((arg) => filterOf(arg, compile)));
  if (callsVolatile(condition)) return filterByRows(condition, compile);
  if (condition.kind === "or") return anyOf(condition.args.map((arg) => filterOf(arg, compile)));
  if (isFixed(condition)) {
    const value = fixedValue(condition, compile);
    return async (block, selection, frame) => {
      if (datumAt(await value(block, selection, frame), 0) !== true) selection.count = 0;
    };
  }
  if (condition.kind === "call" && isComparedAsNumbers(condition) && condition.args.some(isQuick)) {
    return comparison(condition, compile);
  }
  if (condition.kind === "call" && isOfColumnAndValue(condition)) {
    const compare = sequenceComparator(condition);
    if (compare !== undefined) return comparison(condition, compile, compare);
  }
  const byRows = filterByRows(condition, compile);
  const sieve = memberSieveOf(condition);
  if (sieve !== undefined) {
    return (block, selection, frame) => {
      sieve(block, selection, frame);
      return selection.count > 0 ? byRows(block, selection, frame) : undefined;
    };
  }
  const listTest = asListTest(condition);
  if (listTest?.arg.kind === "column")
    return listFilter(listTest, listTest.arg.slot, compile, byRows);
  if (condition.kind !== "nullTest" || condition.arg.kind !== "column") return byRows;
  const { negated, arg } = condition;
  return (block, selection, frame) => {
    const column = columnAt(block, arg.slot);
    const numbers = column.kind === "decimals" ? column.coefficients : column;
    if (numbers.kind !== "numbers") return byRows(block, selection, frame);
    if (numbers.nulls !== undefined)
      selection.keepWhere(numbers.nulls, negated ? "zero" : "notZero");
    else if (!negated) selection.count = 0;
  };
}

function listFilter(
  { values, negated }: ListTest,
  slot: number,
  compile: Compile,
  byRows: ColumnFilter,
): ColumnFilter {
  const compiled = values.map(compile);
  const isForAll = values.every(({ kind }) => kind === "constant");
  const listOf = oncePerRun(
    isForAll,
    (frame) => NumberList.of(compiled.map((one) => one.evaluate([], frame))) ?? null,
  );
  return (block, selection, frame) => {
    const list = listOf(frame);
    const numbers = list && scaledNumbers(columnAt(block, slot), selection, block.rowCount);
    return list && numbers
      ? list.keep(numbers, selection, negated)
      : byRows(block, selection, frame);
  };
}

function allOf(filters: readonly ColumnFilter[]): ColumnFilter {
  return async (block, selection, frame) => {
    for (const filter of filters) if (selection.count > 0) await filter(block, selection, frame);
  };
}

function anyOf(filters: readonly ColumnFilter[]): ColumnFilter {
  return async (block, selection, frame) => {
    const failed = selection.copy();
    for (const filter of filters) await takePassing(filter, block, failed, frame);
    selection.remove(failed);
  };
}

/** Moves the rows that pass out of `rest`. */
async function takePassing(
  filter: ColumnFilter | undefined,
  block: ColumnBlock,
  rest: Selection,
  frame: Frame,
): Promise<Selection> {
  const passing = rest.copy();
  if (passing.count > 0) await filter?.(block, passing, frame);
  rest.remove(passing);
  return passing;
}

function isOfColumnAndValue({ args }: Call): boolean {
  return args.some(isFixed) && args.some((arg) => withoutRelabel(arg).kind === "column");
}

function comparison(call: Call, compile: Compile, compare?: Comparator): ColumnFilter {
  const argsOf = compileBlockMaker(call.args, compile);
  const byRows = once(() => filterByRows(overArguments(call), compile));
  return async (block, selection, frame) => {
    const args = await argsOf(block, selection, frame);
    if (!compareColumns(call.fn.name, args, selection, compare))
      await byRows()(args, selection, frame);
  };
}

function valueOf(written: Expression, compile: Compile): ColumnValue {
  const expression = withoutRelabel(written);
  if (expression.kind === "column") return (block) => columnAt(block, expression.slot);
  if (callsVolatile(expression)) return valueByRows(expression, compile);
  if (isFixed(expression)) return fixedValue(expression, compile);
  if (!isQuick(expression)) return valueByRows(expression, compile);
  if (expression.kind === "case") return caseValue(expression, compile);
  const kernel = expression.kind === "call" ? kernelOf(expression) : undefined;
  return expression.kind === "call" && kernel !== undefined
    ? kernelValue(expression, kernel, compile)
    : valueByRows(expression, compile);
}

/** Whether some of it is computed without a call for each row. */
function isQuick(written: Expression): boolean {
  const expression = withoutRelabel(written);
  if (expression.kind === "case") return expression.operand === undefined;
  if (expression.kind !== "call") return expression.kind === "column";
  return kernelOf(expression) !== undefined && expression.args.some(isQuick);
}

function kernelValue(call: Call, kernel: Kernel, compile: Compile): ColumnValue {
  const argsOf = compileBlockMaker(call.args, compile);
  const byRows = once(() => valueByRows(overArguments(call), compile));
  return async (block, selection, frame) => {
    const args = await argsOf(block, selection, frame);
    const numbers = args.columns.map((column) => scaledNumbers(column, selection, args.rowCount));
    const result = numbers.every((one) => one !== undefined) && kernel(numbers, selection);
    return result || byRows()(args, selection, frame);
  };
}

/** Gives the values of each branch, and the rows that take it. */
export type Branches = OverBlock<readonly { readonly column: Column; readonly taken: Selection }[]>;

/** Undefined unless it is a CASE whose branches can be computed one after the other. It fits a block, and is not long. */
export function compileBranches(expression: Expression, compile: Compile): Branches | undefined {
  return expression.kind === "case" && isQuick(expression)
    ? branchesOf(expression, compile)
    : undefined;
}

function branchesOf({ branches, otherwise }: Case, compile: Compile): Branches {
  const compiled = once(() =>
    [...branches, { when: undefined, then: otherwise }].map(({ when, then }) => ({
      filter: when && filterOf(when, compile),
      value: valueOf(then, compile),
    })),
  );
  return async (block, selection, frame) => {
    const parts = [];
    const rest = selection.copy();
    for (const { filter, value } of compiled()) {
      const taken = await takePassing(filter, block, rest, frame);
      if (taken.count > 0) parts.push({ column: await value(block, taken, frame), taken });
    }
    return parts;
  };
}

function caseValue(expression: Case, compile: Compile): ColumnValue {
  const branches = branchesOf(expression, compile);
  return async (block, selection, frame) => {
    const merged = {
      kind: "coded" as const,
      dictionary: [],
      codes: new Uint32Array(block.rowCount),
    };
    for (const { column, taken } of await branches(block, selection, frame))
      mergeInto(merged, column, taken);
    return merged;
  };
}

function mergeInto(
  { dictionary, codes }: { readonly dictionary: Datum[]; readonly codes: Uint32Array },
  column: Column,
  { rows, count }: Selection,
): void {
  const hasOneValue = onlyValueOf(column) !== undefined;
  for (let at = 0; at < count; at++) {
    const place = rows[at] ?? 0;
    if (at === 0 || !hasOneValue) dictionary.push(datumAt(column, place));
    codes[place] = dictionary.length - 1;
  }
}

/** It is not volatile. */
function isFixed(expression: Expression): boolean {
  return slotsOf(expression).length === 0;
}

function fixedValue(expression: Expression, compile: Compile): ColumnValue {
  const compiled = compile(expression);
  return async ({ rowCount }, _selection, frame) =>
    fixedColumn(await evaluateOne(compiled, [], frame), rowCount);
}

function valueByRows(expression: Expression, compile: Compile): ColumnValue {
  const byRows = new RowByRow(expression, compile(expression));
  return (block, selection, frame) => byRows.compute(block, selection, frame);
}

function filterByRows(condition: Expression, compile: Compile): ColumnFilter {
  const byRows = new RowByRow(condition, compile(condition));
  return (block, selection, frame) => byRows.filter(block, selection, frame);
}

/** The call over a block of its arguments. Plain values stay in it, so that it may be of one column. */
function overArguments(call: Call): Call {
  const args = call.args.map((arg, slot): Expression =>
    arg.kind === "constant" || arg.kind === "parameter"
      ? arg
      : { kind: "column", slot, name: "", result: arg.result },
  );
  return { ...call, args };
}

function withoutRelabel(expression: Expression): Expression {
  const inner = expression.kind === "call" && expression.syntax === "relabel" && expression.args[0];
  return inner ? withoutRelabel(inner) : expression;
}
