/*
 * ORMs join children to filter by them, or just in case, and then ask for DISTINCT parents or count those. Where repeats do not count
 * and only the first table is read, its left joins can go and its inner joins need to find one match only. With a key of that table
 * among the columns, no row is repeated then, and DISTINCT goes too. So does a GROUP BY without aggregates.
 */

import type { AggregateCall, Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { mapInputs, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { AggregatePlan, DistinctPlan, JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatile, isVolatilePlan } from "#sql/bind/volatility.ts";
import { conjunctsOf } from "./conjuncts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { failsOften, readsOnly, visitSlots } from "./expression-facts.ts";
import { dropsNoLeftRow, isKeyOf } from "./idle-joins.ts";
import { joinKey } from "./join-keys.ts";
import { pruneColumns } from "./prune-columns.ts";
import { manyRowsMin } from "./read-cost.ts";

/** A semi join hashes its right side, where an inner one may hash the left. So that may have only so many times the rows. */
const rightRowsFactorMax = 8;

export function spareRepeats(plan: QueryPlan, estimator: RowEstimator): QueryPlan {
  const mapped = mapInputs(plan, (input) => spareRepeats(input, estimator));
  if (!ignoresRepeats(mapped)) return mapped;
  const lean = standsOnJoin(mapped.input) ? withFewerJoins(mapped, estimator) : mapped;
  if (lean.kind === "distinct") {
    const isIdle = isKeyOf(lean.input, [...lean.columns.keys()]);
    return isIdle ? { ...lean.input, columns: lean.columns } : lean;
  }
  const { input, groups, columns } = lean;
  const grouped = groups.flatMap((one) => (one.kind === "column" ? [one.slot] : []));
  if (columns.length === groups.length && isKeyOf(input, grouped)) {
    return { kind: "project", input, expressions: groups, columns };
  }
  const aggregates = lean.aggregates.map((call) =>
    countsKeys(call, lean.input) ? { ...call, distinct: false } : call,
  );
  return { ...lean, aggregates };
}

function ignoresRepeats(plan: QueryPlan): plan is DistinctPlan | AggregatePlan {
  if (plan.kind === "distinct") return plan.on === undefined;
  if (plan.kind !== "aggregate" || plan.groupingSets !== undefined) return false;
  const isOverAll = plan.groups.length + plan.aggregates.length === 0;
  return !isOverAll && plan.aggregates.every((call) => call.distinct);
}

function standsOnJoin(plan: QueryPlan): boolean {
  if (plan.kind === "project" || plan.kind === "filter") return standsOnJoin(plan.input);
  return plan.kind === "join";
}

/** Other aggregates with DISTINCT also sort their values. */
function countsKeys({ fn, args: [arg] }: AggregateCall, input: QueryPlan): boolean {
  return fn.name === "count" && arg?.kind === "column" && isKeyOf(input, [arg.slot]);
}

function withFewerJoins<Plan extends DistinctPlan | AggregatePlan>(
  plan: Plan,
  estimator: RowEstimator,
): Plan {
  if (isVolatilePlan(plan)) return plan;
  const pruned = pruneColumns(plan) as Plan;
  const read = pruned.kind === "distinct" ? [...pruned.columns.keys()] : slotsReadBy(pruned);
  const input = asSet(pruned.input, read, estimator);
  return input === undefined ? plan : { ...pruned, input };
}

/** A plan that has the same values in these slots, if not as often. It may lack the slots behind them. Undefined: none is simpler. */
function asSet(
  plan: QueryPlan,
  slots: readonly number[],
  estimator: RowEstimator,
): QueryPlan | undefined {
  switch (plan.kind) {
    case "project": {
      const input = asSet(plan.input, slotsReadBy(plan), estimator);
      return input && { ...plan, input };
    }
    case "filter": {
      const input = asSet(plan.input, [...slots, ...slotsReadBy(plan)], estimator);
      return input && { ...plan, input, columns: plan.columns.slice(0, input.columns.length) };
    }
    case "join":
      return plan.type === "semi" || plan.type === "anti"
        ? plan
        : joinAsSet(plan, slots, estimator);
    default:
      return plan;
  }
}

function joinAsSet(
  join: JoinPlan,
  slots: readonly number[],
  estimator: RowEstimator,
): QueryPlan | undefined {
  const width = join.left.columns.length;
  if (slots.some((slot) => slot >= width)) return undefined;
  if (dropsNoLeftRow(join)) return asSet(join.left, slots, estimator) ?? join.left;
  if (!isByKeys(join)) return undefined;
  const turned = withRightSidesJoined(join);
  if (turned !== undefined) return joinAsSet(turned, slots, estimator);
  const leftSlots = slotsReadBy(join).filter((slot) => slot < width);
  const left = asSet(join.left, [...slots, ...leftSlots], estimator);
  // Without a key, repeats have to be looked for all the same.
  if (left === undefined || !isKeyOf(left, slots)) return undefined;
  const leftRows = estimator.rows(left);
  if (leftRows < manyRowsMin || estimator.rows(join.right) > rightRowsFactorMax * leftRows)
    return undefined;
  const condition = join.condition && shifted(join.condition, width, width - left.columns.length);
  return { ...join, type: "semi", left, condition, columns: left.columns };
}

/** Only such a semi join may be driven by its right side later on. */
function isByKeys({ type, isLateral, condition, left }: JoinPlan): boolean {
  if (type !== "inner" || isLateral || condition === undefined) return false;
  if (isVolatile(condition) || failsOften(condition)) return false;
  return conjunctsOf(condition).every((one) => joinKey(one, left.columns.length) !== undefined);
}

/** `posts JOIN taggings JOIN tags` as `posts JOIN (taggings JOIN tags)`, where the upper condition does not read the posts. */
function withRightSidesJoined(upper: JoinPlan): JoinPlan | undefined {
  const { left: lower, right, condition } = upper;
  if (lower.kind !== "join" || !isByKeys(lower) || condition === undefined) return undefined;
  const width = lower.left.columns.length;
  if (!readsOnly(condition, (slot) => slot >= width)) return undefined;
  const both: JoinPlan = {
    ...upper,
    left: lower.right,
    right,
    condition: shifted(condition, width, width),
    columns: upper.columns.slice(width),
  };
  return { ...lower, right: both, columns: upper.columns };
}

/** The slots from this one on move down. The expression has no subquery. */
function shifted(expression: Expression, from: number, by: number): Expression {
  return mapColumns(expression, ({ slot, expression: mention }) =>
    slot >= from && mention.kind === "column" ? { ...mention, slot: slot - by } : undefined,
  );
}

function slotsReadBy(plan: QueryPlan): readonly number[] {
  const slots: number[] = [];
  mapOwnExpressions(plan, (expression) => {
    visitSlots(expression, (slot) => slots.push(slot));
    return expression;
  });
  return slots;
}
