import type { Clock } from "#runtime/ports.ts";

/**
 * After so much work, further entries wait for the next turn. A replica that catches up gets thousands at once, and a short one may
 * resolve a thousand intents.
 */
const turnMs = 8;

/** The time that all replicas of a node together may spend on applying entries in one turn of the event loop. */
export class ApplyBudget {
  readonly #clock: Pick<Clock, "yield" | "monotonicMs">;
  #spentMs = 0;
  #countedAtMs = 0;
  #nextTurn: Promise<void> | undefined;

  constructor(clock: Pick<Clock, "yield" | "monotonicMs">) {
    this.#clock = clock;
  }

  /** A replica begins to apply. The end of a turn is seen only where one waits for it, so time without applying is given back, too. */
  begin(): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#nextTurn === undefined) {
      this.#spentMs = Math.max(0, this.#spentMs - (nowMs - this.#countedAtMs));
    }
    this.#countedAtMs = nowMs;
  }

  /** Counts the time since `begin`, or since the last call. False: it is used up. */
  spend(): boolean {
    const nowMs = this.#clock.monotonicMs();
    this.#spentMs += nowMs - this.#countedAtMs;
    this.#countedAtMs = nowMs;
    return this.#spentMs < turnMs;
  }

  nextTurn(): Promise<void> {
    return (this.#nextTurn ??= this.#clock.yield().then(() => {
      this.#nextTurn = undefined;
      this.#spentMs = 0;
    }));
  }
}
