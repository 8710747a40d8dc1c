import { expect, test } from "vitest";
import { tablePrefix } from "#base/keys.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const rangeCount = 60;

/** Node 1 serves all ranges, and each message takes so long. */
async function open(delayMs: number) {
  const cluster = new SimCluster(7, { knobs: { mergeEnabled: false, rebalanceEnabled: false } });
  const { time, network } = cluster;
  await cluster.bootstrap(3);
  const split = (at: number) =>
    time.run(cluster.node(1).running.cluster.splits.splitAt(tablePrefix(1_000 - at)));
  for (let at = 1; at < rangeCount; at++) await split(at);
  network.setFaults({ ...calmLink, delayMsMin: delayMs, delayMsMax: delayMs });
  await time.runFor(5_000);
  const served = () =>
    cluster.upNodes.flatMap(({ running }) =>
      running.stores.replicas.filter(({ isLeaseholder }) => isLeaseholder),
    ).length;
  return { cluster, time, split, served };
}

test("the right half of a split is served without waiting for a tick", async () => {
  const { time, split, served } = await open(1);
  for (let at = rangeCount; at < rangeCount + 5; at++) {
    await split(at);
    await time.runFor(25);
    expect(served()).toBe(at + 1);
    await time.runFor(2_030);
  }
});

test.each([20, 140])("nodes that are %i ms apart replace a leader in one election", async (ms) => {
  const { cluster, time, served } = await open(ms);
  cluster.crash(1);
  // Three seconds of support, up to one of waiting at random, and three round trips.
  await time.runFor(4_200 + 6 * ms);
  expect(served()).toBe(rangeCount);
});

test("after a start, distant nodes give an election the time for its votes", async () => {
  const { cluster, time, served } = await open(140);
  const nodeIds = [1, 2, 3];
  const terms = () => cluster.node(1).running.stores.replicas.map(({ raft }) => raft.term);
  const before = terms();
  for (const nodeId of nodeIds) cluster.crash(nodeId);
  await time.run(Promise.all(nodeIds.map((nodeId) => cluster.startUp(nodeId))));
  await time.runUntil(() => served() === rangeCount, 20_000);
  const repeated = terms().filter((term, at) => term > (before[at] ?? 0) + 1);
  expect(repeated.length).toBeLessThan(rangeCount / 10);
});
