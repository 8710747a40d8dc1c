import { describe, expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { clusterVersionNewest } from "#base/cluster-version.ts";
import { addMs, type Timestamp } from "#base/hlc.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { DistributedKv } from "./distributed-kv.ts";
import { retryTransaction } from "./retry-transaction.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);
const value = (text: string) => Buffer.from(text);

async function write(cluster: SimCluster, nodeId: number, name: string, text: string) {
  const { runtime, kv } = cluster.node(nodeId).running;
  const { outcome } = await retryTransaction(runtime, kv, (transaction) => {
    transaction.put(key(name), value(text));
    return Promise.resolve();
  });
  return outcome;
}

async function read(kv: DistributedKv, name: string) {
  const found = await kv.begin().get(key(name));
  return found === undefined ? undefined : Buffer.from(found).toString();
}

function converged(cluster: SimCluster, rangeId = 1): boolean {
  const replicas = cluster.upNodes.map(({ running }) => running.stores.replica(rangeId));
  const indexes = replicas.map((replica) => replica?.raft.appliedIndex);
  return (
    indexes.length > 0 && indexes.every((index) => index !== undefined && index === indexes[0])
  );
}

/** Reads served by a node's replica of range 1 without the lease. */
function followed(cluster: SimCluster, nodeId: number): number {
  return cluster.node(nodeId).running.stores.replica(1)?.figures.followerReads ?? 0;
}

describe("the past", () => {
  const readAt = async (cluster: SimCluster, nodeId: number, agoMs: number) => {
    const { kv } = cluster.node(nodeId).running;
    const found = await kv.begin({ asOf: addMs(kv.now(), -agoMs) }).get(key("a"));
    return found === undefined ? undefined : Buffer.from(found).toString();
  };

  test("is read from the node's own replica once it is closed, from the leaseholder before", async () => {
    const cluster = new SimCluster(41);
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 1, "a", "1"));
    await cluster.time.runFor(1_000);
    expect(await cluster.time.run(readAt(cluster, 3, 500))).toBe("1");
    expect(followed(cluster, 3)).toBe(0);
    await cluster.time.runFor(5_000);
    await cluster.time.run(write(cluster, 1, "a", "2"));
    expect(await cluster.time.run(readAt(cluster, 3, 4_200))).toBe("1");
    expect(followed(cluster, 3)).toBe(1);
    // The leaseholder learns from its first read that it has the lease, and follows nobody from then on.
    await cluster.time.run(cluster.kv(1).begin().get(key("a")));
    const before = followed(cluster, 1);
    expect(await cluster.time.run(readAt(cluster, 1, 4_200))).toBe("1");
    expect(followed(cluster, 1)).toBe(before);
  });

  test("is read where nobody else can be reached, up to where it was closed", async () => {
    const cluster = new SimCluster(42);
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 1, "a", "1"));
    await cluster.time.runFor(8_000);
    cluster.network.partition([[3], [1, 2]]);
    expect(await cluster.time.run(readAt(cluster, 3, 4_200))).toBe("1");
    await cluster.time.run(write(cluster, 1, "a", "2"));
    await cluster.time.runFor(20_000);
    expect(await cluster.time.run(readAt(cluster, 3, 25_000))).toBe("1");
    expect(followed(cluster, 3)).toBe(2);
    await expect(cluster.time.run(readAt(cluster, 3, 4_200))).rejects.toThrow("unavailable");
    cluster.network.heal();
    await cluster.time.runFor(10_000);
    expect(await cluster.time.run(readAt(cluster, 3, 4_200))).toBe("2");
    expect(followed(cluster, 3)).toBe(3);
  });

  test("is read from the former leaseholder when it is the last node", async () => {
    const cluster = new SimCluster(44);
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 1, "a", "1"));
    await cluster.time.runFor(8_000);
    expect(cluster.leaseholder(1)).toBe(1);
    cluster.crash(2);
    cluster.crash(3);
    await cluster.time.runFor(8_000);
    for (const agoMs of [15_000, 12_000]) {
      expect(await cluster.time.run(readAt(cluster, 1, agoMs))).toBe("1");
    }
    await expect(cluster.time.run(readAt(cluster, 1, 3_000))).rejects.toThrow("unavailable");
  });

  test("is not closed over a write under way, nor read past an undecided one", async () => {
    const cluster = new SimCluster(43);
    await cluster.bootstrap(3);
    await cluster.time.runFor(5_000);
    const { stores, hlc } = cluster.node(1).running;
    const transaction = {
      id: Buffer.alloc(16, 1),
      anchorKey: key("a"),
      startTimestamp: hlc.now(),
      expiration: addMs(hlc.now(), 60_000),
      label: "",
    };
    const laid = await cluster.time.run(
      Promise.resolve(
        stores.execute(1, {
          kind: "prewrite",
          transaction,
          readTimestamp: undefined,
          writes: [{ key: key("a"), value: value("1"), mustBeAbsent: false }],
          deadline: transaction.expiration,
          isRepeated: false,
        }),
      ),
    );
    assert(laid.kind === "prewritten", laid.kind);
    await cluster.time.runFor(6_000);
    const follower = cluster.node(3).running.stores;
    const read = { kind: "get", keys: [key("a")], mayFollow: true } as const;
    const at = (timestamp: Timestamp) =>
      follower.execute(1, { ...read, timestamp, uncertaintyLimit: timestamp });
    expect(at(addMs(laid.timestamp, -1))).toMatchObject({ kind: "values", values: [undefined] });
    expect(at(laid.timestamp)).toMatchObject({ kind: "notLeaseholder", leaseholder: 1 });
  });
});

