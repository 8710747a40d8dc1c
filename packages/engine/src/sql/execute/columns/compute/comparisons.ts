import type { Call } from "#sql/bind/expression.ts";
import { columnAt, type ColumnBlock } from "#sql/execute/columns/block.ts";
import { onlyValueOf } from "#sql/execute/columns/column.ts";
import type { Selection } from "#sql/execute/columns/selection.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { comparatorFor, type Comparator } from "#sql/types/compare.ts";
import type { Datum } from "#sql/types/datum.ts";
import { compareNumeric, Numeric, truncateToScale } from "#sql/types/numeric.ts";
import { ordersBeside } from "./orders-beside.ts";
import { nullsOfBoth, rescaled, scaledNumbers, type ScaledNumbers } from "./scaled-numbers.ts";

/** A bit for each way in which a value can stand to the limit. What is no number is greater than all that are. */
const [greater, equal, less] = [1, 2, 4];

/** The outcomes that each operator lets pass. */
const tests: Readonly<Record<string, number>> = {
  "=": equal,
  "<>": less | greater,
  "<": less,
  "<=": less | equal,
  ">": greater,
  ">=": greater | equal,
};

/** 1 or 0, without a branch to mispredict. */
function passes(value: number, limit: number, outcomes: number): number {
  return (outcomes >> (2 * +(value < limit) + +(value === limit))) & 1;
}

/** It takes four rows at a time, for the reason that `GroupStates.addNumbers` gives. */
function keepPassing(
  { values }: ScaledNumbers,
  limit: number,
  outcomes: number,
  selection: Selection,
): void {
  const { rows, count } = selection;
  let at = selection.isDense ? count & ~3 : 0;
  let kept =
    values instanceof Int32Array
      ? keepDenseIntegers(values, integersPassing(limit, outcomes), rows, at)
      : keepDense(values, limit, outcomes, rows, at);
  for (; at + 4 <= count; at += 4) {
    const first = rows[at] ?? 0;
    const second = rows[at + 1] ?? 0;
    const third = rows[at + 2] ?? 0;
    const fourth = rows[at + 3] ?? 0;
    const secondAt = kept + passes(values[first] ?? 0, limit, outcomes);
    const thirdAt = secondAt + passes(values[second] ?? 0, limit, outcomes);
    const fourthAt = thirdAt + passes(values[third] ?? 0, limit, outcomes);
    const next = fourthAt + passes(values[fourth] ?? 0, limit, outcomes);
    rows[kept] = first;
    rows[secondAt] = second;
    rows[thirdAt] = third;
    rows[fourthAt] = fourth;
    kept = next;
  }
  for (; at < count; at++) {
    const row = (rows[kept] = rows[at] ?? 0);
    kept += passes(values[row] ?? 0, limit, outcomes);
  }
  selection.count = kept;
}

/** The same for the first `count` rows of a block, a multiple of four. Returns how many it has kept. */
function keepDense(
  values: Float64Array,
  limit: number,
  outcomes: number,
  rows: Uint32Array,
  count: number,
): number {
  let kept = 0;
  for (let row = 0; row < count; row += 4) {
    const secondAt = kept + passes(values[row] ?? 0, limit, outcomes);
    const thirdAt = secondAt + passes(values[row + 1] ?? 0, limit, outcomes);
    const fourthAt = thirdAt + passes(values[row + 2] ?? 0, limit, outcomes);
    const next = fourthAt + passes(values[row + 3] ?? 0, limit, outcomes);
    rows[kept] = row;
    rows[secondAt] = row + 1;
    rows[thirdAt] = row + 2;
    rows[fourthAt] = row + 3;
    kept = next;
  }
  return kept;
}

/** So many integers of 32 bits from `first` on. Behind the greatest comes the least, so those that differ from one are such a run, too. */
interface IntegerRun {
  readonly first: number;
  readonly count: number;
}

const integers = { min: -(2 ** 31), end: 2 ** 31 } as const;

function integersPassing(limit: number, outcomes: number): IntegerRun {
  const clamp = (value: number): number => Math.min(integers.end, Math.max(integers.min, value));
  const [equalFrom, greaterFrom] = [clamp(Math.ceil(limit)), clamp(Math.floor(limit) + 1)];
  const count =
    (outcomes & less ? equalFrom - integers.min : 0) +
    (outcomes & equal ? greaterFrom - equalFrom : 0) +
    (outcomes & greater ? integers.end - greaterFrom : 0);
  if (outcomes & greater) return { first: outcomes & equal ? equalFrom : greaterFrom, count };
  return { first: outcomes & less ? integers.min : equalFrom, count };
}

