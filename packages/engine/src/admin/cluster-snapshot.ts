import { containsKey } from "#base/spans.ts";
import type { PlacementRules } from "#cluster/zone-config.ts";
import { compareBytes } from "#base/bytes.ts";
import type { NodeId, RangeId, Span } from "#base/ids.ts";
import type { NodeOperations } from "#cluster/node-operations.ts";
import type { MoveStatus, ReplicaOperations } from "#cluster/range-operations.ts";
import type { KnobOperations } from "#cluster/live-knobs.ts";
import type { MergeStatus, SplitHealth, SplitOperations } from "#cluster/split-operations.ts";
import type { JobView } from "#jobs/job-view.ts";
import type { SessionOperations } from "./activity.ts";
import type { BreakerService } from "./breaker-service.ts";
import type { KeyNames } from "./key-names.ts";
import { withWorstRanges } from "./range-problems.ts";
import { rangeSpan } from "./range-span.ts";
import type { StoreService } from "./store-service.ts";
import type { JobControl } from "@holo-fusion/admin-api/action";
import type { NodeSummary, RangeSummary, Topology } from "@holo-fusion/admin-api/topology";

/** The cluster's durable jobs. */
export interface JobOperations {
  /** In the order of their numbers; those that are over are there for a day. */
  list(): Promise<readonly JobView[]>;
  /** Takes effect within a second. */
  control(jobId: number, control: JobControl): Promise<void>;
}

/** What carries operators' acts out. */
export interface Operations {
  readonly splits: Pick<SplitOperations, "splitAt" | "suggestSplitKey" | "splitHealth">;
  readonly merges: Pick<SplitOperations, "merge" | "mergeControl" | "merges" | "mergeHistory">;
  readonly replicas: ReplicaOperations;
  readonly nodes: NodeOperations;
  readonly sessions: SessionOperations;
  readonly breakers: Pick<BreakerService, "of" | "find" | "control">;
  readonly stores: Pick<StoreService, "of" | "compact">;
  readonly knobs: KnobOperations;
  readonly jobs: JobOperations;
  /** How a span is to be kept. */
  rulesFor(span: Span): PlacementRules;
}

export interface SnapshotParts {
  readonly topology: Topology;
  readonly moves: readonly MoveStatus[];
  readonly merges: readonly MergeStatus[];
  readonly splitHealth: readonly SplitHealth[];
  readonly names: KeyNames;
}

/** The cluster as it was seen at one moment: what plans are made from. Nothing in it changes. */
export class ClusterSnapshot {
  readonly topology: Topology;
  readonly moves: readonly MoveStatus[];
  readonly merges: readonly MergeStatus[];
  readonly splitHealth: readonly SplitHealth[];
  readonly names: KeyNames;
  readonly #ranges: ReadonlyMap<RangeId, RangeSummary>;
  readonly #nodes: ReadonlyMap<NodeId, NodeSummary>;
  #inKeyOrder: readonly RangeSummary[] | undefined;
  #cut: { readonly rangesMax: number; readonly topology: Topology } | undefined;

  constructor({ topology, moves, merges, splitHealth, names }: SnapshotParts) {
    this.topology = topology;
    this.moves = moves;
    this.merges = merges;
    this.splitHealth = splitHealth;
    this.names = names;
    this.#ranges = new Map(topology.ranges.map((range) => [range.rangeId, range]));
    this.#nodes = new Map(topology.nodes.map((node) => [node.nodeId, node]));
  }

  /** A watcher gets the same several times. */
  withWorstRanges(rangesMax: number): Topology {
    if (this.#cut?.rangesMax !== rangesMax) {
      this.#cut = { rangesMax, topology: withWorstRanges(this.topology, rangesMax) };
    }
    return this.#cut.topology;
  }

  range(rangeId: RangeId): RangeSummary | undefined {
    return this.#ranges.get(rangeId);
  }

  node(nodeId: NodeId): NodeSummary | undefined {
    return this.#nodes.get(nodeId);
  }

  rangeOfKey(key: Uint8Array): RangeSummary | undefined {
    this.#inKeyOrder ??= [...this.topology.ranges].sort((a, b) =>
      compareBytes(a.startKey, b.startKey),
    );
    const ranges = this.#inKeyOrder;
    let low = 0;
    let high = ranges.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const range = ranges[middle];
      if (range !== undefined && compareBytes(range.startKey, key) <= 0) low = middle + 1;
      else high = middle;
    }
    const last = ranges[low - 1];
    return last !== undefined && containsKey(rangeSpan(last), key) ? last : undefined;
  }

  /** The range that begins where this one ends. */
  rightOf(range: RangeSummary): RangeSummary | undefined {
    return range.endKey.length === 0 ? undefined : this.rangeOfKey(range.endKey);
  }

  /** The merge that a range takes part in, on either side. */
  mergeOf(rangeId: RangeId): MergeStatus | undefined {
    return this.merges.find(
      ({ leftRangeId, rightRangeId }) => leftRangeId === rangeId || rightRangeId === rangeId,
    );
  }

  moveOf(rangeId: RangeId): MoveStatus | undefined {
    return this.moves.find((move) => move.rangeId === rangeId);
  }
}

/** What one plan is made from: the cluster as it was seen, and more that may be asked of it. */
export interface Planning {
  readonly snapshot: ClusterSnapshot;
  readonly operations: Operations;
}
