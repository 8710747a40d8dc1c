import { assert } from "#base/assert.ts";
import { SqlError } from "#base/errors.ts";
import type { ArrayConstructor, Expression, Subscript } from "#sql/bind/expression.ts";
import { arrayOf } from "#sql/types/array-text.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { SqlArray } from "#sql/types/datum.ts";
import { getType, isTrueArrayType } from "#sql/types/type.ts";
import { evaluateAll } from "./compile-call.ts";
import { hashedListMin, oncePerRun } from "./compile-membership.ts";
import { detached } from "./detached-part.ts";
import type { Evaluator, Frame } from "./frame.ts";

/** ARRAY[…]: of elements, or of arrays that must all have one shape and become its rows. */
export function compileArrayConstructor(
  expression: ArrayConstructor,
  compile: (item: Expression) => Evaluator,
): Evaluator {
  const elementOid = expression.result.type.elementOid;
  const valuesOf = compileItems(expression.items, compile);
  const isNested = expression.items.some((item) => isTrueArrayType(item.result.type.oid));
  const make: Evaluator = (row, frame) => {
    const values = valuesOf(row, frame);
    return isNested ? nestArrays(values, elementOid) : arrayOf(elementOid, values);
  };
  // `tags && ARRAY[1, 2, …]` has one array for all rows, and so one set of its items.
  if (isMadeOf(expression, ["constant"])) {
    let made: Datum | undefined;
    return (row, frame) => (made ??= make(row, frame));
  }
  const isLong = expression.items.length >= hashedListMin;
  if (!isLong || !isMadeOf(expression, ["constant", "parameter"])) return make;
  const ofRun = oncePerRun(false, (frame) => make([], frame));
  return (_, frame) => ofRun(frame);
}

/** ORMs send lists of thousands of parameters. An evaluator for each would take long to make, and longer to collect. */
function compileItems(
  items: readonly Expression[],
  compile: (item: Expression) => Evaluator,
): (row: Row, frame: Frame) => Datum[] {
  if (items.every((item) => item.kind === "parameter")) {
    const slots = items.map(({ index }) => index - 1);
    return (_, frame) => slots.map((slot) => frame.run.parameters[slot] ?? null);
  }
  const evaluators = items.map((item) => compile(item));
  return (row, frame) => evaluateAll(evaluators, row, frame);
}

function isMadeOf({ items }: ArrayConstructor, kinds: readonly Expression["kind"][]): boolean {
  return items.every((item) =>
    item.kind === "array" ? isMadeOf(item, kinds) : kinds.includes(item.kind),
  );
}

/** Arrays as the rows of an array of one dimension more. NULL counts as an empty array. */
function nestArrays(values: readonly Datum[], elementOid: number): SqlArray {
  const shape = values.find(isFilled)?.dimensions;
  if (shape === undefined) return new SqlArray(elementOid, [], []);
  const items: Datum[] = [];
  for (const value of values) {
    if (!isFilled(value) || !isSameShape(shape, value.dimensions)) throw shapeMismatch();
    for (const item of value.items) items.push(item);
  }
  return new SqlArray(elementOid, items, [{ length: values.length, lowerBound: 1 }, ...shape]);
}

function isFilled(value: Datum): value is SqlArray {
  return value instanceof SqlArray && value.dimensions.length > 0;
}

/** ARRAY(SELECT array): as nestArrays, but with neither NULL nor empty arrays among them. */
export function stackArrays(values: readonly Datum[], elementOid: number): SqlArray {
  let shape: SqlArray["dimensions"] | undefined;
  for (const value of values) {
    if (value === null) {
      throw new SqlError("null_value_not_allowed", "cannot accumulate null arrays");
    }
    if (!isFilled(value)) {
      throw new SqlError("array_subscript_error", "cannot accumulate empty arrays");
    }
    shape ??= value.dimensions;
    if (!isSameShape(shape, value.dimensions)) {
      throw new SqlError(
        "array_subscript_error",
        "cannot accumulate arrays of different dimensionality",
      );
    }
  }
  return nestArrays(values, elementOid);
}

