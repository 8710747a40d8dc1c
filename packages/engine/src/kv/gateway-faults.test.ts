import { expect, test, vi } from "vitest";
import { SqlError } from "#base/errors.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import type { DistributedKv } from "./distributed-kv.ts";

// Node 1 has the leases and is well. The client's node, 2, cannot take its answers.

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);

async function start() {
  const cluster = new SimCluster(1, { knobs: { rebalanceEnabled: false } });
  await cluster.bootstrap(3);
  await cluster.time.runFor(5_000);
  return {
    cluster,
    time: cluster.time,
    well: cluster.node(1).running,
    gateway: cluster.node(2).running,
  };
}

function write(kv: DistributedKv, names: readonly string[]) {
  const transaction = kv.begin();
  for (const name of names) transaction.put(key(name), Buffer.from(name));
  return transaction.commit();
}

test("a commit that took place is not called failed because the clock has fallen behind", async () => {
  const { time, well, gateway } = await start();
  await time.run(write(gateway.kv, ["first"]));
  gateway.runtime.clock.setOffsetMs(-1_000);
  await expect(time.run(write(gateway.kv, ["a"]))).rejects.toMatchObject({
    condition: "statement_completion_unknown",
  });
  expect(await time.run(well.kv.begin().get(key("a")))).toBeDefined();
});

test("while its disk hangs, a node ends statements with the reason, and still reads the past", async () => {
  const { cluster, time, gateway } = await start();
  const { kv, hlc } = gateway;
  await time.run(write(kv, ["a"]));
  expect(hlc.standstillMs).toBe(0);
  cluster.node(2).storeHangsUntilMs = time.nowMs + 600_000;
  await time.runFor(10_000);
  expect(hlc.standstillMs).toBeGreaterThan(8_000);
  await expect(time.run(kv.begin().get(key("a")))).rejects.toThrow("this node's disk");
  const asOf = kv.newestWithoutMajority(key("a"));
  expect(await time.run(kv.begin({ asOf }).get(key("a")))).toBeDefined();
});

test("an error of a repeated commit does not hide that the first may have taken place", async () => {
  const { time, well, gateway } = await start();
  const execute = well.stores.execute.bind(well.stores);
  vi.spyOn(well.stores, "execute").mockImplementation((rangeId, request, call) => {
    if (request.kind !== "commit") return execute(rangeId, request, call);
    if (request.isRepeated) throw new SqlError("disk_full", "no room");
    return Promise.resolve(execute(rangeId, request, call)).then(() => ({ kind: "unknown" }));
  });
  await expect(time.run(write(gateway.kv, ["a"]))).rejects.toMatchObject({
    condition: "statement_completion_unknown",
  });
  expect(await time.run(well.kv.begin().get(key("a")))).toBeDefined();
});
