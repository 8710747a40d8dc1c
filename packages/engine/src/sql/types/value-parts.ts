import { SqlError } from "#base/errors.ts";
import { Jsonb, SqlArray, SqlRecord, type Datum, type JsonValue } from "./datum.ts";
import { isJsonArray, isJsonObject } from "./json-text.ts";
import { StoredJsonb } from "./stored-jsonb.ts";

/** As many as an array may have items. */
const partsMax = 2 ** 24;
/** A text counts once more for so many characters. */
const charactersEach = 64;

/**
 * 54000 if so many copies of the value have too many parts. Arrays, rows and documents only point to their parts, so
 * `ROW(s, s)` doubles a value in no time and no memory. Whoever then writes, sorts or stores it goes through all of them.
 */
export function checkParts(value: Datum, copies = 1): void {
  let left = partsMax / copies;
  const count = (part: Datum | JsonValue): void => {
    if (part instanceof StoredJsonb) {
      left -= 1 + part.partCount + Math.floor(part.bytes.length / charactersEach);
    } else {
      const isText = typeof part === "string" || part instanceof Uint8Array;
      left -= isText ? 1 + Math.floor(part.length / charactersEach) : 1;
    }
    if (left < 0) throw new SqlError("program_limit_exceeded", "a value is too large");
    if (typeof part !== "object" || part instanceof StoredJsonb) return;
    for (const inner of partsOf(part)) count(inner);
  };
  count(value);
}

function partsOf(value: Datum | JsonValue): Iterable<Datum | JsonValue> {
  if (value instanceof SqlArray) return value.items;
  if (value instanceof SqlRecord) return value.fields;
  const json = (value instanceof Jsonb ? value.value : value) as JsonValue;
  return isJsonArray(json) || isJsonObject(json) ? json.values() : [];
}
