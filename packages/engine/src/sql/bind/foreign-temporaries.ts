import { SqlError } from "#base/errors.ts";
import type { Environment } from "./environment.ts";
import type { Statement } from "./statement.ts";

/** What a statement would do, as PostgreSQL words it. The others, as DROP, COMMENT and LOCK, touch no rows. */
const refused: Partial<Record<Statement["kind"], string>> = {
  query: "access",
  explain: "access",
  declareCursor: "access",
  createTableAs: "access",
  copyFrom: "access",
  copyTo: "access",
  truncate: "truncate",
  alterTable: "alter",
  createIndex: "create indexes on",
  reindex: "reindex",
};

/** Whether the schema holds the temporary tables of another session. */
export function isOfOtherSession({ catalog }: Environment, schemaName: string): boolean {
  const { snapshot, temporarySchema = schemaName } = catalog;
  return schemaName !== temporarySchema && snapshot.isTemporary({ schemaName });
}

/** 0A000 for the rows of another session's temporary table. That session takes no locks for them, and counts on being alone there. */
export function refuseForeignTemporaries(environment: Environment, statement: Statement): void {
  const verb = refused[statement.kind];
  if (verb === undefined) return;
  const tables = statement.kind === "reindex" ? statement.tables : environment.tables;
  for (const { schemaName } of tables) {
    if (!isOfOtherSession(environment, schemaName)) continue;
    throw new SqlError(
      "feature_not_supported",
      `cannot ${verb} temporary tables of other sessions`,
    );
  }
}
