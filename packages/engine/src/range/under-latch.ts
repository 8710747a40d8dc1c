import type { Eventual } from "#base/and-then.ts";
import type { Cancellation } from "#runtime/calls.ts";
import type { RangeResponse } from "./range-responses.ts";
import type { Latch, LatchSpans } from "./latches.ts";
import type { ServedRange } from "./served-range.ts";

export interface LatchedWrite {
  readonly keys: LatchSpans;
  /** About what its rows take in the log. That room is claimed first; `evaluate` learns from `ensureRoom` if there is none. */
  readonly logBytes?: number;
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

type Evaluate = (latch: Latch, hasWaited: boolean) => Eventual<RangeResponse>;

/**
 * Evaluates a write while no other request can touch its keys. The latch is held until the write's command is
 * applied, so nobody reads at or above its timestamp without seeing it.
 */
export function underLatch(
  range: ServedRange,
  write: LatchedWrite,
  evaluate: Evaluate,
): Promise<RangeResponse> {
  const early = write.refuse();
  if (early !== undefined) return Promise.resolve(early);
  const claim = range.node.store.reserve.claimLog(write.logBytes ?? 0);
  if (claim === undefined) return latched(range, write, evaluate);
  if (!(claim instanceof Promise)) return latched(range, write, evaluate).finally(claim);
  return claim.then(async (giveUp) => {
    try {
      if (write.signal?.aborted === true) return { kind: "busy", reason: "deadline" };
      return write.refuse() ?? (await latched(range, write, evaluate));
    } finally {
      giveUp?.();
    }
  });
}

async function latched(
  { latches }: ServedRange,
  { keys, refuse, clearance, signal }: LatchedWrite,
  evaluate: Evaluate,
): Promise<RangeResponse> {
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
