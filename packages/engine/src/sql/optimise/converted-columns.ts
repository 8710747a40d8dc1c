/*
 * `created_at::date = '2026-03-01'`, `date_trunc('month', created_at) >= $1` and `id = 7.0` compare a value that is made of a column.
 * That lies near the column's own, so its index can be searched with bounds that leave room for the difference.
 */

import { ownEntry } from "#base/own-entry.ts";
import type { Call, Expression } from "#sql/bind/expression.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import { isMoment, movedBound, nearBound, type Side } from "./key-conversions.ts";

const hourSeconds = 3_600;
const daySeconds = 24 * hourSeconds;

/** At their longest. */
const unitSeconds: Readonly<Record<string, number>> = {
  second: 1,
  minute: 60,
  hour: hourSeconds,
  day: daySeconds,
  week: 7 * daySeconds,
  month: 31 * daySeconds,
  quarter: 92 * daySeconds,
  year: 366 * daySeconds,
};

/** No place has ever been further from UTC. A zone with digits in its name may be. */
const offsetSecondsMax = 16 * hourSeconds;

/** The value that a call is made of. */
export interface Source {
  readonly source: Expression;
  /** Invariant: where the call is at the value or on the inner side of it, so is `source` of this bound. Both have the type of what they bound. */
  boundOf(value: Expression, side: Side): Expression | undefined;
}

/** Undefined where the call's result does not tell where its operand lies. */
export function sourceOf(call: Call): Source | undefined {
  const [source] = call.args;
  if (source === undefined || !isInteger(source.result.type.oid)) return sourceOfTime(call);
  const { type, typmod } = call.result;
  const isWidened = type.oid === oids.float8 || (type.oid === oids.numeric && typmod === -1);
  if (call.syntax !== "cast" || !isWidened) return undefined;
  return { source, boundOf: (value, side) => nearBound(value, source.result.type.oid, side) };
}

/** The call makes a date of a timestamp, truncates one, or moves one to a zone. */
function sourceOfTime({ fn, args, syntax, result }: Call): Source | undefined {
  const time = args.find((arg) => isMoment(arg.result.type.oid));
  if (time === undefined || time.result.type.oid === oids.date) return undefined;
  const typeOid = time.result.type.oid;
  if (result.type.oid === oids.date && args.length === 1) {
    if (syntax !== "cast" && fn.name !== "date") return undefined;
    return {
      source: time,
      boundOf: (day, side) =>
        nearBound(side === "upper" ? movedBound(day, daySeconds, oids.date) : day, typeOid, side),
    };
  }
  const [first] = args;
  if (first?.kind !== "constant" || typeof first.value !== "string") return undefined;
  const within = (earlierSeconds: number, laterSeconds: number): Source => ({
    source: time,
    boundOf: (value, side) =>
      movedBound(value, side === "lower" ? -earlierSeconds : laterSeconds, typeOid),
  });
  if (fn.name === "timezone") {
    return /\d/.test(first.value) ? undefined : within(offsetSecondsMax, offsetSecondsMax);
  }
  const seconds = fn.name === "date_trunc" ? ownEntry(unitSeconds, first.value) : undefined;
  if (seconds === undefined) return undefined;
  // A midnight may be skipped or repeated, and a whole day has been. Shorter units keep the offset of their time.
  const changeSeconds = typeOid === oids.timestamptz && seconds >= daySeconds ? daySeconds : 0;
  return within(changeSeconds, seconds + changeSeconds);
}
