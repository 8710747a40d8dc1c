import type { Eventual } from "#base/and-then.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { RangeResponse } from "./range-requests.ts";
import type { Latch, LatchSpans } from "./latches.ts";
import type { ServedRange } from "./served-range.ts";

export interface LatchedWrite {
  readonly keys: LatchSpans;
  /**
   * Returns the reason why the leaseholder may not evaluate the write at this moment. It is asked first and
   * after every wait, because the lease, the span and the clock may have changed meanwhile.
   */
  readonly refuse: () => RangeResponse | undefined;
  /**
   * What the write must wait for besides other requests. It waits without its latch first, so that those who only check its keys
   * go on meanwhile, and under the latch if there is something again.
   */
  readonly clearance?: () => Promise<void> | undefined;
  readonly signal?: Cancellation | undefined;
}

/**
 * Evaluates a write while no other request can touch its keys. The latch is held until the write's command is
 * applied, so nobody reads at or above its timestamp without seeing it.
 */
export async function underLatch(
  { latches }: ServedRange,
  { keys, refuse, clearance, signal }: LatchedWrite,
  evaluate: (latch: Latch, hasWaited: boolean) => Eventual<RangeResponse>,
): Promise<RangeResponse> {
  const early = refuse();
  if (early !== undefined) return early;
  const ahead = clearance?.();
  if (ahead !== undefined) {
    await ahead;
    if (signal?.aborted === true) return { kind: "busy", reason: "deadline" };
    const late = refuse();
    if (late !== undefined) return late;
  }
  const latch = latches.acquire(keys);
  const hasWaited = !latch.isGranted;
  try {
    if (hasWaited) {
      await latch.granted();
      if (signal?.aborted === true) return { kind: "busy", reason: "deadline" };
      const late = refuse();
      if (late !== undefined) return late;
    }
    const waiting = clearance?.();
    if (waiting !== undefined) {
      await waiting;
      const late = refuse();
      if (late !== undefined) return late;
    }
    return await evaluate(latch, hasWaited);
  } finally {
    latches.release(latch);
  }
}
