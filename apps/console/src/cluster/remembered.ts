import { unmigrated } from "@holo-fusion/admin-api/metadata";
import {
  noRestartAdvice,
  type HealthState,
  type RangeProblem,
  type RangeTotals,
} from "@holo-fusion/admin-api/topology";
import { shardProblems } from "./shards.ts";
import type { Evidence, NodeAnswer, RangeSummary, Topology } from "./evidence.ts";

type Node = NodeAnswer["node"];

/**
 * Evidence as a console wrote it, this one or an earlier one: those had numbers of shards as text and other words for
 * health and totals, and knew nothing of some figures.
 */
export interface RememberedEvidence extends Omit<Evidence, "nodes" | "topology"> {
  readonly nodes: readonly (Omit<Evidence["nodes"][number], "answer"> & {
    readonly answer?: (Partial<NodeAnswer> & { readonly node: Node }) | undefined;
  })[];
  readonly topology?:
    | { readonly topology: RememberedTopology; readonly receivedAtMs: number }
    | undefined;
}

type RememberedTopology = Partial<Topology> &
  Omit<Topology, "placementFrozen" | "clusterVersion" | "ranges" | "totals" | "unlisted"> & {
    readonly ranges: readonly (Partial<RangeSummary> &
      Pick<RangeSummary, "replicas" | "rangeId">)[];
    readonly totals?: RangeTotals | EarlierTotals;
  };

interface EarlierTotals extends Omit<
  RangeTotals,
  "partial" | "problems" | "replicatedRecordCount"
> {
  readonly isPartial: boolean;
  readonly problems: Readonly<Partial<Record<RangeProblem, number>>>;
}

/** What was remembered, in the words of today. Pure. */
export function inTodaysWords({ nodes, topology: told }: RememberedEvidence): Evidence {
  return {
    nodes: nodes.map(({ answer, ...node }) => ({
      ...node,
      answer:
        answer === undefined ? undefined : { ...emptyAnswer, ...answer, node: nodeOf(answer.node) },
    })),
    topology:
      told === undefined
        ? undefined
        : { topology: topologyOf(told.topology), receivedAtMs: told.receivedAtMs },
  };
}

const emptyAnswer: Omit<NodeAnswer, "node"> = {
  checks: [],
  process: {
    startedAtMs: 0,
    residentBytes: 0,
    cpuSeconds: 0,
    eventLoopDelayP99Ms: 0,
    diskFreeBytes: 0,
    diskTotalBytes: 0,
    sqlConnections: 0,
  },
  restart: noRestartAdvice,
  metadata: unmigrated,
};

const healthWords: Readonly<Partial<Record<string, HealthState>>> = {
  bootstrapping: "Bootstrapping",
  ready: "Ready",
  degraded: "Degraded",
  notready: "NotReady",
};

function nodeOf(node: Node): Node {
  const health = healthWords[(node.health ?? "").toLowerCase()];
  return { ...{ draining: false, diskUsedFraction: 0 }, ...node, health };
}

function topologyOf({ nodes, ranges, totals, ...topology }: RememberedTopology): Topology {
  return {
    placementFrozen: false,
    clusterVersion: 1,
    unlisted: [],
    ...topology,
    nodes: nodes.map(nodeOf),
    ranges: ranges.map((range) => ({
      ...{ startLabel: "", endLabel: "", leaseholder: 0, term: 0, failuresLeft: 0 },
      ...{ readsPerSecond: 0, writesPerSecond: 0, conflictsPerSecond: 0 },
      ...{ problems: [], operation: "" },
      ...range,
      rangeId: Number(range.rangeId),
    })),
    totals: totalsOf(totals, ranges),
  };
}

function totalsOf(
  totals: RangeTotals | EarlierTotals | undefined,
  ranges: RememberedTopology["ranges"],
): RangeTotals {
  if (totals === undefined) {
    const replicaCount = ranges.reduce((sum, { replicas }) => sum + replicas.length, 0);
    return { ...noTotals, rangeCount: ranges.length, replicaCount };
  }
  if (!("isPartial" in totals)) return totals;
  const { isPartial, problems, ...counts } = totals;
  return {
    ...counts,
    replicatedRecordCount: 0,
    partial: isPartial,
    problems: shardProblems.flatMap((problem) => {
      const count = problems[problem];
      return count === undefined ? [] : [{ problem, rangeCount: count }];
    }),
  };
}

const noTotals: RangeTotals = {
  rangeCount: 0,
  replicaCount: 0,
  recordCount: 0,
  replicatedRecordCount: 0,
  sizeBytes: 0,
  partial: true,
  readsPerSecond: 0,
  writesPerSecond: 0,
  conflictsPerSecond: 0,
  failuresLeft: 0,
  problems: [],
};
