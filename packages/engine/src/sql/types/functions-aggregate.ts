import { SqlError } from "#base/errors.ts";
import { arrayOf } from "./array-text.ts";
import { comparatorFor } from "./compare.ts";
import { Interval, SqlArray } from "./datum.ts";
import type { Datum } from "./datum.ts";
import {
  accumulator,
  aggregate,
  any,
  anyarray,
  anyenum,
  anynonarray,
  bool,
  bytea,
  float4,
  float8,
  int2,
  int4,
  int8,
  interval,
  numeric,
  polymorphicAggregate,
  text,
  typeOf,
} from "./define.ts";
import type { ArgType } from "./define.ts";
import type { Accumulator, AggregateFunction } from "./function.ts";
import { addIntervals, divideInterval } from "./interval-arithmetic.ts";
import { checkInt8, toFloat4 } from "./number-conversion.ts";
import type { Numeric } from "./numeric.ts";
import { coefficientAt, finiteNumeric, numericFromBigint } from "./numeric.ts";
import { addNumeric, divideNumeric } from "./numeric-arithmetic.ts";
import { builtinTypes } from "./type.ts";
import { jsonAggregates } from "./functions-json-aggregate.ts";
import { statisticsAggregates } from "./functions-statistics.ts";

const countAggregates: readonly AggregateFunction[] = [
  aggregate("count", [], int8, newCount, { strict: false }),
  aggregate("count", [any], int8, newCount),
];

/** Counts calls; whether nulls count is decided by strictness, in the executor. */
function newCount(): Accumulator {
  let count = 0;
  return {
    add: () => {
      count++;
    },
    result: () => BigInt(count),
    parts: { state: () => count, add: (more: number) => void (count += more) },
  };
}

/** Sums of whole numbers in a double while it is exact, in a bigint beyond. */
class IntegerSum {
  count = 0;
  #small = 0;
  #large = 0n;

  add(value: number): void {
    this.count++;
    this.#small += value;
    if (this.#small > 2 ** 52 || this.#small < -(2 ** 52)) {
      this.#large += BigInt(this.#small);
      this.#small = 0;
    }
  }

  /** `count`: of the values whose sum it is. */
  addBig(value: bigint, count = 1): void {
    this.count += count;
    this.#large += value;
  }

  get total(): bigint {
    return this.#large + BigInt(this.#small);
  }
}

function newIntegerSum(finish: (sum: bigint, count: number) => Datum): () => Accumulator {
  return () => {
    const sum = new IntegerSum();
    return accumulator<[ArgType<number | bigint>]>(
      (value) => {
        if (typeof value === "number") sum.add(value);
        else if (value !== null) sum.addBig(value);
      },
      () => (sum.count === 0 ? null : finish(sum.total, sum.count)),
      {
        state: () => [sum.total, sum.count],
        add: ([total, count]: [bigint, number]) => sum.addBig(total, count),
      },
    );
  };
}

const newSmallSum = newIntegerSum(checkInt8);
const newIntegerAverage = newIntegerSum((sum, count) => average(numericFromBigint(sum), count));

export function average(sum: Numeric, count: number): Numeric {
  return divideNumeric(sum, numericFromBigint(BigInt(count)));
}

/** An exact sum: coefficients at the largest scale seen, special values apart. */
export class NumericSum {
  count = 0;
  #coefficient = 0n;
  #scale = 0;
  #special: Numeric | undefined;

  /** `count`: of the values whose sum it is. */
  add(value: Numeric, count = 1): void {
    this.count += count;
    if (value.kind !== "finite") {
      this.#special = this.#special === undefined ? value : addNumeric(this.#special, value);
      return;
    }
    if (value.scale > this.#scale) {
      this.#coefficient = coefficientAt(finiteNumeric(this.#coefficient, this.#scale), value.scale);
      this.#scale = value.scale;
    }
    this.#coefficient += coefficientAt(value, this.#scale);
  }

  get total(): Numeric {
    return this.#special ?? finiteNumeric(this.#coefficient, this.#scale);
  }
}

function newNumericSum(finish: (sum: NumericSum) => Datum): () => Accumulator {
  return () => {
    const sum = new NumericSum();
    return accumulator<[ArgType<Numeric>]>(
      (value) => {
        if (value !== null) sum.add(value);
      },
      () => (sum.count === 0 ? null : finish(sum)),
      {
        state: () => [sum.total, sum.count],
        add: ([total, count]: [Numeric, number]) => sum.add(total, count),
      },
    );
  };
}

