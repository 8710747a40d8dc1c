import type { Expression } from "#sql/bind/expression.ts";
import { hasOuterColumns } from "#sql/bind/outer-columns.ts";
import { inputsOf } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { allOf } from "./conjuncts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { fromRight, type JoinKey } from "./join-keys.ts";
import { pushFilters } from "./push-filters.ts";
import { shiftOuterPlan } from "./shift-outer.ts";

/** Estimates for the catalog are guesses. An equality on a name or an oid leaves fewer rows than this. */
const leftRowsMax = 5;

/** A virtual scan can search by these. */
const searchedTypes: ReadonlySet<number> = new Set([oids.oid, oids.name, oids.int2, oids.int4]);

/** Each of a thousand joins asks this of all those below it. */
const readingCatalog = new WeakMap<QueryPlan, boolean>();

export function readsCatalog(plan: QueryPlan): boolean {
  if (plan.kind !== "join") return plan.kind === "virtualScan" || inputsOf(plan).some(readsCatalog);
  const reads = readingCatalog.get(plan) ?? (readsCatalog(plan.left) || readsCatalog(plan.right));
  readingCatalog.set(plan, reads);
  return reads;
}

/** Some of these, such as pg_locks, ask all nodes anew each time that they are read. */
function readsServerView(plan: QueryPlan): boolean {
  if (plan.kind !== "virtualScan") return inputsOf(plan).some(readsServerView);
  return plan.table.isView && plan.table.schemaName === "pg_catalog";
}

/** Whether the plan describes one object, or a few. */
export function isOfFewObjects(plan: QueryPlan, estimator: RowEstimator): boolean {
  return hasOuterColumns(plan) || estimator.rows(plan) <= leftRowsMax;
}

/**
 * Tools describe each table by a query or subquery that joins pg_attribute, pg_type and pg_class. A hash join there would take
 * in the whole catalog once for each table. So a join whose left side `isOfFewObjects` looks its right rows up: a virtual scan
 * finds those with a given value without reading the others. Undefined: this is no such join.
 */
export function asCatalogLookup(
  join: JoinPlan,
  keys: readonly JoinKey[],
  rest: readonly Expression[],
  estimator: RowEstimator,
): JoinPlan | undefined {
  if (join.type === "right" || join.type === "full") return undefined;
  const isSought = ({ left, right }: JoinKey): boolean =>
    right.kind === "column" &&
    isCatalogColumn(join.right, right.slot) &&
    (hasOuterColumns(join.left) ||
      (searchedTypes.has(right.result.type.oid) &&
        left.result.type === right.result.type &&
        left.kind === "column"));
  if (!keys.some(isSought) || !isOfFewObjects(join.left, estimator) || isVolatilePlan(join.right)) {
    return undefined;
  }
  if (!hasOuterColumns(join.left) && readsServerView(join.right)) return undefined;
  const width = join.left.columns.length;
  const condition = allOf(
    keys.map(({ condition: one }) =>
      one.kind === "call" ? { ...one, args: one.args.map((arg) => fromRight(arg, width)) } : one,
    ),
  );
  if (condition === undefined) return undefined;
  const input = shiftOuterPlan(join.right, 1);
  return {
    ...join,
    isLateral: true,
    right: pushFilters({ kind: "filter", input, condition, columns: input.columns }),
    condition: allOf(rest),
  };
}

/** Whether a condition on the slot would reach a virtual scan, beside which the plan has next to nothing to do. */
function isCatalogColumn(plan: QueryPlan, slot: number): boolean {
  switch (plan.kind) {
    case "virtualScan":
      return true;
    case "project": {
      const source = plan.expressions[slot];
      return source?.kind === "column" && isCatalogColumn(plan.input, source.slot);
    }
    case "join": {
      if (plan.type !== "inner" || plan.isLateral) return false;
      const width = plan.left.columns.length;
      return slot < width
        ? isOneRow(plan.right) && isCatalogColumn(plan.left, slot)
        : isOneRow(plan.left) && isCatalogColumn(plan.right, slot - width);
    }
    default:
      return false;
  }
}

function isOneRow(plan: QueryPlan): boolean {
  if (plan.kind === "project") return isOneRow(plan.input);
  return plan.kind === "values" && plan.rows.length === 1;
}
