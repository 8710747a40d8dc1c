import { changeColumn } from "#catalog/changed-table.ts";
import type { TableDescriptor, TableSuccessor } from "#catalog/descriptor.ts";
import type { AlterTableAction } from "#sql/bind/alter-table-statement.ts";
import { callsVolatile } from "#sql/bind/expression-walk.ts";
import { isMutable } from "#sql/bind/index-expression.ts";
import { copiesWithType, withType } from "#sql/execute/alter-column-type.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { withColumn, withNewIndexIds } from "#sql/execute/table-descriptors.ts";
import { refuseRowHolders } from "#sql/execute/user-types/change-composites.ts";

type Planned = Omit<TableSuccessor, "originColumnId">;

/**
 * The actions of one ALTER TABLE as one successor, so that they take place together or not at all. Undefined: none of them
 * writes rows, or one changes more than the table's own columns, or depends on another.
 */
export function planSeveral(
  before: TableDescriptor,
  actions: readonly AlterTableAction[],
  options: SchemaChangeOptions,
): Planned | undefined {
  let planned: Planned | undefined = { table: before, conversions: [], newKeyOids: [] };
  for (const action of actions) planned &&= withAction(planned, action, before, options);
  if (planned === undefined) return undefined;
  const computesValues = actions.some(
    (action) =>
      action.kind === "addColumn" &&
      action.column.defaultValue !== undefined &&
      callsVolatile(action.column.defaultValue),
  );
  if (planned.conversions.length === 0 && !computesValues) return undefined;
  refuseRowHolders(options.run.catalog.snapshot, before);
  return { ...planned, table: withNewIndexIds(planned.table) };
}

function withAction(
  planned: Planned,
  action: AlterTableAction,
  before: TableDescriptor,
  options: SchemaChangeOptions,
): Planned | undefined {
  const { table, defaultedColumnIds = [] } = planned;
  switch (action.kind) {
    case "alterType":
      return withConversion(planned, action, before, options);
    case "addColumn": {
      const { column } = action;
      const { defaultValue } = column;
      const isOwnValue = column.numbering ?? column.generated ?? column.type.domain;
      if (!addsPlainColumn(action) || isOwnValue !== undefined) return undefined;
      const added = { ...planned, table: withColumn(table, column, undefined) };
      if (defaultValue === undefined) return column.notNull ? undefined : added;
      // Each copy evaluates the default anew, and all rows must have the same `now()`.
      if (isMutable(defaultValue) && !callsVolatile(defaultValue)) return undefined;
      return { ...added, defaultedColumnIds: [...defaultedColumnIds, table.nextColumnId] };
    }
    case "setNotNull":
    case "dropNotNull": {
      // Copies take a column that is marked NOT NULL for one without nulls.
      if (table.columns.some(({ isCheckingNulls }) => isCheckingNulls === true)) return undefined;
      const change = { notNull: action.kind === "setNotNull" };
      return { ...planned, table: changeColumn(table, action.columnId, change) };
    }
    case "setDefault":
    case "dropDefault": {
      if (defaultedColumnIds.includes(action.columnId)) return undefined;
      const defaultSql = action.kind === "setDefault" ? action.defaultSql : undefined;
      return { ...planned, table: changeColumn(table, action.columnId, { defaultSql }) };
    }
    default:
      return undefined;
  }
}

function withConversion(
  planned: Planned,
  action: AlterTableAction & { readonly kind: "alterType" },
  before: TableDescriptor,
  options: SchemaChangeOptions,
): Planned | undefined {
  const { table } = planned;
  // A conversion is computed from the present row, and was bound to the columns as earlier actions leave them.
  const isAsBefore = (id: number): boolean =>
    table.columns.find((one) => one.id === id)?.type ===
    before.columns.find((one) => one.id === id)?.type;
  if (![action.columnId, ...(action.conversion?.columnIds ?? [])].every(isAsBefore)) {
    return undefined;
  }
  const typed = withType(table, action, options);
  if (action.value === undefined) {
    return action.sequenceRules === undefined ? { ...planned, table: typed } : undefined;
  }
  const converted = changeColumn(typed, action.columnId, { missingValue: undefined });
  const own = copiesWithType(table, converted, action, options);
  if (own === undefined || (own.sequence && planned.sequence)) return undefined;
  return {
    ...planned,
    ...own,
    conversions: [...planned.conversions, ...own.conversions],
    newKeyOids: [...new Set([...planned.newKeyOids, ...own.newKeyOids])],
  };
}

/** Without a constraint other than NOT NULL. */
export function addsPlainColumn({
  unique,
  primaryKey,
  checks,
  foreignKeys,
}: AlterTableAction & { readonly kind: "addColumn" }): boolean {
  return (unique ?? primaryKey) === undefined && checks.length + foreignKeys.length === 0;
}