/** One step of a sum; 22003 where finite numbers add up to none. */
export function addFloats(sum: number, value: number): number {
  const next = sum + value;
  if (!Number.isFinite(next) && Number.isFinite(sum) && Number.isFinite(value)) {
    throw new SqlError("numeric_value_out_of_range", "value out of range: overflow");
  }
  return next;
}

/** The same for a sum of type real, which is rounded after each row as PostgreSQL's is. */
export function addReals(sum: number, value: number): number {
  return toFloat4(sum + value);
}

/** In the order of the rows, on which the last digits of a sum depend. */
function newFloatSum(
  finish: (sum: number, count: number) => number,
  add = addFloats,
): () => Accumulator {
  return () => {
    let sum = 0;
    let count = 0;
    return accumulator<[ArgType<number>]>(
      (value) => {
        if (value === null) return;
        sum = add(sum, value);
        count++;
      },
      () => (count === 0 ? null : finish(sum, count)),
    );
  };
}

function newIntervalSum(finish: (sum: Interval, count: number) => Interval): () => Accumulator {
  return () => {
    let sum = new Interval(0, 0, 0n);
    let count = 0;
    return accumulator<[ArgType<Interval>]>(
      (value) => {
        if (value === null) return;
        sum = addIntervals(sum, value);
        count++;
      },
      () => (count === 0 ? null : finish(sum, count)),
      {
        state: () => [sum, count],
        add: ([total, more]: [Interval, number]) => {
          sum = addIntervals(sum, total);
          count += more;
        },
      },
    );
  };
}

const sums: readonly AggregateFunction[] = [
  aggregate("sum", [int2], int8, newSmallSum),
  aggregate("sum", [int4], int8, newSmallSum),
  aggregate("sum", [int8], numeric, newIntegerSum(numericFromBigint)),
  aggregate(
    "sum",
    [numeric],
    numeric,
    newNumericSum((sum) => sum.total),
  ),
  aggregate(
    "sum",
    [float4],
    float4,
    newFloatSum((sum) => sum, addReals),
  ),
  aggregate(
    "sum",
    [float8],
    float8,
    newFloatSum((sum) => sum),
  ),
  aggregate(
    "sum",
    [interval],
    interval,
    newIntervalSum((sum) => sum),
  ),
  aggregate("avg", [int2], numeric, newIntegerAverage),
  aggregate("avg", [int4], numeric, newIntegerAverage),
  aggregate("avg", [int8], numeric, newIntegerAverage),
  aggregate(
    "avg",
    [numeric],
    numeric,
    newNumericSum((sum) => average(sum.total, sum.count)),
  ),
  aggregate(
    "avg",
    [float4],
    float8,
    newFloatSum((sum, count) => sum / count),
  ),
  aggregate(
    "avg",
    [float8],
    float8,
    newFloatSum((sum, count) => sum / count),
  ),
  aggregate(
    "avg",
    [interval],
    interval,
    newIntervalSum((sum, count) => divideInterval(sum, count)),
  ),
];

/** For an aggregate that joins two of its values into one. It has the first that is not null to begin with. */
function newFold<T extends Datum>(join: (earlier: T, later: T) => T): () => Accumulator {
  return () => {
    let state: T | null = null;
    const add = (value: T | null): void => {
      if (value !== null) state = state === null ? value : join(state, value);
    };
    return {
      add: (args) => add((args[0] ?? null) as T | null),
      result: () => state,
      parts: { state: () => state, add },
    };
  };
}

/** Keeps the first of the values that sort first (sign -1) or last (sign 1). */
function newExtreme(typeOid: number, sign: -1 | 1): () => Accumulator {
  const compare = comparatorFor(typeOid);
  return newFold((best, value) => (compare(value, best) * sign > 0 ? value : best));
}

const extremes: readonly AggregateFunction[] = [
  ...builtinTypes
    .filter(({ order }) => order?.hasExtremes === true)
    .flatMap(({ oid }) => [
      aggregate("min", [typeOf(oid)], typeOf(oid), newExtreme(oid, -1)),
      aggregate("max", [typeOf(oid)], typeOf(oid), newExtreme(oid, 1)),
    ]),
  polymorphicAggregate("min", [anyenum], anyenum, (call) => newExtreme(call.returnType, -1)),
  polymorphicAggregate("max", [anyenum], anyenum, (call) => newExtreme(call.returnType, 1)),
  polymorphicAggregate("min", [anyarray], anyarray, (call) => newExtreme(call.returnType, -1)),
  polymorphicAggregate("max", [anyarray], anyarray, (call) => newExtreme(call.returnType, 1)),
];

