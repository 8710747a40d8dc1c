/*
 * A condition that reads no row, as a check of the user's rights does, holds for all rows or for none. So it is tested once, before
 * anything is read. This comes late: the other rules find such conditions in their scans, where they are in nobody's way.
 */

import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { mapInputs, pushesLeftRow } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, LimitPlan, QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { indexOf, isByWholeKeys } from "./estimate-keys.ts";
import { hasSubquery, readsOnly, sizeOf } from "./expression-facts.ts";
import { keyComparison } from "./key-comparisons.ts";
import { keyParts } from "./key-parts.ts";

/** A longer filter is left as it is: to look through it would be a step of its own. */
const conditionsMax = 64;
const comparedPartsMax = 1_000;

/** They go up as far as no rows below mean no rows above, so that they separate no nodes that are run together. */
export function oneTimeFilters(plan: QueryPlan): QueryPlan {
  switch (plan.kind) {
    case "scan":
      return outOfScan(plan);
    case "join":
      return outOfJoin(plan);
    case "aggregate":
    case "filter":
    case "project":
    case "sort":
    case "limit":
    case "distinct":
    case "window":
    case "lockRows": {
      const below = oneTimeFilters(plan.input);
      if (below === plan.input) return plan;
      const givesRowAnyway =
        plan.kind === "aggregate" && (plan.groups.length === 0 || plan.groupingSets !== undefined);
      if (givesRowAnyway) return { ...plan, input: below };
      const { input, conditions } = opened(below);
      if (plan.kind !== "limit" || !mayRefuseCounts(plan))
        return tested({ ...plan, input }, conditions);
      // A limit tells the locks right below it how many rows to take.
      return input.kind === "lockRows"
        ? { ...plan, input: { ...input, input: tested(input.input, conditions) } }
        : { ...plan, input: below };
    }
    default:
      return mapInputs(plan, oneTimeFilters);
  }
}

/** A negative count is an error also where there are no rows. */
function mayRefuseCounts({ limit, offset }: LimitPlan): boolean {
  return [limit, offset].some(
    (count) => count !== undefined && (count.kind !== "constant" || Number(count.value) < 0),
  );
}

function outOfJoin(join: JoinPlan): QueryPlan {
  const { type } = join;
  const left = oneTimeFilters(join.left);
  const right = join.algorithm === "lookup" ? join.right : oneTimeFilters(join.right);
  if (left === join.left && right === join.right) return join;
  const needsRight = (type === "inner" || type === "semi") && !pushesLeftRow(join);
  const ofLeft =
    type === "right" || type === "full" ? { input: left, conditions: [] } : opened(left);
  const ofRight = needsRight ? opened(right) : { input: right, conditions: [] };
  return tested({ ...join, left: ofLeft.input, right: ofRight.input }, [
    ...ofLeft.conditions,
    ...ofRight.conditions,
  ]);
}

function outOfScan(scan: ScanPlan): QueryPlan {
  const conditions = conjunctsOf(scan.filter);
  if (conditions.length > conditionsMax || isByWholeKeys(scan)) return scan;
  const tests = conditions.map((one) => withoutRow(one, scan, conditions));
  const oneTime = tests.filter((test) => test !== undefined);
  if (oneTime.length === 0) return scan;
  return tested(
    { ...scan, filter: allOf(conditions.filter((_, at) => tests[at] === undefined)) },
    oneTime,
  );
}

/** The condition as one that reads no row; undefined if it needs one. In `tenant = $1 AND tenant = ANY ($2)`, the second one does not. */
function withoutRow(
  condition: Expression,
  scan: ScanPlan,
  all: readonly Expression[],
): Expression | undefined {
  if (readsOnly(condition, () => false)) return isVolatile(condition) ? undefined : condition;
  const equalities =
    scan.constraint?.points === undefined ? scan.constraint?.equalities : undefined;
  if (all.length + (equalities?.length ?? 0) < 2 || sizeOf(condition) > comparedPartsMax)
    return undefined;
  const parts = keyParts(scan);
  const columnId = keyComparison(condition, parts)?.columnId;
  if (columnId === undefined) return undefined;
  const value =
    equalities?.[indexOf(scan).columnIds.indexOf(columnId)] ??
    valueBefore(condition, columnId, scan, all);
  if (value === undefined || value.result.type.oid !== parts.typeOf(columnId) || hasSubquery(value))
    return undefined;
  return mapColumns(condition, () => value);
}

/** What an equality that stays in the filter gives to the column: the first one, unless it is this condition. */
function valueBefore(
  condition: Expression,
  columnId: number,
  scan: ScanPlan,
  all: readonly Expression[],
): Expression | undefined {
  const parts = keyParts(scan);
  const first = all
    .flatMap((one) => (one.kind === "call" ? (keyComparison(one, parts) ?? []) : []))
    .find((one) => one.operator === "=" && one.columnId === columnId);
  return first?.condition === condition ? undefined : first?.values[0];
}

function opened(plan: QueryPlan): {
  readonly input: QueryPlan;
  readonly conditions: readonly Expression[];
} {
  return plan.kind === "filter" && plan.isOneTime === true
    ? { input: plan.input, conditions: conjunctsOf(plan.condition) }
    : { input: plan, conditions: [] };
}

function tested(input: QueryPlan, conditions: readonly Expression[]): QueryPlan {
  const condition = allOf(conditions);
  return condition === undefined
    ? input
    : { kind: "filter", input, condition, isOneTime: true, columns: input.columns };
}
