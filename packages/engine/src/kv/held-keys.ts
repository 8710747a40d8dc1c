import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import { isBefore, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import { lockKeysMax, type LockRequest } from "#range/range-requests.ts";
import type { LockedResponse } from "#range/range-responses.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { firstOf, isMoved, overRanges, partsOfKeys, type RangePart } from "./over-ranges.ts";

export interface WantedLock extends Pick<LockRequest, "owner" | "strength" | "savepoints"> {
  /** As in `LockPick`. */
  readonly count: number;
  readonly unchangedSince: Timestamp | undefined;
  readonly signal: AbortSignal | undefined;
  /** Called before some of these keys, which are in key order, may be locked. */
  readonly locking: (part: RangePart<Uint8Array>) => void;
  /** These keys are locked as if by a request of their own. */
  readonly granted: (part: RangePart<Uint8Array>, answer: LockedResponse) => void;
}

/** See `KvTransaction.findHeld`. It takes one request for each range, and all of them at once. */
export async function findHeldKeys(
  { router, knobs }: TransactionNode,
  keys: readonly Uint8Array[],
  { owner, strength, savepoints, count, unchangedSince, signal, locking, granted }: WantedLock,
): Promise<ReadonlySet<number>> {
  assert(keys.length <= lockKeysMax, "too many keys for one look");
  if (knobs.clusterVersion < 17) return new Set();
  const mayPick = knobs.clusterVersion >= 18;
  const places = keys.map((key, place) => ({ key, place }));
  if (!mayPick) places.sort((a, b) => compareBytes(a.key, b.key));
  const held = await overRanges(
    places,
    (items) => partsOfKeys(router, items, ({ key }) => key, signal),
    async ({ location, items }) => {
      const wanted = items.map(({ key }) => key);
      // No range knows how many the others will find.
      const pick = { count: items.length === keys.length ? count : 0, unchangedSince };
      if (mayPick && pick.count > 0) locking({ location, items: wanted.toSorted(compareBytes) });
      const request: LockRequest = {
        kind: "lock",
        owner,
        keys: wanted,
        strength,
        savepoints,
        conflict: "look",
        waitMs: 0,
        ended: [],
        pick: mayPick ? pick : undefined,
      };
      const answer = await router.execute(firstOf(wanted), request, { signal, location });
      if (isMoved(answer)) return answer;
      assert(answer.kind === "locked", `a look at locks was answered with ${answer.kind}`);
      if (isBefore(zeroTimestamp, answer.writtenAt)) {
        const skipped = new Set(answer.skipped);
        const picked = wanted.filter((_, at) => !skipped.has(at)).slice(0, pick.count);
        granted({ location, items: picked }, answer);
      }
      return answer.skipped.flatMap((at) => items[at]?.place ?? []);
    },
  );
  return new Set(held.flat());
}
