import { advisoryLockKey, type AdvisoryLockId } from "#base/keys.ts";
import { keyString } from "#base/bytes.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import { onAbort, QuickSignal } from "#base/quick-signal.ts";
import type { BeginOptions, KvClient, KvTransaction, LockStrength } from "#kv/api.ts";
import type { CommitFence } from "#kv/lock-options.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";
import type { LockView } from "#sql/execute/lock-view.ts";
import { closesDeadlock } from "./deadlock.ts";
import { LockWatch } from "./lock-watch.ts";

/** How often a session that waits looks whether those it waits for wait for it. */
const lookMs = 1_000;
const releasesPerSlice = 1_000;

export type AdvisoryMode = "shared" | "exclusive";

/** Until when a lock is held: `transaction` ends with the transaction, or with ROLLBACK TO a savepoint before it. */
export type AdvisoryScope = "session" | "transaction";

export interface AdvisoryRequest {
  readonly id: AdvisoryLockId;
  readonly mode: AdvisoryMode;
  readonly scope: AdvisoryScope;
  /** 0: as long as it takes; undefined: not at all. */
  readonly waitMsMax: number | undefined;
}

interface AdvisoryLock {
  readonly key: Uint8Array;
  readonly transaction: KvTransaction;
  strength: LockStrength;
  /** How often it was taken, by scope and mode. */
  readonly counts: Record<AdvisoryScope, Record<AdvisoryMode, number>>;
}

interface SessionStep {
  readonly name: string;
  readonly mode: AdvisoryMode;
  readonly isRelease: boolean;
}

export interface AdvisoryLocksOptions {
  readonly kv: Pick<KvClient, "begin">;
  readonly clock: Clock;
  readonly processId: number;
  /** Absent: the cluster's first. */
  readonly databaseId?: number | undefined;
  readonly locks: LockView;
  /** Of the present statement. */
  readonly signal: () => AbortSignal;
  /** Throws unless a session with so many locks may have another. */
  readonly requireRoom: (count: number) => void;
  /** Ends the session, since others may have got its locks. */
  readonly onLoss: (reason: SqlError) => void;
}

/**
 * The advisory locks of one session. Each is a row lock on a key that no table has, in a transaction of its own which
 * writes nothing, so that it can outlast those of the session, or end before them.
 *
 * - A session never waits for itself: what it holds already only counts up.
 * - Unlike that of a row, no commit would find out that it was lost with its leaseholder. `LockWatch` does.
 */
export class AdvisoryLocks {
  readonly #options: AdvisoryLocksOptions;
  readonly #held = new Map<string, AdvisoryLock>();
  readonly #watch: LockWatch;
  /** What the present transaction has taken, in order. */
  readonly #taken: { readonly name: string; readonly mode: AdvisoryMode }[] = [];
  /** What the present statement has done to the session's own locks, in order. */
  readonly #done: SessionStep[] = [];
  /** What an earlier attempt of it has released. That cannot be taken back, so this one is only told that it has. */
  readonly #released: SessionStep[] = [];
  /** Ends the present wait. */
  #waitSignal: AbortSignal | undefined;

