import { arrayOf } from "#sql/types/array-text.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import { quickValue } from "#sql/types/call-size.ts";
import { isOrderable } from "#sql/types/compare.ts";
import { SqlArray, type Datum } from "#sql/types/datum.ts";
import { hasFields } from "#sql/types/type.ts";
import type { Call, Expression } from "./expression.ts";
import { indexContext } from "./index-context.ts";
import { withoutWidening } from "./widening.ts";

/**
 * What a condition says of a row, in one form for all ways to write it, and without NOT.
 *
 * Invariant: a claim holds for exactly the rows for which its condition is true.
 */
export type Claim = Junction | Among | Bound | NullClaim | Opaque;

interface Junction {
  readonly kind: "and" | "or";
  readonly parts: readonly Claim[];
}

/** Constants that are not null. Integers of all widths have the type `bigint`, and may be numbers. */
interface Compared {
  readonly of: Expression;
  readonly typeOid: number;
}

/** It is one of the values; `negated`: it is not null, and none of them. */
export interface Among extends Compared {
  readonly kind: "among";
  readonly values: readonly Datum[];
  readonly negated: boolean;
}

export interface Bound extends Compared {
  readonly kind: "bound";
  readonly value: Datum;
  readonly side: "lower" | "upper";
  readonly inclusive: boolean;
}

interface NullClaim {
  readonly kind: "null";
  readonly of: Expression;
  readonly negated: boolean;
}

/** The expression has this value. */
interface Opaque {
  readonly kind: "opaque";
  readonly of: Expression;
  readonly value: boolean;
}

/** A scan's conditions are held against each partial index, in each plan that is tried. */
const claims = new WeakMap<Expression, Claim>();

export function claimOf(condition: Expression): Claim {
  return claims.getOrInsertComputed(condition, () => claimThat(condition, true));
}

function claimThat(condition: Expression, isTrue: boolean): Claim {
  return plainClaim(condition, isTrue) ?? { kind: "opaque", of: condition, value: isTrue };
}

function plainClaim(condition: Expression, isTrue: boolean): Claim | undefined {
  switch (condition.kind) {
    case "not":
      return claimThat(condition.arg, !isTrue);
    case "and":
    case "or": {
      const parts = condition.args.map((arg) => claimThat(arg, isTrue));
      return { kind: (condition.kind === "and") === isTrue ? "and" : "or", parts };
    }
    case "nullTest":
      // A row with some nulls passes neither test.
      return isRow(condition.arg)
        ? undefined
        : nullClaim(condition.arg, condition.negated === isTrue);
    case "booleanTest": {
      const { arg, test } = condition;
      const negated = condition.negated === isTrue;
      if (test === "unknown") return nullClaim(arg, negated);
      const claim = claimThat(arg, (test === "true") !== negated);
      return negated ? orNull(claim, arg) : claim;
    }
    case "distinct": {
      const { left, right } = condition;
      const claim = among(left, [right], condition.negated !== isTrue);
      // Unlike `=`, it is true for two nulls.
      if (claim?.values.length !== 1) return undefined;
      return claim.negated ? orNull(claim, left) : claim;
    }
    case "in":
      return among(condition.arg, condition.items, condition.negated === isTrue);
    case "arrayComparison": {
      const isAny = condition.quantifier === "any";
      const array = condition.operator.name === (isAny ? "=" : "<>") && valueOf(condition.array);
      if (!(array instanceof SqlArray)) return undefined;
      return amongValues(condition.left, array.elementTypeOid, array.items, isAny !== isTrue);
    }
    case "call":
      return condition.syntax === "operator" ? comparison(condition, isTrue) : undefined;
    default:
      return undefined;
  }
}

function isRow({ result }: Expression): boolean {
  return hasFields(result.type.oid) || result.type.category === "P";
}

function nullClaim(of: Expression, negated: boolean): Claim {
  return { kind: "null", of: withoutWidening(of), negated };
}

function orNull(claim: Claim, of: Expression): Claim {
  return { kind: "or", parts: [claim, nullClaim(of, false)] };
}

function comparison({ fn, args }: Call, isTrue: boolean): Claim | undefined {
  const [left, right, third] = args;
  if (left === undefined || right === undefined || third !== undefined) return undefined;
  const isTurned = valueOf(right) === undefined;
  const [of, constant] = isTurned ? [right, left] : [left, right];
  const value = valueOf(constant) ?? null;
  if (value === null) return undefined;
  if (fn.name === "=" || fn.name === "<>") {
    const isEqual = (fn.name === "=") === isTrue;
    if (typeof value === "boolean") return claimThat(of, value === isEqual);
    return among(of, [constant], !isEqual);
  }
  const compared = /^[<>]=?$/.test(fn.name) && comparedWith(of, constant.result.type.oid);
  if (!compared) return undefined;
  const isLower = (fn.name.startsWith(">") !== isTurned) === isTrue;
  const inclusive = fn.name.endsWith("=") === isTrue;
  return { kind: "bound", value, side: isLower ? "lower" : "upper", inclusive, ...compared };
}

function among(of: Expression, items: readonly Expression[], negated: boolean): Among | undefined {
  const typeOid = items[0]?.result.type.oid;
  const values = valuesOf(items, typeOid);
  return typeOid && values ? amongValues(of, typeOid, values, negated) : undefined;
}

function amongValues(
  of: Expression,
  typeOid: number,
  items: readonly Datum[],
  negated: boolean,
): Among | undefined {
  const hasNull = items.includes(null);
  // NOT IN with a null is never true, and `<> ALL` of nothing is true of null, too.
  if (negated && (hasNull || items.length === 0)) return undefined;
  const values = hasNull ? items.filter((item) => item !== null) : items;
  const compared = comparedWith(of, typeOid);
  return compared && { kind: "among", values, negated, ...compared };
}

function comparedWith(of: Expression, typeOid: number): Compared | undefined {
  if (!isOrderable(typeOid) || isRow(of)) return undefined;
  return { of: withoutWidening(of), typeOid: isInteger(typeOid) ? oids.int8 : typeOid };
}

/** Undefined unless it is made of constants alone. The conditions of ON CONFLICT are not folded. */
export function valueOf(expression: Expression): Datum | undefined {
  if (expression.kind === "constant") return expression.value;
  if (expression.kind === "array") {
    const { elementOid } = expression.result.type;
    const values = valuesOf(expression.items, elementOid);
    return values && arrayOf(elementOid, values);
  }
  if (expression.kind !== "call" || expression.syntax === "domain") return undefined;
  const { fn, syntax } = expression;
  const args = fn.volatility === "immutable" ? valuesOf(expression.args) : undefined;
  if (args === undefined || fn.readsCatalog === true) return undefined;
  const [first] = args;
  if (syntax !== "relabel") return quickValue(fn, args, indexContext);
  return first instanceof SqlArray
    ? arrayOf(expression.result.type.elementOid, first.items)
    : first;
}

/** Undefined, too, if one has another type than that. */
function valuesOf(items: readonly Expression[], typeOid?: number): Datum[] | undefined {
  const values: Datum[] = [];
  for (const item of items) {
    const value = valueOf(item);
    if (value === undefined || (typeOid ?? item.result.type.oid) !== item.result.type.oid)
      return undefined;
    values.push(value);
  }
  return values;
}
