import { MalformedBytes, type ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import { readStoredNumeric, skipStoredNumeric, storeNumeric } from "./builtin/numeric.ts";
import type { JsonValue } from "./datum.ts";
import {
  inKeyOrder,
  isJsonArray,
  isJsonObject,
  isLarge,
  jsonObject,
  partsOfString,
} from "./json-text.ts";
import { Numeric, partsOfCoefficient } from "./numeric.ts";

/*
 * A document as it is stored: a tag, and then
 *
 *   number   as a column of numeric has it      array    the number of items, and these
 *   string   its length and bytes               object   the number of members, and of each the key as a string and the value
 */
export const jsonTags = {
  null: 0,
  false: 1,
  true: 2,
  number: 3,
  string: 4,
  array: 5,
  object: 6,
} as const;

/** Bytes of a document that are written in one step. */
const stepBytes = 16 * 1024;

/** Like storeJson, but in steps. */
export function* storeJsonSteps(writer: ByteWriter, value: JsonValue): Steps<void> {
  const isArray = isJsonArray(value);
  if ((!isArray && !isJsonObject(value)) || !isLarge(value)) {
    storeJson(writer, value);
    return;
  }
  writer.u8(isArray ? jsonTags.array : jsonTags.object).varint(isArray ? value.length : value.size);
  let stepEnd = writer.length + stepBytes;
  for (const [key, item] of value.entries()) {
    if (typeof key === "string") writer.string(key);
    yield* storeJsonSteps(writer, item);
    if (writer.length < stepEnd) continue;
    yield;
    stepEnd = writer.length + stepBytes;
  }
}

export function storeJson(writer: ByteWriter, value: JsonValue): void {
  if (value === null) {
    writer.u8(jsonTags.null);
  } else if (typeof value === "boolean") {
    writer.u8(value ? jsonTags.true : jsonTags.false);
  } else if (typeof value === "string") {
    writer.u8(jsonTags.string).string(value);
  } else if (value instanceof Numeric) {
    writer.u8(jsonTags.number);
    storeNumeric(writer, value);
  } else if (isJsonArray(value)) {
    writer.u8(jsonTags.array).varint(value.length);
    for (const item of value) storeJson(writer, item);
  } else if (isJsonObject(value)) {
    writer.u8(jsonTags.object).varint(value.size);
    for (const [key, item] of value) {
      writer.string(key);
      storeJson(writer, item);
    }
  }
}

export function readJson(reader: ByteReader): JsonValue {
  const tag = reader.u8();
  switch (tag) {
    case jsonTags.null:
      return null;
    case jsonTags.false:
      return false;
    case jsonTags.true:
      return true;
    case jsonTags.string:
      return reader.string();
    case jsonTags.number:
      return readStoredNumeric(reader);
    case jsonTags.array: {
      const items: JsonValue[] = [];
      for (let left = reader.varint(); left > 0; left--) items.push(readJson(reader));
      return items;
    }
    case jsonTags.object: {
      const members = new Members();
      for (let left = reader.varint(); left > 0; left--) {
        members.map.set(members.readKey(reader), readJson(reader));
      }
      return members.finish();
    }
    default:
      throw new MalformedBytes(`jsonb tag ${tag}`);
  }
}

/** Like readJson, but in steps. */
export function* readJsonSteps(reader: ByteReader, step = { parts: 0 }): Steps<JsonValue> {
  if (!isAtContainer(reader)) return readJson(reader);
  const members = reader.u8() === jsonTags.object ? new Members() : undefined;
  const items: JsonValue[] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const key = members?.readKey(reader) ?? "";
    const item = isAtContainer(reader) ? yield* readJsonSteps(reader, step) : readJson(reader);
    if (members === undefined) items.push(item);
    else members.map.set(key, item);
    if (++step.parts % stepLength === 0) yield;
  }
  return members?.finish() ?? items;
}

function isAtContainer({ source, offset }: ByteReader): boolean {
  return source[offset] === jsonTags.array || source[offset] === jsonTags.object;
}

/** Format 1 has what was made of a row in the order of its columns, so the order of keys is checked as they are read. */
class Members {
  readonly map = new Map<string, JsonValue>();
  #isOrdered = true;
  /** Where the last key lies, together with its length. */
  #start = 0;
  #bytes = 0;

  readKey(reader: ByteReader): string {
    const { source, offset: start } = reader;
    const key = reader.string();
    const bytes = reader.offset - start;
    this.#isOrdered &&= isKeyBehind(source, start, bytes, this.#start, this.#bytes);
    this.#start = start;
    this.#bytes = bytes;
    return key;
  }

  finish(): JsonValue {
    return this.#isOrdered ? inKeyOrder(this.map) : jsonObject(this.map);
  }
}

/** Whether the first key comes later in an object than the second. Both lie in the source, together with their lengths. */
export function isKeyBehind(
  source: Uint8Array,
  start: number,
  bytes: number,
  otherStart: number,
  otherBytes: number,
): boolean {
  let order = bytes - otherBytes;
  for (let at = 0; order === 0 && at < bytes; at++) {
    order = (source[start + at] ?? 0) - (source[otherStart + at] ?? 0);
  }
  return order > 0;
}

/**
 * Passes over a value. Returns how many items and members it has, at all depths. Above `partsMax` it stops. `weighs`: long strings
 * and numbers count as in `countParts`.
 */
export function skipJson(reader: ByteReader, partsMax = 2 ** 30, weighs = false): number {
  const tag = reader.u8();
  if (tag === jsonTags.string) {
    const length = reader.varint();
    reader.skip(length);
    return weighs ? partsOfString(length) : 0;
  }
  if (tag === jsonTags.number) {
    const { offset } = reader;
    skipStoredNumeric(reader);
    return weighs ? partsOfCoefficient(reader.offset - offset) : 0;
  }
  if (tag > jsonTags.object) throw new MalformedBytes(`jsonb tag ${tag}`);
  if (tag !== jsonTags.array && tag !== jsonTags.object) return 0;
  const count = reader.varint();
  let parts = count;
  for (let left = count; left > 0 && parts <= partsMax; left--) {
    if (tag === jsonTags.object) reader.skip(reader.varint());
    parts += skipJson(reader, partsMax - parts, weighs);
  }
  return parts;
}

/** The bytes of a key, with a character for each. */
export function storedKey(key: string): string {
  for (let at = 0; at < key.length; at++) {
    if (key.charCodeAt(at) > 0x7f) return Buffer.from(key).toString("latin1");
  }
  return key;
}

/** Moves from the beginning of an object to the value of a member. False if it has none with these bytes as its key. */
export function seekMember(reader: ByteReader, key: string): boolean {
  const { source } = reader;
  reader.skip(1);
  for (let left = reader.varint(); left > 0; left--) {
    const length = reader.varint();
    const { offset } = reader;
    reader.skip(length);
    let same = 0;
    if (length === key.length) {
      while (same < length && source[offset + same] === key.charCodeAt(same)) same++;
      if (same === length) return true;
    }
    skipJson(reader);
  }
  return false;
}

/** Moves from the beginning of an array to one of its items. False if it has none there. Negative indexes count from the end. */
export function seekItem(reader: ByteReader, index: number): boolean {
  reader.skip(1);
  const length = reader.varint();
  const place = index < 0 ? length + index : index;
  if (place < 0 || place >= length) return false;
  for (let left = place; left > 0; left--) skipJson(reader);
  return true;
}
