import { versionKey } from "#catalog/record.ts";
import type { SessionState } from "./session-state.ts";

/**
 * Makes the commits of other schema changes wait until this transaction ends. Only for a statement that is alone and has lost to
 * one before: it might lose to each that comes in between.
 */
export async function lockSchema(state: SessionState): Promise<void> {
  const { kv } = state.requireTransaction();
  const timeoutMs = state.settings.timeouts.lockMs;
  const locking = kv.lock([versionKey], { strength: "update", conflict: "wait", timeoutMs });
  await state.slot.releaseWhile("lock", locking);
}
