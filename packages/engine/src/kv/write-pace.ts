import type { NodeId, RangeId } from "#base/ids.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import type { Runtime } from "#runtime/ports.ts";

/** To flush a write takes as long as to flush so many more bytes. */
const writeOverheadBytes = 160;
/** Smaller transactions never wait. Their number is bounded by admission, and their rate by consensus. */
const pacedBytesMin = 16 * 1024;
/** A replica is behind from here on. */
export const overdueBytesMax = 24 * 2 ** 20;
/** The rate begins with `max`, and halves with each further `halvingBytes`. So it settles where the disk keeps up, however slow that is. */
const bytesPerSecond = { max: 128 * 2 ** 20, min: 256 * 1024, halvingBytes: 8 * 2 ** 20 } as const;
const restMsMax = 10_000;
const lookMs = 10;

/** Undefined for a node that takes no writes. */
type OverdueBytesOf = (node: NodeId) => number | undefined;

interface Members extends Pick<RangeDescriptor, "replicas"> {
  readonly leaseholder: NodeId;
}

export interface WriteSize {
  readonly rows: number;
  readonly bytes: number;
}

/**
 * Slows this node's large writes down while a replica that their commits need is behind with its flushes
 * ([why](../../../../docs/decisions/0026-large-writes-rest-for-flushes.md)). Writes are sent at once and paid for afterwards, by a rest.
 *
 * Invariant: `#paidBytes` is at most `#chargedBytes`, and equal to it while no range is behind.
 */
export class WritePace {
  readonly #runtime: Pick<Runtime, "clock" | "metrics">;
  readonly #overdueBytesOf: OverdueBytesOf;
  /** Ranges that were behind when they got writes, and have been since. */
  readonly #behind = new Map<RangeId, Members>();
  #chargedBytes = 0;
  #paidBytes = 0;
  #paidAtMs = 0;
  #restedMs = 0;

  constructor(runtime: Pick<Runtime, "clock" | "metrics">, overdueBytesOf: OverdueBytesOf) {
    this.#runtime = runtime;
    this.#overdueBytesOf = overdueBytesOf;
    runtime.metrics.observeCounter(
      "write_rest_seconds_total",
      "Time that large writes of this node rested, because a replica was behind with its flushes",
      () => this.#restedMs / 1_000,
    );
  }

  /** Call it before a request is sent. */
  charge({ rangeId, replicas }: RangeDescriptor, leaseholder: NodeId, size: WriteSize): void {
    const bytes = costOf(size);
    // A transaction across ranges sends its writes in several parts.
    if (bytes < pacedBytesMin / 8) return;
    const members = { replicas, leaseholder };
    if (this.#excessBytesOf(members) <= 0) return;
    this.#pay();
    this.#behind.set(rangeId, members);
    this.#chargedBytes += bytes;
  }

  /** Undefined if a transaction of this size need not rest. */
  restAfter(size: WriteSize, signal: AbortSignal | undefined): Promise<void> | undefined {
    return costOf(size) < pacedBytesMin ? undefined : this.rest(signal);
  }

  /** Resolves when all writes so far are paid for, or with the signal. Undefined if they are. */
  rest(signal: AbortSignal | undefined): Promise<void> | undefined {
    return this.#paidBytes < this.#chargedBytes
      ? this.#rest(this.#chargedBytes, signal)
      : undefined;
  }

  async #rest(dueBytes: number, signal: AbortSignal | undefined): Promise<void> {
    const { clock } = this.#runtime;
    const startMs = clock.monotonicMs();
    for (this.#pay(); this.#paidBytes < dueBytes; this.#pay()) {
      if (signal?.aborted === true || clock.monotonicMs() - startMs >= restMsMax) break;
      await clock.sleep(lookMs);
    }
    this.#restedMs += clock.monotonicMs() - startMs;
  }

  /** Of the leaseholder and the quickest followers that make a majority with it. One bad disk is not to slow the cluster down. */
  #excessBytesOf({ replicas, leaseholder }: Members): number {
    const voters = replicas.filter(({ role }) => role !== "learner");
    const needed = voters
      .flatMap(({ nodeId }) => (nodeId === leaseholder ? [] : (this.#overdueBytesOf(nodeId) ?? [])))
      .sort((one, other) => one - other)
      .slice(0, Math.floor(voters.length / 2));
    return Math.max(this.#overdueBytesOf(leaseholder) ?? 0, ...needed) - overdueBytesMax;
  }

  #pay(): void {
    let excessBytes = 0;
    for (const [rangeId, members] of this.#behind) {
      const bytes = this.#excessBytesOf(members);
      if (bytes <= 0) this.#behind.delete(rangeId);
      excessBytes = Math.max(excessBytes, bytes);
    }
    const { max, min, halvingBytes } = bytesPerSecond;
    const rate = Math.max(min, max / 2 ** (excessBytes / halvingBytes));
    const nowMs = this.#runtime.clock.monotonicMs();
    const earned = this.#behind.size === 0 ? Infinity : (rate * (nowMs - this.#paidAtMs)) / 1_000;
    this.#paidBytes = Math.min(this.#chargedBytes, this.#paidBytes + earned);
    this.#paidAtMs = nowMs;
  }
}

function costOf({ rows, bytes }: WriteSize): number {
  return bytes + rows * writeOverheadBytes;
}
