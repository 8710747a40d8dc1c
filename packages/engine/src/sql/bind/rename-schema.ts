import { SqlError, notSupported } from "#base/errors.ts";
import { virtualSchemas } from "#catalog/builtin-objects.ts";
import type { RenameStmt } from "#sql/parse/ast.ts";
import type { Environment } from "./environment.ts";
import type { RenameSchemaStatement } from "./statement.ts";

/** ALTER SCHEMA … RENAME TO …. */
export function bindRenameSchema(
  environment: Environment,
  { subname: from = "", newname: name = "" }: RenameStmt,
): RenameSchemaStatement {
  const { snapshot } = environment.catalog;
  const schema = snapshot.findSchema(from);
  if (schema === undefined) {
    throw new SqlError("invalid_schema_name", `schema "${from}" does not exist`);
  }
  if (snapshot.findSchema(name) !== undefined) {
    throw new SqlError("duplicate_schema", `schema "${name}" already exists`);
  }
  refuseReservedName(name);
  if (virtualSchemas.some((one) => one.name === from)) {
    throw notSupported("renaming a system schema");
  }
  return { kind: "renameSchema", schema, name };
}

export function refuseReservedName(name: string): void {
  if (!name.startsWith("pg_")) return;
  throw new SqlError("reserved_name", `unacceptable schema name "${name}"`, {
    detail: 'The prefix "pg_" is reserved for system schemas.',
  });
}
