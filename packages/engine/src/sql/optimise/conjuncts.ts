import type { Expression } from "#sql/bind/expression.ts";
import { boolType } from "#sql/bind/type-ref.ts";

/** The conditions that must all hold for the expression to hold. */
export function conjunctsOf(condition: Expression | undefined): readonly Expression[] {
  if (condition === undefined) return [];
  if (condition.kind === "constant" && condition.value === true) return [];
  if (condition.kind !== "and") return [condition];
  const { args } = condition;
  const isFlat = args.every(({ kind }) => kind !== "and" && kind !== "constant");
  return isFlat ? args : args.flatMap(conjunctsOf);
}

/** All of them at once; undefined for none. */
export function allOf(conditions: readonly Expression[]): Expression | undefined {
  const [only] = conditions;
  if (conditions.length <= 1) return only;
  return { kind: "and", args: conditions, result: boolType };
}

/** The conditions of which one must hold for the expression to hold. */
export function alternativesOf(condition: Expression): readonly Expression[] {
  if (condition.kind !== "or") return [condition];
  const { args } = condition;
  return args.some(({ kind }) => kind === "or") ? args.flatMap(alternativesOf) : args;
}