/** One comparison tells whether an integer is in a run, where `passes` takes two and a shift. */
function keepDenseIntegers(
  values: Int32Array,
  run: IntegerRun,
  rows: Uint32Array,
  count: number,
): number {
  if (run.count === 0) return 0;
  // Both sides are shifted to be compared with signs.
  const first = (run.first + integers.min) | 0;
  const last = (run.count - 1 + integers.min) | 0;
  let kept = 0;
  for (let row = 0; row < count; row += 4) {
    const secondAt = kept + +((((values[row] ?? 0) - first) | 0) <= last);
    const thirdAt = secondAt + +((((values[row + 1] ?? 0) - first) | 0) <= last);
    const fourthAt = thirdAt + +((((values[row + 2] ?? 0) - first) | 0) <= last);
    const next = fourthAt + +((((values[row + 3] ?? 0) - first) | 0) <= last);
    rows[kept] = row;
    rows[secondAt] = row + 1;
    rows[thirdAt] = row + 2;
    rows[fourthAt] = row + 3;
    kept = next;
  }
  return kept;
}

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

export function isComparedAsNumbers({ syntax, fn }: Call): boolean {
  const [left = 0, right = 0] = fn.argTypes;
  return (
    syntax === "operator" &&
    fn.name in tests &&
    ((left === oids.numeric && right === oids.numeric) ||
      families.some((family) => family.includes(left) && family.includes(right)))
  );
}

/** A column of these is compared with one value by its stored bytes, or by its dictionary. */
const sequenceTypes: readonly number[] = [oids.uuid, oids.bytea, oids.text, oids.bpchar];

/** Undefined unless the call compares two values of such a type. */
export function sequenceComparator({ syntax, fn }: Call): Comparator | undefined {
  const [left = 0, right] = fn.argTypes;
  const isComparison = syntax === "operator" && fn.name in tests && left === right;
  return isComparison && sequenceTypes.includes(left) ? comparatorFor(left) : undefined;
}

/** Leaves the rows for which the block's two columns compare so. False, with no row removed, if that takes a call for each. `compare`: see `sequenceComparator`. */
export function compareColumns(
  symbol: string,
  block: ColumnBlock,
  selection: Selection,
  compare?: Comparator,
): boolean {
  const [left, right] = [columnAt(block, 0), columnAt(block, 1)];
  const isMirrored = onlyValueOf(left) !== undefined;
  const column = isMirrored ? right : left;
  const value = onlyValueOf(isMirrored ? left : right);
  const outcomes = tests[isMirrored ? (mirrored[symbol] ?? "") : symbol];
  if (outcomes === undefined) return false;
  if (value === null) {
    selection.count = 0;
    return true;
  }
  if (column.kind === "stored" || compare !== undefined) {
    const orders =
      value === undefined ? undefined : ordersBeside(column, value, selection, compare);
    if (orders === undefined) return false;
    if (orders.nulls !== undefined) selection.keepWhere(orders.nulls, "zero");
    keepPassing(orders, 0, outcomes, selection);
    return true;
  }
  const numbers = scaledNumbers(column, selection, block.rowCount);
  if (numbers === undefined) return false;
  const other = value === undefined ? scaledNumbers(right, selection, block.rowCount) : undefined;
  const tested = value === undefined ? other && differences(numbers, other, selection) : numbers;
  const limit = value === undefined ? 0 : (atScale(value, numbers.scale) ?? exactNumber(value));
  if (tested === undefined || limit === undefined) return false;
  if (tested.nulls !== undefined) selection.keepWhere(tested.nulls, "zero");
  keepPassing(tested, limit, outcomes, selection);
  return true;
}

/** They may be rounded, but have the right sign. Undefined if one is no number. */
function differences(
  one: ScaledNumbers,
  other: ScaledNumbers,
  selection: Selection,
): ScaledNumbers | undefined {
  const scale = Math.max(one.scale, other.scale);
  const left = rescaled(one, scale, selection)?.values;
  const right = rescaled(other, scale, selection)?.values;
  if (left === undefined || right === undefined) return undefined;
  const { rows, count } = selection;
  const values = new Float64Array(left.length);
  for (let at = 0; at < count; at++) {
    const row = rows[at] ?? 0;
    if (Number.isNaN((values[row] = (left[row] ?? 0) - (right[row] ?? 0)))) return undefined;
  }
  return { values, nulls: nullsOfBoth(one, other), scale };
}

export function exactNumber(limit: Datum): number | undefined {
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
