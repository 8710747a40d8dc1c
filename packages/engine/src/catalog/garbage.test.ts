import type { Span } from "#base/ids.ts";
import { expect, test } from "vitest";
import { tableSpan } from "#base/keys.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { MemoryKv } from "#testing/memory-kv.ts";
import { collectGarbage } from "./garbage.ts";
import { garbageKey, garbageSpan } from "./record.ts";

const tableId = 5_000;

function rowKey(row: number): Buffer {
  const number = Buffer.alloc(4);
  number.writeUInt32BE(row);
  return Buffer.concat([tableSpan(tableId).start, number]);
}

/** Notes where scans begin, and how many keys each commit writes. */
class WatchedKv extends MemoryKv {
  readonly starts: Uint8Array[] = [];
  readonly removals: number[] = [];

  override begin(...options: Parameters<MemoryKv["begin"]>) {
    const transaction = super.begin(...options);
    const scan = transaction.scan.bind(transaction);
    transaction.scan = (span, scanOptions) => {
      this.starts.push(span.start);
      return scan(span, scanOptions);
    };
    const commit = transaction.commit.bind(transaction);
    transaction.commit = () => {
      if (transaction.writeCount > 0) this.removals.push(transaction.writeCount);
      return commit();
    };
    return transaction;
  }
}

/** Collects a dropped table of such rows, while clients want it to rest as `restMs` says. */
async function collect(rowCount: number, rowBytes: number, restMs: () => number) {
  const kv = new WatchedKv();
  const writer = kv.begin();
  for (let row = 0; row < rowCount; row++) writer.put(rowKey(row), Buffer.alloc(rowBytes));
  writer.put(garbageKey(tableId, 0), Buffer.of(1));
  await writer.commit();
  kv.removals.length = 0;
  const emptied: Span[] = [];
  const rest = {
    forgetTable: () => Promise.resolve(),
    emptied: (span: Span) => emptied.push(span),
  };
  const time = new SimClock();
  const { signal } = new AbortController();
  const removed = await time.run(
    collectGarbage({ kv, signal, rest, pace: { clock: time, restMs } }),
  );
  const starts = [...kv.starts];
  expect(removed).toBe(rowCount);
  expect(emptied).toEqual([tableSpan(tableId)]);
  for (const span of [tableSpan(tableId), garbageSpan]) {
    expect((await kv.begin().scan(span)).rows).toEqual([]);
  }
  return { starts, steps: kv.removals, tookMs: time.monotonicMs() };
}

test("rows of a dropped table go with its record, and no step passes those that went before", async () => {
  const { starts, steps, tookMs } = await collect(9_000, 1, () => 100);
  expect(steps).toEqual([2_048, 2_048, 2_048, 2_048, 808, 1]);
  // It has rested after each step with rows, as long as clients wanted.
  expect(Math.floor(tookMs)).toBe(500);
  // The first step, and the one that sees that nothing is left.
  const { start } = tableSpan(tableId);
  expect(starts.filter((each) => Buffer.compare(each, start) === 0)).toHaveLength(2);
});

test("steps grow while no client is there, and are short again as soon as one is", async () => {
  const wanted = [0, 0, 0, 0, 100, 0];
  const { steps } = await collect(50_000, 1, () => wanted.shift() ?? 0);
  expect(steps).toEqual([2_048, 4_096, 8_192, 16_000, 16_000, 2_048, 1_616, 1]);
});

test("a step reads few bytes, however long the rows are", async () => {
  const { steps } = await collect(40, 128 * 1024, () => 100);
  expect(Math.max(...steps)).toBeLessThanOrEqual(16);
});
