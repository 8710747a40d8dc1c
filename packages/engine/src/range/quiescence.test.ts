import { expect, test, vi } from "vitest";
import { tablePrefix } from "#base/keys.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

async function startedWith(rangeCount: number) {
  const cluster = new SimCluster(7, { knobs: { mergeEnabled: false, rebalanceEnabled: false } });
  await cluster.bootstrap(3);
  const { splits } = cluster.node(1).running.cluster;
  for (let at = 1; at < rangeCount; at++)
    await cluster.time.run(splits.splitAt(tablePrefix(10 + at)));
  await cluster.time.runFor(3_000);
  const replicas = cluster.upNodes.flatMap(({ running }) => running.stores.replicas);
  return {
    cluster,
    replicas,
    awake: () => replicas.filter(({ raft }) => !raft.isQuiescent).length,
    served: () => replicas.filter(({ isLeaseholder }) => isLeaseholder).length,
  };
}

test.each([40, 80, 140])("ranges fall asleep between nodes that are %i ms apart", async (ms) => {
  const { cluster, replicas, awake, served } = await startedWith(20);
  cluster.network.setFaults({ ...calmLink, delayMsMin: ms, delayMsMax: ms + 1 });
  await cluster.time.runFor(1_000);
  for (const replica of replicas) if (replica.isLeaseholder) replica.wake();
  await cluster.time.runFor(700);
  expect(awake()).toBe(60);
  await cluster.time.runFor(2_000);
  for (let step = 0; step < 30; step++) {
    await cluster.time.runFor(50);
    expect(awake()).toBe(0);
  }
  expect(served()).toBe(20);
});

test("a slow node with many ranges awake does not tick them faster than it processes them", async () => {
  const { cluster, awake, served } = await startedWith(800);
  const { runtime, stores } = cluster.node(1).running;
  const { clock } = runtime;
  // Each turn of the event loop takes most of a tick. As in Node.js, the turn that a tick asks for comes before the next tick.
  vi.spyOn(clock, "soon").mockImplementation((run) => void clock.after(90, run));
  let aheadMost = 0;
  for (const replica of stores.replicas) {
    const [tick, process] = [replica.tick.bind(replica), replica.process.bind(replica)];
    let unprocessed = 0;
    replica.tick = () => {
      tick();
      if (replica.raft.hasReady()) aheadMost = Math.max(aheadMost, ++unprocessed);
    };
    replica.process = () => {
      unprocessed = 0;
      process();
    };
    replica.wake();
  }
  await cluster.time.runFor(1_000);
  aheadMost = 0;
  await cluster.time.runFor(1_000);
  expect(aheadMost).toBeLessThanOrEqual(2);
  expect(awake()).toBe(3 * 800);
  await cluster.time.runFor(10_000);
  expect([awake(), served()]).toEqual([0, 800]);
});
