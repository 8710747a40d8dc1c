import { oids } from "./builtin-types.ts";
import { clipToBytes } from "./characters.ts";
import { Jsonb, SqlArray, type Datum, type JsonValue } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import { inKeyOrder, isJsonArray, isJsonObject } from "./json-text.ts";
import { formatText } from "./text-format.ts";

/**
 * The text of a value for a message: up to so many bytes of it, in whole characters, and dots if there is more. The far parts of an
 * array or a document are not written at all, since a million of them would hold the event loop.
 */
export function textExcerpt(
  typeOid: number,
  datum: Datum,
  context: InputContext,
  bytesMax: number,
): string {
  // Each part takes at least a byte, so the text of that many begins as the whole one does.
  const text = formatText(typeOid, firstParts(typeOid, datum, bytesMax), context);
  const clipped = clipToBytes(text, bytesMax);
  return clipped.length === text.length ? text : `${clipped}...`;
}

function firstParts(typeOid: number, datum: Datum, count: number): Datum {
  if (datum instanceof Jsonb && typeOid === oids.jsonb) {
    return new Jsonb(firstJsonParts(datum.value, { left: count }));
  }
  if (!(datum instanceof SqlArray) || datum.itemCount <= count) return datum;
  const [only, ...others] = datum.dimensions;
  // The text of any other array begins with its bounds, or depends on the length of its rows.
  if (only?.lowerBound !== 1 || others.length > 0) return datum;
  const dimensions = [{ length: count, lowerBound: 1 }];
  return new SqlArray(datum.elementTypeOid, datum.items.slice(0, count), dimensions);
}

/** In the order of the text, at all depths together. */
function firstJsonParts(value: JsonValue, budget: { left: number }): JsonValue {
  if (!isJsonArray(value) && !isJsonObject(value)) return value;
  const parts: [string, JsonValue][] = [];
  for (const [key, part] of value.entries()) {
    if (budget.left-- <= 0) break;
    parts.push([String(key), firstJsonParts(part, budget)]);
  }
  return isJsonArray(value) ? parts.map(([, part]) => part) : inKeyOrder(new Map(parts));
}
