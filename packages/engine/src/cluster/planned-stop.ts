import type { NodeId } from "#base/ids.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { StoreLiveness } from "#range/store-liveness.ts";
import { CallFailed, type Calls } from "#runtime/calls.ts";

export interface PlannedStopOptions {
  readonly stores: Pick<NodeReplicas, "transferLeases">;
  readonly calls: Calls;
  readonly liveness: Pick<StoreLiveness, "isLive" | "mayVote">;
  readonly peers: () => readonly NodeId[];
}

const method = "node.takesLeases";
/** By their bytes in the answer. */
const answers = ["yes", "stopping", "doubtful"] as const;
type Answer = (typeof answers)[number];

/** This node still serves its ranges meanwhile. */
const callTimeoutMs = 250;

/**
 * Hands the leases of a node that stops to peers that can serve them. It asks them first, because heartbeats tell only a second
 * later that a peer has stopped or started again, and a lease that goes there leaves its range unserved for seconds.
 *
 * When all nodes stop together, each keeps its leases, and has them again after the next start.
 */
export class PlannedStop {
  readonly #options: PlannedStopOptions;
  #isStopping = false;

  constructor(options: PlannedStopOptions) {
    this.#options = options;
    options.calls.handle(method, () =>
      Promise.resolve(Uint8Array.of(answers.indexOf(this.#ownAnswer))),
    );
  }

  /** In up to two rounds. Each has the time, and some seconds more for thousands of leases (`leave-leases.ts`). */
  async leaveLeases(timeoutMs: number): Promise<void> {
    this.#isStopping = true;
    const { stores, liveness, peers } = this.#options;
    const asked = peers().filter((peer) => liveness.isLive(peer));
    const given = await Promise.all(asked.map((peer) => this.#ask(peer)));
    const unwilling = new Set(asked.filter((_, at) => given[at] !== "yes"));
    await stores.transferLeases(timeoutMs, unwilling);
    // A doubtful peer may only be busy, and is better than none.
    const stopping = new Set(asked.filter((_, at) => given[at] === "stopping"));
    if (stopping.size < unwilling.size) await stores.transferLeases(timeoutMs, stopping);
  }

  get #ownAnswer(): Answer {
    if (this.#isStopping) return "stopping";
    return this.#options.liveness.mayVote() ? "yes" : "doubtful";
  }

  async #ask(peer: NodeId): Promise<Answer> {
    try {
      const [byte = -1] = await this.#options.calls.call(peer, method, new Uint8Array(0), {
        timeoutMs: callTimeoutMs,
      });
      return answers[byte] ?? "doubtful";
    } catch (error) {
      // Earlier releases do not know the question.
      return error instanceof CallFailed && error.reason === "unknownMethod" ? "yes" : "doubtful";
    }
  }
}
