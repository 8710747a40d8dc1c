import { SqlError } from "#base/errors.ts";
import type { KvTransaction } from "#kv/api.ts";
import { isConflict } from "#kv/commit-errors.ts";

/**
 * Under READ COMMITTED a row that the statement has locked was changed after its snapshot. Nothing was
 * returned or written: it can be run again with a new snapshot, and the locks stay. Where it cannot, this is
 * the error for the client.
 */
export class StaleRows extends SqlError {
  constructor() {
    super("serialization_failure", "could not serialize access due to concurrent update");
  }
}

/** Whether the session will run the statement again after this error, in the same transaction and with its locks. */
export function startsAgainAfter(
  error: unknown,
  run: { readonly mayStartAgain: boolean; readonly transaction: Pick<KvTransaction, "isFinished"> },
): boolean {
  return run.mayStartAgain && isConflict(error) && !run.transaction.isFinished;
}
