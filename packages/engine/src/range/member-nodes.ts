import type { NodeId, ReplicaId } from "#base/ids.ts";
import { isCongested } from "#runtime/congestion.ts";
import type { ReceivedSupport, StoreLiveness } from "./store-liveness.ts";

export type MembersLiveness = Pick<
  StoreLiveness,
  | "supportGivenTo"
  | "supportReceivedFrom"
  | "mayVote"
  | "mayPeerVote"
  | "isLive"
  | "sinceCongestionMs"
>;

/**
 * The nodes of a range's members, and how their stores stand to this one. Raft knows only replica ids.
 *
 * - A replica id is used once, so a known node never becomes wrong, and none is forgotten: a removed member may
 *   still have to be told.
 * - A member whose node is not known yet supports nobody, is not supported, and does not vote.
 */
export class MemberNodes {
  readonly #self: ReplicaId;
  readonly #liveness: MembersLiveness;
  readonly #nodes = new Map<ReplicaId, NodeId>();

  constructor(self: ReplicaId, liveness: MembersLiveness) {
    this.#self = self;
    this.#liveness = liveness;
  }

  /** Call it for the members in the descriptor, and for the senders of messages. */
  learn(replicaId: ReplicaId, nodeId: NodeId): void {
    this.#nodes.set(replicaId, nodeId);
  }

  find(peer: ReplicaId): NodeId | undefined {
    return this.#nodes.get(peer);
  }

  /** The epoch in which this store supports the peer's store now; 0 if it does not. */
  supportGivenTo(peer: ReplicaId): number {
    const node = this.#nodes.get(peer);
    return node === undefined ? 0 : this.#liveness.supportGivenTo(node);
  }

  /** The last support that the peer's store granted to this one. */
  supportReceivedFrom(peer: ReplicaId): ReceivedSupport | undefined {
    const node = this.#nodes.get(peer);
    return node === undefined ? undefined : this.#liveness.supportReceivedFrom(node);
  }

  /** False for a member whose store has just restarted. */
  mayVote(member: ReplicaId): boolean {
    if (member === this.#self) return this.#liveness.mayVote();
    const node = this.#nodes.get(member);
    return node !== undefined && this.#liveness.mayPeerVote(node);
  }

  /** Whether messages to the peer or from it queue behind others. */
  isDelayed(peer: ReplicaId): boolean {
    const node = this.#nodes.get(peer);
    return node !== undefined && isCongested(this.#liveness.sinceCongestionMs(node));
  }

  /** Whether the peer's node is live or only late, so that it will soon be heard from. */
  isExpected(peer: ReplicaId): boolean {
    const node = this.#nodes.get(peer);
    if (node === undefined) return false;
    return this.#liveness.isLive(node) || this.#liveness.supportGivenTo(node) !== 0;
  }
}
