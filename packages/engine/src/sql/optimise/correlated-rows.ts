/* How the rows of a subquery depend on the outer row, and what it costs to find them for each outer row by itself. */

import { indexesOf } from "#catalog/descriptor.ts";
import type { AggregateCall, Expression, Subquery } from "#sql/bind/expression.ts";
import { mapColumns, sameExpression } from "#sql/bind/expression-walk.ts";
import { visitOuterColumns, visitOuterOfExpression } from "#sql/bind/outer-columns.ts";
import { filtered } from "#sql/bind/plan-steps.ts";
import { inputsOf } from "#sql/bind/plan-walk.ts";
import type { OutputColumn, QueryPlan } from "#sql/bind/query-plan.ts";
import { boolType } from "#sql/bind/type-ref.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import { withoutWidening } from "#sql/bind/widening.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { failsOften, hasSubquery, readsAny, readsOnly } from "./expression-facts.ts";
import { manyRowsMin } from "./read-cost.ts";
import { lowered } from "./shift-outer.ts";

/** Cost of running a subquery once if an index answers its condition, in rows of a scan. */
const indexedRunCostRows = 40;

/** Of the inner rows. Beyond it, to group them all in columns takes less time than to search for these. */
const foundShareMax = 1 / 2;

/** An equality between the subquery's rows and the outer row. */
interface CorrelationKey {
  readonly condition: Expression & { readonly kind: "call" };
  /** Over the subquery's own row. */
  readonly inner: Expression;
  /** Over the outer row, as its own columns. */
  readonly outer: Expression;
  readonly isInnerFirst: boolean;
}

/** The rows of a subquery for all outer rows at once. */
export interface CorrelatedRows {
  readonly keys: readonly CorrelationKey[];
  /** Without mentions of the outer row. */
  readonly input: QueryPlan;
}

export interface GroupedShape extends CorrelatedRows {
  readonly aggregates: readonly AggregateCall[];
  readonly aggregateColumns: readonly OutputColumn[];
  /** Over the row of the aggregates, and where there are no rows to aggregate; both may mention the outer row. */
  readonly value: Expression;
  readonly valueOfNone: Expression;
}

/** Matches EXISTS, and an aggregate that gives one row at most, over rows where the outer row only appears in equalities. */
export function groupedShape(
  { mode, plan, result }: Pick<Subquery, "mode" | "plan" | "result">,
  context: EvalContext,
): GroupedShape | undefined {
  if (plan.kind !== "project" || !isMovable(plan)) return undefined;
  const { input, expressions: fields } = plan;
  const [aggregate, having] = input.kind === "filter" ? [input.input, input.condition] : [input];
  const found = mode === "exists" ? correlatedRows(input) : undefined;
  if (found !== undefined) {
    const [value, valueOfNone] = [truth(true), truth(false)];
    return { ...found, aggregates: [], aggregateColumns: [], value, valueOfNone };
  }
  if (aggregate.kind !== "aggregate") return undefined;
  const { groups, groupingSets, groupingCalls, aggregates, columns } = aggregate;
  const isWhole = groups.length === 0 && having === undefined;
  if (mode === "row" ? !isWhole : mode !== "scalar" && mode !== "exists") return undefined;
  const shown: Expression | undefined =
    mode === "row" ? { kind: "row", fields, result } : mode === "exists" ? truth(true) : fields[0];
  if (shown === undefined) return undefined;
  const noRow: Expression =
    mode === "exists" ? truth(false) : { kind: "constant", value: null, result };
  const own: Expression = having
    ? { kind: "case", branches: [{ when: having, then: shown }], otherwise: noRow, result }
    : shown;
  if (hasSubquery(own) || readsAny(own, (slot) => slot < groups.length)) return undefined;
  if (groupingCalls.length > 0 || groupingSets !== undefined) return undefined;
  // These have no accumulator to say what they answer over no rows.
  if (aggregates.some((call) => call.fn.orderedSet !== undefined)) return undefined;
  // The join would also compute the groups that no outer row asks for.
  if (aggregates.some(({ args }) => args.some(failsOften))) return undefined;
  const rows = correlatedRows(aggregate.input);
  if (rows === undefined || planMentionsOuterRow({ ...aggregate, input: rows.input }))
    return undefined;
  // Django groups by the very column that ties the rows to the outer one.
  const isKey = (group: Expression) =>
    rows.keys.some(({ inner }) => sameExpression(group, withoutWidening(inner)));
  if (!groups.every(isKey)) return undefined;
  const value = mapColumns(own, ({ slot, expression }) =>
    expression.kind === "column" ? { ...expression, slot: slot - groups.length } : undefined,
  );
  const overNoRows = (): Expression =>
    mapColumns(value, ({ slot, expression }) => {
      const ofNone = aggregates[slot]?.fn.newAccumulator().result(context);
      return ofNone === undefined
        ? undefined
        : { kind: "constant", value: ofNone, result: expression.result };
    });
  const valueOfNone = groups.length === 0 ? overNoRows() : noRow;
  const aggregateColumns = columns.slice(groups.length);
  return { ...rows, aggregates, aggregateColumns, value, valueOfNone };
}

function truth(value: boolean): Expression {
  return { kind: "constant", value, result: boolType };
}

