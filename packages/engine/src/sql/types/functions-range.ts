import { assert } from "#base/assert.ts";
import { rangeTypes } from "./builtin/range.ts";
import type { Datum, SqlRange } from "./datum.ts";
import {
  accumulator,
  anyelement,
  anyrange,
  bool,
  polymorphic,
  polymorphicAggregate,
  type ArgType,
} from "./define.ts";
import type { CallTypes, ScalarFunction, SqlFunction } from "./function.ts";
import type { RangeAlgebra } from "./ranges/range-algebra.ts";

function algebraOf({ argTypes: [first = 0, second = 0] }: CallTypes): RangeAlgebra {
  const range = rangeTypes.get(first) ?? rangeTypes.get(second);
  assert(range !== undefined, "anyrange stands for a range");
  return range.algebra;
}

type OfTwo<Result> = (algebra: RangeAlgebra, left: SqlRange, right: SqlRange) => Result;

function ofTwo<Result extends Datum>(
  name: string,
  result: ArgType<Result>,
  body: OfTwo<Result>,
): ScalarFunction {
  return polymorphic(name, [anyrange, anyrange], result, (call) => {
    const algebra = algebraOf(call);
    return (left, right) => body(algebra, left, right);
  });
}

/** An empty range lies nowhere. */
function ofPlaces(symbol: string, holds: OfTwo<boolean>): ScalarFunction {
  return ofTwo(symbol, bool, (algebra, a, b) => !a.isEmpty && !b.isEmpty && holds(algebra, a, b));
}

export const rangeOperators: readonly ScalarFunction[] = [
  ofTwo("@>", bool, (algebra, a, b) => algebra.contains(a, b)),
  ofTwo("<@", bool, (algebra, a, b) => algebra.contains(b, a)),
  ofTwo("&&", bool, (algebra, a, b) => algebra.overlaps(a, b)),
  ofTwo("+", anyrange, (algebra, a, b) => algebra.union(a, b)),
  ofTwo("*", anyrange, (algebra, a, b) => algebra.intersection(a, b)),
  ofTwo("-", anyrange, (algebra, a, b) => algebra.difference(a, b)),
  ofPlaces("<<", (algebra, a, b) => algebra.gap(a, b) >= 0),
  ofPlaces(">>", (algebra, a, b) => algebra.gap(b, a) >= 0),
  ofPlaces("&<", (algebra, a, b) => algebra.compareEnds(a, b) <= 0),
  ofPlaces("&>", (algebra, a, b) => algebra.compareStarts(a, b) >= 0),
  ofPlaces("-|-", (algebra, a, b) => algebra.gap(a, b) === 0 || algebra.gap(b, a) === 0),
  polymorphic("@>", [anyrange, anyelement], bool, (call) => {
    const algebra = algebraOf(call);
    return (range, value) => algebra.has(range, value);
  }),
  polymorphic("<@", [anyelement, anyrange], bool, (call) => {
    const algebra = algebraOf(call);
    return (value, range) => algebra.has(range, value);
  }),
];

function property(name: string, holds: (range: SqlRange) => boolean): ScalarFunction {
  return polymorphic(name, [anyrange], bool, () => holds);
}

export const rangeFunctions: readonly SqlFunction[] = [
  polymorphic("lower", [anyrange], anyelement, () => (range) => range.lower),
  polymorphic("upper", [anyrange], anyelement, () => (range) => range.upper),
  property("isempty", (range) => range.isEmpty),
  property("lower_inc", (range) => range.includesLower),
  property("upper_inc", (range) => range.includesUpper),
  property("lower_inf", (range) => !range.isEmpty && range.lower === null),
  property("upper_inf", (range) => !range.isEmpty && range.upper === null),
  ofTwo("range_merge", anyrange, (algebra, a, b) => algebra.hull(a, b)),
  polymorphicAggregate("range_intersect_agg", [anyrange], anyrange, (call) => () => {
    const algebra = algebraOf(call);
    let common: SqlRange | null = null;
    return accumulator<[typeof anyrange]>(
      (range) => {
        if (range !== null) common = algebra.intersection(common ?? range, range);
      },
      () => common,
    );
  }),
];
