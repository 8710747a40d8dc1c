import type { NodeView, RangeView, TopologyView } from "#cluster/cluster-view.ts";
import type { MoveStatus } from "#cluster/range-operations.ts";
import type { MergeStatus, SplitHealth } from "#cluster/split-operations.ts";
import type { RangeId } from "#base/ids.ts";
import type { HealthState as ReportedHealth } from "#cluster/node-figures.ts";
import type { ReplicaRole as DescriptorRole } from "#range/range-descriptor.ts";
import type { Clock } from "#runtime/ports.ts";
import type { KeyNames } from "./key-names.ts";
import { rangeJudge, totalsOf, type RangeJudge } from "./range-problems.ts";
import type {
  HealthState,
  NodeSummary,
  RangeSummary,
  ReplicaRole,
  ReplicaSummary,
  SplitFigures,
  Topology,
} from "@holo-fusion/admin-api/topology";

const healthNames: Readonly<Record<ReportedHealth, HealthState>> = {
  bootstrapping: "Bootstrapping",
  ready: "Ready",
  degraded: "Degraded",
  notReady: "NotReady",
};

/** A replica that is on its way out counts as outgoing to operators, whatever it does next. */
const roleNames: Readonly<Record<DescriptorRole, ReplicaRole>> = {
  voter: "voter",
  learner: "learner",
  outgoing: "outgoing",
  demoting: "outgoing",
};

/** Ranges between two pauses. */
const rangesPerTurn = 200;
/** Tables that a range's summary names. */
const tablesMax = 8;

/** What is known beside the cluster's own view. */
export interface TopologyExtras {
  readonly names: KeyNames;
  readonly moves: readonly MoveStatus[];
  readonly merges: readonly MergeStatus[];
  readonly splitHealth: readonly SplitHealth[];
  readonly placementFrozen: boolean;
  readonly clusterVersion: number;
  /** Conflicts a second of each range that has any. */
  readonly conflictRates: ReadonlyMap<RangeId, number>;
  /** The size from which ranges are split by themselves; 0: never. */
  readonly rangeBytesMax: number;
}

/** Only the times of its reports change: a node that says the same again confirms them. */
interface Summarized extends RangeSummary {
  readonly replicas: readonly (Omit<ReplicaSummary, "reportedAtMs"> & { reportedAtMs: number })[];
}

/** The summaries that were made of views, by the names in them. Most ranges of a large cluster are as they were a second ago. */
const summaries = new WeakMap<KeyNames, WeakMap<RangeView, Summarized>>();

/**
 * The cluster's view in the words that operators use. With many ranges it lets other work run now and
 * then.
 */
export async function fromView(
  view: TopologyView,
  extras: TopologyExtras,
  clock: Pick<Clock, "yield">,
): Promise<Topology> {
  const context = {
    judge: rangeJudge(view, extras),
    operations: operationsByRange(extras),
    names: extras.names,
    rates: extras.conflictRates,
  };
  const made = summaries.getOrInsertComputed(extras.names, () => new WeakMap());
  const ranges: RangeSummary[] = [];
  for (const range of view.ranges) {
    let summary = made.get(range);
    if (summary === undefined || !stillHolds(summary, range, context)) {
      summary = summarizeRange(range, context);
      made.set(range, summary);
    }
    for (const replica of summary.replicas) {
      if (replica.reported) replica.reportedAtMs = view.reportedAtMs.get(replica.nodeId) ?? 0;
    }
    ranges.push(summary);
    if (ranges.length % rangesPerTurn === 0) await clock.yield();
  }
  return {
    clusterId: view.clusterId,
    answeredBy: view.answeredBy,
    answeredAtMs: view.answeredAtMs,
    nodes: view.nodes.map(summarizeNode),
    ranges,
    missingNodes: view.missingNodes,
    replicationFactor: view.replicationFactor,
    totals: totalsOf(ranges),
    unlisted: [],
    placementFrozen: extras.placementFrozen,
    clusterVersion: extras.clusterVersion,
    splits: addUp(extras.splitHealth),
  };
}

function operationsByRange({ moves, merges }: TopologyExtras): ReadonlyMap<RangeId, string> {
  const words = new Map<RangeId, string>();
  for (const { rangeId, phase } of moves) words.set(rangeId, `moving: ${phase}`);
  for (const { leftRangeId, rightRangeId, phase, isPaused } of merges) {
    const step = isPaused ? `${phase}, paused` : phase;
    words.set(leftRangeId, `merging with ${rightRangeId}: ${step}`);
    words.set(rightRangeId, `merging into ${leftRangeId}: ${step}`);
  }
  return words;
}

