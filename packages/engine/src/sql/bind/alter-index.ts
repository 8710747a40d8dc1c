import { SqlError, notSupported } from "#base/errors.ts";
import type { IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { AlterTableCmd, AlterTableStmt } from "#sql/parse/ast.ts";
import type { AlterTableStatement } from "./alter-table-statement.ts";
import type { Environment } from "./environment.ts";
import { findRelation, lookupRelation, shownName, withoutPosition } from "./lookup-relation.ts";
import { bindRole } from "./role.ts";
import { requireTablespace } from "./storage-clause.ts";
import { checkStorageParameters } from "./storage-parameters.ts";

/**
 * ALTER INDEX but for RENAME. What is left is about pages, files and statistics, of which an index has none here: it is
 * checked, and changes nothing.
 */
export function bindAlterIndex(
  environment: Environment,
  { relation: named, cmds = [], missing_ok }: AlterTableStmt,
): AlterTableStatement {
  if (named === undefined) throw notSupported("ALTER INDEX without a name");
  const statement = { kind: "alterTable", actions: [], command: "ALTER INDEX" } as const;
  if (missing_ok === true && findRelation(environment, named) === undefined) {
    const notice = `relation "${shownName(named)}" does not exist, skipping`;
    return { ...statement, table: undefined, notices: [notice] };
  }
  const relation = lookupRelation(environment, withoutPosition(named));
  if (relation.kind !== "index") {
    throw new SqlError("wrong_object_type", `"${named.relname ?? ""}" is not an index`);
  }
  for (const command of cmds) {
    if ("AlterTableCmd" in command) checkAction(environment, relation, command.AlterTableCmd);
  }
  return { ...statement, table: relation.table, notices: [] };
}

interface IndexOfTable {
  readonly table: TableDescriptor;
  readonly index: IndexDescriptor;
}

function checkAction(
  environment: Environment,
  relation: IndexOfTable,
  { subtype, name, num, def, newowner }: AlterTableCmd,
): void {
  const { index } = relation;
  switch (subtype) {
    case "AT_SetRelOptions":
      checkStorageParameters(
        index.method ?? index.declaredMethod ?? "btree",
        def !== undefined && "List" in def ? def.List.items : [],
      );
      return;
    case "AT_ResetRelOptions":
      return;
    case "AT_SetTableSpace":
      requireTablespace(name);
      return;
    case "AT_SetStatistics":
      requireExpression(relation, num ?? 0);
      return;
    case "AT_ChangeOwner":
      // An index belongs to its table's owner; PostgreSQL answers with a warning, once it has found the role.
      bindRole(environment, newowner);
      return;
    case "AT_AttachPartition":
      throw new SqlError(
        "wrong_object_type",
        `ALTER action ATTACH PARTITION cannot be performed on relation "${index.name}"`,
      );
    default:
      throw notSupported("this form of ALTER INDEX");
  }
}

/** Only of expressions does PostgreSQL keep statistics with the index. */
function requireExpression({ table, index }: IndexOfTable, place: number): void {
  const keys = index.columnIds;
  const all = [...keys, ...(index.includedColumnIds ?? [])];
  const columnId = all[place - 1];
  if (columnId === undefined) {
    throw new SqlError(
      "undefined_column",
      `column number ${place} of relation "${index.name}" does not exist`,
    );
  }
  const column = table.columns.find(({ id }) => id === columnId);
  if (column === undefined || column.hidden) return;
  const kind = place > keys.length ? "included column" : "non-expression column";
  throw new SqlError(
    "feature_not_supported",
    `cannot alter statistics on ${kind} "${column.name}" of index "${index.name}"`,
  );
}
