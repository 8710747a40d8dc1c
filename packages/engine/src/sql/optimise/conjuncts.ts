import type { Expression } from "#sql/bind/expression.ts";
import { boolType } from "#sql/bind/type-ref.ts";

/** The conditions that must all hold for the expression to hold. A bundle is one of them. */
export function conjunctsOf(condition: Expression | undefined): readonly Expression[] {
  if (condition === undefined) return [];
  if (condition.kind === "constant" && condition.value === true) return [];
  if (condition.kind !== "and" || isBundle(condition)) return [condition];
  const { args } = condition;
  const isFlat = args.every(({ kind }) => kind !== "and" && kind !== "constant");
  return isFlat ? args : args.flatMap(conjunctsOf);
}

export function isBundle(condition: Expression): boolean {
  return condition.kind === "and" && condition.isBundle === true;
}

/** All of them at once; undefined for none. */
export function allOf(conditions: readonly Expression[]): Expression | undefined {
  const [only] = conditions;
  if (conditions.length <= 1) return only;
  return { kind: "and", args: conditions, result: boolType };
}

/** The conditions of which one must hold for the expression to hold. Those that never do, as `b = NULL`, are left out. */
export function alternativesOf(condition: Expression): readonly Expression[] {
  if (condition.kind !== "or") return [condition];
  const { args } = condition;
  if (args.every(({ kind }) => kind !== "or" && kind !== "constant")) return args;
  const possible = args.flatMap(alternativesOf).filter((one) => !neverHolds(one));
  return possible.length > 0 ? possible : args;
}

/** Constant and not true. */
export function neverHolds(condition: Expression): boolean {
  return condition.kind === "constant" && condition.value !== true;
}
