import { SqlError, isSqlError } from "#base/errors.ts";
import { tablePrefix } from "#base/keys.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { StaleCatalog } from "#catalog/transaction-catalog.ts";
import type { CommitOutcome } from "#kv/api.ts";
import type { SetConstraintsStatement, Statement } from "#sql/bind/statement.ts";
import { drop } from "#sql/execute/dependencies/drop-objects.ts";
import { hasOtherParents, underCatalog } from "#sql/execute/foreign-keys/deferred-keys.ts";
import { requireDistinct } from "#sql/execute/foreign-keys/distinct-keys.ts";
import { enforceDueKeys } from "#sql/execute/foreign-keys/enforce.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import type { KeyEvent, UniqueEvent } from "#sql/execute/foreign-keys/key-changes.ts";
import { StaleRows } from "#sql/execute/stale-rows.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { warn } from "./notices.ts";
import type { ResultSink } from "./protocol.ts";
import { newRun } from "./run-query.ts";
import type { SessionState } from "./session-state.ts";
import { requireVersionForTexts } from "./schema-version-needs.ts";
import { lockUnlocked } from "./unlocked-tables.ts";

/** Checks that have waited for a change of their parent's table are made again, so often at most. */
const attemptsMax = 16;

/**
 * Commits the open transaction, after the checks of foreign keys that it has put off, and then sends its notifications.
 * It is over in any case.
 */
export function commitChecked(state: SessionState, mayInsertBlind = false): Promise<CommitOutcome> {
  const { transaction, temporaries } = state;
  const isPlain =
    transaction?.deferredKeys.isEmpty === true &&
    transaction.notifications === undefined &&
    !transaction.catalog.isChanged &&
    !temporaries.isUsed;
  return isPlain ? state.commit() : finishAndCommit(state, mayInsertBlind);
}

async function finishAndCommit(
  state: SessionState,
  mayInsertBlind: boolean,
): Promise<CommitOutcome> {
  if (state.transaction?.deferredKeys.isEmpty === false) {
    try {
      await runDue(state, { isCommit: true, mayInsertBlind });
    } catch (error) {
      await state.rollback();
      throw error;
    }
  }
  if (state.temporaries.isUsed) await emptyTemporaries(state);
  const changesSchema = state.transaction?.catalog.isChanged === true;
  if (changesSchema) await finishSchemaChange(state);
  if (state.temporaries.isUsed && state.transaction !== undefined) {
    state.temporaries.keepPrivate(state.transaction);
  }
  const notifications = state.transaction?.notifications;
  const committing = state.commit();
  if (changesSchema) state.engine.schemaCommits.add(committing);
  if (notifications === undefined) return committing;
  return state.notifications.afterCommit(committing, notifications);
}

async function finishSchemaChange(state: SessionState): Promise<void> {
  const { catalog, staged, unlocked, job } = state.requireTransaction();
  try {
    requireVersionForTexts(catalog.snapshot, state.engine.knobs);
    if (unlocked?.isEmpty === false) {
      await state.beginStatement();
      await lockUnlocked(newRun(state, []), "commit");
    }
    await staged?.publish();
    const options = {
      timeoutMs: state.settings.timeouts.lockMs,
      signal: state.signal,
      earlierCommit: () => state.engine.schemaCommits.answered(),
    };
    await state.slot.releaseWhile("lock", catalog.publish(options));
    await job?.succeed();
  } catch (error) {
    await state.rollback(error);
    throw error;
  }
}

async function emptyTemporaries(state: SessionState): Promise<void> {
  if (state.transaction === undefined) return;
  const { isReadOnly, kv, catalog } = state.transaction;
  // One that is read-only may write to temporary tables, and may have made some before it became so.
  if (isReadOnly && kv.writeCount === 0 && !catalog.isChanged) return;
  const run = newRun(state, []);
  try {
    await state.temporaries.beforeCommit(run, async (tables) => {
      await run.catalog.reload();
      await drop(
        { kind: "dropTable", tables, cascade: true, notices: [] },
        {
          run,
          rewriteRowsMax: state.engine.knobs.schemaChangeRowsMax,
          stage: undefined,
          jobs: undefined,
          spread: () => Promise.resolve(),
          notice: () => undefined,
        },
      );
    });
  } catch (error) {
    await state.rollback();
    throw error;
  } finally {
    run.memory.close();
  }
}

