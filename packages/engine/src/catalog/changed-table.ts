import { readsColumn } from "./descriptor.ts";
import type { ColumnDescriptor, ForeignKeyDescriptor, TableDescriptor } from "./descriptor.ts";

export function withoutIndex(table: TableDescriptor, indexId: number): TableDescriptor {
  return {
    ...table,
    secondaryIndexes: table.secondaryIndexes.filter((index) => index.id !== indexId),
  };
}

/** The generated columns that are computed from this one. */
export function generatedFrom(
  { columns }: TableDescriptor,
  columnId: number,
): readonly ColumnDescriptor[] {
  return columns.filter(({ generated }) => generated?.columnIds.includes(columnId) === true);
}

/** Without the column and every index, check and foreign key on it; the primary key must not be among them. */
export function withoutColumn(table: TableDescriptor, columnId: number): TableDescriptor {
  return {
    ...table,
    columns: table.columns.filter((column) => column.id !== columnId),
    secondaryIndexes: table.secondaryIndexes.filter((index) => !readsColumn(index, columnId)),
    checks: table.checks.filter((check) => !check.columnIds.includes(columnId)),
    foreignKeys: table.foreignKeys?.filter((key) => !key.columnIds.includes(columnId)),
  };
}

export function changeColumn(
  table: TableDescriptor,
  columnId: number,
  change: Partial<ColumnDescriptor>,
): TableDescriptor {
  return {
    ...table,
    columns: table.columns.map((column) =>
      // Not a spread, which would give each column a hidden class of its own.
      column.id === columnId ? Object.assign({}, column, change) : column,
    ),
  };
}

export function changeForeignKey(
  table: TableDescriptor,
  name: string,
  change: Partial<ForeignKeyDescriptor>,
): TableDescriptor {
  return {
    ...table,
    foreignKeys: table.foreignKeys?.map((key) => (key.name === name ? { ...key, ...change } : key)),
  };
}
