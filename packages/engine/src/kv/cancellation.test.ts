import { expect, test } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";

const key = (name: string) => Buffer.concat([Uint8Array.of(2, 0x80), Buffer.from(name)]);

test("a statement that is given up is worked for nowhere any more", async () => {
  const cluster = new SimCluster(11);
  await cluster.bootstrap(3);
  const { time } = cluster;
  await time.run(cluster.node(1).running.cluster.splits.splitAt(key("m")));
  // A transaction over both ranges whose coordinator dies before it is decided.
  const left = cluster.kv(3).begin();
  await time.run(left.getMany([key("a"), key("x")]));
  for (const name of ["a", "x"]) left.put(key(name), Buffer.from("1"));
  left.commit().catch(() => {});
  const { calls, store } = cluster.node(1).running;
  expect(await time.runUntil(() => store.intentCount > 0, 1_000)).toBe(true);
  cluster.crash(3);

  // Whoever reads above its intents waits at the anchor until it has expired.
  const giveUp = new AbortController();
  const reader = cluster.kv(2).begin({ signal: giveUp.signal });
  const read = reader.get(key("x")).catch((error: unknown) => error);
  await time.runFor(700);
  expect(calls.runningCount).toBe(1);
  giveUp.abort(new Error("given up"));
  await time.runFor(5);
  expect(calls.runningCount).toBe(0);
  expect(await time.run(read)).toMatchObject({ message: "given up" });
});

test("nor does it wait for a lock any more, or keep a place for it", async () => {
  const cluster = new SimCluster(12);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const options = { strength: "update", conflict: "wait", timeoutMs: 0 } as const;
  const keys = [key("a")];
  const holder = cluster.kv(1).begin({ isolation: "readCommitted" });
  await time.run(holder.lock(keys, options));
  const giveUp = new AbortController();
  const waiting = cluster
    .kv(2)
    .begin({ isolation: "readCommitted", signal: giveUp.signal })
    .lock(keys, options)
    .catch((error: unknown) => error);
  await time.runFor(300);
  const { calls, stores } = cluster.node(1).running;
  const places = async () =>
    (await stores.rowLocks(10)).locks.filter(({ isGranted }) => !isGranted);
  expect(calls.runningCount).toBe(1);
  expect(await places()).toHaveLength(1);
  giveUp.abort(new Error("given up"));
  await time.runFor(5);
  expect(calls.runningCount).toBe(0);
  expect(await places()).toEqual([]);
  expect(await time.run(waiting)).toMatchObject({ message: "given up" });
  holder.rollback();
});
