import type { RangeId } from "#base/ids.ts";
import type { SharedLog } from "#storage/shared-log.ts";
import type { Store } from "#storage/store.ts";
import type { Replicas } from "./replicas.ts";
import type { StoreLiveness } from "./store-liveness.ts";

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

const defaultLogLimits: LogLimits = {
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

interface LogTruncationOptions {
  readonly log: SharedLog;
  readonly store: Pick<Store, "durableAppliedIndex">;
  readonly liveness: Pick<StoreLiveness, "isLive">;
  readonly replicas: Pick<Replicas, "get">;
  readonly logLimits?: LogLimits;
}

/**
 * Drops the fronts of a node's logs. Each keeps the entries that a restart would apply again and, on a leader,
 * those that a follower still needs, unless that follower is too far behind.
 *
 * A sleeping range whose members are all up keeps nothing, because each of them has everything. The last
 * entries of thousands of idle ranges would otherwise fill the node's memory.
 */
export class LogTruncation {
  readonly #options: LogTruncationOptions;
  readonly #limits: LogLimits;

  constructor(options: LogTruncationOptions) {
    this.#options = options;
    this.#limits = options.logLimits ?? defaultLogLimits;
  }

  afterFlush(flushed: readonly RangeId[]): void {
    const sizes = this.#options.log.sizes();
    const limits = sharedLimits(this.#limits, [...sizes.values()]);
    const due = new Set(flushed);
    // A range that nobody writes to any more may have grown under higher limits.
    for (const [rangeId, bytes] of sizes) if (bytes > limits.leaderBytesKept) due.add(rangeId);
    for (const rangeId of due) this.truncate(rangeId, limits);
  }

  truncate(
    rangeId: RangeId,
    { leaderBytesKept, followerBytesKept, bytesMax } = this.#limits,
  ): void {
    const { log, store, liveness, replicas } = this.#options;
    const replica = replicas.get(rangeId);
    if (replica === undefined || replica.isLogHeld) return;
    const { raft, descriptor } = replica;
    const rangeLog = log.rangeLog(rangeId);
    const durableIndex = Math.min(store.durableAppliedIndex(rangeId), raft.appliedIndex);
    if (durableIndex < rangeLog.firstIndex) return;
    const areAllUp = (descriptor?.replicas ?? []).every(({ nodeId }) => liveness.isLive(nodeId));
    const isLeader = raft.role === "leader";
    const bytesKept = isLeader ? leaderBytesKept : followerBytesKept;
    if (rangeLog.bytes <= (raft.isQuiescent && areAllUp ? 0 : bytesKept)) return;
    const cutAt = (index: number): void => {
      if (index >= rangeLog.firstIndex) log.truncate(rangeId, index);
    };
    // What all have goes first: a large flush must not make followers seem far behind.
    if (isLeader) cutAt(Math.min(durableIndex, ...Array.from(raft.peers(), ({ match }) => match)));
    if (!isLeader || rangeLog.bytes > bytesMax) cutAt(durableIndex);
  }
}
