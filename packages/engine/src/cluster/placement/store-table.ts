import type { NodeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { LivenessTable } from "#cluster/liveness-table.ts";
import type { Members } from "#cluster/members.ts";
import type { StoreFacts } from "./allocator.ts";

export interface StoreTableOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly members: Members;
  readonly liveness: LivenessTable;
  readonly knobs: Pick<KnobValues, "deadNodeMs">;
}

/** A move shows in the figures of the nodes concerned only after their next heartbeats. */
const unreportedMs = 2_000;

interface Counts {
  readonly replicas: number;
  readonly leases: number;
}

interface Expectation {
  readonly nodeId: NodeId;
  readonly change: Counts;
  /** The node's own figures when the change began. */
  readonly before: Counts;
  readonly untilMs: number;
}

/**
 * What placement knows of the nodes: their records, their liveness, their latest reports, and the changes
 * that this node has begun since. So it does not make the same change twice.
 */
export class StoreTable {
  readonly #options: StoreTableOptions;
  #expectations: Expectation[] = [];
  #facts: readonly StoreFacts[] | undefined;
  #unready: ReadonlySet<NodeId> | undefined;

  constructor(options: StoreTableOptions) {
    this.#options = options;
  }

  /** In the order of their numbers; as of the last `forget`. */
  get all(): readonly StoreFacts[] {
    this.#facts ??= this.#read();
    return this.#facts;
  }

  find(nodeId: NodeId): StoreFacts | undefined {
    return this.all.find((store) => store.nodeId === nodeId);
  }

  /** Those whose latest reports say that they start, stop or cannot serve. */
  get unready(): ReadonlySet<NodeId> {
    this.#unready ??= new Set(
      this.all
        .map(({ nodeId }) => nodeId)
        .filter((nodeId) => {
          const health = this.#reportOf(nodeId)?.health;
          return health === "notReady" || health === "bootstrapping";
        }),
    );
    return this.#unready;
  }

  /** Discards cached data; the next query reads it again. */
  forget(): void {
    this.#facts = undefined;
    this.#unready = undefined;
  }

  /** Counts something that the node itself cannot have told yet. */
  expect(nodeId: NodeId, change: { readonly replicas?: number; readonly leases?: number }): void {
    const { replicas = 0, leases = 0 } = change;
    this.#expectations.push({
      nodeId,
      change: { replicas, leases },
      before: this.#reportedCounts(nodeId),
      untilMs: this.#options.runtime.clock.monotonicMs() + unreportedMs,
    });
    this.forget();
  }

  /** Changes when some range's replicas may have to move: figures alone do not count. */
  get signature(): string {
    return this.all
      .map(
        ({ nodeId, life, membership, isDraining, locality, diskUsedFraction }) =>
          `${nodeId} ${life} ${membership} ${isDraining} ${[...locality].join(" ")} ${Math.floor(diskUsedFraction * 20)}`,
      )
      .join("\n");
  }

  #read(): readonly StoreFacts[] {
    const { runtime, members } = this.#options;
    const nowMs = runtime.clock.monotonicMs();
    this.#expectations = this.#expectations.filter(({ untilMs }) => untilMs > nowMs);
    return members.all.map((record): StoreFacts => {
      const { nodeId, membership, isDraining, locality } = record;
      const report = this.#reportOf(nodeId);
      const counts = this.#expectedCounts(nodeId);
      return {
        nodeId,
        life: this.#lifeOf(nodeId),
        membership,
        isDraining,
        locality,
        diskUsedFraction: report?.diskUsedFraction ?? 0,
        replicaCount: counts.replicas,
        leaseCount: counts.leases,
        requestsPerSecond: report?.requestsPerSecond ?? 0,
      };
    });
  }

  #reportedCounts(nodeId: NodeId): Counts {
    const report = this.#reportOf(nodeId);
    return { replicas: report?.replicaCount ?? 0, leases: report?.leaseCount ?? 0 };
  }

  #expectedCounts(nodeId: NodeId): Counts {
    const reported = this.#reportedCounts(nodeId);
    const expected = this.#expectations.filter((expectation) => expectation.nodeId === nodeId);
    const [first] = expected;
    if (first === undefined) return reported;
    const count = (figure: keyof Counts) => {
      const change = expected.reduce((sum, expectation) => sum + expectation.change[figure], 0);
      return atLeastChanged(reported[figure], first.before[figure], change);
    };
    return { replicas: count("replicas"), leases: count("leases") };
  }

  #reportOf(nodeId: NodeId) {
    const { liveness } = this.#options;
    return nodeId === this.#options.nodeId ? liveness.ownReport() : liveness.life(nodeId).report;
  }

  #lifeOf(nodeId: NodeId): StoreFacts["life"] {
    const { liveness, knobs } = this.#options;
    if (nodeId === this.#options.nodeId || liveness.isLive(nodeId)) return "live";
    return liveness.silentMs(nodeId) > knobs.deadNodeMs ? "dead" : "suspect";
  }
}

/** The node's report may already include some or all of the change, and other changes too. */
function atLeastChanged(reported: number, before: number, change: number): number {
  if (change > 0) return Math.max(reported, before + change);
  if (change < 0) return Math.max(0, Math.min(reported, before + change));
  return reported;
}
