import { expect, test } from "vitest";
import { clusterVersionNewest } from "#base/cluster-version.ts";
import type { NodeId } from "#base/ids.ts";
import { JoinRefused } from "#cluster/join.ts";
import { sampled } from "#testing/sampled.ts";
import { SimCluster, type SimClusterOptions } from "#testing/sim-cluster.ts";

const key = Uint8Array.of(0x02, 0x80, 1);

async function clusterOf(count: number, options: SimClusterOptions = {}): Promise<SimCluster> {
  const cluster = new SimCluster(4711, {
    ...options,
    knobs: { deadNodeMs: 5_000 },
  });
  await cluster.bootstrap(count);
  return cluster;
}

async function write(cluster: SimCluster, nodeId: NodeId, text: string): Promise<void> {
  const transaction = cluster.kv(nodeId).begin();
  transaction.put(key, Buffer.from(text));
  const outcome = await cluster.time.run(transaction.commit());
  expect(outcome.kind).toBe("committed");
}

function read(cluster: SimCluster, nodeId: NodeId): Promise<string> {
  const value = cluster.kv(nodeId).begin({ readOnly: true }).get(key);
  return cluster.time.run(value.then((bytes) => Buffer.from(bytes ?? []).toString()));
}

function operations(cluster: SimCluster, nodeId: NodeId) {
  return cluster.node(nodeId).running.cluster;
}

async function until(cluster: SimCluster, condition: () => boolean, forMs = 60_000): Promise<void> {
  expect(await cluster.time.runUntil(condition, forMs), condition.toString()).toBe(true);
}

const hasVoters = (cluster: SimCluster, voters: readonly NodeId[]) => () =>
  inOrder(cluster.voters(1)).toString() === inOrder(voters).toString();

const inOrder = (nodes: readonly NodeId[]): readonly NodeId[] => [...nodes].sort((a, b) => a - b);

/** No node keeps a replica that the range does not name. */
const isTidy = (cluster: SimCluster) => () =>
  cluster.upNodes.every(
    ({ nodeId, running }) =>
      running.stores.replica(1) === undefined || cluster.voters(1).includes(nodeId),
  );

test("a lease goes where it is sent, and nowhere else", async () => {
  const cluster = await clusterOf(4);
  const [holder = 0, ...others] = [cluster.leaseholder(1) ?? 0, ...cluster.voters(1)].filter(
    (nodeId, at, all) => all.indexOf(nodeId) === at,
  );
  const [target = 0] = others;
  const outsider = [1, 2, 3, 4].find((nodeId) => !cluster.voters(1).includes(nodeId)) ?? 0;
  const { replicaOperations } = operations(cluster, outsider);
  const outcomes: string[] = [];
  for (const [rangeId, to] of [
    [1, outsider],
    [1, 9],
    [77, target],
    [1, holder],
    [1, target],
  ] as const) {
    const outcome = await cluster.time.run(replicaOperations.transferLease(rangeId, to));
    outcomes.push(outcome.kind === "done" ? "done" : outcome.reason);
  }
  expect(outcomes).toEqual([
    `node ${outsider} has no replica of range 1`,
    "the cluster has no node 9",
    "no node that answers has a replica of range 77",
    "done",
    "done",
  ]);
  await until(cluster, () => cluster.leaseholder(1) === target);
  const history = await cluster.time.run(replicaOperations.placementHistory(1));
  expect(history.map(({ kind, cause }) => `${kind} ${cause}`)).toContain(
    "leaseTransferred operator",
  );
});

