import type { VirtualTableDescriptor } from "#catalog/virtual-table.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { hasOuterColumns } from "#sql/bind/outer-columns.ts";
import { inputsOf } from "#sql/bind/plan-walk.ts";
import type { JoinPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import { isVolatilePlan } from "#sql/bind/volatility.ts";
import { searchesOf } from "#sql/plan/catalog-searches.ts";
import { readsLargeCatalog, tellsRowsApart } from "./catalog-shapes.ts";
import { allOf } from "./conjuncts.ts";
import type { RowEstimator } from "./estimate-rows.ts";
import { fromRight, type JoinKey } from "./join-keys.ts";
import { pushFilters } from "./push-filters.ts";
import { shiftOuterPlan } from "./shift-outer.ts";

/** So many left rows are looked up in any relation, and in one that grows with the database. Where there are more, a hash join takes over. */
const leftRowsMax = { any: 5, large: 200 } as const;

/** Each of a thousand joins asks this of all those below it. */
const readingCatalog = new WeakMap<QueryPlan, boolean>();

export function readsCatalog(plan: QueryPlan): boolean {
  if (plan.kind !== "join") return plan.kind === "virtualScan" || inputsOf(plan).some(readsCatalog);
  const reads = readingCatalog.get(plan) ?? (readsCatalog(plan.left) || readsCatalog(plan.right));
  readingCatalog.set(plan, reads);
  return reads;
}

/** Some of these, such as pg_locks, ask all nodes anew each time that they are read. */
export function readsServerView(plan: QueryPlan): boolean {
  if (plan.kind !== "virtualScan") return inputsOf(plan).some(readsServerView);
  return plan.table.isView && plan.table.schemaName === "pg_catalog";
}

/** Whether the left side describes one object, or a few. */
function isOfFewObjects({ left, right }: JoinPlan, estimator: RowEstimator): boolean {
  const rowsMax = readsLargeCatalog(right) ? leftRowsMax.large : leftRowsMax.any;
  return hasOuterColumns(left) || estimator.rows(left) <= rowsMax;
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
  if (!readsCatalog(join.right) || !isOfFewObjects(join, estimator)) return undefined;
  const isRepeated = hasOuterColumns(join.left);
  const width = join.left.columns.length;
  const seenFromRight = ({ condition: one }: JoinKey): Expression =>
    one.kind === "call" ? { ...one, args: one.args.map((arg) => fromRight(arg, width)) } : one;
  const isSought = (key: JoinKey): boolean => {
    const column =
      key.right.kind === "column" ? catalogColumn(join.right, key.right.slot) : undefined;
    if (column === undefined || isRepeated) return column !== undefined;
    return tellsRowsApart(column.table, column.slot) && searchesOf(seenFromRight(key)).length > 0;
  };
  if (!keys.some(isSought) || isVolatilePlan(join.right)) return undefined;
  if (!isRepeated && readsServerView(join.right)) return undefined;
  const condition = allOf(keys.map(seenFromRight));
  if (condition === undefined) return undefined;
  const input = shiftOuterPlan(join.right, 1);
  return {
    ...join,
    isLateral: true,
    right: pushFilters({ kind: "filter", input, condition, columns: input.columns }),
    condition: allOf(rest),
  };
}

interface CatalogColumn {
  readonly table: VirtualTableDescriptor;
  readonly slot: number;
}

/** The column of a virtual scan that a condition on the slot would reach, if the plan has next to nothing to do beside that scan. */
function catalogColumn(plan: QueryPlan, slot: number): CatalogColumn | undefined {
  switch (plan.kind) {
    case "virtualScan":
      return { table: plan.table, slot };
    case "project": {
      const source = plan.expressions[slot];
      return source?.kind === "column" ? catalogColumn(plan.input, source.slot) : undefined;
    }
    case "join": {
      if (plan.type !== "inner" || plan.isLateral) return undefined;
      const width = plan.left.columns.length;
      if (!isOneRow(slot < width ? plan.right : plan.left)) return undefined;
      return slot < width
        ? catalogColumn(plan.left, slot)
        : catalogColumn(plan.right, slot - width);
    }
    default:
      return undefined;
  }
}

function isOneRow(plan: QueryPlan): boolean {
  if (plan.kind === "project") return isOneRow(plan.input);
  return plan.kind === "values" && plan.rows.length === 1;
}
