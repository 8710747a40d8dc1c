/**
 * One sample of each thing that operators see, for tests and for fakes. A test names only what its case is about, so
 * a new figure is said here once, or not at all where the type has a value for "nothing happened".
 *
 * The samples belong to one healthy cluster of three nodes with one range, in which nothing goes on.
 */
import type { ActionPlan } from "../src/action.ts";
import type { ClassAdmission, NodeAdmission } from "../src/admission.ts";
import { quietBreaker, type BreakerView } from "../src/breaker.ts";
import type { KnobChangeView, KnobView } from "../src/knob.ts";
import {
  noRestartAdvice,
  type NodeSummary,
  type NodeView,
  type RangeSummary,
  type RangeTotals,
  type ReplicaSummary,
  type Topology,
} from "../src/topology.ts";

/** The present of all samples: 23 Nov 2026, 14:02:10 UTC. */
export const sampleNowMs = Date.UTC(2026, 10, 23, 14, 2, 10);
const mib = 1_024 ** 2;

export function sampleNode(nodeId: number, changes: Partial<NodeSummary> = {}): NodeSummary {
  return {
    nodeId,
    version: "0.1.0",
    grpcAddress: `127.0.0.1:${15_050 + nodeId}`,
    sqlAddress: `127.0.0.1:${55_431 + nodeId}`,
    healthAddress: `127.0.0.1:${18_080 + nodeId}`,
    locality: { region: "eu-west", zone: "abc".charAt((nodeId - 1) % 3) },
    membership: "active",
    liveness: "live",
    lastHeardMs: sampleNowMs - 100,
    health: "Ready",
    healthDetail: "",
    clockOffsetMs: 0.4,
    roundTripMs: 0.8,
    leaseCount: nodeId === 1 ? 1 : 0,
    replicaCount: 1,
    startedAtMs: sampleNowMs - 3_600_000,
    residentBytes: 160 * mib,
    cpuFraction: 0.31,
    sqlConnections: 4,
    statementsPerSecond: 1_000,
    draining: false,
    diskUsedFraction: 0.4,
    ...changes,
  };
}

/** What a node answers about itself. */
export function sampleNodeView(node: NodeSummary, changes: Partial<NodeView> = {}): NodeView {
  const { startedAtMs, residentBytes, sqlConnections } = node;
  return {
    node,
    checks: [{ name: "storage", passed: true, detail: "", checkedAtMs: sampleNowMs }],
    process: {
      startedAtMs,
      residentBytes,
      cpuSeconds: 12,
      eventLoopDelayP99Ms: 2,
      diskFreeBytes: 57e9,
      diskTotalBytes: 252e9,
      sqlConnections,
    },
    restart: noRestartAdvice,
    metadata: { version: 2, wantedVersion: 2, checkpoint: "", pendingSteps: [] },
    answeredAtMs: sampleNowMs,
    ...changes,
  };
}

export function sampleReplica(
  nodeId: number,
  changes: Partial<ReplicaSummary> = {},
): ReplicaSummary {
  const leaseholder = changes.leaseholder ?? false;
  return {
    nodeId,
    role: "voter",
    leaseholder,
    reported: true,
    recordCount: 100,
    sizeBytes: 3 * mib,
    appliedIndex: 18_400,
    lastIndex: 18_401,
    raftState: leaseholder ? "leader" : "follower",
    reportedAtMs: sampleNowMs - 300,
    error: "",
    ...changes,
  };
}

/** On nodes 1 to 3, led by node 1, with keys from one text to another. */
export function sampleRange(
  rangeId: number,
  [start, end]: readonly [string, string] = ["", ""],
  changes: Partial<RangeSummary> = {},
): RangeSummary {
  const leaseholder = changes.leaseholder ?? 1;
  const toKey = (text: string) => new TextEncoder().encode(text);
  return {
    rangeId,
    generation: 4,
    startKey: toKey(start),
    endKey: toKey(end),
    startLabel: start,
    endLabel: end,
    leaseholder,
    term: 7,
    replicas: [1, 2, 3].map((nodeId) =>
      sampleReplica(nodeId, { leaseholder: nodeId === leaseholder }),
    ),
    failuresLeft: 1,
    readsPerSecond: 10,
    writesPerSecond: 5,
    conflictsPerSecond: 0,
    recordCount: 100,
    sizeBytes: 3 * mib,
    tables: ["orders"],
    problems: [],
    operation: "",
    ...changes,
  };
}

