import type { NodeId } from "#base/ids.ts";
import type { Replica } from "./replica.ts";

const nobody: ReadonlySet<Replica> = new Set();

/**
 * Indexes this node's replicas by what periodic tasks need, so that thousands of sleeping replicas cost
 * nothing.
 *
 * `ledBy` and `empty` are as of the last `note`, which follows every event that can change them.
 */
export class ReplicaIndex {
  readonly #leaders = new Map<Replica, NodeId>();
  readonly #led = new Map<NodeId, Set<Replica>>();
  readonly #empty = new Set<Replica>();

  /** Records the replica's present leader, and whether it has data. */
  note(replica: Replica): void {
    // It may just have found out that it was removed from its range.
    if (replica.isClosed) return;
    const { leaderNode } = replica;
    if (replica.descriptor === undefined) this.#empty.add(replica);
    else if (this.#empty.size > 0) this.#empty.delete(replica);
    const before = this.#leaders.get(replica);
    if (before === leaderNode) return;
    if (before !== undefined) this.#led.get(before)?.delete(replica);
    this.#leaders.set(replica, leaderNode);
    let led = this.#led.get(leaderNode);
    if (led === undefined) {
      led = new Set();
      this.#led.set(leaderNode, led);
    }
    led.add(replica);
  }

  forget(replica: Replica): void {
    const leader = this.#leaders.get(replica);
    if (leader !== undefined) this.#led.get(leader)?.delete(replica);
    this.#leaders.delete(replica);
    this.#empty.delete(replica);
  }

  /**
   * Replicas whose leader is on this node, including leaders themselves. Node 0 stands for "no known leader".
   */
  ledBy(node: NodeId): ReadonlySet<Replica> {
    return this.#led.get(node) ?? nobody;
  }

  /** Nodes that lead, or led, any of this node's ranges; 0 stands for no leader. */
  get leaders(): Iterable<NodeId> {
    return this.#led.keys();
  }

  /** Replicas without data. */
  get empty(): ReadonlySet<Replica> {
    return this.#empty;
  }
}
