import type { Message } from "#raft/message.ts";
import type { Clock } from "#runtime/ports.ts";
import type { Store } from "#storage/store.ts";

/** Far above where large writes rest for a replica that their commits need. Long appends are dropped first, so that other ranges go on. */
export const appendLimits = {
  longOverdueBytes: 128 * 2 ** 20,
  anyOverdueBytes: 256 * 2 ** 20,
} as const;
const longBytesMin = 16 * 1024;
/** A node that is too slow takes entries and drops them by turns. */
const noticeMs = 15_000;

/**
 * Drops log entries that reach a follower whose flushes are far behind, as a network might. The others commit without it, so its memory
 * would else grow until it ends. Its leader sends them again, or a snapshot.
 */
export class AppendGate {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #store: Pick<Store, "overdueBytes">;
  #droppedAtMs = -Infinity;

  constructor(clock: Pick<Clock, "monotonicMs">, store: Pick<Store, "overdueBytes">) {
    this.#clock = clock;
    this.#store = store;
  }

  get hasDroppedLately(): boolean {
    return this.#clock.monotonicMs() - this.#droppedAtMs < noticeMs;
  }

  admits(message: Message): boolean {
    if (message.kind !== "append" || message.entries.length === 0) return true;
    const { overdueBytes } = this.#store;
    if (overdueBytes < appendLimits.longOverdueBytes) return true;
    const bytes = message.entries.reduce((sum, { command }) => sum + command.length, 0);
    if (bytes < longBytesMin && overdueBytes < appendLimits.anyOverdueBytes) return true;
    this.#droppedAtMs = this.#clock.monotonicMs();
    return false;
  }
}
