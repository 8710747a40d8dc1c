import { compareBytes, equalBytes } from "#base/bytes.ts";
import type { LockStrength } from "#range/lock-owner.ts";
import type { LockedKeys, LockOptions } from "./lock-options.ts";
import { firstOf } from "./over-ranges.ts";
import { WouldWait, type LockAttempt, type TransactionLocks } from "./transaction-locks.ts";

/** Among very many competitors, the keys may never be free all at once. */
const attemptsMax = 16;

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
      // Otherwise it is the key of the table, for which any of its rows waits.
      const awaited = keys.find((key) => equalBytes(key, error.key)) ?? firstOf(keys);
      await locks.acquire([awaited], options);
    }
  }
  locks.rollbackTo(mark);
  return lock(options);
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
