import { assert } from "#base/assert.ts";
import { equalBytes, hex, keyAfter, keyOf, keyString } from "#base/bytes.ts";
import { isSqlError, SqlError } from "#base/errors.ts";
import { isBefore, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { isAdvisoryLockKey, tableIdOf, tableSpan } from "#base/keys.ts";
import { containsKey } from "#base/spans.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import {
  lockKeysMax,
  type CommitWrite,
  type Expectation,
  type LockRequest,
  type TransactionId,
} from "#range/range-requests.ts";
import type { BlockedResponse, IntentsResponse, LockedResponse } from "#range/range-responses.ts";
import { isTableLock, type LockStrength } from "#range/lock-owner.ts";
import type { BeginOptions } from "./api.ts";
import { AskedRanges } from "./asked-ranges.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { expectationsOf, isCheckedForChanges, type Seen } from "./expectations.ts";
import { ExplicitLocks } from "./explicit-locks.ts";
import { GrantedLocks, type Grant } from "./granted-locks.ts";
import { findHeldKeys, type WantedLock } from "./held-keys.ts";
import type { GraceOptions, LockOptions } from "./lock-options.ts";
import { Patience } from "./lock-patience.ts";
import type { LockingTransaction } from "./lock-waits.ts";
import { spanCovering, isMoved, overRanges, partsOfSpans } from "./over-ranges.ts";
import type { SearchTime } from "./search-time.ts";
import type { WritePage } from "./spill/encoded-page.ts";
import { letWritersFinish, type WantedGrace } from "./table-grace.ts";

/** The expectations of so many keys are made in a few milliseconds. */
const sliceKeys = 1_000;
/** For up to so many ranges, to search the writes for each is quicker than to find the range of each write. */
const fewRangesMax = 8;

export interface LockAttempt extends LockOptions {
  /** With `wait`: `WouldWait` instead of a wait for a lock. Keys before that one stay locked. */
  readonly isTentative?: boolean;
  /** It waits so long before that, unseen by the search for deadlocks. */
  readonly tentativeMs?: number;
}

export class WouldWait extends Error {
  override readonly name = "WouldWait";
  readonly key: Uint8Array;

  constructor(key: Uint8Array) {
    super("another transaction holds the key");
    this.key = key;
  }
}

/** The result for the first keys, which are in one range. */
export interface LockedPart {
  readonly location: RangeLocation;
  /** One for each of those keys; undefined for missing and skipped ones. */
  readonly values: readonly (Uint8Array | undefined)[];
  /** Positions of skipped keys. */
  readonly skipped: ReadonlySet<number>;
  /** Undefined if all of them were skipped. */
  readonly seen:
    | Pick<LockedResponse, "timestamp" | "isCertain" | "closed" | "writtenAt" | "pending">
    | undefined;
}

/**
 * The row locks of one transaction, as its own node knows them.
 *
 * - The leaseholders keep the locks and may lose them. So the commit sends, for each key, the time when it
 *   was locked. If another transaction has written the key since then, the commit fails.
 * - The commit releases the locks in the ranges that it writes to. A message releases them elsewhere. If that
 *   is lost, waiting transactions learn from this node that the transaction is over.
 * - Rolling back to a savepoint releases the locks taken after it, and the commit no longer checks them. No
 *   locks are requested during that time, so a new lock cannot be released by mistake.
 */
