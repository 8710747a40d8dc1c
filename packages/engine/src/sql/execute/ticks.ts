import type { Call, Expression } from "#sql/bind/expression.ts";
import { Jsonb, SqlArray, SqlRecord, type Datum, type Row } from "#sql/types/datum.ts";
import { coefficientBytes, Numeric } from "#sql/types/numeric.ts";
import { StoredJsonb } from "#sql/types/stored-jsonb.ts";

/*
 * Ticks are a guess at work that costs next to nothing to make, where a look at the clock costs as much as a simple row. They
 * only decide when the pacer looks; the clock decides whether others get their turn. A node of an expression is one tick.
 */

/** The pacer looks after so many at first and after each pause, and after twice as many each time that it was too early. */
export const lookTicksMin = 64;
export const lookTicksMax = 4_096;

/** For a row that is read, stored or added up. */
export const rowTicks = 16;

/** To compare a whole batch of such rows may take longer than a slice. */
export const longRowBytes = 4_096;

/** For a call that may take long even on short values, as a regular expression does. */
export const callTicks = lookTicksMax / 16;

/** Common calls that are quick on short values. One that is missing here only makes the pacer look more often. */
const quickCalls: ReadonlySet<string> = new Set(
  `= <> < <= > >= + - * / || ~~ !~~ ~~* !~~* -> ->> abs round length char_length octet_length lower upper left right substr
  substring strpos position btrim ltrim rtrim replace split_part concat date_trunc date_part extract`.split(
    /\s+/,
  ),
);

/** For a call, besides its arguments and its result. */
export function ticksOfCall({ fn, syntax }: Call): number {
  return syntax === "cast" || quickCalls.has(fn.name) ? 8 : callTicks;
}

/** For going over a value. One of 16 kB has the pacer look at once, however quick the rows before it were. */
export function ticksOf(value: Datum): number {
  if (typeof value === "string") return value.length >> 2;
  return typeof value === "object" && value !== null ? ticksOfObject(value) : 0;
}

/** For hashing or comparing all values of a row. */
export function ticksOfRow(row: Row): number {
  let ticks = 0;
  for (let slot = 0; slot < row.length; slot++) ticks += ticksOf(row[slot] ?? null);
  return ticks;
}

/** Whether work in steps should end one for these values alone. */
export function areLong(values: Row | undefined): boolean {
  return values !== undefined && ticksOfRow(values) >= ticksOfSize(longRowBytes);
}

/** Those of a text of so many characters. */
export function ticksOfSize(size: number): number {
  return size >> 2;
}

function ticksOfObject(value: Datum): number {
  // The most common first. To print or divide one takes far longer than to go over a text of its size.
  if (value instanceof Numeric) return 1 + coefficientBytes(value);
  if (value instanceof Uint8Array) return value.length >> 2;
  // The text of a row doubles the quotes of those inside.
  if (value instanceof SqlRecord) return Math.min(1 + 2 * ticksOfRow(value.fields), 2 ** 24);
  if (value instanceof SqlArray) {
    const { itemCount } = value;
    // A longer one is looked at more closely anyway.
    return 4 * itemCount + (itemCount < lookTicksMin ? ticksOfRow(value.items) : 0);
  }
  if (value instanceof StoredJsonb) return Math.max(callTicks, value.bytes.length >> 2);
  // Only a walk through all of another document would tell its size.
  return value instanceof Jsonb ? callTicks : 1;
}

/** Whether its values may have any size, so that no plan can tell how long work on them takes. */
export function isOfAnySize({ result }: Expression): boolean {
  return result.type.length < 0;
}
