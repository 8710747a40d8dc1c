const windowMs = 200;
/** Fewer are a monitor or somebody at a prompt, for whom a load need not take several times as long. */
const busyPerSecondMin = 100;

/** Says whether clients keep the node busy, from how many statements it has admitted lately. */
export class TrafficGauge {
  #sinceMs = -Infinity;
  #admittedThen = 0;
  #isBusy = false;

  /** `admitted` counts all statements so far. Those who have not asked for a while get false at first. */
  isBusy(admitted: number, nowMs: number): boolean {
    const passedMs = nowMs - this.#sinceMs;
    if (passedMs < windowMs) return this.#isBusy;
    const perSecond = ((admitted - this.#admittedThen) * 1_000) / passedMs;
    this.#isBusy = passedMs < 10 * windowMs && perSecond >= busyPerSecondMin;
    this.#sinceMs = nowMs;
    this.#admittedThen = admitted;
    return this.#isBusy;
  }
}
