import { expect, test, vi } from "vitest";
import { tablePrefix } from "#base/keys.ts";
import { CallFailed } from "#runtime/calls.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

async function started(): Promise<SimCluster> {
  const cluster = new SimCluster(7, { knobs: { rebalanceEnabled: false } });
  await cluster.bootstrap(3);
  await cluster.time.runFor(1_000);
  expect(cluster.leaseholder(1)).toBe(1);
  return cluster;
}

test("a cluster that is stopped at once starts with its lease where it was", async () => {
  const cluster = await started();
  const nodeIds = [1, 2, 3];
  // All have begun to stop before the first one closes, as when clients' statements are to finish.
  const stops = nodeIds.map((id) =>
    cluster.node(id).running.cluster.plannedStop.leaveLeases(2_000),
  );
  await cluster.time.run(Promise.all(stops));
  await cluster.time.run(Promise.all(nodeIds.map((nodeId) => cluster.shutDown(nodeId))));
  await cluster.time.run(Promise.all(nodeIds.map((nodeId) => cluster.startUp(nodeId))));
  await cluster.time.runUntil(() => cluster.leaseholder(1) !== undefined, 30_000);
  expect(cluster.leaseholder(1)).toBe(1);
});

test.each([
  [2, 3],
  [3, 2],
])("while node %i is stopping, the lease goes to node %i", async (stopping, staying) => {
  const cluster = await started();
  await cluster.time.run(cluster.node(stopping).running.cluster.plannedStop.leaveLeases(2_000));
  await cluster.stop(1);
  await cluster.time.runFor(100);
  expect(cluster.leaseholder(1)).toBe(staying);
});

test("peers that do not answer the question get the lease", async () => {
  const cluster = await started();
  for (const nodeId of [2, 3]) {
    cluster.node(nodeId).running.calls.handle("node.takesLeases", () => new Promise(() => {}));
  }
  await cluster.stop(1);
  await cluster.time.runFor(100);
  expect([2, 3]).toContain(cluster.leaseholder(1));
});

test.each([2, 3])("node %i of an earlier release is preferred to a silent one", async (earlier) => {
  const cluster = await started();
  const { calls } = cluster.node(1).running;
  const call = calls.call.bind(calls);
  vi.spyOn(calls, "call").mockImplementation((to, method, ...rest) => {
    if (method !== "node.takesLeases") return call(to, method, ...rest);
    const reason = to === earlier ? "unknownMethod" : "timeout";
    return Promise.reject(new CallFailed({ to, method }, "notExecuted", reason));
  });
  await cluster.stop(1);
  await cluster.time.runFor(100);
  expect(cluster.leaseholder(1)).toBe(earlier);
});

/** Node 1 serves so many further ranges, and all of them sleep. */
async function startedWith(count: number): Promise<SimCluster> {
  const cluster = new SimCluster(7, { knobs: { mergeEnabled: false, rebalanceEnabled: false } });
  await cluster.bootstrap(3);
  const { splits } = cluster.node(1).running.cluster;
  for (let at = 0; at < count; at++) await cluster.time.run(splits.splitAt(tablePrefix(10 + at)));
  await cluster.time.runFor(3_000);
  return cluster;
}

const leasesOf = (cluster: SimCluster, nodeId: number) =>
  cluster.node(nodeId).running.stores.replicas.filter((one) => one.isLeaseholder).length;

test("of many leases only some are on their way at a time, and all arrive", async () => {
  const cluster = await startedWith(300);
  const served = () => [1, 2, 3].reduce((sum, nodeId) => sum + leasesOf(cluster, nodeId), 0);
  const left = cluster.node(1).running.cluster.plannedStop.leaveLeases(2_000);
  let fewest = served();
  for (let ms = 0; ms < 500; ms++) {
    await cluster.time.runFor(1);
    fewest = Math.min(fewest, served());
  }
  await cluster.time.run(left);
  expect(fewest).toBeGreaterThan(301 / 2);
  expect([leasesOf(cluster, 1), served()]).toEqual([0, 301]);
});

test("a lease that comes to a node while it stops goes on, too", async () => {
  const cluster = await startedWith(300);
  const [lease] = cluster.node(1).running.stores.replicas;
  expect(lease?.transferLease(2)).toBe(true);
  await cluster.time.runFor(500);
  const left = cluster.node(1).running.cluster.plannedStop.leaveLeases(2_000);
  await cluster.time.runFor(20);
  expect(cluster.node(2).running.stores.replica(1)?.transferLease(1)).toBe(true);
  await cluster.time.run(left);
  expect(leasesOf(cluster, 1)).toBe(0);
});

test("a node that says it is not ready gets no lease for the sake of balance", async () => {
  const cluster = await startedWith(30);
  const spies = [1, 2].map((peer) => {
    const { liveness } = cluster.node(peer).running;
    const life = liveness.life.bind(liveness);
    return vi.spyOn(liveness, "life").mockImplementation((nodeId) => {
      const { report, ...rest } = life(nodeId);
      return {
        ...rest,
        report: report && nodeId === 3 ? { ...report, health: "notReady" } : report,
      };
    });
  });
  await cluster.setKnob("holostore_rebalance_enabled", "true");
  await cluster.time.runFor(30_000);
  expect([leasesOf(cluster, 2) > 0, leasesOf(cluster, 3)]).toEqual([true, 0]);
  for (const spy of spies) spy.mockRestore();
  await cluster.time.runFor(30_000);
  expect(leasesOf(cluster, 3)).toBeGreaterThan(0);
});

test("sleeping ranges are woken by turns for a node that returns, until it follows all", async () => {
  const cluster = await startedWith(600);
  await cluster.stop(3);
  await cluster.time.runFor(10_000);
  const { replicas } = cluster.node(1).running.stores;
  const awake = () => replicas.filter(({ raft }) => !raft.isQuiescent).length;
  expect(awake()).toBeLessThan(5);
  await cluster.start(3);
  let most = 0;
  for (let step = 0; step < 100; step++) {
    await cluster.time.runFor(100);
    most = Math.max(most, awake());
  }
  expect(most).toBeGreaterThan(200);
  // The campaigns of the node that has started wake some more.
  expect(most).toBeLessThan(400);
  expect(awake()).toBeLessThan(5);
  const led = cluster.node(3).running.stores.replicas.filter(({ leaderNode }) => leaderNode === 1);
  expect(led).toHaveLength(601);
});

test.each([1, 2])(
  "all ranges are served again if node %i dies before the returned one has had its turns",
  async (dying) => {
    const cluster = await startedWith(600);
    await cluster.stop(3);
    await cluster.time.runFor(10_000);
    await cluster.start(3);
    await cluster.time.runFor(500);
    const { replicas } = cluster.node(3).running.stores;
    expect(replicas.filter(({ leaderNode }) => leaderNode === 0).length).toBeGreaterThan(100);
    cluster.crash(dying);
    await cluster.time.runFor(7_000);
    expect(leasesOf(cluster, 3 - dying) + leasesOf(cluster, 3)).toBe(601);
  },
);
