import { expect, test, vi } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";

test("a node learns where a newcomer is from peers that cannot read the members' records either", async () => {
  const cluster = new SimCluster(1);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await time.runFor(2_000);
  cluster.crash(3);
  await cluster.start(4);
  await time.runFor(2_000);
  for (const nodeId of cluster.upNodes.map((node) => node.nodeId)) cluster.crash(nodeId);
  // Only node 2 has node 4 in its file. Nobody can read a record, since no range takes a request.
  for (const nodeId of [2, 3, 4]) {
    await cluster.start(nodeId);
    vi.spyOn(cluster.node(nodeId).running.stores, "execute").mockReturnValue({ kind: "noReplica" });
  }
  await time.runFor(3_000);
  expect(cluster.node(4).running.liveness.supportGivenTo(3)).toBeGreaterThan(0);
});
