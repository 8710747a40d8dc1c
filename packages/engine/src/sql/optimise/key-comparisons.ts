import type { ArrayComparison, Expression, Or } from "#sql/bind/expression.ts";
import { typeRef } from "#sql/bind/type-ref.ts";
import { variesWithin } from "#sql/bind/volatility.ts";
import { integerBytes } from "#sql/bind/widening.ts";
import { isInteger, oids } from "#sql/types/builtin-types.ts";
import { bindCast } from "#sql/types/cast.ts";
import { SqlArray } from "#sql/types/datum.ts";
import { getType } from "#sql/types/type.ts";
import { readsOnly } from "./expression-facts.ts";
import { exactBound, exactInteger, exactIntegers, integerConstant } from "./key-conversions.ts";
import type { KeyParts } from "./key-parts.ts";

/** Lists become separate keys up to this many; of longer ones the array is kept as a whole. */
export const pointsMax = 1000;

/** Beside the first bound on each side of a range. More of them are left to the filter. */
export const furtherBoundsMax = 4;

/** With more keys than this it is cheaper to pass over the table once. */
export const arrayKeysMax = 50_000;

/** A condition that an index over the column, or expression, can answer. */
export interface KeyComparison {
  /** As in the index's `columnIds`. */
  readonly columnId: number;
  readonly operator: "=" | "<" | "<=" | ">" | ">=" | "in" | "any";
  /**
   * One value, several for `in`, one array for `any`; of the column's type, without references to
   * the scan's row.
   */
  readonly values: readonly Expression[];
  /** The condition that need not be checked again once the index has answered it. None for a bound that one only implies. */
  readonly condition: Expression | undefined;
  /**
   * Of a bound that is only implied: values for some first ones of these further parts of a key. Invariant: the rows that satisfy
   * the condition lie at or within that longer bound, in the order of all its parts.
   */
  readonly continuedIn?: ((parts: readonly FurtherPart[]) => readonly Expression[]) | undefined;
  /** Without such values it says no more than another comparison. */
  readonly isOnlyToContinue?: boolean | undefined;
}

export interface FurtherPart {
  readonly columnId: number;
  /** It is stored in the other direction than the first part of the bound. */
  readonly isTurned: boolean;
}

export const commuted = { "=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<=" } as const;

export function isComparison(name: string): name is keyof typeof commuted {
  return name in commuted;
}

/** Reads a condition over a scan's row as a comparison of one part of a key with values known before the scan. */
export function keyComparison(condition: Expression, parts: KeyParts): KeyComparison | undefined {
  const columnOf = (expression: Expression): number | undefined => parts.idOf(expression);
  if (condition.kind === "in" && !condition.negated) {
    const columnId = columnOf(condition.arg);
    if (columnId === undefined) return undefined;
    const values = condition.items.flatMap((item) => keyValue(item, parts, columnId, "=") ?? []);
    if (values.length !== condition.items.length) return undefined;
    return values.length <= pointsMax
      ? { columnId, operator: "in", values, condition }
      : asArray(values, parts, columnId, condition);
  }
  if (condition.kind === "or") return alternatives(condition, parts);
  if (condition.kind === "arrayComparison") {
    const columnId = columnOf(condition.left);
    return columnId === undefined ? undefined : arrayElements(condition, parts, columnId);
  }
  const found = whereItIs(true, condition, parts);
  if (found === undefined) return undefined;
  return { columnId: found.columnId, operator: found.operator, values: found.values, condition };
}

const negated: Readonly<Record<string, string>> = {
  "<>": "=",
  "<": ">=",
  "<=": ">",
  ">": "<=",
  ">=": "<",
};

/** The keys of the rows for which an expression has this value, and so is not null. */
function whereItIs(
  value: boolean,
  expression: Expression,
  parts: KeyParts,
): Omit<KeyComparison, "condition"> | undefined {
  // A boolean column by itself means column = true.
  const columnId = parts.idOf(expression);
  if (columnId !== undefined) {
    const constant: Expression = { kind: "constant", value, result: typeRef(oids.bool) };
    return { columnId, operator: "=", values: [constant] };
  }
  switch (expression.kind) {
    case "not":
      return whereItIs(!value, expression.arg, parts);
    case "booleanTest": {
      const { test, arg } = expression;
      if (test === "unknown" || expression.negated === value) return undefined;
      return whereItIs(test === "true", arg, parts);
    }
    case "call": {
      const [left, right] = expression.args;
      if (expression.syntax !== "operator" || left === undefined || right === undefined) {
        return undefined;
      }
      const name = value ? expression.fn.name : (negated[expression.fn.name] ?? "");
      const tested =
        right.kind === "constant" && typeof right.value === "boolean" ? right.value : undefined;
      if (name === "<>" && tested !== undefined) return whereItIs(!tested, left, parts);
      if (!isComparison(name)) return undefined;
      return (
        ofOperands(left, name, right, parts) ??
        (name === "=" && tested !== undefined ? whereItIs(tested, left, parts) : undefined)
      );
    }
    default:
      return undefined;
  }
}

function ofOperands(
  left: Expression,
  name: keyof typeof commuted,
  right: Expression,
  parts: KeyParts,
): Omit<KeyComparison, "condition"> | undefined {
  const leftId = parts.idOf(left);
  if (leftId !== undefined) {
    const value = keyValue(right, parts, leftId, name);
    if (value !== undefined) return { columnId: leftId, operator: name, values: [value] };
  }
  const rightId = parts.idOf(right);
  if (rightId === undefined) return undefined;
  const value = keyValue(left, parts, rightId, commuted[name]);
  return value === undefined
    ? undefined
    : { columnId: rightId, operator: commuted[name], values: [value] };
}

