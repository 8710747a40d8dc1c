import { assert } from "#base/assert.ts";
import type { LockOwner, LockStrength } from "./lock-owner.ts";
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
 * its range is served elsewhere.
 */
export type WaitEnded = (outcome: "granted" | "gone") => void;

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

/** Whether the transaction holds the key or waits for it. */
export function isOwned({ holders, queue }: LockedKey, by: string): boolean {
  return holders.some((each) => each.by === by) || queue.some((each) => each.by === by);
}

/** The transactions that a lock would have to wait for: holders of the key, and earlier ones in the queue. */
export function findBlockers(
  entry: LockedKey,
  place: Omit<LockPlace, "key">,
  max: number,
): readonly LockOwner[] {
  const { holders, queue } = entry;
  const by = tagName(place.owner.transactionId);
  const blockers: LockOwner[] = [];
  let isHeld = false;
  for (const holder of holders) {
    if (holder.by === by) isHeld = true;
    else if (excludes(strengthOf(holder), place.strength)) blockers.push(holder.owner);
    if (blockers.length >= max) return blockers;
  }
  if (isHeld) return blockers;
  const own = queue.findIndex((each) => each.by === by && each.strength === place.strength);
  // Start with those directly before it: through them one finds the others.
  for (let at = (own < 0 ? queue.length : own) - 1; at >= 0 && blockers.length < max; at--) {
    const waiter = queue[at];
    if (waiter === undefined || waiter.by === by) continue;
    if (excludes(waiter.strength, place.strength)) blockers.push(waiter.owner);
  }
  return blockers;
}

/** Like findBlockers, for a write, which has no place in the queue. */
export function isBlocked(
  { holders, queue }: LockedKey,
  by: string,
  strength: LockStrength,
): boolean {
  let isHeld = false;
  for (const holder of holders) {
    if (holder.by === by) isHeld = true;
    else if (excludes(strengthOf(holder), strength)) return true;
  }
  if (isHeld) return false;
  return queue.some((waiter) => waiter.by !== by && excludes(waiter.strength, strength));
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
