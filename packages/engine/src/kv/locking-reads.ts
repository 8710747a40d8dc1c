import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import { isTableLock } from "#range/lock-owner.ts";
import type { Isolation } from "./api.ts";
import type { CommitDependencies } from "./commit-dependencies.ts";
import type { TransactionNode } from "./commit-plan.ts";
import type { Grant } from "./granted-locks.ts";
import type { LockedKeys, LockOptions, LookOptions } from "./lock-options.ts";
import { areInKeyOrder, lockAllAtOnce, lockOrGiveWay, lockWithMark } from "./ordered-locks.ts";
import { byTime, lockSideBySide, runsWorthLocking, type LockedRun } from "./side-by-side-locks.ts";
import type { WriteStack } from "./spill/write-stack.ts";
import {
  WouldWait,
  type LockAttempt,
  type LockedPart,
  type TransactionLocks,
} from "./transaction-locks.ts";
import type { TransactionSnapshot } from "./transaction-snapshot.ts";
import { ValueAllowance } from "./value-allowance.ts";

export interface LockingReadsParts {
  readonly isolation: Isolation;
  readonly node: Pick<TransactionNode, "hlc" | "router">;
  readonly locks: TransactionLocks;
  readonly snapshot: TransactionSnapshot;
  readonly buffer: WriteStack;
  readonly dependencies: CommitDependencies;
}

type Values = readonly (Uint8Array | undefined)[];

/** Stands for the place of a key that is locked and read. */
const done = -1;
const noPlaces: ReadonlySet<number> = new Set();

/**
 * Locks keys for a transaction and reads them. A leaseholder answers with the newest values, so the snapshot must come to show
 * those, and the transaction's own writes lie over them. See KvTransaction.lock.
 */
export class LockingReads {
  readonly #parts: LockingReadsParts;

  constructor(parts: LockingReadsParts) {
    this.#parts = parts;
  }

  get dependencies(): CommitDependencies {
    return this.#parts.dependencies;
  }

  lock(keys: readonly Uint8Array[], options: LockOptions): Promise<LockedKeys> {
    if (options.isPassing === true) return this.#lockInPassing(keys, options);
    const { locks } = this.#parts;
    const held = this.#lockKnownAgain(keys, options);
    if (held !== undefined) return Promise.resolve(held);
    if (options.wantsMark === true) return lockWithMark(locks, () => this.#lock(keys, options));
    if (options.givesBack !== undefined)
      return lockOrGiveWay(locks, keys, options.givesBack, options, (each) =>
        this.#lock(keys, each),
      );
    if (options.isOrdered !== true || options.conflict !== "wait" || areInKeyOrder(keys)) {
      return this.#lock(keys, options);
    }
    return lockAllAtOnce(locks, keys, options, (each) => this.#lock(keys, each));
  }

  findHeld(keys: readonly Uint8Array[], options: LookOptions): Promise<ReadonlySet<number>> {
    const { locks, snapshot } = this.#parts;
    const unchangedSince = this.#skipsChanged(options) ? snapshot.timestamp : undefined;
    return locks.findHeld(keys, {
      strength: options.strength,
      count: options.count,
      unchangedSince,
    });
  }

  #skipsChanged({ skipsChanged }: Pick<LockOptions, "skipsChanged">): boolean {
    return skipsChanged === true && this.#parts.isolation !== "repeatableRead";
  }

  async #lockInPassing(keys: readonly Uint8Array[], options: LockOptions): Promise<LockedKeys> {
    const { locks } = this.#parts;
    const mark = locks.savepoint();
    const locked = await this.#lock(keys, { ...options, takesPending: false });
    // Otherwise the next attempt of the statement might find them changed again.
    if (!locked.isStale) locks.rollbackTo(mark);
    return locked;
  }

