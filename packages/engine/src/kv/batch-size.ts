import type { KnobValues } from "#base/knobs.ts";
import type { WriteSize } from "./inflight-budget.ts";

/** After a faster answer, the next batch may be larger. */
const fastMs = 40;
/** After a slower answer, the next batch is smaller. */
const slowMs = 150;
const shareMin = 1 / 16;
/** One to the leaseholder, one for consensus, and two for the clean-up of earlier transactions that it may wait behind. */
export const roundTripsPerBatch = 4;

/**
 * The size of write requests to one node: the knobs' limits, or less while the node is slow. A slow or failed
 * batch halves it; a fast one raises it by a quarter. (Additive increase would take minutes here.)
 *
 * The time on the way does not count. Between distant nodes, smaller batches would only take more round trips.
 */
export class BatchSize {
  readonly #knobs: Pick<KnobValues, "writeBatchEntriesMax" | "writeBatchBytesMax">;
  readonly #roundTripMs: () => number;
  #share = 1;

  constructor(
    knobs: Pick<KnobValues, "writeBatchEntriesMax" | "writeBatchBytesMax">,
    roundTripMs = () => 0,
  ) {
    this.#knobs = knobs;
    this.#roundTripMs = roundTripMs;
  }

  get rowsMax(): number {
    return Math.max(1, Math.floor(this.#knobs.writeBatchEntriesMax * this.#share));
  }

  get bytesMax(): number {
    return this.#knobs.writeBatchBytesMax * this.#share;
  }

  /** Call it when a request ended. `tookMs` counts from when it was sent; Infinity if it failed. */
  observed(size: WriteSize, tookMs: number): void {
    // The speed of a small batch says nothing about large ones.
    if (size.rows * 2 < this.rowsMax && size.bytes * 2 < this.bytesMax) return;
    const workedMs = tookMs - roundTripsPerBatch * this.#roundTripMs();
    if (workedMs > slowMs) this.#share = Math.max(shareMin, this.#share / 2);
    else if (workedMs < fastMs) this.#share = Math.min(1, this.#share * 1.25);
  }
}
