import type { Steps } from "#base/steps.ts";
import type { And, Expression } from "#sql/bind/expression.ts";
import { mapInputs, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { QueryPlan } from "#sql/bind/query-plan.ts";
import { boolType } from "#sql/bind/type-ref.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { conjunctsOf } from "./conjuncts.ts";
import { failsOften, hasSubquery, visitSlots } from "./expression-facts.ts";

/** More conditions than these of one form are bundled. */
const alikeMax = 32;
/** So many of them stay outside, for an index to use. */
const unbundledCount = 4;
const stepConditions = 256;

/**
 * `(a, b) NOT IN (…)` and its like are thousands of conditions of one form on the same columns. The later rules would weigh each
 * for every index and every order of a join, and learn nothing that the first few do not say. So the others become one condition.
 */
export function* bundleConditions(plan: QueryPlan): Steps<QueryPlan> {
  const long: (readonly Expression[])[] = [];
  mapLongConditions(plan, (condition) => (long.push(conjunctsOf(condition)), condition));
  if (long.length === 0) return plan;
  const shorter: (readonly Expression[])[] = [];
  for (const conditions of long) shorter.push(yield* bundled(conditions));
  let next = 0;
  return mapLongConditions(plan, (condition) => ({ ...condition, args: shorter[next++] ?? [] }));
}

function mapLongConditions(plan: QueryPlan, map: (condition: And) => Expression): QueryPlan {
  const mapped = mapInputs(plan, (input) => mapLongConditions(input, map));
  if (mapped.kind !== "filter" && mapped.kind !== "join" && mapped.kind !== "scan") return mapped;
  return mapOwnExpressions(mapped, (one) =>
    one.kind === "and" && conjunctsOf(one).length > alikeMax ? map(one) : one,
  );
}

function* bundled(conditions: readonly Expression[]): Steps<readonly Expression[]> {
  const placesByForm = new Map<string, number[]>();
  for (const [place, condition] of conditions.entries()) {
    if (place % stepConditions === stepConditions - 1) yield;
    if (isVolatile(condition) || hasSubquery(condition)) continue;
    const form = formOf(condition);
    const places = placesByForm.get(form) ?? [];
    places.push(place);
    placesByForm.set(form, places);
  }
  const result: (Expression | undefined)[] = [...conditions];
  for (const places of placesByForm.values()) {
    if (places.length <= alikeMax) continue;
    const hidden = places.slice(unbundledCount);
    const args = hidden.flatMap((place) => conditions[place] ?? []);
    for (const place of hidden) result[place] = undefined;
    // What may fail stays behind all that was written before it.
    const place = hidden.at(args[0] !== undefined && failsOften(args[0]) ? -1 : 0) ?? 0;
    result[place] = { kind: "and", args, isBundle: true, result: boolType };
  }
  return result.filter((condition) => condition !== undefined);
}

function formOf(condition: Expression): string {
  const slots = new Set<number>();
  visitSlots(condition, (slot) => slots.add(slot));
  const test = condition.kind === "call" ? condition.fn.name : condition.kind;
  const isNegated = "negated" in condition && condition.negated;
  return `${test} ${isNegated} ${failsOften(condition)} ${[...slots].join()}`;
}
