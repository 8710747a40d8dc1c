import { assert } from "#base/assert.ts";
import { compareBytes, keyOf, keyString } from "#base/bytes.ts";
import { ChurnMap } from "#base/churn-map.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { keyMin, tableIdOf, wholeSpan } from "#base/keys.ts";
import { containsKey } from "#base/spans.ts";
import { allSteps } from "#base/steps.ts";
import { findWrite, type KeyWrite, type OrderedWrites } from "#storage/write-batch.ts";
import { ExpiringMap } from "./expiring-map.ts";
import { clockOffsetMsMax, type HlcClock } from "./hlc-clock.ts";
import { firstNames, listedKeys, withinAny } from "./listed-keys.ts";
import { isTableLock } from "./lock-owner.ts";
import type { LockOwner, LockRecord } from "./lock-owner.ts";
import {
  findBlockers,
  findHolder,
  findPlace,
  heldAlone,
  isBlocked,
  isOwned,
  isWeaker,
  mayPassTable,
  remove,
  strengthOf,
  unshared,
} from "./locked-key.ts";
import type { LockedKey, LockPlace, WaitEnded, Waiter } from "./locked-key.ts";
import { OwnedKeys } from "./owned-keys.ts";
import { lockWithGrace, type Grace, type GracedLocks, type GraceRequest } from "./table-grace.ts";
import { tagName } from "./transaction-id.ts";

/** Most keys with locks, in all ranges of a node. Beyond this, locks are granted but not recorded. */
const keysMax = 1_000_000;
/** Most keys whose waits are counted, in each of two generations. */
const waitedKeysMax = 1_024;
/** Most holders that are listed as blockers. */
const blockersMax = 16;
/** Most blocked keys of a commit that are listed. */
const keysNamedMax = 64;
/** Fewer keys of a transaction are released one by one in any case. */
const manyKeys = 1_024;
/** Who waits for a holder that has had a row for so long keeps nobody else waiting. */
const longHoldMs = 500;

export interface ListedLocks {
  readonly records: readonly Omit<LockRecord, "rangeId">[];
  readonly total: number;
}

/**
 * The row locks in the ranges that one node serves.
 *
 * - No two transactions hold the same key in conflicting strengths.
 * - A transaction that waits for a key gets it before all later ones that conflict with it. A holder that
 *   wants a stronger lock goes first, because the others wait for it anyway.
 * - At a row, that order ends where a holder stays long. Otherwise one DELETE behind an import would stop all who insert children of
 *   that row, and close cycles that PostgreSQL does not have, which lets them pass at once.
 * - A request may leave its place in the queue temporarily. The place is kept, and conflicting transactions
 *   wait behind it.
 * - A table lock is one key in each of the table's ranges. Transactions that write to the table or lock a row
 *   wait at one of those keys for a shared lock. During its grace, those do not that were at work in the table before it.
 * - Locks only make others wait. They are lost with the node and may be lost when a lease moves; commits
 *   check for conflicts themselves. So any lock may be forgotten at any time. Holders of advisory locks ask whether theirs was.
 *
 * Pure: the caller passes the time.
 */
export class LockTable {
  /** By the key's bytes as a latin1 string. */
  #keys = new ChurnMap<string, LockedKey>();
  /** By the name of their transaction. None is empty. */
  readonly #owned = new ChurnMap<string, OwnedKeys>();
  /** Names of keys with a table lock, or with transactions that waited for one. */
  readonly #tableKeys = new Set<string>();
  /** By the name of the key. */
  readonly #waits = new ExpiringMap<number>(waitedKeysMax);
  /** By the id of the table. */
  readonly #changes = new ExpiringMap<Timestamp>(waitedKeysMax);
  /** Until this monotonic time, advisory locks are granted only to those who had them; see LockHandover. */
  reclaimsUntilMs = -Infinity;
  readonly #keysMax: number;
  /** That of the last key that was free. */
  #lastAlone: LockedKey | undefined;

  constructor(keysMaximum = keysMax) {
    this.#keysMax = keysMaximum;
  }

