import { hasNoNulls, idOfExpression } from "#catalog/descriptor.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { Expression } from "#sql/bind/expression.ts";
import { mapColumns } from "#sql/bind/expression-walk.ts";
import { isImplied } from "#sql/bind/implied-condition.ts";
import { expressionsOf } from "#sql/bind/index-binding.ts";
import { indexContext } from "#sql/bind/index-context.ts";
import { mapInputs } from "#sql/bind/plan-walk.ts";
import type { QueryPlan, ScanPlan } from "#sql/bind/query-plan.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { allOf, conjunctsOf } from "./conjuncts.ts";
import { foldExpression } from "./fold-constants.ts";

/** An expression of an index over the scan's row. */
interface IndexedExpression {
  /** In the index's `columnIds`. */
  readonly id: number;
  readonly expression: Expression;
}

const none: readonly IndexedExpression[] = [];

/** The expressions in the index's keys; without those over columns that the scan does not read. */
export function indexedExpressions(
  scan: ScanPlan,
  index: IndexDescriptor,
): readonly IndexedExpression[] {
  if (index.expressions === undefined) return none;
  return expressionsOf(scan.table, index).expressions.flatMap((one, at) => {
    const expression = overScan(scan, one);
    return expression === undefined ? [] : [{ id: idOfExpression(at), expression }];
  });
}

/** Whether the index has every row that the scan is to find. */
export function hasAllRows(scan: ScanPlan, index: IndexDescriptor): boolean {
  if (index.isBuilding === true) return false;
  return index.predicate === undefined || unprovenConditions(scan, index).length === 0;
}

/** The parts of the index's predicate that do not follow from the scan's filter; undefined: one over a column that it lacks. */
export function unprovenConditions(
  scan: ScanPlan,
  index: IndexDescriptor,
): readonly (Expression | undefined)[] {
  const given = conjunctsOf(scan.filter);
  return conditionsOf(scan, index).filter(
    (condition) => condition === undefined || !isImplied(condition, given),
  );
}

/**
 * Whether a partial index is likely to have so few of the table's rows that it is worth reading all of it, and each row
 * after that: a predicate like `status = 'open'` picks rows out, one like `deleted_at IS NULL` leaves some out.
 */
export function hasFewRows(table: TableDescriptor, index: IndexDescriptor): boolean {
  if (index.predicate === undefined) return false;
  return conjunctsOf(expressionsOf(table, index).predicate).some(
    (condition) =>
      condition.kind === "call" &&
      condition.fn.name === "=" &&
      condition.args.every(({ result }) => result.type.oid !== oids.bool),
  );
}

/** Drops the conditions that hold for every row of a partial index, once the scans have their indexes for good. */
export function dropImplied(plan: QueryPlan): QueryPlan {
  if (plan.kind !== "scan") return mapInputs(plan, dropImplied);
  const index = plan.table.secondaryIndexes.find(({ id }) => id === plan.indexId);
  // Where a GIN index cannot find the rows, all rows of the table are looked at.
  if (index?.predicate === undefined || index.method === "gin") return plan;
  const rest = conditionsBeyond(plan, index);
  const all = conjunctsOf(plan.filter);
  if (rest.length === all.length) return plan;
  const dropped = all.filter((one) => !rest.includes(one));
  const wide = plan.wide && {
    ...plan.wide,
    answered: allOf([...conjunctsOf(plan.wide.answered), ...dropped]),
  };
  return { ...plan, filter: allOf(rest), wide };
}

/** Those of the scan's filter that do not follow from the index's predicate. */
export function conditionsBeyond(scan: ScanPlan, index: IndexDescriptor): readonly Expression[] {
  const conditions = conjunctsOf(scan.filter);
  if (index.predicate === undefined) return conditions;
  const known = conditionsOf(scan, index).filter((condition) => condition !== undefined);
  return conditions.filter((one) => !isImplied(one, known));
}

/** What the rows of a partial index satisfy, over the scan's row. */
export function predicateOf(scan: ScanPlan, index: IndexDescriptor): Expression | undefined {
  return allOf(conditionsOf(scan, index).filter((condition) => condition !== undefined));
}

/** The parts of the index's predicate that are not true of all rows; undefined: the scan cannot say. */
function conditionsOf(scan: ScanPlan, index: IndexDescriptor): readonly (Expression | undefined)[] {
  const { predicate } = expressionsOf(scan.table, index);
  return conjunctsOf(predicate && foldExpression(predicate, indexContext))
    .filter((condition) => !isNeverNull(scan, condition))
    .map((condition) => overScan(scan, condition));
}

/** `a IS NOT NULL` for a column that has no nulls: a query that says so has lost the condition by now. */
function isNeverNull({ table }: ScanPlan, condition: Expression): boolean {
  return (
    condition.kind === "nullTest" &&
    condition.negated &&
    condition.arg.kind === "column" &&
    hasNoNulls(table.columns[condition.arg.slot])
  );
}

/** An expression over the table's row as one over the scan's; undefined: the scan lacks a column of it. */
function overScan({ table, columnIds }: ScanPlan, expression: Expression): Expression | undefined {
  let isWhole = true;
  const moved = mapColumns(expression, ({ slot, expression: column }) => {
    const place = columnIds.indexOf(table.columns[slot]?.id ?? 0);
    if (place === -1) isWhole = false;
    return column.kind === "column" ? { ...column, slot: place } : undefined;
  });
  return isWhole ? foldExpression(moved, indexContext) : undefined;
}
