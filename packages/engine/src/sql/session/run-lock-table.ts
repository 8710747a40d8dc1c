import { isSqlError, SqlError } from "#base/errors.ts";
import type { LockTableStatement } from "#sql/bind/statement.ts";
import { StaleRows } from "#sql/execute/stale-rows.ts";
import type { Invocation } from "./invocation.ts";
import { newRun } from "./run-query.ts";
import type { SessionState } from "./session-state.ts";
import { allowUnlockedTables } from "./unlocked-tables.ts";

/** Tries, each with a new snapshot. */
const attemptsMax = 10;

/**
 * Keeps others from writing to the tables, and from locking their rows, until the transaction ends. As in PostgreSQL, a
 * transaction that begins with its locks sees all that was committed before it got them; a later lock never fails for its snapshot.
 */
export async function runLockTable(
  state: SessionState,
  { tables, mayWait, mode: wanted }: LockTableStatement,
  { parameters }: Invocation,
): Promise<string> {
  const transaction = state.requireTransaction();
  // Nodes of before know no shared lock.
  const mode = wanted === "share" && state.engine.knobs.clusterVersion < 3 ? "exclusive" : wanted;
  const { kv } = transaction;
  const isAtStart = transaction.hasRun !== "queries" && !transaction.hasWritten;
  // A later schema change is to know that it has no writers to catch up with.
  allowUnlockedTables(state);
  const run = newRun(state, parameters);
  transaction.isHolding = true;
  if (isAtStart) transaction.hasRun = "locks";
  try {
    for (const table of tables) {
      for (let attempt = 1; ; attempt++) {
        try {
          await run.lockTable(table, { mayWait, mode, mayStay: !isAtStart, mustLast: true });
          break;
        } catch (error) {
          const isConflict = isSqlError(error) && error.condition === "serialization_failure";
          const isStale = error instanceof StaleRows || (isAtStart && isConflict && !kv.isFinished);
          if (!isStale || attempt === attemptsMax) {
            throw mayWait ? error : withoutWaiting(error, table.name);
          }
          if (isAtStart) kv.forgetReads();
          transaction.beginStatement();
        }
      }
    }
  } finally {
    run.memory.close();
  }
  return "LOCK TABLE";
}

function withoutWaiting(error: unknown, name: string): unknown {
  if (!(error instanceof SqlError) || error.condition !== "lock_not_available") return error;
  return new SqlError("lock_not_available", `could not obtain lock on relation "${name}"`);
}
