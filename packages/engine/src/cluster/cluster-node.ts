import { assert } from "#base/assert.ts";
import type { NodeId } from "#base/ids.ts";
import type { KnobValues } from "#base/knobs.ts";
import type { HlcClock } from "#range/hlc-clock.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Calls } from "#runtime/calls.ts";
import type { Disk, Network, Runtime } from "#runtime/ports.ts";
import { Entrance } from "./entrance.ts";
import { labelFolder } from "./folder-label.ts";
import {
  JoinRefused,
  type JoinClient,
  type JoinRequest,
  type JoinResponse,
  type JoinServer,
} from "./join.ts";
import { JoinService } from "./join-service.ts";
import { GarbageCollector } from "./garbage-collector.ts";
import type { LivenessTable } from "./liveness-table.ts";
import { initialSplitKeys } from "./initial-ranges.ts";
import { LeaseholderCalls } from "./leaseholder-calls.ts";
import { LiveKnobs } from "./live-knobs.ts";
import { MergeQueue } from "./merge-queue.ts";
import { Merges } from "./merges.ts";
import { MetaPublisher } from "./meta-publisher.ts";
import { Members, type PeerAddress } from "./members.ts";
import type { NodeAddresses } from "./node-record.ts";
import { LocalClusterView } from "./local-cluster-view.ts";
import { PlannedStop } from "./planned-stop.ts";
import { ProtectedTimestamps } from "./protected-timestamps.ts";
import { RangeDirectory } from "./range-directory.ts";
import { NodeService } from "./placement/node-service.ts";
import { Placement } from "./placement/placement.ts";
import { passOrders } from "./placement/move-orders.ts";
import { ReplicaCollector } from "./placement/replica-collector.ts";
import { ReplicaService } from "./placement/replica-service.ts";
import type { NodeOperations } from "./node-operations.ts";
import type { ReplicaOperations } from "./range-operations.ts";
import { ReplicaReports } from "./replica-reports.ts";
import { ClusterSettings } from "./settings.ts";
import { SplitQueue } from "./split-queue.ts";
import { Splits } from "./splits.ts";
import type { SystemRecord, SystemRecords } from "./system-records.ts";
import { VersionLifetime } from "./version-lifetime.ts";
import type { ServedVersions } from "#base/cluster-version.ts";
import { ClusterVersion, type VersionStore } from "./version/cluster-version.ts";
import { rulesFor } from "./zone-config.ts";

/** The identity of the data folder; implemented by storage's NodeState. */
export interface IdentityStore extends VersionStore {
  readonly identity: { readonly clusterId: string; readonly nodeId: NodeId } | undefined;
  claim(identity: { readonly clusterId: string; readonly nodeId: NodeId }): Promise<void>;
}

export interface ClusterNodeOptions {
  readonly runtime: Runtime;
  readonly nodeId: NodeId;
  readonly addresses: NodeAddresses;
  readonly locality: ReadonlyMap<string, string>;
  /** Of the node's program. */
  readonly served: ServedVersions;
  /** For the first range of a new cluster, besides those of this layer. */
  readonly firstRecords?: readonly SystemRecord[];
  /** The node's settings. Changes at run time take effect in this object. */
  readonly knobs: KnobValues;
  readonly identity: IdentityStore;
  /** Holds the file `peers`: where the other nodes were last. */
  readonly disk: Disk;
  readonly hlc: HlcClock;
  readonly network: Network;
  readonly calls: Calls;
  readonly liveness: LivenessTable;
  readonly stores: NodeReplicas;
  /** Whether a data folder of this number has been at work in the cluster, as far as this node knows. */
  readonly hasWorked: (node: NodeId) => boolean;
}

/** Figures about the node's work, for its heartbeats. */
export interface NodeLoad {
  readonly leaseCount: number;
  readonly replicaCount: number;
  readonly requestsPerSecond: number;
  readonly overdueBytes: number;
}