  async #lock(keys: readonly Uint8Array[], options: LockAttempt): Promise<LockedKeys> {
    const { node, locks, snapshot, buffer, dependencies } = this.#parts;
    const knownAt = options.isWithoutValues === true ? snapshot.timestamp : undefined;
    const allowance = new ValueAllowance(
      options.isWithoutValues === true ? { onlyExistence: true } : options,
    );
    const values = keys.map((key) => allowance.keep(buffer.find(key)?.value));
    const hasOwn = values.some((value) => value !== undefined);
    if (hasOwn && !dependencies.isSettled) await dependencies.settle();
    const skipsChanged = this.#skipsChanged(options);
    const skipped = new Set<number>();
    let left = [...keys.keys()].sort((a, b) => compareBytes(keyAt(keys, a), keyAt(keys, b)));
    let keysMax = Infinity;
    let mayGoSideBySide = !skipsChanged;
    let latest: LockedPart | undefined;
    while (left.length > 0) {
      const wanted = left.slice(0, keysMax).map((place) => keyAt(keys, place));
      const runs = mayGoSideBySide ? runsWorthLocking(node.router, wanted) : undefined;
      let locked: readonly LockedRun[] | undefined =
        runs && (await lockSideBySide(locks, runs, options, knownAt));
      if (locked === undefined) {
        mayGoSideBySide &&= runs === undefined;
        const mark = skipsChanged ? locks.savepoint() : undefined;
        let part = await this.#lockPastTable(wanted, options, knownAt);
        if (part === "stale") return { values, skipped, isStale: true };
        if (mark !== undefined && this.#isAboveSnapshot(part.seen?.writtenAt)) {
          locks.rollbackTo(mark);
          // The answer does not say which of several keys has changed.
          keysMax = 1;
          if (wanted.length > 1) continue;
          part = { ...part, skipped: new Set([0]), seen: undefined };
        }
        locked = [{ from: 0, part }];
      }
      for (const { from, part } of locked) {
        const own = from === 0 ? wanted : wanted.slice(from, from + part.values.length);
        const found = part.seen === undefined ? part.values : await this.#see(own, part, options);
        if (found === "stale") return { values, skipped, isStale: true };
        if (found === "again") continue;
        if (latest === undefined || byTime(latest, part) < 0) latest = part;
        for (const [at, value] of found.entries()) {
          const place = left[from + at];
          assert(place !== undefined, "more keys were locked than asked for");
          left[from + at] = done;
          if (part.skipped.has(at)) skipped.add(place);
          else if (buffer.find(keyAt(keys, place)) === undefined)
            values[place] = allowance.keep(value);
        }
      }
      left = left.filter((place) => place !== done);
    }
    const isStale = isTableLock(options.strength) && !(await this.#seeTable(keys, latest, options));
    return { values, skipped, isStale };
  }

