import { isReferable, type TableDescriptor } from "#catalog/descriptor.ts";
import { isOfRowAlone } from "#sql/bind/expression-walk.ts";
import type { UpdatePlan } from "#sql/bind/query-plan.ts";
import { indexesToKeep } from "./table-writer.ts";

/** What an UPDATE, or the DO UPDATE of an INSERT, does to a row. */
export type RowChange = Pick<UpdatePlan, "table" | "assignments" | "checks" | "returning">;

/** Those that are assigned to, and those that are generated from them. */
export function changedColumnIds({
  table,
  assignments,
}: Pick<RowChange, "table" | "assignments">): readonly number[] {
  const assigned = new Set(assignments.map(({ columnId }) => columnId));
  const following = table.columns.filter(({ generated }) =>
    generated?.columnIds.some((id) => assigned.has(id)),
  );
  return [...assigned, ...following.map(({ id }) => id)];
}

/** As in PostgreSQL, a key here is anything that other rows may refer to: the columns of any unique index. */
export function hasKeyAmong(table: TableDescriptor, columnIds: readonly number[]): boolean {
  const unique = [table.primaryIndex, ...table.secondaryIndexes].filter(isReferable);
  return unique.some((index) => index.columnIds.some((id) => columnIds.includes(id)));
}

/** Whether a foreign key of the table has any of the columns. */
export function hasReferenceAmong(table: TableDescriptor, columnIds: readonly number[]): boolean {
  return (table.foreignKeys ?? []).some((key) =>
    key.columnIds.some((id) => columnIds.includes(id)),
  );
}

/**
 * Whether all that comes of a row's old values is its new ones, or an error, so that they may be those of a pending commit.
 * Nothing is returned, no function has an effect, and no index, foreign key or job's copy gets them.
 */
export function showsNothing(change: RowChange): boolean {
  const { table, returning, assignments, checks } = change;
  if (returning !== undefined || table.successor !== undefined) return false;
  const changed = changedColumnIds(change);
  if (hasKeyAmong(table, changed) || indexesToKeep(table, changed).length > 0) return false;
  if (hasReferenceAmong(table, changed)) return false;
  return (
    assignments.every(({ value }) => isOfRowAlone(value)) &&
    checks.every(({ condition }) => isOfRowAlone(condition))
  );
}
