import type { Call, Expression } from "#sql/bind/expression.ts";
import { Jsonb, SqlArray, type Datum } from "#sql/types/datum.ts";

/*
 * Ticks are a guess at work that costs next to nothing to make, where a look at the clock costs as much as a simple row. They
 * only decide when the pacer looks; the clock decides whether others get their turn. A node of an expression is one tick.
 */

/** The pacer looks after so many at first and after each pause, and after twice as many each time that it was too early. */
export const lookTicksMin = 64;
export const lookTicksMax = 1_024;

/** For a row that is read, stored or added up. */
export const rowTicks = 16;

/** For a call that may take long even on short values, as a regular expression does. */
export const callTicks = lookTicksMin;

/** Common calls that are quick on short values. One that is missing here only makes the pacer look more often. */
const quickCalls: ReadonlySet<string> = new Set(
  "= <> < <= > >= + - * || ~~ !~~ length lower upper".split(" "),
);

/** For a call, besides its arguments and its result. */
export function ticksOfCall({ fn, syntax }: Call): number {
  return syntax === "cast" || quickCalls.has(fn.name) ? 8 : callTicks;
}

/** For going over a value. One of 16 kB has the pacer look at once, however quick the rows before it were. */
export function ticksOf(value: Datum): number {
  if (typeof value === "string") return value.length >> 4;
  return typeof value === "object" && value !== null ? ticksOfObject(value) : 0;
}

function ticksOfObject(value: Datum): number {
  if (value instanceof Uint8Array) return value.length >> 4;
  if (value instanceof SqlArray) return value.items.length;
  // Only a walk through all of a document would tell its size.
  return value instanceof Jsonb ? 2 * callTicks : 1;
}

/** Whether its values may have any size, so that no plan can tell how long work on them takes. */
export function isOfAnySize({ result }: Expression): boolean {
  return result.type.length < 0;
}