test("a range moves to quite other nodes and back, with its data and without leftovers", async () => {
  const cluster = await clusterOf(6);
  await write(cluster, 1, "first");
  const before = cluster.voters(1);
  const others = [1, 2, 3, 4, 5, 6].filter((nodeId) => !before.includes(nodeId));
  for (const [at, voters] of [others, before].entries()) {
    const generation = operations(cluster, cluster.leaseholder(1) ?? 0).directory.find(key)
      ?.descriptor.generation;
    const outcome = await cluster.time.run(
      operations(cluster, 1).replicaOperations.relocate(1, {
        voters,
        leaseholder: voters[1] ?? 0,
        expectedGeneration: generation ?? 0,
      }),
    );
    expect(outcome).toMatchObject({ kind: "done", value: { to: voters } });
    await until(cluster, hasVoters(cluster, voters));
    await until(cluster, () => cluster.leaseholder(1) === voters[1]);
    await until(cluster, isTidy(cluster));
    // The last leaseholder looks once more before it calls the move finished.
    await cluster.time.runFor(200);
    expect(await cluster.time.run(operations(cluster, 2).replicaOperations.moves())).toEqual([]);
    await write(cluster, 1, `round ${at}`);
  }
  expect(await read(cluster, 4)).toBe("round 1");
});

test("a move ends whose leaseholder to be can hold no lease", async () => {
  const cluster = await clusterOf(4);
  const holder = cluster.leaseholder(1) ?? 0;
  const voters = cluster.voters(1);
  const leaseholder = voters.find((nodeId) => nodeId !== holder) ?? 0;
  const { replicaOperations, nodeOperations } = operations(cluster, holder);
  await cluster.time.run(nodeOperations.drain(leaseholder));
  await cluster.time.runFor(2_000);
  const outcome = await cluster.time.run(replicaOperations.relocate(1, { voters, leaseholder }));
  expect(outcome.kind).toBe("done");
  await cluster.time.runFor(2_000);
  expect(await cluster.time.run(replicaOperations.moves())).toEqual([]);
  const [latest] = await cluster.time.run(replicaOperations.placementHistory(1));
  expect(latest).toMatchObject({
    kind: "moveAborted",
    detail: `node ${leaseholder} can hold no lease now`,
  });
});

/** Seed 400142: such a move kept a dead replica from being replaced for three minutes. */
test("a move away from the leaseholder ends if no voter that stays can hold a lease", async () => {
  const cluster = await clusterOf(4);
  const holder = cluster.leaseholder(1) ?? 0;
  const others = [1, 2, 3, 4].filter((nodeId) => nodeId !== holder);
  const { replicaOperations, nodeOperations } = operations(cluster, holder);
  for (const nodeId of cluster.voters(1)) {
    if (nodeId !== holder) await cluster.time.run(nodeOperations.drain(nodeId));
  }
  await cluster.time.runFor(2_000);
  const outcome = await cluster.time.run(replicaOperations.relocate(1, { voters: others }));
  expect(outcome.kind).toBe("done");
  await cluster.time.runFor(8_000);
  expect(await cluster.time.run(replicaOperations.moves())).toEqual([]);
  const [latest] = await cluster.time.run(replicaOperations.placementHistory(1));
  expect(latest).toMatchObject({
    kind: "moveAborted",
    detail: "no voter that stays can take the lease now",
  });
});

test("a lease stays where it is sent after a move that had sent it elsewhere", async () => {
  const cluster = await clusterOf(3);
  const holder = cluster.leaseholder(1) ?? 0;
  const voters = cluster.voters(1);
  const leaseholder = voters.find((nodeId) => nodeId !== holder) ?? 0;
  const { replicaOperations } = operations(cluster, holder);
  await cluster.time.run(replicaOperations.relocate(1, { voters, leaseholder }));
  await until(cluster, () => cluster.leaseholder(1) === leaseholder);
  await cluster.time.runFor(500);
  const outcome = await cluster.time.run(replicaOperations.transferLease(1, holder));
  expect(outcome.kind).toBe("done");
  await cluster.time.runFor(5_000);
  expect(cluster.leaseholder(1)).toBe(holder);
});

