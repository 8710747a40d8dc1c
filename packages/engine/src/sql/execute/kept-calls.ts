import type { Datum } from "#sql/types/datum.ts";

/** What a volatile call has given, as a list from the last to the first. Most attempts end well, and nobody reads it. */
export interface Draw {
  readonly call: object;
  readonly result: Datum;
  readonly before: Draw | undefined;
}

/**
 * The results of calls on long values, from one attempt at evaluating an expression for a row to the next: see long-calls.ts.
 * A result replaces those that went into its arguments, so that nested calls do not hold a long value each.
 */
export class KeptCalls {
  readonly #results = new Map<object, Datum>();
  /** The calls whose results this attempt has used, in order. */
  readonly #used: object[] = [];
  #share = 0;

  /** To be taken before the arguments of a call are evaluated. */
  get mark(): number {
    return this.#used.length;
  }

  beginAttempt(): void {
    this.#used.length = 0;
    this.#share = 0;
  }

  find(call: object): Datum | undefined {
    const result = this.#results.get(call);
    if (result !== undefined) this.#used.push(call);
    return result;
  }

  keep(call: object, result: Datum, mark: number): void {
    while (this.#used.length > mark) this.#results.delete(this.#used.pop() as object);
    this.#results.set(call, result);
    this.#used.push(call);
  }

  /** A volatile call is not made again by later attempts. */
  keepDraws(last: Draw | undefined): void {
    for (let draw = last; draw !== undefined; draw = draw.before)
      this.#results.set(draw.call, draw.result);
  }

  /** Counts a call's share of one go, and says whether the attempt has had all of it. */
  isFullAfter(share: number): boolean {
    return (this.#share += share) >= 1;
  }
}
