import {
  packedTablesAt,
  ownVersions,
  storageFormatAt,
  type ServedVersions,
} from "#base/cluster-version.ts";
import { assert } from "#base/assert.ts";
import type { NodeId } from "#base/ids.ts";
import { defaultKnobValues, type KnobValues } from "#base/knobs.ts";
import { ClusterNode } from "#cluster/cluster-node.ts";
import { Introductions } from "#cluster/introductions.ts";
import { JoinRefused, type JoinClient } from "#cluster/join.ts";
import { LivenessTable } from "#cluster/liveness-table.ts";
import type { NodeReport } from "#cluster/node-figures.ts";
import { targetAddresses } from "#cluster/target-addresses.ts";
import { ClusterLocks } from "#kv/cluster-locks.ts";
import { DistributedKv } from "#kv/distributed-kv.ts";
import { HlcClock } from "#range/hlc-clock.ts";
import type { LogLimits } from "#range/log-truncation.ts";
import { NodeReplicas } from "#range/node-replicas.ts";
import { Calls } from "#runtime/calls.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimProcess } from "#runtime/sim/sim-process.ts";
import type { LogLine } from "#runtime/sim/sim-log.ts";
import { SimNetwork } from "#runtime/sim/sim-network.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime, type SimRuntime } from "#runtime/sim/sim-runtime.ts";
import { SimTime } from "#runtime/sim/sim-time.ts";
import { MemoryStore, MemoryTables } from "#storage/memory-store.ts";
import { NodeState } from "#storage/node-state.ts";
import { withPatience } from "#storage/room.ts";
import { SealedStore } from "#storage/sealed-store.ts";
import { SharedLog } from "#storage/shared-log.ts";
import { StoreLives } from "#storage/store-lives.ts";
import { Store } from "#storage/store.ts";
import { readStepWrites } from "#storage/write-run.ts";
import { openWholeRowsTask } from "./text-extractor.ts";

export interface SimClusterOptions {
  readonly logLimits?: LogLimits;
  /** What differs from the defaults, on all nodes. */
  readonly knobs?: Partial<KnobValues>;
  readonly localityOf?: (node: NodeId) => ReadonlyMap<string, string>;
  readonly onLog?: (node: NodeId, line: LogLine) => void;
  /** The program that a node runs from its next start on. By default the present one. */
  readonly servedBy?: (node: NodeId) => ServedVersions;
  /** Size of a segment of the shared log. Small, so that tests see rotation. */
  readonly segmentBytes?: number;
  /** As the store's option. With few, ordinary commits take several turns to be applied, as the largest do. */
  readonly readStepWrites?: (node: NodeId) => number;
  /** A node stopped itself. By default the run fails. */
  readonly onFatal?: (node: NodeId, reason: string, cause: unknown) => void;
}

/** A copy of a data folder. */
export interface FolderCopy {
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly tables: MemoryTables;
  /** How often the node had been started on it. */
  readonly lives: number;
}

/** What a store keeps of its disk for small writes, whatever others take. */
const heldBytes = 4_096;

/** What of a node outlives its crashes, and its present life. */
export class SimNode {
  readonly nodeId: NodeId;
  readonly process: SimProcess;
  readonly disk: SimDisk;
  readonly tables = new MemoryTables();
  /** Milliseconds that this node's wall clock is off. */
  clockOffsetMs = 0;
  /** Writes to the store that begin before this time do not return before it. */
  storeHangsUntilMs = 0;
  life: SimNodeLife | undefined;
  lives = 0;
  /** Of the life that is coming up. */
  startingClock: SimClock | undefined;

  readonly #time: SimTime;

  constructor(nodeId: NodeId, time: SimTime, random: SimRandom) {
    this.nodeId = nodeId;
    this.#time = time;
    this.process = new SimProcess(time);
    this.disk = new SimDisk(time, random, this.process);
  }

  get isUp(): boolean {
    return this.life !== undefined;
  }

  get isStarting(): boolean {
    return this.startingClock !== undefined;
  }