export class TransactionLocks {
  readonly #node: TransactionNode;
  readonly #transaction: LockingTransaction;
  readonly #searchTime: SearchTime;
  readonly #options: Pick<BeginOptions, "signal">;
  /** Keys that nobody may change, and keys that nobody may delete, by name: since when. */
  readonly #unchanged = new Map<string, Timestamp>();
  readonly #kept = new Map<string, Timestamp>();
  /** The entries of the two maps above, as they were added together. */
  readonly #expected: {
    readonly held: Map<string, Timestamp>;
    readonly names: readonly string[];
    readonly savepoints: number;
  }[] = [];
  #expectedCount = 0;
  #prepared: readonly Expectation[] | undefined;
  /** Keys that were locked and are in neither of the maps, as often as they were. */
  #unexpectedCount = 0;
  #savepoints = 0;
  #releasing: Promise<void> | undefined;
  readonly #asked = new AskedRanges();
  #granted: GrantedLocks | undefined;
  #explicit: ExplicitLocks | undefined;

  constructor(
    node: TransactionNode,
    { owner, firstTimestamp }: Pick<LockingTransaction, "owner" | "firstTimestamp">,
    searchTime: SearchTime,
    options: Pick<BeginOptions, "signal">,
  ) {
    this.#node = node;
    this.#transaction = { owner, firstTimestamp, wait: undefined, releasedAtMs: -Infinity };
    this.#searchTime = searchTime;
    this.#options = options;
    node.lockWaits.add(this.#transaction);
  }

  get owner(): LockingTransaction["owner"] {
    return this.#transaction.owner;
  }

  get explicit(): ExplicitLocks | undefined {
    return this.#explicit;
  }

  /** About how many keys it holds. */
  get count(): number {
    return this.#expectedCount + this.#unexpectedCount;
  }

  /** Locks the key if this node can do so without waiting. Otherwise returns undefined, and may have locked it. */
  lockNow(
    key: Uint8Array,
    { strength, conflict, takesPending }: Omit<LockOptions, "timeoutMs">,
  ): { readonly location: RangeLocation; readonly answer: LockedResponse } | undefined {
    const { router, coordinator } = this.#node;
    const location = router.find(key);
    if (location?.leaseholder !== coordinator.nodeId || this.#releasing !== undefined)
      return undefined;
    const keys = [key];
    this.#note(location, keys);
    const answer = router.executeNow(location, {
      kind: "lock",
      owner: this.#transaction.owner,
      keys,
      strength,
      savepoints: this.#savepoints,
      conflict,
      waitMs: 0,
      ended: [],
      takesPending,
    });
    return answer?.kind === "locked" ? { location, answer } : undefined;
  }

  /** What another node has answered when it granted this lock, or a stronger one. */
  findGrant(key: Uint8Array, options: Omit<LockOptions, "timeoutMs">): Grant | undefined {
    const location = this.#granted && this.#node.router.find(key);
    return location && this.#granted?.find(location, key, options);
  }

  /**
   * Locks the first of the keys, which must be in order. Errors as for KvTransaction.lock, and `WouldWait` where `skip` or `fail` meets a
   * locked table. `knownAt`: as in LockRequest.
   */
  async lockSome(
    keys: readonly Uint8Array[],
    options: LockAttempt,
    knownAt?: Timestamp,
  ): Promise<LockedPart> {
    const { router } = this.#node;
    const { signal } = this.#options;
    const searchTime = this.#searchTime;
    const { strength, conflict, isTentative = false, tentativeMs = 0 } = options;
    const { owner } = this.#transaction;
    const [first] = keys;
    assert(first !== undefined, "no keys to lock");
    /** Keys with undecided writes of others. With SKIP LOCKED they are skipped too. */
    const undecided = new Set<string>();
    const patience = new Patience(this.#node.runtime.clock, options.timeoutMs);
    let ended: readonly TransactionId[] = [];
    try {
      if (this.#releasing !== undefined) await this.#releasing;
      for (;;) {
        const location = router.find(first) ?? (await router.locate(first, signal));
        const count = countWithin(keys, location.descriptor.span);
        const all = keys.slice(0, count);
        const wanted = all.filter((key) => undecided.size === 0 || !undecided.has(keyString(key)));
        if (wanted.length === 0) return partOf(location, all, wanted, undefined);
        this.#note(location, wanted);
        const request: LockRequest = {
          kind: "lock",
          owner,
          keys: wanted,
          strength,
          savepoints: this.#savepoints,
          conflict,
          waitMs: conflict !== "wait" ? 0 : isTentative ? tentativeMs : patience.nextWaitMs(),
          ended,
          mayShorten: wanted.length > 1,
          takesPending: keys.length === 1 && options.takesPending,
          isUnderTableLock: options.isUnderTableLock,
          // Another node sends the values in any case. This way they are sure to be there, wherever the lease moves.
          knownAt: router.isHere(location) ? knownAt : undefined,
        };
        const answer = await router.execute(first, request, { signal, location, searchTime });
        if (isMoved(answer)) continue;
        switch (answer.kind) {
          case "locked":
            // Only a lock that the client has asked for is likely to be wanted again. Without `wait`, a changed table does not show.
            if (knownAt === undefined || (options.mustLast === true && conflict === "wait"))
              this.#grantsOf(location)?.add(location, request, answer);
            // A range on this node answers in the same turn, and a shortened answer has a megabyte.
            if (answer.values.length < wanted.length) await this.#node.runtime.clock.yield();
            return partOf(location, all, wanted, answer);
          case "blocked":
            if (isTentative || isAtTable(answer, request))
              throw new WouldWait(keyAt(answer.keys, 0));
            ended = await this.#look(answer, options, patience);
            break;
          case "intents":
            for (const key of await this.#resolveIntents(answer, options, patience, wanted))
              undecided.add(key);
            break;
          default:
            assert(false, `a lock was answered with ${answer.kind}`);
        }
      }
    } finally {
      this.#transaction.wait = undefined;
    }
  }

  /** See `KvTransaction.findHeld`. */
  async findHeld(
    keys: readonly Uint8Array[],
    wanted: Pick<WantedLock, "strength" | "count" | "unchangedSince">,
  ): Promise<ReadonlySet<number>> {
    if (this.#releasing !== undefined) await this.#releasing;
    return findHeldKeys(this.#node, keys, {
      owner: this.#transaction.owner,
      savepoints: this.#savepoints,
      signal: this.#options.signal,
      locking: ({ location, items }) => this.#note(location, items),
      granted: ({ location, items }, answer) =>
        this.#grantsOf(location)?.addPicked(location, items, wanted.strength, answer),
      ...wanted,
    });
  }

  /** Undefined for a range on this node, which is as quickly asked again. */
  #grantsOf(location: RangeLocation): GrantedLocks | undefined {
    const { router, runtime } = this.#node;
    return router.isHere(location)
      ? undefined
      : (this.#granted ??= new GrantedLocks(runtime.clock));
  }

  /** See `KvTransaction.letWritersFinish`. */
  async letWritersFinish(
    tableIds: readonly number[],
    {
      strength,
      timeoutMs,
      changedSpan,
      failsAll = false,
    }: GraceOptions & Pick<WantedGrace, "strength">,
  ): Promise<void> {
    const { router, knobs, lockWaits } = this.#node;
    const { signal } = this.#options;
    if (knobs.clusterVersion < 19) return;
    if (changedSpan !== undefined) {
      await router.execute(changedSpan.start, { kind: "withhold", span: changedSpan }, { signal });
    }
    if (this.#releasing !== undefined) await this.#releasing;
    await letWritersFinish(this.#node, tableIds, {
      owner: this.#transaction.owner,
      strength,
      savepoints: this.#savepoints,
      failsAll,
      timeoutMs,
      signal,
      newSavepoint: () => this.savepoint(),
      queue:
        changedSpan === undefined ? (key) => this.#queueFor(key, strength, timeoutMs) : undefined,
      locking: ({ location, items }) => this.#note(location, items),
      waiting: (key, blockers) =>
        lockWaits.waiting(this.#transaction, { key, strength, blockers }, true),
    }).finally(() => (this.#transaction.wait = undefined));
  }

  /** Under a savepoint of its own, by which a grace knows that nothing was read under it. */
  #queueFor(key: Uint8Array, strength: LockStrength, timeoutMs: number): Promise<void> {
    this.savepoint();
    return this.acquire([key], { strength, conflict: "wait", timeoutMs });
  }

  /** Locks all of the keys, which must be in order, and makes nothing of their values. */
  async acquire(keys: readonly Uint8Array[], options: LockOptions): Promise<void> {
    for (let left = keys; left.length > 0;) {
      left = left.slice((await this.lockSome(left, options)).values.length);
    }
  }

  /** The locks of these keys must still stand at the commit, if they are ones that the client counts on. */
  relyOn(
    keys: readonly Uint8Array[],
    { strength, mustLast }: Pick<LockOptions, "strength" | "mustLast">,
    { descriptor }: RangeLocation,
    since: Timestamp,
  ): void {
    if (mustLast !== true || strength === "keyShare") return;
    this.#explicit ??= new ExplicitLocks(this.#node, this.owner);
    this.#explicit.add(keys, descriptor.rangeId, since, this.#savepoints);
  }

  /** From now on the keys must not change. For transactions whose reads are not validated. */
  expect(keys: readonly Uint8Array[], strength: LockStrength, since: Timestamp): void {
    const held = strength === "keyShare" ? this.#kept : this.#unchanged;
    const names: string[] = [];
    for (const key of keys) {
      const name = keyString(key);
      if (held.has(name)) continue;
      held.set(name, since);
      names.push(name);
    }
    if (names.length > 0) this.#expected.push({ held, names, savepoints: this.#savepoints });
    this.#expectedCount += names.length;
  }

  /** So many keys were locked that the commit checks among the reads. */
  countUnexpected(count: number): void {
    this.#unexpectedCount += count;
  }

  /** The commit has sent these writes. Those with a time to check, their own or this one, are checked by themselves. */
  forgetExpected(sent: WritePage, readTimestamp: Timestamp | undefined): void {
    for (let at = 0; at < sent.length && this.#unchanged.size + this.#kept.size > 0; at++) {
      const write = sent.at(at);
      if (write === undefined || !isCheckedForChanges(write, readTimestamp)) continue;
      const name = keyString(write.key);
      this.#unchanged.delete(name);
      this.#kept.delete(name);
    }
  }

  /** A mark for rollbackTo. Always above 0, which stands for the beginning. */
  savepoint(): number {
    return ++this.#savepoints;
  }

  /** Releases the locks taken since the mark. */
  rollbackTo(savepoints: number): void {
    for (;;) {
      const last = this.#expected.at(-1);
      if (last === undefined || last.savepoints < savepoints) break;
      for (const name of last.names) last.held.delete(name);
      this.#expectedCount -= last.names.length;
      this.#expected.pop();
    }
    this.#explicit?.rollbackTo(savepoints);
    const spans = this.#asked.takeSince(savepoints);
    if (spans.length === 0) return;
    this.#granted = undefined;
    this.#transaction.releasedAtMs = this.#node.runtime.clock.monotonicMs();
    const before = this.#releasing;
    this.#releasing = this.#unlock(spans, savepoints).then(() => before);
  }

  /** When the key was locked against changes; undefined if it was not. */
  lockedSince(key: Uint8Array): Timestamp | undefined {
    return this.#unchanged.get(keyString(key));
  }

  /** Whether the key has been locked against removal since then, or longer. */
  isKeptAt(key: Uint8Array, timestamp: Timestamp): boolean {
    const since = this.#kept.get(keyString(key));
    return since !== undefined && !isBefore(timestamp, since);
  }

  /**
   * Works out the expectations of very many keys in slices. No more may be expected or written afterwards. Undefined if there are few.
   */
  prepareExpectations(isWritten: (key: Uint8Array) => boolean): Promise<void> | undefined {
    this.#prepared = undefined;
    const areMany = this.#unchanged.size + this.#kept.size > sliceKeys;
    return areMany ? this.#prepareExpectations(isWritten) : undefined;
  }

  async #prepareExpectations(isWritten: (key: Uint8Array) => boolean): Promise<void> {
    const prepared: Expectation[] = [];
    for (const held of [this.#unchanged, this.#kept]) {
      const slice: (readonly [string, Timestamp])[] = [];
      for (const entry of held) {
        if (slice.push(entry) < sliceKeys) continue;
        prepared.push(...expectationsOfKeys(slice.splice(0), isWritten, held === this.#kept));
        await this.#node.runtime.clock.yield();
      }
      prepared.push(...expectationsOfKeys(slice, isWritten, held === this.#kept));
    }
    this.#prepared = prepared;
  }

  /** What the commit must check, except for keys that it writes and checks anyway. */
  expectations(isWritten: (key: Uint8Array) => boolean): readonly Expectation[] {
    if (this.#prepared !== undefined) return this.#prepared;
    const kept = expectationsOfKeys(this.#kept, isWritten, true);
    if (this.#unchanged.size === 0) return kept;
    return expectationsOfKeys(this.#unchanged, isWritten, false).concat(kept);
  }

  /** The transaction has ended. The ranges of the committed writes in `written` know that already. */
  release(written: readonly CommitWrite[]): void {
    this.#node.lockWaits.remove(this.#transaction);
    const { router } = this.#node;
    const asked = this.#asked.spans;
    const writtenRanges =
      asked.length > fewRangesMax
        ? new Set(written.map(({ key }) => router.find(key)?.descriptor.rangeId))
        : undefined;
    const spans = asked.filter((span) => {
      // If the range has been divided since, whoever waits there asks this node, and learns that it is over.
      const location = router.find(span.start);
      const range = location?.descriptor.span ?? span;
      const isTold =
        (location && writtenRanges?.has(location.descriptor.rangeId)) ??
        written.some(({ key }) => containsKey(range, key));
      if (isTold) return false;
      return location === undefined || !this.#unlockHere(location, span);
    });
    if (spans.length > 0) void this.#unlock(spans, 0);
  }

  /** False: the range is on another node, or has changed. */
  #unlockHere(location: RangeLocation, span: Span): boolean {
    const { router } = this.#node;
    if (!router.isHere(location)) return false;
    const { transactionId } = this.#transaction.owner;
    const request = { kind: "unlock", transactionId, spans: [span], savepoints: 0 } as const;
    return router.executeHere(location.descriptor.rangeId, request)?.kind === "unlocked";
  }

  /** If a range does not answer, others will release its locks. */
  async #unlock(spans: readonly Span[], savepoints: number): Promise<void> {
    const { router, runtime } = this.#node;
    const { transactionId } = this.#transaction.owner;
    try {
      await overRanges(
        spans,
        (items) => partsOfSpans(router, items),
        async ({ location, items }) => {
          const start = items[0]?.start ?? location.descriptor.span.start;
          const request = { kind: "unlock", transactionId, spans: items, savepoints } as const;
          const answer = await router.execute(start, request);
          assert(isMoved(answer) || answer.kind === "unlocked", "an unlock had another answer");
          return answer;
        },
      );
    } catch (error) {
      if (!isSqlError(error)) throw error;
      runtime.log.debug("locks were left for others to release", { error: error.message });
    }
  }

  #note({ descriptor }: RangeLocation, keys: readonly Uint8Array[]): void {
    this.#asked.note(descriptor, keys, this.#savepoints);
  }

  /**
   * Finds out who is in the way. Returns transactions that are over, so that the next request can report
   * them.
   */
  async #look(
    { keys, blockers }: BlockedResponse,
    { strength, conflict }: LockOptions,
    patience: Patience,
  ): Promise<readonly TransactionId[]> {
    const [key] = keys;
    assert(key !== undefined, "blocked at no key");
    const { lockWaits } = this.#node;
    lockWaits.waiting(this.#transaction, { key, strength, blockers });
    const ended = await lockWaits.look(this.#transaction);
    if (ended.length > 0) return ended;
    // Nobody is in the way yet where the leaseholder waits for reclaims.
    const isUndecided = blockers.length === 0 && isAdvisoryLockKey(key);
    if (conflict === "fail" && !isUndecided) throw notAvailable();
    patience.expectLeft(key);
    return ended;
  }

  /**
   * Handles undecided writes of others: waits for them, or returns the names of keys to be skipped. This
   * cannot cause a deadlock, because transactions with such writes do not wait for locks.
   */
  async #resolveIntents(
    { intents }: IntentsResponse,
    { conflict, strength }: LockOptions,
    patience: Patience,
    wanted: readonly Uint8Array[],
  ): Promise<readonly string[]> {
    const { resolver, lockWaits } = this.#node;
    const [met] = intents;
    assert(met !== undefined, "no intents in the way");
    const { signal } = this.#options;
    if (conflict === "wait") {
      lockWaits.waiting(this.#transaction, { key: met.key, strength: undefined, blockers: [] });
      const isPointless = () => patience.isOver(met.key);
      const way = await resolver.resolveIntents(
        intents,
        { kind: "writer", holds: undefined },
        // After a load there may be an intent at each of the keys.
        { signal, isPointless, within: spanLocked(wanted, strength) },
      );
      if (way.kind === "giveUp") patience.expectLeft(way.key);
      return [];
    }
    const pending = new Set<string>();
    await resolver.resolveIntents(
      intents,
      { kind: "reader", timestamp: zeroTimestamp },
      { signal, onIgnored: ({ id }) => pending.add(hex(id)) },
    );
    const keys = intents.filter(({ transaction }) => pending.has(hex(transaction.id)));
    if (keys.length > 0 && conflict === "fail") throw notAvailable();
    return keys.map(({ key }) => keyString(key));
  }
}

function expectationsOfKeys(
  sinceByName: Iterable<readonly [string, Timestamp]>,
  isWritten: (key: Uint8Array) => boolean,
  onlyRemovals: boolean,
): Expectation[] {
  const seen: Seen[] = [];
  for (const [name, since] of sinceByName) {
    const key = keyOf(name);
    if (!isWritten(key)) seen.push({ span: { start: key, end: keyAfter(key) }, since });
  }
  return expectationsOf(seen, onlyRemovals ? "kept" : "locked");
}

/** Where the lock meets intents of others. */
function spanLocked(
  keys: readonly Uint8Array[],
  strength: LockOptions["strength"],
): Span | undefined {
  const tableId = keys[0] === undefined ? undefined : tableIdOf(keys[0]);
  if (isTableLock(strength) && tableId !== undefined) return tableSpan(tableId);
  return spanCovering(keys.map((key) => ({ key })));
}

/** Whether a request that waits for no row has met the lock of a table. */
function isAtTable({ keys }: BlockedResponse, request: LockRequest): boolean {
  const met = keyAt(keys, 0);
  return request.conflict !== "wait" && !request.keys.some((key) => equalBytes(key, met));
}

function notAvailable(): SqlError {
  return new SqlError("lock_not_available", "could not obtain lock on a key");
}

/** Combines the answer about the requested keys with the others, up to the point where it stopped. */
function partOf(
  location: RangeLocation,
  all: readonly Uint8Array[],
  wanted: readonly Uint8Array[],
  answer: LockedResponse | undefined,
): LockedPart {
  const values: (Uint8Array | undefined)[] = [];
  const skipped = new Set<number>();
  const left = new Set(answer?.skipped);
  let at = 0;
  for (const [place, key] of all.entries()) {
    if (answer !== undefined && at === answer.values.length && key === wanted[at]) break;
    const isTaken = key === wanted[at] && !left.has(at);
    values.push(isTaken ? answer?.values[at] : undefined);
    if (!isTaken) skipped.add(place);
    if (key === wanted[at]) at++;
  }
  return { location, values, skipped, seen: skipped.size === values.length ? undefined : answer };
}

function countWithin(keys: readonly Uint8Array[], span: Span): number {
  let count = 0;
  while (count < keys.length && count < lockKeysMax && containsKey(span, keyAt(keys, count))) {
    count++;
  }
  return count;
}

function keyAt(keys: readonly Uint8Array[], place: number): Uint8Array {
  const key = keys[place];
  assert(key !== undefined, "no key at that place");
  return key;
}
