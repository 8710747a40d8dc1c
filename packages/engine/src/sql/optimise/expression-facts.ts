import type { Expression } from "#sql/bind/expression.ts";
import { childrenOf, someExpression } from "#sql/bind/expression-walk.ts";
import { visitOuterColumns } from "#sql/bind/outer-columns.ts";
import { inputsOf, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { SqlArray } from "#sql/types/datum.ts";

/** Calls back for each slot of the input row that the expression reads, subqueries included. */
export function visitSlots(expression: Expression, visit: (slot: number) => void): void {
  if (expression.kind === "column") {
    visit(expression.slot);
    return;
  }
  if (expression.kind === "subquery") {
    visitOuterColumns(expression.plan, (depth, slot) => {
      if (depth === 1) visit(slot);
    });
  }
  for (const child of childrenOf(expression)) visitSlots(child, visit);
}

/** How many expressions it consists of, without the plans of subqueries. */
export function sizeOf(expression: Expression): number {
  let size = 1;
  for (const child of childrenOf(expression)) size += sizeOf(child);
  return size;
}

/** Whether every slot the expression reads satisfies the predicate. */
export function readsOnly(expression: Expression, predicate: (slot: number) => boolean): boolean {
  let result = true;
  visitSlots(expression, (slot) => {
    if (!predicate(slot)) result = false;
  });
  return result;
}

/** Undefined if it reads none, or several. */
export function onlySlot(condition: Expression): number | undefined {
  const slots = new Set<number>();
  visitSlots(condition, (slot) => slots.add(slot));
  const [only] = slots;
  return slots.size === 1 ? only : undefined;
}

export function readsAny(expression: Expression, predicate: (slot: number) => boolean): boolean {
  return !readsOnly(expression, (slot) => !predicate(slot));
}

/**
 * Whether ordinary values make it fail: it divides by something that may be 0, or reads a text as another type. It should then
 * not be computed for rows that the query as written leaves out. Nearly anything may overflow, so that does not count.
 */
export function failsOften(expression: Expression): boolean {
  return someExpression(expression, (one) => {
    if (one.kind !== "call") return false;
    const [first, second] = one.args;
    if (one.fn.name === "/" || one.fn.name === "%") return readsAny(second ?? one, () => true);
    const isOfText = first?.result.type.category === "S" && readsAny(first, () => true);
    return one.syntax === "cast" && isOfText && one.result.type.category !== "S";
  });
}

export function hasSubquery(expression: Expression): boolean {
  return someExpression(expression, (one) => one.kind === "subquery");
}

/** Subqueries in subqueries that may stand in several places. With each further level, their number would multiply. */
const repeatedDepthMax = 2;

export function isTooDeepToRepeat(expression: Expression, depth = 0): boolean {
  return someExpression(
    expression,
    (one) => one.kind === "subquery" && isDeep(one.plan, depth + 1),
  );
}

function isDeep(plan: QueryPlan, depth: number): boolean {
  let isFound = depth > repeatedDepthMax;
  mapOwnExpressions(plan, (expression) => {
    isFound ||= isTooDeepToRepeat(expression, depth);
    return expression;
  });
  return isFound || inputsOf(plan).some((input) => isDeep(input, depth));
}

/**
 * Whether the value is null whenever the slots are: column references under functions that
 * are not called with nulls.
 */
function isNullWith(expression: Expression, isNull: (slot: number) => boolean): boolean {
  switch (expression.kind) {
    case "column":
      return isNull(expression.slot);
    case "call":
      return expression.fn.strict && expression.args.some((arg) => isNullWith(arg, isNull));
    case "constant":
      return expression.value === null;
    case "not":
      return isNullWith(expression.arg, isNull);
    case "in":
      return isNullWith(expression.arg, isNull);
    case "arrayComparison":
      return hasItems(expression.array) && isNullWith(expression.left, isNull);
    default:
      return false;
  }
}

/** Nothing is equal to any item of an empty array, not even null. */
function hasItems(array: Expression): boolean {
  if (array.kind === "array") {
    return array.items.some((item) => item.result.type.category !== "A" || hasItems(item));
  }
  return (
    array.kind === "constant" && array.value instanceof SqlArray && array.value.items.length > 0
  );
}

/** Whether the condition cannot hold when all these slots are null. Says no when in doubt. */
export function rejectsNulls(condition: Expression, isNull: (slot: number) => boolean): boolean {
  switch (condition.kind) {
    case "and":
      return condition.args.some((arg) => rejectsNulls(arg, isNull));
    case "or":
      return condition.args.every((arg) => rejectsNulls(arg, isNull));
    case "nullTest":
      return condition.negated && isNullWith(condition.arg, isNull);
    case "arrayComparison":
      return (
        (condition.quantifier === "any" || hasItems(condition.array)) &&
        isNullWith(condition.left, isNull)
      );
    case "booleanTest":
      return (
        !condition.negated && condition.test !== "unknown" && isNullWith(condition.arg, isNull)
      );
    default:
      return isNullWith(condition, isNull);
  }
}
