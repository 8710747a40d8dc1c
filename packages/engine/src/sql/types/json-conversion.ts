import { SqlError } from "#base/errors.ts";
import { oids } from "./builtin-types.ts";
import { Jsonb, SqlArray, SqlRecord } from "./datum.ts";
import type { Datum, JsonObject, JsonValue } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import { compareJsonKeys, inKeyOrder, parseJson, quoteJsonString } from "./json-text.ts";
import { completeRecord } from "./record-fields.ts";
import { formatDocument } from "./stored-jsonb.ts";
import { getType } from "./type.ts";
import type { SqlType } from "./type.ts";

/** Values of any SQL type as JSON: to_json, jsonb_agg, row_to_json. */

function nested<T>(array: SqlArray, leaf: (item: Datum) => T, join: (parts: T[]) => T): T {
  let next = 0;
  const level = (depth: number): T => {
    const length = array.dimensions[depth]?.length ?? 0;
    const parts: T[] = [];
    for (let index = 0; index < length; index++) {
      if (depth + 1 < array.dimensions.length) parts.push(level(depth + 1));
      else parts.push(leaf(array.items[next++] ?? null));
    }
    return join(parts);
  };
  return level(0);
}

function isPlainText(typeOid: number, datum: Datum): datum is string {
  return typeof datum === "string" && (typeOid === oids.text || typeOid === oids.varchar);
}

/** Field names of a record, f1, f2 … when it has none. */
function fieldName(names: readonly string[] | undefined, index: number): string {
  return names?.[index] ?? `f${index + 1}`;
}

/** The rows of one column share their list of names, and so the order of their keys. */
const placesByNames = new WeakMap<
  readonly string[],
  { readonly count: number; readonly places: readonly (readonly [string, number])[] }
>();

export function objectOfFields(
  names: readonly string[] | undefined,
  values: readonly JsonValue[],
): JsonObject {
  let known = names && placesByNames.get(names);
  if (known?.count !== values.length) {
    // Of equal names the last counts.
    const places = new Map(values.map((_, at) => [fieldName(names, at), at]));
    known = {
      count: values.length,
      places: [...places].sort(([one], [other]) => compareJsonKeys(one, other)),
    };
    if (names !== undefined) placesByNames.set(names, known);
  }
  const object = new Map<string, JsonValue>();
  for (const [key, at] of known.places) object.set(key, values[at] ?? null);
  return inKeyOrder(object);
}

export function toJsonValue(typeOid: number, datum: Datum, context: InputContext): JsonValue {
  if (datum === null) return null;
  if (typeof datum === "boolean") return datum;
  if (isPlainText(typeOid, datum)) return datum;
  if (datum instanceof Jsonb) return datum.value;
  if (typeOid === oids.json) return parseJson(String(datum));
  if (datum instanceof SqlArray) {
    const leafOid = datum.elementTypeOid;
    return nested<JsonValue>(
      datum,
      (item) => toJsonValue(leafOid, item, context),
      (parts) => parts,
    );
  }
  if (datum instanceof SqlRecord) {
    const { fields, fieldNames, fieldTypeOids } = completeRecord(datum, context);
    const values = fields.map((field, index) =>
      toJsonValue(fieldTypeOids[index] ?? oids.text, field, context),
    );
    return objectOfFields(fieldNames, values);
  }
  const type = getType(typeOid);
  return type.json?.toJson(datum, context) ?? type.text.formatter(context)(datum);
}

/** The rows of one column share their list of names. */
const headsByNames = new WeakMap<readonly string[], readonly string[]>();

/** What stands before the value of each field. */
export function memberHeads(
  names: readonly string[] | undefined,
  count: number,
): readonly string[] {
  const known = names && headsByNames.get(names);
  if (known?.length === count) return known;
  const heads = Array.from(
    { length: count },
    (_, at) => `${quoteJsonString(fieldName(names, at))}:`,
  );
  if (names !== undefined) headsByNames.set(names, heads);
  return heads;
}

/** The same as text of type json, where arrays and objects have no spaces. */
export function jsonTextOf(typeOid: number, datum: Datum, context: InputContext): string {
  if (datum === null) return "null";
  if (typeof datum === "boolean") return datum ? "true" : "false";
  if (isPlainText(typeOid, datum)) return quoteJsonString(datum);
  if (typeOid === oids.int4 || typeOid === oids.int8) return String(datum);
  if (datum instanceof Jsonb) return formatDocument(datum);
  if (typeOid === oids.json) return String(datum);
  if (datum instanceof SqlArray) {
    const leafOid = datum.elementTypeOid;
    return nested(
      datum,
      (item) => jsonTextOf(leafOid, item, context),
      (parts) => `[${parts.join(",")}]`,
    );
  }
  if (datum instanceof SqlRecord) {
    const { fields, fieldNames, fieldTypeOids } = completeRecord(datum, context);
    const heads = memberHeads(fieldNames, fields.length);
    const parts = fields.map(
      (field, index) =>
        `${heads[index] ?? ""}${jsonTextOf(fieldTypeOids[index] ?? oids.text, field, context)}`,
    );
    return `{${parts.join(",")}}`;
  }
  const type = getType(typeOid);
  if (type.json?.isNumber === true) {
    const number = type.text.formatter(context)(datum);
    return /^-?[0-9]/.test(number) ? number : quoteJsonString(number);
  }
  return quoteJsonString(plainText(type, datum, context));
}

/** A value that is neither a number nor a document, as JSON and keys of objects have it. */
function plainText(type: SqlType, datum: Datum, context: InputContext): string {
  const value = type.json?.isNumber === false ? type.json.toJson(datum, context) : undefined;
  return typeof value === "string" ? value : type.text.formatter(context)(datum);
}

/** Keys of built objects must be plain values. */
export function jsonKeyOf(
  typeOid: number,
  datum: Datum,
  position: number,
  context: InputContext,
): string {
  if (datum === null) {
    throw new SqlError("invalid_parameter_value", `argument ${position}: key must not be null`);
  }
  const isComposite = datum instanceof SqlArray || datum instanceof SqlRecord;
  if (isComposite || datum instanceof Jsonb || typeOid === oids.json) {
    throw new SqlError(
      "invalid_parameter_value",
      "key value must be scalar, not array, composite, or json",
    );
  }
  if (typeof datum === "boolean") return datum ? "true" : "false";
  return plainText(getType(typeOid), datum, context);
}
