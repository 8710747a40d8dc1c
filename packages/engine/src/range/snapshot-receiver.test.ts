import { expect, test } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";

test("a node whose disk fills while it installs a snapshot stays up, and has the range when there is room", async () => {
  const cluster = new SimCluster(1);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await cluster.start(4);
  await time.runFor(3_000);
  const { disk, running, tables } = cluster.node(4);
  const { replicaOperations } = cluster.node(1).running.cluster;
  const { capacityBytes } = disk;
  const isInstalling = () =>
    [...tables.tables.node.entries()].some(([key]) => key.startsWith("installation "));
  const moved = replicaOperations.relocate(1, { voters: [1, 2, 4] });
  expect(await time.runUntil(isInstalling, 10_000)).toBe(true);
  disk.setCapacity(-capacityBytes);
  await time.runFor(5_000);
  expect(cluster.node(4).life).toBe(running);
  expect(isInstalling()).toBe(true);
  disk.setCapacity(capacityBytes);
  await time.run(moved);
  const isVoter = () =>
    running.stores
      .replica(1)
      ?.descriptor?.replicas.some(({ nodeId, role }) => nodeId === 4 && role === "voter") === true;
  expect(await time.runUntil(isVoter, 60_000)).toBe(true);
});
