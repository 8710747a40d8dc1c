import { SqlError } from "#base/errors.ts";
import { oids } from "./builtin-types.ts";
import { Jsonb, SqlArray, SqlRecord, type Datum } from "./datum.ts";
import { requireDomainOfPart } from "./domain-parts.ts";
import type { InputContext } from "./format-settings.ts";
import type { ResultColumn } from "./function.ts";
import type { JsonForm } from "./json-form.ts";
import { isJsonArray, isJsonObject } from "./json-text.ts";
import { parseText } from "./text-format.ts";
import { getType } from "./type.ts";
import { typmodCoercion } from "./typmod.ts";

/*
 * SQL values out of JSON documents. Every type reads the text that JSON has for the value, but for arrays, which are made
 * item by item, and JSON itself.
 */

/** A row from the members of an object; those it does not have are as in `base`. */
export function populateRow<T extends Datum>(
  form: JsonForm<T>,
  document: T,
  columns: readonly ResultColumn[],
  base: readonly Datum[],
  context: InputContext,
): readonly Datum[] {
  requireObject(form, document);
  const members = new Map(form.members(document));
  return columns.map(({ name, typeOid, typmod = -1, domain }, index) => {
    const member = members.get(name);
    const { [index]: before = null } = base;
    // What the base has was a value of the domain before.
    if (member === undefined && base.length > 0) return before;
    const value =
      member === undefined
        ? null
        : readValue(form, member, { typeOid, typmod, key: name, before, context });
    if (domain !== undefined) requireDomainOfPart(domain, value, context);
    return value;
  });
}

interface Target {
  readonly typeOid: number;
  readonly typmod: number;
  /** For hints. */
  readonly key: string;
  /** What there is in place of it: a row gives what the object does not have. */
  readonly before: Datum;
  readonly context: InputContext;
}

function requireObject<T extends Datum>(form: JsonForm<T>, document: T): void {
  // A json is known to be valid, but may have an escape that no text can hold.
  if (typeof document === "string" && document.startsWith("{") && !document.includes("\\u")) return;
  const value = form.read(document);
  if (isJsonObject(value)) return;
  const what = isJsonArray(value) ? "an array" : "a scalar";
  throw new SqlError("invalid_parameter_value", `cannot call populate_composite on ${what}`);
}

function readValue<T extends Datum>(form: JsonForm<T>, part: T, target: Target): Datum {
  const { typeOid, typmod, before, context } = target;
  const value = form.read(part);
  if (value === null) return null;
  if (typeOid === oids.json) return form.source(part);
  if (typeOid === oids.jsonb) return new Jsonb(value);
  const type = getType(typeOid);
  if (typeof value !== "string" && type.category === "A") {
    return readArray(form, part, { ...target, typeOid: type.elementOid, before: null });
  }
  if (typeof value !== "string" && type.kind === "composite") {
    const columns = context.catalog.attributes(typeOid) ?? [];
    const fields = before instanceof SqlRecord ? before.fields : [];
    return new SqlRecord(
      populateRow(form, part, columns, fields, context),
      columns.map((column) => column.typeOid),
      columns.map(({ name }) => name),
      typeOid,
    );
  }
  const text = typeof value === "string" ? value : form.source(part);
  const datum = parseText(typeOid, typmod, text, context);
  return typmodCoercion(typeOid, typmod, false)?.(datum) ?? datum;
}

/** How deep arrays are nested is known when the first item is met that is none. */
function readArray<T extends Datum>(form: JsonForm<T>, document: T, target: Target): SqlArray {
  const lengths: number[] = [];
  const items: Datum[] = [];
  let depth = Infinity;
  const read = (part: T, place: readonly number[]): void => {
    const level = place.length;
    if (!isJsonArray(form.read(part))) throw expectedArray(target.key, place);
    const parts = [...form.items(part)];
    for (const [index, item] of parts.entries()) {
      if (depth === Infinity && !isJsonArray(form.read(item))) depth = level + 1;
      if (level + 1 < depth) read(item, [...place, index]);
      else items.push(readValue(form, item, target));
    }
    lengths[level] ??= parts.length;
    if (lengths[level] === parts.length) return;
    throw new SqlError("invalid_text_representation", "malformed JSON array", {
      detail: "Multidimensional arrays must have sub-arrays with matching dimensions.",
    });
  };
  read(document, []);
  const dimensions = lengths.map((length) => ({ length, lowerBound: 1 }));
  return new SqlArray(target.typeOid, items, items.length === 0 ? [] : dimensions);
}

function expectedArray(key: string, place: readonly number[]): SqlError {
  const element = place.map((index) => `[${index}]`).join("");
  const what = element === "" ? "value" : `array element ${element}`;
  return new SqlError("invalid_text_representation", "expected JSON array", {
    hint: `See the ${what} of key "${key}".`,
  });
}
