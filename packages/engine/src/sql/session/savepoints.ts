import { stepLength } from "#base/steps.ts";
import type { SessionState } from "./session-state.ts";
import type { Savepoint } from "./sql-transaction.ts";

/** Marks all that a rollback takes back in the session's transaction. */
export function takeSavepoint(state: SessionState, name: string): Savepoint {
  const transaction = state.requireTransaction();
  return {
    name,
    kv: transaction.kv.savepoint(),
    catalog: transaction.catalog.savepoint(),
    settings: state.settings.mark(),
    isReadOnly: transaction.isReadOnly,
    portals: state.portals.values(),
    stagedRows: transaction.stagedRows,
    deferredKeys: transaction.deferredKeys.mark(),
    advisoryLocks: state.advisoryLocks.savepoint(),
    notifications: transaction.notifications?.mark() ?? 0,
    unlocked: transaction.unlocked?.savepoint() ?? 0,
  };
}

/** Others get their turn while many writes are dropped. A cancel does not end that, since half a rollback is no state to stay in. */
export async function rollBackTo(state: SessionState, savepoint: Savepoint): Promise<void> {
  const transaction = state.requireTransaction();
  while (!transaction.kv.rollbackTo(savepoint.kv, stepLength))
    await state.engine.runtime.clock.yield();
  transaction.catalog.rollbackTo(savepoint.catalog);
  state.sequences.afterRollback({ transaction: transaction.kv, catalog: transaction.catalog });
  state.settings.rollbackTo(savepoint.settings);
  transaction.isReadOnly = savepoint.isReadOnly;
  transaction.stagedRows = savepoint.stagedRows;
  transaction.deferredKeys.rollbackTo(savepoint.deferredKeys);
  state.advisoryLocks.rollbackTo(savepoint.advisoryLocks);
  transaction.notifications?.rollbackTo(savepoint.notifications);
  transaction.unlocked?.rollbackTo(savepoint.unlocked);
}
