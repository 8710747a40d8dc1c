import { SqlError } from "#base/errors.ts";
import { oids } from "./builtin-types.ts";
import { Jsonb } from "./datum.ts";
import type { Datum, JsonValue, SqlArray, SqlRecord } from "./datum.ts";
import {
  anyarray,
  anyelement,
  bool,
  int4,
  json,
  jsonb,
  nullablePolymorphic,
  nullableScalar,
  polymorphic,
  record,
  scalar,
  text,
  textArray,
  variadicAny,
} from "./define.ts";
import type { ArgType } from "./define.ts";
import type { EvalContext, ScalarFunction } from "./function.ts";
import { isTextOf } from "./item-set.ts";
import { buildingInSteps, convertingInSteps } from "./json-conversion-steps.ts";
import { jsonKeyOf, jsonTextOf, toJsonValue } from "./json-conversion.ts";
import { hasAllKeys, hasAnyKey, hasKey } from "./json-keys.ts";
import {
  concatenateJson,
  deleteAtPath,
  deleteIndex,
  deleteKeys,
  insertAtPath,
  jsonTypeName,
  setAtPath,
  stripNulls,
} from "./json-operations.ts";
import {
  sourceAtPath,
  sourceItem,
  sourceItems,
  sourceMember,
  sourceWithoutNulls,
} from "./json-source.ts";
import { formatJson, jsonObject, parseJson, prettyJson, quoteJsonString } from "./json-text.ts";
import { documentTextSteps } from "./large-text.ts";
import { oneGoPartsMax } from "./nested-steps.ts";
import { spendPatienceOnMembers } from "./patience.ts";
import { losePatience, patienceLeft } from "./patience.ts";
import { completeRecord } from "./record-fields.ts";
import {
  containsDocument,
  documentAtPath,
  isLargeDocument,
  isSearchable,
  itemOfDocument,
  lengthOfDocument,
  StoredJsonb,
  memberOfDocument,
  typeOfDocument,
} from "./stored-jsonb.ts";
import { decodeInSteps } from "./undecoded.ts";

const stable = { volatility: "stable" } as const;

/** The texts of a path; undefined when one is null. */
function pathOf({ items }: SqlArray): readonly string[] | undefined {
  return items.includes(null) ? undefined : (items as readonly string[]);
}

/** How one of the two JSON types is looked into; parts that are not there are undefined. */
interface JsonForm<T extends Datum> {
  readonly type: ArgType<T>;
  readonly prefix: "json" | "jsonb";
  readonly member: (document: T, key: string) => T | undefined;
  readonly item: (document: T, index: number) => T | undefined;
  atPath(document: T, steps: readonly string[]): T | undefined;
  read(document: T): JsonValue;
  typeName(document: T): string;
  /** Undefined unless it is an array. */
  length(document: T): number | undefined;
  stripNulls(document: T): T;
}

const binaryForm: JsonForm<Jsonb> = {
  type: jsonb,
  prefix: "jsonb",
  member: memberOfDocument,
  item: itemOfDocument,
  atPath: documentAtPath,
  read: (document) => document.value,
  typeName: typeOfDocument,
  length: lengthOfDocument,
  stripNulls: (document) => new Jsonb(stripNulls(document.value)),
};

const textualForm: JsonForm<string> = {
  type: json,
  prefix: "json",
  member: sourceMember,
  item: sourceItem,
  atPath: sourceAtPath,
  read: parseJson,
  typeName: (document) => jsonTypeName(parseJson(document)),
  length: (document) => lengthOfDocument(new Jsonb(parseJson(document))),
  stripNulls: sourceWithoutNulls,
};

function textIn<T extends Datum>(form: JsonForm<T>, part: T | undefined): string | null {
  if (part === undefined) return null;
  if (patienceLeft() < Infinity && isLongToWrite(part)) losePatience();
  if (part instanceof StoredJsonb && (part.isArray || part.isSearchable)) return part.format();
  const value = form.read(part);
  if (value === null) return null;
  if (typeof value === "string") return value;
  return part instanceof Jsonb ? formatJson(value) : String(part);
}

