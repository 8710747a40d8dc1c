import type { Clock } from "./ports.ts";

/** The heap of the process, the room for its buffers, or all of its memory. When it is full, the process ends. */
export interface Heap {
  /** Of what it may grow to, garbage included. */
  readonly fraction: number;
  /** The same right after the last full collection. */
  readonly survivedFraction: number;
  /** A full collection. It holds the event loop for one to three seconds for each gigabyte of small objects that survive. */
  collect(): void;
}

/** Beyond this, the runtime's own next collection might come too late to tell. */
const uncollectedMax = 0.8;
/** Beyond this, garbage counts as long as no collection is allowed. */
const doubtedMax = 0.9;
const restFactorMax = 64;

/**
 * Tells whether the heap is filled by what is alive. Garbage alone is no reason to refuse work, so it has the heap collected before it says yes.
 * It rests between collections, and longer each time that they do not help.
 */
export class HeapWatch {
  readonly #heap: Heap;
  readonly #clock: Pick<Clock, "monotonicMs">;
  #restsUntilMs = -Infinity;
  /** The limit that the last collection has found exceeded, for as long as it is. */
  #shortage: { readonly limit: number; readonly restFactor: number } | undefined;
  #toldFraction = 0;

  constructor(heap: Heap, clock: Pick<Clock, "monotonicMs">) {
    this.#heap = heap;
    this.#clock = clock;
  }

  /** Garbage included. It asks for no collection. */
  get fraction(): number {
    return this.#heap.fraction;
  }

  /** True once for each full collection that has left more than this. It asks for none. */
  hasJustExceeded(limit: number): boolean {
    const { survivedFraction } = this.#heap;
    if (survivedFraction <= limit || survivedFraction === this.#toldFraction) return false;
    this.#toldFraction = survivedFraction;
    return true;
  }

  isFullerThan(limit: number): boolean {
    const heap = this.#heap;
    const { fraction, survivedFraction } = heap;
    if (survivedFraction <= (this.#shortage?.limit ?? 0)) this.#shortage = undefined;
    if (fraction <= limit || (survivedFraction <= limit && fraction <= uncollectedMax))
      return false;
    const startMs = this.#clock.monotonicMs();
    if (startMs < this.#restsUntilMs) return survivedFraction > limit || fraction > doubtedMax;
    heap.collect();
    const isFuller = heap.survivedFraction > limit;
    const endMs = this.#clock.monotonicMs();
    // The first refusal mostly ends the culprit, so the next to ask may look again at once.
    const before = this.#shortage?.restFactor;
    const restFactor = before === undefined ? 0 : Math.min(2 * before + 1, restFactorMax);
    this.#shortage = isFuller ? { limit, restFactor } : undefined;
    this.#restsUntilMs = endMs + (isFuller ? restFactor : 1) * (endMs - startMs);
    return isFuller;
  }
}
