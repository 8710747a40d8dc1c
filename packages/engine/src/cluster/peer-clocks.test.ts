import { expect, test } from "vitest";
import { key } from "#testing/range-transactions.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const hourMs = 3_600_000;

async function start(seed: number): Promise<SimCluster> {
  const cluster = new SimCluster(seed);
  await cluster.bootstrap(3);
  await cluster.time.runFor(5_000);
  return cluster;
}

function setClock(cluster: SimCluster, nodeId: number, offsetMs: number): void {
  cluster.node(nodeId).running.runtime.clock.setOffsetMs(offsetMs);
}

async function expectWrites(cluster: SimCluster, nodeIds: readonly number[]): Promise<void> {
  for (const nodeId of nodeIds) {
    const transaction = cluster.kv(nodeId).begin();
    transaction.put(key("a"), Buffer.from("1"));
    expect(await cluster.time.run(transaction.commit())).toMatchObject({ kind: "committed" });
  }
}

test.each(
  [1, 2].flatMap((nodeId) =>
    [hourMs, 600, -600, -hourMs].map((offsetMs) => ({ nodeId, offsetMs })),
  ),
)(
  "node $nodeId knows that its clock is off by $offsetMs ms, and serves again once that is corrected",
  async ({ nodeId, offsetMs }) => {
    const cluster = await start(1);
    const errorOf = (id: number) => cluster.node(id).running.liveness.clocks.ownErrorMs;
    setClock(cluster, nodeId, offsetMs);
    await cluster.time.runFor(30_000);
    expect(errorOf(nodeId)).toBeCloseTo(offsetMs, -2);
    expect(errorOf(3)).toBe(0);
    await expectWrites(cluster, [3]);
    setClock(cluster, nodeId, 0);
    await cluster.time.runFor(3_000);
    await expectWrites(cluster, [1, 2, 3]);
  },
);

test.each([0, 300, 5_000])(
  "clocks that all jump ahead, %i ms apart, are followed",
  async (apartMs) => {
    const cluster = await start(2);
    for (const nodeId of [1, 2, 3]) {
      setClock(cluster, nodeId, hourMs);
      await cluster.time.runFor(apartMs);
    }
    await cluster.time.runFor(4_000);
    await expectWrites(cluster, [1, 2, 3]);
  },
);

test("a node notices peers that it hears, and that do not hear it", async () => {
  const cluster = await start(3);
  const { liveness } = cluster.node(2).running;
  cluster.network.block(2, 1);
  await cluster.time.runFor(10_000);
  expect([liveness.isDeaf(1), liveness.isDeaf(3)]).toEqual([true, false]);
  cluster.network.heal();
  await cluster.time.runFor(2_000);
  expect(liveness.isDeaf(1)).toBe(false);
});