/** column = ANY (array): the elements where they are known, the array where it is not. */
function arrayElements(
  condition: ArrayComparison,
  parts: KeyParts,
  columnId: number,
): KeyComparison | undefined {
  if (condition.operator.name !== "=" || condition.quantifier !== "any") return undefined;
  const { array } = condition;
  const known =
    array.kind === "constant" && array.value instanceof SqlArray ? array.value : undefined;
  if (known !== undefined && known.items.length > arrayKeysMax) return undefined;
  if (known !== undefined && known.items.length <= pointsMax) {
    const { elementTypeOid, items } = known;
    const values = items.flatMap((item) => {
      const element: Expression = {
        kind: "constant",
        value: item,
        result: typeRef(elementTypeOid),
      };
      return keyValue(element, parts, columnId, "=") ?? [];
    });
    if (values.length !== items.length || values.length === 0) return undefined;
    return { columnId, operator: "in", values, condition };
  }
  const typeOid = parts.typeOf(columnId);
  const elementOid = array.result.type.elementOid;
  const isSame =
    typeOid !== undefined && (typeOid === elementOid || isSameKey(elementOid, typeOid));
  const itemCount = array.kind === "array" ? array.items.length : 0;
  if (!isSame && array.kind === "array" && itemCount > 0 && itemCount <= pointsMax) {
    // Integers of another width, as in ARRAY[1, 2] for a bigint, are converted one by one. Of a long array that would take long to plan.
    const values = array.items.flatMap((item) => keyValue(item, parts, columnId, "=") ?? []);
    const areAll = values.length === itemCount;
    return areAll ? asArray(values, parts, columnId, condition) : undefined;
  }
  if (typeOid === undefined || !readsOnly(array, () => false) || variesWithin(array)) {
    return undefined;
  }
  if (isSame) return { columnId, operator: "any", values: [array], condition };
  return (isInteger(elementOid) || elementOid === oids.tid) && isInteger(typeOid)
    ? { columnId, operator: "any", values: [exactIntegers(array, typeOid)], condition }
    : undefined;
}

/** `a = 1 OR a = 2 OR a IN (3, 4)`: one list of values for one column. */
function alternatives(condition: Or, parts: KeyParts): KeyComparison | undefined {
  if (condition.args.length > arrayKeysMax) return undefined;
  const values: Expression[] = [];
  let columnId: number | undefined;
  for (const arg of condition.args) {
    const one = keyComparison(arg, parts);
    if (one === undefined || (one.operator !== "=" && one.operator !== "in")) return undefined;
    if (columnId !== undefined && one.columnId !== columnId) return undefined;
    ({ columnId } = one);
    for (const value of one.values) values.push(value);
    if (values.length > arrayKeysMax) return undefined;
  }
  if (columnId === undefined) return undefined;
  return values.length <= pointsMax
    ? { columnId, operator: "in", values, condition }
    : asArray(values, parts, columnId, condition);
}

/** A long list of values of the column's type. */
function asArray(
  values: readonly Expression[],
  parts: KeyParts,
  columnId: number,
  condition: Expression,
): KeyComparison | undefined {
  const typeOid = parts.typeOf(columnId);
  const arrayOid = typeOid === undefined ? 0 : getType(typeOid).arrayOid;
  if (arrayOid === 0 || values.length > arrayKeysMax) return undefined;
  const array: Expression = { kind: "array", items: values, result: typeRef(arrayOid) };
  return { columnId, operator: "any", values: [array], condition };
}

/** The value as the column's type, when that changes nothing about how it compares by the operator, or by any if none is named. */
export function keyValue(
  value: Expression,
  parts: KeyParts,
  columnId: number,
  operator?: keyof typeof commuted,
): Expression | undefined {
  const isPlain = value.kind === "constant" || value.kind === "parameter";
  if (!isPlain && (!readsOnly(value, () => false) || variesWithin(value))) return undefined;
  const to = parts.typeOf(columnId);
  if (to === undefined) return undefined;
  const { oid } = value.result.type;
  // A place is the row's key.
  const from = oid === oids.tid && isInteger(to) ? oids.int8 : oid;
  if (from === to || isSameKey(from, to)) return value;
  if (!isInteger(from) || !isInteger(to)) return undefined;
  if (value.kind === "constant") {
    const exact = integerConstant(value.value, to);
    if (exact !== undefined) return { kind: "constant", value: exact, result: typeRef(to) };
  }
  if (integerBytes(from) > integerBytes(to)) {
    if (operator === "=") return exactInteger(value, to);
    // No strict bound of the narrower type admits all of its values.
    if (operator !== ">=" && operator !== "<=") return undefined;
    return exactBound(value, to, operator === ">=" ? "lower" : "upper");
  }
  const cast = bindCast(from, { oid: to, typmod: -1 }, "implicit");
  if (cast === undefined || cast === "same") return undefined;
  return { kind: "call", fn: cast, args: [value], syntax: "cast", result: typeRef(to) };
}

/** Types whose values have the same datums and the same order. */
function isSameKey(from: number, to: number): boolean {
  const isText = (oid: number): boolean => oid === oids.text || oid === oids.varchar;
  return (isText(from) && isText(to)) || (from === oids.tid && to === oids.int8);
}

/** Whether it takes one search. */
export function isNoList({ operator, values }: KeyComparison): boolean {
  return operator !== "any" && values.length === 1;
}
