import { SqlError } from "#base/errors.ts";
import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import type {
  CheckDescriptor,
  ColumnDescriptor,
  ForeignKeyDescriptor,
  IndexDescriptor,
  TableDescriptor,
  TableSuccessor,
} from "./descriptor.ts";
import { indexesOf, isRowId } from "./descriptor.ts";
import type { StoredRelation } from "./relations.ts";
import type { CatalogSnapshot } from "./snapshot.ts";

/**
 * Columns that only a job has get ids that no table reaches. Rows keep such values until they are written again, as they do
 * those of dropped columns, and no column of a user may ever find them.
 */
export const originColumnId = 2 ** 20;

export function carrierId(columnId: number): number {
  return originColumnId + 1 + columnId;
}

/**
 * The hidden column in which the rows have the values of a new column before that is there. Writers have to find the entries
 * of a row's copy from the row, so values that do not follow from it must be in it before a key can be made of them. Without a
 * default, it has row ids.
 */
export function carrierOf({ id, name, type, defaultSql }: ColumnDescriptor): ColumnDescriptor {
  return {
    id: carrierId(id),
    name,
    type,
    notNull: false,
    defaultSql,
    missingValue: undefined,
    hidden: true,
    comment: undefined,
  };
}

export function isCarrier({ id }: ColumnDescriptor): boolean {
  return id > originColumnId;
}

/** The row id stays last. */
export function withCarriers(
  table: TableDescriptor,
  carriers: readonly ColumnDescriptor[],
): TableDescriptor {
  const others = table.columns.filter((column) => !isRowId(column));
  return { ...table, columns: [...others, ...carriers, ...table.columns.filter(isRowId)] };
}

/** Whether a job fills an index of the table, or looks at its rows for a constraint. */
export function hasOpenParts(table: TableDescriptor): boolean {
  return (
    table.secondaryIndexes.some(({ isBuilding }) => isBuilding === true) ||
    table.columns.some(({ isCheckingNulls }) => isCheckingNulls === true) ||
    table.checks.some(({ isChecking }) => isChecking === true) ||
    (table.foreignKeys ?? []).some(({ isChecking, validated }) => isChecking === true && !validated)
  );
}

/** The table from when a job begins to copy its rows. Ids of indexes are never used again, whatever becomes of the job. */
export function withSuccessor(table: TableDescriptor, successor: TableSuccessor): TableDescriptor {
  const isNew = ({ oid, columnIds }: ForeignKeyDescriptor): boolean =>
    successor.newReferenceOids?.includes(oid) === true &&
    columnIds.every((id) => id < table.nextColumnId) &&
    table.foreignKeys?.some((key) => key.oid === oid) !== true;
  const added = (successor.table.foreignKeys ?? [])
    .filter(isNew)
    .map((key) => ({ ...key, validated: false }));
  return {
    ...table,
    ...(added.length > 0 && { foreignKeys: [...(table.foreignKeys ?? []), ...added] }),
    nextIndexId: successor.table.nextIndexId,
    successor,
  };
}

/** The table as it was before, when its job has failed. */
export function withoutSuccessor({ successor, ...table }: TableDescriptor): TableDescriptor {
  const isOld = ({ oid }: ForeignKeyDescriptor) => !successor?.newReferenceOids?.includes(oid);
  const columns = table.columns.filter((column) => !isCarrier(column));
  return { ...table, columns, foreignKeys: table.foreignKeys?.filter(isOld) };
}

/** The table when its rows are the copies. */
export function succeeded(successor: TableSuccessor): TableDescriptor {
  const { table, next } = successor;
  if (next === undefined) {
    return { ...table, columns: table.columns.filter(({ id }) => id !== successor.originColumnId) };
  }
  // TRUNCATE may have taken further ids since.
  const { nextIndexId } = table;
  return withSuccessor(table, { ...next, table: { ...next.table, nextIndexId } });
}

/** The indexes that have the copies in them. */
export function copiedIndexes(table: TableDescriptor): readonly IndexDescriptor[] {
  return table.successor === undefined ? [] : indexesBeyond(table.successor.table, table);
}