/** Subqueries that look further out would have to be moved as well. */
export function isMovable(plan: QueryPlan): boolean {
  let looksFurther = false;
  visitOuterColumns(plan, (depth) => {
    if (depth > 1) looksFurther = true;
  });
  return !looksFurther && !isVolatilePlan(plan);
}

export function correlatedRows(plan: QueryPlan): CorrelatedRows | undefined {
  const filter =
    plan.kind === "scan" ? filtered({ ...plan, filter: undefined }, plan.filter) : plan;
  if (filter.kind !== "filter") return undefined;
  const kept: Expression[] = [];
  const keys: CorrelationKey[] = [];
  for (const condition of conjunctsOf(filter.condition)) {
    if (!mentionsOuterRow(condition)) {
      kept.push(condition);
      continue;
    }
    const key = correlationKey(condition);
    if (key === undefined) return undefined;
    keys.push(key);
  }
  if (keys.length === 0) return undefined;
  const condition = allOf(kept);
  const input: QueryPlan = condition === undefined ? filter.input : { ...filter, condition };
  return planMentionsOuterRow(input) ? undefined : { keys, input };
}

function correlationKey(condition: Expression): CorrelationKey | undefined {
  if (condition.kind !== "call" || condition.syntax !== "operator") return undefined;
  const [left, right] = condition.args;
  if (condition.fn.name !== "=" || left === undefined || right === undefined) return undefined;
  // A row with a null in it is equal to another such row, and is not NOT NULL.
  const isRow = ({ result }: Expression) =>
    result.type.category === "C" || result.type.category === "P";
  if (hasSubquery(condition) || condition.args.some(isRow)) return undefined;
  const isInner = (one: Expression): boolean => !mentionsOuterRow(one) && readsAny(one, () => true);
  const isOuter = (one: Expression): boolean =>
    mentionsOuterRow(one) && readsOnly(one, () => false);
  if (isInner(left) && isOuter(right)) {
    return { condition, inner: left, outer: lowered(right), isInnerFirst: true };
  }
  if (isInner(right) && isOuter(left)) {
    return { condition, inner: right, outer: lowered(left), isInnerFirst: false };
  }
  return undefined;
}

/** Computing all groups costs one pass over both sides; the subquery costs one run for each outer row. */
export function isWorthIt(
  outerRows: number,
  { keys, input }: CorrelatedRows,
  estimator: RowEstimator,
): boolean {
  const innerRows = estimator.rows(input);
  const scan = input.kind === "filter" ? input.input : input;
  if (scan.kind !== "scan" || !isIndexed({ keys, input }))
    return outerRows * innerRows > 2 * (outerRows + innerRows);
  const searches = outerRows * Math.min(indexedRunCostRows, innerRows);
  return (
    searches > 2 * (outerRows + innerRows) || reachesMost(outerRows, { keys, input }, estimator)
  );
}

/** Few outer rows may still reach most of the inner ones, and an index gives those one by one. */
export function reachesMost(
  outerRows: number,
  { keys, input }: CorrelatedRows,
  estimator: RowEstimator,
): boolean {
  const scan = input.kind === "filter" ? input.input : input;
  if (scan.kind !== "scan" || estimator.tableRows(scan.table) === undefined) return false;
  const innerRows = estimator.rows(input);
  if (innerRows < manyRowsMin) return false;
  const on = keys.map(({ inner }) => inner);
  const groups = estimator.rows({ kind: "distinct", input, on, columns: input.columns });
  const foundRows = (outerRows * innerRows) / Math.max(1, groups);
  return foundRows >= manyRowsMin && foundRows > foundShareMax * innerRows;
}

export function mayReadLargeTable(plan: QueryPlan, estimator: RowEstimator): boolean {
  if (plan.kind === "scan") return (estimator.tableRows(plan.table) ?? Infinity) >= manyRowsMin;
  return inputsOf(plan).some((input) => mayReadLargeTable(input, estimator));
}

/** Whether an index finds the rows for one outer row. */
export function isIndexed({ keys, input }: CorrelatedRows): boolean {
  return keys.some(({ inner }) => inner.kind === "column" && leadsIndex(input, inner.slot));
}

function leadsIndex(plan: QueryPlan, slot: number): boolean {
  switch (plan.kind) {
    case "scan":
      return indexesOf(plan.table).some(
        ({ columnIds, predicate }) =>
          predicate === undefined && columnIds[0] === plan.columnIds[slot],
      );
    case "filter":
      return leadsIndex(plan.input, slot);
    case "project": {
      const source = plan.expressions[slot];
      return source?.kind === "column" && leadsIndex(plan.input, source.slot);
    }
    case "join": {
      const width = plan.left.columns.length;
      return slot < width ? leadsIndex(plan.left, slot) : leadsIndex(plan.right, slot - width);
    }
    default:
      return false;
  }
}

function planMentionsOuterRow(plan: QueryPlan): boolean {
  let found = false;
  visitOuterColumns(plan, (depth) => {
    if (depth === 1) found = true;
  });
  return found;
}

export function mentionsOuterRow(expression: Expression): boolean {
  let found = false;
  visitOuterOfExpression(expression, (depth) => {
    if (depth === 1) found = true;
  });
  return found;
}
