import type { Timestamp } from "#base/hlc.ts";
import type { Isolation } from "./api.ts";
import type { CommitBasis } from "./commit-plan.ts";
import type { TransactionLocks } from "./transaction-locks.ts";
import type { TransactionSnapshot } from "./transaction-snapshot.ts";

/** What a transaction has seen, and so what its commit may have to check. */
export interface Seen {
  readonly isolation: Isolation;
  readonly snapshot: TransactionSnapshot;
  readonly locks: TransactionLocks | undefined;
}

/** From when on written keys must be unchanged, unless their writes say so themselves. */
export function checkedSince({ isolation, snapshot }: Seen): Timestamp | undefined {
  return isolation === "readCommitted" ? undefined : snapshot.timestamp;
}

/**
 * What must still hold when the transaction commits. Locked keys are checked, because locks may have been lost; but
 * not those for which `isCheckedAsWrite` says so.
 */
export function commitBasis(
  seen: Seen,
  firstWritten: Uint8Array,
  isCheckedAsWrite: (key: Uint8Array) => boolean,
): CommitBasis {
  const { isolation, snapshot, locks } = seen;
  const reads = isolation === "serializable" ? snapshot.readsToCheck(firstWritten) : undefined;
  const { expected, guard } = reads ?? snapshot.watchedToCheck(firstWritten);
  return {
    readTimestamp: checkedSince(seen),
    readSpans: reads?.readSpans ?? [],
    expected:
      locks === undefined ? expected : expected.concat(locks.expectations(isCheckedAsWrite)),
    guard,
  };
}
