import type { Steps } from "#base/steps.ts";
import { boundsText, quoteArrayItem, quoteRecordField } from "./array-text.ts";
import { oids } from "./builtin-types.ts";
import { chained, checkJoinedLength, escapeQuotes } from "./characters.ts";
import type { Datum, Jsonb, JsonValue } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import type { ScalarFunction } from "./function.ts";
import { formatJson, isJsonArray, isJsonObject, isLarge, quoteJsonString } from "./json-text.ts";
import {
  convertingArguments,
  convertInSteps,
  isLargeValue,
  type Conversion,
} from "./nested-steps.ts";
import { valueInSteps } from "./stored-jsonb.ts";
import { eachPiece } from "./text-steps.ts";
import { getType, isTrueArrayType } from "./type.ts";

/* The texts of values with very many parts, which take seconds to make. */

/** The same text as the type's formatter gives, in steps; undefined when one step is enough. */
export function largeTextSteps(
  typeOid: number,
  datum: Datum,
  context: InputContext,
): Steps<string> | undefined {
  return isLargeValue(typeOid, datum) ? convertInSteps(typeOid, datum, asText(context)) : undefined;
}

/** For a function that takes the text of each argument. */
export function writingInSteps(
  fn: ScalarFunction,
  quotes: (typeOid: number) => boolean,
): ScalarFunction {
  return convertingArguments(
    fn,
    (typeOid, value, context) => convertInSteps(typeOid, value, asText(context)),
    quotes,
  );
}

function asText(context: InputContext): Conversion<string> {
  return {
    context,
    inOneGo(typeOid, place) {
      const format = getType(typeOid).text.formatter(context);
      if (place === "top") return format;
      if (place === "item")
        return (item) => (item === null ? "NULL" : quoteArrayItem(format(item)));
      return (field) => (field === null ? "" : quoteRecordField(format(field)));
    },
    elementOid(typeOid, array) {
      if (typeOid === oids.recordArray) return array.elementTypeOid;
      // The type says how items are written: an oid[] may stand for a regclass[].
      return isTrueArrayType(typeOid) ? getType(typeOid).elementOid : undefined;
    },
    document: (document, typeOid) =>
      getType(typeOid).text.formatInSteps?.(document) ?? documentTextSteps(document),
    join: (items) => items.join(","),
    list: (items, whole) => `${whole ? boundsText(whole) : ""}{${chained(items, ",")}}`,
    record: (_, fields) => `(${chained(fields, ",")})`,
    *embed(text, place) {
      if (!/[,"\\]/.test(text)) return (place === "item" ? quoteArrayItem : quoteRecordField)(text);
      let quoted = "";
      yield* eachPiece(text, (piece) => {
        quoted += escapeQuotes(String(piece), place === "item" ? "\\" : '"');
        checkJoinedLength(quoted.length);
      });
      return `"${quoted}"`;
    },
  };
}

export function* documentTextSteps(document: Jsonb | string): Steps<string> {
  return typeof document === "string" ? document : yield* jsonSteps(yield* valueInSteps(document));
}

/** Characters of a document that are written in one step. */
const stepCharacters = 16_384;

function* jsonSteps(value: JsonValue): Steps<string> {
  const isArray = isJsonArray(value);
  if ((!isArray && !isJsonObject(value)) || !isLarge(value)) return formatJson(value);
  const steps: string[] = [];
  let step: string[] = [];
  let length = 0;
  for (const [key, item] of value.entries()) {
    const text = isLarge(item) ? yield* jsonSteps(item) : formatJson(item);
    step.push(typeof key === "string" ? `${quoteJsonString(key)}: ${text}` : text);
    length += text.length + 8;
    if (length < stepCharacters) continue;
    steps.push(text.length < stepCharacters ? step.join(", ") : chained(step, ", "));
    step = [];
    length = 0;
    yield;
  }
  const whole = chained([...steps, ...step], ", ");
  return isArray ? `[${whole}]` : `{${whole}}`;
}
