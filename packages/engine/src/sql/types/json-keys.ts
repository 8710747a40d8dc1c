import type { JsonValue, SqlArray } from "./datum.ts";
import { isTextOf, lookupSteps } from "./item-set.ts";
import { isJsonArray, isJsonObject } from "./json-text.ts";
import { spendPatience, spendPatienceOnMembers } from "./patience.ts";

/* The operators `?`, `?|` and `?&`. The texts in an array count as its keys, and a null among the wanted ones is passed over. */

export function hasKey(value: JsonValue, key: string): boolean {
  if (isJsonObject(value)) return value.has(key);
  if (isJsonArray(value)) return value.includes(key);
  return value === key;
}

/** With fewer keys than this, each is searched for in an array. */
const manyKeysMin = 64;

export function hasAnyKey(value: JsonValue, keys: SqlArray): boolean {
  const { items } = keys;
  if (items.length < manyKeysMin || (isJsonObject(value) && value.size >= items.length)) {
    const has = keysOf(value, items.length);
    return items.some((key) => typeof key === "string" && has(key));
  }
  const isListed = isTextOf(keys);
  const own = isJsonObject(value) ? [...value.keys()] : isJsonArray(value) ? value : [value];
  return own.some((key) => typeof key === "string" && isListed(key));
}

export function hasAllKeys(value: JsonValue, { items }: SqlArray): boolean {
  const has = keysOf(value, items.length);
  return items.every((key) => typeof key !== "string" || has(key));
}

/** `hasKey` for so many keys. */
function keysOf(value: JsonValue, keyCount: number): (key: string) => boolean {
  if (keyCount < manyKeysMin) return (key) => hasKey(value, key);
  if (isJsonArray(value)) spendPatienceOnMembers(value.length);
  const items = isJsonArray(value) ? new Set(value) : undefined;
  return (key) => {
    spendPatience(lookupSteps);
    return items?.has(key) ?? hasKey(value, key);
  };
}
