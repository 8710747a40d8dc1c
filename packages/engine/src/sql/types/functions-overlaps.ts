import {
  bool,
  interval,
  nullableScalar,
  time,
  timestamp,
  timestamptz,
  type ArgType,
  type ScalarOptions,
} from "./define.ts";
import type { Interval } from "./datum.ts";
import { addToTimestamp, addToTimestamptz } from "./datetime-arithmetic.ts";
import type { EvalContext, ScalarFunction } from "./function.ts";
import { wrapTimeOfDay } from "./time-with-zone.ts";

type End = bigint | null;
type Add = (start: bigint, length: Interval, context: EvalContext) => bigint;

/** Whether two periods meet. Their ends come in any order; with one of them unknown, the answer may still be known. */
export function overlapCheck(
  left: readonly [End, End],
  right: readonly [End, End],
): boolean | null {
  const one = inOrder(left);
  const other = inOrder(right);
  if (one === undefined || other === undefined) return null;
  const [first, second] = one.start <= other.start ? [one, other] : [other, one];
  if (first.start === second.start) return first.end === null || second.end === null ? null : true;
  if (first.end === null) return null;
  if (second.start < first.end) return true;
  return second.end === null ? null : false;
}

/** Undefined: nothing is known of the period. */
function inOrder([a, b]: readonly [End, End]):
  | { readonly start: bigint; readonly end: End }
  | undefined {
  if (a === null) return b === null ? undefined : { start: b, end: null };
  return b === null || a <= b ? { start: a, end: b } : { start: b, end: a };
}

/** `(a, b) OVERLAPS (c, d)`; b and d may be how long a period takes. */
function forType(type: ArgType<bigint>, add: Add, options?: ScalarOptions): ScalarFunction[] {
  const plus = (start: End, length: Interval | null, context: EvalContext): End =>
    start === null || length === null ? null : add(start, length, context);
  return [
    nullableScalar("overlaps", [type, type, type, type], bool, (a, b, c, d) =>
      overlapCheck([a, b], [c, d]),
    ),
    nullableScalar(
      "overlaps",
      [type, interval, type, interval],
      bool,
      (a, b, c, d, context) => overlapCheck([a, plus(a, b, context)], [c, plus(c, d, context)]),
      options,
    ),
    nullableScalar(
      "overlaps",
      [type, type, type, interval],
      bool,
      (a, b, c, d, context) => overlapCheck([a, b], [c, plus(c, d, context)]),
      options,
    ),
    nullableScalar(
      "overlaps",
      [type, interval, type, type],
      bool,
      (a, b, c, d, context) => overlapCheck([a, plus(a, b, context)], [c, d]),
      options,
    ),
  ];
}

export const overlapsFunctions: readonly ScalarFunction[] = [
  ...forType(timestamp, addToTimestamp),
  ...forType(timestamptz, addToTimestamptz, { volatility: "stable" }),
  ...forType(time, (start, { micros }) => wrapTimeOfDay(start + micros)),
];
