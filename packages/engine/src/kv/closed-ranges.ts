import type { Timestamp } from "#base/hlc.ts";
import { compareTimestamps } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import type { ClosedPlace } from "#range/closed-place.ts";
import type { BeginOptions } from "./api.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { isFarFrom } from "./over-ranges.ts";
import type { ExecuteOptions } from "./router.ts";

/** A transaction that has read a range this often at one snapshot is taken to go on doing so. */
const readsBeforeClosing = 2;

/** One range, as it was in one generation, at one snapshot. */
interface ReadRange {
  readonly generation: number;
  readonly timestamp: Timestamp;
  reads: number;
  /** Set once the leaseholder has been asked, unless that has failed. */
  closing: Promise<void> | undefined;
  place: ClosedPlace | undefined;
}

/**
 * Has leaseholders on other nodes close their ranges up to a transaction's snapshot, so that a replica on this node can
 * answer its further reads. One request per range replaces the transport of a long scan's rows, or a round trip for each
 * row of a join.
 */
export class ClosedRanges {
  readonly #node: TransactionNode;
  readonly #isInPast: boolean;
  #ranges: Map<RangeId, ReadRange> | undefined;

  constructor(node: TransactionNode, { asOf }: Pick<BeginOptions, "asOf">) {
    this.#node = node;
    this.#isInPast = asOf !== undefined;
  }

  /** What a replica here must have applied to answer; undefined: ask the leaseholder. */
  placeOf(location: RangeLocation, timestamp: Timestamp | undefined): ClosedPlace | undefined {
    return timestamp === undefined ? undefined : this.#known(location, timestamp)?.place;
  }

  /** A read is about to go to the leaseholder. If more are to be expected, the range is closed meanwhile. */
  noteRead(location: RangeLocation, timestamp: Timestamp, signal: AbortSignal | undefined): void {
    const range = this.#closable(location, timestamp);
    if (range === undefined || ++range.reads < readsBeforeClosing) return;
    if (range.closing !== undefined) return;
    // Nobody awaits this. The reads go on asking the leaseholder, and meet the trouble themselves if it lasts.
    this.#closeOnce(location, timestamp, { signal })?.catch((error: unknown) => {
      this.#node.runtime.log.debug("range not closed for a reader", { error });
    });
  }

  /** Closes the range now, unless that is done or cannot be. */
  close(
    location: RangeLocation,
    timestamp: Timestamp,
    options: ExecuteOptions,
  ): Promise<void> | undefined {
    // A read of the past may need nothing of the leaseholder, and there may be none.
    const isClosed =
      this.#isInPast && this.#node.past.isClosedAt(location.descriptor.rangeId, timestamp);
    return isClosed ? undefined : this.#closeOnce(location, timestamp, options);
  }

  #closeOnce(
    location: RangeLocation,
    timestamp: Timestamp,
    options: ExecuteOptions,
  ): Promise<void> | undefined {
    const range = this.#closable(location, timestamp);
    if (range === undefined || range.place !== undefined) return undefined;
    range.closing ??= this.#close(location, range, options).catch((error: unknown) => {
      // The transaction may outlive a cancelled statement, and its next one is to ask again.
      range.closing = undefined;
      throw error;
    });
    return range.closing;
  }

  #known({ descriptor }: RangeLocation, timestamp: Timestamp): ReadRange | undefined {
    const range = this.#ranges?.get(descriptor.rangeId);
    if (range?.generation !== descriptor.generation) return undefined;
    return compareTimestamps(range.timestamp, timestamp) === 0 ? range : undefined;
  }

  #closable(location: RangeLocation, timestamp: Timestamp): ReadRange | undefined {
    const { coordinator, knobs } = this.#node;
    const self = coordinator.nodeId;
    // Earlier releases do not know the request.
    if (location.leaseholder === self || knobs.clusterVersion < 3) return undefined;
    if (isFarFrom(self, location)) return undefined;
    let range = this.#known(location, timestamp);
    if (range === undefined) {
      const { rangeId, generation } = location.descriptor;
      range = { generation, timestamp, reads: 0, closing: undefined, place: undefined };
      (this.#ranges ??= new Map()).set(rangeId, range);
    }
    return range;
  }

  async #close(location: RangeLocation, range: ReadRange, options: ExecuteOptions): Promise<void> {
    const { span } = location.descriptor;
    const { timestamp } = range;
    const request = { kind: "close", span, timestamp } as const;
    const answer = await this.#node.router.execute(span.start, request, { ...options, location });
    if (answer.kind !== "closed") return;
    for (const { id, outcome } of answer.finished) this.#node.finished.finished(id, outcome);
    const { position } = answer;
    if (position !== undefined) range.place = { timestamp, position };
  }
}