  /** As an operator copies it: while the node is down. */
  copyFolder(): FolderCopy {
    assert(!this.isUp && !this.isStarting, `node ${this.nodeId} writes to its folder`);
    const tables = this.tables.copy();
    const { incarnation } = NodeState.open(this.#reader());
    return { files: this.disk.copyFiles(), tables, lives: incarnation };
  }

  /** The latest start of that node that this one has written down. */
  livesKnownOf(nodeId: NodeId): number {
    return StoreLives.open(this.#reader()).peerLife(nodeId)?.incarnation ?? 0;
  }

  #reader(): SealedStore {
    return new SealedStore(new MemoryStore(new SimClock(this.#time, 0, this.process), this.tables));
  }

  putBack({ files, tables }: Pick<FolderCopy, "files" | "tables">): void {
    assert(!this.isUp && !this.isStarting, `node ${this.nodeId} writes to its folder`);
    this.disk.putFiles(files);
    this.tables.replaceWith(tables);
  }

  loseFolder(): void {
    this.putBack({ files: new Map(), tables: new MemoryTables() });
  }

  /** The present life; the node must be up. */
  get running(): SimNodeLife {
    assert(this.life !== undefined, `node ${this.nodeId} is down`);
    return this.life;
  }
}

export interface SimNodeLife {
  readonly runtime: SimRuntime;
  readonly hlc: HlcClock;
  readonly log: SharedLog;
  readonly store: Store;
  readonly stores: NodeReplicas;
  readonly cluster: ClusterNode;
  readonly kv: DistributedKv;
  readonly locks: ClusterLocks;
  readonly calls: Calls;
  readonly liveness: LivenessTable;
}

/**
 * Whole nodes without a front door, in one process and from one seed: the composition of node/ over
 * simulated time, disks and network.
 */
export class SimCluster {
  readonly seed: number;
  readonly time = new SimTime();
  readonly random: SimRandom;
  readonly network: SimNetwork;
  readonly nodes = new Map<NodeId, SimNode>();
  readonly #options: SimClusterOptions;

  constructor(seed: number, options: SimClusterOptions = {}) {
    this.seed = seed;
    this.#options = options;
    this.random = new SimRandom(seed);
    this.network = new SimNetwork(this.time, this.random.fork("network"));
  }

  node(nodeId: NodeId): SimNode {
    let node = this.nodes.get(nodeId);
    if (node === undefined) {
      node = new SimNode(nodeId, this.time, this.random.fork(`disk${nodeId}`));
      this.nodes.set(nodeId, node);
    }
    return node;
  }

  get upNodes(): readonly SimNode[] {
    return [...this.nodes.values()].filter(({ isUp }) => isUp);
  }

  kv(nodeId: NodeId): DistributedKv {
    return this.node(nodeId).running.kv;
  }

  /** Starts a cluster of this many nodes and waits until its range has all the replicas it should. */
  async bootstrap(count: number): Promise<void> {
    for (let nodeId = 1; nodeId <= count; nodeId++) await this.start(nodeId);
    const wanted = Math.min(count, this.#options.knobs?.replicationFactor ?? 3);
    const votersMin = wanted - ((wanted + 1) % 2);
    assert(
      await this.time.runUntil(() => this.isSettled(1, votersMin), 60_000),
      "the range was not replicated in time",
    );
  }

  /**
   * Somebody serves the range, and every node that is up and has it knows of so many voters and of no
   * change under way.
   */
  isSettled(rangeId: number, votersMin: number): boolean {
    const known = this.upNodes.flatMap(({ running }) => {
      const replica = running.stores.replica(rangeId);
      return replica === undefined ? [] : [replica.raft.configuration];
    });
    return (
      this.leaseholder(rangeId) !== undefined &&
      known.length >= votersMin &&
      known.every(
        ({ voters, votersOutgoing }) => voters.length >= votersMin && votersOutgoing.length === 0,
      )
    );
  }

  /** Voters of a range, by the leaseholder's descriptor; empty when no node holds the lease. */
  voters(rangeId: number): readonly NodeId[] {
    for (const { life } of this.upNodes) {
      const replica = life?.stores.replica(rangeId);
      if (replica?.isLeaseholder !== true) continue;
      return (replica.descriptor?.replicas ?? [])
        .filter(({ role }) => role === "voter")
        .map(({ nodeId }) => nodeId);
    }
    return [];
  }

  leaseholder(rangeId: number): NodeId | undefined {
    return this.upNodes.find(({ life }) => life?.stores.replica(rangeId)?.isLeaseholder === true)
      ?.nodeId;
  }

  /** As an operator does it, for the whole cluster, through this node. */
  async setKnob(name: string, value: string, through: NodeId = 1): Promise<void> {
    const { knobs } = this.node(through).running.cluster;
    const request = { name, value, nodeId: undefined, ttlMs: undefined, guard: undefined };
    await this.time.run(knobs.change(request, { actor: "test", reason: "" }));
  }

  /** First start, or a start after stop or crash. Drives time until the node is up. */
  start(nodeId: NodeId): Promise<void> {
    return this.time.run(this.startUp(nodeId));
  }

  /** As `start`, for a caller that drives time itself. */
  async startUp(nodeId: NodeId): Promise<void> {
    const node = this.node(nodeId);
    assert(node.life === undefined, `node ${nodeId} is already up`);
    node.lives++;
    const life = node.lives;
    const opened = await this.#open(node).catch((error: unknown) => {
      // It crashed on its way in, with its number taken and nothing of its own: an operator gives it up.
      if (error instanceof JoinRefused && node.lives === life) {
        this.crash(nodeId);
        this.nodes.delete(nodeId);
      }
      throw error;
    });
    // It may have been crashed while it came up.
    if (node.lives !== life) return;
    node.life = opened;
    node.startingClock = undefined;
  }

  /**
   * The process is gone from one moment to the next. When the machine goes down as well, the disk keeps what was
   * synced, or a bit more.
   */
  crash(nodeId: NodeId, { machineStays = false } = {}): void {
    const node = this.node(nodeId);
    node.lives++;
    node.life?.runtime.clock.halt();
    node.startingClock?.halt();
    node.life = undefined;
    node.startingClock = undefined;
    this.network.detach(nodeId);
    if (machineStays) node.disk.endProcess();
    else node.disk.crash();
    node.tables.crash();
    node.process.goOn();
  }

  /** As SIGTERM: hands leases over, then closes everything. */
  stop(nodeId: NodeId): Promise<void> {
    return this.time.run(this.shutDown(nodeId));
  }

  /** As `stop`, for a caller that drives time itself. Never resolves when the node is crashed meanwhile. */
  async shutDown(nodeId: NodeId): Promise<void> {
    const node = this.node(nodeId);
    const { stores, cluster, kv, liveness, calls, hlc, log, store } = node.running;
    await cluster.plannedStop.leaveLeases(2_000);
    kv.close();
    await cluster.close();
    await stores.close();
    liveness.close();
    calls.close();
    await hlc.close();
    await store.close();
    await log.close();
    node.life = undefined;
    node.lives++;
    this.network.detach(nodeId);
  }

  async #open(node: SimNode): Promise<SimNodeLife> {
    const { nodeId } = node;
    const clock = new SimClock(this.time, node.clockOffsetMs, node.process);
    node.startingClock = clock;
    const runtime = simRuntime(this.seed, {
      clock,
      random: this.random.fork(`node${nodeId}/${node.lives}`),
      onLog: (line) => this.#options.onLog?.(nodeId, line),
      onFatal: (reason, cause) => {
        if (this.#options.onFatal === undefined) {
          throw new Error(`node ${nodeId}: ${reason}`, { cause });
        }
        this.#options.onFatal(nodeId, reason, cause);
      },
    });
    const disk = node.disk.attach();
    const knobs = {
      ...defaultKnobValues(),
      // Ranges are split by hand, and a simulated disk is never full, unless the test says so.
      rangeSplitBytes: 0,
      rangeSplitRequestsPerSecond: 0,
      diskReserveBytes: 0,
      ...this.#options.knobs,
      nodeId,
    };
    const tables = new MemoryStore(runtime.clock, node.tables, {
      writeMs: () => Math.max(2, node.storeHangsUntilMs - this.time.nowMs),
      hasRoom: (bytes) => node.disk.usedBytes + bytes <= node.disk.capacityBytes + heldBytes,
    });
    const backend = new SealedStore(tables);
    const endpoint = this.network.newEndpoint(nodeId, node.process);
    const patient = withPatience(backend, runtime.clock);
    const served = this.#options.servedBy?.(nodeId) ?? ownVersions;
    const state = NodeState.open(patient, served);
    const log = await SharedLog.open(runtime, disk, {
      segmentBytes: this.#options.segmentBytes ?? 1024 * 1024,
    });
    await backend.follow(state);
    const store = await Store.open(runtime, disk, backend, {
      knobs,
      format: storageFormatAt(state.clusterVersion),
      packedTables: packedTablesAt(state.clusterVersion),
      log,
      // So few that some are in the table only.
      intentBytesMax: 1_000,
      // Small transactions make runs, too, and replicas differ in how they keep the same intents.
      runWritesMin: [64, 1, 2, 1][nodeId % 4] ?? 64,
      readStepWrites: this.#options.readStepWrites?.(nodeId) ?? readStepWrites,
    });
    backend.stopOnDamage(runtime);
    const hlc = await HlcClock.open(runtime, state);
    const calls = new Calls(runtime, endpoint);
    const network = new Introductions({
      runtime,
      network: endpoint,
      address: grpcAddress(nodeId),
      calls,
      lives: StoreLives.open(patient),
      incarnationsHeard: () => state.peerIncarnations(),
    });
    const liveness = await LivenessTable.open({
      runtime,
      hlc,
      network,
      memory: state,
      report: () => ({
        ...idleReport,
        ...node.life?.cluster.load,
        diskUsedFraction:
          knobs.diskReserveBytes === 0 || store.reserve.room.writes === "all" ? 0 : 1,
      }),
    });
    log.room.onShort(() => liveness.reportNow());
    await network.begin(liveness.incarnation);
    const stores = await NodeReplicas.open({
      runtime,
      nodeId,
      hlc,
      log,
      store,
      network,
      liveness,
      knobs,
      logLimits: this.#options.logLimits ?? shortLog,
    });
    const cluster = new ClusterNode({
      runtime,
      nodeId,
      addresses: addressesOf(nodeId),
      locality: this.#options.localityOf?.(nodeId) ?? new Map<string, string>(),
      served,
      knobs,
      identity: state,
      disk,
      hlc,
      network,
      calls,
      liveness,
      stores,
      hasWorked: (node) => network.hasHeardOf(node),
    });
    const kv = new DistributedKv({
      runtime,
      hlc,
      calls,
      stores,
      directory: cluster.directory,
      liveness,
      members: () => targetAddresses(cluster.view),
      isRemoved: (peer) => cluster.isRemoved(peer),
      knobs,
    });
    // A SQL engine on the node replaces this with its own.
    kv.takeScanTasks(openWholeRowsTask);
    // As a real one, that turns others away until it can answer them.
    this.network.connect(endpoint);
    const others = [...this.nodes.values()]
      .filter((other) => other !== node && other.lives > 0)
      .map((other) => grpcAddress(other.nodeId));
    if (state.identity !== undefined) await cluster.resume(undefined, []);
    else if (others.length === 0) await cluster.bootstrap();
    else await cluster.join(this.#joinClient, others);
    cluster.start(kv.systemRecords);
    const locks = new ClusterLocks({
      calls,
      clock: runtime.clock,
      locks: kv.locks,
      nodeId,
      nodes: () => cluster.view.nodes().map(({ record }) => record.nodeId),
    });
    return { runtime, hlc, log, store, stores, cluster, kv, calls, locks, liveness };
  }

  /** Over no network: joining is an operator's act, and faults of its transport are rpc's matter. */
  readonly #joinClient: JoinClient = {
    join: (address, request) => {
      const node = [...this.nodes.values()].find(({ nodeId }) => grpcAddress(nodeId) === address);
      if (node?.life === undefined) return Promise.reject(new Error(`${address} is not up`));
      const answer = node.life.cluster.handleJoin(request);
      // A member that dies over it never answers.
      return new Promise((resolve, reject) => {
        this.time.schedule(joinTimeoutMs, () => {
          reject(new Error(`${address} does not answer`));
        });
        answer.then(resolve, reject);
      });
    },
  };
}

const joinTimeoutMs = 5_000;

function grpcAddress(nodeId: NodeId): string {
  return `sim:${nodeId}`;
}

function addressesOf(nodeId: NodeId) {
  return { grpc: grpcAddress(nodeId), sql: `sql:${nodeId}`, health: `health:${nodeId}` };
}

/** So short that a node that was away for seconds often needs a snapshot. */
const shortLog: LogLimits = {
  leaderBytesKept: 4 * 1024,
  followerBytesKept: 8 * 1024,
  bytesMax: 32 * 1024,
};

const idleReport: NodeReport = {
  health: "ready",
  healthDetail: "",
  startedAtMs: 0,
  residentBytes: 0,
  cpuFraction: 0,
  sqlConnections: 0,
  statementsPerSecond: 0,
  leaseCount: 0,
  replicaCount: 0,
  requestsPerSecond: 0,
  diskUsedFraction: 0,
};
