import type { TableDescriptor } from "#catalog/descriptor.ts";
import { schemaRecordsSpan } from "#catalog/record.ts";
import type { Statement } from "#sql/bind/statement.ts";
import { referencesOf } from "#sql/execute/foreign-keys/reference.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { UnlockedTables } from "#sql/execute/unlocked/unlocked-tables.ts";
import type { SessionState } from "./session-state.ts";

/**
 * Statements beside which tables may stay unlocked. They read no rows but through passes, and leave what those compute with as it
 * is. Those that run other statements leave it to them.
 */
const harmless: ReadonlySet<Statement["kind"]> = new Set([
  "alterTable",
  "begin",
  "comment",
  "commit",
  "createDomain",
  "createExtension",
  "createIndex",
  "createSchema",
  "createSequence",
  "createTable",
  "createType",
  "createView",
  "deallocate",
  "do",
  "dropIndex",
  "dropView",
  "execute",
  "idle",
  "listen",
  "notify",
  "prepare",
  "releaseSavepoint",
  "reset",
  "rollback",
  "rollbackToSavepoint",
  "savepoint",
  "set",
  "setConstraints",
  "setTransaction",
  "show",
  "showJobs",
  "unlisten",
]);

/** Call it before the first run of a schema change or LOCK TABLE. Releases before cluster version 12 cannot say which rows were written. */
export function allowUnlockedTables(state: SessionState): void {
  const { kv, knobs } = state.engine;
  if (knobs.clusterVersion < 12) return;
  const transaction = state.requireTransaction();
  transaction.unlocked ??= new UnlockedTables({
    kv,
    signal: () => state.signal,
    lockedRowsMax: knobs.schemaChangeJobRows,
    requireStaged: async () => transaction.staged?.requireAllKept(),
    async prepareCommit() {
      if (knobs.clusterVersion >= 14) await kv.withholdPromises(schemaRecordsSpan, state.signal);
    },
  });
}

/** Whether the transaction has to lock the tables that it has left to their writers, before a statement that is no query. */
export function needsLocksFor({ transaction }: SessionState, { kind }: Statement): boolean {
  return transaction?.unlocked?.isEmpty === false && !harmless.has(kind);
}

/** The same before a query of these tables. Foreign keys may lead it to any other. */
export function needsLocksForQuery(
  { transaction }: SessionState,
  tables: readonly TableDescriptor[],
): boolean {
  if (transaction?.unlocked?.isEmpty !== false) return false;
  const { unlocked, catalog } = transaction;
  return tables.some(
    (table) => unlocked.has(table) || referencesOf(catalog.snapshot, table) !== undefined,
  );
}

/** Ends the run. */
export async function lockUnlocked(run: StatementRun, occasion: "use" | "commit"): Promise<void> {
  try {
    await run.progress?.pause(run.pacer);
    await (occasion === "use" ? run.unlocked?.lockAll(run) : run.unlocked?.finish(run));
  } finally {
    run.close();
  }
}
