import { SqlError } from "#base/errors.ts";
import type { KeyWriter } from "#base/key-encoding.ts";
import type { BinaryReader } from "#sql/types/binary-reader.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { readJson, storeJson, storeJsonSteps } from "#sql/types/json-bytes.ts";
import { Jsonb } from "#sql/types/datum.ts";
import type { JsonValue } from "#sql/types/datum.ts";
import { isJsonArray, isJsonObject, parseJson, parseJsonInSteps } from "#sql/types/json-text.ts";
import { Numeric, compareNumeric } from "#sql/types/numeric.ts";
import { defineType } from "#sql/types/sql-type.ts";
import {
  canonicalForm,
  compareUndecoded,
  formatDocument,
  StoredJsonb,
} from "#sql/types/stored-jsonb.ts";
import { printStoredJson } from "#sql/types/stored-json-text.ts";
import { compareText } from "#sql/types/text-order.ts";
import { decodeText } from "#sql/types/utf8.ts";

/** Object > Array > Boolean > Number > String > null; and an empty array below everything. */
function jsonRank(value: JsonValue): number {
  if (value === null) return 0;
  if (typeof value === "string") return 1;
  if (value instanceof Numeric) return 2;
  if (typeof value === "boolean") return 3;
  return isJsonArray(value) ? 4 : 5;
}

function compareJson(left: JsonValue, right: JsonValue): number {
  // An oddity of PostgreSQL that its documentation keeps: as a whole document, an empty array
  // sorts below every scalar.
  if (isEmptyArray(left) || isEmptyArray(right)) {
    const order = Number(isEmptyArray(right)) - Number(isEmptyArray(left));
    if (order !== 0) return order;
  }
  return compareJsonParts(left, right);
}

function isEmptyArray(value: JsonValue): boolean {
  return isJsonArray(value) && value.length === 0;
}

function compareJsonParts(left: JsonValue, right: JsonValue): number {
  if (typeof left === "string" && typeof right === "string") return compareText(left, right);
  if (left instanceof Numeric && right instanceof Numeric) return compareNumeric(left, right);
  if (typeof left === "boolean" && typeof right === "boolean") return Number(left) - Number(right);
  const rank = jsonRank(left) - jsonRank(right);
  if (rank !== 0) return rank;
  if (isJsonArray(left) && isJsonArray(right)) {
    if (left.length !== right.length) return left.length - right.length;
    for (const [index, item] of left.entries()) {
      const order = compareJsonParts(item, right[index] ?? null);
      if (order !== 0) return order;
    }
    return 0;
  }
  if (isJsonObject(left) && isJsonObject(right)) {
    if (left.size !== right.size) return left.size - right.size;
    const others = right.entries();
    for (const [key, item] of left) {
      const next = others.next();
      if (next.done === true) return 1;
      const [otherKey, otherItem] = next.value;
      const order = compareText(key, otherKey) || compareJsonParts(item, otherItem);
      if (order !== 0) return order;
    }
  }
  return 0;
}

const jsonEmptyArray = 0x01;
const jsonNull = 0x02;
const jsonString = 0x03;
const jsonNumber = 0x04;
const jsonBoolean = 0x05;
const jsonArray = 0x06;
const jsonMembers = 0x07;

function writeJsonDocument(writer: KeyWriter, value: JsonValue): void {
  // Only as a whole document does an empty array sort below scalars.
  if (isJsonArray(value) && value.length === 0) writer.u8(jsonEmptyArray);
  else writeJson(writer, value);
}

function writeJson(writer: KeyWriter, value: JsonValue): void {
  if (value === null) {
    writer.u8(jsonNull);
  } else if (typeof value === "string") {
    writer.u8(jsonString).text(value);
  } else if (typeof value === "boolean") {
    writer.u8(jsonBoolean).boolean(value);
  } else if (value instanceof Numeric) {
    writer.u8(jsonNumber).numeric(value);
  } else if (isJsonArray(value)) {
    writer.u8(jsonArray).integer(value.length);
    for (const item of value) writeJson(writer, item);
  } else if (isJsonObject(value)) {
    writer.u8(jsonMembers).integer(value.size);
    for (const [key, item] of value) {
      writer.text(key);
      writeJson(writer, item);
    }
  }
}

/** What the binary form begins with. */
const binaryVersion = 1;

function binaryOfText(text: string): Uint8Array {
  return Buffer.concat([Uint8Array.of(binaryVersion), Buffer.from(text, "utf8")]);
}

function textOfBinary(reader: BinaryReader): string {
  const version = reader.uint8();
  if (version !== binaryVersion) {
    throw new SqlError("internal_error", `unsupported jsonb version number ${version}`);
  }
  return decodeText(reader.rest());
}

export const jsonb = defineType<Jsonb>({
  oid: oids.jsonb,
  arrayOid: oids.jsonbArray,
  name: "jsonb",
  length: -1,
  byValue: false,
  category: "U",
  alignment: "i",
  storage: "x",
  text: {
    parse: (text) => new Jsonb(parseJson(text)),
    *parseInSteps(text) {
      return new Jsonb(yield* parseJsonInSteps(text));
    },
    formatter: () => (datum) => formatDocument(datum),
    dependsOn: "nothing",
    mayBeLarge: true,
    // A longer document may have to be printed in steps.
    stored: { bytesMax: 4_096, printer: () => printStoredJson },
  },
  binary: {
    read: (reader) => new Jsonb(parseJson(textOfBinary(reader))),
    *readInSteps(reader) {
      return new Jsonb(yield* parseJsonInSteps(textOfBinary(reader)));
    },
    write: (datum) => binaryOfText(formatDocument(datum)),
    ofText: binaryOfText,
    texts: "behindVersion",
  },
  order: {
    compare: (left, right) => compareUndecoded(left, right) ?? compareJson(left.value, right.value),
    operators: "compare",
    hasExtremes: false,
  },
  hash: { key: canonicalForm },
  key: {
    write: (writer, datum) => {
      writeJsonDocument(writer, datum.value);
    },
  },
  value: {
    write: (writer, datum) => {
      if (datum instanceof StoredJsonb) datum.copyTo(writer);
      else storeJson(writer, datum.value);
    },
    *writeSteps(writer, datum) {
      if (datum instanceof StoredJsonb) datum.copyTo(writer);
      else yield* storeJsonSteps(writer, datum.value);
    },
    read: (reader) => new Jsonb(readJson(reader)),
    readWhole: (reader, length) => StoredJsonb.read(reader, length),
  },
  column: "nested",
});
