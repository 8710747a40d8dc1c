import type { NodeId, RangeId, Span } from "#base/ids.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";
import type {
  ClusterView,
  LivenessState,
  NodeState,
  NodeView,
  TopologyView,
} from "./cluster-view.ts";
import type { LivenessTable } from "./liveness-table.ts";
import type { Members } from "./members.ts";
import type { NodeRecord } from "./node-record.ts";
import type { RangeDirectory } from "./range-directory.ts";
import { RangeServiceWatch, type RangeService } from "./range-service.ts";
import { rangeViewsOf, type RangeViews } from "./range-views.ts";
import type { NodeReports, ReplicaReports } from "./replica-reports.ts";

/** The next topology is made from the last one, which takes megabytes where there are thousands of ranges. */
const viewsKeptMs = 30_000;

export interface LocalClusterViewOptions {
  readonly clock: Clock;
  readonly nodeId: NodeId;
  readonly replicationFactor: () => number;
  /** The number of voters that a range with this span should have. */
  readonly votersWanted: (span: Span) => number;
  readonly clusterId: () => string;
  readonly members: Members;
  readonly liveness: LivenessTable;
  readonly stores: NodeReplicas;
  readonly directory: RangeDirectory;
  readonly reports: ReplicaReports;
}

/** The cluster as one node sees it. */
export class LocalClusterView implements ClusterView {
  readonly nodeId: NodeId;
  readonly #options: LocalClusterViewOptions;
  readonly #service: RangeServiceWatch;
  #views: RangeViews | undefined;
  #cancelForgetting: Cancel | undefined;
  #isClosed = false;

  constructor(options: LocalClusterViewOptions) {
    this.#options = options;
    this.#service = new RangeServiceWatch(options);
    this.nodeId = options.nodeId;
  }

  get replicationFactor(): number {
    return this.#options.replicationFactor();
  }

  get clusterId(): string {
    return this.#options.clusterId();
  }

  get isMembershipKnown(): boolean {
    return this.#options.members.isRead;
  }

  nodes(): readonly NodeView[] {
    return this.#options.members.all.map((record) => {
      if (record.nodeId === this.nodeId) return this.#self(record);
      const { state, report, ...heard } = this.#options.liveness.life(record.nodeId);
      const liveness = state;
      return {
        record,
        isSelf: false,
        liveness,
        state: stateOf(record, liveness),
        report,
        ...heard,
      };
    });
  }

  async topology({ deadlineMs }: { readonly deadlineMs: number }): Promise<TopologyView> {
    const { clock, directory, members, reports, votersWanted } = this.#options;
    const others = members.all
      .filter(({ nodeId, membership }) => nodeId !== this.nodeId && membership !== "removed")
      .map(({ nodeId }) => nodeId);
    const asked = [this.nodeId, ...others];
    const answers = await Promise.allSettled(
      asked.map((nodeId) =>
        reports.of(nodeId, deadlineMs, this.#views?.sources.reports.get(nodeId)),
      ),
    );
    const found = new Map<NodeId, NodeReports>();
    for (const [at, nodeId] of asked.entries()) {
      const answer = answers[at];
      if (answer?.status === "fulfilled") found.set(nodeId, answer.value);
      else if (nodeId === this.nodeId) throw answer?.reason;
    }
    const missing = others.filter((nodeId) => !found.has(nodeId)).sort((a, b) => a - b);
    const located = new Map<RangeId, RangeDescriptor>();
    for (const { descriptor } of directory.locations) located.set(descriptor.rangeId, descriptor);
    const views = rangeViewsOf({ located, reports: found, missing }, votersWanted, this.#views);
    this.#keep(views);
    return {
      clusterId: this.clusterId,
      answeredBy: this.nodeId,
      answeredAtMs: clock.wallMs(),
      nodes: this.nodes(),
      ranges: [...views.byRange].sort((a, b) => a[0] - b[0]).map(([, view]) => view),
      reportedAtMs: new Map(found.entries().map(([nodeId, { atMs }]) => [nodeId, atMs])),
      missingNodes: missing,
      replicationFactor: this.replicationFactor,
    };
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelForgetting?.();
  }

  rangeService(): RangeService {
    return this.#service.read();
  }

  onChange(handler: () => void): Cancel {
    const { liveness, stores, members } = this.#options;
    const stops = [liveness.onChange(handler), stores.onChange(handler), members.onChange(handler)];
    return () => {
      for (const stop of stops) stop();
    };
  }

  #keep(views: RangeViews): void {
    if (this.#isClosed) return;
    this.#views = views;
    this.#cancelForgetting?.();
    this.#cancelForgetting = this.#options.clock.after(viewsKeptMs, () => {
      this.#views = undefined;
    });
  }

  #self(record: NodeView["record"]): NodeView {
    return {
      record,
      isSelf: true,
      liveness: "live",
      state: stateOf(record, "live"),
      lastHeardMs: this.#options.clock.wallMs(),
      report: this.#options.liveness.ownReport(),
      clockOffsetMs: 0,
      roundTripMs: 0,
    };
  }
}

function stateOf({ membership, isDraining }: NodeRecord, liveness: LivenessState): NodeState {
  if (membership === "removed") return "decommissioned";
  if (membership === "decommissioning") return "decommissioning";
  return isDraining && liveness === "live" ? "draining" : liveness;
}
