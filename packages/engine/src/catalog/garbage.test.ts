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

/** Notes where scans begin. */
class WatchedKv extends MemoryKv {
  readonly starts: Uint8Array[] = [];

  override begin(...options: Parameters<MemoryKv["begin"]>) {
    const transaction = super.begin(...options);
    const scan = transaction.scan.bind(transaction);
    transaction.scan = (span, scanOptions) => {
      this.starts.push(span.start);
      return scan(span, scanOptions);
    };
    return transaction;
  }
}

test("rows of a dropped table go with its record, and no step passes those that went before", async () => {
  const kv = new WatchedKv();
  const rowCount = 9_000;
  const writer = kv.begin();
  for (let row = 0; row < rowCount; row++) writer.put(rowKey(row), Buffer.of(1));
  writer.put(garbageKey(tableId, 0), Buffer.of(1));
  await writer.commit();
  const emptied: unknown[] = [];
  const rest = {
    forgetTable: () => Promise.resolve(),
    emptied: (span: Span) => emptied.push(span),
  };
  const time = new SimClock();
  const pace = { clock: time, restMs: () => 100 };
  const removed = await time.run(collectGarbage(kv, new AbortController().signal, rest, pace));
  expect(removed).toBe(rowCount);
  // It has rested after each thousand rows, as long as clients wanted.
  expect(time.monotonicMs()).toBe(900);
  expect(emptied).toEqual([tableSpan(tableId)]);
  // The first step, and the one that sees that nothing is left.
  const { start } = tableSpan(tableId);
  expect(kv.starts.filter((each) => Buffer.compare(each, start) === 0)).toHaveLength(2);
  for (const span of [tableSpan(tableId), garbageSpan]) {
    expect((await kv.begin().scan(span)).rows).toEqual([]);
  }
});
