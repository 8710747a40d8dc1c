import type { Call, Expression } from "#sql/bind/expression.ts";
import { callsVolatile, childrenOf } from "#sql/bind/expression-walk.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { compareNumeric, Numeric, truncateToScale } from "#sql/types/numeric.ts";
import type { Frame } from "#sql/execute/frame.ts";
import { evaluateNow, type Compiled } from "#sql/execute/operator.ts";
import { isHeavy, rowWorkOf } from "#sql/execute/row-work.ts";
import { datumAt, type NumberColumn } from "./column.ts";
import type { Selection } from "./selection.ts";
import type { ColumnBlock } from "./table-columns.ts";

/** Leaves those rows of the block in the selection for which a condition is true. Undefined: it is done, without a pause. */
export type ColumnFilter = (
  block: ColumnBlock,
  selection: Selection,
  frame: Frame,
) => Promise<void> | undefined;

/** Undefined: the condition has to wait for something, such as a subquery, or is too long for a block of rows in one go. */
export function compileColumnFilter(
  condition: Expression,
  compile: (expression: Expression) => Compiled,
): ColumnFilter | undefined {
  const filters: ColumnFilter[] = [];
  if (isHeavy({ rowWork: rowWorkOf(condition) })) return undefined;
  for (const part of condition.kind === "and" ? condition.args : [condition]) {
    const compiled = compile(part);
    if (compiled.suspends) return undefined;
    filters.push(comparison(part, compile, compiled) ?? rowByRow(part, compiled));
  }
  const [only] = filters;
  if (filters.length === 1 && only !== undefined) return only;
  return filters.reduceRight(both);
}

function both(second: ColumnFilter, first: ColumnFilter): ColumnFilter {
  const rest: ColumnFilter = (block, selection, frame) =>
    selection.count > 0 ? second(block, selection, frame) : undefined;
  return (block, selection, frame) => {
    const filtering = first(block, selection, frame);
    if (filtering === undefined) return rest(block, selection, frame);
    return filtering.then(() => rest(block, selection, frame));
  };
}

/** The slots of the input row that the expression reads. It has no subqueries. */
export function slotsOf(expression: Expression): readonly number[] {
  const slots = new Set<number>();
  const visit = (one: Expression): void => {
    if (one.kind === "column") slots.add(one.slot);
    for (const child of childrenOf(one)) visit(child);
  };
  visit(expression);
  return [...slots];
}

/** Puts the values of a block's row where evaluators look for them. */
export function fillRow(
  row: Datum[],
  slots: readonly number[],
  { columns }: ColumnBlock,
  at: number,
): Row {
  for (const slot of slots) {
    const column = columns[slot];
    if (column !== undefined) row[slot] = datumAt(column, at);
  }
  return row;
}

function rowByRow(condition: Expression, compiled: Compiled): ColumnFilter {
  const slots = slotsOf(condition);
  const [only] = slots;
  const isOfOneColumn = slots.length === 1 && !callsVolatile(condition);
  const rowWork = rowWorkOf(condition);
  return (block, selection, frame) => {
    const row: Datum[] = block.columns.map(() => null);
    const { pacer } = frame;
    const { rows, count } = selection;
    const column = isOfOneColumn && only !== undefined ? block.columns[only] : undefined;
    const texts = column?.kind === "texts" ? column : undefined;
    // The same text has the same answer: 1 for true, 2 for anything else.
    const answers = texts === undefined ? noAnswers : new Uint8Array(texts.texts.length);
    /** `first` is the result for the row at `from`, if that had to be waited for. */
    const filterFrom = (
      from: number,
      keptBefore: number,
      first?: Datum,
    ): Promise<void> | undefined => {
      let kept = keptBefore;
      for (let at = from; at < count; at++) {
        const place = rows[at] ?? 0;
        const text = texts === undefined ? 0 : (texts.places[place] ?? 0);
        const known = texts === undefined ? 0 : answers[text];
        if (known !== 0) {
          if (known === 1) rows[kept++] = place;
          continue;
        }
        const result =
          at === from && first !== undefined
            ? first
            : evaluateNow(compiled, fillRow(row, slots, block, place), frame);
        if (typeof result === "object" && result instanceof Promise)
          return result.then(filterFrom.bind(undefined, at, kept));
        const passes = result === true;
        if (passes) rows[kept++] = place;
        if (texts !== undefined) answers[text] = passes ? 1 : 2;
        const pause = pacer.paceAfter(rowWork);
        if (pause !== undefined)
          return pause.then(filterFrom.bind(undefined, at + 1, kept, undefined));
      }
      selection.count = kept;
      return undefined;
    };
    return filterFrom(0, 0);
  };
}

const noAnswers = new Uint8Array(0);

type Test = (column: NumberColumn, limit: number, selection: Selection) => void;

