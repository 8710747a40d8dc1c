import type { NodeView, RangeView, TopologyView } from "#cluster/cluster-view.ts";
import type { MoveStatus } from "#cluster/range-operations.ts";
import type { MergeStatus, SplitHealth } from "#cluster/split-operations.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import {
  rangeProblems,
  type Topology,
  type RangeLayout,
  type RangeProblem,
  type RangeSummary,
  type RangeTotals,
} from "@holo-fusion/admin-api/topology";

/** Entries by which a replica may be behind before operators should hear of it. */
const lagEntriesMax = 5_000;
/** An operation without progress for this long is stuck. */
export const stuckMs = 60_000;
/** A range of so many times the size at which it should be split is not just about to be. */
const largeFactor = 2;
/** Conflicts a second from which a range is worth a look. */
const conflictsPerSecondMax = 5;

/** What problems show in beside the view of the replicas. */
export interface Evidence {
  readonly moves: readonly MoveStatus[];
  readonly merges: readonly MergeStatus[];
  readonly splitHealth: readonly SplitHealth[];
  readonly conflictRates: ReadonlyMap<RangeId, number>;
  /** The size from which ranges are split by themselves; 0: never. */
  readonly rangeBytesMax: number;
}

/** What the whole cluster decides about one range's problems. */
export interface RangeJudge {
  judge(range: RangeView): readonly RangeProblem[];
}

/** Judges ranges by the state of the nodes that hold them. */
export function rangeJudge(
  view: Pick<TopologyView, "nodes" | "answeredAtMs">,
  evidence: Evidence,
): RangeJudge {
  const hotRanges = new Set(
    evidence.splitHealth.flatMap(({ hotKeys }) => hotKeys.map(({ rangeId }) => rangeId)),
  );
  const stuckSince = view.answeredAtMs - stuckMs;
  const stuck = new Set(
    [
      ...evidence.moves.map(({ rangeId, progressAtMs }) => ({ rangeIds: [rangeId], progressAtMs })),
      ...evidence.merges.map(({ leftRangeId, rightRangeId, isPaused, progressAtMs }) => ({
        rangeIds: isPaused ? [] : [leftRangeId, rightRangeId],
        progressAtMs,
      })),
    ].flatMap(({ rangeIds, progressAtMs }) => (progressAtMs < stuckSince ? rangeIds : [])),
  );
  const nodes = new Map(view.nodes.map((node) => [node.record.nodeId, node]));
  const homes = view.nodes.filter(
    ({ record, liveness }) => record.membership === "active" && liveness !== "dead",
  ).length;
  return {
    judge(range) {
      const found: RangeProblem[] = [];
      const { voters, good } = countVoters(range, nodes);
      const wanted = Math.min(range.votersWanted, homes);
      if (range.failuresLeft < 0) found.push("unavailable");
      else if (range.leaseholder === 0) found.push("noLeaseholder");
      if (range.failuresLeft === 0 && wanted > 1) found.push("atRisk");
      if (good < wanted) found.push("underReplicated");
      if (good < voters) found.push("misplaced");
      if (voters > range.votersWanted) found.push("overReplicated");
      if (isLagging(range)) found.push("lagging");
      const { rangeId } = range.descriptor;
      if (hotRanges.has(rangeId)) found.push("hotKey");
      if (stuck.has(rangeId)) found.push("stuck");
      if ((evidence.conflictRates.get(rangeId) ?? 0) > conflictsPerSecondMax) {
        found.push("conflicts");
      }
      if (isLarge(range, evidence.rangeBytesMax)) found.push("large");
      return found.length < 2 ? found : rangeProblems.filter((one) => found.includes(one));
    },
  };
}

/** Of a range, and how many of them stand on nodes where they may stay. */
function countVoters(
  { replicas }: RangeView,
  nodes: ReadonlyMap<NodeId, NodeView>,
): { readonly voters: number; readonly good: number } {
  let voters = 0;
  let good = 0;
  for (const { role, nodeId } of replicas) {
    if (role === "learner") continue;
    voters += 1;
    if (isGoodHome(nodes, nodeId)) good += 1;
  }
  return { voters, good };
}

