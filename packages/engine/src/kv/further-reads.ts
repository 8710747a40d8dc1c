import type { RangeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { LeasePosition } from "#range/closed-timestamp-frames.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { RangeRequest } from "#range/range-requests.ts";

/** One further read pays for so many requests that have their range closed in vain. */
export const closingsPerFurtherRead = 16;
const rangesMax = 4_096;

/**
 * Knows which ranges this node's transactions read more than once at a snapshot. The first request to such a range also has it closed
 * for the replica here. Ranges that only get point reads are spared that.
 */
export class FurtherReads {
  readonly #stores: Pick<NodeReplicas, "replica">;
  readonly #knobs: Pick<KnobValues, "clusterVersion">;
  readonly #closingsLeft = new Map<RangeId, number>();

  constructor(stores: Pick<NodeReplicas, "replica">, knobs: Pick<KnobValues, "clusterVersion">) {
    this.#stores = stores;
    this.#knobs = knobs;
  }

  note(rangeId: RangeId): void {
    if (this.#knobs.clusterVersion < 16) return;
    if (this.#closingsLeft.size > rangesMax) this.#closingsLeft.clear();
    this.#closingsLeft.set(rangeId, closingsPerFurtherRead);
  }

  /** The `follower` of a request that is about to be sent. */
  followerFor(rangeId: RangeId, { kind }: RangeRequest): LeasePosition | undefined {
    if (kind !== "get" && kind !== "scan" && kind !== "lock") return undefined;
    const left = this.#closingsLeft.get(rangeId) ?? 0;
    if (left === 0) return undefined;
    this.#closingsLeft.set(rangeId, left - 1);
    return this.#stores.replica(rangeId)?.appliedPosition;
  }

  hasApplied(rangeId: RangeId, position: LeasePosition): boolean {
    return this.#stores.replica(rangeId)?.hasApplied(position) === true;
  }
}
