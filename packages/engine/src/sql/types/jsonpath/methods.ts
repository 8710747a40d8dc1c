import { SqlError, type SqlCondition } from "#base/errors.ts";
import { jsonTypeName } from "#sql/types/json-operations.ts";
import { isJsonArray } from "#sql/types/json-text.ts";
import {
  Numeric,
  numericFromFloat,
  numericFromInteger,
  numericOne,
  numericToNumber,
} from "#sql/types/numeric.ts";
import { absNumeric, ceilNumeric, floorNumeric } from "#sql/types/numeric-arithmetic.ts";
import { checkTemplate } from "#sql/types/datetime-template.ts";
import type { PathItem } from "./compare.ts";
import { PathDateTime, readDateTime, readIsoDateTime } from "./datetime.ts";
import type { NumberMethod, PathMethod } from "./tree.ts";

/** An error that is one only where errors are told. */
export class MethodFailure {
  readonly condition: SqlCondition;
  readonly message: string;
  readonly hint: string | undefined;

  constructor(condition: SqlCondition, message: string, hint?: string) {
    this.condition = condition;
    this.message = message;
    this.hint = hint;
  }
}

const numberMethods: Readonly<Record<NumberMethod, (value: Numeric) => Numeric>> = {
  abs: absNumeric,
  ceiling: ceilNumeric,
  floor: floorNumeric,
};

/** The methods that make one item of one item. */
export function applyMethod(
  method: Exclude<PathMethod, "keyvalue">,
  item: PathItem,
): PathItem | MethodFailure {
  switch (method) {
    case "type":
      return item instanceof PathDateTime ? item.typeName : jsonTypeName(item);
    case "size":
      if (item instanceof PathDateTime || !isJsonArray(item)) return numericOne;
      return numericFromInteger(item.length);
    case "double":
      return toDouble(item);
    default:
      if (item instanceof Numeric) return numberMethods[method](item);
      return new MethodFailure(
        "non_numeric_sql_json_item",
        `jsonpath item method .${method}() can only be applied to a numeric value`,
      );
  }
}

function toDouble(item: PathItem): PathItem | MethodFailure {
  if (item instanceof Numeric) {
    const double = numericToNumber(item);
    const isInRange = Number.isFinite(double) && (double !== 0 || item.coefficient === 0n);
    return isInRange
      ? item
      : new MethodFailure(
          "non_numeric_sql_json_item",
          "numeric argument of jsonpath item method .double() is out of range for type double precision",
        );
  }
  if (typeof item !== "string") {
    return new MethodFailure(
      "non_numeric_sql_json_item",
      "jsonpath item method .double() can only be applied to a string or numeric value",
    );
  }
  const double = doubleIn(item);
  return double !== undefined
    ? numericFromFloat(double, 15)
    : new MethodFailure(
        "non_numeric_sql_json_item",
        "string argument of jsonpath item method .double() is not a valid representation of a double precision number",
      );
}

/** Undefined: the text is no number, or one that a double cannot hold. */
function doubleIn(text: string): number | undefined {
  if (!/^\s*[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?\s*$/.test(text)) return undefined;
  const double = Number(text);
  const isLost = double === 0 && /^[^eE]*[1-9]/.test(text);
  return Number.isFinite(double) && !isLost ? double : undefined;
}

/** What is wrong with the text, not with the template, is a failure; with `throws`, an SqlError says it in full. */
export function applyDateTime(
  template: string | undefined,
  item: PathItem,
  throws: boolean,
): PathItem | MethodFailure {
  const condition = "invalid_argument_for_sql_json_datetime_function";
  if (typeof item !== "string") {
    const message = "jsonpath item method .datetime() can only be applied to a string";
    return new MethodFailure(condition, message);
  }
  if (template === undefined) {
    const hint = "Use a datetime template argument to specify the input data format.";
    const message = `datetime format is not recognized: "${item}"`;
    return readIsoDateTime(item) ?? new MethodFailure(condition, message, hint);
  }
  checkTemplate(template);
  try {
    return readDateTime(item, template);
  } catch (error) {
    if (throws || !(error instanceof SqlError)) throw error;
    return new MethodFailure(condition, error.message);
  }
}
