import { rowCountOf, type ScanResponse } from "./range-responses.ts";

type ScannedChunk = Pick<ScanResponse, "rows" | "block" | "outcome" | "rest">;

/** A scan that finds fewer rows at a time is over before clearing could be in its way. */
const rowsMin = 100;
/** A scan that was seen this recently is assumed to be still running. */
const scanningMs = 200;
/** What clearing takes of the time beside scans, and what its coordinator uses at other times. */
const share = { besideScans: 1 / 30, alone: 1 / 3 };
const pauseMsMax = 1_000;

/**
 * How fast the intents of finished transactions become versions. Nobody waits for that: readers go by the outcome,
 * and a writer has the intents in its way resolved at once. So it gives way.
 *
 * - Scans by statements of this node count, wherever the rows are, and so do scans that its ranges serve,
 *   whoever asks.
 * - Every replica of a range takes part in the work. A coordinator does not see the statements of all of these
 *   nodes, so it leaves them most of the time in any case.
 */
export class ClearingPace {
  #scannedAtMs = -Infinity;
  #sharers = 0;

  /** Call it for each chunk of a scan. One of a whole table that goes on may have found nothing but deleted rows. */
  scanned(chunk: ScannedChunk, nowMs: number): void {
    const goesOn = chunk.block !== undefined && chunk.rest !== undefined;
    if (goesOn || rowCountOf(chunk) >= rowsMin) this.#scannedAtMs = nowMs;
  }

  /** Runs a request to a leaseholder. All that run at the same time share what there is. */
  async shared<Result>(work: () => Promise<Result>): Promise<Result> {
    this.#sharers++;
    try {
      return await work();
    } finally {
      this.#sharers--;
    }
  }

  /**
   * How long a leaseholder pauses after so much work. It pauses only beside scans, since before cluster version 7 it cannot tell
   * whether a writer waits.
   */
  pauseMs(workedMs: number, nowMs: number): number {
    if (!this.#isBesideScans(nowMs)) return 0;
    return Math.min(pauseMsMax, workedMs * (Math.max(1, this.#sharers) / share.besideScans - 1));
  }

  /** How long a coordinator pauses after a request that took so long. */
  restMs(tookMs: number, nowMs: number): number {
    if (this.#isBesideScans(nowMs)) return pauseMsMax;
    return Math.min(pauseMsMax, tookMs * (1 / share.alone - 1));
  }

  #isBesideScans(nowMs: number): boolean {
    return nowMs - this.#scannedAtMs <= scanningMs;
  }
}
