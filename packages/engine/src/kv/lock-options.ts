import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { LockStrength } from "#range/lock-owner.ts";

/** In what strength a transaction locks a whole table. */
export type TableLockStrength = Extract<LockStrength, "table" | "tableShare" | "noKeyUpdate">;

export interface LockOptions {
  readonly strength: LockStrength;
  /** What to do about a key that another transaction holds: wait for it, fail with 55P03, or leave it out. */
  readonly conflict: "wait" | "fail" | "skip";
  /** How long to wait for any one key before 55P03; 0: as long as it takes. */
  readonly timeoutMs: number;
  /**
   * With `keyShare`: it matters only that the keys exist, not what they hold. The answer goes by the newest values, whatever
   * the snapshot, and may leave out their bytes. The commit minds nothing but a removal, so others may go on changing the rest of the row.
   * With another strength the snapshot stays as well, and the commit minds any change since the lock.
   */
  readonly onlyExistence?: boolean;
  /** Where the transaction has one snapshot, and its earlier reads keep that from moving: it stays, instead of 40001. */
  readonly mayStay?: boolean;
  /** With `wait`: others may lock the keys in the order in which they are given, and not in key order. */
  readonly isOrdered?: boolean;
  /** The answer is to have a `mark`, if it can. If it is stale or fails, the locks do not stay. */
  readonly wantsMark?: boolean | undefined;
  /**
   * With `wait`: the mark of the last request, whose keys the holder of these may want next. If they are not free in a moment, it
   * gives back both, waits for the one in its way without keeping it, and answers with `hasGivenWay`.
   */
  readonly givesBack?: number | undefined;
  /** The keys do not count as read. */
  readonly isUnread?: boolean;
  /**
   * For one key: its value may come from a commit that is still in its round of consensus, and this transaction then commits only
   * if that one does. The caller makes nothing of the value but the key's next one, unless it has called `settle`. Whether there
   * is a value does not depend on that commit.
   */
  readonly takesPending?: boolean;
  /**
   * With `skip`: keys that were written after the snapshot are skipped too, as they would have been a moment earlier. Under
   * `repeatableRead` they are 40001 all the same, as in PostgreSQL.
   */
  readonly skipsChanged?: boolean;
  /**
   * The keys are waited for and read, and then released again, for a transaction with too many locks. If another one changes them
   * before this one commits, that is 40001.
   */
  readonly isPassing?: boolean;
  /** With `isPassing`: the transaction has locked the table of the keys, so it only waits for those who were there before. */
  readonly isUnderTableLock?: boolean;
  /** The caller has found the keys at the snapshot, if only in an index, and does not look at the values of the answer. */
  readonly isWithoutValues?: boolean;
  /** The client has asked for the lock, and may count on it for other keys. The commit gets 40001 if the lock is lost. */
  readonly mustLast?: boolean;
  /** As in ReadOptions. */
  readonly mayWithhold?: boolean;
}

export interface TableLockOptions extends Pick<LockOptions, "timeoutMs" | "mayStay" | "mustLast"> {
  /** Default `table`. */
  readonly strength?: TableLockStrength;
}

export interface GraceOptions {
  /** The wait ends after so long, without an error; 0: only by itself. */
  readonly timeoutMs: number;
  /** The transaction is about to commit a change of this span. The promises about it run out first, while all writers still go on. */
  readonly changedSpan?: Span;
  /** That change fails all who go by the tables as they are now, also those who check foreign keys to them. */
  readonly failsAll?: boolean;
}

export interface LookOptions extends Pick<LockOptions, "strength" | "skipsChanged"> {
  readonly count: number;
}

export interface LockedKeys {
  /** In the order of the keys, as the transaction sees them from now on; undefined for missing keys. */
  readonly values: readonly (Uint8Array | undefined)[];
  /** Positions of the keys that were skipped. */
  readonly skipped: ReadonlySet<number>;
  /**
   * Under `readCommitted`: a key was written after the statement's snapshot, so what the statement has read
   * is out of date. Undo the statement, call `beginStatement`, and run it again; the locks stay, and a key does
   * not make it stale again unless its lock is lost.
   */
  readonly isStale: boolean;
  /** For `givesBack`. */
  readonly mark?: number;
  /** It has no values then. Both requests are to be made again. */
  readonly hasGivenWay?: boolean;
}

export interface NewestValue {
  readonly value: Uint8Array | undefined;
  /** A time at which the key had it. */
  readonly timestamp: Timestamp;
}

export { reclaimMs } from "#range/range-requests.ts";

/** `reclaimed`: it holds the lock, but the leaseholder may have lost others, and waits for those who hold them. */
export type LockStanding = "held" | "reclaimed" | "lost";

/** Keeps a commit within the time for which something that it counts on is certain, such as an advisory lock. */
export interface CommitFence {
  /** From now on, at least. It may be negative. */
  readonly leftMs: number;
  /** Afterwards a second is left. Throws if the commit must not take place, or when the signal is aborted; undefined: there is nothing to wait for. */
  extend(signal: AbortSignal | undefined): Promise<void> | undefined;
}
