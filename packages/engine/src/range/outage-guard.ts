import type { NodeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import { isCongested } from "#runtime/congestion.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { RangeRequest } from "./range-requests.ts";
import type { RangeOutage, RangeResponse } from "./range-responses.ts";
import { LatchesStuck } from "./latches.ts";
import { ReplicaBreaker, type Progress, type ReplicaBreakerView } from "./replica-breaker.ts";
import type { ServedReplica } from "./served-range.ts";
import type { StoreLiveness } from "./store-liveness.ts";

export interface OutageGuardNode {
  readonly nodeId: NodeId;
  readonly runtime: { readonly clock: Pick<Runtime["clock"], "wallMs"> };
  readonly liveness: Pick<StoreLiveness, "isLive" | "sinceCongestionMs">;
  readonly knobs: Pick<KnobValues, "breakersEnabled">;
}

/**
 * Answers requests that would only wait, while the range makes no progress as far as this replica can tell.
 *
 * - Reads go on: they need no new entry in the log. One that waits for a stuck commit is answered when the
 *   latches give up.
 * - Every request that it answers is counted, and no other.
 */
export class OutageGuard {
  readonly #replica: Pick<ServedReplica, "raft" | "proposals" | "descriptor">;
  readonly #node: OutageGuardNode;
  readonly #breaker = new ReplicaBreaker();

  constructor(
    replica: Pick<ServedReplica, "raft" | "proposals" | "descriptor">,
    node: OutageGuardNode,
  ) {
    this.#replica = replica;
    this.#node = node;
  }

  /** The breaker as operators see it. */
  get breaker(): ReplicaBreakerView {
    return this.#breaker.view(this.#node.runtime.clock.wallMs());
  }

  /** True during an outage, even if operators have disabled breakers. */
  get isOpen(): boolean {
    return this.#breaker.isOpen;
  }

  get outage(): RangeOutage | undefined {
    const { nodeId: self, liveness, knobs } = this.#node;
    if (!this.#breaker.isOpen || !knobs.breakersEnabled) return undefined;
    const silentNodes = (this.#replica.descriptor?.replicas ?? [])
      .map(({ nodeId }) => nodeId)
      .filter((node) => node !== self && !liveness.isLive(node));
    return { kind: "unavailable", sinceMs: this.#breaker.sinceMs, silentNodes };
  }

  /** Call it once per tick. */
  tick(): void {
    const { nodeId, liveness, runtime } = this.#node;
    // A long entry, or one behind many others, is on its way for as long as the queue moves.
    const isOnItsWay =
      this.#replica.proposals.count > 0 &&
      this.#replica.raft.role === "leader" &&
      isCongested(liveness.sinceCongestionMs(nodeId));
    if (isOnItsWay) this.#breaker.look(this.#progress, runtime.clock.wallMs());
    else this.#breaker.tick(this.#progress, runtime.clock.wallMs());
  }

  /** Call it when something happened that may have ended the outage. */
  look(): void {
    if (this.#breaker.isOpen) {
      this.#breaker.look(this.#progress, this.#node.runtime.clock.wallMs());
    }
  }

  /** The answer to a request during an outage; undefined if it may proceed. */
  refuse({ kind }: RangeRequest): RangeOutage | undefined {
    if (!this.#breaker.isOpen || kind === "get" || kind === "scan") return undefined;
    const { outage } = this;
    if (outage !== undefined) this.#breaker.record.rejected();
    return outage;
  }

  /** The answer to a request that failed because a latch was not released in time. Rethrows other errors. */
  readonly whenStuck = (error: unknown): RangeResponse => {
    if (!(error instanceof LatchesStuck)) throw error;
    this.#breaker.record.rejected();
    // If the range has recovered by now, the caller may try again.
    return this.outage ?? { kind: "busy", reason: "proposals" };
  };

  get #progress(): Progress {
    const { raft, proposals } = this.#replica;
    const { leader, appliedIndex } = raft;
    return { isWaiting: leader === 0 || proposals.count > 0, appliedIndex };
  }
}
