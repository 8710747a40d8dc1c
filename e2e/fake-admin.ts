/**
 * A cluster of admin servers that answer from fixtures, with faults on demand: for development and for
 * the console's own end-to-end tests. Run it with `node e2e/fake-admin.ts [first port] [scenario]`.
 */
import { Server, ServerCredentials } from "@grpc/grpc-js";
import type { AdminApi } from "@holo-fusion/admin-api/api";
import { adminHandlers, adminService } from "@holo-fusion/admin-api/server";
import { sampleNode, sampleNodeView, sampleTopology } from "@holo-fusion/admin-api/testing/samples";
import type {
  HealthState,
  NodeSummary,
  NodeView,
  Provenance,
  Topology,
} from "@holo-fusion/admin-api/topology";
import { FakeControls } from "./fake-controls.ts";
import { FakeMetrics, type FakeLoad } from "./fake-metrics.ts";
import { plannerOf, type FakeWorld } from "./fake-operations.ts";
import { FakeSessions } from "./fake-sessions.ts";
import { conflictsOf, heatmapOf } from "./fake-load.ts";
import { FakeShards, provenanceOf } from "./fake-shards.ts";

const supportMs = 3_000;
const gib = 1024 ** 3;

interface FakeNode {
  readonly nodeId: number;
  readonly port: number;
  server: Server | undefined;
  /** Accepts calls and never answers: what a stopped process looks like. */
  isHanging: boolean;
  startedAtMs: number;
  stoppedAtMs: number;
  health: HealthState;
  healthDetail: string;
  clockOffsetMs: number;
  diskFreeBytes: number;
  version: string;
  recordsMissing: number;
  isDraining: boolean;
  isDecommissioning: boolean;
  metrics: FakeMetrics;
}

export interface FakeClusterOptions {
  readonly firstPort: number;
  readonly nodes?: number;
  readonly ranges?: number;
}

export class FakeCluster {
  readonly nodes: FakeNode[];
  readonly shards: FakeShards;
  readonly controls: FakeControls;
  readonly sessions: FakeSessions;
  readonly #world: FakeWorld;
  /** What was applied, with who and why. */
  readonly applied: { readonly title: string; readonly actor: string; readonly reason: string }[] =
    [];
  /** Nodes answer all else. */
  isSilentAboutConflicts = false;
  readonly #bornAtMs = Date.now();

