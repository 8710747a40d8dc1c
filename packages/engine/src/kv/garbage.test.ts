import { expect, test } from "vitest";
import { addMs, isBefore, type Timestamp } from "#base/hlc.ts";
import { isSqlError } from "#base/errors.ts";
import { encodeThresholdCommand } from "#range/command.ts";
import { placeCommand } from "#range/propose.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { encodeKey, readStoreHistory, workloadSpan } from "#testing/sim-store-history.ts";

const text = (value: Uint8Array | undefined): string =>
  value === undefined ? "-" : Buffer.from(value).toString();

class World {
  readonly cluster: SimCluster;

  constructor(cluster = new SimCluster(7)) {
    this.cluster = cluster;
  }

  async open(ttlMs: number): Promise<void> {
    await this.cluster.bootstrap(3);
    await this.cluster.setKnob("holostore_gc_ttl_ms", String(ttlMs));
  }

  async write(name: string, value: string | undefined): Promise<Timestamp> {
    const transaction = this.cluster.kv(1).begin();
    if (value === undefined) transaction.remove(encodeKey(name));
    else transaction.put(encodeKey(name), Buffer.from(value));
    const outcome = await this.cluster.time.run(transaction.commit());
    if (outcome.kind !== "committed") throw new Error(outcome.kind);
    return outcome.timestamp;
  }

  /** The value at the time, or the SQLSTATE. */
  async read(name: string, asOf: Timestamp): Promise<string> {
    const transaction = this.cluster.kv(2).begin({ asOf });
    try {
      return text(await this.cluster.time.run(transaction.get(encodeKey(name))));
    } catch (error) {
      if (isSqlError(error)) return error.code;
      throw error;
    }
  }

  async versions(nodeId: number): Promise<number> {
    const { store } = this.cluster.node(nodeId).running;
    const { history } = await this.cluster.time.run(readStoreHistory(store, 1, workloadSpan));
    return [...history.values()].reduce((count, versions) => count + versions.length, 0);
  }
}

test("versions older than the ttl go, on every replica; reads below that are refused", async () => {
  const world = new World();
  await world.open(10_000);
  const first = await world.write("d1", "one");
  await world.write("d2", "gone");
  await world.write("d2", undefined);
  const second = await world.write("d1", "two");
  expect(await world.read("d1", first)).toBe("one");
  await world.cluster.time.runFor(60_000);
  await world.write("d3", "later");
  await world.cluster.time.runFor(20_000);

  expect(await world.read("d1", first)).toBe("72000");
  expect(await world.read("d1", second)).toBe("72000");
  const now = world.cluster.kv(1).now();
  expect(await world.read("d1", addMs(now, -1))).toBe("two");
  expect(await world.read("d2", addMs(now, -1))).toBe("-");
  for (const node of [1, 2, 3]) expect(await world.versions(node)).toBe(2);
});

test("what the last write replaced goes too, though a threshold moves before it is due", async () => {
  const world = new World(new SimCluster(7, { knobs: { gcTtlMs: 10_000 } }));
  await world.cluster.bootstrap(3);
  for (let round = 0; round < 5; round++) {
    await world.write("d1", `round ${round}`);
    await world.cluster.time.runFor(3_000);
  }
  await world.write("d1", "last");
  await world.cluster.time.runFor(60_000);
  for (const node of [1, 2, 3]) expect(await world.versions(node)).toBe(1);
});

test("a merge collects the right half up to the left one's threshold, with or without a restart", async () => {
  const world = new World();
  const { cluster } = world;
  await cluster.bootstrap(3);
  const { splits, merges } = cluster.node(1).running.cluster;
  await cluster.time.run(splits.splitAt(encodeKey("d2")));
  await world.write("d3", "one");
  const threshold = await world.write("d3", "two");
  await cluster.time.runFor(5_000);
  const left = cluster.node(cluster.leaseholder(1) ?? 0).running.stores.replica(1);
  if (left === undefined) throw new Error("range 1 has no leaseholder");
  placeCommand(left, (place) => encodeThresholdCommand(place, threshold));
  await cluster.time.runFor(5_000);
  expect(await world.versions(1)).toBe(2);

  expect(await cluster.time.run(merges.merge(1))).toMatchObject({ kind: "done" });
  await cluster.time.runFor(5_000);
  cluster.crash(3);
  await cluster.start(3);
  await cluster.time.runFor(5_000);
  const counts = [await world.versions(1), await world.versions(2), await world.versions(3)];
  expect(counts).toEqual([1, 1, 1]);
});

test("what is protected stays until it is released, and its record dies with its owner", async () => {
  const world = new World();
  await world.open(10_000);
  const { time } = world.cluster;
  const first = await world.write("d1", "one");
  const past = world.cluster.node(2).running.cluster.protections;
  const held = await time.run(past.protect(first, "a test"));
  for (let round = 0; round < 6; round++) {
    await world.write("d1", `round ${round}`);
    await time.runFor(30_000);
  }
  expect(await world.read("d1", first)).toBe("one");
  const [record] = await time.run(world.cluster.node(1).running.cluster.protections.list());
  expect(record?.owner).toBe("a test");
  await time.run(held.release());
  await world.write("d1", "last");
  await time.runFor(200_000);
  await world.write("d1", "really last");
  await time.runFor(60_000);
  expect(await world.read("d1", first)).toBe("72000");

  await expect(time.run(past.protect(first, "too late"))).rejects.toMatchObject({ code: "72000" });
  await time.run(past.protect(world.cluster.kv(1).now(), "about to die"));
  world.cluster.crash(2);
  await time.runFor(120_000);
  expect(await time.run(world.cluster.node(1).running.cluster.protections.list())).toEqual([]);
});

test("a range that is not written is left alone", async () => {
  const world = new World();
  await world.open(10_000);
  await world.write("d1", "one");
  await world.cluster.time.runFor(120_000);
  const leaseholder = world.cluster.leaseholder(1) ?? 0;
  const replica = world.cluster.node(leaseholder).running.stores.replica(1);
  const threshold = replica?.gcThreshold;
  await world.cluster.time.runFor(300_000);
  expect(replica?.gcThreshold).toEqual(threshold);
  expect(threshold !== undefined && isBefore(threshold, world.cluster.kv(1).now())).toBe(true);
});

test("a time can be protected while a node is down, and after one has left for good", async () => {
  const world = new World();
  const { time } = world.cluster;
  await world.open(10_000);
  const first = await world.write("d1", "one");
  await time.run(world.cluster.start(4));
  await time.runFor(5_000);
  const { protections, nodeOperations } = world.cluster.node(1).running.cluster;
  await time.run(nodeOperations.decommission(4));
  await time.runFor(60_000);
  world.cluster.crash(4);
  const begunMs = time.nowMs;
  const held = await time.run(protections.protect(first, "a node has left"));
  expect(time.nowMs - begunMs).toBeLessThan(1_000);

  world.cluster.crash(3);
  await time.runFor(10_000);
  await time.run(protections.protect(first, "a node is down"));
  await time.run(held.release());
  for (let round = 0; round < 6; round++) {
    await world.write("d1", `round ${round}`);
    if (round === 3) await time.run(world.cluster.start(3));
    await time.runFor(30_000);
  }
  expect(await world.read("d1", first)).toBe("one");
});
