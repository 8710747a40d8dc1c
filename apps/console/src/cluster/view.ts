import type {
  HealthCheck,
  HealthState,
  Liveness,
  Membership,
  ProcessFigures,
  RestartAdvice,
  RangeProblem,
  RangeTotals,
} from "@holo-fusion/admin-api/topology";
import type { ReplicaSummary } from "./evidence.ts";
import type { Problem } from "./problems.ts";
import { countOf } from "./shards.ts";
import type { UpgradeSign } from "./upgrade.ts";

/**
 * What a node is to an operator, from its own answer and from what the others say of it.
 *
 * - `down`: neither the console nor the other nodes hear it.
 * - `unreachable`: the other nodes hear it, the console does not.
 * - `isolated`: it answers the console, and the other nodes do not hear it.
 * - `unknown`: nobody has said anything about it yet.
 */
export type Condition =
  | "ready"
  | "degraded"
  | "bootstrapping"
  | "notReady"
  | "down"
  | "unreachable"
  | "isolated"
  | "unknown";

export interface NodeView {
  /** 0 while a configured address has never answered. */
  readonly nodeId: number;
  readonly address: string;
  readonly sqlAddress: string;
  readonly healthAddress: string;
  readonly version: string;
  readonly locality: Readonly<Record<string, string>>;
  readonly membership: Membership;
  /** Asked by an operator to hold no leases. */
  readonly draining: boolean;
  readonly condition: Condition;
  /** One plain sentence behind the condition. */
  readonly detail: string;
  /** When the node stopped answering the console, while it does not. */
  readonly silentSinceMs: number | undefined;
  /** When the console last had an answer from the node itself; its figures are of this moment. */
  readonly answeredAtMs: number | undefined;
  readonly error: string | undefined;
  readonly health: HealthState | undefined;
  /** What the other nodes say, when one of them says it at present. */
  readonly peerLiveness: Liveness | undefined;
  readonly checks: readonly HealthCheck[];
  readonly process: ProcessFigures | undefined;
  /** Of a node that is silent. */
  readonly restart: RestartAdvice | undefined;
  readonly leaseCount: number;
  readonly replicaCount: number;
  readonly startedAtMs: number | undefined;
  readonly residentBytes: number;
  readonly cpuFraction: number;
  readonly sqlConnections: number;
  readonly statementsPerSecond: number;
  /** This node's clock minus that of the node that gave the topology. */
  readonly clockOffsetMs: number | undefined;
  /** From the node that gave the topology to this one and back. */
  readonly roundTripMs: number | undefined;
  readonly consoleRoundTripMs: number | undefined;
}

/** `unknown` while no node that could know answers. */
export type Availability = "available" | "noLeaseholder" | "noQuorum" | "unknown";

export interface ReplicaView extends ReplicaSummary {
  /** True while its node counts for a quorum. */
  readonly alive: boolean;
}

/**
 * Whether the replicas hold the same: `converged` when every replica reported the same position and
 * the same count; `catchingUp` when positions differ; `differs` when counts differ at one position;
 * `partial` when a node did not report.
 */
export type Convergence =
  | { readonly kind: "converged" }
  | { readonly kind: "catchingUp"; readonly nodeId: number; readonly entries: number }
  | { readonly kind: "differs"; readonly nodeIds: readonly number[] }
  | { readonly kind: "partial"; readonly missing: readonly number[] };

/** How a range fares with the nodes that are there. */
export interface RangeState {
  readonly leaseholder: number;
  readonly availability: Availability;
  /** Replicas that may still fail before writes stop; undefined when unknown, -1 when they have stopped. */
  readonly failuresLeft: number | undefined;
}

/** So many ranges in one state. */
export interface RangeGroup extends RangeState {
  readonly count: number;
}

export interface RangeView extends RangeState {
  readonly rangeId: number;
  readonly startLabel: string;
  readonly endLabel: string;
  readonly term: number;
  readonly replicas: readonly ReplicaView[];
  readonly convergence: Convergence;
  readonly readsPerSecond: number;
  readonly writesPerSecond: number;
  readonly conflictsPerSecond: number;
  /** What the node that told it finds wrong with it. */
  readonly problems: readonly RangeProblem[];
  readonly operation: string;
}

/** The cluster as the console sees it at one moment. Times are by the console's clock. */
export interface ClusterView {
  /** Grows with every view that is published; never reused. */
  readonly revision: string;
  readonly atMs: number;
  readonly clusterId: string | undefined;
  readonly replicationFactor: number;
  /** Who gave the ranges and when; undefined when nobody ever did. */
  readonly topology: { readonly fromNode: number; readonly receivedAtMs: number } | undefined;
  readonly nodes: readonly NodeView[];
  /** Those with problems first, then the busiest: some of all that `totals` counts. */
  readonly ranges: readonly RangeView[];
  /** The other ranges, unless the node is of a release that does not tell of them. */
  readonly unlisted: readonly RangeGroup[];
  /** Undefined when no node has told them yet. */
  readonly totals: RangeTotals | undefined;
  /** Automatic splits, merges, moves and lease transfers are stopped. */
  readonly isPlacementFrozen: boolean;
  /** When the newest recorded change was seen; undefined when none is recorded. */
  readonly lastChangeAtMs: number | undefined;
  /** Worst first. */
  readonly problems: readonly Problem[];
  /** Of the rolling upgrade that is not over. */
  readonly upgrade?: UpgradeSign | undefined;
}

/** The console answers for a figure that is at most this old; beyond, it is shown as held. */
export const probeIntervalMs = 1_000;

export function answers(node: NodeView): boolean {
  return node.silentSinceMs === undefined && node.answeredAtMs !== undefined;
}

/** Of all ranges, listed or not. */
export function rangeCountOf(view: Pick<ClusterView, "ranges" | "totals">): number {
  return Math.max(view.ranges.length, view.totals?.rangeCount ?? 0);
}

/** All ranges whose state is told, listed or not. */
export function censusOf({
  ranges,
  unlisted,
}: Pick<ClusterView, "ranges" | "unlisted">): RangeGroup[] {
  const listed = ranges.map(({ leaseholder, availability, failuresLeft }) => ({
    leaseholder,
    availability,
    failuresLeft,
    count: 1,
  }));
  return [...listed, ...unlisted];
}

export function countIn(
  groups: readonly RangeGroup[],
  isMeant: (state: RangeState) => boolean = () => true,
): number {
  return groups.reduce((sum, group) => (isMeant(group) ? sum + group.count : sum), 0);
}

/** Ranges that do not serve now, as the console or the nodes see it. */
export function notServingCount(view: Pick<ClusterView, "ranges" | "totals" | "unlisted">): number {
  const seen = countIn(censusOf(view), ({ availability }) => availability !== "available");
  const { totals } = view;
  return Math.max(seen, countOf(totals, "unavailable") + countOf(totals, "noLeaseholder"));
}

/** Whether the ranges are shown from a topology of now, not from memory. */
export function topologyIsCurrent(view: ClusterView, nowMs: number): boolean {
  return view.topology !== undefined && nowMs - view.topology.receivedAtMs <= topologyFreshMs;
}

/** A topology older than this is not evidence about the present. */
export const topologyFreshMs = 3_000;
