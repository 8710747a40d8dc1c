import { expect, test, vi } from "vitest";
import { tablePrefix } from "#base/keys.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { waitingEntriesMax } from "./quick-follower.ts";

const rangeId = 1;
/** What RaftTransport keeps a frame back for. All times here are simulated. */
const waitMs = 5;

const keyOf = (key: number) => Buffer.concat([tablePrefix(100), Buffer.of(key)]);

/** Three nodes, of which one is a millisecond further from the leader. So many keys have a range each, and are written in turn. */
async function start(splitKeys = 0) {
  const cluster = new SimCluster(4713, { knobs: { rebalanceEnabled: false } });
  await cluster.bootstrap(3);
  for (let key = 0; key < splitKeys; key++)
    await cluster.time.run(cluster.node(1).running.cluster.splits.splitAt(keyOf(key)));
  const leader = cluster.leaseholder(rangeId) ?? 0;
  const [near = 0, far = 0] = cluster.voters(rangeId).filter((nodeId) => nodeId !== leader);
  const delay = (to: number, ms: number): void => {
    cluster.network.setLinkFaults(leader, to, { ...calmLink, delayMsMin: ms, delayMsMax: ms });
  };
  delay(near, 0.1);
  delay(far, 1.1);
  const carry = vi.spyOn(cluster.network, "carry");
  const framesTo = (nodeId: number): number =>
    carry.mock.calls.filter(([, to, channel]) => to === nodeId && channel === "raft").length;
  const commit = (key: number) => {
    const transaction = cluster.kv(leader).begin();
    transaction.put(keyOf(key), Buffer.of(1));
    return transaction.commit();
  };
  /** Commits one after the other, and gives the milliseconds of each. */
  const write = async (count: number): Promise<number[]> => {
    carry.mockClear();
    const tookMs: number[] = [];
    while (tookMs.length < count) {
      const startMs = cluster.time.nowMs;
      await cluster.time.run(commit(tookMs.length % Math.max(1, splitKeys)));
      tookMs.push(cluster.time.nowMs - startMs);
    }
    return tookMs;
  };
  const lastIndexOn = (nodeId: number) =>
    cluster.node(nodeId).running.log.rangeLog(rangeId).lastIndex;
  return { cluster, leader, near, far, delay, framesTo, commit, write, lastIndexOn };
}

test("the follower that commits do not wait for gets its entries in fewer frames, and all of them", async () => {
  const { cluster, leader, near, far, framesTo, write, lastIndexOn } = await start();
  await write(200);
  expect(framesTo(near)).toBeGreaterThan(180);
  expect(framesTo(far)).toBeLessThan(framesTo(near) / 2);
  await cluster.time.runFor(2 * waitMs);
  expect(lastIndexOn(far)).toBe(lastIndexOn(leader));
});

test("a quick follower that falls silent delays one commit, by one wait", async () => {
  const { cluster, leader, near, write } = await start();
  const usualMs = Math.max(...(await write(50))) + 1;
  cluster.network.block(leader, near);
  const [first = Infinity, ...later] = await write(50);
  expect(first).toBeLessThan(usualMs + waitMs);
  expect(Math.max(...later)).toBeLessThan(usualMs + 1);
});

test("the followers change places when the other one has become nearer by less than the wait", async () => {
  const { near, far, delay, framesTo, write } = await start();
  await write(50);
  delay(near, 2.1);
  delay(far, 0.1);
  await write(100);
  await write(200);
  expect(framesTo(near)).toBeLessThan(framesTo(far) / 2);
});

/** Both are seen before the wait could be over. */
test.each(["a burst of writes", "the transfer of the lease"])("%s ends the wait", async (cause) => {
  const { cluster, leader, far, commit, write, lastIndexOn } = await start();
  const lag = () => lastIndexOn(leader) - lastIndexOn(far);
  await write(20);
  await cluster.time.runFor(2 * waitMs);
  await write(1);
  const wanted = lastIndexOn(leader);
  expect(lag()).toBe(1);
  if (cause === "a burst of writes") {
    for (let key = 1; key <= waitingEntriesMax; key++) void commit(key);
  } else
    expect(cluster.node(leader).running.stores.replica(rangeId)?.transferLease(far)).toBe(true);
  expect(await cluster.time.runUntil(() => lastIndexOn(far) >= wanted, waitMs / 2)).toBe(true);
});

test("ranges that are each written seldom share the choice", async () => {
  const { cluster, near, far, framesTo, write } = await start(100);
  await cluster.time.runFor(3_000);
  await write(200);
  expect(framesTo(far)).toBeLessThan(framesTo(near) / 2);
});

test("one write to a sleeping range takes two frames to a follower, which applies it and sleeps again", async () => {
  const { cluster, far, framesTo, write } = await start(1);
  await cluster.time.runFor(3_000);
  const { raft } = cluster.node(far).running.stores.replica(2)!;
  const { appliedIndex } = raft;
  await write(1);
  await cluster.time.runFor(1_000);
  expect([framesTo(far), raft.appliedIndex, raft.isQuiescent]).toEqual([2, appliedIndex + 1, true]);
});
