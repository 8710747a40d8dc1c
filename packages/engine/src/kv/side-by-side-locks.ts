import { compareTimestamps, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import { containsKey } from "#base/spans.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import { lockKeysMax } from "#range/range-requests.ts";
import { rangesAtOnce } from "./over-ranges.ts";
import type { Router } from "./router.ts";
import {
  WouldWait,
  type LockAttempt,
  type LockedPart,
  type TransactionLocks,
} from "./transaction-locks.ts";

/** An attempt that fails costs two round trips, so it must be able to save more. */
const remoteRangesMin = 4;

/** Consecutive keys that one request locks. */
export interface KeyRun {
  readonly location: RangeLocation;
  /** The place of the first one among all keys. */
  readonly from: number;
  readonly keys: Uint8Array[];
}

export interface LockedRun {
  readonly from: number;
  readonly part: LockedPart;
}

/** The first runs of the keys, which must be in order. Undefined if too few of them are on other nodes to lock them side by side. */
export function runsWorthLocking(
  router: Pick<Router, "find" | "isHere">,
  keys: readonly Uint8Array[],
): readonly KeyRun[] | undefined {
  const [first, last] = [keys[0], keys.at(-1)];
  if (keys.length < remoteRangesMin || first === undefined || last === undefined) return undefined;
  const start = router.find(first);
  if (start === undefined || containsKey(start.descriptor.span, last)) return undefined;
  const runs: KeyRun[] = [];
  for (const [from, key] of keys.entries()) {
    const run = runs.at(-1);
    if (run !== undefined && containsKey(run.location.descriptor.span, key)) {
      // The keys behind a gap would be held while it is waited for.
      if (run.keys.length === lockKeysMax) break;
      run.keys.push(key);
      continue;
    }
    const location = router.find(key);
    if (location === undefined || runs.length === rangesAtOnce.writes) break;
    runs.push({ location, from, keys: [key] });
  }
  const remote = runs.filter(({ location }) => !router.isHere(location));
  return remote.length >= remoteRangesMin ? runs : undefined;
}

/**
 * Locks all runs in one round trip, if their keys are free. The answers are in the order of their times.
 *
 * Statements avoid deadlocks by waiting for keys in key order. So this waits for none: if one is held, it gives back what it has
 * taken and returns undefined.
 */
export async function lockSideBySide(
  locks: TransactionLocks,
  runs: readonly KeyRun[],
  options: LockAttempt,
  knownAt: Timestamp | undefined,
): Promise<readonly LockedRun[] | undefined> {
  const mark = locks.savepoint();
  const attempt = { ...options, isTentative: true, tentativeMs: 0, takesPending: false };
  const outcomes = await Promise.allSettled(
    runs.map(async ({ from, keys }) => {
      const part = await locks.lockSome(keys, attempt, knownAt);
      // A range that has changed may have taken only some of the keys.
      const isWhole = keys.every((key) => containsKey(part.location.descriptor.span, key));
      return isWhole ? { from, part } : undefined;
    }),
  );
  const locked: LockedRun[] = [];
  for (const outcome of outcomes) {
    if (outcome.status === "rejected") {
      if (!(outcome.reason instanceof WouldWait)) throw outcome.reason;
    } else if (outcome.value !== undefined) locked.push(outcome.value);
  }
  if (locked.length === runs.length) return locked.sort((a, b) => byTime(a.part, b.part));
  locks.rollbackTo(mark);
  return undefined;
}

export function byTime(one: LockedPart, other: LockedPart): number {
  return compareTimestamps(
    one.seen?.timestamp ?? zeroTimestamp,
    other.seen?.timestamp ?? zeroTimestamp,
  );
}