function isLongToWrite(part: Datum | undefined): boolean {
  return part instanceof Jsonb && isLargeDocument(part, oneGoPartsMax);
}

/** A call that gives the text of the part which `find` comes to. */
function partAsText<T extends Datum, Step extends Datum>(
  form: JsonForm<T>,
  [name, stepType]: readonly [string, ArgType<Step>],
  find: (document: T, step: Step) => T | undefined,
  options?: { readonly variadic: boolean },
): ScalarFunction {
  const write = (document: T, step: Step): string | null => textIn(form, find(document, step));
  const fn = scalar(name, [form.type, stepType], text, write, options);
  if (form.prefix === "json") return fn;
  return {
    ...fn,
    *steps([document = null, step = null]) {
      yield* decodeInSteps([document]);
      const part = find(document as T, step as Step);
      return isLongToWrite(part) ? yield* documentTextSteps(part as Jsonb) : textIn(form, part);
    },
  };
}

function accessors<T extends Datum>(
  form: JsonForm<T>,
): { operators: ScalarFunction[]; functions: ScalarFunction[] } {
  const { type, prefix } = form;
  const follow = (document: T, path: SqlArray): T | undefined => {
    const steps = pathOf(path);
    return steps === undefined ? undefined : form.atPath(document, steps);
  };
  return {
    operators: [
      scalar("->", [type, text], type, (document, key) => form.member(document, key) ?? null),
      scalar("->", [type, int4], type, (document, index) => form.item(document, index) ?? null),
      partAsText(form, ["->>", text], form.member),
      partAsText(form, ["->>", int4], form.item),
      scalar("#>", [type, textArray], type, (document, path) => follow(document, path) ?? null),
      partAsText(form, ["#>>", textArray], follow),
    ],
    functions: [
      scalar(
        `${prefix}_extract_path`,
        [type, textArray],
        type,
        (document, path) => follow(document, path) ?? null,
        { variadic: true },
      ),
      partAsText(form, [`${prefix}_extract_path_text`, textArray], follow, { variadic: true }),
      scalar(`${prefix}_typeof`, [type], text, (document) => form.typeName(document)),
      scalar(`${prefix}_array_length`, [type], int4, (document) => {
        const length = form.length(document);
        if (length !== undefined) return length;
        const what = form.typeName(document) === "object" ? "a non-array" : "a scalar";
        throw new SqlError("invalid_parameter_value", `cannot get array length of ${what}`);
      }),
      scalar(`${prefix}_strip_nulls`, [type], type, (document) => form.stripNulls(document)),
    ],
  };
}

const binary = accessors(binaryForm);
const textual = accessors(textualForm);

export const jsonOperators: readonly ScalarFunction[] = [
  ...binary.operators,
  ...textual.operators,
  scalar("@>", [jsonb, jsonb], bool, (a, b) => containsDocument(a, b.value)),
  scalar("<@", [jsonb, jsonb], bool, (a, b) => containsDocument(b, a.value)),
  scalar("?", [jsonb, text], bool, (document, key) =>
    isSearchable(document) ? document.search(key) !== undefined : hasKey(document.value, key),
  ),
  scalar("?|", [jsonb, textArray], bool, (document, keys) => hasAnyKey(document.value, keys)),
  scalar("?&", [jsonb, textArray], bool, (document, keys) => hasAllKeys(document.value, keys)),
  scalar("||", [jsonb, jsonb], jsonb, (a, b) => new Jsonb(concatenateJson(a.value, b.value))),
  scalar(
    "-",
    [jsonb, text],
    jsonb,
    (document, key) => new Jsonb(deleteKeys(document.value, (own) => own === key)),
  ),
  scalar(
    "-",
    [jsonb, textArray],
    jsonb,
    (document, keys) => new Jsonb(deleteKeys(document.value, isTextOf(keys))),
  ),
  scalar(
    "-",
    [jsonb, int4],
    jsonb,
    (document, index) => new Jsonb(deleteIndex(document.value, index)),
  ),
  scalar(
    "#-",
    [jsonb, textArray],
    jsonb,
    (document, path) => new Jsonb(deleteAtPath(document.value, changePath(path))),
  ),
];