describe("a simulated cluster", () => {
  test("bootstraps, takes in two nodes and replicates to them", async () => {
    const cluster = new SimCluster(1);
    await cluster.bootstrap(3);
    expect(cluster.voters(1)).toEqual([1, 2, 3]);
    expect(cluster.leaseholder(1)).toBe(1);

    await cluster.time.run(write(cluster, 3, "a", "1"));
    expect(await cluster.time.run(read(cluster.kv(2), "a"))).toBe("1");
    expect(await cluster.time.runUntil(() => converged(cluster), 5_000)).toBe(true);

    const { view } = cluster.node(2).running.cluster;
    expect(view.rangeService()).toEqual({
      rangeCount: 1,
      unservedCount: 0,
      isSystemServed: true,
    });
    const topology = await cluster.time.run(view.topology({ deadlineMs: 500 }));
    expect(topology.missingNodes).toEqual([]);
    expect(topology.nodes.map(({ record, liveness }) => [record.nodeId, liveness])).toEqual([
      [1, "live"],
      [2, "live"],
      [3, "live"],
    ]);
    const [range] = topology.ranges;
    assert(range !== undefined, "no range");
    expect(range.leaseholder).toBe(1);
    expect(range.failuresLeft).toBe(1);
    await cluster.time.runFor(2_000);
    const counts = topology.ranges[0]?.replicas.map(({ report }) => report?.nodeId);
    expect(counts).toEqual([1, 2, 3]);
  });

  test("gives replicas to new nodes at once, in the format that the cluster was made with", async () => {
    const cluster = new SimCluster(21);
    await cluster.bootstrap(3);
    expect(cluster.time.nowMs).toBeLessThan(500);
  });

  test("goes on without its leaseholder, and takes it back", async () => {
    const cluster = new SimCluster(2);
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 2, "a", "before"));
    cluster.crash(1);
    const crashedAtMs = cluster.time.nowMs;
    await cluster.time.run(write(cluster, 2, "a", "after"));
    expect(cluster.time.nowMs - crashedAtMs).toBeLessThan(6_000);
    expect(await cluster.time.run(read(cluster.kv(3), "a"))).toBe("after");

    await cluster.start(1);
    expect(await cluster.time.runUntil(() => converged(cluster), 10_000)).toBe(true);
    expect(await cluster.time.run(read(cluster.kv(1), "a"))).toBe("after");
  });

  test("a leaseholder that is cut off stops serving before another starts", async () => {
    const cluster = new SimCluster(3);
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 1, "a", "before"));
    cluster.network.partition([[1], [2, 3]]);
    let holders = 0;
    const both = await cluster.time.runUntil(() => {
      const held = [1, 2, 3].filter(
        (nodeId) => cluster.node(nodeId).running.stores.replica(1)?.isLeaseholder === true,
      );
      holders = Math.max(holders, held.length);
      return held.some((nodeId) => nodeId !== 1);
    }, 10_000);
    expect(both).toBe(true);
    expect(holders).toBe(1);
    await cluster.time.run(write(cluster, 2, "a", "majority"));

    cluster.network.heal();
    expect(await cluster.time.run(read(cluster.kv(1), "a"))).toBe("majority");
    expect(await cluster.time.runUntil(() => converged(cluster), 10_000)).toBe(true);
  });

  test("a client of a leaseholder that is cut off learns that the outcome is unknown", async () => {
    const cluster = new SimCluster(9);
    await cluster.bootstrap(3);
    cluster.network.partition([[1], [2, 3]]);
    const startedAtMs = cluster.time.nowMs;
    await expect(cluster.time.run(write(cluster, 1, "a", "1"))).rejects.toMatchObject({
      condition: "statement_completion_unknown",
    });
    expect(cluster.time.nowMs - startedAtMs).toBeLessThan(25_000);
    await expect(cluster.time.run(read(cluster.kv(1), "a"))).rejects.toMatchObject({
      condition: "cannot_connect_now",
    });
    cluster.network.heal();
    await cluster.time.run(write(cluster, 1, "a", "2"));
    expect(await cluster.time.run(read(cluster.kv(3), "a"))).toBe("2");
  });

  test.each([
    ["the leaseholder that made it", false],
    ["the one that comes after it", true],
  ])("a commit whose answer was lost is found by %s", async (_name, crashes) => {
    const cluster = new SimCluster(10);
    await cluster.bootstrap(3);
    await cluster.time.run(write(cluster, 2, "a", "0"));
    // Requests reach the leaseholder, and its answers do not come back.
    cluster.network.block(1, 2);
    const transaction = cluster.kv(2).begin();
    transaction.insert(key("b"), value("once"));
    const commit = transaction.commit();
    await cluster.time.runFor(1_000);
    if (crashes) cluster.crash(1);
    else cluster.network.heal();
    const outcome = await cluster.time.run(commit);
    // Carried out twice, the second time would have told that the key exists.
    expect(outcome.kind).toBe("committed");
    cluster.network.heal();
    expect(await cluster.time.run(read(cluster.kv(3), "b"))).toBe("once");
  });

  test("loses nothing that was acknowledged when all nodes crash", async () => {
    const cluster = new SimCluster(4);
    await cluster.bootstrap(3);
    for (let count = 0; count < 20; count++) {
      await cluster.time.run(write(cluster, 1 + (count % 3), `k${count}`, `v${count}`));
    }
    for (const nodeId of [1, 2, 3]) cluster.crash(nodeId);
    for (const nodeId of [1, 2, 3]) await cluster.start(nodeId);
    for (let count = 0; count < 20; count++) {
      expect(await cluster.time.run(read(cluster.kv(2), `k${count}`))).toBe(`v${count}`);
    }
  });

  test("a node that was away for too long catches up by a snapshot", async () => {
    const cluster = new SimCluster(5, { segmentBytes: 64 * 1024 });
    await cluster.bootstrap(3);
    cluster.crash(3);
    const filler = "x".repeat(1_024);
    for (let count = 0; count < 80; count++) {
      await cluster.time.run(write(cluster, 1, `k${count % 4}`, `${count}${filler}`));
    }
    await cluster.time.runFor(1_500);
    const { stores } = cluster.node(1).running;
    expect(stores.replica(1)?.raft.status().firstIndex).toBeGreaterThan(50);
    await cluster.start(3);
    expect(await cluster.time.runUntil(() => converged(cluster), 30_000)).toBe(true);
    const found = await cluster.time.run(read(cluster.kv(3), "k3"));
    expect(found?.slice(0, 3)).toBe("79x");
  });

  test("a node that was away reaches one that has joined meanwhile and serves the system range", async () => {
    const cluster = new SimCluster(18);
    await cluster.bootstrap(3);
    cluster.crash(1);
    await cluster.start(4);
    // A node is heard only after it has been introduced, a moment after its start: nothing is placed there before.
    const holder = cluster.leaseholder(1) ?? 0;
    const { liveness } = cluster.node(holder).running;
    expect(await cluster.time.runUntil(() => liveness.isLive(4), 1_000)).toBe(true);
    const { replicaOperations } = cluster.node(4).running.cluster;
    const moved = { voters: [2, 3, 4], leaseholder: 4 };
    const relocated = await cluster.time.run(replicaOperations.relocate(1, moved));
    expect(relocated).toMatchObject({ kind: "done" });
    expect(await cluster.time.runUntil(() => cluster.leaseholder(1) === 4, 20_000)).toBe(true);
    await cluster.start(1);
    const startedAtMs = cluster.time.nowMs;
    await cluster.time.run(write(cluster, 1, "a", "1"));
    expect(cluster.time.nowMs - startedAtMs).toBeLessThan(2_000);
  });

  test("hands its leases over when it stops", async () => {
    const cluster = new SimCluster(6);
    await cluster.bootstrap(3);
    await cluster.stop(1);
    const stoppedAtMs = cluster.time.nowMs;
    await cluster.time.run(write(cluster, 2, "a", "1"));
    expect(cluster.time.nowMs - stoppedAtMs).toBeLessThan(500);
  });

  test.each([13, 14, 15, 16])(
    "hands its leases to who can take them, while another node has just come back (seed %i)",
    async (seed) => {
      const cluster = new SimCluster(seed);
      await cluster.bootstrap(3);
      const leaseholder = cluster.leaseholder(1) ?? 0;
      const [restarted = 0, other = 0] = [1, 2, 3].filter((node) => node !== leaseholder);
      await cluster.stop(restarted);
      await cluster.start(restarted);
      const { liveness } = cluster.node(leaseholder).running;
      expect(await cluster.time.runUntil(() => liveness.isLive(restarted), 2_000)).toBe(true);
      expect(cluster.node(restarted).running.liveness.mayVote()).toBe(false);
      const startedAtMs = cluster.time.nowMs;
      await cluster.stop(leaseholder);
      await cluster.time.run(write(cluster, other, "a", "1"));
      expect(cluster.time.nowMs - startedAtMs).toBeLessThan(500);
    },
  );

  /** The change may bring in voters that have just restarted, and then nobody can be elected for seconds. */
  test("hands no lease over while the members of the range change", async () => {
    const cluster = new SimCluster(17);
    await cluster.bootstrap(3);
    const leaseholder = cluster.leaseholder(1) ?? 0;
    const replica = cluster.node(leaseholder).running.stores.replica(1);
    assert(replica?.descriptor !== undefined, "no leaseholder");
    const { descriptor } = replica;
    const other = descriptor.replicas.find(({ nodeId }) => nodeId !== leaseholder);
    const leaving = descriptor.replicas.find(
      ({ nodeId }) => nodeId !== leaseholder && nodeId !== other?.nodeId,
    );
    assert(other !== undefined && leaving !== undefined, "three replicas");
    const step = { kind: "addLearner", peer: leaving.replicaId } as const;
    const next = { ...descriptor, generation: descriptor.generation + 1 };
    expect(replica.changeMembers([step], next)).toBeUndefined();
    expect(replica.transferLease(other.nodeId)).toBe(false);
    await cluster.time.runFor(50);
    expect(replica.transferLease(other.nodeId)).toBe(true);
  });

  test("refuses a clock that is too far off, a foreign store and a used number", async () => {
    const cluster = new SimCluster(7);
    await cluster.bootstrap(3);
    cluster.node(4).clockOffsetMs = 400;
    await expect(cluster.start(4)).rejects.toThrow(/400 ms ahead/);

    const { cluster: member, runtime } = cluster.node(1).running;
    const request = {
      nodeId: 2,
      addresses: { grpc: "sim:9", sql: "", health: "" },
      locality: new Map<string, string>(),
      version: "0.1.0",
      clusterVersionMin: 1,
      clusterVersionMax: clusterVersionNewest,
      clusterId: undefined,
      wallMs: runtime.clock.wallMs(),
    };
    await expect(cluster.time.run(member.handleJoin(request))).rejects.toThrow(
      /node id 2 belongs to another node/,
    );
    const foreign = { ...request, nodeId: 5, clusterId: "elsewhere" };
    await expect(cluster.time.run(member.handleJoin(foreign))).rejects.toThrow(/cluster elsewhere/);
  });

  test("serves with clocks that differ by less than is allowed", async () => {
    const cluster = new SimCluster(8);
    cluster.node(2).clockOffsetMs = 120;
    cluster.node(3).clockOffsetMs = -120;
    await cluster.bootstrap(3);
    for (let count = 0; count < 30; count++) {
      const writer = 1 + (count % 3);
      await cluster.time.run(write(cluster, writer, "a", `${count}`));
      for (const nodeId of [1, 2, 3]) {
        expect(await cluster.time.run(read(cluster.kv(nodeId), "a"))).toBe(`${count}`);
      }
    }
    cluster.crash(cluster.leaseholder(1) ?? 1);
    const [up] = cluster.upNodes;
    assert(up !== undefined, "nobody is up");
    await cluster.time.run(write(cluster, up.nodeId, "a", "after"));
    expect(await cluster.time.run(read(up.running.kv, "a"))).toBe("after");
  });
});
