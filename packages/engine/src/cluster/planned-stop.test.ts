import { expect, test, vi } from "vitest";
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