/** The steps of a path along which a document is changed; null ones fail where they are reached. */
function changePath(path: SqlArray): readonly (string | null)[] {
  if (path.dimensions.length > 1) {
    throw new SqlError("array_subscript_error", "wrong number of array subscripts");
  }
  return path.items as readonly (string | null)[];
}

function pairs(
  values: readonly Datum[],
  typeOids: readonly number[],
  context: EvalContext,
  functionName: string,
): [key: string, value: Datum, typeOid: number][] {
  if (values.length % 2 !== 0) {
    throw new SqlError(
      "invalid_parameter_value",
      "argument list must have even number of elements",
      { hint: `The arguments of ${functionName}() must consist of alternating keys and values.` },
    );
  }
  const result: [string, Datum, number][] = [];
  for (let index = 0; index < values.length; index += 2) {
    if ((values[index] ?? null) === null && functionName === "json_build_object") {
      throw new SqlError("invalid_parameter_value", `argument ${index + 1} cannot be null`, {
        hint: "Object keys should be text.",
      });
    }
    const key = jsonKeyOf(typeOids[index] ?? 0, values[index] ?? null, index + 1, context);
    result.push([key, values[index + 1] ?? null, typeOids[index + 1] ?? 0]);
  }
  return result;
}

const builders: readonly ScalarFunction[] = [
  scalar("jsonb_build_object", [], jsonb, () => new Jsonb(jsonObject([]))),
  scalar("json_build_object", [], json, () => "{}"),
  scalar("jsonb_build_array", [], jsonb, () => new Jsonb([])),
  scalar("json_build_array", [], json, () => "[]"),
  variadicAny(
    "jsonb_build_object",
    [],
    jsonb,
    (call) => (values, context) =>
      new Jsonb(
        jsonObject(
          pairs(values, call.argTypes, context, "jsonb_build_object").map(
            ([key, value, typeOid]) => [key, toJsonValue(typeOid, value, context)],
          ),
        ),
      ),
    stable,
  ),
  variadicAny(
    "json_build_object",
    [],
    json,
    (call) => (values, context) => {
      const members = pairs(values, call.argTypes, context, "json_build_object").map(
        ([key, value, typeOid]) =>
          `${quoteJsonString(key)} : ${jsonTextOf(typeOid, value, context)}`,
      );
      return `{${members.join(", ")}}`;
    },
    stable,
  ),
  variadicAny(
    "jsonb_build_array",
    [],
    jsonb,
    (call) => (values, context) =>
      new Jsonb(
        values.map((value, index) => toJsonValue(call.argTypes[index] ?? 0, value, context)),
      ),
    stable,
  ),
  variadicAny(
    "json_build_array",
    [],
    json,
    (call) => (values, context) =>
      `[${values.map((value, index) => jsonTextOf(call.argTypes[index] ?? 0, value, context)).join(", ")}]`,
    stable,
  ),
];

