/** Refusals for each admitted statement. One costs the node and its client half as much as a small statement does. */
const refusedShare = { wanted: 0.03, max: 0.25 } as const;
/** The pause grows beyond this only above the `max` share. Fewer refusals may come from bursts, which no pause ends. */
const mildPauseMsMax = 1_000;
/**
 * How often the pause is adjusted; less often with long pauses, because a change shows only when clients
 * return.
 */
const periodMsMin = 100;
/** When an overload begins, a hundred times too many clients may return. */
const growthMax = 4;
const step = 1.15;
const pauseMsMin = 10;
const pauseMsMax = 10_000;
/** After so long, an overload says nothing about the next one. */
const forgottenMs = 15_000;

/**
 * Tells refused clients how long to stay away. If they return before there is room, the node spends its time
 * on refusals. So the pause grows while many statements are refused for each admitted one, and shrinks when
 * few are.
 */
export class RetryPause {
  #pauseMs = pauseMsMin;
  #countedAtMs = -Infinity;
  #admitted = 0;
  #refused = 0;

  pauseMsAt(nowMs: number): number {
    if (nowMs - this.#countedAtMs > forgottenMs) this.#pauseMs = pauseMsMin;
    return this.#pauseMs;
  }

  /** Call it often while statements are refused, with the counters since the node started. */
  observe(counted: { readonly admitted: number; readonly refused: number }, nowMs: number): void {
    if (nowMs - this.#countedAtMs < Math.max(periodMsMin, this.#pauseMs / 2)) return;
    this.#countedAtMs = nowMs;
    const admitted = counted.admitted - this.#admitted;
    const refused = counted.refused - this.#refused;
    this.#admitted = counted.admitted;
    this.#refused = counted.refused;
    const excess = refused / (admitted * refusedShare.max);
    if (excess > 1) this.#pauseMs *= Math.min(growthMax, Math.sqrt(1 + excess));
    else if (refused <= admitted * refusedShare.wanted) this.#pauseMs /= step;
    else if (this.#pauseMs * step <= mildPauseMsMax) this.#pauseMs *= step;
    this.#pauseMs = Math.min(pauseMsMax, Math.max(pauseMsMin, this.#pauseMs));
  }
}
