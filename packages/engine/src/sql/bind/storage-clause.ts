import { SqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { AlterTableCmd, AlterTableMoveAllStmt } from "#sql/parse/ast.ts";
import type { IdleStatement } from "./statement.ts";

/**
 * Clauses about files on a server's disk. There are none of a table's own here, so that they are checked, and change
 * nothing: dumps and migration tools write them.
 */

/** Throws 42704 for a tablespace that PostgreSQL would not have after its installation. */
export function requireTablespace(name: string | undefined): void {
  if (name === undefined || name === "pg_default" || name === "") return;
  if (name === "pg_global") {
    throw new SqlError(
      "invalid_parameter_value",
      "only shared relations can be placed in pg_global tablespace",
    );
  }
  throw new SqlError("undefined_object", `tablespace "${name}" does not exist`);
}

const movedKinds: Readonly<Record<string, string>> = {
  OBJECT_INDEX: "INDEX",
  OBJECT_MATVIEW: "MATERIALIZED VIEW",
};

/** ALTER … ALL IN TABLESPACE. */
export function bindMoveAll(node: AlterTableMoveAllStmt): IdleStatement {
  requireTablespace(node.orig_tablespacename);
  requireTablespace(node.new_tablespacename);
  const command = `ALTER ${movedKinds[node.objtype ?? ""] ?? "TABLE"}`;
  return { kind: "idle", command, outsideBlocks: "nothing" };
}

/** Whether an action of ALTER TABLE says no more than how the table lies on the disk. */
export function isAboutStorage(
  { name: tableName, primaryIndex, secondaryIndexes }: TableDescriptor,
  { subtype, name = "" }: AlterTableCmd,
): boolean {
  if (subtype === "AT_SetAccessMethod") return name === "heap";
  if (subtype !== "AT_ClusterOn") return tableActions.has(subtype ?? "");
  if ([primaryIndex, ...secondaryIndexes].some((index) => index.name === name)) return true;
  throw new SqlError("undefined_object", `index "${name}" for table "${tableName}" does not exist`);
}

const tableActions: ReadonlySet<string> = new Set([
  "AT_DropCluster",
  "AT_DropOids",
  "AT_ReplicaIdentity",
]);
