import { expect, test, vi } from "vitest";
import { indexPrefix, prefixSpan } from "#base/keys.ts";
import { SimCluster } from "#testing/sim-cluster.ts";

const prefix = indexPrefix(16_384, 1);
const key = (number: number) => Buffer.concat([prefix, Buffer.of(number >> 8, number & 0xff)]);

/** A transaction that has removed 3,000 rows at each end of 7,000. */
async function withRemovals(signal = new AbortController().signal) {
  const cluster = new SimCluster(1);
  await cluster.bootstrap(3);
  const { time } = cluster;
  const writer = cluster.kv(1).begin();
  for (let number = 0; number < 7_000; number++) writer.put(key(number), Buffer.of(1));
  await time.run(writer.commit());
  const transaction = cluster.kv(1).begin({ signal });
  for (let number = 0; number < 7_000; number++) {
    if (number < 3_000 || number >= 4_000) transaction.remove(key(number));
  }
  return { cluster, time, transaction };
}

test("a cancel ends a scan among its own removals", async () => {
  const controller = new AbortController();
  const { time, transaction } = await withRemovals(controller.signal);
  const scanning = transaction.scan(prefixSpan(prefix), { rowsMax: 1 });
  controller.abort(new Error("canceled"));
  await expect(time.run(scanning)).rejects.toThrow("canceled");
});

test.each([
  { reverse: false, rows: [3_000, 3_001, 3_002] },
  { reverse: true, rows: [3_999, 3_998, 3_997] },
])(
  "a scan passes thousands of its own removals in few requests, and lets others run: reverse $reverse",
  async ({ reverse, rows }) => {
    const { cluster, time, transaction } = await withRemovals();
    const yields = vi.spyOn(cluster.node(1).running.runtime.clock, "yield");
    let rest = prefixSpan(prefix);
    for (const number of rows) {
      const chunk = await time.run(transaction.scan(rest, { rowsMax: 1, reverse }));
      expect(chunk.rows.map((row) => Buffer.from(row.key))).toEqual([key(number)]);
      rest = chunk.rest ?? expect.unreachable();
    }
    // There is one before each request from the third on.
    expect(yields.mock.calls.length).toBeGreaterThanOrEqual(8);
    expect(yields.mock.calls.length).toBeLessThan(30);
  },
);
