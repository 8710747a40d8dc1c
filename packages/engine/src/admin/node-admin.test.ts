import { expect, test } from "vitest";
import type { ClusterView, NodeView as ClusterNode, TopologyView } from "#cluster/cluster-view.ts";
import { Calls } from "#runtime/calls.ts";
import { SimNetwork } from "#runtime/sim/sim-network.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { adminOperations, type AdminOperations } from "#testing/admin-fixtures.ts";
import { RemoteRequestLog } from "#kv/remote-request-log.ts";
import { SqlError } from "#base/errors.ts";
import { Activity } from "./activity.ts";
import { admissionReports } from "./admission-report.ts";
import { CatalogNames } from "./catalog-names.ts";
import { defaultKnobValues } from "#base/knobs.ts";
import { ConflictLog } from "./conflict-log.ts";
import { RangeHistory } from "./range-history.ts";
import { KnobOverview } from "./knob-overview.ts";
import { NodeAdmin } from "./node-admin.ts";
import type { ProcessFigures, Topology } from "@holo-fusion/admin-api/topology";

/** As the cluster knows this node since it ran the release before. */
const self: ClusterNode = {
  record: {
    nodeId: 1,
    addresses: { grpc: "", sql: "", health: "" },
    locality: new Map(),
    version: "1.4.0",
    membership: "active",
    isDraining: false,
  },
  isSelf: true,
  liveness: "live",
  state: "live",
  lastHeardMs: 1,
  report: undefined,
  clockOffsetMs: 0,
  roundTripMs: 0,
};
const figures: ProcessFigures = {
  startedAtMs: 1,
  residentBytes: 1,
  cpuSeconds: 1,
  eventLoopDelayP99Ms: 1,
  diskFreeBytes: 1,
  diskTotalBytes: 1,
  sqlConnections: 1,
};

/** A cluster of which only the answers and the changes matter here. */
function start(
  isMembershipKnown = true,
  { operations }: Pick<AdminOperations, "operations"> = adminOperations(),
  { rangeCount = 1, leaseholder = 2 } = {},
) {
  const runtime = simRuntime(5);
  const handlers = new Set<() => void>();
  let asked = 0;
  const view: ClusterView = {
    clusterId: "c",
    nodeId: 1,
    replicationFactor: 3,
    nodes: () => [self],
    isMembershipKnown,
    rangeService: () => ({ rangeCount: 1, unservedCount: 0, isSystemServed: true }),
    topology(): Promise<TopologyView> {
      asked++;
      return Promise.resolve({
        clusterId: "c",
        answeredBy: 1,
        answeredAtMs: runtime.clock.wallMs(),
        nodes: [],
        reportedAtMs: new Map(),
        ranges: Array.from({ length: rangeCount }, (_, at) => ({
          descriptor: {
            rangeId: at + 1,
            generation: asked,
            span: { start: new Uint8Array(0), end: Uint8Array.of(2, 7) },
            replicas: [],
            nextReplicaId: 3,
          },
          leaseholder,
          term: 4,
          replicas: [
            {
              nodeId: 2,
              replicaId: 2,
              role: "demoting",
              isLeaseholder: true,
              report: undefined,
              problem: "no answer",
            },
          ],
          votersWanted: 3,
          failuresLeft: 1,
          readsPerSecond: 0,
          writesPerSecond: 0,
        })),
        missingNodes: [2],
        replicationFactor: 3,
      });
    },
    onChange(handler) {
      handlers.add(handler);
      return () => handlers.delete(handler);
    },
  };
  const calls = new Calls(runtime, new SimNetwork(runtime.clock.time, runtime.random).attach(1));
  const admin = new NodeAdmin({
    clock: runtime.clock,
    log: runtime.log,
    cluster: view,
    node: {
      version: "1.5.0",
      checks: () => [],
      restart: () => ({ command: "start", logPath: "", recentLog: [] }),
      metadata: () => ({ version: 2, wantedVersion: 2, checkpoint: "", pendingSteps: [] }),
      process: () => Promise.resolve(figures),
      probe: () => Promise.reject(new Error("not asked")),
    },
    names: new CatalogNames(runtime.clock, {
      begin: () => {
        throw new SqlError("internal_error", "no catalog");
      },
    }),
    history: new RangeHistory({ clock: runtime.clock, calls, counts: () => [] }),
    conflicts: new ConflictLog({ nodeId: 1, calls, records: () => [] }),
    activity: new Activity({
      nodeId: 1,
      calls,
      sql: () => undefined,
      locks: { locksHere: () => Promise.resolve({ locks: [], total: 0 }), waitsHere: () => [] },
      served: new RemoteRequestLog(runtime, { logMinDurationStatementMs: -1 }),
    }),
    metrics: runtime.metrics,
    admission: admissionReports(calls, () => undefined),
    knobs: new KnobOverview({
      calls,
      started: [],
      live: { values: defaultKnobValues(), changeOf: () => undefined },
    }),
    operations,
  });
  const change = (): void => {
    for (const handler of handlers) handler();
  };
  return { runtime, admin, change, handlers, asked: () => asked };
}

