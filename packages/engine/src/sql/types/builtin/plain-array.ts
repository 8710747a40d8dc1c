import { blank } from "#sql/types/array-text.ts";
import { ChunkedList } from "#sql/types/chunked-list.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { InputContext } from "#sql/types/format-settings.ts";
import type { SqlType } from "#sql/types/sql-type.ts";
import { stepLength } from "#sql/types/steps.ts";
import type { Steps } from "#sql/types/steps.ts";

const quoted = /"((?:[^"\\]|\\.)*)"[ \t-\r]*(?=[,}])/sy;
const plain = /[^ \t-\r,{}"\\](?:[^,{}"\\]*[^ \t-\r,{}"\\])?(?=[ \t-\r]*[,}])/y;

/** Reads `{a,"b",NULL}`; undefined for anything else, errors among it. */
export function* plainArray(
  text: string,
  element: SqlType,
  context: InputContext,
): Steps<SqlArray | undefined> {
  if (!text.startsWith("{") || !text.endsWith("}")) return undefined;
  const found = new ChunkedList<Datum>();
  const read = (item: string): Datum => element.text.parse(item, context, -1);
  for (let at = 1; at < text.length; at++) {
    at = skipSpace(text, at);
    const pattern = text.charAt(at) === '"' ? quoted : plain;
    pattern.lastIndex = at;
    const match = pattern.exec(text);
    if (match === null) return undefined;
    const [whole, inner] = match;
    if (inner !== undefined) {
      found.push(read(inner.includes("\\") ? inner.replaceAll(/\\(.)/gs, "$1") : inner));
    } else {
      found.push(whole.toLowerCase() === "null" ? null : read(whole));
    }
    at = skipSpace(text, at + whole.length);
    if (text.charAt(at) === "}" && at < text.length - 1) return undefined;
    if (found.length % stepLength === 0) yield;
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
