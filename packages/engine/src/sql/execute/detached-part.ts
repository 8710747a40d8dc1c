import { detachedText } from "#base/detached-text.ts";
import { SqlArray, type Datum } from "#sql/types/datum.ts";
import { ticksOfSize } from "./ticks.ts";

/*
 * A part of a string is a view into the whole, as a part of a buffer is, and keeps it alive. A sort by `left(body, 20)` would then hold
 * every body in memory while it counts twenty bytes for each.
 */

/** Less than this is about the overhead of a kept row. */
const wholeTicksMin = ticksOfSize(128);
/** As the groups of a regular expression are. */
const fewItemsMax = 16;

/** The result of a call, in memory of its own if it is much shorter than the arguments. */
export function detachedResult(result: Datum, argTicks: number): Datum {
  if (argTicks < wholeTicksMin) return result;
  if (typeof result === "string" || result instanceof Uint8Array) {
    return 2 * ticksOfSize(result.length) < argTicks ? detached(result) : result;
  }
  if (!(result instanceof SqlArray) || result.itemCount > fewItemsMax) return result;
  const items = result.items.map((item) => detachedResult(item, argTicks));
  return new SqlArray(result.elementTypeOid, items, result.dimensions);
}

/** An equal text or byte string that is no view into another. Other values stay as they are. */
export function detached(value: Datum): Datum {
  if (typeof value === "string") return detachedText(value);
  return value instanceof Uint8Array ? Buffer.from(value) : value;
}
