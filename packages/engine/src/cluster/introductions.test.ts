import { expect, test } from "vitest";
import type { NodeId } from "#base/ids.ts";
import { calmLink } from "#runtime/sim/sim-network.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const key = Uint8Array.of(0x02, 0x80, 1);

/** Three nodes; those that stopped themselves, with the reason. */
class World {
  readonly stopped = new Map<NodeId, string>();
  readonly cluster: SimCluster;

  constructor(seed: number) {
    this.cluster = new SimCluster(seed, {
      onFatal: (node, reason) => {
        this.stopped.set(node, reason);
        this.cluster.crash(node);
      },
    });
  }

  async write(through: NodeId, text: string): Promise<void> {
    const transaction = this.cluster.kv(through).begin();
    transaction.put(key, Buffer.from(text));
    const outcome = await this.cluster.time.run(transaction.commit());
    expect(outcome.kind).toBe("committed");
  }

  read(through: NodeId): Promise<string> {
    const value = this.cluster.kv(through).begin({ readOnly: true }).get(key);
    return this.cluster.time.run(value.then((bytes) => Buffer.from(bytes ?? []).toString()));
  }

  restart(node: NodeId): Promise<void> {
    return this.cluster.stop(node).then(() => this.cluster.start(node));
  }
}

test("an older copy stops its node, though the only peer that is up missed what the copy lacks", async () => {
  const world = new World(1);
  const { cluster } = world;
  await cluster.bootstrap(3);
  await world.write(1, "old");
  await cluster.stop(2);
  const copy = cluster.node(2).copyFolder();
  await cluster.start(2);
  await cluster.time.runFor(2_000);
  await cluster.stop(3);
  await world.write(1, "new");
  await cluster.stop(2);
  cluster.crash(1);
  cluster.node(2).putBack(copy);
  await cluster.start(3);
  // A supervisor starts it again and again: no number of starts makes up for the one that is missing.
  for (let attempt = 0; attempt < 4; attempt++) {
    world.stopped.clear();
    await cluster.start(2);
    await cluster.time.runFor(3_000);
    expect(world.stopped.get(2)).toContain("older copy");
  }
  expect(cluster.leaseholder(1)).toBeUndefined();
  await cluster.start(1);
  await cluster.time.runUntil(() => cluster.leaseholder(1) !== undefined, 20_000);
  expect(await world.read(3)).toBe("new");
});

test("an older copy heeds no leader that counts on what it lacks, and says what is wrong", async () => {
  const world = new World(4);
  const { cluster } = world;
  await cluster.bootstrap(3);
  const leader = cluster.leaseholder(1) ?? 0;
  const [copied = 0, other = 0] = [1, 2, 3].filter((node) => node !== leader);
  await cluster.stop(copied);
  const copy = cluster.node(copied).copyFolder();
  await cluster.start(copied);
  for (let at = 0; at < 20; at++) await world.write(leader, `new ${at}`);
  await cluster.time.runFor(2_000);
  cluster.crash(copied);
  cluster.node(copied).putBack(copy);
  // It hears the leader, which has to wait for a word of it.
  for (const node of [leader, other]) cluster.network.block(copied, node);
  await cluster.start(copied);
  await world.write(leader, "newer");
  await cluster.time.runFor(1_000);
  expect([...world.stopped]).toEqual([]);
  cluster.network.heal();
  await cluster.time.runFor(5_000);
  expect(world.stopped.get(copied)).toContain("older copy");
});

test.each([0, 3_000])(
  "an older copy stops its node though all peers that it knows are gone, and a newer one hears it after %i ms",
  async (unheardMs) => {
    const world = new World(5);
    const { cluster } = world;
    await cluster.bootstrap(3);
    await cluster.stop(2);
    const copy = cluster.node(2).copyFolder();
    await cluster.start(2);
    await cluster.start(4);
    await cluster.time.runFor(3_000);
    for (const node of [1, 2, 3]) cluster.crash(node);
    cluster.node(2).putBack(copy);
    cluster.network.setLinkFaults(4, 2, { ...calmLink, dropProbability: 1 });
    await cluster.start(2);
    await cluster.time.runFor(unheardMs);
    cluster.network.setLinkFaults(4, 2, calmLink);
    await cluster.time.runFor(5_000);
    expect([...world.stopped.keys()]).toEqual([2]);
    expect(world.stopped.get(2)).toContain("older copy");
  },
);

test("copies of one time are put back on all nodes, and crashes forget no life", async () => {
  const world = new World(2);
  const { cluster } = world;
  await cluster.bootstrap(3);
  await world.write(1, "old");
  for (const node of [1, 2, 3]) await world.restart(node);
  await cluster.time.runFor(2_000);
  for (const node of [1, 2, 3]) cluster.crash(node);
  const copies = [1, 2, 3].map((node) => cluster.node(node).copyFolder());
  for (const node of [1, 2, 3]) await cluster.start(node);
  await cluster.time.runUntil(() => cluster.leaseholder(1) !== undefined, 20_000);
  await world.write(2, "new");
  for (const node of [1, 2, 3]) cluster.crash(node);
  copies.forEach((copy, at) => {
    cluster.node(at + 1).putBack(copy);
  });
  for (const node of [1, 2, 3]) await cluster.start(node);
  await cluster.time.runUntil(() => cluster.leaseholder(1) !== undefined, 20_000);
  expect(await world.read(3)).toBe("old");
  expect([...world.stopped]).toEqual([]);
});

test("an empty folder does not get the number of one that was lost", async () => {
  const world = new World(3);
  const { cluster } = world;
  await cluster.bootstrap(3);
  cluster.crash(2);
  cluster.node(2).loseFolder();
  await expect(cluster.start(2)).rejects.toThrow("choose one that was never used, such as 4");
});