  constructor(options: AdvisoryLocksOptions) {
    this.#options = options;
    this.#watch = new LockWatch({
      clock: options.clock,
      locks: this.#held,
      onLoss: options.onLoss,
    });
  }

  /** Returns false if another session has it and the request does not wait. 55P03 after the longest wait. */
  async take({ id, mode, scope, waitMsMax }: AdvisoryRequest): Promise<boolean> {
    const key = this.#keyOf(id);
    const name = keyString(key);
    const strength = mode === "shared" ? "share" : "update";
    let held = this.#held.get(name);
    if (held === undefined) this.#options.requireRoom(this.#held.size);
    if (held === undefined || (strength === "update" && held.strength !== "update")) {
      const transaction = held?.transaction ?? this.#begin();
      const askedAtMs = this.#options.clock.monotonicMs();
      try {
        await this.#lock(transaction, key, strength, waitMsMax);
      } catch (error) {
        if (held === undefined) transaction.rollback();
        const isTaken = isSqlError(error) && error.condition === "lock_not_available";
        if (isTaken && waitMsMax === undefined) return false;
        throw error;
      }
      if (this.#held.size === 0) this.#watch.start(askedAtMs);
      held ??= {
        key,
        transaction,
        strength,
        counts: {
          session: { shared: 0, exclusive: 0 },
          transaction: { shared: 0, exclusive: 0 },
        },
      };
      held.strength = strength;
      this.#held.set(name, held);
    }
    held.counts[scope][mode]++;
    if (scope === "transaction") this.#taken.push({ name, mode });
    else this.#done.push({ name, mode, isRelease: false });
    try {
      await this.#watch.extend(this.#options.signal());
    } catch (error) {
      // A client that gets an error will not release the lock. That of a transaction ends with its rollback.
      if (scope === "session") this.rewind(this.mark() - 1);
      throw error;
    }
    return true;
  }

  /** Takes back one `take` of the session's. Returns false if there was none. */
  release(id: AdvisoryLockId, mode: AdvisoryMode): boolean {
    const name = keyString(this.#keyOf(id));
    const step = { name, mode, isRelease: true };
    if (!this.#undo(step)) return false;
    this.#done.push(step);
    return true;
  }

  /** Nothing before this is run again. */
  beginStatement(): void {
    if (this.#done.length + this.#released.length > 0)
      this.#done.length = this.#released.length = 0;
  }

  mark(): number {
    return this.#done.length;
  }

  /** What came after the mark is run again. */
  rewind(mark: number): void {
    for (const step of this.#done.splice(mark).reverse()) {
      if (step.isRelease) this.#released.push(step);
      else this.#undo(step);
    }
  }

  #undo({ name, mode }: SessionStep): boolean {
    const at = this.#released.findLastIndex((one) => one.name === name && one.mode === mode);
    if (at >= 0) this.#released.splice(at, 1);
    return at >= 0 || this.#countDown(name, "session", mode);
  }

  /** All that do not end with the transaction. Others run in between, but no cancel stops it half way. */
  async releaseAll(): Promise<void> {
    let count = 0;
    for (const [name, held] of this.#held) {
      if (++count % releasesPerSlice === 0) await this.#options.clock.yield();
      held.counts.session.shared = held.counts.session.exclusive = 0;
      if (this.#held.get(name) === held) this.#dropUnused(name, held);
    }
  }

  close(): void {
    void this.releaseAll();
    this.#watch.stop();
  }

  /** For a commit, which may count on the locks. Undefined if there are none. */
  get fence(): CommitFence | undefined {
    return this.#held.size === 0 ? undefined : this.#watch;
  }

  #keyOf(id: AdvisoryLockId): Uint8Array {
    return advisoryLockKey({ ...id, databaseId: this.#options.databaseId });
  }

  savepoint(): number {
    return this.#taken.length;
  }

  rollbackTo(savepoint: number): void {
    for (const { name, mode } of this.#taken.splice(savepoint)) {
      this.#countDown(name, "transaction", mode);
    }
  }

  endTransaction(): void {
    if (this.#taken.length > 0) this.rollbackTo(0);
  }

  #begin(): KvTransaction {
    const { kv, processId, signal } = this.#options;
    return kv.begin(new LockOptions(processId, () => this.#waitSignal ?? signal()));
  }

  async #lock(
    transaction: KvTransaction,
    key: Uint8Array,
    strength: LockStrength,
    waitMsMax: number | undefined,
  ): Promise<void> {
    const conflict = waitMsMax === undefined ? "fail" : "wait";
    const statement = this.#options.signal();
    statement.throwIfAborted();
    const wait = new QuickSignal();
    const stopFollowing = onAbort(statement, () => {
      wait.abort(statement.reason);
    });
    this.#waitSignal = wait;
    const stopWatching = conflict === "wait" ? this.#watchForDeadlock(wait) : undefined;
    try {
      await transaction.lock([key], { strength, conflict, timeoutMs: waitMsMax ?? 0 });
    } finally {
      stopWatching?.();
      stopFollowing();
      this.#waitSignal = undefined;
    }
  }

  /** Ends the wait with 40P01 when it can have no other end. */
  #watchForDeadlock(wait: QuickSignal): Cancel {
    const { clock, locks, processId } = this.#options;
    const look = async (): Promise<void> => {
      const waits = await locks.readWaits().catch(() => []);
      if (this.#waitSignal !== wait) return;
      if (closesDeadlock(waits, processId)) {
        wait.abort(new SqlError("deadlock_detected", "deadlock detected"));
      } else cancel = clock.after(lookMs, () => void look());
    };
    let cancel = clock.after(lookMs, () => void look());
    return () => cancel();
  }

  #countDown(name: string, scope: AdvisoryScope, mode: AdvisoryMode): boolean {
    const held = this.#held.get(name);
    if (held === undefined || held.counts[scope][mode] === 0) return false;
    held.counts[scope][mode]--;
    this.#dropUnused(name, held);
    return true;
  }

  #dropUnused(name: string, { counts, transaction }: AdvisoryLock): void {
    const isUsed = Object.values(counts).some(({ shared, exclusive }) => shared + exclusive > 0);
    if (isUsed) return;
    this.#held.delete(name);
    transaction.rollback();
  }
}

/** A class because of its getter, see KvOptions. */
class LockOptions implements BeginOptions {
  readonly isolation = "readCommitted";
  readonly label = "advisory lock";
  readonly processId: number;
  readonly #signal: () => AbortSignal;

  constructor(processId: number, signal: () => AbortSignal) {
    this.processId = processId;
    this.#signal = signal;
  }

  get signal(): AbortSignal {
    return this.#signal();
  }
}
