import { allSteps, type Steps } from "#base/steps.ts";
import { eachCteRead } from "#sql/bind/cte-reads.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { mapChildren, mapSubquery } from "#sql/bind/expression-walk.ts";
import { hasOuterColumns } from "#sql/bind/outer-columns.ts";
import { changesData, mapInputs, mapOwnExpressions, pushesLeftRow } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, WithPlan } from "#sql/bind/query-plan.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import { shiftOuterPlan } from "./shift-outer.ts";

/** Of a query that is NOT MATERIALIZED. Where each reads the one before twice, the copies double with each of them. */
const copiesMax = 64;
/** WITH queries in a step. A statement with fewer takes no step here: the number of its steps decides whether it is planned anew. */
const ctesAtOnce = 64;

/**
 * Puts WITH queries that are read once in the place where they are read, so that conditions and
 * orders reach into them. Not those that modify, recurse, are volatile or are AS MATERIALIZED. Those of the
 * statement's own WITH, which may be thousands, are done in steps.
 */
export function* inlineCtes(plan: QueryPlan): Steps<QueryPlan> {
  const mapped = mapInputs(plan, inlineNested);
  return mapped.kind === "with" ? yield* inlineOwn(mapped) : mapped;
}

function inlineNested(plan: QueryPlan): QueryPlan {
  const mapped = mapInputs(plan, inlineNested);
  return mapped.kind === "with" ? allSteps(inlineOwn(mapped)) : mapped;
}

function* inlineOwn(plan: WithPlan): Steps<QueryPlan> {
  const chosen = yield* inlinedOf(plan);
  if (chosen.size === 0) return plan;
  const inlined = new Map<number, QueryPlan>();
  const kept: Cte[] = [];
  // The first first: each reads only those before it, and each plan is gone through once.
  for (const [at, cte] of plan.ctes.entries()) {
    const own = replaceReads(cte.plan, inlined, 0);
    if (chosen.has(cte.id)) inlined.set(cte.id, own);
    else kept.push({ ...cte, plan: own });
    if ((at + 1) % ctesAtOnce === 0) yield;
  }
  const body = replaceReads(plan.body, inlined, 0);
  if (plan.ctes.length >= ctesAtOnce) yield;
  return kept.length === 0 ? body : { ...plan, ctes: kept, body };
}

type Cte = WithPlan["ctes"][number];

function isInlinable(cte: Cte): boolean {
  return (
    cte.materialized !== true &&
    cte.plan.kind !== "recursive" &&
    !changesData(cte.plan) &&
    !isVolatilePlan(cte.plan)
  );
}

function* inlinedOf({ ctes, body }: WithPlan): Steps<ReadonlySet<number>> {
  const inlined = new Set<number>();
  const reads = new Map<number, number>();
  eachCteRead(body, (cteId) => reads.set(cteId, (reads.get(cteId) ?? 0) + 1));
  // The last first: what it reads itself then counts as often as it will stand somewhere.
  for (const [at, cte] of ctes.toReversed().entries()) {
    if ((at + 1) % ctesAtOnce === 0) yield;
    const count = reads.get(cte.id) ?? 0;
    const isInlined = isInlinable(cte) && count <= (cte.materialized === false ? copiesMax : 1);
    if (isInlined) inlined.add(cte.id);
    const copies = isInlined ? count : 1;
    eachCteRead(cte.plan, (cteId) => reads.set(cteId, (reads.get(cteId) ?? 0) + copies));
  }
  return inlined;
}

function replaceReads(
  plan: QueryPlan,
  inlined: ReadonlyMap<number, QueryPlan>,
  nesting: number,
): QueryPlan {
  if (inlined.size === 0) return plan;
  if (plan.kind === "cteScan") {
    const inner = inlined.get(plan.cteId);
    if (inner === undefined) return plan;
    return { ...shiftOuterPlan(inner, nesting), columns: plan.columns };
  }
  const inExpression = (expression: Expression): Expression => {
    if (expression.kind !== "subquery") return mapChildren(expression, inExpression);
    const operands = mapSubquery(expression, inExpression, (inner) => inner);
    const inner = replaceReads(operands.plan, inlined, nesting + 1);
    if (inner === operands.plan) return operands;
    const isCorrelated = operands.isCorrelated || hasOuterColumns(inner);
    return { ...operands, plan: inner, isCorrelated };
  };
  const own = mapOwnExpressions(plan, inExpression);
  if (own.kind === "join" && pushesLeftRow(own)) {
    return {
      ...own,
      left: replaceReads(own.left, inlined, nesting),
      right: replaceReads(own.right, inlined, nesting + 1),
    };
  }
  return mapInputs(own, (input) => replaceReads(input, inlined, nesting));
}
