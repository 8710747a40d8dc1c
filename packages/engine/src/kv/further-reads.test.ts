import { expect, onTestFinished, test, vi } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";
import { closingsPerFurtherRead, FurtherReads } from "./further-reads.ts";

const key = (number: number) => Uint8Array.of(2, 0x80, number);

/** Node 1 has the lease. Node 2 has just read its range twice in a transaction. */
async function start() {
  const cluster = new SimCluster(4);
  const { time } = cluster;
  await cluster.bootstrap(3);
  await time.runFor(1_000);
  const [leaseholder, follower] = [1, 2].map((id) => cluster.node(id).running.stores.replica(1));
  if (leaseholder?.isLeaseholder !== true || follower === undefined) throw new Error("no range");
  const put = (number: number, value: string) => {
    const writer = cluster.kv(1).begin();
    writer.put(key(number), Buffer.from(value));
    return time.run(writer.commit());
  };
  const read = async (...numbers: number[]) => {
    const before = follower.figures.followerReads;
    const reader = cluster.kv(2).begin({ readOnly: true });
    let values = "";
    for (const number of numbers) values += String(await time.run(reader.get(key(number))));
    return { values, followed: follower.figures.followerReads - before };
  };
  for (const number of [1, 2, 3, 4]) await put(number, "a");
  await time.runFor(300);
  await read(1, 2);
  const stopFollowing = () => {
    const steps = vi.spyOn(follower, "step").mockReturnValue();
    onTestFinished(() => steps.mockRestore());
  };
  return { cluster, leaseholder, follower, put, read, stopFollowing };
}

test("a follower that lags answers further reads, except of the keys that it lacks", async () => {
  const { cluster, put, read, stopFollowing } = await start();
  expect(await read(1, 2, 3, 4)).toEqual({ values: "aaaa", followed: 3 });
  stopFollowing();
  await put(3, "b");
  expect(await read(1, 2, 3, 4)).toEqual({ values: "aaba", followed: 2 });
  await put(5, "c");
  const reader = cluster.kv(2).begin({ readOnly: true });
  await cluster.time.run(reader.get(key(1)));
  const { rows } = await cluster.time.run(reader.scan({ start: key(4), end: key(9) }));
  expect(rows.map(({ value }) => String(value))).toEqual(["a", "c"]);
});

test("it does so after a lock, too", async () => {
  const { cluster, follower } = await start();
  const writer = cluster.kv(2).begin();
  const options = { strength: "update", conflict: "wait", timeoutMs: 0 } as const;
  await cluster.time.run(writer.lock([key(1)], options));
  const before = follower.figures.followerReads;
  expect(writer.getManyNow([key(2)])?.map(String)).toEqual(["a"]);
  expect(follower.figures.followerReads).toBe(before + 1);
});

test("a follower that has missed a split does not answer for the half that has left", async () => {
  const { cluster, put, read, stopFollowing } = await start();
  stopFollowing();
  await cluster.time.run(cluster.node(1).running.cluster.splits.splitAt(key(3)));
  await put(4, "b");
  expect(await read(1, 4, 2)).toEqual({ values: "aba", followed: 0 });
});

test("a node whose replica has moved away knows that the range is far", async () => {
  const { cluster } = await start();
  await cluster.start(4);
  await cluster.time.runFor(3_000);
  const { replicaOperations } = cluster.node(1).running.cluster;
  await cluster.time.run(replicaOperations.relocate(1, { voters: [1, 3, 4], leaseholder: 1 }));
  const { stores, kv } = cluster.node(2).running;
  expect(await cluster.time.runUntil(() => stores.replica(1) === undefined, 60_000)).toBe(true);
  const parts = await cluster.time.run(kv.begin().divide({ start: key(1), end: key(9) }));
  expect(parts).toMatchObject([{ isFar: true }]);
});

test("a range that only gets point reads is no longer closed", async () => {
  const { leaseholder, read } = await start();
  for (let count = 0; count < closingsPerFurtherRead; count++) await read(1);
  const closings = vi.spyOn(leaseholder, "closeFor");
  await read(1);
  expect(closings).not.toHaveBeenCalled();
});

test("no request says anything of a follower before cluster version 16", async () => {
  const { follower } = await start();
  const uncertaintyLimit = follower.closedTimestamp;
  const told = [15, 16].map((clusterVersion) => {
    const further = new FurtherReads({ replica: () => follower }, { clusterVersion });
    further.note(1);
    return further.followerFor(1, {
      kind: "get",
      keys: [],
      timestamp: undefined,
      uncertaintyLimit,
    });
  });
  expect(told).toEqual([undefined, follower.appliedPosition]);
});
