import { isSqlError, SqlError } from "#base/errors.ts";
import { QuickSignal, unlessAborted } from "#base/quick-signal.ts";
import type { KvTransaction, LockStrength } from "#kv/api.ts";
import { reclaimMs, type CommitFence, type LockStanding } from "#kv/lock-options.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";

const confirmMs = 1_000;
/** Others get a lost lock `reclaimMs` after its last confirmation at the earliest. This leaves a commit a second to arrive. */
const freshMs = reclaimMs - 1_000;
/** After a longer pause, the whole time for reclaims may have passed. */
const unnoticedMsMin = 2_000;
/** To take a silent node's locks and then change the leaseholder takes longer than this, and so do two such changes. */
const unconfirmedMsMax = 7_000;
/** After a pause of this process, or a long wait for a grant, the leaseholder may still have the locks, and is given this time to say so. */
const answerMsMin = 4_000;
const requestsAtOnce = 64;

export interface WatchedLock {
  readonly key: Uint8Array;
  readonly transaction: KvTransaction;
  readonly strength: LockStrength;
}

export interface LockWatchOptions {
  readonly clock: Clock;
  /** What the session holds now. */
  readonly locks: ReadonlyMap<string, WatchedLock>;
  readonly onLoss: (reason: SqlError) => void;
}

/**
 * Keeps the advisory locks of a session alive through the death of their leaseholder, or finds out that they are lost; see decision 31.
 * Invariant: for `leftMs`, no other session gets a lock that conflicts with one of them.
 */
export class LockWatch implements CommitFence {
  readonly #options: LockWatchOptions;
  /** When the last confirmation was asked for. */
  #confirmedAtMs = 0;
  /** At that time the leaseholder was waiting for reclaims. */
  #isUnsure = false;
  #stopTimer: Cancel | undefined;
  #confirming: Promise<void> | undefined;
  #loss: SqlError | undefined;

  constructor(options: LockWatchOptions) {
    this.#options = options;
  }

  /** The session has got its only lock. The grant may have been on its way since it asked. */
  start(askedAtMs: number): void {
    this.#confirmedAtMs = askedAtMs;
    this.#stopTimer ??= this.#options.clock.every(confirmMs, () => void this.#confirm());
  }

  stop(): void {
    this.#stopTimer?.();
    this.#stopTimer = undefined;
  }

  get leftMs(): number {
    return this.#loss === undefined ? reclaimMs - this.#ageMs : 0;
  }

  /** 57P02 if the locks are lost. */
  extend(signal: AbortSignal | undefined): Promise<void> | undefined {
    if (this.#loss !== undefined) throw this.#loss;
    if (this.#options.locks.size === 0 || this.#ageMs < freshMs) return undefined;
    return unlessAborted(this.#confirm(), signal).then(() => this.extend(signal));
  }

  get #ageMs(): number {
    return this.#options.clock.monotonicMs() - this.#confirmedAtMs;
  }

  #confirm(): Promise<void> {
    // Not at each release, since a session may take thousands of locks in a second.
    if (this.#options.locks.size === 0) this.stop();
    return (this.#confirming ??= this.#confirmInTime().finally(() => {
      this.#confirming = undefined;
    }));
  }

  async #confirmInTime(): Promise<void> {
    const { clock, locks, onLoss } = this.#options;
    const askedAtMs = clock.monotonicMs();
    const late = new QuickSignal();
    const leftMs = Math.max(answerMsMin, unconfirmedMsMax - this.#ageMs);
    const cancel = clock.after(leftMs, () => late.abort(lost()));
    try {
      const heldAtMs = await this.#confirmAll(late);
      this.#confirmedAtMs = Math.max(this.#confirmedAtMs, heldAtMs);
    } catch (error) {
      if (!isSqlError(error)) throw error;
      // Those that it asked about are released, and any that it has now were granted since.
      if (locks.size === 0 || this.#confirmedAtMs >= askedAtMs) return;
      this.stop();
      onLoss((this.#loss = lost()));
    } finally {
      cancel();
    }
  }

  /** All lie in one range, so the oldest stands for the others unless that range may have lost some. Returns when they were all held. */
  async #confirmAll(signal: AbortSignal): Promise<number> {
    const { clock, locks } = this.#options;
    let askedAtMs = clock.monotonicMs();
    const [oldest] = locks;
    if (oldest === undefined) return askedAtMs;
    let standing = await this.#confirmOne(oldest, signal);
    if (standing !== "held" || this.#isUnsure || this.#ageMs > unnoticedMsMin) {
      const others = [...locks].filter(([name]) => name !== oldest[0]);
      for (let at = 0; at < others.length; at += requestsAtOnce) {
        const some = others.slice(at, at + requestsAtOnce);
        await Promise.all(some.map((each) => this.#confirmOne(each, signal)));
      }
      // Otherwise a session with very many locks would never be fresh.
      if (others.length > requestsAtOnce) {
        askedAtMs = clock.monotonicMs();
        standing = await this.#confirmOne(oldest, signal);
      }
    }
    this.#isUnsure = standing !== "held";
    return askedAtMs;
  }

  /** Undefined: the session has released it. */
  async #confirmOne(
    [name, lock]: readonly [string, WatchedLock],
    signal: AbortSignal,
  ): Promise<LockStanding | undefined> {
    const isWanted = (): boolean => this.#options.locks.get(name) === lock;
    if (!isWanted()) return undefined;
    const standing = await lock.transaction.confirmLock(lock.key, lock.strength, signal);
    if (!isWanted()) return undefined;
    const isTooLate = standing === "reclaimed" && this.#ageMs > unconfirmedMsMax;
    if (standing === "lost" || isTooLate) throw lost();
    return standing;
  }
}

function lost(): SqlError {
  return new SqlError(
    "crash_shutdown",
    "terminating connection because its advisory locks are lost",
    {
      detail:
        "The node that keeps them could not be reached in time, so another session may have got them.",
      hint: "Connect again, and take the locks anew.",
    },
  );
}
