import { afterEach, expect, test, vi } from "vitest";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { IntentResolver } from "./intent-resolver.ts";

const key = (number: number) => Buffer.of(2, 0x80, number >> 8, number & 0xff);
const keyCount = 8_000;

afterEach(() => void vi.restoreAllMocks());

/** Two ranges on three nodes, between which each message takes so long. */
async function open(delayMs: number) {
  const cluster = new SimCluster(1);
  const { time, network } = cluster;
  await cluster.bootstrap(3);
  await time.run(cluster.node(1).running.cluster.splits.splitAt(key(keyCount / 2)));
  network.setFaults({ ...calmLink, delayMsMin: delayMs, delayMsMax: delayMs });
  await time.runFor(5_000);
  const kv = cluster.kv(2);
  const writeAll = (value: number) => {
    const transaction = kv.begin();
    for (let at = 0; at < keyCount; at++) transaction.put(key(at), Buffer.of(value));
    return time.run(transaction.commit());
  };
  return {
    cluster,
    time,
    kv,
    writeAll,
    batchSizes: [1, 2, 3].map((id) => kv.targets.of(id).batchSize),
  };
}

test("distance does not make batches smaller", async () => {
  const { writeAll, batchSizes } = await open(50);
  const rows = () => batchSizes.map(({ rowsMax }) => rowsMax);
  const before = rows();
  await writeAll(1);
  expect(rows()).toEqual(before);
});

test("a commit whose small batches outlast its expiration takes place in a second attempt", async () => {
  const { time, kv, writeAll, batchSizes } = await open(120);
  for (let failures = 0; failures < 4; failures++) {
    for (const size of batchSizes) size.observed({ rows: keyCount, bytes: 0 }, Infinity);
  }
  expect(await writeAll(7)).toMatchObject({ kind: "committed" });
  const keys = Array.from({ length: keyCount }, (_, at) => key(at));
  const values = await time.run(kv.begin().getMany(keys));
  expect(values.filter((value) => value?.[0] !== 7)).toEqual([]);
});

test("a reader that meets the intent of a committed transaction takes three round trips", async () => {
  const { cluster, time, writeAll } = await open(50);
  vi.spyOn(IntentResolver.prototype, "clearUp").mockReturnValue(undefined);
  expect([cluster.leaseholder(1), cluster.leaseholder(2)]).not.toContain(3);
  const read = () =>
    cluster
      .kv(3)
      .begin()
      .get(key(keyCount - 1));
  expect(await time.run(read())).toBeUndefined();
  await writeAll(7);
  let value: Uint8Array | undefined;
  void read().then((found) => (value = found));
  await time.runFor(250);
  expect(value).toBeUndefined();
  await time.runFor(100);
  expect(value?.[0]).toBe(7);
});
