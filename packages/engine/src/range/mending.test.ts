import { expect, test } from "vitest";
import { tablePrefix } from "#base/keys.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster, type SimNode } from "#testing/sim-cluster.ts";

const key = (name: string) => Buffer.concat([tablePrefix(239), Buffer.from(name)]);
const names = Array.from({ length: 40 }, (_, at) => `k${at}`);
const valueOf = (name: string, life: number) => `value ${life} of ${name}`;

async function write(cluster: SimCluster, life: number): Promise<void> {
  const transaction = cluster.kv(1).begin();
  for (const name of names) transaction.put(key(name), Buffer.from(valueOf(name, life)));
  await cluster.time.run(transaction.commit());
}

async function read(cluster: SimCluster, through: number, name: string): Promise<string> {
  const value = await cluster.time.run(
    cluster.kv(through).begin({ readOnly: true }).get(key(name)),
  );
  return Buffer.from(value ?? []).toString();
}

async function flushAll(cluster: SimCluster): Promise<void> {
  await cluster.time.runFor(2_000);
  for (const { running } of cluster.upNodes) await cluster.time.run(running.store.flush());
}

/** A byte of the value changes on this node's disk. */
function damage(node: SimNode, name: string): void {
  const { newest, pack } = node.tables.tables;
  for (const table of [newest, pack]) {
    for (const [stored, row] of table.entries()) {
      const at = row.indexOf(`of ${name}`);
      if (at === -1) continue;
      const changed = Buffer.from(row);
      changed[at] = (changed[at] ?? 0) ^ 0x04;
      table.set(stored, changed);
      return;
    }
  }
  throw new Error(`${name} is not stored`);
}

function isDamaged({ running }: SimNode): boolean {
  return running.stores.care.mending.damaged.length > 0;
}

test("the leaseholder does not serve a damaged version, and gets its data from the others", async () => {
  const cluster = new SimCluster(1);
  await cluster.bootstrap(3);
  await write(cluster, 1);
  await flushAll(cluster);
  const holder = cluster.node(cluster.leaseholder(1) ?? 0);
  damage(holder, "k7");

  expect(await read(cluster, 2, "k7")).toBe(valueOf("k7", 1));
  expect(cluster.leaseholder(1)).not.toBe(holder.nodeId);
  await write(cluster, 2);
  expect(await cluster.time.runUntil(() => !isDamaged(holder), 30_000)).toBe(true);

  await flushAll(cluster);
  expect(holder.running.stores.replica(1)?.restoredCount).toBe(1);
  // It is a whole member again: it can lead, and has what was written meanwhile.
  const replica = cluster.node(cluster.leaseholder(1) ?? 0).running.stores.replica(1);
  expect(replica?.transferLease(holder.nodeId)).toBe(true);
  const isBack = () => cluster.leaseholder(1) === holder.nodeId;
  expect(await cluster.time.runUntil(isBack, 10_000)).toBe(true);
  for (const name of names) expect(await read(cluster, 1, name)).toBe(valueOf(name, 2));
});

test("a pack that has lost its keys is mended in both ranges that it lies in", async () => {
  const cluster = new SimCluster(6);
  await cluster.bootstrap(3);
  await write(cluster, 1);
  await flushAll(cluster);
  await cluster.time.run(cluster.node(1).running.cluster.splits.splitAt(key("k3")));
  const node = cluster.node(cluster.leaseholder(1) ?? 0);
  const { pack } = node.tables.tables;
  const [stored, row] = [...pack.entries()].find(([, one]) => one.includes("of k7")) ?? [];
  if (stored === undefined || row === undefined) throw new Error("k7 is in no pack");
  expect(row.includes("of k0")).toBe(true);
  pack.set(stored, Buffer.from(row).fill(0, 30, 60));

  for (const name of names) expect(await read(cluster, 2, name)).toBe(valueOf(name, 1));
  const isWhole = (name: string): boolean => {
    try {
      return node.running.store.newest(key(name))?.value?.length === valueOf(name, 1).length;
    } catch {
      return false;
    }
  };
  const isMended = () => names.every(isWhole) && !isDamaged(node);
  expect(await cluster.time.runUntil(isMended, 60_000)).toBe(true);
});