test("what cannot be is refused before anything changes", async () => {
  const cluster = await clusterOf(5);
  const [a = 0, b = 0, c = 0] = cluster.voters(1);
  const [d = 0, e = 0] = [1, 2, 3, 4, 5].filter((nodeId) => !cluster.voters(1).includes(nodeId));
  cluster.crash(e);
  await cluster.time.runFor(4_000);
  const { replicaOperations } = operations(cluster, a);
  const descriptor = () => operations(cluster, a).directory.find(key)?.descriptor;
  const before = descriptor();
  const reasons: string[] = [];
  for (const options of [
    { voters: [a, b] },
    { voters: [a, b, b] },
    { voters: [a, b, 12] },
    { voters: [a, b, e] },
    { voters: [a] },
    { voters: [a, b, c, d, e] },
    { voters: [a, b, c] },
    { voters: [a, b, d], leaseholder: c },
    { voters: [a, b, d], expectedGeneration: 1 },
  ]) {
    const outcome = await cluster.time.run(replicaOperations.relocate(1, options));
    reasons.push(outcome.kind === "done" ? "done" : outcome.reason);
  }
  expect(reasons).toEqual([
    "2 voters survive no more failures than 1",
    `node ${b} is named twice; a node has at most one replica of a range`,
    "the cluster has no node 12",
    `node ${e} is not heard from`,
    "1 voters are fewer than the replication factor of 3 asks for",
    "the range is to have 3 voters, not 5",
    "range 1 has these voters already",
    `node ${c} would hold the lease of range 1 without being a voter`,
    expect.stringMatching(/^range 1 has changed: it is at generation \d+, not 1$/),
  ]);
  expect(descriptor()).toEqual(before);
});

test("a node that stays away is replaced, and clears up when it is back", async () => {
  const cluster = await clusterOf(4);
  await write(cluster, 1, "kept");
  const lost = cluster.leaseholder(1) ?? 0;
  const spare = [1, 2, 3, 4].find((nodeId) => !cluster.voters(1).includes(nodeId)) ?? 0;
  const expected = [...cluster.voters(1).filter((nodeId) => nodeId !== lost), spare];
  cluster.crash(lost);
  await until(cluster, hasVoters(cluster, expected));
  await cluster.start(lost);
  await until(cluster, isTidy(cluster));
  // Its place may be taken again by a replica with a new id.
  cluster.crash(spare);
  await until(cluster, () => cluster.voters(1).includes(lost));
  expect(await read(cluster, lost)).toBe("kept");
});

test("a node that stays away clears up what was merged meanwhile", async () => {
  const cluster = await clusterOf(4);
  await write(cluster, 1, "kept");
  const cut = await cluster.time.run(operations(cluster, 1).splits.splitAt(key));
  if (cut.kind !== "done") throw new Error(cut.reason);
  const right = cut.value.right.rangeId;
  await until(cluster, () => cluster.leaseholder(right) !== undefined);
  const away = cluster.voters(right).find((nodeId) => nodeId !== cluster.leaseholder(right)) ?? 0;
  const asked = away === 1 ? 2 : 1;
  // A majority has the split. This node is to have it on its disk, too.
  await cluster.time.runFor(200);
  cluster.crash(away);
  await until(cluster, () => [1, right].every((id) => cluster.isSettled(id, 3)));
  await until(cluster, () => [1, right].every((id) => !cluster.voters(id).includes(away)));
  await cluster.time.run(operations(cluster, asked).merges.merge(1));
  const holders = () =>
    cluster.upNodes.filter(({ running }) => running.stores.replica(right) !== undefined);
  await until(cluster, () => holders().length === 0);
  // Else a snapshot of what now holds its keys may come and clear them.
  await cluster.setKnob("placement_frozen", "true", asked);
  await cluster.time.runFor(3_000);
  await cluster.start(away);
  expect(holders().map(({ nodeId }) => nodeId)).toEqual([away]);
  await until(cluster, () => holders().length === 0);
  await until(cluster, isTidy(cluster));
  expect(await read(cluster, away)).toBe("kept");
});

