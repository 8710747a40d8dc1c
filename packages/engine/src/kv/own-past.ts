import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import { serving } from "./range-finder.ts";
import type { HeartbeatAge } from "./target-node.ts";

/**
 * Two heartbeats are missing then. After 1.2 seconds without its leaseholder, a replica can no longer serve the usual time of
 * follower reads.
 */
const silenceMsMax = 1_000;

/** How far the replicas on this node serve reads of the past without anybody else. */
export class OwnPast {
  readonly #stores: Pick<NodeReplicas, "replica" | "unsorted">;
  readonly #heartbeats: HeartbeatAge;

  constructor(stores: Pick<NodeReplicas, "replica" | "unsorted">, heartbeats: HeartbeatAge) {
    this.#stores = stores;
    this.#heartbeats = heartbeats;
  }

  isClosedAt(rangeId: RangeId, timestamp: Timestamp): boolean {
    const closed = this.#stores.replica(rangeId)?.closedTimestamp;
    return closed !== undefined && !isBefore(closed, timestamp);
  }

  /** See `KvClient.newestWithoutMajority`. */
  newestWithoutMajority(rangeId: RangeId): Timestamp | undefined {
    const replica = this.#stores.replica(rangeId);
    if (replica === undefined || !this.#isCutOff(replica.descriptor)) return undefined;
    const { gcThreshold } = replica;
    let newest = replica.closedTimestamp;
    if (!isBefore(gcThreshold, newest)) return undefined;
    for (const { descriptor, closedTimestamp } of this.#stores.unsorted()) {
      // One that has no closed time, or was left behind long ago, must not keep the others from being read.
      const isOfUse = isBefore(gcThreshold, closedTimestamp);
      if (isOfUse && isBefore(closedTimestamp, newest) && this.#isCutOff(descriptor)) {
        newest = closedTimestamp;
      }
    }
    return newest;
  }

  #isCutOff(descriptor: RangeDescriptor | undefined): boolean {
    if (descriptor === undefined) return false;
    const voters = serving(descriptor);
    const heard = voters.filter(({ nodeId }) => this.#heartbeats.silentMs(nodeId) <= silenceMsMax);
    return heard.length * 2 <= voters.length;
  }
}