test("without another replica only the damaged row fails, with XX001", async () => {
  const cluster = new SimCluster(2);
  await cluster.bootstrap(1);
  await write(cluster, 1);
  await flushAll(cluster);
  damage(cluster.node(1), "k7");
  await expect(read(cluster, 1, "k7")).rejects.toMatchObject({ condition: "data_corrupted" });
  expect(await read(cluster, 1, "k8")).toBe(valueOf("k8", 1));
  await cluster.time.runFor(1_000);
  expect(cluster.node(1).running.stores.care.mending.damaged).toEqual([
    { rangeId: 1, obstacle: "the range has no other replica" },
  ]);
  // What takes the row's place is whole.
  await write(cluster, 2);
  expect(await read(cluster, 1, "k7")).toBe(valueOf("k7", 2));
});

test("a replica that lacks a version is found by comparison, and gets its data from the others", async () => {
  const cluster = new SimCluster(3, { knobs: { replicaCheckIntervalMs: 2_000 } });
  await cluster.bootstrap(3);
  await write(cluster, 1);
  await flushAll(cluster);
  const node = cluster.node(3);
  await cluster.time.run(
    node.running.store.queue.run((backend) =>
      backend.write((batch) => batch.remove("newest", key("k7"))),
    ),
  );
  const restored = () =>
    cluster.upNodes.map(({ running }) => running.stores.replica(1)?.restoredCount);
  const before = restored();
  const isMended = () => restored()[2] !== before[2] && !isDamaged(node);
  expect(await cluster.time.runUntil(isMended, 60_000)).toBe(true);
  expect(restored().slice(0, 2)).toEqual(before.slice(0, 2));
  expect(node.running.store.newest(key("k7"))?.value).toEqual(Buffer.from(valueOf("k7", 1)));
});

test("a replica does not wait for its data from a leader that fell silent", async () => {
  const cluster = new SimCluster(4);
  await cluster.bootstrap(3);
  await write(cluster, 1);
  const silent = cluster.leaseholder(1) ?? 0;
  const node = cluster.node(silent === 1 ? 2 : 1);
  const replica = node.running.stores.replica(1);
  if (replica === undefined) throw new Error("no replica to mend");
  const { restoredCount } = replica;
  // Its connections stay, as those of a process that is stopped do.
  const mute = { ...calmLink, dropProbability: 1 };
  for (const { nodeId } of cluster.upNodes) {
    cluster.network.setLinkFaults(silent, nodeId, mute);
    cluster.network.setLinkFaults(nodeId, silent, mute);
  }
  node.running.stores.care.mending.mend(replica, "a test says so");
  expect(replica.leaderNode).toBe(silent);
  const isMended = () => replica.restoredCount > restoredCount && !isDamaged(node);
  expect(await cluster.time.runUntil(isMended, 20_000)).toBe(true);
});

test("a replica out of service does not take the lease", async () => {
  const cluster = new SimCluster(5);
  await cluster.bootstrap(3);
  const holder = cluster.leaseholder(1) ?? 0;
  const other = holder === 1 ? 2 : 1;
  const replicaOn = (nodeId: number) => cluster.node(nodeId).running.stores.replica(1);
  replicaOn(other)?.repair.suspend();
  expect(replicaOn(holder)?.transferLease(other)).toBe(true);
  await cluster.time.runFor(500);
  expect(replicaOn(other)?.raft.role).toBe("follower");
  replicaOn(other)?.repair.resume();
  // The last holder cannot know that nobody took over, so it takes an election.
  expect(await cluster.time.runUntil(() => cluster.leaseholder(1) !== undefined, 10_000)).toBe(
    true,
  );
});