test("a node that has just changed its release tells the one that runs", async () => {
  expect((await start().admin.node()).node).toMatchObject({ nodeId: 1, version: "1.5.0" });
});

test("a topology is in operators' words, and what did not answer says why", async () => {
  const { admin } = start();
  const { ranges, missingNodes } = await admin.topology({ rangesMax: 100 });
  expect(missingNodes).toEqual([2]);
  expect(ranges[0]).toMatchObject({
    startLabel: "",
    endLabel: "/table/7",
    leaseholder: 2,
    replicas: [{ role: "outgoing", leaseholder: true, reported: false, error: "no answer" }],
  });
});

test("a node that has just started again does not say that the others do not exist", async () => {
  const drain = { kind: "drain", nodeId: 2 } as const;
  expect((await start().admin.plan(drain)).refusal?.reason).toBe(
    "There is no node 2 in this cluster.",
  );
  await expect(start(false).admin.plan(drain)).rejects.toThrow(
    "this node has not read yet who belongs to the cluster; ask another one",
  );
});

test("operations are listed while the records of jobs are out of reach", async () => {
  const { operations } = adminOperations();
  const silent = { ...operations.jobs, list: () => new Promise<never>(() => {}) };
  const { admin, runtime } = start(true, { operations: { ...operations, jobs: silent } });
  let listed: readonly unknown[] | undefined;
  const listing = admin.operations().then((list) => (listed = list.operations));
  await runtime.clock.time.runFor(1_500);
  expect(listed).toEqual([]);
  await listing;
});

test("those who ask at the same time share one answer", async () => {
  const { admin, asked, runtime } = start();
  await Promise.all([
    admin.topology({ rangesMax: 100 }),
    admin.topology({ rangesMax: 100 }),
    admin.state(),
  ]);
  expect(asked()).toBe(1);
  await runtime.clock.time.runFor(200);
  await admin.topology({ rangesMax: 100 });
  expect(asked()).toBe(2);
});

test("a watch pushes at once, on each interval, soon after a change, and ends with its signal", async () => {
  const { admin, runtime, change, handlers } = start();
  const pushes: { readonly atMs: number; readonly generation: number | undefined }[] = [];
  const ending = new AbortController();
  const startedAtMs = runtime.clock.time.nowMs;
  const watching = (async () => {
    const watch: AsyncIterable<Topology> = admin.watchTopology({
      intervalMs: 1_000,
      rangesMax: 100,
      signal: ending.signal,
    });
    for await (const topology of watch) {
      const atMs = runtime.clock.time.nowMs - startedAtMs;
      pushes.push({ atMs, generation: topology.ranges[0]?.generation });
    }
  })();
  await runtime.clock.time.runFor(2_500);
  change();
  change();
  await runtime.clock.time.runFor(400);
  expect(pushes.map((push) => push.atMs)).toEqual([0, 1_000, 2_000, 2_550]);
  expect(pushes.map((push) => push.generation)).toEqual([1, 2, 3, 4]);
  ending.abort();
  await watching;
  expect(handlers.size).toBe(0);
});

test("a shared topology has the nodes and the time of its answer", async () => {
  const { admin, asked, runtime } = start();
  const first = await admin.topology({ rangesMax: 100 });
  await runtime.clock.time.runFor(50);
  const second = await admin.topology({ rangesMax: 100 });
  expect([asked(), second.answeredAtMs - first.answeredAtMs]).toEqual([1, 50]);
  expect(second.nodes.map(({ nodeId }) => nodeId)).toEqual([1]);
});

test("a watch of thousands of ranges looks at them every 3 s, and sooner after a change", async () => {
  const { admin, runtime, change, asked } = start(true, adminOperations(), { rangeCount: 5_000 });
  const ending = new AbortController();
  const watch = admin.watchTopology({ intervalMs: 500, rangesMax: 1, signal: ending.signal });
  const pushes = Array.fromAsync(watch);
  await runtime.clock.time.runFor(4_200);
  expect(asked()).toBe(2);
  change();
  await runtime.clock.time.runFor(100);
  expect(asked()).toBe(3);
  ending.abort();
  expect(await pushes).toHaveLength(10);
});

test("it looks each second while ranges seem to have no leaseholder, which may be a late answer", async () => {
  const { admin, runtime, asked } = start(true, adminOperations(), {
    rangeCount: 5_000,
    leaseholder: 0,
  });
  const ending = new AbortController();
  const pushes = Array.fromAsync(
    admin.watchTopology({ intervalMs: 500, rangesMax: 1, signal: ending.signal }),
  );
  await runtime.clock.time.runFor(4_200);
  ending.abort();
  await pushes;
  expect(asked()).toBe(5);
});
