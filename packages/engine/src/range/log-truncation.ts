import type { SharedLog } from "#storage/shared-log.ts";
import type { Replica } from "./replica.ts";

export interface LogLimits {
  /** A leader keeps a log of this size, so that a replica that was away briefly can catch up. */
  readonly leaderBytesKept: number;
  /** Followers keep more, so that any of them can help the others if it becomes the leader. */
  readonly followerBytesKept: number;
  /** Beyond this size, slow replicas get a snapshot instead. */
  readonly bytesMax: number;
}

/** The logs of a node together have the limits of so many ranges. */
const rangesPerNode = 8;

export const defaultLogLimits: LogLimits = {
  leaderBytesKept: 4 * 1024 * 1024,
  followerBytesKept: 8 * 1024 * 1024,
  bytesMax: 32 * 1024 * 1024,
};

/** The limits for each range on a node whose logs have these sizes. Where they are too much together, the longest give way. */
export function sharedLimits(limits: LogLimits, sizes: readonly number[]): LogLimits {
  const ascending = Float64Array.from(sizes).sort();
  const share = (bytesMax: number): number => {
    let left = rangesPerNode * bytesMax;
    for (const [at, size] of ascending.entries()) {
      const even = Math.floor(left / (ascending.length - at));
      if (size > even) return Math.min(even, bytesMax);
      left -= size;
    }
    return bytesMax;
  };
  return {
    leaderBytesKept: share(limits.leaderBytesKept),
    followerBytesKept: share(limits.followerBytesKept),
    bytesMax: share(limits.bytesMax),
  };
}

/**
 * Drops the front of a replica's log. Keeps the entries that a restart would apply again and, on a leader,
 * those that a follower still needs, unless that follower is too far behind.
 *
 * A sleeping range whose members are all up keeps nothing, because each of them has everything. The last
 * entries of thousands of idle ranges would otherwise fill the node's memory.
 */
export function truncateLog(
  replica: Replica,
  options: {
    readonly log: SharedLog;
    readonly durableIndex: number;
    readonly limits: LogLimits;
    readonly areAllUp: boolean;
  },
): void {
  const { raft, rangeId } = replica;
  const { leaderBytesKept, followerBytesKept, bytesMax } = options.limits;
  const rangeLog = options.log.rangeLog(rangeId);
  const isLeader = raft.role === "leader";
  const bytesKept = isLeader ? leaderBytesKept : followerBytesKept;
  if (rangeLog.bytes <= (raft.isQuiescent && options.areAllUp ? 0 : bytesKept)) return;
  const cutAt = (index: number): void => {
    if (index >= rangeLog.firstIndex) options.log.truncate(rangeId, index);
  };
  const durableIndex = Math.min(options.durableIndex, raft.appliedIndex);
  // What all have goes first: a large flush must not make followers seem far behind.
  if (isLeader) cutAt(Math.min(durableIndex, ...Array.from(raft.peers(), ({ match }) => match)));
  if (!isLeader || rangeLog.bytes > bytesMax) cutAt(durableIndex);
}
