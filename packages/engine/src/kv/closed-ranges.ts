import type { Timestamp } from "#base/hlc.ts";
import { compareTimestamps } from "#base/hlc.ts";
import type { RangeId, Span } from "#base/ids.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import type { ClosedPlace } from "#range/closed-place.ts";
import { hasTask, type GetRequest, type ScanRequest } from "#range/range-requests.ts";
import type { SnapshotAnswer } from "#range/range-responses.ts";
import type { BeginOptions } from "./api.ts";
import type { TransactionNode } from "./commit-plan.ts";
import { rangesAtOnce } from "./over-ranges.ts";
import type { ExecuteOptions, Moved, RangeAnswer } from "./router.ts";
import { joinRest } from "./scan-rest.ts";
import type { SearchTime } from "./search-time.ts";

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
  /** It came with the answer to a read, and may leave some keys open. */
  earlyPlace: ClosedPlace | undefined;
}

/**
 * Sends a transaction's reads to the replica on this node where it can, and to the leaseholder otherwise. For that, leaseholders on
 * other nodes close their ranges up to the snapshot: with the answer to a read, or on request where that is not enough. This
 * replaces the transport of a long scan's rows, or a round trip for each row of a join.
 */
export class ClosedRanges {
  readonly #node: TransactionNode;
  readonly #options: BeginOptions;
  readonly #searchTime: SearchTime;
  #ranges: Map<RangeId, ReadRange> | undefined;
  /** How many ranges were last closed ahead of a scan. */
  #aheadCount = 0;

  constructor(node: TransactionNode, options: BeginOptions, searchTime: SearchTime) {
    this.#node = node;
    this.#options = options;
    this.#searchTime = searchTime;
  }

  /** The answer of the replica here, if it can give one at once. */
  readNow(location: RangeLocation, request: GetRequest | ScanRequest): RangeAnswer | undefined {
    const closed = hasTask(request) ? undefined : this.#placeFor(location, request.timestamp);
    const asked = closed === undefined ? request : { closed, mayFollow: true, ...request };
    return this.#node.router.executeNow(location, asked);
  }

  ask(
    location: RangeLocation,
    key: Uint8Array,
    request: GetRequest | ScanRequest,
  ): Promise<RangeAnswer | Moved> {
    const { signal, trace } = this.#options;
    const { timestamp } = request;
    const searchTime = this.#searchTime;
    if (timestamp !== undefined && !hasTask(request)) this.#noteRead(location, timestamp);
    return this.#node.router.execute(key, request, { signal, location, trace, searchTime });
  }

  /** Call it with each answer at the snapshot, to a request of the present statement. */
  answered(location: RangeLocation, { timestamp, closed }: SnapshotAnswer): void {
    const range = this.#closable(location, timestamp);
    if (range !== undefined && closed !== undefined) range.earlyPlace = closed;
  }

  /** What the replica here must have applied to answer a read. */
  #placeFor(location: RangeLocation, timestamp: Timestamp | undefined): ClosedPlace | undefined {
    const range = timestamp && this.#known(location, timestamp);
    if (range === undefined) return undefined;
    const { furtherReads } = this.#node;
    const { rangeId } = location.descriptor;
    furtherReads.note(rangeId);
    const { place, earlyPlace } = range;
    return place !== undefined && furtherReads.hasApplied(rangeId, place.position)
      ? place
      : earlyPlace;
  }

  /** A read is about to go to the leaseholder. If more are to be expected, the range is closed meanwhile. */
  #noteRead(location: RangeLocation, timestamp: Timestamp): void {
    const range = this.#closable(location, timestamp);
    if (range === undefined || ++range.reads < readsBeforeClosing) return;
    if (range.closing === undefined) this.#closeMeanwhile(location, timestamp);
  }

  /** Nobody awaits this. The reads meet the trouble themselves if it lasts. */
  #closeMeanwhile(location: RangeLocation, timestamp: Timestamp): void {
    const { signal } = this.#options;
    this.#closeOnce(location, timestamp, { signal })?.catch((error: unknown) => {
      this.#node.runtime.log.debug("range not closed for a reader", { error });
    });
  }

  /**
   * Closes the range that a long scan of the span has come to, unless that is done or cannot be. If that takes a request, the next ranges
   * are closed with it: twice as many each time, so that a scan which ends early has not asked many in vain.
   */
  closeForScan(
    location: RangeLocation,
    timestamp: Timestamp | undefined,
    { span, reverse }: { readonly span: Span; readonly reverse: boolean },
  ): Promise<void> | undefined {
    if (timestamp === undefined || !this.#needsClosing(location, timestamp)) return undefined;
    const { signal, trace } = this.#options;
    const isAsked = this.#known(location, timestamp)?.closing !== undefined;
    const options = { signal, trace, searchTime: this.#searchTime };
    const closing = this.#closeOnce(location, timestamp, options);
    if (closing === undefined || isAsked) return closing;
    this.#aheadCount = Math.min(2 * this.#aheadCount + 1, rangesAtOnce.reads);
    const { router } = this.#node;
    let next: RangeLocation | undefined = location;
    for (let count = 0; count < this.#aheadCount && next !== undefined; count++) {
      const rest = joinRest(span, next.descriptor.span, undefined, reverse);
      next = rest && (reverse ? router.findBefore(rest.end) : router.find(rest.start));
      if (next !== undefined && this.#needsClosing(next, timestamp))
        this.#closeMeanwhile(next, timestamp);
    }
    return closing;
  }

  #needsClosing(location: RangeLocation, timestamp: Timestamp): boolean {
    const { rangeId } = location.descriptor;
    // A read of the past may need nothing of the leaseholder, and there may be none.
    if (this.#options.asOf !== undefined && this.#node.past.isClosedAt(rangeId, timestamp))
      return false;
    return this.#known(location, timestamp)?.earlyPlace?.openKeys?.length !== 0;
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
    const { router, knobs } = this.#node;
    // Earlier releases do not know the request.
    if (router.isHere(location) || knobs.clusterVersion < 3) return undefined;
    if (router.isFar(location)) return undefined;
    let range = this.#known(location, timestamp);
    if (range === undefined) {
      const { rangeId, generation } = location.descriptor;
      range = {
        generation,
        timestamp,
        reads: 0,
        closing: undefined,
        place: undefined,
        earlyPlace: undefined,
      };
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