export function sampleTotals(changes: Partial<RangeTotals> = {}): RangeTotals {
  return {
    rangeCount: 1,
    replicaCount: 3,
    recordCount: 100,
    replicatedRecordCount: 300,
    sizeBytes: 3 * mib,
    partial: false,
    readsPerSecond: 10,
    writesPerSecond: 5,
    conflictsPerSecond: 0,
    failuresLeft: 1,
    problems: [],
    ...changes,
  };
}

export function sampleTopology(changes: Partial<Topology> = {}): Topology {
  return {
    clusterId: "6d0f5c52",
    answeredBy: 1,
    answeredAtMs: sampleNowMs - 300,
    nodes: [sampleNode(1), sampleNode(2), sampleNode(3)],
    ranges: [sampleRange(1)],
    missingNodes: [],
    replicationFactor: 3,
    unlisted: [],
    totals: sampleTotals(),
    placementFrozen: false,
    splits: {
      attempts: 0,
      successes: 0,
      failures: 0,
      transientFailures: 0,
      backoff: 0,
      attemptsByReason: {},
    },
    clusterVersion: 2,
    ...changes,
  };
}

/** Closed for a minute. */
export function sampleBreaker(
  callerNode: number,
  targetNode: number,
  changes: Partial<BreakerView> = {},
): BreakerView {
  return {
    callerNode,
    targetNode,
    rangeId: undefined,
    targetAddress: sampleNode(targetNode).grpcAddress,
    sinceMs: sampleNowMs - 60_000,
    ...quietBreaker,
    failuresMax: 4,
    ...changes,
  };
}

/** A class of statements in which nobody waits. */
export function sampleClass(name: string, changes: Partial<ClassAdmission> = {}): ClassAdmission {
  return {
    name,
    slotsMax: 1_024,
    running: 0,
    queued: 0,
    queuedPeak: 0,
    queueMax: 4_096,
    admitted: 0,
    rejected: 0,
    waitP50Ms: 0,
    waitP99Ms: 0,
    predictedWaitMs: 0,
    ...changes,
  };
}

/** A node that is short of nothing. */
export function sampleAdmission(
  nodeId: number,
  changes: Partial<NodeAdmission> = {},
): NodeAdmission {
  return {
    nodeId,
    classes: [],
    shortage: "",
    slots: 1_024,
    slotsMax: 1_024,
    eventLoopDelayP99Ms: 1.5,
    flushBacklogBytes: 3 * mib,
    statementMemoryBytes: mib,
    statementMemoryBytesMax: 1_024 * mib,
    refusals: [],
    ...changes,
  };
}

/** A live integer of 4 that is as built. */
export function sampleKnob(name: string, changes: Partial<KnobView> = {}): KnobView {
  return {
    name,
    variable: `HOLO_FUSION_${name.toUpperCase()}`,
    type: "integer",
    value: "4",
    defaultValue: "4",
    unit: "",
    help: "",
    source: "default",
    minimum: "1",
    maximum: "100",
    live: true,
    ofNode: false,
    change: undefined,
    differing: [],
    ...changes,
  };
}

/** Made a minute ago for the whole cluster, without an end. */
export function sampleKnobChange(changes: Partial<KnobChangeView> = {}): KnobChangeView {
  return {
    name: "x",
    value: "9",
    previousValue: "4",
    nodeId: undefined,
    version: 1,
    changedAtMs: sampleNowMs - 60_000,
    actor: "mara@example.com",
    reason: "to see",
    expiresAtMs: undefined,
    guard: undefined,
    ends: undefined,
    ended: undefined,
    ...changes,
  };
}

/** To split shard 1 of orders at (8), valid for five minutes. */
export function samplePlan(changes: Partial<ActionPlan> = {}): ActionPlan {
  return {
    hash: "hash-1",
    plannedAtMs: sampleNowMs,
    expiresAtMs: sampleNowMs + 300_000,
    plannedBy: 1,
    observedAgeMs: 400,
    title: "Split shard 1 at orders (8)",
    targets: [{ kind: "shard", id: 1, label: "orders", before: "", after: "ends at (8)" }],
    effects: ["No key moves."],
    blastRadius: {
      shardsAtRisk: 0,
      failuresLeftMin: 1,
      leasesMoved: 0,
      bytesMoved: 0,
      etaMs: 0,
      clientsSee: "one retry",
    },
    checks: [{ name: "quorum", passed: true, detail: "3 of 3 answer.", warning: false }],
    inverse: { kind: "merge", leftRangeId: 1, rightRangeId: undefined },
    inverseSentence: "Merge them.",
    command: "holoctl split 1",
    sql: "",
    refusal: undefined,
    tier: 3,
    confirmation: "orders/1",
    action: { kind: "split", rangeId: 1, key: undefined, indexKey: undefined },
    ...changes,
  };
}
