import { expect, test } from "vitest";
import { indexPrefix, tableSpan } from "#base/keys.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const [key, otherKey] = [indexPrefix(300, 1), indexPrefix(301, 1)];

async function open() {
  const cluster = new SimCluster(4);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const write = (text: string) => {
    const writer = cluster.kv(3).begin();
    writer.put(key, Buffer.from(text));
    return time.run(writer.commit());
  };
  return { cluster, time, write, transaction: cluster.kv(2).begin() };
}

test("the newest value is read beyond the snapshot, and a write that gets past a lost lock fails the commit", async () => {
  const { cluster, time, write, transaction } = await open();
  await time.run(transaction.get(otherKey));
  await write("first");
  const { value = [] } = await time.run(transaction.lockNewest(key, 0));
  expect(String.fromCodePoint(...value)).toBe("first");
  cluster.crash(1);
  await write("second");
  transaction.put(key, Buffer.from("third"));
  await expect(time.run(transaction.commit())).rejects.toMatchObject({ code: "40001" });
});

test.each([
  [0, "40001"],
  [100, "55P03"],
])(
  "who has written ahead gives up the wait: with a timeout of %i ms by %s",
  async (timeoutMs, code) => {
    const { cluster, time, transaction } = await open();
    await time.run(cluster.kv(3).begin().lockNewest(key, 0));
    transaction.put(otherKey, Buffer.from("ahead"));
    await time.run(transaction.writeAhead(tableSpan(301)));
    await expect(time.run(transaction.lockNewest(key, timeoutMs))).rejects.toMatchObject({ code });
  },
);
