import { describe, expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { rangeDescriptorKey, tablePrefix } from "#base/keys.ts";
import { encodeRangeDescriptor } from "#range/range-descriptor.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { retryTransaction } from "./retry-transaction.ts";

const rangeCount = 90;
/** One in each range but the first: initial ranges are cut between tables. */
const tableOf = (index: number) => 1_000 + index;

function inKeyOrder(cluster: SimCluster) {
  const { stores } = cluster.node(1).running;
  return stores.replicas.flatMap(({ descriptor }) =>
    descriptor === undefined ? [] : [descriptor],
  );
}

/** A cluster whose ranges are on node 1 alone, so that the others find each by looking for it. */
async function start(seed: number): Promise<SimCluster> {
  const cluster = new SimCluster(seed, {
    knobs: { replicationFactor: 1, initialRanges: rangeCount },
  });
  await cluster.bootstrap(3);
  return cluster;
}

function forget(cluster: SimCluster, nodeId: number): void {
  const { directory } = cluster.node(nodeId).running.cluster;
  for (const { descriptor } of directory.locations) directory.forget(descriptor.rangeId);
}

function lookUps(cluster: SimCluster, nodeId: number, source: "records" | "peers"): number {
  return cluster.node(nodeId).running.runtime.metrics.value("range_lookups", { source });
}

async function split(cluster: SimCluster, at: Uint8Array): Promise<void> {
  const outcome = await cluster.time.run(cluster.node(1).running.cluster.splits.splitAt(at));
  assert(outcome.kind === "done", `not split: ${JSON.stringify(outcome)}`);
}

/** Writes a row into every range through one node, and reads all through another. */
async function writeAndRead(cluster: SimCluster, text: string): Promise<void> {
  const starts = inKeyOrder(cluster).map(({ span }) => span.start);
  const keys = starts.filter((start) => start[0] === 2).map((start) => Buffer.from([...start, 1]));
  assert(keys.length > rangeCount / 2, "there are ranges of rows");
  const writer = cluster.node(2).running;
  for (const key of keys) {
    await cluster.time.run(
      retryTransaction(writer.runtime, writer.kv, (transaction) => {
        transaction.put(key, Buffer.from(text));
        return Promise.resolve();
      }),
    );
  }
  const values = await cluster.time.run(cluster.kv(3).begin().getMany(keys));
  expect(values.map((value) => value?.toString())).toEqual(keys.map(() => text));
}

describe("ranges are found", () => {
  test("through their records, a whole batch of them with each look-up", async () => {
    const cluster = await start(21);
    for (const nodeId of [2, 3]) forget(cluster, nodeId);
    const before = lookUps(cluster, 2, "records");
    await writeAndRead(cluster, "1");
    const { directory } = cluster.node(2).running.cluster;
    expect(directory.locations.length).toBe(rangeCount);
    expect(lookUps(cluster, 2, "records") - before).toBeLessThanOrEqual(5);
  });

  test("when the records themselves are in several ranges", async () => {
    const cluster = await start(22);
    const ends = inKeyOrder(cluster).map(({ span }) => span.end);
    for (const at of [20, 40, 60]) await split(cluster, rangeDescriptorKey(ends[at]));
    await cluster.time.runFor(2_000);
    for (const nodeId of [1, 2, 3]) forget(cluster, nodeId);
    await writeAndRead(cluster, "2");
    // And when every node starts with nothing but the records that are on its disk.
    for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
    for (const nodeId of [1, 2, 3]) await cluster.start(nodeId);
    await writeAndRead(cluster, "3");
  });

  test("though a range holds its own record, and nobody else's word is known", async () => {
    const cluster = new SimCluster(94, { knobs: { replicationFactor: 1 } });
    await cluster.bootstrap(3);
    await split(cluster, rangeDescriptorKey(tablePrefix(1_000)));
    await cluster.time.runFor(5_000);
    forget(cluster, 3);
    const read = cluster.kv(3).begin().get(tablePrefix(2_000));
    let isAnswered = false;
    void read.then(() => (isAnswered = true));
    expect(await cluster.time.runUntil(() => isAnswered, 10_000)).toBe(true);
  });

  test("where records lag behind, by asking those who were split", async () => {
    const cluster = await start(23);
    for (let index = 0; index < 20; index++) {
      await split(cluster, tablePrefix(tableOf(index)));
      // Nothing of this split is in the records yet: that takes a moment.
      forget(cluster, 2);
      const key = Buffer.from([...tablePrefix(tableOf(index)), 9]);
      const startMs = cluster.time.nowMs;
      expect(await cluster.time.run(cluster.kv(2).begin().get(key))).toBeUndefined();
      expect(cluster.time.nowMs - startMs).toBeLessThan(1_000);
    }
  });

  /** Seed 91492: a node knew a range by a single replica that was left behind, and believed in an outage. */
  test("where the replicas that are known get nothing done because it went on without them", async () => {
    const cluster = new SimCluster(25, { knobs: { rebalanceEnabled: false } });
    const { time, network } = cluster;
    await cluster.bootstrap(5);
    const move = async (voters: readonly number[]) => {
      const { replicaOperations } = cluster.node(2).running.cluster;
      const outcome = await time.run(replicaOperations.relocate(1, { voters }));
      expect(outcome).toMatchObject({ kind: "done" });
      expect(await time.runUntil(() => `${cluster.voters(1)}` === `${voters}`, 20_000)).toBe(true);
    };
    await move([1, 2, 3]);
    const old = cluster.node(1).running.stores.replica(1)?.descriptor;
    assert(old !== undefined, "no replica on node 1");
    for (const other of [2, 3, 4]) {
      network.block(1, other);
      network.block(other, 1);
    }
    await time.runFor(8_000);
    await move([2, 3, 4]);
    await time.runFor(15_000);
    const { runtime, kv, cluster: mind } = cluster.node(5).running;
    mind.directory.forget(1);
    const replicas = old.replicas.filter(({ nodeId }) => nodeId === 1);
    mind.directory.learn({ ...old, replicas }, 0);
    const write = retryTransaction(runtime, kv, (transaction) => {
      transaction.put(tablePrefix(1_000), Buffer.from("1"));
      return Promise.resolve();
    });
    expect(await time.run(write)).toMatchObject({ outcome: { kind: "committed" } });
  });

  /** Seed 401016: a node without replicas had last heard of a range when its only replica was on a node that died. */
  test("where all replicas that are known are dead, and it lives on", async () => {
    const cluster = new SimCluster(26, { knobs: { rebalanceEnabled: false } });
    const { time } = cluster;
    await cluster.bootstrap(3);
    await cluster.start(4);
    await time.runFor(3_500);
    const old = cluster.node(1).running.stores.replica(1)?.descriptor;
    assert(old !== undefined, "no replica on node 1");
    const { runtime, kv, cluster: mind } = cluster.node(4).running;
    forget(cluster, 4);
    const replicas = old.replicas.slice(0, 1).map((replica) => ({ ...replica, nodeId: 9 }));
    mind.directory.learn({ ...old, generation: old.generation - 1, replicas }, 0);
    const write = retryTransaction(runtime, kv, (transaction) => {
      transaction.put(tablePrefix(100_000), Buffer.from("1"));
      return Promise.resolve();
    });
    expect(await time.run(write)).toMatchObject({ outcome: { kind: "committed" } });
  });

  test("where what is known is of a range that was merged away, from nodes that have nothing", async () => {
    const cluster = await start(15);
    const { directory } = cluster.node(2).running.cluster;
    for (const [at, { rangeId, span }] of inKeyOrder(cluster).entries()) {
      if (rangeId === 1) continue;
      directory.forget(rangeId);
      directory.learn(
        {
          rangeId: 10_000 + at,
          span,
          generation: 0,
          replicas: [
            { nodeId: 2, replicaId: 1, role: "voter" },
            { nodeId: 3, replicaId: 2, role: "voter" },
            { nodeId: 1, replicaId: 3, role: "learner" },
          ],
          nextReplicaId: 4,
        },
        0,
      );
    }
    await writeAndRead(cluster, "found");
  });

  /** Seed 1001698: the node went on asking those who had replicas then, and all named one that was not among them. */
  test("where an old record names a range that is narrower by now, and served elsewhere", async () => {
    const cluster = new SimCluster(95, { knobs: { rebalanceEnabled: false } });
    await cluster.bootstrap(4);
    const { time } = cluster;
    const at = tablePrefix(1_000);
    await split(cluster, at);
    const right = inKeyOrder(cluster).find(({ span }) => span.end === undefined);
    assert(right !== undefined, "no range at the end");
    const { replicaOperations } = cluster.node(1).running.cluster;
    for (const [rangeId, voters] of [
      [1, [1, 2, 3]],
      [right.rangeId, [1, 2, 4]],
    ] as const) {
      const isThere = () =>
        cluster.leaseholder(rangeId) === 1 &&
        [...cluster.voters(rangeId)].sort((a, b) => a - b).join() === voters.join();
      if (isThere()) continue;
      await time.run(replicaOperations.relocate(rangeId, { voters, leaseholder: 1 }));
      expect(await time.runUntil(isThere, 20_000)).toBe(true);
    }
    await time.runFor(3_000);
    const replicas = [2, 3].map((id) => ({ nodeId: id, replicaId: id, role: "voter" }) as const);
    const span = { start: new Uint8Array(0), end: undefined };
    const old = { rangeId: 1, span, generation: 0, replicas, nextReplicaId: 4 };
    await time.run(
      retryTransaction(cluster.node(1).running.runtime, cluster.kv(1), (transaction) => {
        transaction.put(rangeDescriptorKey(undefined), encodeRangeDescriptor(old));
        return Promise.resolve();
      }),
    );
    cluster.node(3).running.cluster.directory.forget(right.rangeId);
    const startMs = time.nowMs;
    expect(await time.run(cluster.kv(3).begin().get(tablePrefix(2_000)))).toBeUndefined();
    expect(time.nowMs - startMs).toBeLessThan(1_000);
  });

  /** Seed 759394: the node knew the range at the start of the span, and asked the same record about its end for ever. */
  test("where an old record covers both ends of a reverse scan, and the last is on another node", async () => {
    const cluster = new SimCluster(96, {
      knobs: { rebalanceEnabled: false, replicationFactor: 1 },
    });
    await cluster.bootstrap(2);
    const { time } = cluster;
    const { runtime, kv, cluster: mind } = cluster.node(1).running;
    const put = (key: Uint8Array, value: Uint8Array) =>
      time.run(retryTransaction(runtime, kv, (one) => Promise.resolve(one.put(key, value))));
    await split(cluster, tablePrefix(1_000));
    await time.runFor(1_000);
    const old = mind.directory.findBefore(undefined)?.descriptor;
    await split(cluster, tablePrefix(2_000));
    await time.runFor(1_000);
    const last = mind.directory.findBefore(undefined)?.descriptor;
    assert(old !== undefined && last !== undefined, "no range at the end");
    await put(tablePrefix(2_500), Buffer.from("last"));
    await time.run(mind.replicaOperations.relocate(last.rangeId, { voters: [2] }));
    expect(await time.runUntil(() => !mind.directory.hasReplicaHere(last.rangeId), 60_000)).toBe(
      true,
    );
    await time.runFor(3_000);
    await put(rangeDescriptorKey(undefined), encodeRangeDescriptor(old));
    mind.directory.forget(last.rangeId);
    const span = { start: tablePrefix(1_500), end: tablePrefix(3_000) };
    const { rows } = await time.run(kv.begin().scan(span, { reverse: true }));
    expect(rows.map(({ value }) => Buffer.from(value).toString())).toEqual(["last"]);
  });

  test("where it was merged away from five nodes: each is asked before the first is asked again", async () => {
    const cluster = new SimCluster(25, { knobs: { replicationFactor: 1 } });
    await cluster.bootstrap(7);
    // What the node looks for when it starts would find the range for this test.
    await cluster.time.runFor(5_000);
    const { directory } = cluster.node(7).running.cluster;
    forget(cluster, 7);
    const replicas = [2, 3, 4, 5, 6].map((nodeId) => {
      return { nodeId, replicaId: nodeId, role: "voter" } as const;
    });
    for (const descriptor of inKeyOrder(cluster)) {
      const rangeId = descriptor.rangeId + 100;
      directory.learn({ ...descriptor, rangeId, generation: 0, replicas }, 0);
    }
    const startMs = cluster.time.nowMs;
    expect(await cluster.time.run(cluster.kv(7).begin().get(tablePrefix(9)))).toBeUndefined();
    expect(cluster.time.nowMs - startMs).toBeLessThan(1_000);
  });

  test("or not, and then the client is told in time", async () => {
    const cluster = await start(24);
    cluster.crash(1);
    forget(cluster, 2);
    const startMs = cluster.time.nowMs;
    const read = cluster
      .kv(2)
      .begin()
      .get(tablePrefix(tableOf(1)));
    await expect(cluster.time.run(read)).rejects.toMatchObject({ condition: "cannot_connect_now" });
    expect(cluster.time.nowMs - startMs).toBeLessThan(40_000);
    // Looked for again and again, yet not in a loop without a pause.
    expect(lookUps(cluster, 2, "peers")).toBeLessThan(1_500);
  });
});
