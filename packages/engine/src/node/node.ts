import type { NodeAdmission } from "@holo-fusion/admin-api/admission";
import type { NodeSource } from "#admin/node-admin.ts";
import { metadataView } from "#admin/metadata-view.ts";
import { SqlKnobs } from "#admin/sql-knobs.ts";
import { SqlRanges } from "#admin/sql-ranges.ts";
import type { HealthState } from "@holo-fusion/admin-api/topology";
import type { NodeId } from "#base/ids.ts";
import { hasLeft } from "#cluster/cluster-view.ts";
import type { NodeLoad } from "#cluster/cluster-node.ts";
import type { HealthState as ReportedHealth, NodeReport } from "#cluster/node-figures.ts";
import type { NodeAddresses } from "#cluster/node-record.ts";
import { ClusterLocks } from "#kv/cluster-locks.ts";
import type { PgServer } from "#pgwire/server.ts";
import { HeapWatch } from "#runtime/heap-watch.ts";
import { expiryMsOf } from "#runtime/real/certificates.ts";
import { V8Buffers } from "#runtime/real/v8-heap.ts";
import { SpillSpace } from "#runtime/spill-space.ts";
import { bufferBytesMax } from "#sql/execute/memory-account.ts";
import { createSessionFactory } from "#sql/session/session-factory.ts";
import { storeFileName } from "#storage/lmdb-store.ts";
import { watchCertificate } from "./certificate-watch.ts";
import type { NodeConfig } from "./config.ts";
import { enterCluster } from "./enter-cluster.ts";
import { FolderWatch } from "./folder-watch.ts";
import { HealthMonitor } from "./health-monitor.ts";
import { addLiveChecks } from "./live-checks.ts";
import { openServers } from "./open-servers.ts";
import { openStore } from "./open-store.ts";
import type { NodeWorld, StartContext } from "./start-context.ts";
import { CloseStack } from "./close-stack.ts";
import { openOperatorParts } from "./operator-parts.ts";
import { observeProcess } from "./process-metrics.ts";
import { ServiceProbe } from "./service-probe.ts";
import type { SpaceWatch } from "./space-watch.ts";
import { Rate } from "#runtime/rate.ts";

/** A node that serves. */
export interface Node {
  readonly addresses: NodeAddresses;
  readonly health: HealthMonitor;
  /** Drains: no new clients, leases handed over, statements finished within the grace, then closed. */
  stop(): Promise<void>;
}

const leaseTransferTimeoutMs = 2_000;
/** Without the system's range SQL can do next to nothing, and its answer will come when it does. */
const knobsWaitMs = 5_000;

/**
 * Builds every part in the order in which they need each other; stopping closes them in reverse.
 * Ports are bound first, so that a taken one is found before anything is written.
 *
 * Rejects with ConfigError, AddressInUse, DataFolderError, ClockError, JoinRefused, JoinTimeout or
 * the signal's reason, having closed what was open.
 */
export async function startNode(
  config: NodeConfig,
  world: NodeWorld,
  signal: AbortSignal,
): Promise<Node> {
  const closeStack = new CloseStack(world.runtime.log);
  try {
    const health = new HealthMonitor(world.runtime.clock, world.runtime.log);
    closeStack.add("health monitor", () => {
      health.close();
    });
    const late = {
      space: undefined,
      cluster: undefined,
      sql: undefined,
      admin: undefined,
    };
    return await open({ config, world, closeStack, health, late }, signal);
  } catch (error) {
    await closeStack.close();
    throw error;
  }
}