test("a draining node gives up its leases and gets none until it may", async () => {
  const cluster = await clusterOf(3);
  const drained = cluster.leaseholder(1) ?? 0;
  const asked = drained === 1 ? 2 : 1;
  const { nodeOperations } = operations(cluster, asked);
  const outcome = await cluster.time.run(nodeOperations.drain(drained));
  expect(outcome).toEqual({ kind: "done", value: { leasesLeft: 0 } });
  expect(cluster.leaseholder(1)).not.toBe(drained);
  const third = [1, 2, 3].find((nodeId) => nodeId !== drained && nodeId !== asked) ?? 0;
  await cluster.time.run(nodeOperations.drain(third));
  expect(cluster.leaseholder(1)).toBe(asked);
  expect(await cluster.time.run(nodeOperations.drain(asked))).toMatchObject({ kind: "refused" });
  await cluster.time.run(nodeOperations.undrain(drained));
  expect(await cluster.time.run(nodeOperations.drain(asked))).toMatchObject({ kind: "done" });
  expect(cluster.leaseholder(1)).not.toBe(asked);
  // A drain is done when the node has let go. The successor may still need one round for its lease.
  await cluster.time.runUntil(() => cluster.leaseholder(1) !== undefined, 5);
  expect(cluster.leaseholder(1)).toBe(drained);
});

test("a node that has missed a drain says that it cannot tell, until it has read of it", async () => {
  const cluster = await clusterOf(3);
  const holder = cluster.leaseholder(1) ?? 0;
  const [cutOff = 0, drained = 0] = [1, 2, 3].filter((nodeId) => nodeId !== holder);
  cluster.network.partition([[cutOff], [holder, drained]]);
  await cluster.time.run(operations(cluster, holder).nodeOperations.drain(drained));
  const { nodeOperations, view } = operations(cluster, cutOff);
  await expect(cluster.time.run(nodeOperations.readRecords())).rejects.toThrow("ask another one");
  cluster.network.heal();
  await cluster.time.runFor(1_000);
  await cluster.time.run(nodeOperations.readRecords());
  expect(view.nodes().find(({ record }) => record.nodeId === drained)?.record.isDraining).toBe(
    true,
  );
});

test("draining nodes serve a range while the only one left cannot", async () => {
  const cluster = await clusterOf(3);
  const holder = cluster.leaseholder(1) ?? 0;
  const [left = 0, other = 0] = [1, 2, 3].filter((nodeId) => nodeId !== holder);
  // As while its data is being replaced.
  const repair = cluster.node(left).running.stores.replica(1)?.repair;
  repair?.suspend();
  await repair?.hold();
  const { nodeOperations } = operations(cluster, left);
  await cluster.time.run(nodeOperations.drain(other));
  await cluster.time.run(nodeOperations.drain(holder));
  // Each of them may offer the lease once.
  await cluster.time.runFor(8_000);
  for (let looks = 0; looks < 50; looks++) {
    expect([holder, other]).toContain(cluster.leaseholder(1));
    await cluster.time.runFor(100);
  }
  repair?.resume();
  await until(cluster, () => cluster.leaseholder(1) === left);
});

