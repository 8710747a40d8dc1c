import { keyString } from "#base/bytes.ts";
import type { ChurnMap } from "#base/churn-map.ts";
import { tableIdOf, tableSpan } from "#base/keys.ts";
import { withinAny } from "./listed-keys.ts";
import { isTableLock, type LockOwner } from "./lock-owner.ts";
import { findHolder, mayPassTable, strengthOf } from "./locked-key.ts";
import type { Admission, LockedKey, LockPlace, Waiter } from "./locked-key.ts";
import type { OwnedKeys } from "./owned-keys.ts";
import { tableGraceMs, type LockGrace, type LockRequest } from "./range-requests.ts";
import { tagName } from "./transaction-id.ts";

/** Most writers that an answer names. */
const awaitedMax = 256;

export interface GraceRequest extends Pick<
  LockRequest,
  "owner" | "keys" | "strength" | "savepoints"
> {
  readonly grace: LockGrace;
}

export interface Grace {
  readonly awaited: readonly LockOwner[];
  /** Another transaction holds this key, so neither it nor those behind it are locked. */
  readonly stoppedAt: Uint8Array | undefined;
}

/** What a grace needs of a LockTable. */
export interface GracedLocks {
  readonly entries: ChurnMap<string, LockedKey>;
  readonly owned: ChurnMap<string, OwnedKeys>;
  readonly tableKeys: ReadonlySet<string>;
  /** Locks the key, and returns its state for changing. Undefined if that would need a wait. */
  take(place: LockPlace): LockedKey | undefined;
  /** Takes the waiter out of the queue, so that its request goes on. */
  callBack(name: string, waiter: Waiter): void;
}

/** A transaction's first lock in a table, held or waited for. */
type TableWriter = Pick<Waiter, "owner" | "sinceMs">;

/**
 * Locks tables without waiting, and admits the transactions that have locks in them: those go on until `LockTable.endGrace`, and all
 * others wait. Call it again until nobody is awaited. A lock that the owner had before admits only checks of foreign keys. One
 * from a later savepoint than the request's does not count: the owner has only queued for it.
 */
export function lockWithGrace(locks: GracedLocks, request: GraceRequest, nowMs: number): Grace {
  const by = tagName(request.owner.transactionId);
  const writers = writersOfTables(locks, request.keys);
  writers.delete(by);
  const { admissions, stoppedAt } = takeKeys(locks, request, new Set(writers.keys()));
  const awaited = new Set(stoppedAt && writersInTheWay(locks.entries.get(keyString(stoppedAt))));
  for (const names of new Set(admissions.map((admission) => admission.names))) {
    for (const id of request.grace.admitted) names.add(tagName(id));
    for (const name of names) awaited.add(name);
  }
  for (const stuck of sortOutQueues(locks, by)) awaited.delete(stuck);
  const recent = [...writers].filter(
    ([name, { sinceMs }]) => awaited.has(name) && nowMs - sinceMs < tableGraceMs,
  );
  return { awaited: recent.slice(0, awaitedMax).map(([, { owner }]) => owner), stoppedAt };
}

/** The transactions that hold or wait for keys in the tables of these keys, which are in key order. By their names. */
function writersOfTables(
  { owned, entries }: GracedLocks,
  keys: readonly Uint8Array[],
): Map<string, TableWriter> {
  const tableIds = new Set(keys.flatMap((key) => tableIdOf(key) ?? []));
  const isWithin = withinAny([...tableIds].map(tableSpan));
  const writers = new Map<string, TableWriter>();
  for (const [by, { names }] of owned) {
    for (const name of names) {
      if (!isWithin(name)) continue;
      const entry = entries.get(name);
      const first = findHolder(entry, by) ?? entry?.queue.find((waiter) => waiter.by === by);
      if (first !== undefined) writers.set(by, first);
      break;
    }
  }
  return writers;
}

/** Admissions that begin now are for these names. */
function takeKeys(
  locks: GracedLocks,
  { owner, keys, strength, savepoints, grace }: GraceRequest,
  names: Set<string>,
): Pick<Grace, "stoppedAt"> & { readonly admissions: readonly Admission[] } {
  const by = tagName(owner.transactionId);
  const admissions: Admission[] = [];
  for (const key of keys) {
    const before = findHolder(locks.entries.get(keyString(key)), by);
    const isNew = !before?.grants.some(
      (grant) => isTableLock(grant.strength) && grant.savepoints <= savepoints,
    );
    const entry = locks.take({ key, owner, strength, savepoints });
    if (entry === undefined) return { admissions, stoppedAt: key };
    const [holder, ...others] = entry.holders;
    // Another holder of a shared lock keeps the writers out anyway.
    if (holder === undefined || others.length > 0) continue;
    if (isNew || grace.failsAll)
      holder.admission ??= { names, mayWrite: isNew, stopsChecks: false };
    if (holder.admission === undefined) continue;
    holder.admission.stopsChecks ||= grace.failsAll;
    admissions.push(holder.admission);
  }
  return { admissions, stoppedAt: undefined };
}

/**
 * The writers at the key of a table that have waited for an earlier lock of it, if they alone are there. Behind another table lock
 * there is nobody to wait for: its queue is fairer than asking again.
 */
function writersInTheWay(entry: LockedKey | undefined): readonly string[] {
  const { holders = [], queue = [] } = entry ?? {};
  const strengths = [...holders.map(strengthOf), ...queue.map(({ strength }) => strength)];
  const areWriters = strengths.every((strength) => strength === "keyShare");
  return areWriters ? [...holders, ...queue].map(({ by }) => by) : [];
}

/** Calls back those that have queued at the transaction's tables before they were admitted. Returns those that no admission can help. */
function sortOutQueues(locks: GracedLocks, by: string): readonly string[] {
  const stuck: string[] = [];
  for (const name of locks.tableKeys) {
    const entry = locks.entries.get(name);
    const holder = findHolder(entry, by);
    if (entry === undefined || holder === undefined) continue;
    const isOpen = holder.admission?.mayWrite === true && entry.holders.length === 1;
    for (const waiter of [...entry.queue]) {
      if (!isOpen || waiter.strength !== "keyShare") stuck.push(waiter.by);
      else if (mayPassTable(entry, waiter.by, false)) locks.callBack(name, waiter);
    }
  }
  return stuck;
}
