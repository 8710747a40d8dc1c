import { expect, test, vi } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { Router } from "./router.ts";

const keyCount = 48;
const keyOf = (at: number) => Uint8Array.of(2, 0x80, at);
const keys = Array.from({ length: keyCount }, (_, at) => keyOf(at));
const waiting = { strength: "update", conflict: "wait", timeoutMs: 0 } as const;
const skipping = { ...waiting, conflict: "skip" } as const;

/** Each range has four of the keys, and node 1 all leases. */
async function splitCluster(seed: number) {
  const knobs = { mergeEnabled: false, rebalanceEnabled: false };
  const cluster = new SimCluster(seed, { knobs });
  await cluster.bootstrap(3);
  const { splits } = cluster.node(1).running.cluster;
  for (let at = 0; at < keyCount; at += 4) await cluster.time.run(splits.splitAt(keyOf(at)));
  await cluster.time.runFor(1_000);
  return cluster;
}

test("while a transaction waits for a key, it holds those before it and none behind it", async () => {
  const cluster = await splitCluster(1);
  const { time } = cluster;
  const [holder, waiter, looker] = [1, 2, 3].map((nodeId) => cluster.kv(nodeId).begin());
  if (!holder || !waiter || !looker) throw new Error("three nodes, three transactions");
  await time.run(holder.lock([keyOf(20)], waiting));
  await time.run(waiter.lock([keyOf(47)], waiting));
  const locking = waiter.lock(keys, waiting);
  await time.runFor(100);

  const { skipped } = await time.run(looker.lock(keys, skipping));
  // The last one is from before the attempt that was given up.
  expect([...skipped].sort((a, b) => a - b)).toEqual([...Array(21).keys(), 47]);
  looker.rollback();
  holder.rollback();
  expect(await time.run(locking)).toMatchObject({ isStale: false });
  const after = await time.run(cluster.kv(3).begin().lock(keys, skipping));
  expect(after.skipped.size).toBe(keyCount);
});

test("a commit frees the locks of many ranges, those that it has not written to among them", async () => {
  const cluster = await splitCluster(1);
  const { time } = cluster;
  const holder = cluster.kv(2).begin();
  await time.run(holder.lock(keys, waiting));
  for (const at of [1, 21, 41]) holder.put(keyOf(at), Uint8Array.of(1));
  await time.run(holder.commit());
  await time.runFor(200);
  expect((await time.run(cluster.kv(3).begin().lock(keys, skipping))).skipped.size).toBe(0);
});

test("an error in one range ends the attempt, and a rollback frees what the others have granted", async () => {
  const cluster = await splitCluster(1);
  const { time } = cluster;
  const { execute } = Router.prototype as { execute: Router["execute"] };
  const spy = vi.spyOn(Router.prototype, "execute").mockImplementation(function (
    this: Router,
    ...args
  ) {
    const fails = args[1].kind === "lock" && args[0].at(-1) === 20;
    return fails ? Promise.reject(new Error("a garbled answer")) : execute.apply(this, args);
  });
  const failing = cluster.kv(2).begin();
  await expect(time.run(failing.lock(keys, waiting))).rejects.toThrow("a garbled answer");
  spy.mockRestore();
  failing.rollback();
  await time.runFor(200);
  expect((await time.run(cluster.kv(3).begin().lock(keys, skipping))).skipped.size).toBe(0);
});

test.for([1, 2, 3, 4])(
  "counters in many ranges are locked without a deadlock and lose nothing, while ranges split (seed %i)",
  async (seed) => {
    const cluster = await splitCluster(seed);
    const random = new SimRandom(seed);
    const { clock } = cluster.node(1).running.runtime;
    const expected = keys.map(() => 0);
    const count = async (nodeId: number) => {
      for (let round = 0; round < 15; round++) {
        const places = [...keys.keys()].filter(() => random.chance(0.15));
        const transaction = cluster.kv(nodeId).begin({ isolation: "readCommitted" });
        let locked;
        do {
          transaction.beginStatement();
          locked = await transaction.lock(places.map(keyOf), waiting);
        } while (locked.isStale);
        for (const [at, place] of places.entries())
          transaction.put(keyOf(place), Uint8Array.of((locked.values[at]?.[0] ?? 0) + 1));
        expect((await transaction.commit()).kind).toBe("committed");
        for (const place of places) expected[place] = (expected[place] ?? 0) + 1;
        await clock.sleep(random.between(0, 30));
      }
    };
    const split = async () => {
      for (let at = 2; at < keyCount; at += 4) {
        await clock.sleep(20);
        await cluster.node(1).running.cluster.splits.splitAt(keyOf(at));
      }
    };
    await cluster.time.run(Promise.all([...[1, 2, 2, 3, 3].map(count), split()]));
    const values = await cluster.time.run(cluster.kv(2).begin().getMany(keys));
    expect(values.map((value) => value?.[0] ?? 0)).toEqual(expected);
  },
);
