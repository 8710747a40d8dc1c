import { expect, test, vi } from "vitest";
import type { Span } from "#base/ids.ts";
import { indexPrefix, prefixSpan } from "#base/keys.ts";
import { SimCluster } from "#testing/sim-cluster.ts";
import { rowsOf, wholeRows } from "#testing/text-extractor.ts";
import type { KvTransaction, ScanChunk } from "./api.ts";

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

test("the rows before its own write come in columns, and the kept ones stay as they were", async () => {
  const { cluster, time } = await withRemovals();
  await time.runFor(15_000);
  const scanAll = async (transaction: KvTransaction) => {
    const found = { values: [] as number[], blocks: [] as string[] };
    for (let rest: Span | undefined = prefixSpan(prefix); rest !== undefined;) {
      const chunk: ScanChunk = await time.run(transaction.scan(rest, { extractor: wholeRows }));
      found.values.push(...rowsOf(chunk).map(({ value }) => value[0] ?? 0));
      for (const block of [chunk.block ?? [], chunk.following ?? []].flat())
        found.blocks.push(`${block.rowCount} ${block.isKept === true}`);
      ({ rest } = chunk);
    }
    return found;
  };
  await scanAll(cluster.kv(1).begin());
  const before = await scanAll(cluster.kv(1).begin());
  expect(before.blocks.length).toBeGreaterThan(1);
  const writer = cluster.kv(1).begin();
  writer.put(key(6_998), Buffer.of(2));
  const { values, blocks } = await scanAll(writer);
  expect(values).toEqual(before.values.with(6_998, 2));
  expect(blocks.slice(0, -1)).toEqual(before.blocks.slice(0, -1));
  expect((await scanAll(cluster.kv(1).begin())).blocks).toEqual(before.blocks);
});
