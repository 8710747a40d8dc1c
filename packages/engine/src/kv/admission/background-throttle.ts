/** Share of the node's time for all background statements together, while others run. */
const share = 0.1;
/** After so long without a new statement, no others are considered active. */
const othersAwayMs = 100;
/**
 * The measured work may include waits, even minutes for a lock. This limit keeps them from causing long
 * pauses.
 */
const restMsMax = 200;

/**
 * Makes background statements pause in favour of others. Each pauses after every piece of work, so that all
 * of them together use a tenth of the time. They do not pause when no other statements are active.
 */
export class BackgroundThrottle {
  #othersSeen = 0;
  #othersSeenAtMs = -Infinity;

  /**
   * `others` counts foreground statements admitted so far; `sharers` counts running background statements.
   */
  restMs(
    workedMs: number,
    { others, sharers }: { readonly others: number; readonly sharers: number },
    nowMs: number,
  ): number {
    if (others !== this.#othersSeen) {
      this.#othersSeen = others;
      this.#othersSeenAtMs = nowMs;
    }
    if (nowMs - this.#othersSeenAtMs > othersAwayMs) return 0;
    return restMsBesideOthers(workedMs, sharers);
  }
}

export function restMsBesideOthers(workedMs: number, sharers: number): number {
  return Math.min(restMsMax, workedMs * (Math.max(1, sharers) / share - 1));
}
