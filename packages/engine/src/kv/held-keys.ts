import { assert } from "#base/assert.ts";
import { compareBytes } from "#base/bytes.ts";
import type { LockOwner, LockStrength } from "#range/lock-owner.ts";
import { lockKeysMax, type LockRequest } from "#range/range-requests.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { firstOf, isMoved, overRanges, partsOfKeys } from "./over-ranges.ts";

export interface WantedLock {
  readonly owner: LockOwner;
  readonly strength: LockStrength;
  readonly signal: AbortSignal | undefined;
}

/** See `KvTransaction.findHeld`. It takes one request for each range, and all of them at once. */
export async function findHeldKeys(
  { router, knobs }: TransactionNode,
  keys: readonly Uint8Array[],
  { owner, strength, signal }: WantedLock,
): Promise<ReadonlySet<number>> {
  assert(keys.length <= lockKeysMax, "too many keys for one look");
  if (knobs.clusterVersion < 17) return new Set();
  const inOrder = keys
    .map((key, place) => ({ key, place }))
    .sort((a, b) => compareBytes(a.key, b.key));
  const held = await overRanges(
    inOrder,
    (items) => partsOfKeys(router, items, ({ key }) => key, signal),
    async ({ location, items }) => {
      const request: LockRequest = {
        kind: "lock",
        owner,
        keys: items.map(({ key }) => key),
        strength,
        savepoints: 0,
        conflict: "look",
        waitMs: 0,
        ended: [],
      };
      const answer = await router.execute(firstOf(items).key, request, { signal, location });
      if (isMoved(answer)) return answer;
      assert(answer.kind === "locked", `a look at locks was answered with ${answer.kind}`);
      return answer.skipped.flatMap((at) => items[at]?.place ?? []);
    },
  );
  return new Set(held.flat());
}