const both = newFold<boolean>((a, b) => a && b);
const either = newFold<boolean>((a, b) => a || b);

const booleans: readonly AggregateFunction[] = [
  aggregate("bool_and", [bool], bool, both),
  aggregate("every", [bool], bool, both),
  aggregate("bool_or", [bool], bool, either),
];

const bits: readonly AggregateFunction[] = [
  ["bit_and", (a: bigint, b: bigint) => a & b] as const,
  ["bit_or", (a: bigint, b: bigint) => a | b] as const,
  ["bit_xor", (a: bigint, b: bigint) => a ^ b] as const,
].flatMap(([name, join]) => {
  const ofNumbers = newFold<number>((a, b) => Number(join(BigInt(a), BigInt(b))));
  return [
    aggregate(name, [int2], int2, ofNumbers),
    aggregate(name, [int4], int4, ofNumbers),
    aggregate(name, [int8], int8, newFold(join)),
  ];
});

function newStringAggregate(): Accumulator {
  let joined: string | undefined;
  return accumulator<[ArgType<string>, ArgType<string>]>(
    (value, delimiter) => {
      if (value === null) return;
      joined = joined === undefined ? value : joined + (delimiter ?? "") + value;
    },
    () => joined ?? null,
  );
}

function newByteaAggregate(): Accumulator {
  const parts: Uint8Array[] = [];
  return accumulator<[ArgType<Uint8Array>, ArgType<Uint8Array>]>(
    (value, delimiter) => {
      if (value === null) return;
      if (parts.length > 0 && delimiter !== null) parts.push(delimiter);
      parts.push(value);
    },
    () => (parts.length === 0 ? null : Buffer.concat(parts)),
  );
}

function newArrayAggregate(elementOid: number): () => Accumulator {
  return () => {
    const items: Datum[] = [];
    return {
      add: (args) => {
        items.push(args[0] ?? null);
      },
      result: () => (items.length === 0 ? null : arrayOf(elementOid, items.slice())),
    };
  };
}

/** Arrays of one shape become one array with one dimension more. */
function newNestedArrayAggregate(): Accumulator {
  const arrays: SqlArray[] = [];
  return accumulator<[ArgType<SqlArray>]>(
    (array) => {
      if (array === null) {
        throw new SqlError("null_value_not_allowed", "cannot accumulate null arrays");
      }
      if (array.dimensions.length === 0) {
        throw new SqlError("array_subscript_error", "cannot accumulate empty arrays");
      }
      const [first] = arrays;
      const agrees =
        first === undefined ||
        (first.dimensions.length === array.dimensions.length &&
          first.dimensions.every(
            (dimension, index) => dimension.length === array.dimensions[index]?.length,
          ));
      if (!agrees) {
        throw new SqlError(
          "array_subscript_error",
          "cannot accumulate arrays of different dimensionality",
        );
      }
      arrays.push(array);
    },
    () => {
      const [first] = arrays;
      if (first === undefined) return null;
      const items: Datum[] = [];
      items.length = arrays.length * first.items.length;
      // `flatMap` takes many times as long.
      let next = 0;
      for (const array of arrays) for (const item of array.items) items[next++] = item;
      return new SqlArray(first.elementTypeOid, items, [
        { length: arrays.length, lowerBound: 1 },
        ...first.dimensions,
      ]);
    },
  );
}

const collecting = { strict: false, keepsArguments: true } as const;

const collections: readonly AggregateFunction[] = [
  aggregate("string_agg", [text, text], text, newStringAggregate, collecting),
  aggregate("string_agg", [bytea, bytea], bytea, newByteaAggregate, collecting),
  polymorphicAggregate(
    "array_agg",
    [anynonarray],
    anyarray,
    (call) => newArrayAggregate(call.argTypes[0] ?? 0),
    collecting,
  ),
  polymorphicAggregate(
    "array_agg",
    [anyarray],
    anyarray,
    () => newNestedArrayAggregate,
    collecting,
  ),
];

export const aggregateFunctions: readonly AggregateFunction[] = [
  ...countAggregates,
  ...sums,
  ...extremes,
  ...booleans,
  ...bits,
  ...collections,
  ...jsonAggregates,
  ...statisticsAggregates,
];
