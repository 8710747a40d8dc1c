import type { Clock, LoopShare } from "./ports.ts";

const sliceMs = { min: 0.2, max: 2 } as const;
/** A slice grows with the turns of the loop, so that hundreds of clients do not starve long work. Each waiter claims this part of one. */
const turnSharePerWaiter = 0.25;
/** A client that has its answer needs a moment to send the next request. An empty turn takes a few microseconds. */
const quietTurnsMax = 24;
/** A step that cannot be divided has taken so long. Who has waited for it is not to wait for the next one, too. */
export const overlongSliceMs = 10;
const sharingMs = 30;
/** On a quiet node, a long wait looks like a long slice. */
const owedMsMax = 50;

/** Hands out slices to those that have waited longest: one in a turn of the loop, unless turns take several milliseconds. */
export class SliceQueue implements LoopShare {
  readonly #clock: Pick<Clock, "monotonicMs" | "soon">;
  readonly #onLongOverlap: (() => void) | undefined;
  readonly #waiting: ((sliceMs: number) => void)[] = [];
  #isTurning = false;
  #turnStartMs = 0;
  /** Until then the loop belongs to requests, if they keep coming. */
  #owedUntilMs = 0;
  #quietTurnsLeft = 0;
  #answerCount = 0;
  #sharedUntilMs = -Infinity;
  #repliedAtMs = -Infinity;

  /** `onLongOverlap` is called again and again while requests are answered beside long work. */
  constructor(clock: Pick<Clock, "monotonicMs" | "soon">, onLongOverlap?: () => void) {
    this.#clock = clock;
    this.#onLongOverlap = onLongOverlap;
  }

  get answerCount(): number {
    return this.#answerCount;
  }

  countAnswer(): void {
    this.#answerCount++;
    this.#quietTurnsLeft = quietTurnsMax;
  }

  get repliedAtMs(): number {
    return this.#repliedAtMs;
  }

  noteReply(): void {
    this.#repliedAtMs = this.#clock.monotonicMs();
  }

  noteOverlap(isLong: boolean): void {
    if (isLong) this.#onLongOverlap?.();
    this.#sharedUntilMs = this.#clock.monotonicMs() + sharingMs;
  }

  isSharedAt(monotonicMs: number): boolean {
    return monotonicMs < this.#sharedUntilMs;
  }

  nextSlice(heldMs: number): Promise<number> {
    this.#turnStartMs = this.#clock.monotonicMs();
    this.#owedUntilMs = Math.max(
      this.#owedUntilMs,
      this.#turnStartMs + Math.min(heldMs, owedMsMax),
    );
    // The requests that came meanwhile have not even been read, so nothing has counted them.
    if (heldMs >= overlongSliceMs) this.#quietTurnsLeft = quietTurnsMax;
    if (!this.#isTurning) this.#clock.soon(this.#turn);
    this.#isTurning = true;
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  readonly #turn = (): void => {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs >= this.#owedUntilMs || this.#quietTurnsLeft-- === 0) {
      this.#owedUntilMs = this.#quietTurnsLeft = 0;
      const share = Math.min(1, this.#waiting.length * turnSharePerWaiter);
      this.#handOut((nowMs - this.#turnStartMs) * share);
    }
    this.#turnStartMs = nowMs;
    this.#isTurning = this.#waiting.length > 0;
    if (this.#isTurning) this.#clock.soon(this.#turn);
  };

  #handOut(claimedMs: number): void {
    this.#waiting.shift()?.(Math.min(sliceMs.max, Math.max(sliceMs.min, claimedMs)));
    // Those that were woken together would take each other's time for their own.
    for (const wake of this.#waiting.splice(0, Math.floor(claimedMs / sliceMs.max) - 1)) {
      this.#clock.soon(() => wake(sliceMs.max));
    }
  }
}