  /**
   * The rows of a table count as written when it is locked. Each move of the snapshot checks all that was read before it, so a move for
   * each range would take the square of their number.
   */
  async #seeTable(
    keys: readonly Uint8Array[],
    latest: LockedPart | undefined,
    { mayStay }: LockOptions,
  ): Promise<boolean> {
    const { snapshot } = this.#parts;
    assert(latest?.seen !== undefined, "a table is locked in no range");
    if (!(await snapshot.see(latest.location, latest.seen, mayStay))) return false;
    snapshot.trackKeys(keys);
    return true;
  }

  /** As in PostgreSQL, SKIP LOCKED and NOWAIT are about rows. They wait for a table, which may have changed by then. */
  async #lockPastTable(
    keys: readonly Uint8Array[],
    options: LockAttempt,
    knownAt: Timestamp | undefined,
  ): Promise<LockedPart | "stale"> {
    const { locks, snapshot } = this.#parts;
    for (;;) {
      try {
        return await locks.lockSome(keys, options, knownAt);
      } catch (error) {
        if (options.conflict === "wait" || !(error instanceof WouldWait)) throw error;
        const share = {
          strength: "keyShare",
          conflict: "wait",
          timeoutMs: options.timeoutMs,
        } as const;
        const { location, seen } = await locks.lockSome([error.key], share);
        assert(seen !== undefined, "a key that was waited for is skipped");
        if (!(await snapshot.see(location, seen, options.mayStay))) return "stale";
      }
    }
  }

  lockNow(key: Uint8Array, options: Omit<LockOptions, "timeoutMs">): LockedKeys | undefined {
    const { isolation, locks, snapshot, buffer, dependencies } = this.#parts;
    const own = buffer.find(key);
    // A key that is locked here could not be given back.
    if (options.skipsChanged === true || options.isPassing === true) return undefined;
    if (own !== undefined && !dependencies.isSettled) return undefined;
    const part = locks.lockNow(key, options);
    if (part === undefined) return this.#lockAgain(key, options);
    const { location, answer } = part;
    const keys = [key];
    const onlyExistence = options.onlyExistence === true;
    if (!onlyExistence) {
      if (!snapshot.seeNow(location, answer)) return undefined;
      snapshot.trackKeys(keys);
    }
    locks.relyOn(keys, options, location, answer.timestamp);
    if (isolation !== "serializable" || onlyExistence) {
      locks.expect(keys, options.strength, answer.timestamp);
    } else locks.countUnexpected(1);
    if (answer.pending !== undefined) dependencies.add(key, answer.pending);
    return {
      values: own === undefined ? answer.values : [own.value],
      skipped: noPlaces,
      isStale: false,
    };
  }

  /** Undefined unless another node has granted the lock already, and the snapshot goes with its answer. */
  #lockAgain(key: Uint8Array, options: Omit<LockOptions, "timeoutMs">): LockedKeys | undefined {
    const { isolation, node, locks, snapshot, buffer } = this.#parts;
    const grant = locks.findGrant(key, options);
    if (grant?.values === undefined) return undefined;
    const keys = [key];
    const onlyExistence = options.onlyExistence === true;
    const own = buffer.find(key);
    if (!onlyExistence) {
      // A snapshot that is later than the grant shows its value only if the lock has lasted. READ COMMITTED checks that at the
      // commit, so the value must go into a write and nowhere else.
      const isUnseen =
        own !== undefined || (options.takesPending === true && grant.values[0] !== undefined);
      const mayBeLater = isolation === "readCommitted" && isUnseen;
      if (!mayBeLater && snapshot.timestamp === undefined) return undefined;
      const timestamp = mayBeLater ? node.hlc.now() : grant.timestamp;
      const seen = { timestamp, writtenAt: grant.writtenAt, isCertain: false };
      if (!snapshot.seeNow(grant.location, seen)) return undefined;
      snapshot.trackKeys(keys);
    }
    locks.relyOn(keys, options, grant.location, grant.timestamp);
    if (isolation !== "serializable" || onlyExistence) {
      locks.expect(keys, options.strength, grant.timestamp);
    }
    const values = own === undefined ? grant.values : [own.value];
    return { values, skipped: noPlaces, isStale: false };
  }

  /**
   * The same for any keys that the caller has read at the snapshot, so it needs no values. If one of those locks has been lost, and
   * its key changed, the commit fails: it checks each key from its first grant on, or from the snapshot.
   */
  #lockKnownAgain(keys: readonly Uint8Array[], options: LockOptions): LockedKeys | undefined {
    const { isolation, node, locks, snapshot, dependencies } = this.#parts;
    const isPlain = options.wantsMark !== true && options.givesBack === undefined;
    if (options.isWithoutValues !== true || options.onlyExistence === true || !isPlain)
      return undefined;
    if (snapshot.timestamp === undefined || !dependencies.isSettled) return undefined;
    const grants: Grant[] = [];
    for (const key of keys) {
      const grant = locks.findGrant(key, options);
      if (grant === undefined) return undefined;
      const timestamp = isolation === "readCommitted" ? node.hlc.now() : grant.timestamp;
      const seen = { timestamp, writtenAt: grant.writtenAt, isCertain: false };
      if (!snapshot.seeNow(grant.location, seen)) return undefined;
      grants.push(grant);
    }
    for (let [from, to] = [0, 1]; from < keys.length; to++) {
      const grant = grants[from];
      if (grant === undefined || grants[to] === grant) continue;
      const same = keys.slice(from, to);
      locks.relyOn(same, options, grant.location, grant.timestamp);
      if (isolation === "serializable") locks.countUnexpected(same.length);
      else locks.expect(same, options.strength, grant.timestamp);
      from = to;
    }
    snapshot.trackKeys(keys);
    return { values: keys.map(() => undefined), skipped: noPlaces, isStale: false };
  }

  /** The values of a part as the transaction sees them from now on. */
  async #see(
    wanted: readonly Uint8Array[],
    { location, seen, skipped, values }: LockedPart,
    options: LockOptions,
  ): Promise<Values | "stale" | "again"> {
    assert(seen !== undefined, "a part without locks shows nothing");
    const { isolation, locks, snapshot, dependencies } = this.#parts;
    const taken = wanted.slice(0, values.length).filter((_, at) => !skipped.has(at));
    if (seen.pending !== undefined) dependencies.add(keyAt(taken, 0), seen.pending);
    const onlyExistence = options.onlyExistence === true;
    locks.relyOn(taken, options, location, seen.timestamp);
    if (isolation !== "serializable" || onlyExistence) {
      if (options.isUnderTableLock !== true) locks.expect(taken, options.strength, seen.timestamp);
    } else if (options.isPassing !== true) locks.countUnexpected(taken.length);
    // The snapshot moves once for all ranges of a table.
    if (onlyExistence || isTableLock(options.strength)) return values;
    if (this.#mayKeepSnapshot(taken, options, seen.writtenAt)) {
      const older = (await snapshot.get(taken))[Symbol.iterator]();
      return values.map((_, at) => (skipped.has(at) ? undefined : older.next().value));
    }
    // A row may have been found in an index alone. That it has changed since is an error all the same, as in PostgreSQL.
    if (this.#mustBeUnchanged(options) && this.#isAboveSnapshot(seen.writtenAt))
      snapshot.trackKeys(taken);
    if (!(await snapshot.see(location, seen, options.mayStay))) return "stale";
    // Another read has moved the snapshot past this time.
    if (snapshot.isPast(seen.timestamp)) return "again";
    if (options.isUnread !== true) snapshot.trackKeys(taken);
    return values;
  }

  /**
   * A `keyShare` lock lets others change the rest of a row, so a statement that is run again could be stale for ever.
   * Once the lock is older than the snapshot, the version at the snapshot has the key that is kept, and will do.
   */
  #mayKeepSnapshot(
    keys: readonly Uint8Array[],
    { strength }: LockOptions,
    writtenAt: Timestamp,
  ): boolean {
    const { isolation, locks, snapshot } = this.#parts;
    const { timestamp } = snapshot;
    if (isolation !== "readCommitted" || strength !== "keyShare") return false;
    if (timestamp === undefined || !isBefore(timestamp, writtenAt)) return false;
    return keys.every((key) => locks.isKeptAt(key, timestamp));
  }

  #mustBeUnchanged({ isWithoutValues, strength }: LockOptions): boolean {
    const { isolation } = this.#parts;
    return isolation === "repeatableRead" && isWithoutValues === true && strength !== "keyShare";
  }

  #isAboveSnapshot(writtenAt: Timestamp | undefined): boolean {
    const { timestamp } = this.#parts.snapshot;
    return timestamp !== undefined && writtenAt !== undefined && isBefore(timestamp, writtenAt);
  }
}

function keyAt(keys: readonly Uint8Array[], place: number): Uint8Array {
  const key = keys[place];
  assert(key !== undefined, "no key at that place");
  return key;
}
