import type { NodeId, RangeId } from "./ids.ts";
import type { MetadataView } from "./metadata.ts";

/** The coarse state of a node, in the words of `/state`. */
export type HealthState = "Bootstrapping" | "Ready" | "Degraded" | "NotReady";

/** One live check of a node. `detail`: one plain sentence; when failed, what is wrong and what it stops. */
export interface HealthCheck {
  readonly name: string;
  readonly passed: boolean;
  readonly detail: string;
  readonly checkedAtMs: number;
}

export interface ProcessFigures {
  readonly startedAtMs: number;
  readonly residentBytes: number;
  readonly cpuSeconds: number;
  readonly eventLoopDelayP99Ms: number;
  readonly diskFreeBytes: number;
  readonly diskTotalBytes: number;
  readonly sqlConnections: number;
}

/**
 * `live`: answers heartbeats. `suspect`: missed some, for less than the support duration. `dead`:
 * silent for longer. `unknown`: never heard since the answering node started.
 */
export type Liveness = "live" | "suspect" | "dead" | "unknown";

/** `unknown`: of a later release. */
export type Membership = "active" | "decommissioning" | "removed" | "unknown";

/** A node as the answering node knows it. Times are Unix milliseconds of the answering node's clock. */
export interface NodeSummary {
  readonly nodeId: NodeId;
  readonly version: string;
  readonly grpcAddress: string;
  readonly sqlAddress: string;
  readonly healthAddress: string;
  readonly locality: Readonly<Record<string, string>>;
  readonly membership: Membership;
  readonly liveness: Liveness;
  /** Undefined when never. */
  readonly lastHeardMs: number | undefined;
  /** As the node last said of itself; undefined when it never did. */
  readonly health: HealthState | undefined;
  readonly healthDetail: string;
  /** That node's clock minus the answering node's. */
  readonly clockOffsetMs: number;
  readonly roundTripMs: number;
  readonly leaseCount: number;
  readonly replicaCount: number;
  readonly startedAtMs: number;
  readonly residentBytes: number;
  /** Share of one core over the last seconds. */
  readonly cpuFraction: number;
  readonly sqlConnections: number;
  readonly statementsPerSecond: number;
  /** Asked by an operator to hold no leases. */
  readonly draining: boolean;
  /** Of the disk that holds the data folder, 0 to 1; 0 when the node did not say. */
  readonly diskUsedFraction: number;
}

/** `unknown`: of a later release. */
export type ReplicaRole = "voter" | "learner" | "outgoing" | "unknown";

export interface ReplicaSummary {
  readonly nodeId: NodeId;
  readonly role: ReplicaRole;
  readonly leaseholder: boolean;
  /** What follows is the node's own account; false when it gave none, and then `error` says why. */
  readonly reported: boolean;
  readonly recordCount: number;
  readonly sizeBytes: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** `leader`, `follower`, `candidate`, `learner`. */
  readonly raftState: string;
  readonly reportedAtMs: number;
  readonly error: string;
}

export interface RangeSummary {
  readonly rangeId: RangeId;
  readonly generation: number;
  readonly startKey: Uint8Array;
  /** Empty: the end of the keyspace. */
  readonly endKey: Uint8Array;
  /** The keys in words, such as `/table/7` or `/system`. */
  readonly startLabel: string;
  readonly endLabel: string;
  /** 0 when no node holds a valid lease. */
  readonly leaseholder: NodeId;
  readonly term: number;
  readonly replicas: readonly ReplicaSummary[];
  /** Replicas that may fail before the range stops accepting writes; -1 when it has stopped. */
  readonly failuresLeft: number;
  readonly readsPerSecond: number;
  readonly writesPerSecond: number;
  readonly conflictsPerSecond: number;
  /** The leaseholder's count, or the largest that was reported. */
  readonly recordCount: number;
  readonly sizeBytes: number;
  /** Names of tables with keys in the range; at most eight. */
  readonly tables: readonly string[];
  /** The worst first. */
  readonly problems: readonly RangeProblem[];
  /** What is under way with it, in words; empty when nothing is. */
  readonly operation: string;
}