test("a node is decommissioned with its replica moved, and may not come back", async () => {
  const cluster = await clusterOf(4);
  await write(cluster, 1, "kept");
  const leaving = cluster.leaseholder(1) ?? 0;
  const staying = [1, 2, 3, 4].filter((nodeId) => nodeId !== leaving);
  const [asked = 0] = staying;
  const { nodeOperations } = operations(cluster, asked);
  const outcome = await cluster.time.run(nodeOperations.decommission(leaving));
  expect(outcome).toMatchObject({ kind: "done", value: { state: "moving" } });
  await until(cluster, hasVoters(cluster, staying));
  const membership = () =>
    operations(cluster, asked)
      .view.nodes()
      .find(({ record }) => record.nodeId === leaving)?.record.membership;
  await until(cluster, () => membership() === "removed");
  // Nobody sends it anything, or looks whether it answers.
  const { targets } = cluster.node(asked).running.kv;
  expect(targets.members().map(({ nodeId }) => nodeId)).toEqual(staying);
  // Below the replication factor it is not done.
  const refused = await cluster.time.run(nodeOperations.decommission(staying[1] ?? 0));
  expect(refused).toMatchObject({
    kind: "refused",
    reason: "2 nodes would be left for 3 replicas of each range",
  });
  const again = operations(cluster, asked).handleJoin({
    nodeId: leaving,
    addresses: { grpc: "sim:9", sql: "", health: "" },
    locality: new Map(),
    version: "",
    clusterVersionMin: 1,
    clusterVersionMax: clusterVersionNewest,
    clusterId: operations(cluster, asked).clusterId,
    wallMs: cluster.node(asked).running.runtime.clock.wallMs(),
  });
  await expect(cluster.time.run(again)).rejects.toThrow(JoinRefused);
});

test("a node that is away does not keep another one from leaving", async () => {
  const cluster = await clusterOf(5);
  const leaving = cluster.leaseholder(1) ?? 0;
  const outsiders = [1, 2, 3, 4, 5].filter((nodeId) => !cluster.voters(1).includes(nodeId));
  const [away = 0, asked = 0] = outsiders;
  cluster.crash(away);
  await cluster.time.runFor(4_000);
  const { nodeOperations } = operations(cluster, asked);
  expect(await cluster.time.run(nodeOperations.decommission(leaving))).toMatchObject({
    kind: "done",
  });
  const state = () =>
    operations(cluster, asked)
      .view.nodes()
      .find(({ record }) => record.nodeId === leaving)?.state;
  await until(cluster, () => state() === "decommissioned");
  expect(cluster.voters(1)).not.toContain(leaving);
});

test("a lost node is none that another one may leave its replicas to", async () => {
  const cluster = await clusterOf(4);
  const [lost = 0, leaving = 0, asked = 0] = cluster.voters(1);
  cluster.crash(lost);
  await cluster.time.runFor(7_000);
  const { nodeOperations } = operations(cluster, asked);
  expect(await cluster.time.run(nodeOperations.decommission(leaving))).toMatchObject({
    kind: "refused",
    reason: `2 nodes would be left for 3 replicas of each range (not heard from: node ${lost})`,
  });
  expect(await cluster.time.run(nodeOperations.decommission(lost))).toMatchObject({ kind: "done" });
});

test("a decommission that would leave a range stuck names it", async () => {
  const cluster = await clusterOf(4, {
    localityOf: (nodeId) => new Map([["zone", nodeId === 4 ? "b" : "a"]]),
  });
  const { settings, nodeOperations } = operations(cluster, 1);
  const zone = {
    name: "zone/1",
    help: "",
    parse: (text: string) => ({ value: text }),
    show: String,
  };
  await cluster.time.run(settings.set(zone, "+zone=a"));
  await cluster.time.runFor(5_000);
  await until(cluster, hasVoters(cluster, [1, 2, 3]));
  const check = await cluster.time.run(nodeOperations.decommissionCheck(2));
  expect(check).toMatchObject({ replicaCount: 1, missingNodes: [] });
  expect(check.stuck).toMatchObject([
    { rangeId: 1, reason: "no target because node 4 does not meet the zone's constraints" },
  ]);
  expect(await cluster.time.run(nodeOperations.decommission(2))).toMatchObject({
    kind: "refused",
    reason:
      "1 ranges could not leave node 2: range 1: no target because node 4 does not meet the zone's constraints",
  });
});

