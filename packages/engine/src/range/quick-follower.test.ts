import { expect, test, vi } from "vitest";
import { tablePrefix } from "#base/keys.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const rangeId = 1;
/** What RaftTransport keeps a frame back for. All times here are simulated. */
const waitMs = 5;

/** Three nodes, of which one is a millisecond further from the leader. */
async function start() {
  const cluster = new SimCluster(4713);
  await cluster.bootstrap(3);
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
  /** Commits one after the other, and gives the milliseconds of each. */
  const write = async (count: number): Promise<number[]> => {
    carry.mockClear();
    const tookMs: number[] = [];
    while (tookMs.length < count) {
      const startMs = cluster.time.nowMs;
      const transaction = cluster.kv(leader).begin();
      transaction.put(Buffer.concat([tablePrefix(100), Buffer.of(1)]), Buffer.of(tookMs.length));
      await cluster.time.run(transaction.commit());
      tookMs.push(cluster.time.nowMs - startMs);
    }
    return tookMs;
  };
  const lastIndexOn = (nodeId: number) =>
    cluster.node(nodeId).running.log.rangeLog(rangeId).lastIndex;
  return { cluster, leader, near, far, delay, framesTo, write, lastIndexOn };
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