  /** Number of keys that are held or waited for. */
  get count(): number {
    return this.#keys.size;
  }

  /** Whether some transaction has locked a table, or waited for one that was. */
  get hasTableLocks(): boolean {
    return this.#tableKeys.size > 0;
  }

  /** Whether the key is held or waited for. */
  has(key: Uint8Array): boolean {
    return this.#keys.size > 0 && this.#keys.has(keyString(key));
  }

  /** Whether the transaction has held the key since that time, by another node's clock. No lock is lost and granted again within their offset. */
  isHeldBy(transactionId: Uint8Array, key: Uint8Array, sinceMs = Infinity): boolean {
    const holder = findHolder(this.#keys.get(keyString(key)), tagName(transactionId));
    return holder !== undefined && holder.sinceMs <= sinceMs + clockOffsetMsMax;
  }

  /** False if no other transaction holds or waits for the key, or for any key. */
  mayBlock(transactionId: Uint8Array, key?: Uint8Array): boolean {
    const { size } = this.#owned;
    if (size === 0 || (size === 1 && this.#owned.has(tagName(transactionId)))) return false;
    return key === undefined || this.has(key);
  }

  /** How often the key was waited for, since it last went without that for a turn of the generations. */
  waitsAt(key: Uint8Array): number {
    return this.#waits.count === 0 ? 0 : (this.#waits.get(keyString(key)) ?? 0);
  }

  /** Call it periodically. */
  turn(): void {
    this.#waits.turn();
    this.#changes.turn();
  }

  /** Takes the lock and returns true if nobody is in the way. Otherwise changes nothing. */
  acquire(place: LockPlace, nowMs: number): boolean {
    const name = keyString(place.key);
    const entry = this.#keys.get(name);
    if (entry === undefined) {
      if (this.#keys.size < this.#keysMax) this.#grantFree(name, place, nowMs);
      return true;
    }
    const by = tagName(place.owner.transactionId);
    const passesUpToMs = isRow(place.key) ? nowMs - longHoldMs : -Infinity;
    if (isBlocked(entry, by, place.strength, true, passesUpToMs)) return false;
    // Nothing changes for the only holder if it asks for what it has.
    const own = entry.isShared ? entry.holders[0] : undefined;
    if (own?.by === by && !isWeaker(strengthOf(own), place.strength)) return true;
    this.#grant(name, this.#toChange(name, entry), place, nowMs);
    return true;
  }

  /**
   * Queues for a lock that could not be acquired, at the transaction's existing place or at the end. Calls
   * `go` once, unless the transaction leaves the place before.
   */
  wait(place: LockPlace, nowMs: number, go: WaitEnded): void {
    const name = keyString(place.key);
    const entry = this.#keys.get(name);
    assert(entry !== undefined, "a key without locks is not waited for");
    const by = tagName(place.owner.transactionId);
    const known = findPlace(entry, by, place.strength);
    if (known !== undefined) {
      known.go = go;
      return;
    }
    const { owner, strength, savepoints, takesPending } = place;
    const { queue } = this.#toChange(name, entry);
    const sinceMs = nowMs;
    this.#waits.set(name, (this.#waits.get(name) ?? 0) + 1);
    queue.push({ owner, strength, savepoints, takesPending, by, sinceMs, go, pauses: 0 });
    if (isTableLock(place.strength)) this.#tableKeys.add(name);
    this.#own(by, name, savepoints);
  }

  /**
   * Leaves the place temporarily. The returned function gives it up for good, unless the transaction has come
   * back to it.
   */
  pause(place: LockPlace): (nowMs: number) => void {
    const name = keyString(place.key);
    const by = tagName(place.owner.transactionId);
    const entry = this.#keys.get(name);
    const waiter = entry === undefined ? undefined : findPlace(entry, by, place.strength);
    if (waiter === undefined) return () => undefined;
    waiter.go = undefined;
    const pauses = ++waiter.pauses;
    return (nowMs) => {
      if (waiter.go === undefined && waiter.pauses === pauses) this.#leave(name, waiter, nowMs);
    };
  }

  /** The holders that this place waits for, and then those in the queue through whom it waits for other holders. */
  blockersOf({ key, owner, strength }: LockPlace): readonly LockOwner[] {
    const entry = this.#keys.get(keyString(key));
    if (entry === undefined) return [];
    const options = { holdersMax: blockersMax, mayPass: isRow(key) };
    return findBlockers(entry, tagName(owner.transactionId), strength, options);
  }

  /**
   * The key at which the transaction must wait before it writes or locks any of these keys, because another
   * one has locked their table or waits to lock it. Prefers a key inside the span. The transaction may
   * already be waiting there. The check of a foreign key only waits for a lock that stops checks.
   */
  tableKey(
    transactionId: Uint8Array,
    keys: readonly { readonly key: Uint8Array }[],
    {
      span,
      isCheck = false,
    }: { readonly span?: Span | undefined; readonly isCheck?: boolean } = {},
  ): Uint8Array | undefined {
    if (!this.hasTableLocks) return undefined;
    const by = tagName(transactionId);
    const tables = new Set(keys.map(({ key }) => tableIdOf(key)));
    let found: Uint8Array | undefined;
    for (const name of this.#tableKeys) {
      const entry = this.#keys.get(name);
      const key = keyOf(name);
      if (entry === undefined || !tables.has(tableIdOf(key))) continue;
      if (mayPassTable(entry, by, isCheck)) continue;
      const isWaiting = entry.queue.some((waiter) => waiter.by === by);
      if (!isWaiting && !isBlocked(entry, by, "keyShare")) continue;
      found = key;
      if (span === undefined || containsKey(span, found)) break;
    }
    return found;
  }

  /** Whether the key is that of a table whose lock lets the transaction write on. */
  admits(transactionId: Uint8Array, key: Uint8Array): boolean {
    const entry = this.hasTableLocks ? this.#keys.get(keyString(key)) : undefined;
    return entry !== undefined && mayPassTable(entry, tagName(transactionId), false);
  }

  /** See table-grace.ts. */
  lockWithGrace(request: GraceRequest, nowMs: number): Grace {
    const locks: GracedLocks = {
      entries: this.#keys,
      owned: this.#owned,
      tableKeys: this.#tableKeys,
      take: (place) => {
        const name = keyString(place.key);
        const entry = this.acquire(place, nowMs) ? this.#keys.get(name) : undefined;
        return entry && this.#toChange(name, entry);
      },
      callBack: (name, waiter) => {
        this.#leave(name, waiter, nowMs);
        waiter.go?.("admitted");
      },
    };
    return lockWithGrace(locks, request, nowMs);
  }

  /** From now on the transaction's locks at these keys keep all other writers out. */
  endGrace(transactionId: Uint8Array, keys: readonly Uint8Array[]): void {
    for (const key of keys) {
      const holder = findHolder(this.#keys.get(keyString(key)), tagName(transactionId));
      if (holder?.admission !== undefined) holder.admission = undefined;
    }
  }

  /** Call it before the release of a transaction that has ended. The node's clock has passed its commit by then. */
  noteChanges(transactionId: Uint8Array, hlc: Pick<HlcClock, "now">): void {
    if (!this.hasTableLocks) return;
    const by = tagName(transactionId);
    for (const name of this.#tableKeys) {
      if (findHolder(this.#keys.get(name), by)?.admission?.stopsChecks !== true) continue;
      this.#changes.set(String(tableIdOf(keyOf(name))), hlc.now());
    }
  }

  /**
   * When a change of the key's table has ended, if that was lately. A statement may have been planned before the change, and ask for its
   * first row after it.
   */
  changedAt(key: Uint8Array): Timestamp | undefined {
    return this.#changes.count === 0 ? undefined : this.#changes.get(String(tableIdOf(key)));
  }

  /** When the transaction got its shared lock on the table; undefined if it has none. */
  tableShareMs(transactionId: Uint8Array, key: Uint8Array): number | undefined {
    if (!this.hasTableLocks) return undefined;
    const by = tagName(transactionId);
    for (const name of this.#tableKeys) {
      const holder = findHolder(this.#keys.get(name), by);
      if (holder === undefined || isTableLock(strengthOf(holder))) continue;
      if (tableIdOf(keyOf(name)) === tableIdOf(key)) return holder.sinceMs;
    }
    return undefined;
  }

  /**
   * Those keys of a commit that others have locked, in key order, or the key at which another transaction has
   * locked their table. `samples` have a key of each table that is written.
   */
  blockedWrites(
    transactionId: Uint8Array,
    samples: readonly KeyWrite[],
    writes: OrderedWrites = samples,
  ): readonly Uint8Array[] {
    if (!this.mayBlock(transactionId)) return [];
    const tableKey = this.tableKey(transactionId, samples);
    if (tableKey !== undefined) return [tableKey];
    const by = tagName(transactionId);
    const blocked: Uint8Array[] = [];
    const look = (entry: LockedKey | undefined, { key, value }: KeyWrite): void => {
      if (entry === undefined || blocked.length >= keysNamedMax) return;
      const strength = value === undefined ? "update" : "noKeyUpdate";
      if (isBlocked(entry, by, strength)) blocked.push(key);
    };
    if (writes.length <= this.#keys.size) {
      for (let at = 0, write = writes.at(0); write !== undefined; write = writes.at(++at)) {
        look(this.#keys.get(keyString(write.key)), write);
      }
      return blocked;
    }
    const first = keyString(writes.at(0)?.key ?? keyMin);
    const last = keyString(writes.at(writes.length - 1)?.key ?? keyMin);
    for (const [name, entry] of this.#keys) {
      // Most locks are the transaction's own, or lie in other tables.
      if (name < first || name > last) continue;
      const write = isBlocked(entry, by, "update") ? findWrite(writes, keyOf(name)) : undefined;
      if (write !== undefined) look(entry, write);
    }
    return blocked.sort(compareBytes);
  }

  /**
   * Releases what a finished transaction holds or waits for. `within` limits this to a span, or else `savepoints` to
   * locks taken after so many savepoints. Accepts the transaction's id or its tag.
   */
  release(transactionId: Uint8Array, nowMs: number, within?: Span, savepoints = 0): void {
    assert(within === undefined || savepoints === 0, "a rollback concerns all ranges");
    if (this.#owned.size === 0) return;
    const by = tagName(transactionId);
    const owned = this.#owned.get(by);
    if (owned === undefined) return;
    if (within !== undefined && !owned.areAllWithin(within)) {
      const names = owned.takeWithin(within);
      if (owned.names.size === 0) this.#owned.delete(by);
      const isMost = this.#isMost(names.length);
      this.#releaseDisowned(by, isMost ? this.#keepOthers(by, within) : names, nowMs);
    } else if (savepoints === 0) {
      this.#owned.delete(by);
      const isMost = this.#isMost(owned.names.size);
      this.#releaseDisowned(by, isMost ? this.#keepOthers(by, wholeSpan) : owned.names, nowMs);
    } else {
      for (const name of owned.takeSince(savepoints)) {
        const entry = this.#keys.get(name);
        if (entry !== undefined) this.#giveUp(name, entry, { by, savepoints }, nowMs);
      }
    }
  }

  /** The keys that others wait for or hold, too, are given up one by one. All others just go. */
  #releaseDisowned(by: string, names: Iterable<string>, nowMs: number): void {
    for (const name of names) {
      const entry = this.#keys.get(name);
      if (entry === undefined) continue;
      if (entry.holders.length === 1 && entry.queue.length === 0) this.#remove(name);
      else this.#giveUp(name, entry, { by, savepoints: 0 }, nowMs);
    }
  }

  /** To remove a key takes about as long as to add one, so a transaction that gives up most of them leaves a new map behind. */
  #isMost(keyCount: number): boolean {
    return keyCount >= manyKeys && keyCount >= 4 * this.#countOwned();
  }

  #countOwned(): number {
    let count = 0;
    for (const { names } of this.#owned.values()) count += names.size;
    return count;
  }

  /** Drops the keys that have no owner any more. Returns the transaction's keys in the span that stay, since others hold them too or wait for them. */
  #keepOthers(by: string, span: Span): readonly string[] {
    const kept = new ChurnMap<string, LockedKey>();
    for (const owned of this.#owned.values()) {
      for (const name of owned.names) {
        const entry = this.#keys.get(name);
        if (entry !== undefined) kept.set(name, entry);
      }
    }
    this.#keys = kept;
    for (const name of this.#tableKeys) if (!kept.has(name)) this.#tableKeys.delete(name);
    const isWithin = withinAny([span]);
    return [...kept].flatMap(([name, entry]) => (isWithin(name) && isOwned(entry, by) ? name : []));
  }

  /**
   * Releases the key of a transaction whose commit is pending, if the next in line takes pending values. With an empty queue,
   * the `newcomer` is next.
   */
  passOn(tag: Uint8Array, key: Uint8Array, nowMs: number, newcomer?: LockPlace): void {
    const name = keyString(key);
    const entry = this.#keys.get(name);
    if (entry === undefined || (entry.queue[0] ?? newcomer)?.takesPending !== true) return;
    const by = tagName(tag);
    // All who wait ask again several times a second, and only the first finds it there.
    if (findHolder(entry, by) !== undefined)
      this.#giveUp(name, entry, { by, savepoints: 0 }, nowMs);
  }

  /** The transactions that have held the first of their keys since this time, or longer. */
  holdersSince(sinceMs: number): readonly LockOwner[] {
    const owners: LockOwner[] = [];
    for (const [by, { names }] of this.#owned) {
      const [name = ""] = names;
      const holder = findHolder(this.#keys.get(name), by);
      if (holder !== undefined && holder.sinceMs <= sinceMs) owners.push(holder.owner);
    }
    return owners;
  }

  /** Drops all locks in the span, because another node serves it now. */
  forget(span: Span): void {
    const isWithin = withinAny([span]);
    for (const [name, entry] of this.#keys) {
      if (!isWithin(name)) continue;
      this.#remove(name);
      const { holders, queue } = entry;
      for (const { by } of [...holders, ...queue]) this.#disown(by, name);
      for (const waiter of queue) waiter.go?.("gone");
    }
  }

  /**
   * The holders and waiters of up to `countMax` keys, and the number of those of all keys in the spans, which are in key order. Keys with
   * waiting transactions come first; then they are in key order. It takes a step for some thousands of keys.
   */
  *records(
    spans: readonly Span[],
    countMax = Infinity,
  ): Generator<undefined, ListedLocks, undefined> {
    const { names, total } = yield* firstNames(this.#keys, spans, countMax);
    const records: Omit<LockRecord, "rangeId">[] = [];
    for (const { key, holders, queue } of listedKeys(this.#keys, names)) {
      for (const holder of holders) {
        const { owner, sinceMs } = holder;
        const strength = strengthOf(holder);
        records.push({ key, owner, strength, sinceMs, isGranted: true, queuePlace: 0 });
      }
      for (const [at, { owner, strength, sinceMs }] of queue.entries()) {
        records.push({ key, owner, strength, sinceMs, isGranted: false, queuePlace: at + 1 });
      }
    }
    return { records, total };
  }

  /**
   * The locks of the same keys, in the order in which another table must acquire them to reach the same state. A table lock that still admits
   * writers is left out, since it would arrive as one that does not. The next round of its grace takes it there.
   */
  grants(
    spans: readonly Span[],
    countMax = Infinity,
  ): readonly (LockPlace & { readonly sinceMs: number })[] {
    const { names } = allSteps(firstNames(this.#keys, spans, countMax));
    return listedKeys(this.#keys, names).flatMap(({ key, holders }) =>
      holders.flatMap(({ owner, sinceMs, grants, admission }) =>
        admission?.mayWrite === true
          ? []
          : grants.map((grant) => ({ key, owner, sinceMs, ...grant })),
      ),
    );
  }

  /** The grants and places that a transaction has got at one key after so many savepoints. */
  #giveUp(
    name: string,
    entry: LockedKey,
    { by, savepoints }: Pick<Waiter, "by" | "savepoints">,
    nowMs: number,
  ): void {
    const isGivenUp = (each: { readonly savepoints: number }) => each.savepoints >= savepoints;
    if (entry.isShared) {
      if (entry.holders[0]?.by !== by || !entry.holders[0].grants.every(isGivenUp)) return;
      this.#disown(by, name);
      this.#remove(name);
      return;
    }
    remove(entry.holders, (each) => {
      if (each.by === by) remove(each.grants, isGivenUp);
      return each.grants.length === 0;
    });
    const gone = remove(entry.queue, (each) => each.by === by && isGivenUp(each));
    if (!isOwned(entry, by)) this.#disown(by, name);
    for (const waiter of gone) waiter.go?.("gone");
    this.#letGo(name, entry, nowMs);
  }

  #leave(name: string, waiter: Waiter, nowMs: number): void {
    const entry = this.#keys.get(name);
    if (entry === undefined || remove(entry.queue, (each) => each === waiter).length === 0) return;
    if (!isOwned(entry, waiter.by)) this.#disown(waiter.by, name);
    this.#letGo(name, entry, nowMs);
  }

  /** Nearly all keys keep their one holder, and take no memory but for their names. */
  #grantFree(name: string, place: LockPlace, nowMs: number): void {
    const entry = (this.#lastAlone = heldAlone(place, nowMs, this.#lastAlone));
    this.#keys.set(name, entry);
    if (isTableLock(place.strength)) this.#tableKeys.add(name);
    for (const { by } of entry.holders) this.#own(by, name, place.savepoints);
  }

  #toChange(name: string, entry: LockedKey): LockedKey {
    if (!entry.isShared) return entry;
    const own = unshared(entry);
    this.#keys.set(name, own);
    return own;
  }

  #grant(name: string, entry: LockedKey, place: Omit<LockPlace, "key">, nowMs: number): void {
    assert(!entry.isShared, "the state of many keys is not changed for one");
    const { owner, strength, savepoints } = place;
    const by = tagName(owner.transactionId);
    remove(entry.queue, (waiter) => waiter.by === by && waiter.strength === strength);
    if (isTableLock(strength)) this.#tableKeys.add(name);
    const held = findHolder(entry, by);
    if (held === undefined) {
      entry.holders.push({ owner, by, grants: [{ strength, savepoints }], sinceMs: nowMs });
      this.#own(by, name, savepoints);
    } else if (isWeaker(strengthOf(held), strength)) {
      remove(held.grants, (weaker) => weaker.savepoints >= savepoints);
      held.grants.push({ strength, savepoints });
      this.#own(by, name, savepoints);
    }
  }

  /** A transaction left the key: grants what is possible now, in the order of arrival. */
  #letGo(name: string, entry: LockedKey, nowMs: number): void {
    for (const waiter of [...entry.queue]) {
      const { go } = waiter;
      if (go === undefined || isBlocked(entry, waiter.by, waiter.strength, true)) continue;
      this.#grant(name, entry, waiter, nowMs);
      go("granted");
    }
    if (entry.holders.length === 0 && entry.queue.length === 0) this.#remove(name);
  }

  #remove(name: string): void {
    this.#keys.delete(name);
    if (this.hasTableLocks) this.#tableKeys.delete(name);
  }

  #own(by: string, name: string, savepoints: number): void {
    let owned = this.#owned.get(by);
    if (owned === undefined) this.#owned.set(by, (owned = new OwnedKeys()));
    owned.add(name, savepoints);
  }

  #disown(by: string, name: string): void {
    const names = this.#owned.get(by)?.names;
    names?.delete(name);
    if (names?.size === 0) this.#owned.delete(by);
  }
}

/** Advisory locks keep their order, as in PostgreSQL. */
function isRow(key: Uint8Array): boolean {
  return tableIdOf(key) !== undefined;
}
