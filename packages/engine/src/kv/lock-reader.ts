import type { LockOwner, LockRecord, LockStrength } from "#range/lock-owner.ts";

export type { LockOwner, LockRecord } from "#range/lock-owner.ts";

/** A wait of a transaction whose client is on this node. */
export interface LockWait {
  readonly waiter: LockOwner;
  readonly key: Uint8Array;
  /** Undefined while the transaction waits for a commit that has written the key. */
  readonly strength: LockStrength | undefined;
  /** Unix milliseconds. */
  readonly sinceMs: number;
  /** The transactions that hold the key, or wait for it earlier, in a conflicting strength; at most 16. */
  readonly blockers: readonly LockOwner[];
}

/** Row locks for operators: pg_locks, pg_blocking_pids and the list of locks. */
export interface LockReader {
  /**
   * Locks held and waited for in the ranges that this node serves, whoever owns them. Keys with waiting
   * transactions come first; then the order is that of ranges and keys. At most `locksMax`.
   */
  locksHere(
    locksMax: number,
  ): Promise<{ readonly locks: readonly LockRecord[]; readonly total: number }>;
  /** What the transactions of this node's sessions wait for, on any node. */
  waitsHere(): readonly LockWait[];
}
