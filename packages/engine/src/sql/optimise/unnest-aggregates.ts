import { once } from "#base/once.ts";
import { indexesOf } from "#catalog/descriptor.ts";
import type { AggregateCall, Expression, Subquery } from "#sql/bind/expression.ts";
import { mapChildren, mapColumns } from "#sql/bind/expression-walk.ts";
import { visitOuterColumns, visitOuterOfExpression } from "#sql/bind/outer-columns.ts";
import { filtered, slotOf } from "#sql/bind/plan-steps.ts";
import { inputsOf, mapInputs, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type {
  AggregatePlan,
  FilterPlan,
  JoinPlan,
  OutputColumn,
  ProjectPlan,
  QueryPlan,
  UpdatePlan,
} from "#sql/bind/query-plan.ts";
import { boolType, outputColumn } from "#sql/bind/type-ref.ts";
import { isVolatile, isVolatilePlan } from "#sql/bind/volatility.ts";
import { withoutWidening } from "#sql/plan/widening.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { failsOften, hasSubquery, readsAny, readsOnly } from "./expression-facts.ts";
import { keepsLeftRows } from "./idle-joins.ts";
import { joinKey } from "./join-keys.ts";
import { pushFilters } from "./push-filters.ts";
import { manyRowsMin } from "./read-cost.ts";
import { lowered, shiftOuterPlan } from "./shift-outer.ts";
import { splitAtSubqueries } from "./subqueries-last.ts";

/** Cost of running a subquery once if an index answers its condition, in rows of a scan. */
const indexedRunCostRows = 40;

/** Of the inner rows. Beyond it, to group them all in columns takes less time than to search for these. */
const foundShareMax = 1 / 2;

/** So often an EXISTS may go through a large table: it ends at its first row, and OR may spare it. */
const scansMax = 10;

/** Each join copies the row once more. */
const joinsMax = 16;

const guardingKinds: ReadonlySet<Expression["kind"]> = new Set(["and", "or", "case", "coalesce"]);

/**
 * Turns a scalar subquery that aggregates the rows equal to the outer row in some key,
 *
 *   (SELECT sum(i.price) FROM items i WHERE i.order_id = o.id)
 *
 * into a left join with all the groups at once, where running it for each row would cost more.
 * An outer row without a group sees what the aggregates say of no rows. For many outer rows, the same goes for an EXISTS
 * that has not become a semi join, and for a subquery that finds its row by a unique key.
 */
export function unnestAggregates(
  plan: QueryPlan,
  estimator: RowEstimator,
  context: EvalContext,
  isLocked = false,
): QueryPlan {
  const locks = isLocked || plan.kind === "lockRows";
  const mapped = mapInputs(plan, (input) => unnestAggregates(input, estimator, context, locks));
  if (mapped.kind === "modify" && mapped.modify.kind === "update") {
    const modify = unnestInUpdate(mapped.modify, estimator, context);
    return modify === undefined ? mapped : { ...mapped, modify };
  }
  const node = mapped.kind === "join" ? asFilter(mapped) : mapped;
  const isApt = node?.kind === "project" || node?.kind === "filter" || node?.kind === "aggregate";
  return (isApt ? unnestIn(node, estimator, context, isLocked) : undefined) ?? mapped;
}

/** The conditions of an inner join that have subqueries, above the join. */
function asFilter(join: JoinPlan): QueryPlan | undefined {
  if (join.type !== "inner" || join.condition === undefined || !hasSubquery(join.condition))
    return undefined;
  const conditions = conjunctsOf(join.condition);
  const condition = allOf(conditions.filter((one) => !hasSubquery(one)));
  return filtered({ ...join, condition }, allOf(conditions.filter(hasSubquery)));
}

/** Undefined if none of the node's subqueries becomes a join. `isLocked`: its rows will be locked, mostly only the first few. */
function unnestIn(
  plan: ProjectPlan | FilterPlan | AggregatePlan,
  estimator: RowEstimator,
  context: EvalContext,
  isLocked: boolean,
): QueryPlan | undefined {
  const width = plan.input.columns.length;
  const rows = once(() => evaluatedRows(plan, estimator));
  const hasManyRows = (): boolean => rows() >= manyRowsMin;
  const joinFor = (outer: QueryPlan, subquery: Subquery): Joined | undefined => {
    const shape = groupedShape(subquery, context);
    if (shape === undefined) return hasManyRows() ? joinRow(outer, subquery) : undefined;
    if (isLocked && isIndexed(shape)) return undefined;
    if (subquery.mode === "exists" && !hasManyRows()) {
      const scansMuch = mayReadLargeTable(shape.input, estimator) && !isIndexed(shape);
      if (!scansMuch || rows() <= scansMax) return undefined;
    }
    // In a join, the subquery may be run for all rows of its table, whatever the other conditions leave.
    const outerRows = plan.input.kind === "scan" ? rows() : estimator.rows(outer);
    return isWorthIt(outerRows, shape, estimator) ? joinGroups(outer, subquery, shape) : undefined;
  };
  const joins = new SubqueryJoins(plan.input, joinFor);
  // An aggregate may have a FILTER.
  const own = mapOwnExpressions(plan, (one) => joins.replace(one, plan.kind === "aggregate"));
  const input = joins.plan;
  if (input === plan.input) return undefined;
  if (own.kind === "project" || own.kind === "aggregate") return { ...own, input };
  if (own.kind !== "filter") return undefined;
  return {
    kind: "project",
    input: { ...own, input, columns: input.columns },
    expressions: own.columns.slice(0, width).map(slotOf),
    columns: own.columns,
  };
}

/**
 * A backfill: `UPDATE customers c SET spent = (SELECT sum(cents) FROM orders WHERE customer_id = c.id)`. A writer conflicts with all who change
 * what it has read, so this reads the whole table only where its searches would read most of it.
 */
function unnestInUpdate(
  update: UpdatePlan,
  estimator: RowEstimator,
  context: EvalContext,
): UpdatePlan | undefined {
  const values = update.assignments.map(({ value }) => value);
  if (!values.some(hasSubquery) || values.some(isVolatile)) return undefined;
  if (estimator.tableRows(update.table) === undefined) return undefined;
  const rows = estimator.rows(pushFilters(update.source));
  if (rows < manyRowsMin) return undefined;
  const joins = new SubqueryJoins(update.source, (outer, subquery) => {
    const shape = groupedShape(subquery, context);
    if (shape === undefined || !reachesMost(rows, shape, estimator)) return undefined;
    const joined = joinGroups(outer, subquery, shape);
    // Rows are locked in the order in which they come.
    return joined && { ...joined, plan: { ...joined.plan, keepsOrder: true } };
  });
  // Nothing may be computed from a row before it is locked, which is what a guard asks for, too.
  const assignments = update.assignments.map((one) => ({
    ...one,
    value: joins.replace(one.value, true),
  }));
  return joins.plan === update.source ? undefined : { ...update, source: joins.plan, assignments };
}

/** A plan, which gets a join for each subquery that is replaced in the expressions over its rows. */
class SubqueryJoins {
  plan: QueryPlan;
  readonly #joinFor: (outer: QueryPlan, subquery: Subquery) => Joined | undefined;
  /** The values, by the identities of their subqueries. */
  readonly #values = new Map<object, Expression>();

  constructor(
    plan: QueryPlan,
    joinFor: (outer: QueryPlan, subquery: Subquery) => Joined | undefined,
  ) {
    this.plan = plan;
    this.#joinFor = joinFor;
  }

  /** `isGuarded`: the expression is not computed for every row. */
  replace(expression: Expression, isGuarded: boolean): Expression {
    const guardsParts = isGuarded || guardingKinds.has(expression.kind);
    const inner = mapChildren(expression, (part) => this.replace(part, guardsParts));
    if (inner.kind !== "subquery" || !inner.isCorrelated) return inner;
    const known = inner.identity && this.#values.get(inner.identity);
    if (known !== undefined || this.#values.size === joinsMax) return known ?? inner;
    const joined = this.#joinFor(this.plan, inner);
    if (joined === undefined || (isGuarded && !joined.isByColumns)) return inner;
    this.#values.set(inner.identity ?? {}, joined.value);
    this.plan = joined.plan;
    return joined.value;
  }
}

/** How many rows get as far as the plan's subqueries. */
function evaluatedRows(
  plan: ProjectPlan | FilterPlan | AggregatePlan,
  estimator: RowEstimator,
): number {
  const { early } = splitAtSubqueries(plan.kind === "filter" ? conjunctsOf(plan.condition) : []);
  const first = early.filter((one) => !hasSubquery(one));
  return estimator.rows(pushFilters(filtered(plan.input, allOf(first))));
}

interface Joined {
  readonly plan: JoinPlan;
  /** The subquery's value, over the plan's row. */
  readonly value: Expression;
  /** The join computes nothing from the outer row. It would do so for all rows, also those for which that fails. */
  readonly isByColumns: boolean;
}

function joinGroups(outer: QueryPlan, subquery: Subquery, shape: GroupedShape): Joined | undefined {
  const { aggregates, aggregateColumns, keys, value, valueOfNone } = shape;
  const keyColumns = keys.map(({ inner }): OutputColumn => {
    const name = inner.kind === "column" ? inner.name : "key";
    return outputColumn(inner.result, name);
  });
  const groups: AggregatePlan = {
    kind: "aggregate",
    input: shiftOuterPlan(shape.input, -1),
    groups: keys.map((key) => key.inner),
    groupingSets: undefined,
    aggregates,
    groupingCalls: [],
    columns: [...keyColumns, ...aggregateColumns],
  };
  return joinLeft(outer, groups, subquery, {
    keys: keys.map((key, at) => ({ ...key, inner: slotOf(keyColumns[at] as OutputColumn, at) })),
    value: moved(value, keys.length),
    valueOfNone,
  });
}

/** `(SELECT name FROM customers c WHERE c.id = o.customer_id)`. */
function joinRow(outer: QueryPlan, subquery: Subquery): Joined | undefined {
  const { mode, plan, result } = subquery;
  if (mode !== "scalar" || plan.kind !== "project" || !isMovable(plan)) return undefined;
  const [value] = plan.expressions;
  const rows = correlatedRows(plan.input);
  if (rows === undefined || value === undefined || hasSubquery(value)) return undefined;
  const valueOfNone: Expression = { kind: "constant", value: null, result };
  const right = shiftOuterPlan(rows.input, -1);
  const joined = joinLeft(outer, right, subquery, { keys: rows.keys, value, valueOfNone });
  // Only of a column is it sure that it is null where no row was found.
  const showsMatch = rows.keys.every(({ inner }) => withoutWidening(inner).kind === "column");
  return joined !== undefined && showsMatch && keepsLeftRows(joined.plan) ? joined : undefined;
}

/** Keys and values are over the right row; values may mention the outer row. */
function joinLeft(
  left: QueryPlan,
  right: QueryPlan,
  { result, position }: Subquery,
  { keys, value, valueOfNone }: Pick<GroupedShape, "keys" | "value" | "valueOfNone">,
): Joined | undefined {
  const width = left.columns.length;
  const [first] = keys;
  if (first === undefined) return undefined;
  const conditions = keys.map(({ condition, inner, outer, isInnerFirst }): Expression => {
    const own = moved(inner, width);
    return { ...condition, args: isInnerFirst ? [own, outer] : [outer, own] };
  });
  if (conditions.some((one) => joinKey(one, width) === undefined)) return undefined;
  const plan: JoinPlan = {
    kind: "join",
    type: "left",
    left,
    right,
    condition: allOf(conditions),
    isLateral: false,
    algorithm: "nestedLoop",
    keys: [],
    columns: [...left.columns, ...right.columns],
    ...(isSorted(left) && { keepsOrder: true }),
  };
  // A matched key is never null, since equality with null matches nothing.
  const when: Expression = {
    kind: "nullTest",
    arg: moved(first.inner, width),
    negated: true,
    result: boolType,
  };
  const branches = [{ when, then: lowered(moved(value, width)) }];
  return {
    plan,
    isByColumns: keys.every(({ outer }) => withoutWidening(outer).kind === "column"),
    value: { kind: "case", branches, otherwise: lowered(valueOfNone), result, position },
  };
}

/** As when the subqueries of a select list wait for what ORDER BY and LIMIT leave. */
function isSorted(plan: QueryPlan): boolean {
  if (plan.kind === "join") return plan.keepsOrder === true;
  if (plan.kind === "aggregate" || !("input" in plan)) return false;
  return plan.kind === "sort" || isSorted(plan.input);
}

function moved(expression: Expression, slots: number): Expression {
  return mapColumns(expression, ({ slot, expression: column }) =>
    column.kind === "column" ? { ...column, slot: slots + slot } : undefined,
  );
}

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
interface CorrelatedRows {
  readonly keys: readonly CorrelationKey[];
  /** Without mentions of the outer row. */
  readonly input: QueryPlan;
}

interface GroupedShape extends CorrelatedRows {
  readonly aggregates: readonly AggregateCall[];
  readonly aggregateColumns: readonly OutputColumn[];
  /** Over the row of the aggregates, and where there are no rows to aggregate; both may mention the outer row. */
  readonly value: Expression;
  readonly valueOfNone: Expression;
}

/** Matches EXISTS, and project (aggregate without groups), over rows where the outer row only appears in equalities. */
function groupedShape(
  { mode, plan, result }: Subquery,
  context: EvalContext,
): GroupedShape | undefined {
  if (plan.kind !== "project" || !isMovable(plan)) return undefined;
  if (mode === "exists") {
    const rows = correlatedRows(plan.input);
    const [value, valueOfNone] = [truth(true), truth(false)];
    return rows && { ...rows, aggregates: [], aggregateColumns: [], value, valueOfNone };
  }
  const { input: aggregate, expressions: fields } = plan;
  if ((mode !== "scalar" && mode !== "row") || aggregate.kind !== "aggregate") return undefined;
  const value: Expression | undefined =
    mode === "row" ? { kind: "row", fields, result } : fields[0];
  if (value === undefined || hasSubquery(value)) return undefined;
  const { groups, groupingSets, groupingCalls, aggregates, columns } = aggregate;
  if (groups.length + groupingCalls.length > 0 || groupingSets !== undefined) return undefined;
  // These have no accumulator to say what they answer over no rows.
  if (aggregates.some((call) => call.fn.orderedSet !== undefined)) return undefined;
  // The join would also compute the groups that no outer row asks for.
  if (aggregates.some(({ args }) => args.some(failsOften))) return undefined;
  const rows = correlatedRows(aggregate.input);
  if (rows === undefined || planMentionsOuterRow({ ...aggregate, input: rows.input }))
    return undefined;
  const valueOfNone = mapColumns(value, ({ slot, expression }) => {
    const ofNone = aggregates[slot]?.fn.newAccumulator().result(context);
    return ofNone === undefined
      ? undefined
      : { kind: "constant", value: ofNone, result: expression.result };
  });
  return { ...rows, aggregates, aggregateColumns: columns, value, valueOfNone };
}

function truth(value: boolean): Expression {
  return { kind: "constant", value, result: boolType };
}

/** Subqueries that look further out would have to be moved as well. */
function isMovable(plan: QueryPlan): boolean {
  let looksFurther = false;
  visitOuterColumns(plan, (depth) => {
    if (depth > 1) looksFurther = true;
  });
  return !looksFurther && !isVolatilePlan(plan);
}

function correlatedRows(filter: QueryPlan): CorrelatedRows | undefined {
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
function isWorthIt(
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
function reachesMost(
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

function mayReadLargeTable(plan: QueryPlan, estimator: RowEstimator): boolean {
  if (plan.kind === "scan") return (estimator.tableRows(plan.table) ?? Infinity) >= manyRowsMin;
  return inputsOf(plan).some((input) => mayReadLargeTable(input, estimator));
}

/** Whether an index finds the rows for one outer row. */
function isIndexed({ keys, input }: CorrelatedRows): boolean {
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

function mentionsOuterRow(expression: Expression): boolean {
  let found = false;
  visitOuterOfExpression(expression, (depth) => {
    if (depth === 1) found = true;
  });
  return found;
}
