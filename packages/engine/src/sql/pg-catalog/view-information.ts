import { databaseName } from "#catalog/builtin-objects.ts";
import type { Relation } from "#catalog/relations.ts";
import type { ViewColumn, ViewDescriptor } from "#catalog/view.ts";
import { changeBits, changesThrough } from "#sql/bind/views/view-text.ts";
import { bindCatalogOf } from "#sql/execute/bind-catalog-of.ts";
import type { StatementContext } from "#sql/execute/statement-context.ts";
import { viewDefinition } from "./view-definition.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

function yesNo(value: boolean): string {
  return value ? "YES" : "NO";
}

function viewName({ schemaName, name }: ViewDescriptor): NamedRow {
  return { table_catalog: databaseName, table_schema: schemaName, table_name: name };
}

/** Views in information_schema.tables. */
export function* viewTableRows({ views, context }: RowSource): Generator<NamedRow> {
  const catalog = bindCatalogOf(context);
  for (const view of views) {
    yield {
      ...viewName(view),
      table_type: "VIEW",
      is_insertable_into: yesNo((changesThrough(catalog, view).bits & changeBits.insert) !== 0),
      is_typed: "NO",
    };
  }
}

/** The columns of views, each with whether it can be changed. */
export function* viewColumns({ views, context }: RowSource): Generator<{
  readonly view: ViewDescriptor;
  readonly column: ViewColumn;
  readonly isUpdatable: boolean;
}> {
  const catalog = bindCatalogOf(context);
  for (const view of views) {
    const { columnIds } = changesThrough(catalog, view);
    for (const column of view.columns) {
      yield { view, column, isUpdatable: columnIds.includes(column.id) };
    }
  }
}

function* viewRows({ views, virtualTables, context }: RowSource): Generator<NamedRow> {
  const triggers = {
    is_trigger_updatable: "NO",
    is_trigger_deletable: "NO",
    is_trigger_insertable_into: "NO",
  };
  const catalog = bindCatalogOf(context);
  const { update, insert, delete: remove } = changeBits;
  for (const view of views) {
    const { bits } = changesThrough(catalog, view);
    const needed = update + remove;
    yield {
      ...viewName(view),
      view_definition: viewDefinition(view, false, context),
      check_option: view.checkOption?.toUpperCase() ?? "NONE",
      is_updatable: yesNo((bits & needed) === needed),
      is_insertable_into: yesNo((bits & insert) !== 0),
      ...triggers,
    };
  }
  for (const table of virtualTables) {
    if (!table.isView) continue;
    yield {
      table_catalog: databaseName,
      table_schema: table.schemaName,
      table_name: table.name,
      check_option: "NONE",
      is_updatable: "NO",
      is_insertable_into: "NO",
      ...triggers,
    };
  }
}

interface UsedColumn {
  readonly view: NamedRow;
  readonly table: NamedRow;
  readonly columns: readonly string[];
}

function* usedColumns({ snapshot }: RowSource): Generator<UsedColumn> {
  for (const { schemaName, name, query } of snapshot.views) {
    for (const { relationId, columnIds } of query.reads) {
      const relation = columnsOf(snapshot.findRelationById(relationId));
      if (relation === undefined) continue;
      const { columns } = relation;
      yield {
        view: { view_catalog: databaseName, view_schema: schemaName, view_name: name },
        table: {
          table_catalog: databaseName,
          table_schema: relation.schemaName,
          table_name: relation.name,
        },
        columns: columns.flatMap((one) => (columnIds.includes(one.id) ? [one.name] : [])),
      };
    }
  }
}

function columnsOf(
  relation: Relation | undefined,
): Pick<ViewDescriptor, "schemaName" | "name" | "columns"> | undefined {
  if (relation?.kind === "view") return relation.view;
  return relation?.kind === "table" ? relation.table : undefined;
}

function* columnUsageRows(source: RowSource): Generator<NamedRow> {
  for (const { view, table, columns } of usedColumns(source)) {
    for (const column of columns) yield { ...view, ...table, column_name: column };
  }
}

function* tableUsageRows(source: RowSource): Generator<NamedRow> {
  for (const { view, table } of usedColumns(source)) yield { ...view, ...table };
}

/** As pg_relation_is_updatable has it: tables can be changed in every way, whoever may do that. */
export function relationChanges(id: number, context: StatementContext): number {
  const relation = context.snapshot.findRelationById(id);
  const { update, insert, delete: remove } = changeBits;
  if (relation?.kind === "view") return changesThrough(bindCatalogOf(context), relation.view).bits;
  const isTable =
    (relation?.kind === "table" && relation.table.materialized === undefined) ||
    (relation?.kind === "virtual" && !relation.table.isView);
  return isTable ? update + insert + remove : 0;
}

export function isColumnUpdatable(id: number, column: number, context: StatementContext): boolean {
  if (column <= 0) return false;
  const view = context.snapshot.findViewById(id);
  if (view === undefined) return relationChanges(id, context) !== 0;
  return changesThrough(bindCatalogOf(context), view).columnIds.includes(column);
}

export const viewInformationRows: RelationRows = {
  views: viewRows,
  view_column_usage: columnUsageRows,
  view_table_usage: tableUsageRows,
};
