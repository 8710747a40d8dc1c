import { expect, test } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";

test("a replica that is to be removed from a full disk goes when there is room, and its node stays up", async () => {
  const cluster = new SimCluster(1);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await cluster.start(4);
  await time.runFor(3_000);
  const { disk, running } = cluster.node(3);
  const { replicaOperations } = cluster.node(1).running.cluster;
  const { capacityBytes } = disk;
  const rows = () => cluster.node(3).tables.tables.newest.size;
  expect(rows()).toBeGreaterThan(0);
  disk.setCapacity(-capacityBytes);
  await time.run(replicaOperations.relocate(1, { voters: [1, 2, 4] }));
  expect(await time.runUntil(() => running.stores.replica(1) === undefined, 60_000)).toBe(true);
  await time.runFor(5_000);
  expect(cluster.node(3).life).toBe(running);
  expect(rows()).toBeGreaterThan(0);
  disk.setCapacity(capacityBytes);
  expect(await time.runUntil(() => rows() === 0, 5_000)).toBe(true);
});