/** Those of the one table that the other has not. */
export function indexesBeyond(
  one: TableDescriptor,
  other: TableDescriptor,
): readonly IndexDescriptor[] {
  const ids = indexesOf(other).map(({ id }) => id);
  return indexesOf(one).filter(({ id }) => !ids.includes(id));
}

/** Columns whose constraints may not hold for the copies, although they do for the rows. */
export function openColumnIds({
  conversions,
}: Pick<TableSuccessor, "conversions">): readonly number[] {
  return conversions
    .filter(({ keepsValues }) => keepsValues !== true)
    .map(({ columnId }) => columnId);
}

/** Columns in which a copy may have a value that is not equal to its row's. */
export function unequalColumnIds({
  conversions,
}: Pick<TableSuccessor, "conversions">): readonly number[] {
  return openColumnIds({ conversions: conversions.filter(({ staysEqual }) => !staysEqual) });
}

/** The checks that copies may break, although their rows do not. */
export function checksToTest(
  table: TableDescriptor,
  successor: TableSuccessor,
): readonly CheckDescriptor[] {
  const open = openColumnIds(successor);
  return successor.table.checks.filter(({ oid, columnIds, validated }) => {
    const before = table.checks.find((check) => check.oid === oid);
    if (before !== undefined && columnIds.some((id) => open.includes(id))) return true;
    return validated !== false && (before === undefined || before.validated === false);
  });
}

/** The foreign keys that all writers heed, and that the older rows have to satisfy as well. */
export function referencesToTest(table: TableDescriptor): readonly ForeignKeyDescriptor[] {
  const wanted = table.successor?.table.foreignKeys?.filter(({ validated }) => validated) ?? [];
  return (table.foreignKeys ?? []).filter(
    ({ oid, validated }) => !validated && wanted.some((key) => key.oid === oid),
  );
}

/** A key that the copies may break, although the rows do not. */
export function isNewKey({ newKeyOids }: TableSuccessor, { oid }: IndexDescriptor): boolean {
  return newKeyOids.includes(oid);
}

/**
 * Where copies follow from the rows alone. A job may have written the copy of a row that a transaction is about to change;
 * what is right follows from the row, and who changes a row is checked there. An entry of a new key may also be another
 * row's.
 */
export function settledCopies(table: TableDescriptor): readonly Span[] {
  const { id, successor } = table;
  if (successor === undefined) return [];
  return copiedIndexes(table)
    .filter((index) => !isNewKey(successor, index))
    .map((index) => indexSpan(id, index.id));
}

/** 55006 for a change that the table's successor does not know of. */
export function requireNoSuccessor(before: TableDescriptor, after: TableDescriptor): void {
  if (before.successor === undefined || after.successor === undefined) return;
  // TRUNCATE gives both the rows and the copies another place, and so does a job that goes on to the next successor.
  const isMoved = (one: TableDescriptor, other: TableDescriptor): boolean =>
    one.primaryIndex.id !== other.primaryIndex.id;
  if (isMoved(before, after) && isMoved(before.successor.table, after.successor.table)) return;
  throw inUse(`cannot change table "${before.name}" while a job writes all of its rows anew`);
}

/** 55006 for a change of a type that copies are computed with. */
export function requireNoCopiesOf(
  type: { readonly id: number; readonly name: string },
  snapshot: CatalogSnapshot,
): void {
  const [table] = snapshot.tablesBy(typesOfCopies, type.id);
  if (table === undefined) return;
  throw inUse(
    `cannot change type "${type.name}" while a job writes rows of "${table.name}" with it`,
  );
}

function typesOfCopies(relation: StoredRelation): readonly number[] {
  return (relation.kind === "table" ? relation.table.successor?.typeIds : undefined) ?? [];
}

function inUse(message: string): SqlError {
  return new SqlError("object_in_use", message, {
    hint: "SHOW JOBS tells how far it is. Wait for it, or cancel it with CANCEL JOB.",
  });
}