/** SET CONSTRAINTS. What is no longer put off is checked at once. */
export async function runSetConstraints(
  state: SessionState,
  { constraints, deferred }: SetConstraintsStatement,
  sink: ResultSink,
): Promise<string> {
  const { transaction } = state;
  if (transaction?.isInBlock !== true) {
    warn(
      state,
      sink,
      "no_active_sql_transaction",
      "SET CONSTRAINTS can only be used in transaction blocks",
    );
  }
  transaction?.deferredKeys.set(constraints, deferred);
  await runDue(state, { isCommit: false, mayInsertBlind: false });
  return "SET CONSTRAINTS";
}

async function runDue(
  state: SessionState,
  { isCommit, mayInsertBlind }: { readonly isCommit: boolean; readonly mayInsertBlind: boolean },
): Promise<void> {
  const events = state.transaction?.deferredKeys.takeDue(isCommit) ?? [];
  if (events.length === 0) return;
  for (let attempt = 1; ; attempt++) {
    try {
      return await enforceDue(state, events, mayInsertBlind);
    } catch (error) {
      if (!(error instanceof StaleRows) || attempt === attemptsMax) throw error;
    }
  }
}

async function enforceDue(
  state: SessionState,
  events: readonly KeyEvent[],
  mayInsertBlind: boolean,
): Promise<void> {
  await state.beginStatement();
  const run = newRun(state, [], { mayInsertBlind });
  try {
    await requireCatalog(run, events);
    const { isChanged, snapshot } = run.catalog;
    const due =
      isChanged || hasOtherParents(events, snapshot)
        ? await inSteps(underCatalog(events, snapshot, run.context), run.pacer)
        : events;
    await enforceDueKeys(run, due);
  } finally {
    run.memory.close();
  }
}

/** Another catalog does no harm: the tables whose rows were written are watched since then. */
async function requireCatalog(run: StatementRun, [first]: readonly KeyEvent[]): Promise<void> {
  const table = first?.kind === "unique" ? first.table : first?.reference.parent;
  try {
    await run.verifyCatalog(table && tablePrefix(table.id));
  } catch (error) {
    if (!(error instanceof StaleCatalog)) throw error;
    await run.catalog.reload();
  }
}

/**
 * 55006 for a change of a table whose rows still wait for a check. Unique keys are checked now: as in PostgreSQL, only
 * those that repeat have to wait for the end of the transaction.
 */
export async function requireChecked(state: SessionState, statement: Statement): Promise<void> {
  const { transaction } = state;
  if (transaction === undefined || transaction.deferredKeys.isEmpty) return;
  const [command, tables] = changedTables(statement);
  for (const { id, name } of tables) {
    if (!transaction.deferredKeys.concerns(id)) continue;
    const areDistinct = await areDistinctNow(state, transaction.deferredKeys.takeUnique(id));
    if (areDistinct && !transaction.deferredKeys.concerns(id)) continue;
    throw new SqlError(
      "object_in_use",
      `cannot ${command} "${name}" because it has pending trigger events`,
    );
  }
}

async function areDistinctNow(
  state: SessionState,
  events: readonly UniqueEvent[],
): Promise<boolean> {
  const run = newRun(state, []);
  try {
    await requireDistinct(run, events);
    return true;
  } catch (error) {
    if (isSqlError(error) && error.condition === "unique_violation") return false;
    throw error;
  } finally {
    run.memory.close();
  }
}

function changedTables(statement: Statement): readonly [string, readonly TableDescriptor[]] {
  switch (statement.kind) {
    case "alterTable":
      return ["ALTER TABLE", statement.table === undefined ? [] : [statement.table]];
    case "createIndex":
      return ["CREATE INDEX", [statement.table]];
    case "dropTable":
      return ["DROP TABLE", statement.tables];
    case "reindex":
      return ["REINDEX", statement.tables];
    case "truncate":
      return ["TRUNCATE", statement.tables];
    default:
      return ["", []];
  }
}
