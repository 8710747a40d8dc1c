import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns, someExpression } from "#sql/bind/expression-walk.ts";
import { indexContext } from "#sql/bind/index-context.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { neverHolds } from "./conjuncts.ts";
import { failsOften, hasSubquery, rejectsNulls, sizeOf, visitSlots } from "./expression-facts.ts";
import { foldIfQuick } from "./fold-constants.ts";

/** Further conditions of one join are not looked at. */
const conditionsMax = 8;
/** Of a condition that is worked out for nulls, at each join that it passes. */
const triedPartsMax = 24;

/**
 * One side of a join that drops those of its rows which match nothing. In `a LEFT JOIN b … JOIN c ON c.id = b.c_id`, these are all
 * without a `b`. The conditions are the join's, in whose row the side begins at `offset`.
 */
export function simplifyBelow(
  side: QueryPlan,
  conditions: readonly Expression[],
  offset: number,
): QueryPlan {
  if (side.kind !== "join") return side;
  let plan: QueryPlan = side;
  for (const condition of conditions.slice(0, conditionsMax)) {
    const slots = new Set<number>();
    visitSlots(condition, (slot) => slots.add(slot));
    for (const slot of [...slots].slice(0, conditionsMax))
      plan = simplifyTowards(slot, plan, condition, offset);
  }
  return plan;
}

/** Goes down to the table that the slot is of. */
function simplifyTowards(
  slot: number,
  plan: QueryPlan,
  condition: Expression,
  offset: number,
): QueryPlan {
  const end = offset + plan.columns.length;
  if (plan.kind !== "join" || slot < offset || slot >= end) return plan;
  const middle = offset + plan.left.columns.length;
  const isLeft = (one: number): boolean => one >= offset && one < middle;
  const isRight = (one: number): boolean => one >= middle && one < end;
  const type = simplifiedType(plan.type, [condition], { isLeft, isRight });
  // Where the side may still be filled with nulls, a row less in it would be one more of those.
  const isPadded = type === "full" || type === (slot < middle ? "right" : "left");
  const side = slot < middle ? "left" : "right";
  const below = isPadded
    ? plan[side]
    : simplifyTowards(slot, plan[side], condition, slot < middle ? offset : middle);
  return type === plan.type && below === plan[side] ? plan : { ...plan, type, [side]: below };
}

/** The join that gives the same rows once the conditions have dropped those with added nulls. */
export function simplifiedType(
  type: JoinPlan["type"],
  conditions: readonly Expression[],
  sides: {
    readonly isLeft: (slot: number) => boolean;
    readonly isRight: (slot: number) => boolean;
  },
): JoinPlan["type"] {
  if (type !== "left" && type !== "right" && type !== "full") return type;
  const dropsNullLeft = conditions.some((condition) => dropsNulls(condition, sides.isLeft));
  const dropsNullRight = conditions.some((condition) => dropsNulls(condition, sides.isRight));
  switch (type) {
    case "left":
      return dropsNullRight ? "inner" : "left";
    case "right":
      return dropsNullLeft ? "inner" : "right";
    case "full":
      if (dropsNullLeft && dropsNullRight) return "inner";
      if (dropsNullRight) return "right";
      return dropsNullLeft ? "left" : "full";
  }
}

/** `coalesce(paid, 0) > 0` has a value where `paid` is null, but that is false. */
function dropsNulls(condition: Expression, isNull: (slot: number) => boolean): boolean {
  if (rejectsNulls(condition, isNull)) return true;
  if (sizeOf(condition) > triedPartsMax || hasSubquery(condition)) return false;
  if (!someExpression(condition, ({ kind }) => kind === "coalesce" || kind === "case"))
    return false;
  // Below an inner join, it would also meet the rows that match nothing.
  if (failsOften(condition)) return false;
  const ofNulls = mapColumns(condition, ({ slot, expression: { result } }) =>
    isNull(slot) ? { kind: "constant", value: null, result } : undefined,
  );
  const folded = foldIfQuick(ofNulls, indexContext);
  return folded !== undefined && neverHolds(folded);
}
