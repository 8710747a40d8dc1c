import { expect, test } from "vitest";
import type { NodeId } from "#base/ids.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { KvTransaction } from "./api.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const serializationFailure = { condition: "serialization_failure" };

/** The keys a and x lie in the ranges 1 and 2. Node 1 serves both, and knows it. */
async function twoRanges(seed: number): Promise<SimCluster> {
  const cluster = new SimCluster(seed, { knobs: { rebalanceEnabled: false } });
  await cluster.bootstrap(3);
  await cluster.time.run(cluster.node(1).running.cluster.splits.splitAt(key("p")));
  await cluster.time.runFor(1_000);
  for (const rangeId of [1, 2]) await serveFrom(cluster, rangeId, 1);
  for (const name of ["a", "x"]) await put(cluster, 1, name, "on");
  return cluster;
}

async function serveFrom(cluster: SimCluster, rangeId: number, nodeId: NodeId): Promise<void> {
  const holder = cluster.leaseholder(rangeId) ?? nodeId;
  if (holder !== nodeId)
    cluster.node(holder).running.stores.replica(rangeId)?.transferLease(nodeId);
  const isServed = () => cluster.leaseholder(rangeId) === nodeId;
  expect(await cluster.time.runUntil(isServed, 5_000)).toBe(true);
}

async function put(cluster: SimCluster, node: NodeId, name: string, value: string): Promise<void> {
  const transaction = cluster.kv(node).begin();
  transaction.put(key(name), Buffer.from(value));
  await cluster.time.run(transaction.commit());
}

async function valueOf(cluster: SimCluster, name: string): Promise<string> {
  return Buffer.from(
    (await cluster.time.run(cluster.kv(3).begin().get(key(name)))) ?? [],
  ).toString();
}

/** On node 1, ready to commit. */
async function switchingOff(cluster: SimCluster, read: string, written: string) {
  const transaction: KvTransaction = cluster.kv(1).begin();
  await cluster.time.run(transaction.get(key(read)));
  transaction.put(key(written), Buffer.from("off"));
  return transaction;
}

/** Whether any intent is laid until the commit has ended. */
async function laysIntents(cluster: SimCluster, transaction: KvTransaction): Promise<boolean> {
  let [isOver, hasLaid] = [false, false];
  const committed = transaction.commit().finally(() => (isOver = true));
  const look = () => {
    hasLaid ||= cluster.upNodes.some(({ running }) => running.store.intentCount > 0);
    return isOver;
  };
  await cluster.time.runUntil(look, 10_000);
  expect(await committed).toMatchObject({ kind: "committed" });
  return hasLaid;
}

test("reads in another range of the node need no intents, and those on another node do", async () => {
  const cluster = await twoRanges(31);
  expect(await laysIntents(cluster, await switchingOff(cluster, "a", "x"))).toBe(false);
  expect(await valueOf(cluster, "x")).toBe("off");
  const transaction = await switchingOff(cluster, "x", "a");
  await serveFrom(cluster, 2, 2);
  expect(await laysIntents(cluster, transaction)).toBe(true);
  expect(await valueOf(cluster, "a")).toBe("off");
});

test.each([
  ["no lease has moved", undefined],
  ["the lease of the read has moved", 1],
  ["the lease of the write has moved", 2],
])("a change of what was read is found when %s", async (_, movedRange) => {
  const cluster = await twoRanges(32);
  const transaction = await switchingOff(cluster, "a", "x");
  if (movedRange !== undefined) await serveFrom(cluster, movedRange, 2);
  await put(cluster, 2, "a", "changed");
  await expect(cluster.time.run(transaction.commit())).rejects.toMatchObject(serializationFailure);
  expect(await valueOf(cluster, "x")).toBe("on");
});

test("a commit that is sent on to another node does not take place there unchecked", async () => {
  const cluster = await twoRanges(33);
  const transaction = await switchingOff(cluster, "a", "x");
  await put(cluster, 2, "a", "changed");
  cluster.node(1).running.stores.replica(2)?.transferLease(2);
  await expect(cluster.time.run(transaction.commit())).rejects.toMatchObject(serializationFailure);
  expect(await valueOf(cluster, "x")).toBe("on");
});

test("of two that each read what the other writes, in the same moment, one fails", async () => {
  const cluster = await twoRanges(34);
  const both = [await switchingOff(cluster, "a", "x"), await switchingOff(cluster, "x", "a")];
  await cluster.time.run(Promise.allSettled(both.map((each) => each.commit())));
  expect([await valueOf(cluster, "a"), await valueOf(cluster, "x")].sort()).toEqual(["off", "on"]);
});

test("a key that exists is told of only if the reads still hold", async () => {
  const cluster = await twoRanges(35);
  const inserting = async () => {
    const transaction = cluster.kv(1).begin();
    await cluster.time.run(transaction.get(key("a")));
    transaction.insert(key("x"), Buffer.from("again"));
    return transaction;
  };
  expect(await cluster.time.run((await inserting()).commit())).toMatchObject({ kind: "keyExists" });
  const late = await inserting();
  await put(cluster, 1, "a", "changed");
  await expect(cluster.time.run(late.commit())).rejects.toMatchObject(serializationFailure);
});
