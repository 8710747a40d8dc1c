import { once } from "#base/once.ts";
import type { Expression, Subquery } from "#sql/bind/expression.ts";
import { mapChildren } from "#sql/bind/expression-walk.ts";
import { filtered, slotOf } from "#sql/bind/plan-steps.ts";
import { mapInputs, mapOwnExpressions } from "#sql/bind/plan-walk.ts";
import type {
  AggregatePlan,
  FilterPlan,
  JoinPlan,
  ProjectPlan,
  QueryPlan,
  UpdatePlan,
} from "#sql/bind/query-plan.ts";
import { isVolatile } from "#sql/bind/volatility.ts";
import type { EvalContext } from "#sql/types/function.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import {
  groupedShape,
  isIndexed,
  isWorthIt,
  mayReadLargeTable,
  reachesMost,
} from "./correlated-rows.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { hasSubquery } from "./expression-facts.ts";
import { joinFirstRow, joinGroups, joinRow, type Joined } from "./join-for-subquery.ts";
import { pushFilters } from "./push-filters.ts";
import { manyRowsMin } from "./read-cost.ts";
import { areNeededOfAll, usedBelow, type RowUse } from "./row-use.ts";
import { splitAtSubqueries } from "./subqueries-last.ts";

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
 * that has not become a semi join, for a subquery that finds its row by a unique key or takes the first of its rows.
 */
export function unnestAggregates(
  plan: QueryPlan,
  estimator: RowEstimator,
  context: EvalContext,
  use: RowUse,
): QueryPlan {
  const mapped = mapInputs(plan, (input) =>
    unnestAggregates(input, estimator, context, usedBelow(plan, input, use)),
  );
  if (mapped.kind === "modify" && mapped.modify.kind === "update") {
    const modify = unnestInUpdate(mapped.modify, estimator, context);
    return modify === undefined ? mapped : { ...mapped, modify };
  }
  const node = mapped.kind === "join" ? asFilter(mapped) : mapped;
  const isApt = node?.kind === "project" || node?.kind === "filter" || node?.kind === "aggregate";
  return (isApt ? unnestIn(node, estimator, context, use) : undefined) ?? mapped;
}

/** The conditions of an inner join that have subqueries, above the join. */
function asFilter(join: JoinPlan): QueryPlan | undefined {
  if (join.type !== "inner" || join.condition === undefined || !hasSubquery(join.condition))
    return undefined;
  const conditions = conjunctsOf(join.condition);
  const condition = allOf(conditions.filter((one) => !hasSubquery(one)));
  return filtered({ ...join, condition }, allOf(conditions.filter(hasSubquery)));
}

/** Undefined if none of the node's subqueries becomes a join. */
function unnestIn(
  plan: ProjectPlan | FilterPlan | AggregatePlan,
  estimator: RowEstimator,
  context: EvalContext,
  use: RowUse,
): QueryPlan | undefined {
  const width = plan.input.columns.length;
  const rows = once(() => evaluatedRows(plan, estimator));
  const hasManyRows = (): boolean => rows() >= manyRowsMin;
  const joinFor = (outer: QueryPlan, subquery: Subquery): Joined | undefined => {
    const shape = groupedShape(subquery, context);
    if (shape === undefined) {
      if (!hasManyRows()) return undefined;
      const isForAll = areNeededOfAll(
        use,
        (slot) =>
          plan.kind === "project" && plan.expressions.slice(slot, slot + 1).some(hasSubquery),
      );
      const joined = joinRow(outer, subquery);
      return joined ?? (isForAll ? joinFirstRow(outer, subquery, rows(), estimator) : undefined);
    }
    if (use.isLocked && isIndexed(shape)) return undefined;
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
    if (shape !== undefined && !reachesMost(rows, shape, estimator)) return undefined;
    const joined = shape
      ? joinGroups(outer, subquery, shape)
      : joinFirstRow(outer, subquery, rows, estimator);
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
