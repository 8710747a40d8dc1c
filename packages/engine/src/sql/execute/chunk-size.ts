import type { KnobValues } from "#base/knobs.ts";

type ChunkKnobs = Pick<
  KnobValues,
  | "bulkChunkRowsInitial"
  | "bulkChunkRowsMin"
  | "bulkChunkRowsMax"
  | "bulkChunkLowLatencyMs"
  | "bulkChunkHighLatencyMs"
>;

/**
 * How many rows a bulk insert sends at a time: half as many after a chunk that took long, a quarter more after a
 * fast one. The bounds are those that hold now, whatever they were before.
 */
export class ChunkSize {
  readonly #knobs: ChunkKnobs;
  #rows: number;

  constructor(knobs: ChunkKnobs) {
    this.#knobs = knobs;
    this.#rows = knobs.bulkChunkRowsInitial;
  }

  get rows(): number {
    const { bulkChunkRowsMin, bulkChunkRowsMax } = this.#knobs;
    return Math.max(bulkChunkRowsMin, Math.min(bulkChunkRowsMax, this.#rows));
  }

  /** Call it when a full chunk has been written, `tookMs` after it was sent. Its time on the way does not count. */
  observed(tookMs: number, travelMs = 0): void {
    const { bulkChunkLowLatencyMs, bulkChunkHighLatencyMs } = this.#knobs;
    const { rows } = this;
    const workedMs = tookMs - travelMs;
    if (workedMs > bulkChunkHighLatencyMs) this.#rows = Math.floor(rows / 2);
    else if (workedMs <= bulkChunkLowLatencyMs) this.#rows = rows + Math.max(1, rows >> 2);
  }
}
