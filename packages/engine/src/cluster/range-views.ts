import type { NodeId, RangeId, Span } from "#base/ids.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import type { RangeView, ReplicaReport, ReplicaView } from "./cluster-view.ts";
import type { NodeReports } from "./replica-reports.ts";

/** What views of ranges are made of. */
export interface RangeSources {
  /** What this node's directory knows. */
  readonly located: ReadonlyMap<RangeId, RangeDescriptor>;
  /** Of the nodes that have answered. */
  readonly reports: ReadonlyMap<NodeId, NodeReports>;
  /** Ascending. */
  readonly missing: readonly NodeId[];
}

export interface RangeViews {
  readonly sources: RangeSources;
  readonly byRange: ReadonlyMap<RangeId, RangeView>;
}

/**
 * The views of all ranges. Those whose sources are as they were for `before` are the same objects as there.
 *
 * Invariant: but for that, the result is the same whatever `before` is.
 */
export function rangeViewsOf(
  sources: RangeSources,
  votersWanted: (span: Span) => number,
  before: RangeViews | undefined,
): RangeViews {
  const usable = before?.sources.missing.join() === sources.missing.join() ? before : undefined;
  const old = usable?.sources;
  const stale = new Set<RangeId>();
  addDifferences(stale, old?.located, sources.located);
  for (const nodeId of new Set([...sources.reports.keys(), ...(old?.reports.keys() ?? [])])) {
    addDifferences(stale, old?.reports.get(nodeId)?.byRange, sources.reports.get(nodeId)?.byRange);
  }
  const byRange = new Map(usable?.byRange);
  for (const [rangeId, view] of byRange) {
    if (view.votersWanted !== votersWanted(view.descriptor.span)) stale.add(rangeId);
  }
  const answers = [...sources.reports.values()];
  for (const rangeId of stale) {
    const reports = answers.flatMap((answer) => answer.byRange.get(rangeId) ?? []);
    let newest = sources.located.get(rangeId);
    for (const { descriptor } of reports) {
      if (newest === undefined || newest.generation < descriptor.generation) newest = descriptor;
    }
    if (newest === undefined) byRange.delete(rangeId);
    else byRange.set(rangeId, viewOf(newest, reports, sources.missing, votersWanted(newest.span)));
  }
  return { sources, byRange };
}

function addDifferences<Value>(
  found: Set<RangeId>,
  before: ReadonlyMap<RangeId, Value> = new Map(),
  after: ReadonlyMap<RangeId, Value> = new Map(),
): void {
  if (before === after) return;
  let shared = 0;
  for (const [rangeId, value] of after) {
    const old = before.get(rangeId);
    if (old !== undefined) shared += 1;
    if (old !== value) found.add(rangeId);
  }
  if (shared === before.size) return;
  for (const rangeId of before.keys()) if (!after.has(rangeId)) found.add(rangeId);
}

function viewOf(
  descriptor: RangeDescriptor,
  reports: readonly ReplicaReport[],
  missing: readonly NodeId[],
  votersWanted: number,
): RangeView {
  const holder = reports.find(({ isLeaseholder }) => isLeaseholder);
  const replicas = descriptor.replicas.map((replica): ReplicaView => {
    const report = reports.find(({ nodeId }) => nodeId === replica.nodeId);
    return {
      ...replica,
      isLeaseholder: holder?.nodeId === replica.nodeId,
      report,
      problem:
        report !== undefined
          ? undefined
          : missing.includes(replica.nodeId)
            ? "no answer"
            : "no replica yet",
    };
  });
  return {
    descriptor,
    leaseholder: holder?.nodeId ?? 0,
    term: Math.max(0, ...reports.map(({ term }) => term)),
    replicas,
    votersWanted,
    failuresLeft: failuresLeft(replicas),
    readsPerSecond: holder?.readsPerSecond ?? 0,
    writesPerSecond: holder?.writesPerSecond ?? 0,
  };
}

/** How many more voters may go before a majority is gone; a voter that did not report is gone. */
function failuresLeft(replicas: readonly ReplicaView[]): number {
  const voters = replicas.filter(({ role }) => role !== "learner");
  const up = voters.filter(({ report }) => report !== undefined).length;
  const quorum = Math.floor(voters.length / 2) + 1;
  return Math.max(-1, up - quorum);
}
