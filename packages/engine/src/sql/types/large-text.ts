import { formatArray } from "./array-text.ts";
import { Jsonb, SqlArray } from "./datum.ts";
import type { Datum, JsonValue } from "./datum.ts";
import { formatJson, isJsonArray, isJsonObject, isLarge, quoteJsonString } from "./json-text.ts";
import { stepLength, type Steps } from "./steps.ts";
import { isLargeDocument, StoredJsonb } from "./stored-jsonb.ts";

/** The texts of values with very many parts, which take seconds to make. */

/** The same text as the type's formatter gives, in steps; undefined when one step is enough. */
export function largeTextSteps(
  datum: Datum,
  formatElement: (datum: Datum) => string,
): Steps<string> | undefined {
  if (datum instanceof Jsonb) {
    return isLargeDocument(datum, stepLength) ? documentSteps(datum) : undefined;
  }
  if (datum instanceof SqlArray && datum.items.length > stepLength) {
    return arraySteps(datum, formatElement);
  }
  return undefined;
}

function* documentSteps(document: Jsonb): Steps<string> {
  const value = document instanceof StoredJsonb ? yield* document.valueInSteps() : document.value;
  return yield* jsonSteps(value);
}

function* jsonSteps(value: JsonValue): Steps<string> {
  const isArray = isJsonArray(value);
  if ((!isArray && !isJsonObject(value)) || !isLarge(value)) return formatJson(value);
  let whole = "";
  let step: string[] = [];
  const endStep = (): void => {
    whole += `${whole === "" ? "" : ", "}${step.join(", ")}`;
    step = [];
  };
  for (const [key, item] of value.entries()) {
    const text = isLarge(item) ? yield* jsonSteps(item) : formatJson(item);
    step.push(typeof key === "string" ? `${quoteJsonString(key)}: ${text}` : text);
    if (step.length < stepLength) continue;
    endStep();
    yield;
  }
  if (step.length > 0) endStep();
  return isArray ? `[${whole}]` : `{${whole}}`;
}

function* arraySteps(array: SqlArray, formatElement: (datum: Datum) => string): Steps<string> {
  const { elementTypeOid, items, dimensions } = array;
  const [outer, ...inner] = dimensions;
  const isPlain = dimensions.every(({ lowerBound }) => lowerBound === 1);
  if (outer === undefined || !isPlain) return formatArray(array, formatElement);
  const width = items.length / outer.length;
  const length = Math.max(1, Math.floor(stepLength / width));
  let whole = "{";
  for (let at = 0; at < items.length; at += length * width) {
    const part = items.slice(at, at + length * width);
    const bounds = [{ length: part.length / width, lowerBound: 1 }, ...inner];
    const text = formatArray(new SqlArray(elementTypeOid, part, bounds), formatElement);
    whole += `${at === 0 ? "" : ","}${text.slice(1, -1)}`;
    yield;
  }
  return `${whole}}`;
}
