import { readAdvisoryLockKey } from "#base/keys.ts";
import type { LockWait } from "#kv/lock-reader.ts";
import { waitsOf } from "#sql/execute/lock-view.ts";

/**
 * Whether the session, which waits for an advisory lock, waits over others for itself, and has to give up. Of several that
 * wait for advisory locks in one circle, the last to begin gives up. Those that wait for a row cannot see the circle.
 */
export function closesDeadlock(waits: readonly LockWait[], processId: number): boolean {
  const own = waitsOf(waits, processId)[0];
  if (own === undefined) return false;
  const isLater = ({ sinceMs, waiter }: LockWait) =>
    sinceMs === own.sinceMs ? waiter.processId > processId : sinceMs > own.sinceMs;
  const seen = new Set<number>();
  const ahead = [processId];
  for (let waiter = ahead.pop(); waiter !== undefined; waiter = ahead.pop()) {
    for (const wait of waitsOf(waits, waiter)) {
      if (isLater(wait) && readAdvisoryLockKey(wait.key) !== undefined) continue;
      for (const { processId: blocker } of wait.blockers) {
        if (blocker === processId) return true;
        if (seen.has(blocker)) continue;
        seen.add(blocker);
        ahead.push(blocker);
      }
    }
  }
  return false;
}
