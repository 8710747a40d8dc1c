import type { Expression } from "#sql/bind/expression.ts";
import { liftExpression, mapColumns } from "#sql/bind/expression-walk.ts";
import { typeRef } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { bindCast } from "#sql/types/cast.ts";
import { commonOrder, type Conversion } from "#sql/types/common-order.ts";
import { hasSubquery, readsAny, readsOnly } from "./expression-facts.ts";
import { converted } from "./key-conversions.ts";
import { shiftOuter } from "./shift-outer.ts";

/** An equality that ties the left row of a join to the right row. */
export interface JoinKey {
  /** Over the left row. */
  readonly left: Expression;
  /** Over the right row alone. */
  readonly right: Expression;
  readonly condition: Expression;
}

/**
 * Returns a condition over the joined row as a join key whose two sides have the same hash; undefined if it
 * is not one.
 */
export function joinKey(condition: Expression, width: number): JoinKey | undefined {
  const sides = sidesOf(condition, width);
  const alike = sides && toSameType(sides.left, sides.right);
  return alike && { left: alike.left, right: alike.right, condition };
}

/** The same for a date beside a timestamp, and the like. It serves only to hash: different values of one side may become one key. */
export function convertedJoinKey(condition: Expression, width: number): JoinKey | undefined {
  const sides = sidesOf(condition, width);
  const common = sides && commonOrder(sides.left.result.type.oid, sides.right.result.type.oid);
  if (sides === undefined || common === undefined) return undefined;
  const { typeOid, fromLeft, fromRight, volatility } = common;
  const asKey = (side: Expression, convert: Conversion): Expression =>
    side.result.type.oid === typeOid ? side : converted(side, typeOid, convert, volatility);
  return { left: asKey(sides.left, fromLeft), right: asKey(sides.right, fromRight), condition };
}

function sidesOf(condition: Expression, width: number): Omit<JoinKey, "condition"> | undefined {
  if (condition.kind !== "call" || condition.syntax !== "operator") return undefined;
  if (condition.fn.name !== "=" || isVolatile(condition) || hasSubquery(condition)) {
    return undefined;
  }
  const [one, other] = condition.args;
  if (one === undefined || other === undefined) return undefined;
  const isLeft = (expression: Expression): boolean =>
    readsOnly(expression, (slot) => slot < width) && readsAny(expression, () => true);
  const isRight = (expression: Expression): boolean =>
    readsOnly(expression, (slot) => slot >= width) && readsAny(expression, () => true);
  const sides =
    isLeft(one) && isRight(other)
      ? { left: one, right: other }
      : isLeft(other) && isRight(one)
        ? { left: other, right: one }
        : undefined;
  if (sides === undefined) return undefined;
  const right = mapColumns(sides.right, ({ slot, expression }) =>
    expression.kind === "column" ? { ...expression, slot: slot - width } : undefined,
  );
  return { left: sides.left, right };
}

/** Integers of different widths become the wider; other differing types are not hashed. */
function toSameType(
  left: Expression,
  right: Expression,
): { readonly left: Expression; readonly right: Expression } | undefined {
  const from = left.result.type.oid;
  const to = right.result.type.oid;
  if (from === to) return { left, right };
  const order: readonly number[] = [oids.int2, oids.int4, oids.int8];
  const leftRank = order.indexOf(from);
  const rightRank = order.indexOf(to);
  if (leftRank === -1 || rightRank === -1) {
    const isText = (oid: number): boolean =>
      oid === oids.text || oid === oids.varchar || oid === oids.name;
    return isText(from) && isText(to) ? { left, right } : undefined;
  }
  return leftRank < rightRank
    ? { left: widened(left, to), right }
    : { left, right: widened(right, from) };
}

function widened(expression: Expression, oid: number): Expression {
  const cast = bindCast(expression.result.type.oid, { oid, typmod: -1 }, "implicit");
  if (cast === undefined || cast === "same") return expression;
  return { kind: "call", fn: cast, args: [expression], syntax: "cast", result: typeRef(oid) };
}

/** An operand over the joined row as the right side sees it: own columns, and the left row outside. */
export function fromRight(operand: Expression, width: number): Expression {
  const isRight = (slot: number): boolean => slot >= width;
  let readsRight = false;
  mapColumns(operand, ({ slot }) => {
    if (isRight(slot)) readsRight = true;
    return undefined;
  });
  if (!readsRight) return liftExpression(operand, 1);
  const moved = mapColumns(operand, ({ slot, expression }) =>
    expression.kind === "column" ? { ...expression, slot: slot - width } : undefined,
  );
  return shiftOuter(moved, 1);
}