async function open(context: StartContext, signal: AbortSignal): Promise<Node> {
  const { config, world, closeStack, health, late } = context;
  const { runtime, meter } = world;
  const { values } = config;

  const { tls } = world;
  const expiresAtMs = tls && (() => expiryMsOf(tls.certificatePem));
  closeStack.add("certificate watch", watchCertificate(runtime, expiresAtMs));

  health.starting("binding ports");
  const servers = await openServers(context);
  const { pg, addresses } = servers;
  const opened = await openStore(context, servers, nodeReport(context, pg));
  const { cluster, stores, kv } = opened;

  await enterCluster(cluster, { ...servers, isMember: opened.isMember }, context, signal);
  health.starting("waiting for the system range");
  cluster.start(kv.systemRecords);
  const operators = openOperatorParts({
    runtime,
    nodeId: values.nodeId,
    cluster,
    stores,
    calls: opened.calls,
    kv,
    knobs: values,
    store: { sizes: () => opened.store.reserve.room, compact: opened.compact },
    node: nodeSource(
      context,
      pg,
      opened.space,
      new ServiceProbe({
        runtime,
        nodeId: values.nodeId,
        records: kv.systemRecords,
        sockets: world.sockets,
        sqlAddress: () => pg.address,
      }),
    ),
    sql: () => late.sql,
    admission: () => admissionReport(context, pg, opened.store),
    startedKnobs: config.started,
  });
  closeStack.add("operators' history", () => {
    operators.close();
  });
  late.admin = operators.admin;
  health.starting("reading what was changed at run time");
  const read = Promise.all([cluster.knobs.refresh(), cluster.readMembers()]);
  await Promise.race([read, runtime.clock.sleep(knobsWaitMs, signal)]);

  health.starting("loading the SQL engine");
  const peers = {
    calls: opened.calls,
    *nodes() {
      for (const { record, state } of cluster.view.nodes()) {
        // One that is taken for dead may only be cut off: it is named as silent, and its sessions go on.
        if (state !== "decommissioned") yield record.nodeId;
      }
    },
    hasLeft: (nodeId: NodeId) => hasLeft(cluster.view, nodeId),
  };
  const sql = await createSessionFactory({
    kv,
    retries: kv.retries,
    ranges: new SqlRanges({
      admin: operators.admin,
      splits: cluster.splits,
      merges: cluster.merges,
      nodes: () => cluster.view.nodes().map(({ record }) => record),
      settings: cluster.settings,
      knobs: values,
      clock: runtime.clock,
      log: runtime.log,
    }),
    clusterSettings: new SqlKnobs(operators.knobs, cluster.knobs),
    runtime,
    nodeId: values.nodeId,
    version: world.release.version,
    knobs: values,
    storagePressure: () => ({
      unflushedBytes: opened.store.overdueBytes,
      syncAgeMs: opened.log.syncAgeMs,
    }),
    heapFraction: () => meter.heap.fraction,
    heapWatch: new HeapWatch(meter.heap, runtime.clock),
    bufferWatch: new HeapWatch(new V8Buffers(() => bufferBytesMax(values)), runtime.clock),
    ownMemoryWatch: new HeapWatch(meter.ownMemory, runtime.clock),
    spill: await SpillSpace.open({
      disk: world.disk,
      knobs: values,
      freeBytes: () => opened.space.latest?.freeBytes ?? 0,
    }),
    statementLengthMax: values.pgMessageBytesMax,
    protectPast: (asOf, owner, stopped) => cluster.protections.protectIfOld(asOf, owner, stopped),
    locks: new ClusterLocks({
      ...peers,
      clock: runtime.clock,
      locks: kv.locks,
      nodeId: values.nodeId,
    }),
    peers,
    versions: () => ({
      version: values.metadataVersion,
      clusterVersion: cluster.version.current,
    }),
  });
  late.sql = sql;
  pg.joinPeers(opened.calls);
  closeStack.add("SQL engine", () => sql.close());
  servers.sessions.letIn(sql);

  observeProcess(runtime.metrics, {
    health,
    meter,
    space: opened.space,
    release: world.release,
    version: cluster.version,
    metadata: () => metadataView(sql.metadata, values.metadataVersion),
    keptColumnBytes: () => opened.store.blocks.keptBytes,
  });
  const folder = new FolderWatch(runtime.clock, world.disk, () => [
    storeFileName,
    ...opened.log.paths,
  ]);
  closeStack.add("folder watch", folder.start());
  health.addCheck(folder);
  addLiveChecks(health, {
    clock: runtime.clock,
    hlc: opened.hlc,
    log: opened.log,
    store: opened.store,
    stores: opened.stores,
    view: cluster.view,
    liveness: opened.liveness,
    space: opened.space,
    eventLoopDelayP99Ms: () => meter.read().eventLoopDelayP99Ms,
  });
  closeStack.add(
    "health updates",
    cluster.view.onChange(() => {
      // Good news at once. Bad news may be over in a moment: a lease that moves is away for some ms.
      if (health.state !== "Ready") health.lookSoon();
    }),
  );
  health.started(
    `node ${values.nodeId} of cluster ${cluster.clusterId ?? ""} serves SQL on ${addresses.sql}`,
  );
  runtime.log.info("node started", {
    nodeId: values.nodeId,
    ...addresses,
    clusterId: cluster.clusterId,
  });

  return {
    addresses,
    health,
    async stop() {
      health.stopping();
      runtime.log.info("node stops", { clients: pg.connectionCount });
      await Promise.all([
        pg.close(values.shutdownGraceMs),
        cluster.plannedStop.leaveLeases(leaseTransferTimeoutMs).catch((error: unknown) => {
          runtime.log.warn("leases could not be handed over", { error });
        }),
      ]);
      await closeStack.close();
      runtime.log.info("node stopped");
    },
  };
}