/**
 * This node's part in the cluster: its membership, what it knows of the others, where ranges are, and
 * the care for their replicas. The order in which a node comes up:
 *
 *   HlcClock.open → LivenessTable.open → Stores.open → new ClusterNode → new DistributedKv
 *   → bootstrap | join | resume → start(kv.systemRecords) → … → close
 */
export class ClusterNode implements JoinServer {
  readonly directory: RangeDirectory;
  readonly view: LocalClusterView;
  readonly settings: ClusterSettings;
  readonly version: ClusterVersion;
  readonly knobs: LiveKnobs;
  readonly replicaOperations: ReplicaOperations;
  readonly nodeOperations: NodeOperations;
  readonly splits: Splits;
  readonly merges: Merges;
  readonly plannedStop: PlannedStop;
  readonly #leaseholders: LeaseholderCalls;
  readonly #splitQueue: SplitQueue;
  readonly #mergeQueue: MergeQueue;
  readonly protections: ProtectedTimestamps;
  readonly #options: ClusterNodeOptions;
  readonly #members: Members;
  readonly #reports: ReplicaReports;
  readonly #placement: Placement;
  readonly #collector: ReplicaCollector;
  readonly #nodeService: NodeService;
  readonly #publisher: MetaPublisher;
  readonly #garbage: GarbageCollector;
  readonly #entrance: Entrance;
  readonly #joinService: JoinService;
  readonly #abort = new AbortController();
  #clusterId: string | undefined;

