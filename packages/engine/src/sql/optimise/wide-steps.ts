import { eachCteRead } from "#sql/bind/cte-reads.ts";
import { inputsOf, mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, RecursivePlan, WideStep } from "#sql/bind/query-plan.ts";
import { planCost } from "./driven-joins.ts";
import type { RowEstimator } from "./estimate-rows.ts";

/** Sizes of a round for which the step is planned, until one is better off with another plan. */
const roundSizes = [100, 1_000, 10_000, 100_000, 1_000_000];
/** A second plan has to save this much. */
const costShareMax = 0.75;

/** Not a step that reads other WITH queries: a recursion inside it would double with each level. */
export function mayHaveWideStep({ cteId, step }: RecursivePlan): boolean {
  let readsOthers = false;
  eachCteRead(step, (read) => (readsOthers ||= read !== cteId));
  return !readsOthers;
}

/**
 * The rounds of one recursion may have one row or a million, and no statistics tell which. `narrow` is the step's plan for
 * one, which mostly searches an index. This finds the size from which on another plan is cheaper.
 */
export function chooseWideStep(
  written: RecursivePlan,
  narrow: QueryPlan,
  estimator: RowEstimator,
  replan: (step: QueryPlan) => QueryPlan,
): WideStep | undefined {
  if (!hasJoin(narrow) || !mayHaveWideStep(written)) return undefined;
  for (const rows of roundSizes) {
    const step = replan(withRoundOf(rows, written.step));
    const share = planCost(step, estimator) / planCost(withRoundOf(rows, narrow), estimator);
    // The searches grow with the round, and the other plan hardly does.
    if (share < costShareMax) return { rowsMin: Math.ceil(rows * share), step };
  }
  return undefined;
}

function hasJoin(plan: QueryPlan): boolean {
  return plan.kind === "join" || inputsOf(plan).some(hasJoin);
}

function withRoundOf(rows: number, step: QueryPlan): QueryPlan {
  if (step.kind === "cteScan") return { ...step, expectedRows: rows };
  return mapInputs(step, (input) => withRoundOf(rows, input));
}
