import type { Expression, Or } from "#sql/bind/expression.ts";
import { sameExpression } from "#sql/bind/expression-walk.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { hasSubquery, readsAny, readsOnly } from "./expression-facts.ts";

/** Each table of a join gets an OR of its own, which is weighed again for each order of the join, in one go. */
const alternativesMax = 64;

/**
 * What follows from `(a.x = 1 AND b.y = 2) OR (a.x = 3 AND b.y = 4)` for each side of a join by itself, and what all its
 * alternatives have in common, such as the join's key. The conditions still have to be checked.
 */
export function impliedByAlternatives(
  conditions: readonly Expression[],
  width: number,
): readonly Expression[] {
  let alternativesLeft = alternativesMax;
  return conditions.flatMap((condition) => {
    if (condition.kind !== "or" || condition.args.length > alternativesLeft) return [];
    const implied = impliedBy(condition, width);
    if (implied.length > 0) alternativesLeft -= condition.args.length;
    return implied;
  });
}

function impliedBy(condition: Or, width: number): readonly Expression[] {
  const sides = [(slot: number) => slot < width, (slot: number) => slot >= width];
  if (!sides.every((isOwn) => readsAny(condition, isOwn))) return [];
  if (isVolatile(condition) || hasSubquery(condition)) return [];
  const alternatives = condition.args.map(conjunctsOf);
  const common = (alternatives[0] ?? []).filter((one) =>
    alternatives.every((parts) => parts.some((other) => sameExpression(one, other))),
  );
  const isCommon = (one: Expression): boolean => common.some((other) => sameExpression(one, other));
  const ofSides = sides.flatMap((isOwn): Expression[] => {
    const args = alternatives.flatMap(
      (parts) => allOf(parts.filter((one) => readsOnly(one, isOwn) && !isCommon(one))) ?? [],
    );
    return args.length === alternatives.length ? [{ ...condition, args }] : [];
  });
  return [...common, ...ofSides];
}
