import type { Timestamp } from "#base/hlc.ts";
import type { Isolation } from "./api.ts";
import type { CommitBasis } from "./commit-plan.ts";
import { isCheckedForChanges } from "./expectations.ts";
import type { WriteStack } from "./spill/write-stack.ts";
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

/** Whether the transaction's write of a locked key checks all that the lock was for. */
export function isCheckedAsWrite(seen: Seen, buffer: WriteStack, key: Uint8Array): boolean {
  const own = buffer.find(key);
  return own !== undefined && isCheckedForChanges(own, checkedSince(seen));
}

/**
 * What must still hold when the transaction commits. Locked keys are checked, because locks may have been lost; but
 * not those for which `isWritten` says so.
 */
export function commitBasis(
  seen: Seen,
  firstWritten: Uint8Array,
  isWritten: (key: Uint8Array) => boolean,
): CommitBasis {
  const { isolation, snapshot, locks } = seen;
  const reads = isolation === "serializable" ? snapshot.readsToCheck(firstWritten) : undefined;
  const { expected, guard } = reads ?? snapshot.watchedToCheck(firstWritten);
  return {
    readTimestamp: checkedSince(seen),
    readSpans: reads?.readSpans ?? [],
    expected: locks === undefined ? expected : expected.concat(locks.expectations(isWritten)),
    guard,
  };
}