test("a lease that is on its way does not stand in the way of a decommission", async () => {
  const cluster = await clusterOf(4);
  await cluster.time.run(operations(cluster, 1).splits.splitAt(key));
  await cluster.time.runFor(20_000);
  const holder = cluster.leaseholder(2) ?? 0;
  const to = cluster.voters(2).find((nodeId) => nodeId !== holder) ?? 0;
  expect(cluster.node(holder).running.stores.replica(2)?.transferLease(to)).toBe(true);
  const check = await cluster.time.run(
    operations(cluster, holder).nodeOperations.decommissionCheck(holder),
  );
  expect(check.stuck).toEqual([]);
  expect(check.replicaCount).toBe(cluster.node(holder).running.stores.replicaCount);
});

test.each(sampled([5, 8, 9], 1))(
  "ranges are spread without going back and forth (seed %i)",
  async (seed) => {
    const cluster = new SimCluster(seed);
    await cluster.bootstrap(5);
    const { splits, replicaOperations } = operations(cluster, 1);
    for (let at = 2; at <= 6; at++) {
      await cluster.time.run(splits.splitAt(Uint8Array.of(0x02, 0x80, at)));
    }
    await cluster.time.runFor(20_000);
    const counts = cluster.upNodes.map(({ running }) => running.stores.replicaCount);
    expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
    for (let rangeId = 1; rangeId <= 6; rangeId++) {
      const history = await cluster.time.run(replicaOperations.placementHistory(rangeId));
      const moves = history.filter(({ kind }) => kind === "moveStarted");
      expect(moves.length, `moves of range ${rangeId}`).toBeLessThanOrEqual(3);
    }
  },
);

test("a lease follows the clients that use its range, and stays while two nodes have some", async () => {
  const cluster = new SimCluster(4712);
  await cluster.bootstrap(3);
  const { time } = cluster;
  expect((await time.run(operations(cluster, 1).splits.splitAt(key))).kind).toBe("done");
  const rangeId = 2;
  await until(cluster, () => cluster.leaseholder(rangeId) !== undefined);
  const served = async (nodes: readonly NodeId[], forMs: number) => {
    for (const untilMs = time.nowMs + forMs; time.nowMs < untilMs;) {
      for (const node of nodes) expect(await read(cluster, node)).toBe("");
      await time.runFor(2);
    }
  };
  const [other = 0, third = 0] = [1, 2, 3].filter((node) => node !== cluster.leaseholder(rangeId));
  await served([other], 4_000);
  expect(cluster.leaseholder(rangeId)).toBe(other);
  await served([other, third], 40_000);
  expect(cluster.leaseholder(rangeId)).toBe(other);
  await served([third], 4_000);
  expect(cluster.leaseholder(rangeId)).toBe(third);
});

/** The range from `key` on, a node without its lease, and that node's large writes. */
async function loadFromElsewhere() {
  const cluster = new SimCluster(4713);
  await cluster.bootstrap(3);
  const { time } = cluster;
  await time.run(operations(cluster, 1).splits.splitAt(key));
  await time.runFor(30_000);
  const holder = cluster.leaseholder(2) ?? 0;
  const loader = (holder % 3) + 1;
  const load = async (afterBatch?: () => Promise<unknown>) => {
    for (let batch = 0; batch < 10; batch++) {
      const transaction = cluster.kv(loader).begin();
      for (let row = 0; row < 3_000; row++)
        transaction.put(Uint8Array.of(...key, row >> 8, row), key);
      await time.run(transaction.commit());
      await afterBatch?.();
      await time.runFor(400);
    }
  };
  return { cluster, holder, loader, load };
}

test("a lease follows a few large writes a second, unless others use its range", async () => {
  const { cluster, holder, loader, load } = await loadFromElsewhere();
  await load(() => read(cluster, holder));
  expect(cluster.leaseholder(2)).toBe(holder);
  await load();
  expect(cluster.leaseholder(2)).toBe(loader);
});

