import { expect, test } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";

const key = (number: number) => Uint8Array.of(2, 0x80, number);

test("keys in several ranges are read at once, in the order asked for, only while this node leads all of them", async () => {
  const cluster = new SimCluster(4);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await cluster.setKnob("placement_frozen", "true");
  const { kv, cluster: parts } = cluster.node(1).running;
  const writer = kv.begin();
  for (const number of [1, 2, 7]) writer.put(key(number), Buffer.from(`v${number}`));
  await time.run(writer.commit());
  await time.run(parts.splits.splitAt(key(5)));
  const readNow = async (leaseholder: number) => {
    await time.runFor(1_000);
    await time.run(parts.replicaOperations.transferLease(2, leaseholder));
    expect(await time.runUntil(() => cluster.leaseholder(2) === leaseholder, 500)).toBe(true);
    const reader = kv.begin();
    await time.run(reader.get(key(1)));
    return reader.getManyNow([7, 2, 8, 1].map(key))?.join();
  };
  expect(await readNow(2)).toBeUndefined();
  expect(await readNow(1)).toBe("v7,v2,,v1");
});