const reportedHealth: Readonly<Record<HealthState, ReportedHealth>> = {
  Bootstrapping: "bootstrapping",
  Ready: "ready",
  Degraded: "degraded",
  NotReady: "notReady",
};

const noLoad: NodeLoad = { leaseCount: 0, replicaCount: 0, requestsPerSecond: 0, overdueBytes: 0 };

/** Of figures that take a look at every range. */
const reportAgeMsMax = 400;

/** What this node says of itself with every heartbeat. */
function nodeReport({ world, health, late }: StartContext, pg: PgServer): () => NodeReport {
  const { runtime, meter } = world;
  const statements = new Rate(runtime.clock, () => late.sql?.statementCount ?? 0);
  const measure = () => {
    const reading = meter.read();
    const load = late.cluster?.load ?? noLoad;
    return {
      startedAtMs: meter.startedAtMs,
      residentBytes: reading.residentBytes,
      cpuFraction: reading.cpuFraction,
      sqlConnections: pg.connectionCount,
      statementsPerSecond: statements.read(),
      ...load,
    };
  };
  let figures = measure();
  let measuredAtMs = runtime.clock.monotonicMs();
  return () => {
    const nowMs = runtime.clock.monotonicMs();
    if (nowMs - measuredAtMs >= reportAgeMsMax) {
      figures = measure();
      measuredAtMs = nowMs;
    }
    return {
      health: reportedHealth[health.state],
      healthDetail: health.detail,
      diskUsedFraction: late.space?.usedFraction ?? 0,
      ...figures,
    };
  };
}

/** Undefined while the SQL engine is not there yet. */
function admissionReport(
  { config, world, late }: StartContext,
  pg: PgServer,
  store: { readonly unflushedBytes: number },
): NodeAdmission | undefined {
  const { sql } = late;
  if (sql === undefined) return undefined;
  const { classes, shortage, slots, slotsMax } = sql.admission.figures();
  return {
    nodeId: config.values.nodeId,
    classes: classes.map((figures) => ({ ...figures, name: figures.class })),
    shortage: shortage ?? "",
    slots,
    slotsMax,
    eventLoopDelayP99Ms: world.meter.read().eventLoopDelayP99Ms,
    flushBacklogBytes: store.unflushedBytes,
    statementMemoryBytes: sql.memory.bytes,
    statementMemoryBytesMax: sql.memory.bytesMax,
    refusals: [
      ...sql.refusals(),
      {
        sqlstate: "53300",
        reason: "too many connections",
        className: "",
        count: pg.counts.connectionsRefused,
      },
    ],
  };
}

/** What operators are told of the node itself. */
function nodeSource(
  { config, world, health, late }: StartContext,
  pg: PgServer,
  space: SpaceWatch,
  probe: ServiceProbe,
): NodeSource {
  const { meter } = world;
  const command =
    config.values.startCommand ||
    `Start holo-fusion on its machine again, with its settings and the data in ${config.dataFolder}`;
  return {
    version: world.release.version,
    restart: () => ({ command, logPath: "", recentLog: [], ...world.logEnd?.() }),
    metadata: () => metadataView(late.sql?.metadata, config.values.metadataVersion),
    checks: () => health.checks(),
    probe: () => probe.run(),
    process: () => {
      const reading = meter.read();
      return Promise.resolve({
        startedAtMs: meter.startedAtMs,
        residentBytes: reading.residentBytes,
        cpuSeconds: reading.cpuSeconds,
        eventLoopDelayP99Ms: reading.eventLoopDelayP99Ms,
        diskFreeBytes: space.latest?.freeBytes ?? 0,
        diskTotalBytes: space.latest?.totalBytes ?? 0,
        sqlConnections: pg.connectionCount,
      });
    },
  };
}
