import { SqlError } from "#base/errors.ts";
import { schemaRecordsSpan } from "#catalog/record.ts";
import { hasOpenParts } from "#catalog/successor.ts";
import { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import type { SessionState } from "#sql/session/session-state.ts";

const askMs = 250;

/**
 * Waits until no job builds an index of the table or checks a constraint of it. The statement holds nothing meanwhile. In
 * PostgreSQL it would wait for the table's lock, so lock_timeout ends the wait.
 */
export async function waitForTable(state: SessionState, tableId: number): Promise<void> {
  const { clock } = state.engine.runtime;
  const { lockMs } = state.settings.timeouts;
  const endMs = lockMs > 0 ? clock.monotonicMs() + lockMs : Infinity;
  do {
    const leftMs = endMs - clock.monotonicMs();
    if (leftMs <= 0)
      throw new SqlError("lock_not_available", "canceling statement due to lock timeout");
    await state.slot.releaseWhile("lock", clock.sleep(Math.min(askMs, leftMs), state.signal));
  } while (await isInTheWay(state, tableId));
}

async function isInTheWay(
  { engine, databaseId, signal }: SessionState,
  tableId: number,
): Promise<boolean> {
  const { runtime, kv, catalogStore } = engine;
  const { result } = await retryTransaction(
    runtime,
    kv,
    (transaction) =>
      new TransactionCatalog(catalogStore.ofDatabase(databaseId), transaction, kv).reload(),
    { signal, untracked: schemaRecordsSpan },
  );
  const table = result.findTableById(tableId);
  return table !== undefined && table.successor === undefined && hasOpenParts(table);
}
