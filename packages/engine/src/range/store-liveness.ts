import type { Timestamp } from "#base/hlc.ts";
import type { NodeId } from "#base/ids.ts";
import type { Cancel } from "#runtime/ports.ts";
import type { Coordinator, CoordinatorFate } from "./transaction-id.ts";

/** Support that this store receives from another one: its end, and the number of its unbroken stretch. */
export interface ReceivedSupport {
  readonly epoch: number;
  /** The time that this store asked for, by the clock that all nodes share. */
  readonly until: Timestamp;
}

/**
 * Which stores support which. Leases depend on it (see lease.ts).
 *
 * An epoch numbers an unbroken stretch of support. It is positive and grows each time support lapsed and was
 * granted again, even if the granting store restarted.
 */
export interface StoreLiveness {
  /** The epoch in which this store supports the peer's store now; 0 if it does not. */
  supportGivenTo(node: NodeId): number;
  /** The last support that the peer's store granted to this one; undefined if it never did. */
  supportReceivedFrom(node: NodeId): ReceivedSupport | undefined;
  /**
   * Names the peers whose support lasts beyond this time, each with its epoch. If the result is the same at a
   * later time, every lease that depended on their support is still valid.
   */
  supportersBeyond(instant: Timestamp): string;
  /** False after a restart, while this store cannot know whom it supported before. */
  mayVote(): boolean;
  /** The same for another store, according to its latest message. */
  mayPeerVote(node: NodeId): boolean;
  /** Nodes that this store has exchanged messages with. */
  readonly peers: Iterable<NodeId>;
  /** Those whose latest message says that their disks are below the reserve. */
  readonly fullPeers: ReadonlySet<NodeId>;
  /** Whether the node was heard from recently enough to wait for it. */
  isLive(node: NodeId): boolean;
  /**
   * How long ago the node's work was last seen to wait for the network: frames from this node to it, or from it to any other. That
   * covers requests, their answers and their replication. Infinity if it never was.
   */
  sinceCongestionMs(node: NodeId): number;
  /** Whether the way from this node to that one is congested now. */
  isCongestedTo(node: NodeId): boolean;
  fateOf(coordinator: Coordinator): CoordinatorFate;
  /** Called when this store no longer supports the peer's store. */
  onSupportWithdrawn(handler: (node: NodeId) => void): Cancel;
  /** Called when a peer appeared, went silent, changed its health or began a new stretch of support. */
  onChange(handler: () => void): Cancel;
}
