import type { NodeId, RangeId, ReplicaId } from "#base/ids.ts";
import type { Cancel } from "#runtime/ports.ts";
import type { RangeDescriptor, ReplicaRole } from "#range/range-descriptor.ts";
import type { NodeReport } from "./node-figures.ts";
import type { NodeRecord } from "./node-record.ts";
import type { RangeService } from "./range-service.ts";

/**
 * - `live`: heard from within the last two heartbeats or so.
 * - `suspect`: silent for longer, still within the support that was granted.
 * - `dead`: silent for longer than that.
 * - `unknown`: never heard from since this node started.
 */
export type LivenessState = "live" | "suspect" | "dead" | "unknown";

/**
 * A node's state in one word: its membership if that says more than its liveness. `dead` is the liveness
 * state; the node's replicas are replaced only if it stays away for as long as the knob says.
 */
export type NodeState = LivenessState | "draining" | "decommissioning" | "decommissioned";

/** One node as this node sees it. */
export interface NodeView {
  readonly record: NodeRecord;
  readonly isSelf: boolean;
  readonly liveness: LivenessState;
  readonly state: NodeState;
  /** By this node's wall clock; 0 for never. For this node itself: now. */
  readonly lastHeardMs: number;
  /** The latest report of the node; undefined if there was none. */
  readonly report: NodeReport | undefined;
  /** Its clock minus this node's, as measured; 0 for this node itself. */
  readonly clockOffsetMs: number;
  readonly roundTripMs: number;
}

/** A replica's own account of itself. */
export interface ReplicaReport {
  readonly rangeId: RangeId;
  readonly nodeId: NodeId;
  readonly replicaId: ReplicaId;
  readonly raftState: "leader" | "candidate" | "follower" | "learner";
  readonly isLeaseholder: boolean;
  readonly term: number;
  readonly appliedIndex: number;
  readonly commitIndex: number;
  readonly lastIndex: number;
  /** Live keys and their bytes in this node's copy of the range. */
  readonly recordCount: number;
  readonly sizeBytes: number;
  readonly readsPerSecond: number;
  readonly writesPerSecond: number;
  readonly descriptor: RangeDescriptor;
}

export interface ReplicaView {
  readonly nodeId: NodeId;
  readonly replicaId: ReplicaId;
  readonly role: ReplicaRole;
  readonly isLeaseholder: boolean;
  /** Undefined when the node did not answer in time; then `problem` says why. */
  readonly report: ReplicaReport | undefined;
  readonly problem: string | undefined;
}

export interface RangeView {
  readonly descriptor: RangeDescriptor;
  /** 0 when no node holds a valid lease as far as can be told. */
  readonly leaseholder: NodeId;
  readonly term: number;
  readonly replicas: readonly ReplicaView[];
  /** How many it should have: the cluster's number, or that of the tables that it holds. */
  readonly votersWanted: number;
  /** Replicas that may fail before the range stops; -1 when it already has. */
  readonly failuresLeft: number;
  readonly readsPerSecond: number;
  readonly writesPerSecond: number;
}

export interface TopologyView {
  readonly clusterId: string;
  readonly answeredBy: NodeId;
  readonly answeredAtMs: number;
  readonly nodes: readonly NodeView[];
  /** By their numbers. One that has not changed since a recent topology is mostly the same object as there. */
  readonly ranges: readonly RangeView[];
  /** When each node has answered, by its own wall clock. */
  readonly reportedAtMs: ReadonlyMap<NodeId, number>;
  /** Nodes that were asked and did not answer in time. */
  readonly missingNodes: readonly NodeId[];
  readonly replicationFactor: number;
}

/** Whether the node is known to have been a member, and to be none any more. */
export function hasLeft(view: Pick<ClusterView, "nodes">, nodeId: NodeId): boolean {
  return view
    .nodes()
    .some(({ record, state }) => record.nodeId === nodeId && state === "decommissioned");
}

/** What operators see of the cluster, from one node. */
export interface ClusterView {
  readonly clusterId: string;
  readonly nodeId: NodeId;
  readonly replicationFactor: number;
  /** Answered from memory, in the order of the nodes' numbers. */
  nodes(): readonly NodeView[];
  /** Asks all nodes for their replicas' reports; what does not answer within the deadline is named. */
  topology(options: { readonly deadlineMs: number }): Promise<TopologyView>;
  /** Which ranges have a leaseholder that can be reached. Cheap, however many ranges there are. */
  rangeService(): RangeService;
  /** Whether this node has read since its start what it is to the cluster: a drained one stays that. */
  readonly isMembershipKnown: boolean;
  /** A node came, went, was heard from again or changed its health; a lease moved; replicas changed. */
  onChange(handler: () => void): Cancel;
}