/** What can be wrong with a range, the worst first. */
export const rangeProblems = [
  "unavailable",
  "noLeaseholder",
  "atRisk",
  "stuck",
  "underReplicated",
  "misplaced",
  "lagging",
  "hotKey",
  "conflicts",
  "overReplicated",
  "large",
] as const;

/**
 * `unavailable`: too few replicas answer to accept writes. `atRisk`: one more failure makes it so.
 * `stuck`: an operation on it makes no progress. `misplaced`: a replica on a node that is dead or
 * leaving. `lagging`: a replica far behind the leaseholder. `hotKey`: one key takes most of the load.
 * `large`: twice the size at which it should have been split.
 */
export type RangeProblem = (typeof rangeProblems)[number];

/** Counts over all ranges of the cluster, whatever part of them is listed. */
export interface RangeTotals {
  readonly rangeCount: number;
  readonly replicaCount: number;
  readonly recordCount: number;
  readonly replicatedRecordCount: number;
  readonly sizeBytes: number;
  /** Some counts are missing because nodes did not answer. */
  readonly partial: boolean;
  readonly readsPerSecond: number;
  readonly writesPerSecond: number;
  readonly conflictsPerSecond: number;
  /** The fewest failures that any range can still take. */
  readonly failuresLeft: number;
  readonly problems: readonly { readonly problem: RangeProblem; readonly rangeCount: number }[];
}

/** Splits that nodes tried since each started, of all nodes that answered. */
export interface SplitFigures {
  readonly attempts: number;
  readonly successes: number;
  readonly failures: number;
  /** Of the failures, those that go away when tried again. */
  readonly transientFailures: number;
  /** Ranges that wait before the next attempt. */
  readonly backoff: number;
  readonly attemptsByReason: Readonly<Record<string, number>>;
}

/** One value as it is on /metrics. A histogram has samples named `_bucket`, `_sum` and `_count`. */
export interface MetricSample {
  readonly name: string;
  readonly type: "counter" | "gauge" | "histogram";
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** What a node has counted and measured. */
export interface MetricReading {
  readonly nodeId: NodeId;
  readonly readAtMs: number;
  /** A node that started later counts from 0 again. */
  readonly startedAtMs: number;
  readonly samples: readonly MetricSample[];
}

/** Where an answer comes from and how old it is. */
export interface Provenance {
  readonly answeredBy: NodeId;
  readonly answeredAtMs: number;
  /** Nodes that were asked and did not answer in time. */
  readonly missingNodes: readonly NodeId[];
}

/** Ranges that have their voters and their lease on the same nodes. */
export interface RangeLayout {
  /** Ascending. */
  readonly voters: readonly NodeId[];
  /** 0 when they have none. */
  readonly leaseholder: NodeId;
  readonly rangeCount: number;
}

export interface Topology {
  readonly clusterId: string;
  readonly answeredBy: NodeId;
  readonly answeredAtMs: number;
  readonly nodes: readonly NodeSummary[];
  readonly ranges: readonly RangeSummary[];
  /** Where the ranges stand that `ranges` leaves out. Earlier releases do not tell. */
  readonly unlisted: readonly RangeLayout[];
  /** Nodes that were asked and did not answer in time. */
  readonly missingNodes: readonly NodeId[];
  readonly replicationFactor: number;
  /** Of all ranges; `ranges` may hold fewer. */
  readonly totals: RangeTotals;
  /** Automatic splits, merges, moves and lease transfers are stopped. */
  readonly placementFrozen: boolean;
  readonly splits: SplitFigures;
  /** What the answering node writes, on disk and to others. */
  readonly clusterVersion: number;
}

/** What whoever finds the node dead needs. */
export interface RestartAdvice {
  /** How to start it again on its data. */
  readonly command: string;
  /** The file that its log goes to; "" when that is none. */
  readonly logPath: string;
  /** Its latest warnings and errors, the oldest first. */
  readonly recentLog: readonly string[];
}

export const noRestartAdvice: RestartAdvice = { command: "", logPath: "", recentLog: [] };

export interface NodeView {
  readonly node: NodeSummary;
  readonly checks: readonly HealthCheck[];
  readonly process: ProcessFigures;
  readonly restart: RestartAdvice;
  readonly metadata: MetadataView;
  readonly answeredAtMs: number;
}
