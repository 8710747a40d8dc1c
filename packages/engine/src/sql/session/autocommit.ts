import { UncheckedKeys } from "#sql/execute/foreign-keys/enforce.ts";
import { JobInTheWay } from "#sql/execute/rewrite/rewrite-by-job.ts";
import type { CommitOutcome } from "#kv/api.ts";
import { isConflict } from "#kv/commit-errors.ts";
import { attemptStart } from "#kv/retry-transaction.ts";
import type { SystemTime } from "#sql/parse/system-time.ts";
import { commitChecked } from "./deferred-checks.ts";
import { markEffects, rewindEffects } from "./lasting-effects.ts";
import { complete } from "./notices.ts";
import type { ResultSink } from "./protocol.ts";
import { mayComeFromSchema } from "./query-execution.ts";
import { waitForTable } from "./schema-jobs/wait-for-table.ts";
import { lockSchema } from "./schema-lock.ts";
import type { SessionState } from "./session-state.ts";
import type { SqlTransaction } from "./sql-transaction.ts";

/** A statement that loses with so many writes locks its tables before it tries again. */
const manyWrites = 1_000;
/** So does a writing one whose attempts have scanned so many rows. Some of them would change during each. */
const manyScannedRows = 10_000;

/**
 * Runs the body in a transaction of its own and commits. A conflict is met with another attempt
 * as long as the client has seen nothing of this one. The body returns its command tag, unless a limit has cut off its rows.
 */
export async function autocommit(
  state: SessionState,
  sink: ResultSink,
  body: (mayInsertBlind: boolean) => Promise<string | undefined>,
  systemTime?: SystemTime,
): Promise<void> {
  let isCommitted = false;
  try {
    await attempt(state, sink, body, systemTime);
    isCommitted = true;
  } finally {
    state.firstAttempt = undefined;
    state.ingestJob?.end(isCommitted);
    state.ingestJob = undefined;
  }
}

async function attempt(
  state: SessionState,
  sink: ResultSink,
  body: (mayInsertBlind: boolean) => Promise<string | undefined>,
  systemTime: SystemTime | undefined,
): Promise<void> {
  const { runtime, retries } = state.engine;
  let attempts = retries.statement();
  let mayInsertBlind = true;
  const effects = markEffects(state);
  let writeCount = 0;
  let scannedRows = 0;
  let hasChangedSchema = false;
  for (let attemptNumber = 1; ; attemptNumber++) {
    let pauseMs: number | undefined;
    let transaction: SqlTransaction | undefined;
    try {
      if (state.trace.current !== undefined) state.trace.current.attempt = attemptNumber;
      // After a lost conflict, the statement locks what it writes.
      transaction = state.begin({}, systemTime, attemptNumber === 1);
      if (attemptNumber > 1) rewindEffects(state, effects);
      transaction.locksTables = writeCount >= manyWrites || scannedRows >= manyScannedRows;
      state.firstAttempt ??= attemptStart(transaction.kv);
      if (hasChangedSchema) await lockSchema(state);
      const tag = await body(mayInsertBlind);
      writeCount = transaction.kv.writeCount;
      // COPY and long results cannot run again. They have not inserted blindly either.
      const outcome = await commitImplicit(state, mayInsertBlind && !sink.hasFlushed);
      if (outcome?.kind !== "keyExists") {
        attempts.succeeded();
        if (tag !== undefined) complete(state, sink, tag);
        return;
      }
      // Run again with reads: they find which key it is, or that it has gone.
      mayInsertBlind = false;
      sink.restart();
      continue;
    } catch (error) {
      // The conflict may have come before the statement was finished.
      writeCount = Math.max(writeCount, state.transaction?.kv.writeCount ?? 0);
      // A commit that lost has left the session without a transaction.
      hasChangedSchema ||= transaction?.catalog.isChanged === true;
      await state.rollback(error);
      if (transaction?.job !== undefined && (await transaction.job.hasSucceeded())) {
        return complete(state, sink, transaction.job.command);
      }
      if (
        error instanceof UncheckedKeys ||
        (!sink.hasFlushed && mayComeFromGuess(error, transaction))
      ) {
        mayInsertBlind = false;
        sink.restart();
        continue;
      }
      if (error instanceof JobInTheWay) {
        // It has sent nothing but notices.
        if (!sink.hasFlushed) sink.restart();
        await waitForTable(state, error.tableId);
        // The wait was no conflict, and may have taken longer than all attempts may.
        attempts = retries.statement();
        continue;
      }
      scannedRows += transaction?.kv.scannedRowCount ?? 0;
      pauseMs = sink.hasFlushed ? undefined : attempts.pauseAfter(error);
      if (pauseMs === undefined) throw error;
    }
    sink.restart();
    await state.slot.releaseWhile("time", runtime.clock.sleep(pauseMs, state.signal));
  }
}

/** Any error but one of the circumstances may tell of a row as it no longer is. */
function mayComeFromGuess(error: unknown, transaction: SqlTransaction | undefined): boolean {
  return transaction?.kv.hasGuessed === true && (isConflict(error) || mayComeFromSchema(error));
}

/** Commits the open transaction if it is not a block. `mayInsertBlind`: the commit may find that a key exists. */
export function commitImplicit(
  state: SessionState,
  mayInsertBlind = false,
): Promise<CommitOutcome> | undefined {
  const { transaction } = state;
  if (transaction === undefined || transaction.isBlock) return undefined;
  return commitChecked(state, mayInsertBlind);
}
