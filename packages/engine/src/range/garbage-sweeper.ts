import { isBefore, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { RangeId } from "#base/ids.ts";
import type { Runtime } from "#runtime/ports.ts";
import { collectGarbage } from "#storage/garbage.ts";
import type { Store } from "#storage/store.ts";
import type { Replica } from "./replica.ts";

/** Every eighth sweep of a range also looks for deleted keys that have no older versions left. */
const sweepsPerFullSweep = 8;

/**
 * Removes versions below their range's threshold from this node's store, one range after the other and in
 * small slices. Thresholds are replicated, but each replica may clean up at its own pace, because nobody
 * reads below them.
 */
export class GarbageSweeper {
  readonly #runtime: Runtime;
  readonly #store: Store;
  readonly #swept = new Map<RangeId, { readonly threshold: Timestamp; readonly count: number }>();
  readonly #due = new Set<Replica>();
  #sweeping: Promise<void> | undefined;
  #versionsRemoved = 0;
  #bytesRemoved = 0;
  #isClosed = false;

  constructor(runtime: Runtime, store: Store) {
    this.#runtime = runtime;
    this.#store = store;
  }

  register(): void {
    const { metrics } = this.#runtime;
    metrics.observeCounter(
      "garbage_versions_removed",
      "Versions removed from this node's store that no read can see any more",
      () => this.#versionsRemoved,
    );
    metrics.observeCounter(
      "garbage_bytes_removed",
      "Bytes of those versions",
      () => this.#bytesRemoved,
    );
  }

  /** Call it for every replica at the start, and when a replica's threshold may have moved. */
  lookAt(replica: Replica): void {
    const swept = this.#swept.get(replica.rangeId)?.threshold ?? zeroTimestamp;
    if (this.#isClosed || !isBefore(swept, replica.gcThreshold)) return;
    this.#due.add(replica);
    this.#sweeping ??= this.#sweep()
      .catch((error: unknown) => {
        this.#runtime.log.error("garbage not collected", { error });
      })
      .finally(() => {
        this.#sweeping = undefined;
      });
  }

  /** Call it when the range has left this node, or has taken in keys that were swept up to another threshold. */
  forget(rangeId: RangeId): void {
    this.#swept.delete(rangeId);
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#sweeping;
  }

  async #sweep(): Promise<void> {
    for (const replica of this.#due) {
      if (this.#isClosed) return;
      this.#due.delete(replica);
      const { rangeId, gcThreshold, descriptor } = replica;
      if (descriptor === undefined || replica.isClosed) continue;
      const count = (this.#swept.get(rangeId)?.count ?? 0) + 1;
      this.#swept.set(rangeId, { threshold: gcThreshold, count });
      const { versions, bytes } = await collectGarbage(this.#store, descriptor.span, gcThreshold, {
        isCancelled: () => this.#isClosed || replica.isClosed,
        withLoneTombstones: count % sweepsPerFullSweep === 0,
      });
      this.#versionsRemoved += versions;
      this.#bytesRemoved += bytes;
    }
  }
}
