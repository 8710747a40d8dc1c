import { queuedMsMin } from "#runtime/congestion.ts";
import { shortFrameBytesMax } from "#runtime/frame-limit.ts";
import type { NetworkChannel } from "#runtime/ports.ts";

/** One direction of a link that carries only so many bytes. As between real nodes, short frames other than Raft's pass its queue. */
export class SimBottleneck {
  #busyFromMs = 0;
  #busyUntilMs = 0;
  /** The end of the last congestion before the present stretch of work. */
  #congestedAtMs = -Infinity;

  /** Queues a frame, and returns how long it takes until its last byte has left. */
  take(nowMs: number, channel: NetworkChannel, bytes: number, bytesPerSecond: number): number {
    const tookMs = (1_000 * bytes) / bytesPerSecond;
    if (bytes <= shortFrameBytesMax && channel !== "raft" && channel !== "bulk") return tookMs;
    if (this.#busyUntilMs < nowMs) {
      this.#congestedAtMs = nowMs - this.sinceCongestionMs(nowMs);
      this.#busyFromMs = nowMs;
      this.#busyUntilMs = nowMs;
    }
    this.#busyUntilMs += tookMs;
    return this.#busyUntilMs - nowMs;
  }

  sinceCongestionMs(nowMs: number): number {
    const busyAtMs = Math.min(nowMs, this.#busyUntilMs);
    return nowMs - (busyAtMs - this.#busyFromMs >= queuedMsMin ? busyAtMs : this.#congestedAtMs);
  }
}
