import { expect, test } from "vitest";
import { tablePrefix } from "#base/keys.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { TopologyView } from "./cluster-view.ts";

const look = (cluster: SimCluster) =>
  cluster.time.run(cluster.node(1).running.cluster.view.topology({ deadlineMs: 500 }));

function write(cluster: SimCluster, tableId: number, last: number): Promise<unknown> {
  const transaction = cluster.kv(1).begin();
  transaction.put(Uint8Array.of(...tablePrefix(tableId), last), Uint8Array.of(1));
  return transaction.commit();
}

function told({ ranges }: TopologyView): string[] {
  return ranges
    .flatMap(({ replicas }) => replicas.flatMap(({ report }) => report ?? []))
    .map(({ rangeId, nodeId, descriptor, isLeaseholder, term, appliedIndex, recordCount }) =>
      [
        rangeId,
        nodeId,
        descriptor.generation,
        isLeaseholder,
        term,
        appliedIndex,
        recordCount,
      ].join(),
    )
    .sort();
}

/** The same, read from the replicas themselves. */
function truth(cluster: SimCluster): string[] {
  return cluster.upNodes
    .flatMap(({ nodeId, running: { stores } }) =>
      stores.replicas.map(({ rangeId, descriptor, isLeaseholder, raft }) => {
        const { liveKeys } = stores.statistics(rangeId);
        return [
          rangeId,
          nodeId,
          descriptor?.generation,
          isLeaseholder,
          raft.term,
          raft.appliedIndex,
          liveKeys,
        ].join();
      }),
    )
    .sort();
}

test.each([1, 2, 3])(
  "topologies that build on each other tell what the replicas are, seed %d",
  async (seed) => {
    const cluster = new SimCluster(seed, { knobs: { mergeEnabled: false } });
    const { time } = cluster;
    const random = new SimRandom(seed);
    await cluster.bootstrap(3);
    const { splits, merges, replicaOperations } = cluster.node(1).running.cluster;
    let rangeIds = [1];
    const acts: readonly (() => Promise<unknown>)[] = [
      () => splits.splitAt(tablePrefix(10 + random.integer(20))),
      () => splits.splitAt(tablePrefix(10 + random.integer(20))),
      () => merges.merge(random.pick(rangeIds)),
      () => write(cluster, 10 + random.integer(20), random.integer(256)),
      () => replicaOperations.transferLease(random.pick(rangeIds), 1 + random.integer(3)),
    ];
    for (let step = 0; step < 30; step++) {
      if (step % 10 === 9) {
        cluster.crash(3);
        // Unseen the second time: the node then answers a question about its former run.
        if (step !== 19) expect((await look(cluster)).missingNodes).toEqual([3]);
        await cluster.start(3);
        await time.runFor(15_000);
      } else await time.run(random.pick(acts)());
      await time.runFor(3_000);
      // Replicas may change while the answers travel.
      const before = truth(cluster);
      const topology = await look(cluster);
      const after = truth(cluster);
      const found = told(topology);
      expect(found).toHaveLength(after.length);
      expect(found).toEqual(expect.arrayContaining(before.filter((one) => after.includes(one))));
      rangeIds = topology.ranges.map(({ descriptor }) => descriptor.rangeId);
      expect(rangeIds).toEqual(
        cluster.node(1).running.stores.replicas.map(({ rangeId }) => rangeId),
      );
    }
  },
);

test("only the ranges that have changed are put together again", async () => {
  const cluster = new SimCluster(4, { knobs: { mergeEnabled: false, rebalanceEnabled: false } });
  await cluster.bootstrap(3);
  const { splits } = cluster.node(1).running.cluster;
  for (const tableId of [10, 11, 12]) await cluster.time.run(splits.splitAt(tablePrefix(tableId)));
  await cluster.time.runFor(10_000);
  const before = await look(cluster);
  await cluster.time.run(write(cluster, 11, 1));
  await cluster.time.runFor(100);
  const after = await look(cluster);
  const isSame = after.ranges.map((range, at) => range === before.ranges[at]);
  expect(isSame.slice(1)).toEqual([true, false, true]);
  expect(after.reportedAtMs.get(2)).toBeGreaterThan(before.reportedAtMs.get(2) ?? Infinity);
});
