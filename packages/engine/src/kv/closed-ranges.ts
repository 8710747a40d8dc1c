import type { Timestamp } from "#base/hlc.ts";
import { compareTimestamps } from "#base/hlc.ts";
import type { RangeId, Span } from "#base/ids.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import type { LeasePosition } from "#range/closed-timestamp-frames.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { isFarFrom } from "./over-ranges.ts";
import type { ExecuteOptions } from "./router.ts";

interface ClosedRange {
  readonly generation: number;
  readonly timestamp: Timestamp;
  readonly position: LeasePosition | undefined;
}

/**
 * Has leaseholders on other nodes close their ranges up to a transaction's snapshot, so that a replica on this node can
 * answer the rest of a long scan. One request per range replaces the transport of all its rows.
 */
export class ClosedRanges {
  readonly #node: TransactionNode;
  readonly #ranges = new Map<RangeId, ClosedRange>();

  constructor(node: TransactionNode) {
    this.#node = node;
  }

  /** What a replica here must have applied; undefined: ask the leaseholder. */
  async find(
    location: RangeLocation,
    timestamp: Timestamp,
    options: ExecuteOptions,
  ): Promise<LeasePosition | undefined> {
    const { coordinator, knobs } = this.#node;
    const self = coordinator.nodeId;
    const { rangeId, generation, span } = location.descriptor;
    const isElsewhere = location.leaseholder !== self;
    // Earlier releases do not know the request.
    if (!isElsewhere || knobs.clusterVersion < 3) return undefined;
    if (isFarFrom(self, location)) return undefined;
    const known = this.#ranges.get(rangeId);
    const isKnown =
      known?.generation === generation && compareTimestamps(known.timestamp, timestamp) === 0;
    if (isKnown) return known.position;
    const answer = await this.#close(location, span, timestamp, options);
    this.#ranges.set(rangeId, { generation, timestamp, position: answer });
    return answer;
  }

  async #close(
    location: RangeLocation,
    span: Span,
    timestamp: Timestamp,
    options: ExecuteOptions,
  ): Promise<LeasePosition | undefined> {
    const request = { kind: "close", span, timestamp } as const;
    const answer = await this.#node.router.execute(span.start, request, { ...options, location });
    if (answer.kind !== "closed") return undefined;
    for (const { id, outcome } of answer.finished) this.#node.finished.finished(id, outcome);
    return answer.position;
  }
}