const converters: readonly ScalarFunction[] = [
  nullablePolymorphic(
    "to_jsonb",
    [anyelement],
    jsonb,
    (call) => (value, context) =>
      value === null ? null : new Jsonb(toJsonValue(call.argTypes[0] ?? 0, value, context)),
    stable,
  ),
  nullablePolymorphic(
    "to_json",
    [anyelement],
    json,
    (call) => (value, context) =>
      value === null ? null : jsonTextOf(call.argTypes[0] ?? 0, value, context),
    stable,
  ),
  scalar(
    "row_to_json",
    [record],
    json,
    (row, context) => jsonTextOf(oids.record, row, context),
    stable,
  ),
  scalar(
    "row_to_json",
    [record, bool],
    json,
    (row, pretty, context) =>
      pretty ? prettyRecord(row, context) : jsonTextOf(oids.record, row, context),
    stable,
  ),
  polymorphic(
    "array_to_json",
    [anyarray, bool],
    json,
    () => (array, pretty, context) =>
      pretty
        ? `[${sourceItems(jsonTextOf(oids.anyarray, array, context)).join(",\n ")}]`
        : jsonTextOf(oids.anyarray, array, context),
    stable,
  ),
  polymorphic(
    "array_to_json",
    [anyarray],
    json,
    () => (array, context) => jsonTextOf(oids.anyarray, array, context),
    stable,
  ),
];

const objectsOfArrays: readonly ScalarFunction[] = [
  scalar("json_object", [textArray], json, (array) => formatMembers(objectEntries(array))),
  scalar("json_object", [textArray, textArray], json, (keys, values) =>
    formatMembers(zipEntries(keys, values)),
  ),
  scalar(
    "jsonb_object",
    [textArray],
    jsonb,
    (array) => new Jsonb(jsonObject(objectEntries(array))),
  ),
  scalar(
    "jsonb_object",
    [textArray, textArray],
    jsonb,
    (keys, values) => new Jsonb(jsonObject(zipEntries(keys, values))),
  ),
];

/** row_to_json with line feeds between the fields. */
function prettyRecord(row: SqlRecord, context: EvalContext): string {
  const { fields, fieldNames, fieldTypeOids } = completeRecord(row, context);
  const members = fields.map((field, index) => {
    const name = fieldNames?.[index] ?? `f${index + 1}`;
    return `${quoteJsonString(name)}:${jsonTextOf(fieldTypeOids[index] ?? 0, field, context)}`;
  });
  return `{${members.join(",\n ")}}`;
}

/** How json_object writes: spaces around the colon, repeated keys kept. */
function formatMembers(entries: readonly [string, JsonValue][]): string {
  const members = entries.map(([key, value]) => `${quoteJsonString(key)} : ${formatJson(value)}`);
  return `{${members.join(", ")}}`;
}

function keyOf(item: Datum | undefined): string {
  if (typeof item !== "string") {
    throw new SqlError("null_value_not_allowed", "null value not allowed for object key");
  }
  return item;
}

function objectEntries(array: SqlArray): [string, JsonValue][] {
  const [, columns, more] = array.dimensions;
  if (more !== undefined) {
    throw new SqlError("array_subscript_error", "wrong number of array subscripts");
  }
  if (columns !== undefined && columns.length !== 2) {
    throw new SqlError("array_subscript_error", "array must have two columns");
  }
  if (array.items.length % 2 !== 0) {
    throw new SqlError("array_subscript_error", "array must have even number of elements");
  }
  spendPatienceOnMembers(array.items.length);
  const entries: [string, JsonValue][] = [];
  for (let index = 0; index < array.items.length; index += 2) {
    const value = array.items[index + 1];
    entries.push([keyOf(array.items[index]), typeof value === "string" ? value : null]);
  }
  return entries;
}

function zipEntries(keys: SqlArray, values: SqlArray): [string, JsonValue][] {
  if (keys.dimensions.length > 1 || keys.dimensions.length !== values.dimensions.length) {
    throw new SqlError("array_subscript_error", "wrong number of array subscripts");
  }
  if (keys.items.length !== values.items.length) {
    throw new SqlError("array_subscript_error", "mismatched array dimensions");
  }
  spendPatienceOnMembers(2 * keys.items.length);
  return keys.items.map((key, index) => {
    const value = values.items[index];
    return [keyOf(key), typeof value === "string" ? value : null];
  });
}

