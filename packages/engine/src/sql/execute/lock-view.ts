import type { NodeId } from "#base/ids.ts";
import type { LockRecord, LockWait } from "#kv/lock-reader.ts";

/** Row locks of the whole cluster, as far as its nodes answer. */
export interface ClusterLocks {
  /** Locks that are held or waited for. Keys with waiting transactions come first. */
  readonly locks: readonly LockRecord[];
  readonly waits: readonly LockWait[];
  /** Nodes that did not answer, so their locks are missing. */
  readonly silentNodes: readonly NodeId[];
}

export interface LockView {
  read(): Promise<ClusterLocks>;
  /** The waits alone. It may take a moment, and then answers several calls at once. */
  readWaits(): Promise<readonly LockWait[]>;
  /** What the sessions of this node wait for. */
  waitsHere(): readonly LockWait[];
}

/** Used where locks cannot be seen. */
export const noLockView: LockView = {
  read: () => Promise.resolve({ locks: [], waits: [], silentNodes: [] }),
  readWaits: () => Promise.resolve([]),
  waitsHere: () => [],
};

const waitsBySession = new WeakMap<readonly LockWait[], ReadonlyMap<number, readonly LockWait[]>>();

/** Those of one session. A list is asked about each session in it, and is only looked through the first time. */
export function waitsOf(waits: readonly LockWait[], processId: number): readonly LockWait[] {
  const known = waitsBySession.get(waits);
  if (known !== undefined) return known.get(processId) ?? [];
  const grouped = new Map<number, readonly LockWait[]>();
  for (const wait of waits) {
    const session = wait.waiter.processId;
    grouped.set(session, [...(grouped.get(session) ?? []), wait]);
  }
  waitsBySession.set(waits, grouped);
  return grouped.get(processId) ?? [];
}

/** The sessions that one waits for, each once. */
export function blockersOf({ waits }: ClusterLocks, processId: number): readonly number[] {
  const blockers = waitsOf(waits, processId).flatMap((wait) =>
    wait.blockers.map((blocker) => blocker.processId),
  );
  return [...new Set(blockers)];
}
