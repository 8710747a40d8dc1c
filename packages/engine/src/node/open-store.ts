import {
  packedTablesAt,
  metadataVersionNewest,
  servedVersions,
  storageFormatAt,
} from "#base/cluster-version.ts";
import { firstMetadataRecord } from "#catalog/metadata/metadata-state.ts";
import { ClusterNode } from "#cluster/cluster-node.ts";
import { Introductions } from "#cluster/introductions.ts";
import { LivenessTable } from "#cluster/liveness-table.ts";
import type { NodeReport } from "#cluster/node-figures.ts";
import { targetAddresses } from "#cluster/target-addresses.ts";
import { DistributedKv } from "#kv/distributed-kv.ts";
import { HlcClock } from "#range/hlc-clock.ts";
import { NodeReplicas } from "#range/node-replicas.ts";
import { Calls } from "#runtime/calls.ts";
import { DamagedRecord, DataFolderError } from "#storage/data-folder-error.ts";
import { LmdbStore } from "#storage/lmdb-store.ts";
import { NodeState } from "#storage/node-state.ts";
import { withPatience } from "#storage/room.ts";
import { SealedStore } from "#storage/sealed-store.ts";
import { SharedLog } from "#storage/shared-log.ts";
import { StoreLives } from "#storage/store-lives.ts";
import { Store } from "#storage/store.ts";
import { refuseWrongClock } from "./clock-at-start.ts";
import type { OpenServers } from "./open-servers.ts";
import type { StartContext } from "./start-context.ts";
import { SpaceWatch } from "./space-watch.ts";

/** The data folder and everything that stands on it, up to the key-value client. */
export interface OpenStore {
  readonly hlc: HlcClock;
  readonly space: SpaceWatch;
  readonly log: SharedLog;
  readonly store: Store;
  /** Gives the disk back what the store's file does not use. */
  readonly compact: () => Promise<void>;
  readonly liveness: LivenessTable;
  readonly stores: NodeReplicas;
  readonly cluster: ClusterNode;
  readonly kv: DistributedKv;
  readonly calls: Calls;
  /** The folder belongs to a member of a cluster already. */
  readonly isMember: boolean;
}

/** Opens the data folder and the replicas in it. Nothing moves before the cluster is started. */
export async function openStore(
  context: StartContext,
  servers: OpenServers,
  report: () => NodeReport,
): Promise<OpenStore> {
  const { config, world, closeStack, health, late } = context;
  const { runtime, disk } = world;
  const { values } = config;
  const { addresses } = servers;

  health.starting("opening the data folder");
  await disk.makeDirectory("");
  closeStack.add("data folder lock", world.lockDataFolder());
  const { state, lives, log, store, compact } = await openFiles(context).catch((error: unknown) => {
    throw error instanceof DamagedRecord ? withWayOn(error, values.nodeId) : error;
  });
  const space = new SpaceWatch(runtime, disk, store.reserve);
  await space.start();
  late.space = space;
  closeStack.add("space watch", () => {
    space.close();
  });

  health.starting("comparing clocks");
  await refuseWrongClock(context, state, addresses);

  health.starting("opening replicas");
  const served = servedVersions(world.release);
  const hlc = await HlcClock.open(runtime, state);
  closeStack.add("clock", () => hlc.close());
  const calls = new Calls(runtime, servers.network);
  closeStack.add("calls", () => {
    calls.close();
  });
  const network = new Introductions({
    runtime,
    network: servers.network,
    address: addresses.grpc,
    calls,
    lives,
    incarnationsHeard: () => state.peerIncarnations(),
  });
  closeStack.add("introductions", () => {
    network.close();
  });
  const liveness = await LivenessTable.open({ runtime, hlc, network, memory: state, report });
  closeStack.add("liveness", () => {
    liveness.close();
  });
  // A load would use up the log's last segment before the next heartbeat tells its leaseholder to stop.
  log.room.onShort(() => liveness.reportNow());
  await network.begin(liveness.incarnation);
  const stores = await NodeReplicas.open({
    runtime,
    nodeId: values.nodeId,
    hlc,
    log,
    store,
    network,
    liveness,
    knobs: values,
  });
  closeStack.add("replicas", () => stores.close());
  const cluster = new ClusterNode({
    runtime,
    nodeId: values.nodeId,
    addresses,
    locality: config.locality,
    served,
    firstRecords: [firstMetadataRecord(metadataVersionNewest, served.max)],
    knobs: values,
    identity: state,
    disk,
    hlc,
    network,
    calls,
    liveness,
    stores,
    hasWorked: (node) => network.hasHeardOf(node),
  });
  late.cluster = cluster;
  closeStack.add("cluster", () => cluster.close());
  const kv = new DistributedKv({
    runtime,
    hlc,
    calls,
    stores,
    directory: cluster.directory,
    liveness,
    members: () => targetAddresses(cluster.view),
    isRemoved: (peer) => cluster.isRemoved(peer),
    knobs: values,
  });
  closeStack.add("key-value client", () => {
    kv.close();
  });

  const isMember = state.identity !== undefined;
  return { hlc, space, log, store, compact, liveness, stores, cluster, kv, calls, isMember };
}

async function openFiles({ config, world, closeStack }: StartContext): Promise<{
  readonly state: NodeState;
  readonly lives: StoreLives;
  readonly log: SharedLog;
  readonly store: Store;
  readonly compact: () => Promise<void>;
}> {
  const { runtime, disk } = world;
  const backend = await LmdbStore.open(disk, runtime);
  closeStack.add("LMDB", () => backend.close());
  const sealed = new SealedStore(backend);
  const patient = withPatience(sealed, runtime.clock);
  const state = NodeState.open(patient, servedVersions(world.release));
  const owner = state.identity?.nodeId;
  if (owner !== undefined && owner !== config.values.nodeId) {
    throw new DataFolderError(
      `the data folder ${disk.root} belongs to node ${owner}; this is node ${config.values.nodeId}`,
    );
  }
  const log = await SharedLog.open(runtime, disk).catch((error: unknown) => {
    throw error instanceof DataFolderError ? withWayOn(error, owner) : error;
  });
  closeStack.add("shared log", () => log.close());
  await sealed.follow(state);
  const store = await Store.open(runtime, disk, sealed, {
    knobs: config.values,
    nodeId: config.values.nodeId,
    log,
    format: storageFormatAt(state.clusterVersion),
    packedTables: packedTablesAt(state.clusterVersion),
  });
  // The names of the log's folder and the store's file, which a first start has made.
  await disk.syncDirectory("");
  closeStack.add("store", () => store.close());
  sealed.stopOnDamage(runtime);
  const compact = async (): Promise<void> => {
    runtime.log.info("the store is being compacted");
    const sizes = await backend.compact();
    await store.reserve.refill();
    runtime.log.info("the store was compacted", sizes);
  };
  return { state, lives: StoreLives.open(patient), log, store, compact };
}

/** A damaged log or record stays damaged; a member of a cluster does not need it. */
function withWayOn(error: DataFolderError, owner: number | undefined): DataFolderError {
  const wayOn =
    owner === undefined
      ? ""
      : `. Where other nodes have the data, set this folder aside and let the machine join as a new node, then holoctl decommission --node-id ${owner} --yes --wait; else restore a backup: see docs/operations/runbook.md`;
  return new DataFolderError(`${error.message}${wayOn}`, { cause: error });
}