function isGoodHome(nodes: ReadonlyMap<NodeId, NodeView>, nodeId: NodeId): boolean {
  const node = nodes.get(nodeId);
  return node !== undefined && node.record.membership === "active" && node.liveness !== "dead";
}

/** By its leaseholder's account: it ought to have been split long ago. */
function isLarge({ replicas }: RangeView, rangeBytesMax: number): boolean {
  const holder = replicas.find(({ isLeaseholder }) => isLeaseholder)?.report;
  return rangeBytesMax > 0 && (holder?.sizeBytes ?? 0) > largeFactor * rangeBytesMax;
}

function isLagging({ replicas }: RangeView): boolean {
  let lowest = Infinity;
  let highest = 0;
  for (const { report } of replicas) {
    if (report === undefined) continue;
    lowest = Math.min(lowest, report.appliedIndex);
    highest = Math.max(highest, report.appliedIndex);
  }
  return highest - lowest > lagEntriesMax;
}

/** Adds up what all ranges say. */
export function totalsOf(ranges: readonly RangeSummary[]): RangeTotals {
  const problems = new Map<RangeProblem, number>();
  const totals = {
    replicaCount: 0,
    recordCount: 0,
    replicatedRecordCount: 0,
    sizeBytes: 0,
    partial: false,
    readsPerSecond: 0,
    writesPerSecond: 0,
    conflictsPerSecond: 0,
  };
  let failuresLeft = Infinity;
  for (const range of ranges) {
    totals.recordCount += range.recordCount;
    totals.sizeBytes += range.sizeBytes;
    totals.readsPerSecond += range.readsPerSecond;
    totals.writesPerSecond += range.writesPerSecond;
    totals.conflictsPerSecond += range.conflictsPerSecond;
    failuresLeft = Math.min(failuresLeft, range.failuresLeft);
    for (const replica of range.replicas) {
      totals.replicaCount += 1;
      if (replica.reported) totals.replicatedRecordCount += replica.recordCount;
      else totals.partial = true;
    }
    if (range.leaseholder === 0) totals.partial = true;
    for (const problem of range.problems) problems.set(problem, (problems.get(problem) ?? 0) + 1);
  }
  return {
    rangeCount: ranges.length,
    ...totals,
    failuresLeft: Number.isFinite(failuresLeft) ? failuresLeft : 0,
    problems: rangeProblems.flatMap((problem) => {
      const rangeCount = problems.get(problem) ?? 0;
      return rangeCount === 0 ? [] : [{ problem, rangeCount }];
    }),
  };
}

/** The same topology with at most so many ranges: those with the worst problems, then the busiest. */
export function withWorstRanges(topology: Topology, rangesMax: number): Topology {
  if (topology.ranges.length <= rangesMax) return topology;
  const ranked = topology.ranges.toSorted(
    (a, b) => rankOf(a) - rankOf(b) || loadOf(b) - loadOf(a) || a.rangeId - b.rangeId,
  );
  return {
    ...topology,
    ranges: ranked.slice(0, rangesMax).sort((a, b) => a.rangeId - b.rangeId),
    unlisted: layoutsOf(ranked.slice(rangesMax)),
  };
}

/** The replicas of a summary are in the order of their nodes. */
function layoutsOf(ranges: readonly RangeSummary[]): RangeLayout[] {
  const layouts = new Map<string, Omit<RangeLayout, "rangeCount"> & { rangeCount: number }>();
  for (const { replicas, leaseholder } of ranges) {
    const voters: NodeId[] = [];
    let key = String(leaseholder);
    for (const { role, nodeId } of replicas) {
      if (role !== "voter") continue;
      voters.push(nodeId);
      key += ` ${nodeId}`;
    }
    layouts.getOrInsert(key, { voters, leaseholder, rangeCount: 0 }).rangeCount += 1;
  }
  return [...layouts.values()];
}

/** The place of its worst problem among all problems; behind them when it has none. */
export function rankOf({ problems }: RangeSummary): number {
  const [worst] = problems;
  return worst === undefined ? rangeProblems.length : rangeProblems.indexOf(worst);
}

export function loadOf({ readsPerSecond, writesPerSecond }: RangeSummary): number {
  return readsPerSecond + writesPerSecond;
}