test("the blocks of a task do not pass for requests of the leaseholder's own clients", async () => {
  const { cluster, holder, loader, load } = await loadFromElsewhere();
  const rows = { start: key, end: Uint8Array.of(...key, 0xff) };
  await load(async () => {
    const reader = cluster.kv(loader).begin({ readOnly: true });
    await cluster.time.run(reader.get(key));
    await cluster.time.run(reader.scan(rows, { rowsMax: 100, task: () => new Uint8Array() }));
  });
  expect(cluster.node(holder).running.runtime.metrics.value("scan_task_rows")).toBeGreaterThan(0);
  expect(cluster.leaseholder(2)).toBe(loader);
});

/** Leases went to and fro: away, because the node had more than others, and back to its clients. */
test("leases that one node's clients use stay there, however many they are", async () => {
  const cluster = new SimCluster(4713);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const keys = [1, 2, 3, 4, 5].map((last) => Uint8Array.of(0x02, 0x80, last));
  for (const first of keys) await time.run(operations(cluster, 1).splits.splitAt(first));
  const ranges = keys.map((_, at) => at + 2);
  const holders = () => ranges.map((rangeId) => cluster.leaseholder(rangeId));
  const useFor = async (forMs: number, pauseMs: number) => {
    for (const untilMs = time.nowMs + forMs; time.nowMs < untilMs; await time.runFor(pauseMs)) {
      await time.run(Promise.all(keys.map((each) => cluster.kv(3).begin().get(each))));
    }
  };
  await useFor(60_000, 8);
  expect(holders()).toEqual(ranges.map(() => 3));
  const transfers = () =>
    cluster.upNodes.map(({ running }) =>
      ["load", "leaseCount"].map((cause) =>
        running.runtime.metrics.value("lease_transfers", { cause }),
      ),
    );
  const before = transfers();
  // Fewer requests do not make them leave.
  await useFor(60_000, 25);
  expect(transfers()).toEqual(before);
  // Nor does a pause, unless it is long.
  await time.runFor(50_000);
  expect(transfers()).toEqual(before);
  await time.runFor(30_000);
  expect(holders()).not.toEqual(ranges.map(() => 3));
});

test("a range that is split in a pause of its clients stays with them", async () => {
  const cluster = new SimCluster(4714);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const holder = cluster.leaseholder(1) ?? 0;
  for (const untilMs = time.nowMs + 4_000; time.nowMs < untilMs; await time.runFor(2)) {
    await read(cluster, holder);
  }
  expect((await time.run(operations(cluster, holder).splits.splitAt(key))).kind).toBe("done");
  await time.runFor(30_000);
  expect([cluster.leaseholder(1), cluster.leaseholder(2)]).toEqual([holder, holder]);
});

test.each([
  { busyMs: 4_000, moved: 0 },
  { busyMs: 30_000, moved: 1 },
])("a load of $busyMs ms beside a steady one moves leases: $moved", async ({ busyMs, moved }) => {
  const cluster = new SimCluster(4715);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const holder = cluster.leaseholder(1) ?? 0;
  const [steady, busy] = [key, Uint8Array.of(0x02, 0x80, 2)];
  const useFor = async (forMs: number, keys: readonly Uint8Array[]) => {
    for (const untilMs = time.nowMs + forMs; time.nowMs < untilMs; await time.runFor(20)) {
      const reads = [1, 2, 3].flatMap((node) =>
        keys.map((one) => cluster.kv(node).begin().get(one)),
      );
      await time.run(Promise.all(reads));
    }
  };
  await time.run(operations(cluster, holder).splits.splitAt(busy));
  await useFor(20_000, [steady]);
  await time.run(operations(cluster, holder).replicaOperations.transferLease(2, holder));
  const transfers = () =>
    cluster.node(holder).running.runtime.metrics.value("lease_transfers", { cause: "load" }) ?? 0;
  await useFor(busyMs, [steady, busy, busy]);
  await useFor(15_000, [steady]);
  expect(transfers()).toBe(moved);
});