/** Where a value may be no number, it is greater than all that are: so `>` is "not at most". */
const tests: Readonly<Record<string, Test>> = {
  "=": ({ values }, limit, selection) => {
    const { rows, count } = selection;
    let kept = 0;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      if (values[row] === limit) rows[kept++] = row;
    }
    selection.count = kept;
  },
  "<>": ({ values }, limit, selection) => {
    const { rows, count } = selection;
    let kept = 0;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      if (values[row] !== limit) rows[kept++] = row;
    }
    selection.count = kept;
  },
  "<": ({ values }, limit, selection) => {
    const { rows, count } = selection;
    let kept = 0;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      if ((values[row] ?? 0) < limit) rows[kept++] = row;
    }
    selection.count = kept;
  },
  "<=": ({ values }, limit, selection) => {
    const { rows, count } = selection;
    let kept = 0;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      if ((values[row] ?? 0) <= limit) rows[kept++] = row;
    }
    selection.count = kept;
  },
  ">": ({ values }, limit, selection) => {
    const { rows, count } = selection;
    let kept = 0;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      if (!((values[row] ?? 0) <= limit)) rows[kept++] = row;
    }
    selection.count = kept;
  },
  ">=": ({ values }, limit, selection) => {
    const { rows, count } = selection;
    let kept = 0;
    for (let at = 0; at < count; at++) {
      const row = rows[at] ?? 0;
      if (!((values[row] ?? 0) < limit)) rows[kept++] = row;
    }
    selection.count = kept;
  },
};

const mirrored: Readonly<Record<string, string>> = {
  "=": "=",
  "<>": "<>",
  "<": ">",
  "<=": ">=",
  ">": "<",
  ">=": "<=",
};

/** Types that are compared as numbers, also with others of their family. */
const families: readonly (readonly number[])[] = [
  [oids.int2, oids.int4, oids.int8],
  [oids.float4],
  [oids.float8],
  [oids.date],
  [oids.timestamp],
  [oids.timestamptz],
];

export function isOrderedAsNumbers(typeOid: number): boolean {
  return families.some((family) => family.includes(typeOid));
}

function isComparedAsNumbers({ syntax, fn }: Call): boolean {
  const [left = 0, right = 0] = fn.argTypes;
  return (
    syntax === "operator" &&
    fn.name in tests &&
    ((left === oids.numeric && right === oids.numeric) ||
      families.some((family) => family.includes(left) && family.includes(right)))
  );
}

function isFixed({ kind }: Expression): boolean {
  return kind === "constant" || kind === "parameter" || kind === "outer";
}

/** A comparison of a column of numbers with one value; undefined: the condition is none. */
function comparison(
  condition: Expression,
  compile: (expression: Expression) => Compiled,
  compiled: Compiled,
): ColumnFilter | undefined {
  if (condition.kind !== "call" || !isComparedAsNumbers(condition)) return undefined;
  const [left, right] = condition.args;
  if (left === undefined || right === undefined) return undefined;
  const isMirrored = right.kind === "column";
  const column = isMirrored ? right : left;
  const operand = isMirrored ? left : right;
  if (column.kind !== "column" || !isFixed(operand)) return undefined;
  const test = tests[(isMirrored ? mirrored[condition.fn.name] : condition.fn.name) ?? ""];
  if (test === undefined) return undefined;
  const { slot } = column;
  const limitOf = compile(operand).evaluate;
  const otherwise = rowByRow(condition, compiled);
  return (block, selection, frame) => {
    const limit = limitOf(noRow, frame);
    const stored = block.columns[slot];
    const values = stored?.kind === "decimals" ? stored.coefficients : stored;
    const number = stored?.kind === "decimals" ? atScale(limit, stored.scale) : exactNumber(limit);
    if (limit === null) selection.count = 0;
    else if (values?.kind !== "numbers" || number === undefined) {
      return otherwise(block, selection, frame);
    } else {
      if (values.nulls !== undefined) dropNulls(values.nulls, selection);
      test(values, number, selection);
    }
    return undefined;
  };
}

function exactNumber(limit: Datum): number | undefined {
  if (typeof limit === "number") return Number.isNaN(limit) ? undefined : limit;
  return typeof limit === "bigint" && BigInt(Number(limit)) === limit ? Number(limit) : undefined;
}

/** What compares with coefficients of the scale as the numeric does with their values: a half, if it lies between two. */
function atScale(limit: Datum, scale: number): number | undefined {
  if (!(limit instanceof Numeric) || limit.kind !== "finite") return undefined;
  const cut = truncateToScale(limit, scale);
  const number = Number(cut.coefficient);
  return Math.abs(number) < 2 ** 51
    ? number + Math.sign(compareNumeric(limit, cut)) / 2
    : undefined;
}

const noRow: Row = [];

export function dropNulls(nulls: Uint8Array, selection: Selection): void {
  const { rows, count } = selection;
  let kept = 0;
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    if (nulls[row] === 0) rows[kept++] = row;
  }
  selection.count = kept;
}