  constructor({ firstPort, nodes = 3, ranges = 1 }: FakeClusterOptions) {
    this.nodes = Array.from({ length: nodes }, (_, index) => ({
      nodeId: index + 1,
      port: firstPort + index,
      server: undefined,
      isHanging: false,
      startedAtMs: Date.now(),
      stoppedAtMs: 0,
      health: "Ready",
      healthDetail: "",
      clockOffsetMs: index * 0.8 - 0.4,
      diskFreeBytes: 57 * gib,
      version: "0.1.0",
      recordsMissing: 0,
      isDraining: false,
      isDecommissioning: false,
      metrics: new FakeMetrics(Date.now()),
    }));
    const isUp = (nodeId: number) => this.#isUp(this.node(nodeId));
    const nodeIds = this.nodes.map((node) => node.nodeId);
    this.shards = new FakeShards({ count: ranges, nodeIds, isUp });
    this.controls = new FakeControls(nodeIds, isUp);
    this.sessions = new FakeSessions(nodeIds, isUp);
    this.#world = {
      shards: this.shards,
      controls: this.controls,
      sessions: this.sessions,
      isUp,
      setDraining: (nodeId, isDraining) => {
        this.node(nodeId).isDraining = isDraining;
      },
      setDecommissioning: (nodeId, isDecommissioning) => {
        this.node(nodeId).isDecommissioning = isDecommissioning;
      },
    };
  }

  get addresses(): string {
    return this.nodes.map((node) => `127.0.0.1:${node.port}`).join(",");
  }

  async startAll(): Promise<void> {
    for (const node of this.nodes) await this.start(node.nodeId);
  }

  async stopAll(): Promise<void> {
    for (const node of this.nodes) this.kill(node.nodeId);
  }

  async start(nodeId: number): Promise<void> {
    const node = this.node(nodeId);
    if (node.server !== undefined) return;
    const server = new Server();
    const api = whileAnswering(node, this.#apiOf(node));
    server.addService(
      adminService,
      adminHandlers({ warn: () => undefined }, () => api),
    );
    await new Promise<void>((resolve, reject) => {
      server.bindAsync(`127.0.0.1:${node.port}`, ServerCredentials.createInsecure(), (error) =>
        error === null ? resolve() : reject(error),
      );
    });
    node.server = server;
    node.startedAtMs = Date.now();
    node.metrics = new FakeMetrics(node.startedAtMs);
    this.shards.electAnew();
  }

  /** As kill -9 does: connections break at once, nothing is said. */
  kill(nodeId: number): void {
    const node = this.node(nodeId);
    node.server?.forceShutdown();
    node.server = undefined;
    node.stoppedAtMs = Date.now();
    this.shards.loseLeasesOf(nodeId);
    setTimeout(() => this.shards.electAnew(), supportMs).unref();
  }

  /** Two applications update the same orders; one key elsewhere is hot; a merge does not go on. */
  storm(): void {
    const { shards } = this.shards;
    const orders = shards.filter((shard) => shard.table === "orders");
    const [sick, ill] = orders;
    if (sick !== undefined) [sick.conflicts, sick.writes, sick.reads] = [396, 6_840, 2_120];
    if (ill !== undefined) ill.conflicts = 2.1;
    const hot = shards.find((shard) => shard.table === "events");
    if (hot !== undefined) [hot.hotKey, hot.writes] = [true, 2_900];
    const stuck = shards.find((shard) => shard.table === "inventory");
    if (stuck === undefined) return;
    this.shards.add({
      id: `merge/${stuck.id}`,
      kind: "merge",
      title: `Merge shard ${stuck.id} with ${stuck.id + 1}`,
      state: "stuck",
      phase: "catch up",
      progress: 0.42,
      startedAtMs: Date.now() - 9 * 60_000,
      lastProgressAtMs: Date.now() - 6 * 60_000,
      problem: `A replica of shard ${stuck.id + 1} on n3 has not applied the freeze.`,
      remedy: "It goes on when n3 catches up; cancel it to have the shard serve writes again.",
      rangeIds: [stuck.id, stuck.id + 1],
      nodeIds: [3],
      cause: "automatic",
      retries: 4,
      controls: (["pause", "cancel"] as const).map((control) => ({
        kind: "mergeControl",
        leftRangeId: stuck.id,
        control,
      })),
    });
  }

  /** One node is short of processor time, a way is broken, and operators hold several things. */
  strain(): void {
    const { controls } = this;
    const [minuteMs, hourMs] = [60_000, 3_600_000];
    controls.pressure = { nodeId: 3, shortage: "processor", className: "write", queued: 212 };
    controls.brokenWays.add("1-4");
    controls.stuckReplicas.push({ rangeId: 27, nodeId: 2 });
    controls.startedWith.set("4 holostore_gc_ttl_ms", "3600000");
    const change = (
      name: string,
      value: string,
      ago: number,
      reason: string,
      rest: {
        readonly nodeId?: number;
        readonly ttlMs?: number;
        readonly isGuarded?: boolean;
      } = {},
    ) => {
      const { isGuarded = false, ...where } = rest;
      const guard = { metric: "event_loop_delay_p99_ms", isAbove: true, bound: 40, isRate: false };
      const actor = "mara.keller-von-hohenstein@operations.example.com";
      const knob = { name, value, ...where, ...(isGuarded ? { guard } : {}) };
      controls.set(knob, { actor, reason }, Date.now() - ago);
    };
    change("dml_write_max_inflight_bytes", "67108864", 26 * hourMs, "Bulk load of March");
    change("dml_write_max_inflight_bytes", "", 20 * hourMs, "The load is done");
    change("dml_circuit_breaker_open_ms", "5000", 9 * hourMs, "Fewer probes while n4 is rebuilt");
    change("dml_max_inflight_writes", "256", 8 * minuteMs, "INC-147: keep n3 alive", {
      nodeId: 3,
      ttlMs: 30 * minuteMs,
      isGuarded: true,
    });
    change(
      "phase10_retry_governance_enabled",
      "false",
      4 * minuteMs,
      "INC-147: retries inside the nodes feed the storm of conflicts on orders",
      { ttlMs: 15 * minuteMs },
    );
  }

  node(nodeId: number): FakeNode {
    const node = this.nodes.find((candidate) => candidate.nodeId === nodeId);
    if (node === undefined) throw new Error(`there is no fake node ${nodeId}`);
    return node;
  }

  #isUp(node: FakeNode): boolean {
    return node.server !== undefined && !node.isHanging;
  }

  #apiOf(node: FakeNode): AdminApi {
    const { shards, controls, sessions } = this;
    const planner = plannerOf(this.#world, () => this.topologyBy(node, Infinity));
    const topology = ({ rangesMax }: { readonly rangesMax: number }) =>
      Promise.resolve(this.topologyBy(node, rangesMax));
    const by = () => this.#provenanceBy(node);
    return {
      node: () => Promise.resolve(this.#answerOf(node)),
      probe: () => Promise.resolve([]),
      topology,
      async *watchTopology({ intervalMs, rangesMax, signal }) {
        while (!signal.aborted) {
          if (!node.isHanging) yield await topology({ rangesMax });
          await new Promise((resolve) => setTimeout(resolve, intervalMs));
        }
      },
      state: notAnswered,
      statement: notAnswered,
      knobs: () => Promise.resolve(controls.knobs(node.nodeId)),
      knobHistory: () => Promise.resolve({ changes: controls.changes(), provenance: by() }),
      listRanges: (query) => Promise.resolve(shards.list(query, node.nodeId)),
      range(rangeId) {
        const shard = shards.find(rangeId);
        return Promise.resolve(shard === undefined ? undefined : shards.detail(shard, node.nodeId));
      },
      heatmap: (query) => Promise.resolve(heatmapOf(shards, query, node.nodeId)),
      conflicts: (query) =>
        this.isSilentAboutConflicts
          ? silence()
          : Promise.resolve(conflictsOf(shards, query, node.nodeId)),
      operations: () =>
        Promise.resolve({
          operations: shards.operationsNow(),
          placementFrozen: this.#isFrozen,
          provenance: provenanceOf(node.nodeId),
        }),
      admission: () => Promise.resolve({ nodes: controls.admission(), provenance: by() }),
      breakers: () =>
        Promise.resolve({
          breakers: controls.breakers(),
          disabledOn: controls.disabledNodes(),
          provenance: by(),
        }),
      sessions: (sessionsMax) => Promise.resolve(sessions.list(sessionsMax, by())),
      locks: (locksMax) => Promise.resolve(sessions.locks(locksMax, by())),
      metrics: (prefixes) =>
        Promise.resolve({
          nodeId: node.nodeId,
          readAtMs: Date.now(),
          startedAtMs: node.startedAtMs,
          samples: node.metrics.read(this.#loadOf(node), prefixes),
        }),
      plan: (action) => planner.plan(action),
      apply: async (request) => {
        const result = await planner.apply(request);
        if (result.outcome === "done" || result.outcome === "started") {
          const { actor, reason } = request;
          this.applied.push({ title: result.plan.title, actor, reason });
        }
        return result;
      },
    };
  }

  get #isFrozen(): boolean {
    return this.controls.knobsOfCluster.values.placementFrozen;
  }

  #provenanceBy(node: FakeNode): Provenance {
    return { ...provenanceOf(node.nodeId), missingNodes: this.#silentNodes() };
  }

  #silentNodes(): number[] {
    return this.nodes.filter((node) => !this.#isUp(node)).map((node) => node.nodeId);
  }

  /** What the node counts and shows, in keeping with what its other answers say. */
  #loadOf(node: FakeNode): FakeLoad {
    const swing = Math.sin((Date.now() - this.#bornAtMs) / 90_000 + node.nodeId);
    const led = this.shards.shards.filter((shard) => shard.leaseholder === node.nodeId);
    const conflicts = led.reduce((sum, shard) => sum + shard.conflicts, 0);
    const statements = this.#summaryOf(node, node).statementsPerSecond;
    const { waiterCount } = this.sessions;
    const slow = conflicts > 100 ? 6 : 1;
    const silent = this.#silentNodes();
    const refused = this.controls.pressure?.nodeId === node.nodeId ? 12 : 0;
    return {
      perSecond: {
        query_execution_completed: statements,
        query_execution_failed: 0.4 + conflicts / 3,
        tx_commit_count: statements / 9,
        tx_rollback_count: 0.6 + conflicts / 20,
        tx_conflict_count: conflicts / 4,
        distributed_write_conflicts: conflicts,
        ...Object.fromEntries(
          led.map((shard) => [
            `distributed_write_shard_conflicts{shard=${String(shard.id)}}`,
            shard.conflicts,
          ]),
        ),
        range_reads: led.reduce((sum, shard) => sum + shard.reads, 0),
        range_commits: led.reduce((sum, shard) => sum + shard.writes, 0),
        follower_reads: 40 + 10 * swing,
        range_reroutes: silent.length * 12,
        "admission_rejects{reason=queue_limit}": refused,
        admission_reject_count: refused,
        transaction_pushes: conflicts / 30,
        transaction_resolves: 3 + conflicts / 12,
        process_cpu_seconds_total: 0.22 + 0.07 * node.nodeId + 0.05 * swing,
        garbage_bytes_removed: 180_000 + 60_000 * swing,
        peer_frames_dropped: silent.length * 4,
        admission_read_wait_ns_total: 3e6 * slow,
        admission_read_wait_count: 4,
        ...Object.fromEntries(
          this.nodes
            .filter((other) => other !== node)
            .map((other) => [
              `distributed_write_target_circuit_reject_count{target=127.0.0.1:${String(other.port)}}`,
              silent.includes(other.nodeId) ? 85 : 0,
            ]),
        ),
      },
      levels: {
        sql_connections: this.sessions.countOf(node.nodeId),
        lease_count: led.length,
        replica_count: this.shards.replicasOf(node.nodeId),
        ranges_under_replicated: led.filter(({ voters }) =>
          voters.some((voter) => silent.includes(voter)),
        ).length,
        ranges_stuck: 0,
        peer_congested: 0,
        disk_free_bytes: (57 - node.nodeId) * gib,
        intent_bytes: 40_000 + conflicts * 900,
        event_loop_delay_p99_ms: 1.9 + swing + (slow - 1) * 9,
        process_resident_memory_bytes: (148 + node.nodeId * 9 + 6 * swing) * 1024 * 1024,
        admission_read_queue_depth: Math.round((slow - 1) * 3),
        admission_write_queue_depth: Math.round((slow - 1) * 5),
        admission_read_running: 3,
        admission_write_running: 2 + waiterCount,
      },
      statements: {
        read: { perSecond: statements * 0.7, medianSeconds: 0.0018 * slow },
        write: { perSecond: statements * 0.2, medianSeconds: 0.0071 * slow },
        transaction: { perSecond: statements * 0.1, medianSeconds: 0.011 * slow },
      },
    };
  }

  #answerOf(node: FakeNode): NodeView {
    const failed = node.health !== "Ready";
    const now = Date.now();
    const view = sampleNodeView(this.#summaryOf(node, node));
    return {
      ...view,
      checks: [
        {
          name: "storage",
          passed: true,
          detail: "The log and the store take writes.",
          checkedAtMs: now,
        },
        { name: "disk space", passed: true, detail: "57 GiB free.", checkedAtMs: now },
        {
          name: "clock",
          passed: !failed,
          detail: failed ? node.healthDetail : "Within 1 ms of a majority.",
          checkedAtMs: now,
        },
      ],
      process: {
        ...view.process,
        diskFreeBytes: node.diskFreeBytes,
        diskTotalBytes: 252 * gib,
      },
      answeredAtMs: now,
    };
  }

  #summaryOf(node: FakeNode, by: FakeNode): NodeSummary {
    const now = Date.now();
    const isUp = this.#isUp(node);
    const silentMs = isUp ? 0 : now - node.stoppedAtMs;
    const wave = Math.sin((now - this.#bornAtMs) / 9_000 + node.nodeId);
    const isSelf = node === by;
    return sampleNode(node.nodeId, {
      version: node.version,
      grpcAddress: `127.0.0.1:${node.port}`,
      membership: node.isDecommissioning ? "decommissioning" : "active",
      liveness: isUp ? "live" : silentMs > supportMs ? "dead" : "suspect",
      lastHeardMs: isUp ? now - 120 : node.stoppedAtMs,
      health: node.health,
      healthDetail: node.healthDetail,
      clockOffsetMs: isSelf ? 0 : node.clockOffsetMs - by.clockOffsetMs,
      roundTripMs: isSelf ? 0 : 0.4 + 0.3 * Math.abs(node.nodeId - by.nodeId) + 0.1 * wave,
      leaseCount: this.shards.leasesOf(node.nodeId),
      replicaCount: this.shards.replicasOf(node.nodeId),
      draining: node.isDraining,
      startedAtMs: node.startedAtMs,
      residentBytes: (148 + node.nodeId * 9) * 1024 * 1024,
      cpuFraction: isUp ? 0.22 + 0.07 * node.nodeId + 0.04 * wave : 0,
      sqlConnections: this.sessions.countOf(node.nodeId),
      statementsPerSecond: isUp ? 640 + 210 * node.nodeId + 90 * wave : 0,
    });
  }

  topologyBy(by: FakeNode, rangesMax: number): Topology {
    return sampleTopology({
      clusterId: "6d0f5c52-0c0e-4b6a-9a0e-0b5d1f5f2c11",
      answeredBy: by.nodeId,
      answeredAtMs: Date.now(),
      nodes: this.nodes.map((node) => this.#summaryOf(node, by)),
      ranges: this.shards.worst(rangesMax).map((range) => ({
        ...range,
        replicas: range.replicas.map((replica) => ({
          ...replica,
          recordCount: replica.recordCount - this.node(replica.nodeId).recordsMissing,
        })),
      })),
      totals: this.shards.totals(),
      placementFrozen: this.#isFrozen,
      clusterVersion: this.controls.knobsOfCluster.values.clusterVersion,
      missingNodes: this.#silentNodes(),
      replicationFactor: Math.min(3, this.nodes.length),
    });
  }
}

function silence(): Promise<never> {
  return new Promise(() => undefined);
}

const notAnswered = (): Promise<never> =>
  Promise.reject(new Error("the fake does not answer this"));

/** The same, but for a node that hangs: that answers nothing. */
function whileAnswering(node: FakeNode, api: AdminApi): AdminApi {
  return new Proxy(api, {
    get: (target, name, receiver) =>
      node.isHanging && name !== "watchTopology" ? silence : Reflect.get(target, name, receiver),
  });
}

async function main(): Promise<void> {
  const scenario = process.argv[3] ?? "well";
  const cluster = new FakeCluster({
    firstPort: Number(process.argv[2] ?? 21051),
    ...(scenario === "well" ? {} : { nodes: 4, ranges: Number(process.argv[4] ?? 64) }),
  });
  await cluster.startAll();
  if (scenario === "node-down") setTimeout(() => cluster.kill(2), 20_000);
  if (scenario === "all-down") setTimeout(() => void cluster.stopAll(), 20_000);
  if (scenario === "strain") cluster.strain();
  if (scenario === "storm") {
    cluster.storm();
    cluster.sessions.crowd(600);
    cluster.sessions.pileUp();
  }
  console.log(`admin servers at ${cluster.addresses}; ${scenario}`);
  process.on("SIGINT", () => process.exit(0));
  process.on("SIGTERM", () => process.exit(0));
}

if (process.argv[1]?.endsWith("fake-admin.ts") === true) await main();
