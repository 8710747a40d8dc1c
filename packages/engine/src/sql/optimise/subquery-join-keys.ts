import type { Call, Expression } from "#sql/bind/expression.ts";
import { slotOf } from "#sql/bind/plan-steps.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { outputColumn } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { hasSubquery, readsAny, readsOnly } from "./expression-facts.ts";
import { moveSlots } from "./join-cluster.ts";
import { convertedJoinKey, joinKey } from "./join-keys.ts";
import { pushFilters } from "./push-filters.ts";

/**
 * `JOIN orders o ON o.id = (SELECT id FROM orders WHERE customer_id = c.id ORDER BY at DESC LIMIT 1)` would try all pairs. This makes
 * the subquery a column of the side that it reads, and so a key of the join.
 */
export function subqueryJoinKeys(plan: QueryPlan): QueryPlan {
  const mapped = mapInputs(plan, subqueryJoinKeys);
  if (mapped.kind === "join") return withComputedKey(mapped) ?? mapped;
  if (mapped.kind !== "filter" || mapped.input.kind !== "join") return mapped;
  if (!conjunctsOf(mapped.condition).some(mayTie)) return mapped;
  const pushed = pushFilters(mapped);
  const keyed = inJoins(pushed);
  return keyed === pushed ? mapped : keyed;
}

function inJoins(plan: QueryPlan): QueryPlan {
  if (plan.kind !== "join" && plan.kind !== "filter") return plan;
  const mapped = mapInputs(plan, inJoins);
  return (mapped.kind === "join" ? withComputedKey(mapped) : undefined) ?? mapped;
}

function mayTie(condition: Expression): condition is Call {
  if (condition.kind !== "call" || condition.syntax !== "operator" || condition.fn.name !== "=")
    return false;
  if (condition.args.filter(hasSubquery).length !== 1) return false;
  return condition.args.every((arg) => readsAny(arg, () => true)) && !isVolatile(condition);
}

/** Undefined if the join has no such condition, or has a key without it. */
function withComputedKey(join: JoinPlan): QueryPlan | undefined {
  const conditions = conjunctsOf(join.condition);
  const tie = conditions.find(mayTie);
  const value = tie?.args.find(hasSubquery);
  const width = join.left.columns.length;
  if (tie === undefined || value === undefined || join.isLateral) return undefined;
  if (conditions.some((one) => joinKey(one, width) !== undefined)) return undefined;
  const isOfLeft = readsOnly(value, (slot) => slot < width);
  if (!isOfLeft && !readsOnly(value, (slot) => slot >= width)) return undefined;
  const left = isOfLeft ? withColumn(join.left, value) : join.left;
  const right = isOfLeft
    ? join.right
    : withColumn(
        join.right,
        moveSlots(value, (slot) => slot - width),
      );
  const both = [...left.columns, ...right.columns];
  const place = (slot: number): number => (isOfLeft && slot >= width ? slot + 1 : slot);
  const computed = slotOf(outputColumn(value.result, "key"), isOfLeft ? width : both.length - 1);
  const key = {
    ...tie,
    args: tie.args.map((arg) => (arg === value ? computed : moveSlots(arg, place))),
  };
  if (
    (joinKey(key, left.columns.length) ?? convertedJoinKey(key, left.columns.length)) === undefined
  )
    return undefined;
  const condition = allOf(conditions.map((one) => (one === tie ? key : moveSlots(one, place))));
  const columns = join.type === "semi" || join.type === "anti" ? left.columns : both;
  return {
    kind: "project",
    input: { ...join, left, right, condition, columns },
    expressions: join.columns.map((column, slot) => slotOf(column, place(slot))),
    columns: join.columns,
  };
}

function withColumn(input: QueryPlan, value: Expression): QueryPlan {
  return {
    kind: "project",
    input,
    expressions: [...input.columns.map(slotOf), value],
    columns: [...input.columns, outputColumn(value.result, "key")],
  };
}
