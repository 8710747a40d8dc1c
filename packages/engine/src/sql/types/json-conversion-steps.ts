import type { Steps } from "#base/steps.ts";
import { oids } from "./builtin-types.ts";
import { chained } from "./characters.ts";
import { Jsonb, type JsonValue } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import type { ScalarFunction } from "./function.ts";
import { jsonTextOf, memberHeads, objectOfFields, toJsonValue } from "./json-conversion.ts";
import { parseJsonInSteps } from "./json-text.ts";
import { documentTextSteps } from "./large-text.ts";
import { convertingArguments, convertInSteps, isLargeValue } from "./nested-steps.ts";
import type { Conversion, LargeValue } from "./nested-steps.ts";
import { valueInSteps } from "./stored-jsonb.ts";

/* What json-conversion.ts does, in steps, for large arrays, rows and documents. */

function asJsonText(context: InputContext): Conversion<string> {
  return {
    context,
    inOneGo: (typeOid) => (datum) => jsonTextOf(typeOid, datum, context),
    elementOid: (_, array) => array.elementTypeOid,
    document: documentTextSteps,
    join: (items) => items.join(","),
    list: (items) => `[${chained(items, ",")}]`,
    record({ fieldNames }, fields) {
      const heads = memberHeads(fieldNames, fields.length);
      return `{${chained(
        fields.map((field, at) => (heads[at] ?? "") + field),
        ",",
      )}}`;
    },
  };
}

function asJsonValue(context: InputContext): Conversion<JsonValue> {
  return {
    context,
    inOneGo: (typeOid) => (datum) => toJsonValue(typeOid, datum, context),
    elementOid: (_, array) => array.elementTypeOid,
    document: (document) =>
      typeof document === "string" ? parseJsonInSteps(document) : valueInSteps(document),
    list: (items) => items,
    record: ({ fieldNames }, fields) => objectOfFields(fieldNames, fields),
  };
}

export function jsonTextSteps(
  typeOid: number,
  value: LargeValue,
  context: InputContext,
): Steps<string> {
  return convertInSteps(typeOid, value, asJsonText(context));
}

export function jsonValueSteps(
  typeOid: number,
  value: LargeValue,
  context: InputContext,
): Steps<JsonValue> {
  return convertInSteps(typeOid, value, asJsonValue(context));
}

function* jsonbSteps(typeOid: number, value: LargeValue, context: InputContext): Steps<Jsonb> {
  return new Jsonb(yield* jsonValueSteps(typeOid, value, context));
}

/** For to_json and its like, whose result is their first argument as a document, unless the second asks for line feeds. */
export function convertingInSteps(fn: ScalarFunction): ScalarFunction {
  const { specialise } = fn;
  const [typeOid = 0] = fn.argTypes;
  const convert = fn.returnType === oids.json ? jsonTextSteps : jsonbSteps;
  return {
    ...fn,
    specialise: specialise && ((call) => convertingInSteps(specialise(call))),
    *steps([value = null, isPretty], context) {
      if (isPretty === true || !isLargeValue(typeOid, value)) return undefined;
      return yield* convert(typeOid, value, context);
    },
  };
}

/** For json_build_object and its like. */
export function buildingInSteps(fn: ScalarFunction): ScalarFunction {
  return fn.returnType === oids.json
    ? convertingArguments(fn, jsonTextSteps, (typeOid) => typeOid !== oids.json)
    : convertingArguments(fn, jsonbSteps, () => false);
}
