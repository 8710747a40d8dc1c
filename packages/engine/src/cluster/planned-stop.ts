import type { NodeId } from "#base/ids.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Calls } from "#runtime/calls.ts";

export interface PlannedStopOptions {
  readonly stores: Pick<NodeReplicas, "transferLeases">;
  readonly calls: Calls;
  readonly livePeers: () => readonly NodeId[];
}

const method = "node.isStopping";
/** This node still serves its ranges meanwhile. */
const callTimeoutMs = 250;

/**
 * Hands the leases of a node that stops to those that stay. One that stops too would take them along, and leave their ranges
 * unserved for seconds. When all nodes stop together, each keeps its leases, and has them again after the next start.
 */
export class PlannedStop {
  readonly #options: PlannedStopOptions;
  #isStopping = false;

  constructor(options: PlannedStopOptions) {
    this.#options = options;
    options.calls.handle(method, () => Promise.resolve(Uint8Array.of(Number(this.#isStopping))));
  }

  /** As far as possible within the time. */
  async leaveLeases(timeoutMs: number): Promise<void> {
    this.#isStopping = true;
    const { stores, livePeers } = this.#options;
    const peers = livePeers();
    const answers = await Promise.all(peers.map((peer) => this.#isPeerStopping(peer)));
    await stores.transferLeases(timeoutMs, new Set(peers.filter((_, at) => answers[at])));
  }

  /** A peer that does not say so may well stay: it is busy, or of a release that does not know the question. */
  #isPeerStopping(peer: NodeId): Promise<boolean> {
    return this.#options.calls
      .call(peer, method, new Uint8Array(0), { timeoutMs: callTimeoutMs })
      .then(
        ([answer]) => answer === 1,
        () => false,
      );
  }
}
