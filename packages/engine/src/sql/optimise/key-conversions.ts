/*
 * Values of one type as keys of a column of another. None of these conversions can fail: the comparison that they
 * stand in for could not either.
 */

import { allSteps, stepLength, type Steps } from "#base/steps.ts";
import type { Call, Expression } from "#sql/bind/expression.ts";
import { typeRef } from "#sql/bind/type-ref.ts";
import { integerBytes } from "#sql/bind/widening.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import {
  microsPerDayBig,
  microsPerSecondBig,
  secondsPerDay,
  timestampEnd,
  timestampMin,
} from "#sql/types/calendar.ts";
import { Interval, SqlArray, timestampInfinity, type Datum } from "#sql/types/datum.ts";
import type { EvalContext, ScalarFunction, Volatility } from "#sql/types/function.ts";
import { Numeric, numericToNumber } from "#sql/types/numeric.ts";
import { getTimeZone } from "#sql/types/time-zone.ts";
import { getType } from "#sql/types/type.ts";

export type Side = "lower" | "upper";

/** A change of the clocks moves them by a day at most, so no offset further away than this bears on a bound. */
const offsetDays = 3;

/** How far apart doubles are at the ends of `bigint`. */
const roundingMax = 2_048;

/** By the two types. An OR may have tens of thousands of such values. */
const exactIntegerFunctions = new Map<string, ScalarFunction>();

/**
 * An integer as another integer type, or null when it does not fit: as a key it then finds nothing,
 * which is what an equality would have said of every row.
 */
export function exactInteger(value: Expression, to: number): Expression {
  const types = `${value.result.type.oid} ${to}`;
  const fn = exactIntegerFunctions.get(types);
  if (fn !== undefined) return castBy(fn, value);
  const call = converted(value, to, (datum) => integerConstant(datum, to) ?? null);
  exactIntegerFunctions.set(types, call.fn);
  return call;
}

/** An inclusive bound of a narrower integer type that admits the same keys, or null where it admits none. */
export function exactBound(value: Expression, to: number, side: Side): Expression {
  return converted(value, to, (datum) => {
    const isBeyond = Number(datum) > 0 === (side === "lower");
    return integerConstant(datum, to) ?? (isBeyond ? null : nearestInteger(datum, to));
  });
}

/** Like `exactInteger`, for each element of an array. */
export function exactIntegers(array: Expression, to: number): Expression {
  const call = converted(array, getType(to).arrayOid, (datum) => allSteps(integerSteps(datum, to)));
  return { ...call, fn: { ...call.fn, steps: ([datum = null]) => integerSteps(datum, to) } };
}

function* integerSteps(array: Datum, to: number): Steps<Datum> {
  if (!(array instanceof SqlArray)) return null;
  const items = array.items.slice();
  for (let at = 0; at < items.length; at++) {
    if (at % stepLength === stepLength - 1) yield;
    items[at] = integerConstant(items[at] ?? null, to) ?? null;
  }
  return new SqlArray(to, items, array.dimensions);
}

/** A value of an integer type as one of another; undefined when it does not fit, or is null. */
export function integerConstant(value: Datum, oid: number): number | bigint | undefined {
  if (typeof value !== "number" && typeof value !== "bigint") return undefined;
  const exact = BigInt(value);
  if (!isInteger(oid) || BigInt.asIntN(integerBytes(oid) * 8, exact) !== exact) return undefined;
  return oid === oids.int8 ? exact : Number(exact);
}

/**
 * A bound of type `to`, close to the value. Invariant: whatever is at least the value is at least its lower bound, and
 * whatever is at most the value is at most its upper bound. Undefined if the types are of different families.
 */
export function nearBound(value: Expression, to: number, side: Side): Expression | undefined {
  const from = value.result.type.oid;
  if (isInteger(from) && isInteger(to)) {
    return converted(value, to, (datum) => nearestInteger(datum, to));
  }
  if (isFloat(from) && isFloat(to)) {
    return converted(value, to, (datum) =>
      to === oids.float4 && typeof datum === "number" ? Math.fround(datum) : datum,
    );
  }
  if ((from === oids.numeric || from === oids.float8) && isInteger(to)) {
    const call = converted(value, to, (datum) => roundedBound(datum, to, side));
    return asFunction(side === "lower" ? "floor" : "ceil", call);
  }
  if (!isMoment(from) || !isMoment(to)) return undefined;
  const changesZone = from === oids.timestamptz || to === oids.timestamptz;
  const convert = (datum: Datum, context: EvalContext): Datum => {
    const micros = microsOf(datum);
    if (micros === undefined) {
      const isFuture = datum === Infinity || datum === timestampInfinity;
      if (to === oids.date) return isFuture ? Infinity : -Infinity;
      return isFuture ? timestampInfinity : -timestampInfinity;
    }
    const shift = changesZone ? zoneShift(micros, to === oids.timestamptz, side, context) : 0n;
    return momentOf(micros + shift, to, side);
  };
  return converted(value, to, convert, changesZone ? "stable" : "immutable");
}

