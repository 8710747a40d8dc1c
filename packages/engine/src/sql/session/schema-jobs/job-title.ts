import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { AlterTableAction } from "#sql/bind/alter-table-statement.ts";
import type { Statement } from "#sql/bind/statement.ts";
import { replacesPrimaryKey } from "#sql/execute/rewrite/change-by-job.ts";
import { formatType } from "#sql/types/type.ts";

/** A title is one line in a list. */
const changesNamedMax = 6;

/** What stands before the table's name in the title of the statement's job. Undefined: it does nothing that a job could do. */
export function titleOf(statement: Statement): string | undefined {
  if (statement.kind === "createIndex") {
    const { name, definition } = statement;
    return `CREATE ${definition.unique ? "UNIQUE " : ""}INDEX ${name} ON`;
  }
  if (statement.kind === "reindex") {
    const index = statement.tables[0]?.secondaryIndexes.find(
      ({ oid }) => oid === statement.indexOid,
    );
    return index === undefined ? "REINDEX TABLE" : `REINDEX INDEX ${index.name} OF`;
  }
  if (statement.kind !== "alterTable") return undefined;
  const { table, actions } = statement;
  const [action, ...others] = actions;
  if (action === undefined) return undefined;
  const nameOf = (columnId: number) => columnName(table, actions, columnId);
  if (others.length === 0) {
    const preposition = prepositions[action.kind];
    return preposition && `${changeText(action, nameOf)} ${preposition}`;
  }
  if (table && replacesPrimaryKey(table, actions)) return "DROP PRIMARY KEY, ADD PRIMARY KEY TO";
  const named = actions.slice(0, changesNamedMax).map((one) => changeText(one, nameOf));
  const more = actions.length - named.length;
  return `${named.join(", ")}${more > 0 ? ` AND ${more} MORE` : ""} OF`;
}

/** Of the changes that can be a job by themselves. */
const prepositions: Partial<Record<AlterTableAction["kind"], string>> = {
  addUnique: "TO",
  addCheck: "TO",
  addForeignKey: "TO",
  addPrimaryKey: "TO",
  addColumn: "TO",
  dropColumn: "OF",
  dropConstraint: "OF",
  validateCheck: "OF",
  validateForeignKey: "OF",
  setNotNull: "OF",
  alterType: "OF",
  distributeKey: "OF",
};

function changeText(action: AlterTableAction, nameOf: (columnId: number) => string): string {
  switch (action.kind) {
    case "addUnique":
      return `ADD CONSTRAINT ${action.key.name} UNIQUE`;
    case "addCheck":
      return `ADD CONSTRAINT ${action.check.name} CHECK`;
    case "addForeignKey":
      return `ADD CONSTRAINT ${action.foreignKey.name} FOREIGN KEY`;
    case "validateCheck":
    case "validateForeignKey":
      return `VALIDATE CONSTRAINT ${action.name}`;
    case "dropConstraint":
      return `DROP CONSTRAINT ${action.name}`;
    case "addPrimaryKey":
      return "ADD PRIMARY KEY";
    case "distributeKey":
      return `PRIMARY KEY${action.hashBuckets === undefined ? "" : " USING HASH"}`;
    case "addColumn":
      return `ADD COLUMN ${action.column.name}`;
    case "dropColumn":
      return `DROP COLUMN ${nameOf(action.columnId)}`;
    case "alterType":
      return `ALTER COLUMN ${nameOf(action.columnId)} TYPE ${formatType(action.type.type.oid)}`;
    case "setNotNull":
      return `SET NOT NULL ${nameOf(action.columnId)}`;
    case "dropNotNull":
      return `DROP NOT NULL ${nameOf(action.columnId)}`;
    case "setDefault":
      return `SET DEFAULT ${nameOf(action.columnId)}`;
    case "dropDefault":
      return `DROP DEFAULT ${nameOf(action.columnId)}`;
    case "setOwner":
      return `OWNER TO ${action.owner}`;
    case "addIdentity":
      return `ADD IDENTITY ${nameOf(action.columnId)}`;
    case "setIdentity":
      return `SET IDENTITY ${nameOf(action.columnId)}`;
    case "dropIdentity":
      return `DROP IDENTITY ${nameOf(action.columnId)}`;
    case "dropExpression":
      return `DROP EXPRESSION ${nameOf(action.columnId)}`;
    case "deferForeignKey":
      return `ALTER CONSTRAINT ${action.name}`;
    case "setLogged":
      return action.isLogged ? "SET LOGGED" : "SET UNLOGGED";
    case "checkForeignKeys":
      return `${action.enabled ? "ENABLE" : "DISABLE"} TRIGGER`;
    default:
      return "ALTER";
  }
}

/** New columns get their ids in the order of the actions. */
function columnName(
  table: TableDescriptor | undefined,
  actions: readonly AlterTableAction[],
  columnId: number,
): string {
  const added = actions.flatMap((action) => (action.kind === "addColumn" ? action.column : []));
  const column = table?.columns.find(({ id }) => id === columnId);
  return (column ?? added[columnId - (table?.nextColumnId ?? 0)])?.name ?? "";
}