const changes: readonly ScalarFunction[] = [
  scalar(
    "jsonb_set",
    [jsonb, textArray, jsonb, bool],
    jsonb,
    (document, path, value, create) =>
      new Jsonb(setAtPath(document.value, changePath(path), value.value, create)),
    { defaults: [true] },
  ),
  nullableScalar(
    "jsonb_set_lax",
    [jsonb, textArray, jsonb, bool, text],
    jsonb,
    (document, path, value, create, treatment) => {
      if (document === null || path === null || create === null) return null;
      const steps = changePath(path);
      if (value !== null) return new Jsonb(setAtPath(document.value, steps, value.value, create));
      switch (treatment) {
        case "use_json_null":
          return new Jsonb(setAtPath(document.value, steps, null, create));
        case "delete_key":
          return new Jsonb(deleteAtPath(document.value, steps));
        case "return_target":
          return document;
        case "raise_exception":
          throw new SqlError("null_value_not_allowed", "JSON value must not be null", {
            detail: 'Exception was raised because null_value_treatment is "raise_exception".',
            hint: "To avoid, either change the null_value_treatment argument or ensure that an SQL NULL is not passed.",
          });
        default:
          throw new SqlError(
            "invalid_parameter_value",
            'null_value_treatment must be "delete_key", "return_target", "use_json_null", or "raise_exception"',
          );
      }
    },
    { defaults: [true, "use_json_null"] },
  ),
  scalar(
    "jsonb_insert",
    [jsonb, textArray, jsonb, bool],
    jsonb,
    (document, path, value, after) =>
      new Jsonb(insertAtPath(document.value, changePath(path), value.value, after)),
    { defaults: [false] },
  ),
  scalar("jsonb_pretty", [jsonb], text, (document) => prettyJson(document.value)),
];

/** Operators that can be called by name too, as those of PostgreSQL all can. */
const operatorNames: readonly (readonly [
  symbol: string,
  types: readonly number[],
  name: string,
])[] = [
  ["||", [oids.jsonb, oids.jsonb], "jsonb_concat"],
  ["@>", [oids.jsonb, oids.jsonb], "jsonb_contains"],
  ["<@", [oids.jsonb, oids.jsonb], "jsonb_contained"],
  ["?", [oids.jsonb, oids.text], "jsonb_exists"],
  ["?|", [oids.jsonb, oids.textArray], "jsonb_exists_any"],
  ["?&", [oids.jsonb, oids.textArray], "jsonb_exists_all"],
  ["-", [oids.jsonb, oids.text], "jsonb_delete"],
  ["-", [oids.jsonb, oids.int4], "jsonb_delete"],
  ["-", [oids.jsonb, oids.textArray], "jsonb_delete"],
  ["#-", [oids.jsonb, oids.textArray], "jsonb_delete_path"],
  ...[binary, textual].flatMap(({ operators: [first] }) => {
    const type = first?.returnType ?? 0;
    const prefix = type === oids.jsonb ? "jsonb" : "json";
    return [
      ["->", [type, oids.text], `${prefix}_object_field`],
      ["->>", [type, oids.text], `${prefix}_object_field_text`],
      ["->", [type, oids.int4], `${prefix}_array_element`],
      ["->>", [type, oids.int4], `${prefix}_array_element_text`],
    ] as const;
  }),
];

const namedOperators = operatorNames.flatMap(([symbol, types, name]) =>
  jsonOperators
    .filter((fn) => fn.name === symbol && fn.argTypes.every((oid, at) => oid === types[at]))
    .map((fn) => ({
      ...fn,
      name,
      variadic: types[1] === oids.textArray && name === "jsonb_delete",
    })),
);

export const jsonFunctions: readonly ScalarFunction[] = [
  ...namedOperators,
  ...binary.functions,
  ...textual.functions,
  ...builders.map(buildingInSteps),
  ...converters.map(convertingInSteps),
  ...objectsOfArrays,
  ...changes,
];
