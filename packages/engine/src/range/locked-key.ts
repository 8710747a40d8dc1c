import { assert } from "#base/assert.ts";
import { isTableLock, type LockOwner, type LockStrength } from "./lock-owner.ts";
import { tagName } from "./transaction-id.ts";

/** A place in the queue for a key. */
export interface LockPlace {
  readonly key: Uint8Array;
  readonly owner: LockOwner;
  readonly strength: LockStrength;
  /**
   * Number of savepoints when the transaction asked. Rolling back to an earlier savepoint releases the lock.
   */
  readonly savepoints: number;
  /** As in LockRequest. */
  readonly takesPending?: boolean | undefined;
}

interface Holder {
  readonly owner: LockOwner;
  /** The owner's name in this table. It is made of the tag, because commits do not have the whole id. */
  readonly by: string;
  /** Never empty. Each grant is stronger than the one before, and was taken after more savepoints. */
  readonly grants: Pick<LockPlace, "strength" | "savepoints">[];
  readonly sinceMs: number;
  /** Of a table lock during its grace. */
  admission?: Admission | undefined;
}

export interface Admission {
  /** Of the transactions that were at work in the table before. */
  readonly names: Set<string>;
  /** Otherwise they may only go on checking foreign keys to it: the holder may have read its rows. */
  readonly mayWrite: boolean;
  /** The checks of all others wait. They pass any other table lock. */
  stopsChecks: boolean;
}

export interface Waiter extends Omit<LockPlace, "key"> {
  readonly by: string;
  readonly sinceMs: number;
  /** Undefined while no request waits at this place. */
  go: WaitEnded | undefined;
  /** How often requests have left the place temporarily. */
  pauses: number;
}

/**
 * `granted`: the transaction has the lock. `gone`: the place was removed, because its transaction is over or
 * its range is served elsewhere. `admitted`: the lock of a table lets it by after all.
 */
export type WaitOutcome = "granted" | "gone" | "admitted";
export type WaitEnded = (outcome: WaitOutcome) => void;

/** Who holds a key, and who waits for it. */
export interface LockedKey {
  /** It has one holder with one grant, and may stand for many keys. So it never changes: `unshared` makes one that may. */
  readonly isShared: boolean;
  /** One entry for each transaction. */
  readonly holders: Holder[];
  /** In the order of arrival. */
  readonly queue: Waiter[];
}

/** From the weakest to the strongest: of several locks of a key, a transaction keeps the strongest. */
const strengths = [
  "keyShare",
  "share",
  "noKeyUpdate",
  "update",
  "tableShare",
  "table",
] as const satisfies readonly LockStrength[];

/** PostgreSQL's table 13.3, plus the table locks: they conflict with all, but for a shared one with others of its kind. */
const excluded: Readonly<Record<LockStrength, readonly LockStrength[]>> = {
  keyShare: ["update", "tableShare", "table"],
  share: ["noKeyUpdate", "update", "tableShare", "table"],
  noKeyUpdate: ["share", "noKeyUpdate", "update", "tableShare", "table"],
  update: strengths,
  tableShare: strengths.filter((strength) => strength !== "tableShare"),
  table: strengths,
};

function excludes(a: LockStrength, b: LockStrength): boolean {
  return excluded[a].includes(b);
}

export function isWeaker(one: LockStrength, other: LockStrength): boolean {
  return strengths.indexOf(one) < strengths.indexOf(other);
}

/** The state of a key that was free. `last` itself if that is the same, as for the keys of one request. */
export function heldAlone(
  place: LockPlace,
  sinceMs: number,
  last: LockedKey | undefined,
): LockedKey {
  const { owner, strength, savepoints } = place;
  const holder = last?.holders[0];
  if (last !== undefined && holder?.owner === owner && holder.sinceMs === sinceMs) {
    const grant = holder.grants[0];
    if (grant?.strength === strength && grant.savepoints === savepoints) return last;
  }
  const by = tagName(owner.transactionId);
  const holders = [{ owner, by, grants: [{ strength, savepoints }], sinceMs }];
  return { isShared: true, holders, queue: [] };
}

export function unshared({ holders }: LockedKey): LockedKey {
  const copies = holders.map((holder) => ({ ...holder, grants: [...holder.grants] }));
  return { isShared: false, holders: copies, queue: [] };
}

export function strengthOf({ grants }: Holder): LockStrength {
  const last = grants.at(-1);
  assert(last !== undefined, "a holder has a lock");
  return last.strength;
}

