import { SqlError } from "#base/errors.ts";
import type { Node } from "#sql/parse/ast.ts";
import type { ListItem, LongList } from "#sql/parse/long-list.ts";
import { arrayOf } from "#sql/types/array-text.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { callSizesFor, evaluateIfQuick, shareOf } from "#sql/types/call-size.ts";
import type { Datum } from "#sql/types/datum.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { isTrueArrayType } from "#sql/types/type.ts";
import type { Environment } from "./environment.ts";
import type { ArrayConstructor, Expression, TypeRef } from "./expression.ts";

/** The long list that the parser saw a stand-in for, as the only item of IN (…) or of the only row of VALUES. */
export function longListOf(environment: Environment, items: readonly Node[]): LongList | undefined {
  const [only] = items;
  if (only === undefined || items.length > 1 || !("ParamRef" in only)) return undefined;
  return environment.source.longListAt(only.ParamRef.location);
}

/** Its items as the parser would have given them. They are the same nodes in each attempt to bind the statement. */
export function nodesOf(environment: Environment, list: LongList): readonly Node[] {
  return environment.longResult(`nodes at ${list.location(0)}`, () => list.nodes());
}

/** A plain constant as a value of the type, where it is one without any conversion to speak of. */
export function plainDatum(item: ListItem, { type, typmod }: TypeRef): Datum | undefined {
  if (item === null) return null;
  if (typeof item === "number") {
    if (type.oid === oids.int4) return item;
    return type.oid === oids.int8 ? BigInt(item) : undefined;
  }
  if (typeof item !== "string") return undefined;
  const isText = type.oid === oids.text || (type.oid === oids.varchar && typmod === -1);
  return isText ? item : undefined;
}

/** The value of an expression that only converts a constant. What fails, or takes long, is left to the run. */
export function computedValue(expression: Expression, context: EvalContext): Datum | undefined {
  if (expression.kind === "constant") return expression.value;
  if (expression.kind === "array") return computedArray(expression, context);
  if (expression.kind !== "call" || expression.fn.volatility !== "immutable") return undefined;
  const values: Datum[] = [];
  for (const arg of expression.args) {
    const value = computedValue(arg, context);
    if (value === undefined) return undefined;
    if (value === null && expression.fn.strict) return null;
    values.push(value);
  }
  try {
    const { fn } = expression;
    const sizes = callSizesFor(fn, values);
    return sizes === undefined
      ? fn.evaluate(values, context)
      : evaluateIfQuick(fn, values, shareOf(values, sizes), context);
  } catch (error) {
    if (error instanceof SqlError) return undefined;
    throw error;
  }
}

function computedArray(
  { items, result }: ArrayConstructor,
  context: EvalContext,
): Datum | undefined {
  const values: Datum[] = [];
  for (const item of items) {
    if (isTrueArrayType(item.result.type.oid) || callsFunction(item)) return undefined;
    const value = computedValue(item, context);
    if (value === undefined) return undefined;
    values.push(value);
  }
  return arrayOf(result.type.elementOid, values);
}

/** Whether it does more than convert a constant, so that computing it may take any time. */
export function callsFunction(expression: Expression): boolean {
  if (expression.kind !== "call") return false;
  const isCast = expression.syntax === "cast" || expression.syntax === "relabel";
  return !isCast || expression.args.some(callsFunction);
}
