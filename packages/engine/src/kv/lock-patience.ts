import { compareBytes } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { Clock } from "#runtime/ports.ts";

/**
 * How long a request waits for its locks, the first time and later. In between, this node looks for
 * deadlocks.
 */
const firstWaitMs = 100;
const waitMs = 400;

/** How long to wait for a lock: in one request, and until 55P03. */
export class Patience {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  #key: Uint8Array | undefined;
  #sinceMs: number;
  #requests = 0;

  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#sinceMs = this.#nowMs;
  }

  nextWaitMs(): number {
    const wanted = this.#requests++ === 0 ? firstWaitMs : waitMs;
    if (this.#timeoutMs === 0) return wanted;
    return Math.max(0, Math.min(wanted, Math.ceil(this.#untilMs - this.#nowMs)));
  }

  /** Each key has its own time limit. */
  isOver(key: Uint8Array): boolean {
    if (this.#key !== undefined && compareBytes(this.#key, key) !== 0) this.#sinceMs = this.#nowMs;
    this.#key = key;
    return this.#timeoutMs > 0 && this.#nowMs >= this.#untilMs;
  }

  expectLeft(key: Uint8Array): void {
    if (!this.isOver(key)) return;
    throw new SqlError("lock_not_available", "canceling statement due to lock timeout");
  }

  get #untilMs(): number {
    return this.#sinceMs + this.#timeoutMs;
  }

  get #nowMs(): number {
    return this.#clock.monotonicMs();
  }
}
