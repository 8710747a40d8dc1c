import { stepLength, type Steps } from "#base/steps.ts";
import { blank } from "#sql/types/array-text.ts";
import { ChunkedList } from "#sql/types/chunked-list.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import { limitingZeros } from "#sql/types/implied-zeros.ts";
import type { SqlType } from "#sql/types/sql-type.ts";
import { longValueMin } from "#sql/types/text-steps.ts";

const quoted = /"((?:[^"\\]|\\.)*)"[ \t-\r]*(?=[,}])/sy;
const plain = /[^ \t-\r,{}"\\](?:[^,{}"\\]*[^ \t-\r,{}"\\])?(?=[ \t-\r]*[,}])/y;

/** Characters that are read in one go. */
const stepCharacters = 16_384;

/** Reads `{a,"b",NULL}`; undefined for anything else, errors among it, and where one item is so long that a thread had better read it. */
export function* plainArray(
  text: string,
  element: SqlType,
  context: InputContext,
): Steps<SqlArray | undefined> {
  if (!text.startsWith("{") || !text.endsWith("}")) return undefined;
  const found = new ChunkedList<Datum>();
  const read = limitingZeros((item: string): Datum => element.text.parse(item, context, -1));
  // No thread knows the types that users have made.
  const itemLengthMax = element.text.dependsOn === "labels" ? Infinity : longValueMin;
  /** The text as far as this step may look. */
  let seen = "";
  for (let at = 1, stepEnd = 0; at < text.length; at++) {
    if (at >= stepEnd) {
      yield;
      stepEnd = at + stepCharacters;
      seen = text.slice(0, stepEnd + itemLengthMax);
    }
    at = skipSpace(seen, at);
    const pattern = text.charAt(at) === '"' ? quoted : plain;
    pattern.lastIndex = at;
    const match = pattern.exec(seen);
    if (match === null) return undefined;
    const [whole, inner] = match;
    if (inner !== undefined) {
      found.push(read(inner.includes("\\") ? inner.replaceAll(/\\(.)/gs, "$1") : inner));
    } else {
      found.push(whole.toLowerCase() === "null" ? null : read(whole));
    }
    at = skipSpace(seen, at + whole.length);
    if (text.charAt(at) === "}" && at < text.length - 1) return undefined;
  }
  const items: Datum[] = [];
  items.length = found.length;
  for (let at = 0; at < items.length; at++) {
    items[at] = found.at(at) ?? null;
    if (at % (stepLength * 8) === 0) yield;
  }
  return new SqlArray(element.oid, items, [{ length: items.length, lowerBound: 1 }]);
}

function skipSpace(text: string, start: number): number {
  let at = start;
  while (text.charCodeAt(at) <= 0x20 && blank.test(text.charAt(at))) at++;
  return at;
}
