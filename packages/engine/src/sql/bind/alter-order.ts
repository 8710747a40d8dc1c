import { hiddenRowId } from "#catalog/builtin-objects.ts";
import { changeColumn, generatedFrom, withoutColumn } from "#catalog/changed-table.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { hasHiddenKey, indexesOf } from "#catalog/descriptor.ts";
import type { AlterTableCmd } from "#sql/parse/ast.ts";
import type { AlterTableAction } from "./alter-table-statement.ts";
import type { ForeignKeyDefinition, KeyDefinition } from "./table-elements.ts";

/*
 * Several actions in one ALTER TABLE do not happen in the order they are written in: what is dropped goes first,
 * then columns are added, then what speaks of columns. So DROP COLUMN a, ADD COLUMN a replaces one.
 */

/** When the action has its turn; equal ones keep the order of the text. */
export function turnOf(command: AlterTableCmd): number {
  switch (command.subtype) {
    case "AT_DropColumn":
    case "AT_DropConstraint":
    case "AT_DropNotNull":
    case "AT_DropExpression":
    case "AT_DropIdentity":
      return 0;
    case "AT_AddIdentity":
      return 5;
    case "AT_ColumnDefault":
      return command.def === undefined ? 0 : 5;
    case "AT_AlterColumnType":
      return 1;
    case "AT_AddColumn":
      return 2;
    case "AT_SetNotNull":
      return 3;
    case "AT_AddConstraint": {
      const isKey =
        command.def !== undefined &&
        "Constraint" in command.def &&
        ["CONSTR_PRIMARY", "CONSTR_UNIQUE"].includes(command.def.Constraint.contype ?? "");
      return isKey ? 4 : 6;
    }
    default:
      return 7;
  }
}

/** The table as the actions after this one find it, as far as binding them depends on it. */
export function tableAfter(table: TableDescriptor, action: AlterTableAction): TableDescriptor {
  switch (action.kind) {
    case "addColumn": {
      const { name, type, notNull, defaultSql, numbering } = action.column;
      const column = {
        id: table.nextColumnId,
        name,
        type: { oid: type.type.oid, typmod: type.typmod },
        notNull,
        defaultSql: numbering === undefined ? defaultSql : "",
        identity: numbering?.identity,
        missingValue: undefined,
        generated: action.column.generated && { sql: "", columnIds: [] },
        hidden: false,
        comment: undefined,
      };
      const withColumn = {
        ...table,
        // The hidden row id stays last.
        columns: [
          ...table.columns.filter((one) => !one.hidden),
          column,
          ...table.columns.filter((one) => one.hidden),
        ],
        nextColumnId: table.nextColumnId + 1,
      };
      const keyed = action.primaryKey === undefined ? withColumn : withKey(withColumn, [column.id]);
      return action.foreignKeys.reduce(
        withForeignKey,
        action.unique === undefined ? keyed : withUnique(keyed, action.unique),
      );
    }
    case "dropColumn": {
      const { columnId } = action;
      return [columnId, ...generatedFrom(table, columnId).map(({ id }) => id)].reduce(
        (left, id) => {
          const isKey = left.primaryIndex.columnIds.includes(id);
          return withoutColumn(isKey ? withoutKey(left) : left, id);
        },
        table,
      );
    }
    case "dropConstraint": {
      const { name } = action;
      const key = indexesOf(table).find((one) => one.isConstraint && one.name === name);
      return {
        ...(key?.isPrimary === true ? withoutKey(table) : table),
        secondaryIndexes: table.secondaryIndexes.filter((index) => index !== key),
        checks: table.checks.filter((check) => check.name !== name),
        foreignKeys: table.foreignKeys?.filter(
          (one) => one.name !== name && !(action.cascade && one.parentIndexOid === key?.oid),
        ),
      };
    }
    case "addUnique":
      return withUnique(table, action.key);
    case "addCheck": {
      const { name, conditionSql, validated } = action.check;
      const check = { oid: 0, name, conditionSql, columnIds: [], validated };
      return { ...table, checks: [...table.checks, check] };
    }
    case "adoptIndex":
      return {
        ...table,
        secondaryIndexes: table.secondaryIndexes.map((index) =>
          index.oid === action.indexOid
            ? { ...index, name: action.name, isConstraint: true }
            : index,
        ),
      };
    case "addPrimaryKey":
      return withKey(table, idsOf(table, action.key));
    case "addForeignKey":
      return withForeignKey(table, action.foreignKey);
    case "setNotNull":
    case "dropNotNull":
      return changeColumn(table, action.columnId, { notNull: action.kind === "setNotNull" });
    case "setDefault":
      return changeColumn(table, action.columnId, { defaultSql: action.defaultSql });
    case "dropDefault":
      return changeColumn(table, action.columnId, { defaultSql: undefined });
    case "alterType": {
      const { type, typmod } = action.type;
      const changed = changeColumn(table, action.columnId, { type: { oid: type.oid, typmod } });
      return { ...changed, checks: action.checks, secondaryIndexes: action.secondaryIndexes };
    }
    case "addIdentity":
      return changeColumn(table, action.columnId, { identity: action.numbering.identity });
    case "setIdentity":
      return changeColumn(table, action.columnId, { identity: action.identity });
    case "dropExpression":
      return changeColumn(table, action.columnId, { generated: undefined });
    case "dropIdentity":
      return changeColumn(table, action.columnId, { identity: undefined, defaultSql: undefined });
    default:
      return table;
  }
}

/** In the key's order, which a foreign key that names no columns goes by. */
function idsOf({ columns }: TableDescriptor, key: KeyDefinition): readonly number[] {
  return key.columns.flatMap((name) => columns.find((one) => one.name === name)?.id ?? []);
}

function withUnique(table: TableDescriptor, key: KeyDefinition): TableDescriptor {
  const { name, deferrable } = key;
  const index = {
    id: 0,
    oid: 0,
    constraintOid: 0,
    name,
    unique: deferrable === undefined,
    deferrable,
    columnIds: idsOf(table, key),
    isConstraint: true,
    isPrimary: false,
  };
  return { ...table, secondaryIndexes: [...table.secondaryIndexes, index] };
}

function withoutKey(table: TableDescriptor): TableDescriptor {
  if (hasHiddenKey(table)) return table;
  return {
    ...table,
    columns: [...table.columns, hiddenRowId],
    primaryIndex: { ...table.primaryIndex, name: hiddenRowId.name, columnIds: [hiddenRowId.id] },
  };
}

function withKey(table: TableDescriptor, columnIds: readonly number[]): TableDescriptor {
  return {
    ...table,
    columns: table.columns
      .filter((column) => !column.hidden)
      .map((column) => (columnIds.includes(column.id) ? { ...column, notNull: true } : column)),
    primaryIndex: { ...table.primaryIndex, columnIds },
  };
}

function withForeignKey(table: TableDescriptor, key: ForeignKeyDefinition): TableDescriptor {
  const places = { oid: 0, columnIds: [], parentId: 0, parentIndexOid: 0, parentColumnIds: [] };
  return { ...table, foreignKeys: [...(table.foreignKeys ?? []), { ...key, ...places }] };
}