export function findHolder(entry: LockedKey | undefined, by: string): Holder | undefined {
  return entry?.holders.find((holder) => holder.by === by);
}

/** Whether a table lock at this key lets the transaction by, although it may exclude it. */
export function mayPassTable({ holders }: LockedKey, by: string, isCheck: boolean): boolean {
  const lockers = holders.filter((holder) => isTableLock(strengthOf(holder)));
  const admits = ({ admission }: Holder): boolean => admission?.names.has(by) === true;
  if (isCheck) return lockers.every((one) => one.admission?.stopsChecks !== true || admits(one));
  return (
    lockers.length > 0 && lockers.every((one) => one.admission?.mayWrite === true && admits(one))
  );
}

/** Whether the transaction holds the key or waits for it. */
export function isOwned({ holders, queue }: LockedKey, by: string): boolean {
  return holders.some((each) => each.by === by) || queue.some((each) => each.by === by);
}

/**
 * Whether a holder of the key or an earlier one in the queue is in the way. `keepsPlace`: the transaction stands where it waits for
 * this strength, if it does; a write comes last. Those in the queue do not count whom a holder excludes that has had the key since `passesUpToMs`.
 */
export function isBlocked(
  { holders, queue }: LockedKey,
  by: string,
  strength: LockStrength,
  keepsPlace = false,
  passesUpToMs = -Infinity,
): boolean {
  let isHeld = false;
  for (const holder of holders) {
    if (holder.by === by) isHeld = true;
    else if (excludes(strengthOf(holder), strength)) return true;
  }
  if (isHeld) return false;
  for (const waiter of queue) {
    if (keepsPlace && waiter.by === by && waiter.strength === strength) break;
    if (waiter.by === by || !excludes(waiter.strength, strength)) continue;
    if (!isStuck(waiter, holders, passesUpToMs)) return true;
  }
  return false;
}

/** Nobody passes one that waits for a table: it is there to keep new writers out. */
function isStuck({ by, strength }: Waiter, holders: readonly Holder[], upToMs: number): boolean {
  const keepsOut = (holder: Holder): boolean =>
    holder.sinceMs <= upToMs && holder.by !== by && excludes(strengthOf(holder), strength);
  return !isTableLock(strength) && holders.some(keepsOut);
}

/**
 * Those through whom a lock waits for holders of the key: the holders that exclude it, and for each strength the first one before it
 * in the queue, if that excludes it and waits for further holders.
 *
 * The rest of the queue waits for the same holders, so no deadlock depends on it. To name it would make every search as long as
 * the queue, and two that are queued anew in the other order would seem to wait for each other. Nor does one depend on those
 * that the lock will pass, if `mayPass`.
 */
export function findBlockers(
  entry: LockedKey,
  by: string,
  strength: LockStrength,
  { holdersMax, mayPass }: { readonly holdersMax: number; readonly mayPass: boolean },
): readonly LockOwner[] {
  const blockers: LockOwner[] = [];
  const tolerated = new Set<LockStrength>();
  let isHeld = false;
  for (const holder of entry.holders) {
    if (holder.by === by) isHeld = true;
    else if (!excludes(strengthOf(holder), strength)) tolerated.add(strengthOf(holder));
    else if (blockers.push(holder.owner) === holdersMax) return blockers;
  }
  if (isHeld || tolerated.size === 0) return blockers;
  const place = findPlace(entry, by, strength);
  const leading = new Set(
    excluded[strength]
      .filter((other) => !mayPass || isTableLock(other))
      .filter((other) => excluded[other].some((held) => tolerated.has(held))),
  );
  for (const waiter of entry.queue) {
    if (waiter === place || leading.size === 0) break;
    if (waiter.by !== by && leading.delete(waiter.strength)) blockers.push(waiter.owner);
  }
  return blockers;
}

export function findPlace(
  { queue }: LockedKey,
  by: string,
  strength: LockStrength,
): Waiter | undefined {
  return queue.find((waiter) => waiter.by === by && waiter.strength === strength);
}

export function remove<Item>(items: Item[], isOut: (item: Item) => boolean): readonly Item[] {
  const removed: Item[] = [];
  for (let at = items.length - 1; at >= 0; at--) {
    const item = items[at];
    if (item === undefined || !isOut(item)) continue;
    removed.push(item);
    if (at === items.length - 1) items.pop();
    else items.splice(at, 1);
  }
  return removed;
}
