import type { ReindexStatement } from "#sql/bind/reindex.ts";
import { autocommit, commitImplicit } from "./autocommit.ts";
import type { Invocation } from "./invocation.ts";
import { requireNoBlock, runSchemaStatement } from "./run-schema-statement.ts";
import type { SessionState } from "./session-state.ts";
import { SilentSink } from "./temporary/silent-sink.ts";

/** Each table of a schema or database has a transaction of its own, and a job if it is large. */
export async function runReindex(
  state: SessionState,
  statement: ReindexStatement,
  invocation: Invocation,
): Promise<string> {
  const { scope, tables } = statement;
  if (scope !== undefined) requireNoBlock(state, `REINDEX ${scope}`, invocation.isAlone);
  if (tables.length < 2 || !invocation.isAlone) {
    await runSchemaStatement(state, statement, invocation);
    return "REINDEX";
  }
  await commitImplicit(state);
  for (const { id, secondaryIndexes } of tables) {
    if (secondaryIndexes.length === 0) continue;
    await autocommit(state, new SilentSink(), async () => {
      await state.beginStatement();
      const table = (await state.requireTransaction().catalog.reload()).findTableById(id);
      await runSchemaStatement(state, { ...statement, tables: table ? [table] : [] }, invocation);
      return "REINDEX";
    });
  }
  return "REINDEX";
}
