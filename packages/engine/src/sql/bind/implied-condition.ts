import { comparatorFor } from "#sql/types/compare.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { SqlArray } from "#sql/types/datum.ts";
import type { Expression } from "./expression.ts";
import { sameExpression } from "./expression-walk.ts";
import { hasSame } from "./same-items.ts";
import { boolType, typeRef } from "./type-ref.ts";

/**
 * Whether a condition is true of every row of which all the given ones are. It says no when in doubt: a partial index is
 * then left alone.
 */
export function isImplied(wanted: Expression, given: readonly Expression[]): boolean {
  if (given.length > 1 && hasSame(given, wanted)) return true;
  const condition = simplified(wanted);
  if (condition.kind === "and") return condition.args.every((arg) => isImplied(arg, given));
  if (condition.kind === "or" && condition.args.some((arg) => isImplied(arg, given))) return true;
  return given.some((one) => implies(simplified(one), condition));
}

function implies(given: Expression, wanted: Expression): boolean {
  if (sameExpression(given, wanted)) return true;
  if (given.kind === "and") return isImplied(wanted, given.args);
  if (given.kind === "or") return given.args.every((arg) => isImplied(wanted, [arg]));
  if (wanted.kind === "nullTest" && wanted.negated && needsValue(given, wanted.arg)) {
    // Rows with a null in them are values, too.
    return wanted.arg.result.type.kind !== "composite";
  }
  const values = valuesOf(given);
  const wantedValues = valuesOf(wanted);
  if (wantedValues !== undefined) {
    if (values === undefined || !sameExpression(values.of, wantedValues.of)) return false;
    return values.list.every((one) => hasSame(wantedValues.list, one));
  }
  const bound = comparisonOf(wanted);
  if (bound === undefined) return false;
  if (values !== undefined) {
    return (
      sameExpression(values.of, bound.of) &&
      values.list.every(
        (one) => one.kind === "constant" && follows({ operator: "=", value: one }, bound),
      )
    );
  }
  const known = comparisonOf(given);
  return known !== undefined && sameExpression(known.of, bound.of) && follows(known, bound);
}

/** Conditions that are true of the same rows, in one form: `a = true` and `a IS TRUE` are `a`. */
function simplified(condition: Expression): Expression {
  if (condition.kind === "booleanTest" && !condition.negated && condition.test !== "unknown") {
    return condition.test === "true" ? simplified(condition.arg) : negation(condition.arg);
  }
  if (condition.kind === "call" && condition.fn.name === "=" && condition.args.length === 2) {
    const [left, right] = condition.args;
    if (left?.result.type.oid !== oids.bool || right?.kind !== "constant") return condition;
    if (right.value === true) return simplified(left);
    if (right.value === false) return negation(left);
  }
  return condition;
}

/** Its operand stays as it is: `a IS TRUE` is false where `a` is null, and NOT tells the two apart. */
function negation(arg: Expression): Expression {
  return { kind: "not", arg, result: boolType };
}

/** Whether the condition is never true where this expression is null. */
function needsValue(condition: Expression, expression: Expression): boolean {
  const needs = (part: Expression): boolean => needsValue(part, expression);
  switch (condition.kind) {
    case "and":
      return condition.args.some(needs);
    case "or":
      return condition.args.every(needs);
    case "nullTest":
      return condition.negated && isNullWith(condition.arg, expression);
    case "arrayComparison":
      return condition.quantifier === "any" && isNullWith(condition.left, expression);
    default:
      return isNullWith(condition, expression);
  }
}

/** Whether one is null wherever the other is. False would not do: NOT makes it true. */
function isNullWith(one: Expression, other: Expression): boolean {
  if (sameExpression(one, other)) return true;
  if (one.kind === "not" || one.kind === "in") return isNullWith(one.arg, other);
  return one.kind === "call" && one.fn.strict && one.args.some((arg) => isNullWith(arg, other));
}

/** The values that something may have by `a = 1`, `a IN (1, 2)` or `a = ANY (ARRAY[1, 2])`. */
function valuesOf(
  condition: Expression,
): { readonly of: Expression; readonly list: readonly Expression[] } | undefined {
  if (condition.kind === "in" && !condition.negated) {
    return { of: condition.arg, list: condition.items };
  }
  const comparison = comparisonOf(condition);
  if (comparison?.operator === "=") return { of: comparison.of, list: [comparison.value] };
  if (condition.kind !== "arrayComparison" || condition.quantifier !== "any") return undefined;
  const { left, array, operator } = condition;
  if (operator.name !== "=") return undefined;
  if (array.kind === "array") return { of: left, list: array.items };
  if (array.kind !== "constant" || !(array.value instanceof SqlArray)) return undefined;
  const result = typeRef(array.value.elementTypeOid);
  return {
    of: left,
    list: array.value.items.map((value) => ({ kind: "constant", value, result })),
  };
}

const commuted = { "=": "=", "<>": "<>", "<": ">", "<=": ">=", ">": "<", ">=": "<=" } as const;
type Operator = keyof typeof commuted;

interface Comparison {
  readonly operator: Operator;
  readonly value: Expression & { readonly kind: "constant" };
}

/** A comparison of something with a constant. */
function comparisonOf(
  condition: Expression,
): (Comparison & { readonly of: Expression }) | undefined {
  if (condition.kind !== "call" || condition.syntax !== "operator") return undefined;
  const [left, right] = condition.args;
  const { name } = condition.fn;
  if (!isOperator(name) || left === undefined || right === undefined) return undefined;
  if (right.kind === "constant") return { operator: name, of: left, value: right };
  return left.kind === "constant"
    ? { operator: commuted[name], of: right, value: left }
    : undefined;
}

function isOperator(name: string): name is Operator {
  return name in commuted;
}

/** Whether the second comparison is true of every value of which the first is. */
function follows(known: Comparison, wanted: Comparison): boolean {
  const { oid } = known.value.result.type;
  if (oid !== wanted.value.result.type.oid) return false;
  if (known.value.value === null || wanted.value.value === null) return false;
  const order = comparatorFor(oid)(known.value.value, wanted.value.value);
  const { operator } = wanted;
  switch (known.operator) {
    case "=":
      return holds(order, operator);
    case "<>":
      return operator === "<>" && order === 0;
    case "<":
      return order <= 0 && (operator === "<" || operator === "<=" || operator === "<>");
    case "<=":
      if (operator === "<=") return order <= 0;
      return order < 0 && (operator === "<" || operator === "<>");
    case ">":
      return order >= 0 && (operator === ">" || operator === ">=" || operator === "<>");
    case ">=":
      if (operator === ">=") return order >= 0;
      return order > 0 && (operator === ">" || operator === "<>");
  }
}

function holds(order: number, operator: Operator): boolean {
  switch (operator) {
    case "=":
      return order === 0;
    case "<>":
      return order !== 0;
    case "<":
      return order < 0;
    case "<=":
      return order <= 0;
    case ">":
      return order > 0;
    case ">=":
      return order >= 0;
  }
}
