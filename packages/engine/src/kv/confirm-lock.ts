import { assert } from "#base/assert.ts";
import { isSqlError } from "#base/errors.ts";
import type { LockRequest } from "#range/range-requests.ts";
import type { TransactionNode } from "./commit-plan.ts";
import type { LockStanding } from "./lock-options.ts";
import { isMoved } from "./over-ranges.ts";

const retryMs = 100;

type Holder = Pick<LockRequest, "owner" | "strength">;

/** See `KvTransaction.confirmLock`. */
export async function confirmLock(
  { router, knobs, runtime }: TransactionNode,
  key: Uint8Array,
  holder: Holder,
  signal: AbortSignal,
): Promise<LockStanding> {
  if (knobs.clusterVersion < 20) return "held";
  const request = reclaimRequest([key], holder);
  for (;;) {
    const answer = await router.execute(key, request, { signal }).catch((error: unknown) => {
      // The router gives up early where a breaker is open or a range has no majority. The caller knows how long it can wait.
      if (signal.aborted || !isSqlError(error)) throw error;
      return runtime.clock.sleep(retryMs, signal);
    });
    if (!answer || isMoved(answer)) continue;
    assert(answer.kind === "locked", `a reclaim was answered with ${answer.kind}`);
    if (answer.skipped.length > 0) return "lost";
    return answer.isCertain ? "held" : "reclaimed";
  }
}

export function reclaimRequest(
  keys: readonly Uint8Array[],
  { owner, strength }: Holder,
): LockRequest {
  return {
    kind: "lock",
    owner,
    keys,
    strength,
    savepoints: 0,
    conflict: "reclaim",
    waitMs: 0,
    ended: [],
  };
}
