import { expect, test } from "vitest";
import { indexPrefix } from "#base/keys.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const batchRows = 600;
const keyOf = (indexId: number, number: number) =>
  Buffer.concat([indexPrefix(16_384, indexId), Buffer.of(number >> 8, number & 0xff)]);

/** The first index ascends with the rows, and the second one has its keys all over. */
function keysOfBatch(batch: number): readonly Buffer[] {
  return Array.from({ length: batchRows }, (_, at) => [
    keyOf(1, batch * batchRows + at),
    keyOf(2, at * 10 + batch),
  ]).flat();
}

test.each([false, true])(
  "a batch finds the one key that is there (flushed: %s)",
  async (isFlushed) => {
    const cluster = new SimCluster(1);
    await cluster.bootstrap(3);
    const insert = (keys: readonly Buffer[]) => {
      const transaction = cluster.kv(1).begin();
      for (const key of keys) transaction.insert(key, Buffer.from("value"));
      return cluster.time.run(transaction.commit());
    };
    for (const batch of [0, 1, 2]) {
      expect(await insert(keysOfBatch(batch))).toMatchObject({ kind: "committed" });
    }
    if (isFlushed) await cluster.time.runFor(15_000);
    const taken = [
      keyOf(1, 0),
      keyOf(1, 3 * batchRows - 1),
      keyOf(2, 0),
      keyOf(2, 3_001),
      keyOf(2, 5_992),
    ];
    for (const key of taken) {
      expect(await insert([...keysOfBatch(3), key])).toEqual({ kind: "keyExists", key });
    }
    expect(await insert(keysOfBatch(3))).toMatchObject({ kind: "committed" });
  },
);
