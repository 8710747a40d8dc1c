import { compareBytes, equalBytes } from "#base/bytes.ts";
import type { LockStrength } from "#range/lock-owner.ts";
import type { LockedKeys, LockOptions } from "./lock-options.ts";
import { firstOf } from "./over-ranges.ts";
import { WouldWait, type LockAttempt, type TransactionLocks } from "./transaction-locks.ts";

/** Among very many competitors, the keys may never be free all at once. */
const attemptsMax = 16;
/** Longer than most commits keep their locks. Whoever wants the other keys waits as long. */
const givingWayMs = 50;

/**
 * Locks keys whose caller has an order of its own, by which it avoids deadlocks. Others go by key order. To suit both, it
 * waits for a key only while it holds none of the others: it takes them without waiting, and gives them back if one is held.
 * In the end it goes by key order.
 */
export async function lockAllAtOnce(
  locks: TransactionLocks,
  keys: readonly Uint8Array[],
  options: LockOptions,
  lock: (options: LockAttempt) => Promise<LockedKeys>,
): Promise<LockedKeys> {
  const mark = locks.savepoint();
  for (let attempt = 0; attempt < attemptsMax; attempt++) {
    try {
      return await lock({ isTentative: true, ...options });
    } catch (error) {
      if (!(error instanceof WouldWait)) throw error;
      locks.rollbackTo(mark);
      await locks.acquire([awaitedKey(keys, error)], options);
    }
  }
  locks.rollbackTo(mark);
  return lock(options);
}

/** See `LockOptions.wantsMark`. */
export async function lockWithMark(
  locks: TransactionLocks,
  lock: () => Promise<LockedKeys>,
): Promise<LockedKeys> {
  const mark = locks.savepoint();
  let locked: LockedKeys | undefined;
  try {
    locked = await lock();
    return { mark, ...locked };
  } finally {
    // The next run of the statement could not give them back.
    if (locked?.isStale !== false) locks.rollbackTo(mark);
  }
}

/** See `LockOptions.givesBack`. */
export async function lockOrGiveWay(
  locks: TransactionLocks,
  keys: readonly Uint8Array[],
  mark: number,
  options: LockOptions,
  lock: (options: LockAttempt) => Promise<LockedKeys>,
): Promise<LockedKeys> {
  if (options.timeoutMs > 0 && options.timeoutMs <= givingWayMs) return lock(options);
  try {
    return await lock({ isTentative: true, tentativeMs: givingWayMs, ...options });
  } catch (error) {
    if (!(error instanceof WouldWait)) throw error;
    locks.rollbackTo(mark);
    await locks.acquire([awaitedKey(keys, error)], options);
    locks.rollbackTo(mark);
    return { values: [], skipped: new Set(), isStale: false, hasGivenWay: true };
  }
}

/** What was met may also be the key of the table, for which any of its rows waits. */
function awaitedKey(keys: readonly Uint8Array[], met: WouldWait): Uint8Array {
  return keys.find((key) => equalBytes(key, met.key)) ?? firstOf(keys);
}

export function areInKeyOrder(keys: readonly Uint8Array[]): boolean {
  return keys.every((key, at) => at === 0 || compareBytes(keys[at - 1] ?? key, key) <= 0);
}

/**
 * Locks the keys at which a commit is blocked. Each attempt may find others, so it keeps to key order by giving back what it has
 * before it waits for an earlier key.
 */
export class CommitLocks {
  readonly #locks: TransactionLocks;
  readonly #mark: number;
  /** In key order. */
  #held: readonly Uint8Array[] = [];
  #removes = false;

  constructor(locks: TransactionLocks) {
    this.#locks = locks;
    this.#mark = locks.savepoint();
  }

  /** The keys must be in order. With `keyShare`, it is that of their table. */
  lock(keys: readonly Uint8Array[], strength: LockStrength): Promise<void> {
    const options = { strength, conflict: "wait", timeoutMs: 0 } as const;
    if (strength === "keyShare") return this.#locks.acquire(keys, options);
    this.#removes ||= strength === "update";
    const all = [...this.#held, ...keys];
    const areBehind = areInKeyOrder(all);
    this.#held = areBehind ? all : all.sort(compareBytes);
    if (areBehind) return this.#locks.acquire(keys, options);
    this.#locks.rollbackTo(this.#mark);
    return this.#locks.acquire(this.#held, {
      ...options,
      strength: this.#removes ? "update" : strength,
    });
  }
}