function isSameShape(one: SqlArray["dimensions"], other: SqlArray["dimensions"]): boolean {
  return (
    one.length === other.length &&
    one.every((dimension, at) => dimension.length === other[at]?.length)
  );
}

function shapeMismatch(): SqlError {
  return new SqlError(
    "array_subscript_error",
    "multidimensional arrays must have array expressions with matching dimensions",
  );
}

/** Reading outside the bounds gives NULL; a slice outside gives an empty array. */
export function compileSubscript(
  expression: Subscript,
  compile: (part: Expression) => Evaluator,
): Evaluator {
  const array = compile(expression.arg);
  const { parts } = getType(expression.arg.result.type.oid);
  const isSlice = expression.indexes.some((index) => index.isSlice);
  const elementOid = getType(expression.arg.result.type.oid).elementOid;
  // As those of string_to_array, its items may be parts of one long text.
  const isComputed = expression.arg.kind === "call";
  const bounds = expression.indexes.map((index) => ({
    lower: index.lower === undefined ? undefined : compile(index.lower),
    upper: index.upper === undefined ? undefined : compile(index.upper),
    isSlice: index.isSlice,
  }));
  return (row, frame) => {
    const whole = array(row, frame);
    if (whole === null) return null;
    const value = parts === undefined ? whole : parts(whole);
    assert(value instanceof SqlArray, "a subscript is taken of something that is no array");
    const ranges: { lower: number | undefined; upper: number | undefined }[] = [];
    for (const bound of bounds) {
      const lower = bound.lower?.(row, frame);
      const upper = bound.upper?.(row, frame);
      if (lower === null || upper === null) return null;
      const upperNumber = upper === undefined ? undefined : Number(upper);
      ranges.push({
        // A plain index among slices means a slice from 1.
        lower: bound.isSlice || !isSlice ? (lower === undefined ? undefined : Number(lower)) : 1,
        upper: upperNumber,
      });
    }
    if (isSlice) return slice(value, ranges, elementOid);
    return isComputed ? detached(element(value, ranges)) : element(value, ranges);
  };
}

function element(
  array: SqlArray,
  indexes: readonly { readonly upper: number | undefined }[],
): Datum {
  if (indexes.length !== array.dimensions.length) return null;
  let offset = 0;
  for (let at = 0; at < indexes.length; at++) {
    const dimension = array.dimensions[at];
    const index = indexes[at]?.upper;
    if (dimension === undefined || index === undefined) return null;
    const position = index - dimension.lowerBound;
    if (position < 0 || position >= dimension.length) return null;
    offset = offset * dimension.length + position;
  }
  return array.items[offset] ?? null;
}

function slice(
  array: SqlArray,
  ranges: readonly { readonly lower: number | undefined; readonly upper: number | undefined }[],
  elementOid: number,
): SqlArray {
  const empty = new SqlArray(elementOid, [], []);
  if (ranges.length > array.dimensions.length) return empty;
  const kept: { start: number; length: number }[] = [];
  for (let at = 0; at < array.dimensions.length; at++) {
    const dimension = array.dimensions[at];
    if (dimension === undefined) return empty;
    const last = dimension.lowerBound + dimension.length - 1;
    const from = Math.max(ranges[at]?.lower ?? dimension.lowerBound, dimension.lowerBound);
    const to = Math.min(ranges[at]?.upper ?? last, last);
    if (from > to) return empty;
    kept.push({ start: from - dimension.lowerBound, length: to - from + 1 });
  }
  const items: Datum[] = [];
  const copy = (depth: number, offset: number): void => {
    const dimension = array.dimensions[depth];
    const range = kept[depth];
    if (dimension === undefined || range === undefined) {
      items.push(array.items[offset] ?? null);
      return;
    }
    for (let at = 0; at < range.length; at++) {
      copy(depth + 1, offset * dimension.length + range.start + at);
    }
  };
  copy(0, 0);
  return new SqlArray(
    elementOid,
    items,
    kept.map(({ length }) => ({ length, lowerBound: 1 })),
  );
}
