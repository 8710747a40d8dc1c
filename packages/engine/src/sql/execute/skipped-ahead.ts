/** A look at locks has up to so many keys. */
export const lookedRowsMax = 256;

/**
 * How many rows the next run of a SKIP LOCKED is likely to pass over, going by its last runs. Its scan reads so many more at first. Each
 * further read would take another look at the locks, which is a round trip for a worker on another node than the leaseholder.
 */
export class SkippedAhead {
  #rows = 0;

  get rows(): number {
    return this.#rows;
  }

  /** The guess rises at once and falls slowly: a row too many costs far less than one too few. */
  note(skippedCount: number): void {
    const fading = this.#rows - Math.ceil(this.#rows / 16);
    this.#rows = Math.min(lookedRowsMax, Math.max(fading, Math.ceil(1.5 * skippedCount)));
  }
}
