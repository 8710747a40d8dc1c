import type { RangeId, ReplicaId, Span } from "#base/ids.ts";
import type { SharedLog } from "#storage/shared-log.ts";
import { SnapshotWriter } from "#storage/snapshot.ts";
import type { Store } from "#storage/store.ts";
import { removalMark, removalWrite } from "./replica-state.ts";

export interface Removal {
  readonly rangeId: RangeId;
  readonly replicaId: ReplicaId;
  /**
   * The keys to delete with the replica. Undefined if it has no data, or if another range has its keys now.
   */
  readonly span: Span | undefined;
}

/**
 * Marks the replica as removed. From now on no message recreates it, and after a crash the removal continues.
 */
export function markRemoval(store: Store, { rangeId, replicaId, span }: Removal): void {
  const appliedIndex = store.appliedIndex(rangeId) + 1;
  const state =
    span === undefined ? removalWrite(store, rangeId, replicaId) : [removalMark(replicaId)];
  store.apply({ rangeId, appliedIndex, state });
}

/**
 * Removes a marked replica from this node: first the mark reaches the disk, then the log is dropped, then an
 * empty snapshot with only the mark replaces data and records. After a crash, or when the disk was full,
 * this can run again from the start.
 */
export async function carryOutRemoval(
  { store, log }: { readonly store: Store; readonly log: SharedLog },
  { rangeId, replicaId, span }: Removal,
): Promise<void> {
  await store.flush();
  await log.removeRange(rangeId);
  if (span === undefined) return;
  await SnapshotWriter.clear(store, { rangeId, span }, [removalMark(replicaId)]);
}
