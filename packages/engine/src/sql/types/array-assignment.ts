import { SqlError } from "#base/errors.ts";
import { checkArraySize } from "./array-text.ts";
import { SqlArray } from "./datum.ts";
import type { Datum } from "./datum.ts";
import type { ScalarFunction } from "./function.ts";
import { getType } from "./type.ts";

/** Which bounds a subscript has: `a[5]` only an upper one, `a[:]` none. */
export interface SubscriptShape {
  readonly hasLower: boolean;
  readonly hasUpper: boolean;
}

type Bound = number | undefined;

interface Range {
  readonly lower: Bound;
  readonly upper: Bound;
}

interface Dimension {
  readonly length: number;
  readonly lowerBound: number;
}

function subscriptError(message: string, detail?: string): SqlError {
  return new SqlError("array_subscript_error", message, { detail });
}

function checkedLength(length: number): number {
  checkArraySize(length);
  return length;
}

/**
 * The function that `UPDATE t SET a[…] = value` stands for: the array with the element or slice replaced. Its arguments
 * are the array, the value, and the bounds that are written, in order.
 */
export function arrayAssignment(
  arrayOid: number,
  shapes: readonly SubscriptShape[],
  isSlice: boolean,
): ScalarFunction {
  const { elementOid } = getType(arrayOid);
  const evaluate = (args: readonly Datum[]): Datum => {
    const bounds = args.slice(2);
    if (bounds.includes(null)) {
      throw new SqlError(
        "null_value_not_allowed",
        "array subscript in assignment must not be null",
      );
    }
    const given = args[0] instanceof SqlArray ? args[0] : new SqlArray(elementOid, [], []);
    const value = args[1] ?? null;
    let at = 0;
    const ranges = shapes.map(({ hasLower, hasUpper }): Range => {
      const lower = hasLower ? Number(bounds[at++]) : undefined;
      return { lower, upper: hasUpper ? Number(bounds[at++]) : undefined };
    });
    if (!isSlice) return withElement(given, ranges, value);
    return value instanceof SqlArray ? withSlice(given, ranges, value) : given;
  };
  return {
    kind: "scalar",
    name: "array_subscript_handler",
    argTypes: [arrayOid, isSlice ? arrayOid : elementOid],
    variadic: false,
    defaults: [],
    returnType: arrayOid,
    strict: false,
    volatility: "immutable",
    evaluate,
    unary: undefined,
    binary: undefined,
    specialise: undefined,
  };
}

function withElement(array: SqlArray, ranges: readonly Range[], value: Datum): SqlArray {
  const places = ranges.map(({ upper }) => upper ?? 0);
  if (array.dimensions.length === 0) {
    const dimensions = places.map((lowerBound) => ({ length: 1, lowerBound }));
    return new SqlArray(array.elementTypeOid, [value], dimensions);
  }
  if (array.dimensions.length !== places.length) {
    throw subscriptError("wrong number of array subscripts");
  }
  const exact = places.map((place) => ({ lower: place, upper: place }));
  return replaced(array, exact, [value]);
}

function withSlice(array: SqlArray, ranges: readonly Range[], source: SqlArray): SqlArray {
  const { dimensions, elementTypeOid } = array;
  if (dimensions.length === 0) {
    const made = ranges.map(({ lower, upper }): Dimension => {
      if (lower === undefined || upper === undefined) {
        throw subscriptError(
          "array slice subscript must provide both boundaries",
          "When assigning to a slice of an empty array value, slice boundaries must be fully specified.",
        );
      }
      return { length: 1 + upper - lower, lowerBound: lower };
    });
    const count = checkedLength(made.reduce((all, { length }) => all * Math.max(length, 0), 1));
    if (source.items.length < count) throw subscriptError("source array too small");
    return new SqlArray(elementTypeOid, source.items.slice(0, count), count === 0 ? [] : made);
  }
  if (dimensions.length < ranges.length) throw subscriptError("wrong number of array subscripts");
  const spans = dimensions.map(({ length, lowerBound }, at) => {
    const lower = ranges[at]?.lower ?? lowerBound;
    const upper = ranges[at]?.upper ?? lowerBound + length - 1;
    if (lower > upper) throw subscriptError("upper bound cannot be less than lower bound");
    return { lower, upper };
  });
  return replaced(array, spans, source.items);
}

/** Arrays of one dimension grow to reach the span; what lies between is null. */
function replaced(
  array: SqlArray,
  spans: readonly { readonly lower: number; readonly upper: number }[],
  values: readonly Datum[],
): SqlArray {
  const count = checkedLength(
    spans.reduce((all, { lower, upper }) => all * (upper - lower + 1), 1),
  );
  const [first] = array.dimensions;
  const [span] = spans;
  let items = array.items.slice();
  let { dimensions } = array;
  if (dimensions.length === 1 && first !== undefined && span !== undefined) {
    const lowerBound = Math.min(first.lowerBound, span.lower);
    const end = Math.max(first.lowerBound + first.length, span.upper + 1);
    const length = checkedLength(end - lowerBound);
    const before = new Array<Datum>(first.lowerBound - lowerBound).fill(null);
    const after = new Array<Datum>(length - before.length - items.length).fill(null);
    if (length > items.length) items = before.concat(items, after);
    dimensions = [{ length, lowerBound }];
  }
  const isOutside = dimensions.some(({ length, lowerBound }, at) => {
    const { lower, upper } = spans[at] ?? { lower: lowerBound, upper: lowerBound };
    return lower < lowerBound || upper >= lowerBound + length;
  });
  if (isOutside) throw subscriptError("array subscript out of range");
  if (values.length < count) throw subscriptError("source array too small");
  for (let number = 0; number < count; number++) {
    items[placeOf(number, spans, dimensions)] = values[number] ?? null;
  }
  return new SqlArray(array.elementTypeOid, items, dimensions);
}

/** Where item `number` of the span lies among all items; the last dimension runs fastest. */
function placeOf(
  number: number,
  spans: readonly { readonly lower: number; readonly upper: number }[],
  dimensions: readonly Dimension[],
): number {
  let rest = number;
  let place = 0;
  let stride = 1;
  for (let at = dimensions.length - 1; at >= 0; at--) {
    const dimension = dimensions[at];
    const span = spans[at];
    if (dimension === undefined || span === undefined) continue;
    const width = span.upper - span.lower + 1;
    place += (span.lower - dimension.lowerBound + (rest % width)) * stride;
    rest = Math.floor(rest / width);
    stride *= dimension.length;
  }
  return place;
}
