import { SqlError } from "#base/errors.ts";
import { addsRows, removalsHint, type RoomTaker } from "#storage/disk-reserve.ts";
import type { CommitWrite } from "./range-requests.ts";
import type { ServedRange } from "./served-range.ts";

/** For the lengths of a write's key and value. */
const overheadBytes = 8;

/** About what the writes take in the log. */
export function logBytesOf(writes: readonly CommitWrite[]): number {
  let bytes = 0;
  for (const { key, value } of writes) bytes += key.length + (value?.length ?? 0) + overheadBytes;
  return bytes;
}

/**
 * Throws 53100 unless the leaseholder has room for the writes, and a majority with it. Followers cannot refuse a write, so they would use up
 * their reserve. Then the range could commit nothing, not even a DELETE, and readers would wait for the writes that are stuck.
 */
export function ensureRoom({ node, replica }: ServedRange, writes: readonly RoomTaker[]): void {
  const { store, liveness } = node;
  store.ensureSpace(writes);
  if (liveness.fullPeers.size === 0) return;
  const { self, configuration } = replica.raft;
  const followers = (replica.descriptor?.replicas ?? [])
    .filter(({ replicaId }) => replicaId !== self && configuration.voters.includes(replicaId))
    .map(({ nodeId }) => nodeId)
    .filter((nodeId) => liveness.isLive(nodeId));
  const full = followers.filter((nodeId) => liveness.fullPeers.has(nodeId));
  const roomyCount = 1 + followers.length - full.length;
  if (full.length === 0 || 2 * roomyCount > configuration.voters.length || !addsRows(writes))
    return;
  const nodes = full.toSorted((a, b) => a - b).join(" and ");
  const disks = full.length === 1 ? `disk of node ${nodes} is` : `disks of nodes ${nodes} are`;
  throw new SqlError("disk_full", `could not write: the ${disks} full`, {
    detail: `The replicas of range ${replica.rangeId} that are up and have room are no majority.`,
    hint: removalsHint,
  });
}
