/*
 * `events e JOIN cursors c ON e.id > c.last_id` has no use for the events up to the least `last_id`. With that as a condition of its
 * own, the scan of the events can begin there, and still give them in the order of its index.
 */

import { indexesOf } from "#catalog/descriptor.ts";
import type { Expression, Subquery } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { slotOf, sorted } from "#sql/bind/plan-steps.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { int8Type } from "#sql/bind/type-ref.ts";
import { isVolatile, isVolatilePlan } from "#sql/bind/volatility.ts";
import { sideCost } from "./choose-join.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { readsLargeTable } from "./driven-joins.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { failsOften, hasSubquery, readsAny, readsOnly } from "./expression-facts.ts";
import { joinKey } from "./join-keys.ts";
import { commuted, isComparison, keyValue } from "./key-comparisons.ts";
import { keyParts } from "./key-parts.ts";
import { limited } from "./limit-early.ts";
import { isMinOrMax, readEnds } from "./min-max-by-index.ts";
import { shiftOuterPlan } from "./shift-outer.ts";

/** The side that gives the bound is read twice, so it may cost no more than a small table. */
const sourceCostMax = 1_200;

const one: Expression = { kind: "constant", value: 1n, result: int8Type };

/** One side of a join, and where its row begins in the joined one. */
interface Side<Plan> {
  readonly plan: Plan;
  readonly offset: number;
}

interface Bound {
  readonly columnId: number;
  readonly isLower: boolean;
  /** Over the scan's row. */
  readonly condition: Expression;
}

/** Filters have been pushed down, and scans have no indexes yet. */
export function boundsFromJoins(plan: QueryPlan, estimator: RowEstimator): QueryPlan {
  const mapped = mapInputs(plan, (input) => boundsFromJoins(input, estimator));
  if (mapped.kind !== "join" || mapped.isLateral || mapped.condition === undefined) return mapped;
  const { type } = mapped;
  const width = mapped.left.columns.length;
  if (conjunctsOf(mapped.condition).some((each) => joinKey(each, width))) return mapped;
  const [left, right] = [
    { plan: mapped.left, offset: 0 },
    { plan: mapped.right, offset: width },
  ];
  // Only a side whose unmatched rows are dropped may lose them beforehand.
  const leftMayVanish = type === "inner" || type === "right" || type === "semi";
  const rightMayVanish = type !== "right" && type !== "full";
  return {
    ...mapped,
    left: leftMayVanish ? bounded(left, right, mapped, estimator) : left.plan,
    right: rightMayVanish ? bounded(right, left, mapped, estimator) : right.plan,
  };
}

function bounded(
  { plan, offset }: Side<QueryPlan>,
  source: Side<QueryPlan>,
  join: JoinPlan,
  estimator: RowEstimator,
): QueryPlan {
  if (plan.kind !== "scan") return plan;
  const bounds = conjunctsOf(join.condition).flatMap(
    (each) => boundOf(each, { plan, offset }, source) ?? [],
  );
  // With both ends, a lookup join reads each span by itself.
  const open = bounds.filter(({ columnId, isLower }) =>
    bounds.every((other) => other.columnId !== columnId || other.isLower === isLower),
  );
  if (open.length === 0 || !readsLargeTable(plan, estimator)) return plan;
  if (isVolatilePlan(source.plan) || !isQuick(source.plan, estimator)) return plan;
  const conditions = open.map(({ condition }) => condition);
  return { ...plan, filter: allOf([...conjunctsOf(plan.filter), ...conditions]) };
}

function boundOf(
  condition: Expression,
  target: Side<ScanPlan>,
  source: Side<QueryPlan>,
): Bound | undefined {
  if (condition.kind !== "call" || condition.syntax !== "operator") return undefined;
  const { name } = condition.fn;
  if (!isComparison(name) || name === "=") return undefined;
  if (isVolatile(condition) || hasSubquery(condition) || failsOften(condition)) return undefined;
  const at = condition.args.findIndex((arg) => readsAny(arg, isOf(target)));
  const [column, value] = [condition.args[at], condition.args[1 - at]];
  if (column === undefined || value === undefined) return undefined;
  if (!readsOnly(column, isOf(target)) || !readsOnly(value, isOf(source))) return undefined;
  const own = over(target, column);
  const parts = keyParts(target.plan);
  const columnId = parts.idOf(own);
  const isIndexed = indexesOf(target.plan.table).some(({ columnIds }) =>
    columnIds.includes(columnId ?? -1),
  );
  if (columnId === undefined || !isIndexed) return undefined;
  const isLower = (at === 0 ? name : commuted[name]).startsWith(">");
  const outermost = outermostOf(over(source, value), source.plan, isLower);
  const isCorrelated = shiftOuterPlan(outermost.plan, 1) !== outermost.plan;
  if (isCorrelated) return undefined;
  // Then the values are in one order among themselves and with the column.
  if (keyValue(outermost, parts, columnId) === undefined) return undefined;
  const args = at === 0 ? [own, outermost] : [outermost, own];
  return { columnId, isLower, condition: { ...condition, args } };
}

/** The least or the greatest value that the plan's rows have; null if they have none. */
function outermostOf(value: Expression, plan: QueryPlan, isLeast: boolean): Subquery {
  const { result } = value;
  const column = {
    name: "bound",
    type: result.type,
    typmod: result.typmod,
    tableId: 0,
    attributeNumber: 0,
  };
  const values: QueryPlan = {
    kind: "project",
    input: plan,
    expressions: [value],
    columns: [column],
  };
  const key = { expression: slotOf(column, 0), descending: !isLeast, nullsFirst: false };
  const first = limited(sorted(values, [key]), one);
  return {
    kind: "subquery",
    mode: "scalar",
    plan: first,
    isCorrelated: false,
    operands: [],
    test: undefined,
    result,
  };
}

/** Such a plan also gives the same rows each time. */
function isQuick(plan: QueryPlan, estimator: RowEstimator): boolean {
  switch (plan.kind) {
    case "values":
      return plan.rows.length <= sourceCostMax;
    case "project":
    case "filter":
      return isQuick(plan.input, estimator);
    case "scan":
      return sideCost(plan, estimator) <= sourceCostMax;
    case "aggregate":
      return readEnds(plan) !== plan || (isMinOrMax(plan) && isQuick(plan.input, estimator));
    default:
      return false;
  }
}

function isOf({ plan, offset }: Side<QueryPlan>): (slot: number) => boolean {
  return (slot) => slot >= offset && slot < offset + plan.columns.length;
}

/** An expression over the joined row as one over the row of this side. */
function over({ offset }: Side<QueryPlan>, expression: Expression): Expression {
  return mapColumns(expression, ({ slot, expression: mention }) =>
    mention.kind === "column" ? { ...mention, slot: slot - offset } : undefined,
  );
}
