import { expect, test } from "vitest";
import { assert } from "#base/assert.ts";
import { tableIdOf } from "#base/keys.ts";
import { isDoneWithin, key, lock, readCommitted } from "#testing/locking-clients.ts";
import { TwoServedRanges } from "#testing/two-served-ranges.ts";

const tableId = tableIdOf(key("a"));
assert(tableId !== undefined, "the keys lie in a table");

test.each([
  [18, false],
  [19, true],
])(
  "at cluster version %i, a table lock waits for writers, and SKIP LOCKED for it: %s",
  async (version, waits) => {
    const { cluster } = await TwoServedRanges.start(19, version);
    const [holder, writer, worker] = [1, 2, 3].map((id) => cluster.kv(id).begin(readCommitted));
    assert(
      holder !== undefined && writer !== undefined && worker !== undefined,
      "three have begun",
    );
    await cluster.time.run(lock(writer, "a"));
    const locking = holder.lockTable(tableId, { timeoutMs: 0 });
    expect(await isDoneWithin(cluster, locking, 500)).toBe(!waits);
    const taking = lock(worker, "x", { conflict: "skip" });
    expect(await isDoneWithin(cluster, taking, 500)).toBe(!waits);
    writer.rollback();
    await cluster.time.run(locking);
    holder.rollback();
    expect((await cluster.time.run(taking)).values).toEqual(["0"]);
  },
);

test("a grace goes on to its end when the lease moves, or a writer's node dies", async () => {
  const ranges = await TwoServedRanges.start(20);
  const { cluster } = ranges;
  await cluster.time.run(lock(cluster.kv(3).begin(readCommitted), "ax"));
  const locking = cluster.kv(2).begin(readCommitted).lockTable(tableId, { timeoutMs: 0 });
  await cluster.time.runFor(100);
  await ranges.serveFrom(2, 2);
  cluster.crash(3);
  expect(await isDoneWithin(cluster, locking, 1_000)).toBe(false);
  expect(await isDoneWithin(cluster, locking, 1_600)).toBe(true);
  expect(await cluster.time.run(locking)).toBe(true);
});
