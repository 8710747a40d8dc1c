import type { NodeId, RangeId } from "#base/ids.ts";
import { containsKey } from "#base/spans.ts";
import type { PlacementEvent } from "#cluster/range-operations.ts";
import type { MergeEvent, SplitHealth } from "#cluster/split-operations.ts";
import { explainRange } from "./explain-range.ts";
import { causeWords, nodeList, startOfSentence } from "./actions/wording.ts";
import { ratesOf, type TimeGrid } from "./heatmap.ts";
import type {
  HotKey,
  LoadSeries,
  RangeDetail,
  RangeEvent,
  ReplicaDetail,
} from "@holo-fusion/admin-api/range";
import { bucketMs, type HistoryPart } from "./range-history.ts";
import { rangeSpan } from "./range-span.ts";
import type { Operations, ClusterSnapshot } from "./cluster-snapshot.ts";
import type { RangeSummary } from "@holo-fusion/admin-api/topology";

const eventsMax = 200;
/** A transfer takes less, by the clocks of its two nodes. */
const handOverMsMax = 3_000;

export interface RangeEvidence {
  readonly grid: TimeGrid;
  readonly parts: readonly HistoryPart[];
}

/** Everything that is known of one range; undefined when there is none of this number. */
export async function readRange(
  rangeId: RangeId,
  snapshot: ClusterSnapshot,
  operations: Operations,
  { grid, parts }: RangeEvidence,
): Promise<RangeDetail | undefined> {
  const summary = snapshot.range(rangeId);
  if (summary === undefined) return undefined;
  const [suggestion, placement, merges, stuck] = await Promise.all([
    operations.splits.suggestSplitKey(rangeId).catch(() => undefined),
    operations.replicas.placementHistory(rangeId).catch(() => []),
    operations.merges.mergeHistory().catch(() => []),
    operations.replicas.stuckRanges().catch(() => []),
  ]);
  const { names, topology } = snapshot;
  const suggestedSplit =
    suggestion?.kind === "key" ? { ...suggestion, label: names.label(suggestion.key) } : undefined;
  const hotKeys = hotKeysOf(summary, snapshot);
  const { answeredBy, answeredAtMs, missingNodes } = topology;
  return {
    summary,
    replicas: summary.replicas.map((replica) => replicaDetail(replica, summary, snapshot)),
    history: [
      ...placement.map((event) => placementEvent(event, placement)),
      ...splitEvents(rangeId, snapshot),
      ...mergeEvents(rangeId, merges, snapshot),
    ]
      .sort((a, b) => b.atMs - a.atMs)
      .slice(0, eventsMax),
    load: loadOfRange(rangeId, grid, parts),
    explanations: explainRange(summary, snapshot, {
      suggestedSplit,
      hasHotKey: suggestion?.kind === "hotKey",
      stuck,
    }),
    suggestedSplit,
    hotKeys:
      suggestion?.kind === "hotKey" && hotKeys.length === 0
        ? [{ key: suggestion.key, label: names.label(suggestion.key), fraction: 0 }]
        : hotKeys,
    leftNeighbour: leftOf(summary, snapshot)?.rangeId,
    rightNeighbour: snapshot.rightOf(summary)?.rangeId,
    provenance: { answeredBy, answeredAtMs, missingNodes },
  };
}

function splitEvents(
  rangeId: RangeId,
  { names, splitHealth }: ClusterSnapshot,
): readonly RangeEvent[] {
  return splitHealth.flatMap(({ nodeId, history }) =>
    history
      .filter((event) => event.rangeId === rangeId || event.rightRangeId === rangeId)
      .map((event) => splitEvent(event, nodeId, names.label(event.key))),
  );
}

function splitEvent(
  event: SplitHealth["history"][number],
  nodeId: NodeId,
  label: string,
): RangeEvent {
  const { rangeId, rightRangeId, reason, failure } = event;
  return {
    atMs: event.atMs,
    kind: "split",
    sentence:
      rightRangeId === 0
        ? `A split at ${label} (${reason}) came to nothing: ${failure}.`
        : `Shard ${rangeId} was split at ${label} (${reason}); shard ${rightRangeId} begins there.`,
    nodeId,
    fromNode: 0,
    toNode: 0,
  };
}

function mergeEvents(
  rangeId: RangeId,
  merges: readonly MergeEvent[],
  { names }: ClusterSnapshot,
): readonly RangeEvent[] {
  return merges
    .filter((event) => event.leftRangeId === rangeId || event.rightRangeId === rangeId)
    .map((event) => ({
      atMs: event.atMs,
      kind: "merge",
      sentence: mergeSentence(event, names.label(event.key)),
      nodeId: event.nodeId,
      fromNode: 0,
      toNode: 0,
    }));
}

