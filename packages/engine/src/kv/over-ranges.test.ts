import { expect, test, vi } from "vitest";
import { SimCluster } from "#testing/sim-cluster.ts";
import { rangesAtOnce } from "./over-ranges.ts";
import { Router } from "./router.ts";

const keyOf = (at: number) => Uint8Array.of(2, 0x80, at);

test("a transaction over 200 ranges reads and cleans up in some of them at a time, and in all in the end", async () => {
  const cluster = new SimCluster(3, { knobs: { mergeEnabled: false, rebalanceEnabled: false } });
  const { time } = cluster;
  await cluster.bootstrap(3);
  const keys = Array.from({ length: 200 }, (_, at) => keyOf(at));
  for (const key of keys) await time.run(cluster.node(1).running.cluster.splits.splitAt(key));
  await time.runFor(1_000);

  const counts = new Map<string, { now: number; most: number; all: number }>();
  // oxlint-disable-next-line typescript/unbound-method -- called with its router below
  const { execute } = Router.prototype;
  const spy = vi.spyOn(Router.prototype, "execute").mockImplementation(async function (
    this: Router,
    ...parts
  ) {
    const count = counts.getOrInsert(parts[1].kind, { now: 0, most: 0, all: 0 });
    count.most = Math.max(count.most, ++count.now);
    count.all++;
    try {
      return await execute.apply(this, parts);
    } finally {
      count.now--;
    }
  });
  const transaction = cluster.kv(2).begin();
  await time.run(transaction.getMany(keys));
  const mark = transaction.savepoint();
  await time.run(transaction.lock(keys, { strength: "update", conflict: "wait", timeoutMs: 0 }));
  transaction.rollbackTo(mark);
  for (const key of keys) transaction.put(key, key);
  expect(await time.run(transaction.commit())).toMatchObject({ kind: "committed" });
  // The clean-up rests between its turns, so that for some moments none of it is under way.
  let restingMs = 0;
  for (let ms = 0; ms < 2_000; ms++) {
    await time.runFor(1);
    const { now = 0, all = 0 } = counts.get("resolve") ?? {};
    if (now === 0 && all > 0 && all < 199) restingMs++;
  }
  expect(restingMs).toBeGreaterThan(10);
  spy.mockRestore();

  expect(counts.get("get")?.most).toBeLessThan(1.1 * rangesAtOnce.reads);
  expect(counts.get("unlock")?.most).toBe(rangesAtOnce.reads);
  expect(counts.get("resolve")).toMatchObject({ now: 0, most: rangesAtOnce.writes });
  // The range that decides has no intents to clean up.
  expect(counts.get("resolve")?.all).toBe(199);
  const values = await time.run(cluster.kv(3).begin().getMany(keys));
  expect(values.map((value) => value?.[2])).toEqual([...keys.keys()]);
});
