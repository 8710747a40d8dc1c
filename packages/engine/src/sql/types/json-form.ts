import { Jsonb, type Datum, type JsonValue } from "./datum.ts";
import { json, jsonb, type ArgType } from "./define.ts";
import { sourceItems, sourceMembers } from "./json-source.ts";
import { formatJson, isJsonArray, isJsonObject, parseJson } from "./json-text.ts";
import { eagerItemsMax, lazyMap } from "./lazy-map.ts";

/** One of the two JSON types, taken apart into parts of the same type. */
export interface JsonForm<T extends Datum> {
  readonly type: ArgType<T>;
  readonly prefix: "json" | "jsonb";
  read(document: T): JsonValue;
  items(document: T): Iterable<T>;
  members(document: T): Iterable<readonly [string, T]>;
  /** As it is written in type json. */
  source(document: T): string;
}

export const binaryForm: JsonForm<Jsonb> = {
  type: jsonb,
  prefix: "jsonb",
  read: (document) => document.value,
  items: ({ value }) => lazyMap(isJsonArray(value) ? value : [], (item) => new Jsonb(item)),
  members({ value }) {
    if (!isJsonObject(value)) return [];
    if (value.size > eagerItemsMax) return lazyMap(value, ([key, item]) => [key, new Jsonb(item)]);
    const members: [string, Jsonb][] = [];
    value.forEach((item, key) => members.push([key, new Jsonb(item)]));
    return members;
  },
  source: ({ value }) => formatJson(value),
};

export const textualForm: JsonForm<string> = {
  type: json,
  prefix: "json",
  read: parseJson,
  items: sourceItems,
  members: sourceMembers,
  source: String,
};