function mergeSentence(event: MergeEvent, place: string): string {
  const { leftRangeId, rightRangeId, outcome, failure } = event;
  switch (outcome) {
    case "merged":
      return `Shard ${leftRangeId} took over shard ${rightRangeId}, which began at ${place}.`;
    case "cancelled":
      return `A merge of shards ${leftRangeId} and ${rightRangeId} was cancelled.`;
    case "givenUp":
      return `A merge of shards ${leftRangeId} and ${rightRangeId} came to nothing: ${failure.replace(/\.$/, "")}.`;
  }
}

/** The node that is handed a lease wins an election for it, and cannot tell that from one after a fault. */
function wasHandedOver(acquired: PlacementEvent, all: readonly PlacementEvent[]): boolean {
  return all.some(
    ({ kind, to, atMs }) =>
      kind === "leaseTransferred" &&
      to[0] === acquired.to[0] &&
      Math.abs(acquired.atMs - atMs) <= handOverMsMax,
  );
}

function placementEvent(event: PlacementEvent, all: readonly PlacementEvent[]): RangeEvent {
  const { kind, cause, from, to, detail } = event;
  const more = detail === "" ? "" : `: ${detail}`;
  if (kind === "leaseTransferred" || kind === "leaseAcquired") {
    return {
      atMs: event.atMs,
      kind: "lease",
      sentence:
        kind === "leaseAcquired"
          ? `${startOfSentence(nodeList(to))} took the lease (${wasHandedOver(event, all) ? "handed over" : causeWords[cause]})${more}.`
          : `The lease went from ${nodeList(from)} to ${nodeList(to)} (${causeWords[cause]})${more}.`,
      nodeId: 0,
      fromNode: from[0] ?? 0,
      toNode: to[0] ?? 0,
    };
  }
  const what =
    from.join() === to.join()
      ? `A change of the learners beside ${nodeList(to)}`
      : `The move from ${nodeList(from)} to ${nodeList(to)}`;
  const verb = { moveStarted: "began", moveFinished: "ended", moveAborted: "was given up" }[kind];
  return {
    atMs: event.atMs,
    kind: "replicas",
    sentence: `${what} ${verb} (${causeWords[cause]})${more}.`,
    nodeId: 0,
    fromNode: 0,
    toNode: 0,
  };
}

function replicaDetail(
  replica: RangeSummary["replicas"][number],
  range: RangeSummary,
  snapshot: ClusterSnapshot,
): ReplicaDetail {
  const node = snapshot.node(replica.nodeId);
  const holder = range.replicas.find(({ leaseholder }) => leaseholder);
  return {
    summary: replica,
    behind:
      holder?.reported === true && replica.reported
        ? Math.max(0, holder.lastIndex - replica.appliedIndex)
        : undefined,
    liveness: node?.liveness ?? "unknown",
    nodeCpuFraction: node?.cpuFraction ?? 0,
    generation: range.generation,
    term: range.term,
  };
}

function loadOfRange(rangeId: RangeId, grid: TimeGrid, parts: readonly HistoryPart[]): LoadSeries {
  return {
    startMs: grid.fromBucket * bucketMs,
    bucketMs: grid.bucketsPerColumn * bucketMs,
    reads: ratesOf(rangeId, "reads", grid, parts),
    writes: ratesOf(rangeId, "writes", grid, parts),
    bytes: ratesOf(rangeId, "bytes", grid, parts),
    conflicts: ratesOf(rangeId, "conflicts", grid, parts),
  };
}

function hotKeysOf(
  range: RangeSummary,
  { splitHealth, names }: ClusterSnapshot,
): readonly HotKey[] {
  const load = range.readsPerSecond + range.writesPerSecond;
  return splitHealth
    .flatMap(({ hotKeys }) => hotKeys)
    .filter(({ rangeId }) => rangeId === range.rangeId)
    .map(({ key, requestsPerSecond }) => ({
      key,
      label: names.label(key),
      fraction: load === 0 ? 0 : Math.min(1, requestsPerSecond / load),
    }));
}

function leftOf(range: RangeSummary, { topology }: ClusterSnapshot): RangeSummary | undefined {
  if (range.startKey.length === 0) return undefined;
  return topology.ranges.find(
    (one) =>
      one.rangeId !== range.rangeId &&
      one.endKey.length > 0 &&
      Buffer.compare(one.endKey, range.startKey) === 0 &&
      !containsKey(rangeSpan(one), range.startKey),
  );
}