  constructor(options: ClusterNodeOptions) {
    this.#options = options;
    const { runtime, nodeId, stores, calls, liveness, knobs } = options;
    const { clock } = runtime;
    this.settings = new ClusterSettings({ runtime, knobs });
    this.#members = new Members({
      ...options,
      self: {
        nodeId,
        addresses: options.addresses,
        locality: options.locality,
        version: options.served.release,
        membership: "active",
        isDraining: false,
      },
    });
    this.#entrance = new Entrance(options);
    this.plannedStop = new PlannedStop({
      stores,
      calls,
      liveness,
      peers: () => this.#members.peers,
    });
    this.#joinService = new JoinService({
      ...options,
      members: this.#members,
      ownCluster: () => this.#clusterId ?? options.identity.identity?.clusterId,
    });
    const nodesLeft = (): readonly NodeId[] =>
      this.#members.all
        .filter(({ membership }) => membership !== "removed")
        .map((record) => record.nodeId);
    this.version = new ClusterVersion({
      ...options,
      folder: options.identity,
      settings: this.settings,
    });
    this.knobs = new LiveKnobs({
      version: this.version,
      runtime,
      nodeId,
      values: knobs,
      settings: this.settings,
      disk: options.disk,
      nodes: () => this.#members.all.map((record) => record.nodeId),
    });
    this.directory = new RangeDirectory({ stores, calls, peers: () => this.#members.peers });
    const { directory } = this;
    this.#leaseholders = new LeaseholderCalls({ clock, nodeId, stores, calls, directory });
    this.splits = new Splits({
      runtime,
      nodeId,
      stores,
      calls,
      leaseholders: this.#leaseholders,
      peers: () => this.#members.peers,
      knobs,
      onSplit: (rangeId, rightRangeId) => {
        this.#placement.clients.inherit(rangeId, rightRangeId);
      },
    });
    this.#splitQueue = new SplitQueue({ runtime, stores, splits: this.splits, knobs });
    this.#reports = new ReplicaReports({ clock, random: runtime.random, nodeId, stores, calls });
    this.#publisher = new MetaPublisher({ runtime, stores });
    const parts = {
      ...options,
      members: this.#members,
      settings: this.settings,
    };
    const orders = passOrders(calls);
    this.#placement = new Placement({
      ...parts,
      passOn: orders.passOn,
    });
    orders.onOrder((order) => {
      this.#placement.takeOrder(order);
    });
    this.#collector = new ReplicaCollector({ ...options, peers: () => this.#members.peers });
    this.replicaOperations = new ReplicaService({ ...parts, placement: this.#placement });
    this.merges = new Merges({
      runtime,
      nodeId,
      stores,
      calls,
      leaseholders: this.#leaseholders,
      replicas: this.replicaOperations,
      peers: () => this.#members.peers,
      settings: this.settings,
    });
    this.#mergeQueue = new MergeQueue({
      runtime,
      stores,
      merges: this.merges,
      knobs,
      settings: this.settings,
    });
    this.#nodeService = new NodeService({ ...parts, placement: this.#placement });
    this.nodeOperations = this.#nodeService;
    const lifetime = new VersionLifetime(clock, knobs, () => this.view.nodes());
    const ttlMs = (): number => lifetime.ttlMs;
    this.protections = new ProtectedTimestamps({
      runtime,
      hlc: options.hlc,
      calls,
      nodes: nodesLeft,
      ttlMs,
    });
    this.#garbage = new GarbageCollector({
      runtime,
      nodeId: options.nodeId,
      hlc: options.hlc,
      stores,
      protections: this.protections,
      ttlMs,
    });
    this.view = new LocalClusterView({
      clock,
      nodeId,
      replicationFactor: () => knobs.replicationFactor,
      votersWanted: (span) => rulesFor(this.settings, span).replicationFactor,
      clusterId: () => this.#clusterId ?? "",
      members: this.#members,
      liveness,
      stores,
      directory: this.directory,
      reports: this.#reports,
    });
  }

  /** False also while the node's record has not been read. */
  isRemoved(nodeId: NodeId): boolean {
    return this.#members.find(nodeId)?.membership === "removed";
  }

  get load(): NodeLoad {
    const { stores } = this.#options;
    return {
      leaseCount: stores.leaseCount,
      replicaCount: stores.replicaCount,
      requestsPerSecond: this.#placement.loads.total,
      overdueBytes: stores.overdueBytes,
    };
  }

  /** Undefined before bootstrap, join or resume. */
  get clusterId(): string | undefined {
    return this.#clusterId;
  }

  /** Makes a new cluster of this node alone. */
  async bootstrap(): Promise<void> {
    const { runtime, stores, identity, nodeId, disk } = this.#options;
    await labelFolder(disk, { nodeId, clusterId: undefined });
    // The range first: a crash between the two leaves a folder on which this can be run again.
    if (stores.replicaCount === 0) {
      const splitKeys = initialSplitKeys(this.#options.knobs.initialRanges);
      const { firstRecords = [] } = this.#options;
      await stores.bootstrap(splitKeys, [await this.version.begin(), ...firstRecords]);
    }
    const clusterId = runtime.random.uuid();
    await identity.claim({ clusterId, nodeId });
    // After the claim: one that is taken for a member's does not make a cluster again.
    await labelFolder(disk, { nodeId, clusterId });
    this.#clusterId = clusterId;
    runtime.log.info("cluster created", { clusterId });
  }

  /**
   * Joins the cluster that one of these addresses belongs to. Returns false only when all of them have
   * answered that they belong to none. Until then it waits, because a member that does not answer may be in
   * the cluster that this node was in.
   */
  async joinIfThereIsOne(
    client: JoinClient,
    members: readonly string[],
    signal: AbortSignal,
  ): Promise<boolean> {
    const { disk, nodeId } = this.#options;
    await labelFolder(disk, { nodeId, clusterId: undefined });
    this.#joinService.isFounding = true;
    const question = { client, members, clusterId: undefined, signal };
    const found = await this.#entrance.findCluster(question);
    if (found === undefined) return false;
    await this.#enter(found);
    return true;
  }

  /**
   * Asks the addresses one after the other, again and again, until one lets this node in. Throws
   * JoinRefused when a member said no for good, and the signal's reason.
   */
  async join(client: JoinClient, members: readonly string[], signal?: AbortSignal): Promise<void> {
    const { disk, nodeId } = this.#options;
    await labelFolder(disk, { nodeId, clusterId: undefined });
    await this.#enter(await this.#entrance.ask({ client, members, clusterId: undefined, signal }));
  }

  /**
   * Resumes membership of the cluster in the data folder. With a client, the others learn changed addresses
   * in the background. `peers` has their present addresses and overrides those in the folder.
   */
  async resume(
    client: JoinClient | undefined,
    addresses: readonly string[],
    peers: readonly PeerAddress[] = [],
  ): Promise<void> {
    const { runtime, identity, disk } = this.#options;
    assert(identity.identity !== undefined, "a store without identity has nothing to resume");
    const { clusterId, nodeId } = identity.identity;
    this.#clusterId = clusterId;
    await labelFolder(disk, { nodeId, clusterId });
    await this.#members.loadPeers(peers);
    await this.knobs.recall();
    if (client === undefined || addresses.length === 0) return;
    const members = [...new Set([...addresses, ...this.#members.knownAddresses])].filter(
      (address) => address !== this.#options.addresses.grpc,
    );
    this.#entrance.ask({ client, members, clusterId, signal: this.#abort.signal }).then(
      (answer) => {
        for (const peer of answer.peers) {
          this.#members.learnAddress(peer.nodeId, peer.grpcAddress);
        }
      },
      (error: unknown) => {
        if (this.#abort.signal.aborted) return;
        if (error instanceof JoinRefused && error.reason !== "removed") {
          runtime.log.warn("the cluster did not take this node's addresses", { error });
          return;
        }
        runtime.fatal("this node cannot go on in its cluster", error);
      },
    );
  }

  async #enter({ clusterId, peers, clusterVersion }: JoinResponse): Promise<void> {
    const { runtime, identity, nodeId, disk } = this.#options;
    await this.#members.savePeers(peers);
    // Before the claim: a folder that is taken for an empty one would be given away.
    await labelFolder(disk, { nodeId, clusterId });
    await this.version.adopt(Math.max(1, clusterVersion));
    await identity.claim({ clusterId, nodeId });
    for (const peer of peers) this.#members.learnAddress(peer.nodeId, peer.grpcAddress);
    this.#clusterId = clusterId;
    runtime.log.info("joined the cluster", { clusterId, peers: peers.length });
  }

  /** Resolves after the first attempt to read the members' records, including this node's own. */
  readMembers(): Promise<void> {
    return this.#members.refresh();
  }

  /** Starts heartbeats, serving, and the care for ranges. */
  start(records: SystemRecords): void {
    assert(this.#clusterId !== undefined, "a node starts after it has a cluster");
    this.#joinService.open(records);
    this.#options.liveness.start();
    this.#options.stores.start();
    this.#members.start(records);
    this.settings.start(records);
    this.knobs.start(records);
    this.version.start(records);
    this.knobs.onChange(() => {
      this.#placement.lookAtAll();
    });
    this.protections.start(records);
    this.#garbage.start();
    this.#reports.start();
    this.#placement.start();
    this.#collector.start();
    this.#nodeService.start(records);
    this.#publisher.start(records);
    this.#leaseholders.start(records);
    this.splits.start(records, this.#splitQueue);
    this.#splitQueue.start();
    this.merges.start();
    this.#mergeQueue.start();
  }

  handleJoin(request: JoinRequest): Promise<JoinResponse> {
    return this.#joinService.handleJoin(request);
  }

  async close(): Promise<void> {
    this.#abort.abort(new Error("the node stops"));
    this.#joinService.close();
    this.#splitQueue.close();
    this.#mergeQueue.close();
    this.merges.close();
    this.#publisher.close();
    this.#placement.close();
    this.#collector.close();
    this.#nodeService.close();
    this.#reports.close();
    this.view.close();
    this.#members.close();
    const knobsClosed = this.knobs.close();
    this.settings.close();
    const versionClosed = this.version.close();
    this.#garbage.close();
    this.protections.close();
    await Promise.all([
      this.#members.refresh(),
      this.settings.refresh(),
      knobsClosed,
      versionClosed,
    ]);
  }
}
