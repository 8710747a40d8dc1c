import { assert } from "#base/assert.ts";
import { addMs, isBefore, laterTimestamp, type Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import { clockOffsetMsMax } from "#range/hlc-clock.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";

/** When a transaction, or a statement with a snapshot of its own, began. */
export interface ReaderStart {
  /** By the hybrid clock, which may have been standing still. */
  readonly beganAt: Timestamp;
  /** By the wall clock. */
  readonly present: Timestamp;
}

export interface SnapshotTimeOptions extends ReaderStart {
  /** Reads must see every commit that was acknowledged before this time. A retry has it from the first attempt. */
  readonly owesFrom: Timestamp;
  /** A snapshot in the past: it is chosen already, and nothing is uncertain in it. */
  readonly asOf: Timestamp | undefined;
}

/**
 * The timestamp of a snapshot, and which versions above it are uncertain: their commit may have been
 * acknowledged before the reader began, because clocks differ.
 *
 *   visible │ uncertain │ written after the reader began
 *   ────────┼───────────┼───────────────────────────────→ timestamps of versions
 *       timestamp   uncertainty limit
 *
 * - The timestamp is chosen once, by the first leaseholder that answers. After that it only moves forward,
 *   until the reader forgets it.
 * - The uncertainty limit follows from when the reader began. It does not move up with the snapshot, so
 *   uncertain versions come to an end. It is never below the timestamp.
 * - Ranges whose leaseholders chose the snapshot by their own clocks have no uncertain versions. This stays
 *   true when the snapshot moves, but not when the range is merged with another: that one's keys had another
 *   leaseholder. The generation tells.
 * - After a poll of the clocks, the limit is the time that it has found.
 */
export class SnapshotTime {
  #beganAt: Timestamp;
  #presentAtBegin: Timestamp;
  #owesFrom: Timestamp;
  #polledAt: Timestamp | undefined;
  readonly #isInPast: boolean;
  #timestamp: Timestamp | undefined;
  /** The range whose leaseholder chose the snapshot, as it was then. */
  #certainRange: RangeDescriptor | undefined;
  /** If several leaseholders chose it together: the generations of their ranges. */
  #certainRanges: ReadonlyMap<RangeId, number> | undefined;

  constructor({ beganAt, present, owesFrom, asOf }: SnapshotTimeOptions) {
    assert(
      asOf === undefined || isBefore(asOf, beganAt),
      "a snapshot in the past lies in the past",
    );
    this.#beganAt = beganAt;
    this.#presentAtBegin = present;
    this.#owesFrom = owesFrom;
    this.#isInPast = asOf !== undefined;
    this.#timestamp = asOf;
  }

  /** Undefined until it is chosen. */
  get timestamp(): Timestamp | undefined {
    return this.#timestamp;
  }

  get beganAt(): Timestamp {
    return this.#beganAt;
  }

  get presentAtBegin(): Timestamp {
    return this.#presentAtBegin;
  }

  /** Whether the snapshot lies above this time. */
  isPast(timestamp: Timestamp): boolean {
    return this.#timestamp !== undefined && isBefore(timestamp, this.#timestamp);
  }

  /** `certainRange`: the range whose leaseholder took the timestamp from its clock, if one did. */
  choose(timestamp: Timestamp, certainRange: RangeDescriptor | undefined): void {
    assert(this.#timestamp === undefined, "a snapshot is chosen once");
    this.#timestamp = timestamp;
    this.#certainRange = certainRange;
  }

  /** The snapshot is the latest of the clocks of these ranges' leaseholders, given with their generations. */
  chosenTogether(certainRanges: ReadonlyMap<RangeId, number>): void {
    assert(this.#timestamp !== undefined, "leaseholders chose a snapshot that is not there");
    this.#certainRanges = certainRanges;
  }

  get wantsPoll(): boolean {
    return this.#polledAt === undefined && !this.#isInPast;
  }

  /** No commit that was acknowledged before the reader began lies above this time. */
  polled(at: Timestamp): void {
    const limit = addMs(this.#owesFrom, clockOffsetMsMax);
    this.#polledAt = isBefore(at, limit) ? at : limit;
  }

  /** Only if everything that was read is the same there. */
  moveTo(timestamp: Timestamp): void {
    assert(!this.isPast(timestamp), "a snapshot moves forward");
    this.#timestamp = timestamp;
  }

  /** The same reader chooses again. */
  forget(): void {
    assert(!this.#isInPast, "a snapshot in the past is not chosen again");
    this.#timestamp = undefined;
    this.#certainRange = undefined;
    this.#certainRanges = undefined;
  }

  /** The next statement chooses a snapshot of its own, which shows what was acknowledged before it began. */
  restart({ beganAt, present }: ReaderStart): void {
    this.forget();
    this.#beganAt = beganAt;
    this.#presentAtBegin = present;
    this.#owesFrom = present;
    this.#polledAt = undefined;
  }

  /** Versions in this range above the timestamp, up to this limit, are uncertain. */
  uncertaintyLimit(range: RangeDescriptor): Timestamp {
    const timestamp = this.#timestamp;
    // The leaseholder's clock may be behind ours.
    if (timestamp === undefined) return this.#beganAt;
    if (this.#isInPast || this.#isCertain(range)) return timestamp;
    return laterTimestamp(this.#polledAt ?? addMs(this.#owesFrom, clockOffsetMsMax), timestamp);
  }

  #isCertain({ rangeId, generation }: RangeDescriptor): boolean {
    const isOnlyOne =
      rangeId === this.#certainRange?.rangeId && generation === this.#certainRange.generation;
    return isOnlyOne || this.#certainRanges?.get(rangeId) === generation;
  }
}
