import type { Eventual } from "#base/and-then.ts";
import { keyAfter } from "#base/bytes.ts";
import { isBefore, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { isAdvisoryLockKey, tableIdOf, tableSpan } from "#base/keys.ts";
import { clip } from "#base/spans.ts";
import { onAbandoned, type Cancellation } from "#runtime/calls.ts";
import type { Version } from "#storage/store-reader.ts";
import { lockPlaceMs, type LockRequest, type UnlockRequest } from "./range-requests.ts";
import type {
  IntentsResponse,
  LockedResponse,
  RangeRefusal,
  RangeResponse,
} from "./range-responses.ts";
import { answerBytesMax } from "./evaluate.ts";
import { clockOffsetMsMax } from "./hlc-clock.ts";
import { intentsInSpans, intentsOnKeys } from "./intent-checks.ts";
import { isTableLock, type LockOwner } from "./lock-owner.ts";
import type { LockPlace, WaitOutcome } from "./locked-key.ts";
import { spanOfKeys, type ServedRange } from "./served-range.ts";
import type { GraceRequest } from "./table-grace.ts";
import { coordinatorOf } from "./transaction-id.ts";

const noPlaces: ReadonlySet<number> = new Set();
/** How long a request that waits for no lock waits for the end of reclaims, before it is told to ask again. */
const putOffMs = 100;

/**
 * Takes row locks, and releases them when their transaction ends or rolls back to an earlier savepoint.
 *
 * - Requests wait in the queue of the key, without a latch. When the time of a request is over, the
 *   transaction's node learns who is in the way. It looks for a deadlock and asks again.
 * - The newest values are read after the lock is taken and after all writes that were under way by then. From
 *   then on, commits of others wait (see ServedRange.blocked).
 * - A request that `takesPending` waits neither for the lock of a pending commit nor for its write.
 * - If another transaction has locked the table, a row lock first needs a shared lock on the table. The table
 *   may have changed by then, so the snapshot must move up, as if the row had been written at that time.
 */
export class ServingLocks {
  readonly #range: ServedRange;

  constructor(range: ServedRange) {
    this.#range = range;
  }

  lock(request: LockRequest, signal: Cancellation | undefined): Eventual<RangeResponse> {
    const { keys, conflict, owner, strength, savepoints, waitMs, takesPending } = request;
    for (const id of request.ended) this.#range.unlock(id);
    const early = this.#refuse(request);
    if (early !== undefined) return early;
    if (conflict === "look") return this.#look(request);
    if (conflict === "reclaim") return this.#reclaim(request);
    const reclaimsLeftMs = this.#reclaimsLeftMs(request);
    if (reclaimsLeftMs > 0) return this.#putOff(request, reclaimsLeftMs);
    if (request.grace !== undefined) return this.#grace({ ...request, grace: request.grace });
    if (isTableLock(strength)) this.#range.locks.endGrace(owner.transactionId, keys);
    if (conflict !== "wait") {
      const tableKey = this.#tableKey(request);
      if (tableKey !== undefined) return { kind: "blocked", keys: [tableKey], blockers: [] };
      // Do not lock keys that may be skipped. Whether they may be depends on the transaction's anchor.
      const intents = this.#intentsInTheWay(request, noPlaces);
      if (intents !== undefined) return intents;
    }
    const only = keys.length === 1 ? keys[0] : undefined;
    // A commit that has met the lock of a table waits for it at its key.
    if (
      only !== undefined &&
      strength === "keyShare" &&
      this.#range.locks.admits(owner.transactionId, only)
    )
      return this.#read(request, noPlaces, signal);
    if (only !== undefined && this.#tableKey(request) === undefined) {
      const place = { key: only, owner, strength, savepoints, takesPending };
      if (this.#acquire(place)) return this.#read(request, noPlaces, signal);
      if (waitMs === 0 && conflict !== "skip") return this.#blocked(place);
    }
    return this.#lockWaiting(request, signal);
  }

  async #lockWaiting(
    request: LockRequest,
    signal: Cancellation | undefined,
  ): Promise<RangeResponse> {
    const { keys, conflict, owner, strength, savepoints, takesPending } = request;
    const { locks } = this.#range;
    const { clock } = this.#range.node.runtime;
    const untilMs = clock.monotonicMs() + request.waitMs;
    const tableKey = this.#tableKey(request);
    if (tableKey !== undefined) {
      const share = { key: tableKey, owner, strength: "keyShare", savepoints } as const;
      const refusal = await this.#take(share, request, untilMs, signal);
      if (refusal !== undefined) return refusal;
    }
    const skipped = new Set<number>();
    let nowMs = clock.wallMs();
    for (const [at, key] of keys.entries()) {
      if (request.isUnderTableLock === true && !locks.mayBlock(owner.transactionId, key)) continue;
      const place = { key, owner, strength, savepoints, takesPending };
      if (this.#acquire(place, nowMs)) continue;
      if (conflict === "skip") {
        skipped.add(at);
        continue;
      }
      const refusal = await this.#take(place, request, untilMs, signal);
      if (refusal !== undefined) return refusal;
      nowMs = clock.wallMs();
    }
    return this.#read(request, skipped, signal);
  }

  #grace(request: GraceRequest): RangeResponse {
    const { locks, node } = this.#range;
    const { awaited, stoppedAt } = locks.lockWithGrace(request, node.runtime.clock.wallMs());
    return { kind: "blocked", keys: stoppedAt === undefined ? [] : [stoppedAt], blockers: awaited };
  }

  /** Above 0 while the request is for an advisory lock that somebody may still reclaim. */
  #reclaimsLeftMs({ keys: [key] }: LockRequest): number {
    const { locks, node } = this.#range;
    if (key === undefined || !isAdvisoryLockKey(key) || node.knobs.clusterVersion < 20) return 0;
    return locks.reclaimsUntilMs - node.runtime.clock.monotonicMs();
  }

  async #putOff({ keys, waitMs }: LockRequest, leftMs: number): Promise<RangeResponse> {
    await this.#range.node.runtime.clock.sleep(Math.min(leftMs, waitMs || putOffMs));
    return { kind: "blocked", keys, blockers: [] };
  }

  #reclaim(request: LockRequest): RangeResponse {
    const { keys, owner, strength, savepoints } = request;
    const isOpen = this.#reclaimsLeftMs(request) > 0;
    const isHeld = keys.every(
      (key, at) =>
        this.#range.locks.isHeldBy(owner.transactionId, key, request.sinceMs?.[at]) ||
        (isOpen && this.#acquire({ key, owner, strength, savepoints })),
    );
    return this.#withoutValues(isHeld ? [] : [0], !isOpen);
  }

  #withoutValues(skipped: readonly number[], isCertain: boolean): LockedResponse {
    const timestamp = this.#range.node.hlc.now();
    return { kind: "locked", values: [], timestamp, isCertain, writtenAt: zeroTimestamp, skipped };
  }

  #look(request: LockRequest): RangeResponse {
    const { keys, owner, strength, savepoints, pick } = request;
    const { locks } = this.#range;
    const { count = 0, unchangedSince } = pick ?? {};
    const isHeld = (place: LockPlace): boolean =>
      count > 0
        ? !this.#acquire(place)
        : locks.blockersOf(place).some((each) => !this.#isOrphaned(each));
    const skipped: number[] = [];
    const free: Uint8Array[] = [];
    for (const [at, key] of keys.entries()) {
      const isChanged = unchangedSince !== undefined && this.#isChanged(key, unchangedSince);
      if (isChanged || isHeld({ key, owner, strength, savepoints })) skipped.push(at);
      else if (free.push(key) === count) break;
    }
    const answer = this.#withoutValues(skipped, false);
    if (count === 0 || unchangedSince === undefined) return answer;
    const picked = { ...request, keys: free, conflict: "wait" } as const;
    const isGranted =
      (this.#tableKey(picked) ?? this.#intentsOn(picked, noPlaces)) === undefined &&
      !isBefore(unchangedSince, this.#tableChangedAt(picked, answer.timestamp));
    return isGranted ? { ...answer, writtenAt: unchangedSince } : answer;
  }

  /** Whether the key has a version after the timestamp, or is likely to get one. */
  #isChanged(key: Uint8Array, since: Timestamp): boolean {
    const { node, latches, finished } = this.#range;
    if (node.store.changes.hasNewer(key, since)) return true;
    if (latches.findWriterOfKeys([key], node.hlc.now()) !== undefined) return true;
    const intent = node.store.intentCount === 0 ? undefined : node.store.intentAt(key);
    if (intent === undefined) return false;
    const outcome = finished.outcomeOf(intent.transaction.id);
    // The rows of a load are intents for a long time after its commit.
    if (outcome === undefined) return isBefore(since, intent.timestamp);
    return outcome.kind === "committed" && isBefore(since, outcome.timestamp);
  }

  /** The key at which to wait for the table. Nodes below cluster version 19 only do so with `wait`, and for their commits. */
  #tableKey({ keys, owner, conflict, strength }: LockRequest): Uint8Array | undefined {
    const { locks, replica, node } = this.#range;
    if (!locks.hasTableLocks || isTableLock(strength)) return undefined;
    if (conflict !== "wait" && node.knobs.clusterVersion < 19) return undefined;
    const isCheck = conflict === "skip" && strength === "keyShare";
    const rows = keys.map((key) => ({ key }));
    return locks.tableKey(owner.transactionId, rows, { span: replica.descriptor?.span, isCheck });
  }

  /** Returns undefined when the lock is taken. */
  async #take(
    place: LockPlace,
    request: LockRequest,
    untilMs: number,
    signal: Cancellation | undefined,
  ): Promise<RangeResponse | undefined> {
    while (!this.#acquire(place)) {
      const leftMs = untilMs - this.#range.node.runtime.clock.monotonicMs();
      if (request.conflict === "fail" || leftMs <= 0) return this.#blocked(place);
      const outcome = await this.#wait(place, leftMs, signal);
      if (signal?.aborted === true) return { kind: "busy", reason: "deadline" };
      const late = this.#refuse(request);
      if (late !== undefined) return late;
      if (outcome === "gone") return this.#blocked(place);
      if (outcome === "admitted") return this.lock(request, signal);
    }
    return undefined;
  }

  unlock({ transactionId, spans, savepoints }: UnlockRequest): RangeResponse {
    const range = this.#range;
    const refusal = range.refusal(range.node.hlc.now());
    if (refusal !== undefined) return refusal;
    if (!spans.every((span) => range.holdsSpan(span))) return range.mismatch(spans);
    range.unlock(transactionId, undefined, savepoints);
    return { kind: "unlocked" };
  }

  /** Locks of a node that is gone are released. */
  #acquire(place: LockPlace, nowMs = this.#range.node.runtime.clock.wallMs()): boolean {
    const { locks, latches } = this.#range;
    if (place.takesPending === true && locks.has(place.key)) {
      const pending = latches.findPendingCommit(place.key);
      if (pending !== undefined) locks.passOn(pending.batch.tag, place.key, nowMs, place);
    }
    for (;;) {
      if (locks.acquire(place, nowMs)) return true;
      const orphans = locks.blockersOf(place).filter((owner) => this.#isOrphaned(owner));
      if (orphans.length === 0) return false;
      for (const { transactionId } of orphans) locks.release(transactionId, nowMs);
    }
  }

  /** A node may be silent for a moment on a busy machine, and its clients still rely on their locks. */
  #isOrphaned({ transactionId, nodeId }: LockOwner): boolean {
    const { knobs, liveness } = this.#range.node;
    // The ids of earlier releases do not say in which life of the node the transaction began.
    if (knobs.clusterVersion < 3) return !liveness.isLive(nodeId);
    return liveness.fateOf(coordinatorOf(transactionId)) !== "present";
  }

  #wait(
    place: LockPlace,
    waitMs: number,
    signal: Cancellation | undefined,
  ): Promise<WaitOutcome | "late"> {
    const { locks, node } = this.#range;
    const { clock } = node.runtime;
    return new Promise((resolve) => {
      const cancel = clock.after(waitMs, () => {
        forgetSignal();
        const leave = locks.pause(place);
        clock.after(lockPlaceMs, () => {
          leave(clock.wallMs());
        });
        resolve("late");
      });
      const forgetSignal = onAbandoned(signal, () => {
        cancel();
        // Nobody will come back for this place in the queue.
        locks.pause(place)(clock.wallMs());
        resolve("late");
      });
      locks.wait(place, clock.wallMs(), (outcome) => {
        cancel();
        forgetSignal();
        resolve(outcome);
      });
    });
  }

  #read(
    request: LockRequest,
    skipped: ReadonlySet<number>,
    signal: Cancellation | undefined,
  ): Eventual<RangeResponse> {
    const range = this.#range;
    const { hlc, store } = range.node;
    const { keys } = request;
    const now = hlc.now();
    const rows = this.#rowsOfTable(request);
    const taken = skipped.size === 0 ? keys : keys.filter((_, at) => !skipped.has(at));
    const writer =
      rows === undefined
        ? range.latches.findWriterOfKeys(taken, now)
        : range.latches.findWriterInSpan(rows, now);
    if (writer !== undefined) {
      const early = this.#readPending(request, now);
      if (early !== undefined) return early;
      return writer.released().then((): Eventual<RangeResponse> => {
        if (signal?.aborted === true) return { kind: "busy", reason: "deadline" };
        return this.#refuse(request) ?? this.#read(request, skipped, signal);
      });
    }
    const intents =
      rows === undefined ? this.#intentsInTheWay(request, skipped) : intentsInSpans(store, [rows]);
    const committed =
      intents === undefined || rows !== undefined ? undefined : this.#beingResolved(keys);
    if (intents !== undefined && committed === undefined) return intents;
    let writtenAt = rows === undefined ? this.#tableChangedAt(request, now) : now;
    const values: (Uint8Array | undefined)[] = [];
    const bytesMax = request.mayShorten === true ? answerBytesMax : Infinity;
    const { knownAt } = request;
    const reads = knownAt === undefined ? store.forKeys(keys) : store;
    let bytes = 0;
    for (const key of keys) {
      if (bytes >= bytesMax) break;
      const isSkipped = skipped.has(values.length);
      let newest = isSkipped ? undefined : (committed ?? range.cleanUp.versionAt(key));
      if (newest === undefined && !isSkipped) {
        const isKnown = knownAt !== undefined && !store.changes.hasNewer(key, knownAt);
        newest = isKnown ? undefined : reads.newest(key);
      }
      if (newest !== undefined && isBefore(writtenAt, newest.timestamp)) {
        writtenAt = newest.timestamp;
      }
      values.push(newest?.value);
      bytes += newest?.value?.length ?? 0;
    }
    range.count("reads");
    return {
      kind: "locked",
      values,
      timestamp: now,
      isCertain: !range.hasIntents,
      writtenAt,
      skipped: skipped.size === 0 ? [] : [...skipped].filter((at) => at < values.length),
    };
  }

  /** Undefined: the request has to wait for the writers of its keys. */
  #readPending(request: LockRequest, now: Timestamp): RangeResponse | undefined {
    const range = this.#range;
    const { store } = range.node;
    const [key] = request.keys;
    if (request.takesPending !== true || key === undefined) return undefined;
    const pending = range.latches.findPendingCommit(key);
    const value = pending?.valueAt(key);
    // Whether the row is there comes out at once, as the count of an UPDATE. So that must not depend on what is pending.
    if (pending === undefined || value === undefined || store.newest(key)?.value === undefined) {
      return undefined;
    }
    if (this.#intentsOn(request, noPlaces) !== undefined) return undefined;
    range.count("reads");
    return {
      kind: "locked",
      values: [value],
      timestamp: now,
      isCertain: !range.hasIntents,
      writtenAt: laterTimestamp(pending.batch.timestamp, this.#tableChangedAt(request, now)),
      skipped: [],
      pending,
    };
  }

  /**
   * The version that the intent on a single key is about to become. A row that many transactions change in turn is locked
   * again in just that moment, and its new holder can run statements meanwhile.
   */
  #beingResolved(keys: readonly Uint8Array[]): Pick<Version, "timestamp" | "value"> | undefined {
    const { node, finished, latches } = this.#range;
    const key = keys.length === 1 ? keys[0] : undefined;
    const intent = key && node.store.intentAt(key);
    if (key === undefined || intent === undefined) return undefined;
    const outcome = finished.outcomeOf(intent.transaction.id);
    // An intent above its transaction's commit timestamp came late, and will be dropped.
    if (outcome?.kind !== "committed" || isBefore(outcome.timestamp, intent.timestamp))
      return undefined;
    const isUnderWay =
      latches.findAnyWriterInSpan({ start: key, end: keyAfter(key) }) !== undefined;
    return isUnderWay ? { timestamp: outcome.timestamp, value: intent.value } : undefined;
  }

  /** When the table may have changed: when the transaction got its shared lock on it, or a change has lately ended. Otherwise zero. */
  #tableChangedAt({ keys, owner, conflict }: LockRequest, now: Timestamp): Timestamp {
    // SKIP LOCKED would take each row for a changed one.
    if (conflict !== "wait") return zeroTimestamp;
    const [key] = keys;
    const { locks } = this.#range;
    if (key === undefined) return zeroTimestamp;
    const sinceMs = locks.tableShareMs(owner.transactionId, key);
    if (sinceMs === undefined) return locks.changedAt(key) ?? zeroTimestamp;
    const latest = { wallMs: Math.ceil(sinceMs) + clockOffsetMsMax, logical: 0 };
    return isBefore(latest, now) ? latest : now;
  }

  /** The part of a table that a table lock covers in this range; undefined for row locks. */
  #rowsOfTable({ keys, strength }: LockRequest): Span | undefined {
    const { descriptor } = this.#range.replica;
    const tableId = keys[0] === undefined ? undefined : tableIdOf(keys[0]);
    if (!isTableLock(strength) || tableId === undefined || descriptor === undefined) {
      return undefined;
    }
    return clip(tableSpan(tableId), descriptor.span);
  }

  /** Gathered intents are read as the versions that they will be. */
  #intentsInTheWay(request: LockRequest, skipped: ReadonlySet<number>): RangeResponse | undefined {
    const found = this.#intentsOn(request, skipped);
    return found === undefined || this.#range.cleanUp.hasAll(found) ? undefined : found;
  }

  #intentsOn(
    { keys, owner }: LockRequest,
    skipped: ReadonlySet<number>,
  ): IntentsResponse | undefined {
    const { store } = this.#range.node;
    if (store.intentCount === 0) return undefined;
    const wanted = keys.filter((_, at) => !skipped.has(at)).map((key) => ({ key }));
    return intentsOnKeys(store, wanted, owner.transactionId);
  }

  #blocked(place: LockPlace): RangeResponse {
    return {
      kind: "blocked",
      keys: [place.key],
      blockers: this.#range.locks.blockersOf(place),
    };
  }

  #refuse({ keys, conflict }: LockRequest): RangeRefusal | undefined {
    const range = this.#range;
    const refusal = range.refusalAtPresent();
    if (refusal !== undefined) return refusal;
    // Reads go on until the successor has the whole log, but the locks have left. It would not know one that is granted now.
    if (range.replica.raft.isTransferring && conflict !== "reclaim") return range.notLeaseholder();
    return keys.every((key) => range.holdsKey(key)) ? undefined : range.mismatch(spanOfKeys(keys));
  }
}
