import type { NodeId } from "#base/ids.ts";
import type { OperationOutcome, StuckRange } from "./range-operations.ts";

/** Obstacles to a decommission, or its progress. */
export interface DecommissionCheck {
  readonly nodeId: NodeId;
  /** Replicas that the node still has, by all that answered. */
  readonly replicaCount: number;
  /** Ranges whose replica cannot leave the node, with the reason. */
  readonly stuck: readonly StuckRange[];
  /** Nodes that did not answer: their ranges are not counted. */
  readonly missingNodes: readonly NodeId[];
}

/** Operators' commands about whole nodes. Any node accepts them. */
export interface NodeOperations {
  /**
   * Reads anew which nodes are drained or leaving, as a plan about one of them needs it. Rejects if that takes too long: a node
   * that is cut off knows only how things were.
   */
  readRecords(): Promise<void>;
  /**
   * The node hands its leases over, gets no new replicas and leases, and says that it is draining, so
   * that clients are sent elsewhere. Lasts over restarts, until `undrain`. Done when it holds no lease
   * that another node could hold.
   */
  drain(nodeId: NodeId): Promise<OperationOutcome<{ readonly leasesLeft: number }>>;
  undrain(nodeId: NodeId): Promise<OperationOutcome<void>>;
  /** Finds replicas that could not leave the node. Changes nothing. */
  decommissionCheck(nodeId: NodeId): Promise<DecommissionCheck>;
  /**
   * Checks, marks and drains the node; its replicas move away in the background. Refused when some
   * range would be stuck, with each one named. Asking again while it is under way tells how far it is.
   * When no replica is left the node is removed for good: its number never joins again.
   */
  decommission(
    nodeId: NodeId,
  ): Promise<
    OperationOutcome<{ readonly state: "moving" | "removed"; readonly check: DecommissionCheck }>
  >;
  /** Undoes an unfinished decommission. */
  recommission(nodeId: NodeId): Promise<OperationOutcome<void>>;
}