/** A date or a timestamp so much later, as a value of type `to` with the same reading. It stays within the range of timestamps. */
export function movedBound(value: Expression, seconds: number, to: number): Expression {
  if (seconds === 0) return value;
  const { fn, ...call } = converted(value, to, (datum) => {
    const micros = microsOf(datum);
    if (micros === undefined) return datum;
    const moved = micros + BigInt(seconds) * microsPerSecondBig;
    return momentOf(moved, to, seconds < 0 ? "lower" : "upper");
  });
  // As an argument, the distance tells such calls apart.
  const distance = new Interval(0, 0, BigInt(seconds) * microsPerSecondBig);
  const args: readonly Expression[] = [
    value,
    { kind: "constant", value: distance, result: typeRef(oids.interval) },
  ];
  const argTypes = args.map(({ result }) => result.type.oid);
  return {
    ...call,
    fn: { ...fn, name: "+", argTypes, unary: undefined },
    args,
    syntax: "operator",
  };
}

function isFloat(oid: number): boolean {
  return oid === oids.float4 || oid === oids.float8;
}

export function isMoment(oid: number): boolean {
  return oid === oids.date || oid === oids.timestamp || oid === oids.timestamptz;
}

/** Also for integers that are compared as doubles, which are up to `roundingMax` away from them. NaN is above all others. */
function roundedBound(datum: Datum, to: number, side: Side): Datum {
  const value = datum instanceof Numeric ? numericToNumber(datum) : Number(datum);
  const margin = Math.abs(value) < Number.MAX_SAFE_INTEGER ? 0 : 2 * roundingMax;
  const rounded = side === "lower" ? Math.floor(value) - margin : Math.ceil(value) + margin;
  const half = 2n ** BigInt(integerBytes(to) * 8 - 1);
  const exact = Number.isFinite(rounded) ? integerConstant(rounded, to) : undefined;
  return exact ?? integerConstant(rounded < 0 ? -half : half - 1n, to) ?? null;
}

function nearestInteger(datum: Datum, to: number): Datum {
  if (typeof datum !== "number" && typeof datum !== "bigint") return null;
  const half = 2 ** (integerBytes(to) * 8 - 1);
  return integerConstant(datum, to) ?? (datum < 0 ? -half : half - 1);
}

/** Of a date or a timestamp; undefined for the infinities. */
function microsOf(datum: Datum): bigint | undefined {
  if (typeof datum === "number") {
    return Number.isFinite(datum) ? BigInt(datum) * microsPerDayBig : undefined;
  }
  const isFinite = datum !== timestampInfinity && datum !== -timestampInfinity;
  return typeof datum === "bigint" && isFinite ? datum : undefined;
}

/**
 * What takes a reading from the session's zone to UTC, or back. Where clocks change, the order of local readings is not
 * that of instants, so this is the offset of those days that gives the widest range.
 */
function zoneShift(micros: bigint, isToUtc: boolean, side: Side, context: EvalContext): bigint {
  const seconds = Number(withinTimestamps(micros) / microsPerSecondBig);
  const zone = getTimeZone(context.format.timeZone);
  const shifts: number[] = [];
  for (let day = -offsetDays; day <= offsetDays; day++) {
    const offset = zone.offsetAt(seconds + day * secondsPerDay);
    shifts.push(isToUtc ? -offset : offset);
  }
  return BigInt(side === "lower" ? Math.min(...shifts) : Math.max(...shifts)) * microsPerSecondBig;
}

function withinTimestamps(micros: bigint): bigint {
  if (micros < timestampMin) return timestampMin;
  return micros < timestampEnd ? micros : timestampEnd - 1n;
}

function momentOf(micros: bigint, to: number, side: Side): Datum {
  if (to !== oids.date) return withinTimestamps(micros);
  // Division rounds towards zero.
  const day = Number(micros / microsPerDayBig);
  const rest = micros % microsPerDayBig;
  if (side === "lower") return rest > 0n ? day + 1 : day;
  return rest < 0n ? day - 1 : day;
}

export function converted(
  value: Expression,
  to: number,
  convert: (datum: Datum, context: EvalContext) => Datum,
  volatility: Volatility = "immutable",
): Call {
  const fn: ScalarFunction = {
    kind: "scalar",
    name: getType(to).name,
    argTypes: [value.result.type.oid],
    variadic: false,
    defaults: [],
    returnType: to,
    strict: true,
    volatility,
    evaluate: (args, context) => convert(args[0] ?? null, context),
    unary: convert,
    binary: undefined,
    specialise: undefined,
  };
  return castBy(fn, value);
}

/** A conversion that EXPLAIN is not to show as a cast. */
export function asFunction(name: string, { fn, ...call }: Call): Call {
  return { ...call, fn: { ...fn, name }, syntax: "function" };
}

function castBy(fn: ScalarFunction, value: Expression): Call {
  return { kind: "call", fn, args: [value], syntax: "cast", result: typeRef(fn.returnType) };
}
