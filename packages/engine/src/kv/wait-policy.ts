import { compareBytes } from "#base/bytes.ts";
import { compareTimestamps, isBefore, type Timestamp } from "#base/hlc.ts";
import type { TransactionMeta } from "#range/range-requests.ts";
import type { FoundIntent } from "#range/range-responses.ts";

/**
 * Decides who waits when an undecided write is in the way (Rosenkrantz, Stearns, Lewis, "System level
 * concurrency control", 1978: wait-die).
 *
 * - A reader whose snapshot is below the write ignores it, because it was not acknowledged when the reader
 *   began. Any other reader waits. It may hold row locks meanwhile, because transactions with intents do not
 *   wait for those (see commitAcrossRanges).
 * - A writer without intents waits.
 * - The clean-up waits for nobody.
 * - Of two writers with intents, the older waits and the younger gives up, so there are no cycles. A retried
 *   transaction keeps its age, so it becomes the oldest in the end.
 */
export type Waiter =
  | { readonly kind: "reader"; readonly timestamp: Timestamp | undefined }
  | { readonly kind: "writer"; readonly holds: TransactionMeta | undefined }
  | { readonly kind: "cleaner" };

export type WaitDecision = "wait" | "passOver" | "giveUp";

export function decideWait(waiter: Waiter, { transaction, timestamp }: FoundIntent): WaitDecision {
  if (waiter.kind === "cleaner") return "giveUp";
  if (waiter.kind === "reader") {
    const isBehind = waiter.timestamp !== undefined && isBefore(waiter.timestamp, timestamp);
    return isBehind ? "passOver" : "wait";
  }
  return waiter.holds === undefined || isOlder(waiter.holds, transaction) ? "wait" : "giveUp";
}

function isOlder(a: TransactionMeta, b: TransactionMeta): boolean {
  const order = compareTimestamps(a.startTimestamp, b.startTimestamp);
  return order === 0 ? compareBytes(a.id, b.id) < 0 : order < 0;
}

/** How long one push waits at the anchor for a decision, in milliseconds. */
export const pushWaitMs = 500;

/** How long a younger writer lets the older one finish before it retries. */
export const yieldMsMax = 1_000;

/**
 * How often a commit begins again after it has given way to an attempt that was aborted. The older one may be at a lock of the younger,
 * with the entries of the same row laid already, and then there is no conflict.
 */
export const vainYieldsMax = 4;