function addUp(nodes: readonly SplitHealth[]): SplitFigures {
  const sum = { attempts: 0, successes: 0, failures: 0, transientFailures: 0, backoff: 0 };
  const attemptsByReason: Record<string, number> = {};
  for (const node of nodes) {
    sum.attempts += node.attempts;
    sum.successes += node.successes;
    sum.failures += node.failures;
    sum.transientFailures += node.transientFailures;
    sum.backoff += node.backoffCount;
    for (const [reason, count] of Object.entries(node.attemptsByReason)) {
      attemptsByReason[reason] = (attemptsByReason[reason] ?? 0) + count;
    }
  }
  return { ...sum, attemptsByReason };
}

export function summarizeNode(view: NodeView): NodeSummary {
  const { record, report } = view;
  return {
    nodeId: record.nodeId,
    version: record.version,
    grpcAddress: record.addresses.grpc,
    sqlAddress: record.addresses.sql,
    healthAddress: record.addresses.health,
    locality: Object.fromEntries(record.locality),
    membership: record.membership,
    liveness: view.liveness,
    lastHeardMs: view.lastHeardMs || undefined,
    health: report === undefined ? undefined : healthNames[report.health],
    healthDetail: report?.healthDetail ?? "",
    clockOffsetMs: view.clockOffsetMs,
    roundTripMs: view.roundTripMs,
    leaseCount: report?.leaseCount ?? 0,
    replicaCount: report?.replicaCount ?? 0,
    startedAtMs: report?.startedAtMs ?? 0,
    residentBytes: report?.residentBytes ?? 0,
    cpuFraction: report?.cpuFraction ?? 0,
    sqlConnections: report?.sqlConnections ?? 0,
    statementsPerSecond: report?.statementsPerSecond ?? 0,
    draining: record.isDraining,
    diskUsedFraction: report?.diskUsedFraction ?? 0,
  };
}

/** By node, as operators look for them. */
function inOrder(replicas: RangeView["replicas"]): RangeView["replicas"] {
  return [...replicas].sort((a, b) => a.nodeId - b.nodeId);
}

interface SummaryContext {
  readonly judge: RangeJudge;
  readonly operations: ReadonlyMap<RangeId, string>;
  readonly names: KeyNames;
  readonly rates: ReadonlyMap<RangeId, number>;
}

/** Compares what a summary has from elsewhere than its view and the names. */
function stillHolds(
  { rangeId, problems, operation, conflictsPerSecond }: RangeSummary,
  view: RangeView,
  { judge, operations, rates }: SummaryContext,
): boolean {
  const found = judge.judge(view);
  return (
    found.length === problems.length &&
    found.every((problem, at) => problem === problems[at]) &&
    operation === (operations.get(rangeId) ?? "") &&
    conflictsPerSecond === (rates.get(rangeId) ?? 0)
  );
}

function summarizeRange(
  view: RangeView,
  { judge, operations, names, rates }: SummaryContext,
): Summarized {
  const { descriptor } = view;
  const reports = view.replicas.flatMap(({ report }) => (report === undefined ? [] : [report]));
  const holder = reports.find(({ isLeaseholder }) => isLeaseholder);
  const { start, end } = descriptor.span;
  return {
    rangeId: descriptor.rangeId,
    generation: descriptor.generation,
    startKey: start,
    endKey: end ?? new Uint8Array(0),
    startLabel: names.label(start),
    endLabel: end === undefined ? "" : names.label(end),
    leaseholder: view.leaseholder,
    term: view.term,
    replicas: inOrder(view.replicas).map((replica): ReplicaSummary => {
      const { report } = replica;
      return {
        nodeId: replica.nodeId,
        role: roleNames[replica.role],
        leaseholder: replica.isLeaseholder,
        reported: report !== undefined,
        recordCount: report?.recordCount ?? 0,
        sizeBytes: report?.sizeBytes ?? 0,
        appliedIndex: report?.appliedIndex ?? 0,
        lastIndex: report?.lastIndex ?? 0,
        raftState: report?.raftState ?? "",
        reportedAtMs: 0,
        error: report === undefined ? (replica.problem ?? "Unknown") : "",
      };
    }),
    failuresLeft: view.failuresLeft,
    readsPerSecond: view.readsPerSecond,
    writesPerSecond: view.writesPerSecond,
    conflictsPerSecond: rates.get(descriptor.rangeId) ?? 0,
    recordCount: holder?.recordCount ?? Math.max(0, ...reports.map((report) => report.recordCount)),
    sizeBytes: holder?.sizeBytes ?? Math.max(0, ...reports.map((report) => report.sizeBytes)),
    tables: names.tablesIn(descriptor.span, tablesMax),
    problems: judge.judge(view),
    operation: operations.get(descriptor.rangeId) ?? "",
  };
}
