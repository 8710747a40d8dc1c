import { oids } from "./builtin-types.ts";
import { Jsonb, type Datum, type JsonValue } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import type { ScalarFunction } from "./function.ts";
import { fieldName, jsonTextOf, memberHeads, toJsonValue } from "./json-conversion.ts";
import { jsonObject } from "./json-text.ts";
import { documentTextSteps } from "./large-text.ts";
import { chained, convertInSteps, isLargeContainer } from "./nested-steps.ts";
import type { Container, Conversion } from "./nested-steps.ts";
import type { Steps } from "./steps.ts";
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
    document: valueInSteps,
    list: (items) => items,
    record: ({ fieldNames }, fields) =>
      jsonObject(fields.map((field, at) => [fieldName(fieldNames, at), field])),
  };
}

/** As a value of `json` or `jsonb`. */
function* documentSteps(
  documentOid: number,
  typeOid: number,
  datum: Container,
  context: InputContext,
): Steps<Datum> {
  if (documentOid === oids.json) return yield* convertInSteps(typeOid, datum, asJsonText(context));
  return new Jsonb(yield* convertInSteps(typeOid, datum, asJsonValue(context)));
}

/** For to_json and its like, whose result is their first argument as a document, unless the second asks for line feeds. */
export function convertingInSteps(fn: ScalarFunction): ScalarFunction {
  const { specialise, argTypes, returnType } = fn;
  return {
    ...fn,
    specialise: specialise && ((call) => convertingInSteps(specialise(call))),
    *steps([value = null, isPretty], context) {
      if (isPretty === true || !isLargeContainer(value)) return undefined;
      return yield* documentSteps(returnType, argTypes[0] ?? 0, value, context);
    },
  };
}

/** For json_build_object and its like, which take an argument that is a document as it is. */
export function buildingInSteps(fn: ScalarFunction): ScalarFunction {
  const { specialise, returnType } = fn;
  if (specialise === undefined) return fn;
  return {
    ...fn,
    specialise: (call) => ({
      ...specialise(call),
      *steps(args, context) {
        // A thread would quote long strings for a json; a jsonb takes them as they are.
        if (returnType === oids.json && !args.some(isLargeContainer)) return undefined;
        const [values, argTypes] = [[...args], [...call.argTypes]];
        for (const [at, value] of args.entries()) {
          if (!isLargeContainer(value)) continue;
          values[at] = yield* documentSteps(returnType, argTypes[at] ?? 0, value, context);
          argTypes[at] = returnType;
        }
        return specialise({ ...call, argTypes }).evaluate(values, context);
      },
    }),
  };
}
