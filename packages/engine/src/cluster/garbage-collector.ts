import { addMs, isBefore, type Timestamp } from "#base/hlc.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import { encodeThresholdCommand } from "#range/command.ts";
import type { HlcClock } from "#range/hlc-clock.ts";
import { placeCommand } from "#range/propose.ts";
import type { Replica } from "#range/replica.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Runtime } from "#runtime/ports.ts";
import { recordsReadMsMax, type ProtectedTimestamps } from "./protected-timestamps.ts";

export interface GarbageCollectorOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly hlc: HlcClock;
  readonly stores: NodeReplicas;
  readonly protections: ProtectedTimestamps;
  /** How long versions are kept that newer ones have replaced. */
  readonly ttlMs: () => number;
}

const roundMsMin = 1_000;
const roundMsMax = 60_000;
/** A threshold is moved when it gains this part of the ttl: moving it costs a log entry. */
const advancePerTtl = 1 / 8;

/**
 * Removes versions that nobody can read any more, in two independent steps:
 *
 *   leaseholder: now − ttl, below all protected timestamps → the range's threshold, replicated in its log
 *   every replica: the threshold has moved → its store removes versions below it, see GarbageSweeper
 *
 * Ranges whose threshold is above their last write are skipped, because nothing in them is replaced any more.
 */
export class GarbageCollector {
  readonly #options: GarbageCollectorOptions;
  readonly #abort = new AbortController();
  /** How many writes a range had served when that number was last seen to have changed, and when that was. */
  readonly #lastWrites = new Map<RangeId, { readonly count: number; readonly seenAt: Timestamp }>();

  constructor(options: GarbageCollectorOptions) {
    this.#options = options;
  }

  start(): void {
    void this.#run();
  }

  close(): void {
    this.#abort.abort(new Error("the node stops"));
  }

  async #run(): Promise<void> {
    const { runtime, ttlMs } = this.#options;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      const roundMs = Math.min(Math.max(ttlMs() / 4, roundMsMin), roundMsMax);
      const pauseMs = roundMs * (0.75 + runtime.random.float() / 2);
      const isOver = await runtime.clock.sleep(pauseMs, signal).then(
        () => false,
        () => true,
      );
      if (isOver) return;
      await this.#moveThresholds().catch((error: unknown) => {
        if (!signal.aborted) runtime.log.debug("thresholds not moved", { error });
      });
    }
  }

  async #moveThresholds(): Promise<void> {
    const { protections, stores, nodeId } = this.#options;
    const { clock } = this.#options.runtime;
    const { signal } = this.#abort;
    const due = [...stores.index.ledBy(nodeId)].filter((replica) => this.#isDue(replica));
    if (due.length === 0) return;
    await protections.removeExpired(signal);
    const startedMs = clock.monotonicMs();
    const records = await protections.list(signal);
    // A reader that could not ask this node has waited for this long and relies on it.
    if (clock.monotonicMs() - startedMs > recordsReadMsMax) return;
    for (const replica of due) {
      // No await from here on: what is limited is proposed before another confirmation is given.
      const threshold = protections.limit(this.#wanted(), records);
      if (!replica.isLeaseholder || !isBefore(replica.gcThreshold, threshold)) continue;
      protections.willPropose(threshold);
      placeCommand(replica, (place) => encodeThresholdCommand(place, threshold));
    }
  }

  #isDue(replica: Replica): boolean {
    const count = replica.figures.writes;
    let last = this.#lastWrites.get(replica.rangeId);
    if (last?.count !== count) {
      last = { count, seenAt: this.#options.hlc.now() };
      this.#lastWrites.set(replica.rangeId, last);
    }
    if (!isBefore(replica.gcThreshold, last.seenAt)) return false;
    const gainMs = this.#wanted().wallMs - replica.gcThreshold.wallMs;
    return gainMs >= this.#options.ttlMs() * advancePerTtl && replica.isLeaseholder;
  }

  #wanted(): Timestamp {
    return addMs(this.#options.hlc.now(), -this.#options.ttlMs());
  }
}
