/*
 * Other forms of conditions, with the same value for each row, in which the other rules find comparisons of columns.
 */

import type { Expression, InList, Or } from "#sql/bind/expression.ts";
import { sameExpression, sameFunction } from "#sql/bind/expression-walk.ts";
import { boolType } from "#sql/bind/type-ref.ts";

/** Of AND and OR inside each other. A deeper condition stays as it is, so that nested NOTs take no longer than their size. */
const depthMax = 3;
/** More alternatives are not read one by one. */
const itemsMax = 16;
const listedMin = 1_000;

/** `NOT (a OR b)` is `NOT a AND NOT b`, also with nulls. Undefined if NOT has to stay in front. */
export function negation(condition: Expression): Expression | undefined {
  switch (condition.kind) {
    case "not":
      return condition.arg;
    case "in":
    case "booleanTest":
      return { ...condition, negated: !condition.negated };
    case "nullTest": {
      // A row with some nulls is neither null nor not null.
      const mayBeRow = ["C", "P"].includes(condition.arg.result.type.category);
      return mayBeRow ? undefined : { ...condition, negated: !condition.negated };
    }
    case "and":
    case "or": {
      if (!isShallow(condition, depthMax)) return undefined;
      const args = condition.args.map(
        (arg): Expression => negation(arg) ?? { kind: "not", arg, result: boolType },
      );
      return { ...condition, kind: condition.kind === "and" ? "or" : "and", args };
    }
    default:
      return undefined;
  }
}

function isShallow(condition: Expression, depth: number): boolean {
  if (condition.kind !== "and" && condition.kind !== "or") return true;
  return depth > 0 && condition.args.every((arg) => isShallow(arg, depth - 1));
}

/** `7 IN (sender, recipient)` is `7 = sender OR 7 = recipient`. Undefined for other lists. */
export function asAlternatives({ arg, items, equals, negated }: InList): Expression | undefined {
  const isOfColumns = items.length <= itemsMax && items.every((item) => isCast(item, ["column"]));
  if (negated || items.length < 2 || !isOfColumns) return undefined;
  if (!isCast(arg, ["constant", "parameter", "column", "outer"])) return undefined;
  const args = items.map((item): Expression => ({
    kind: "call",
    fn: equals,
    args: [arg, item],
    syntax: "operator",
    result: boolType,
  }));
  return { kind: "or", args, result: boolType };
}

/** A very long `a = 1 OR a = 2 OR …` is `a IN (1, 2, …)`, which has a third of the nodes for each later pass. Undefined for other conditions. */
export function asList({ args, result, position }: Or): Expression | undefined {
  const [first] = args;
  if (args.length < listedMin || first?.kind !== "call") return undefined;
  if (first.syntax !== "operator" || first.fn.name !== "=") return undefined;
  const [arg] = first.args;
  if (arg === undefined || !isCast(arg, ["column"])) return undefined;
  const items: Expression[] = [];
  for (const one of args) {
    if (one.kind !== "call" || !sameFunction(one.fn, first.fn)) return undefined;
    const [left, item] = one.args;
    if (item?.kind !== "constant" && item?.kind !== "parameter") return undefined;
    if (left === undefined || !sameExpression(left, arg)) return undefined;
    items.push(item);
  }
  return { kind: "in", arg, items, equals: first.fn, negated: false, result, position };
}

/** Whether it is of one of these kinds, or a cast of such. */
function isCast(expression: Expression, kinds: readonly Expression["kind"][]): boolean {
  if (expression.kind !== "call") return kinds.includes(expression.kind);
  const isConversion = expression.syntax === "cast" || expression.syntax === "relabel";
  return isConversion && expression.args.every((arg) => isCast(arg, kinds));
}
