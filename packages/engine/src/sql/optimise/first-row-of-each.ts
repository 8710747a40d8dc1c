/*
 * `SELECT status FROM orders WHERE customer_id = c.id ORDER BY at DESC LIMIT 1` takes a search, and some reads by key, for each customer.
 * For most of the customers it is quicker to sort all orders once, and to keep the first one of each.
 */

import type { Expression } from "#sql/bind/expression.ts";
import { isOrderable } from "#sql/bind/orderable.ts";
import { filtered, slotOf, sorted } from "#sql/bind/plan-steps.ts";
import { mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type { LimitPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { outputColumn } from "#sql/bind/type-ref.ts";
import { correlatedRows, isMovable, mentionsOuterRow } from "./correlated-rows.ts";
import type { CorrelatedRows } from "./correlated-rows.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { failsOften, hasSubquery } from "./expression-facts.ts";
import { cost } from "./read-cost.ts";
import { shiftOuterPlan } from "./shift-outer.ts";

/** The subquery's columns and then its keys, for all outer rows at once. */
interface KeyedRows {
  readonly input: QueryPlan;
  /** All rows of the table that the subquery may find. */
  readonly source: CorrelatedRows;
}

/** Undefined unless it is such a subquery, and cheaper so for that many outer rows. The keys are over the rows of the result. */
export function firstRowOfEach(
  plan: QueryPlan,
  outerRows: number,
  estimator: RowEstimator,
): CorrelatedRows | undefined {
  const keyed = isMovable(plan) ? aboveLimit(plan) : undefined;
  if (keyed === undefined) return undefined;
  const { source } = keyed;
  const scan = source.input.kind === "filter" ? source.input.input : source.input;
  const tableRows = scan.kind === "scan" ? estimator.tableRows(scan.table) : undefined;
  if (tableRows === undefined) return undefined;
  // At best, an index has the order, and each search ends at its first entry.
  const whole =
    tableRows * cost.wholeRow + estimator.rows(source.input) * (cost.sorted + cost.kept);
  if (2 * whole > outerRows * cost.search) return undefined;
  return withOwnKeys(keyed);
}

/** The same for a subquery that only picks and projects rows, at any cost. */
export function allRowsOfEach(plan: QueryPlan): CorrelatedRows | undefined {
  const keyed = isMovable(plan) ? allRows(plan) : undefined;
  return keyed && withOwnKeys(keyed);
}

function withOwnKeys(keyed: KeyedRows): CorrelatedRows {
  const { input, source } = keyed;
  const slots = keySlots(keyed);
  const keys = source.keys.map((key, at) => ({ ...key, inner: slots[at] ?? key.inner }));
  return { keys, input: shiftOuterPlan(input, -1) };
}

function aboveLimit(plan: QueryPlan): KeyedRows | undefined {
  if (plan.kind === "project") return projected(plan, aboveLimit(plan.input));
  if (plan.kind === "filter") {
    const below = isHarmless(plan) ? aboveLimit(plan.input) : undefined;
    return below && { ...below, input: filtered(below.input, plan.condition) };
  }
  return plan.kind === "limit" && takesOneRow(plan) ? belowLimit(plan.input) : undefined;
}

function takesOneRow({ limit, offset, tieKeys }: LimitPlan): boolean {
  return limit?.kind === "constant" && limit.value === 1n && (offset ?? tieKeys) === undefined;
}

function belowLimit(plan: QueryPlan): KeyedRows | undefined {
  if (plan.kind === "project") return projected(plan, belowLimit(plan.input));
  const all = plan.kind === "sort" && isHarmless(plan) ? allRows(plan.input) : allRows(plan);
  if (all === undefined) return undefined;
  const on = keySlots(all);
  const byKeys = on.map((expression) => ({ expression, descending: false, nullsFirst: false }));
  const input = sorted(all.input, [...byKeys, ...(plan.kind === "sort" ? plan.keys : [])]);
  return { ...all, input: { kind: "distinct", input, on, columns: input.columns } };
}

/** Here a key still has any number of rows. */
function allRows(plan: QueryPlan): KeyedRows | undefined {
  if (plan.kind === "project") return projected(plan, allRows(plan.input));
  const source = correlatedRows(plan);
  if (source === undefined || !isHarmless(source.input)) return undefined;
  const { input, keys } = source;
  const inner = keys.map((key) => key.inner);
  if (inner.some((one) => failsOften(one) || !isOrderable(one.result.type.oid))) return undefined;
  const keyColumns = inner.map((one) =>
    outputColumn(one.result, one.kind === "column" ? one.name : "key"),
  );
  const expressions = [...input.columns.map(slotOf), ...inner];
  const columns = [...input.columns, ...keyColumns];
  return { source, input: { kind: "project", input, expressions, columns } };
}

function projected(
  plan: QueryPlan & { readonly kind: "project" },
  below: KeyedRows | undefined,
): KeyedRows | undefined {
  if (below === undefined || !isHarmless(plan)) return undefined;
  const { input, source } = below;
  const expressions = [...plan.expressions, ...keySlots(below)];
  const columns = [...plan.columns, ...input.columns.slice(-source.keys.length)];
  return { source, input: { ...plan, input, expressions, columns } };
}

function keySlots({ input, source }: KeyedRows): readonly Expression[] {
  return input.columns.map(slotOf).slice(-source.keys.length);
}

/** Whether the node may also work on the rows that no outer row asks for. */
function isHarmless(plan: QueryPlan): boolean {
  let isSo = true;
  mapOwnExpressions(plan, (expression) => {
    isSo &&= !mentionsOuterRow(expression) && !hasSubquery(expression) && !failsOften(expression);
    return expression;
  });
  return isSo;
}
