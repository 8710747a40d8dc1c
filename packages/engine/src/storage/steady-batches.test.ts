import { expect, test, vi } from "vitest";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes, keyString } from "#base/bytes.ts";
import { indexPrefix, indexSpan, tableSpan } from "#base/keys.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { collectGarbage } from "./garbage.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { findMiddleKey } from "./range-count.ts";
import { openSnapshot, SnapshotWriter } from "./snapshot.ts";
import { Store } from "./store.ts";
import { appendWrites } from "./write-batch.ts";
import { WriteRun } from "./write-run.ts";

/* A table that gets one batch of rows after the other, each with entries all over its second index. */

const rows = 1_200;
const span = tableSpan(7);
const at = (wallMs: number) => ({ wallMs, logical: 0 });

function keyOf(indexId: number, ...numbers: number[]): Buffer {
  return Buffer.concat([
    indexPrefix(7, indexId),
    ...numbers.map((each) => Buffer.of(each >> 8, each)),
  ]);
}

/** Batch n has the time n, and removes every tenth entry of the batch before it. */
function applyBatch(store: Store, number: number, count = rows): void {
  const value = Buffer.of(number);
  const list = Array.from({ length: count }, (_, row) => [
    { key: keyOf(1, number, row), value },
    { key: keyOf(2, row, number), value },
    ...(row % 10 === 0 && number > 1 ? [{ key: keyOf(2, row, number - 1), value: undefined }] : []),
  ]).flat();
  const writer = new ByteWriter();
  appendWrites(
    writer,
    list.toSorted((one, other) => compareBytes(one.key, other.key)),
  );
  const writes = WriteRun.read(writer.finish(), list.length) ?? expect.unreachable();
  const runBatches = [{ timestamp: at(number), tag: Buffer.alloc(8, number), writes }];
  store.apply({ rangeId: 1, appliedIndex: number, runBatches });
}

/** Applies what is missing of so many batches. */
async function open(batches: number, { tables = new MemoryTables(), count = rows } = {}) {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const backend = new MemoryStore(clock, tables, { writeMs: () => 10 });
  const disk = new SimDisk(clock.time, runtime.random).attach();
  const store = await clock.run(Store.open(runtime, disk, backend, { packedTables: "both" }));
  while (store.appliedIndex(1) < batches) applyBatch(store, store.appliedIndex(1) + 1, count);
  return { clock, backend, store, tables };
}

function countEntries(store: Store, wallMs: number): number {
  let count = 0;
  for (let left = indexSpan(7, 2); ;) {
    const { rows: found, rest } = store.scan({ span: left, timestamp: at(wallMs) });
    count += found.length;
    if (rest === undefined) return count;
    left = rest;
  }
}

test.each([100, rows])(
  "of batches of %i, rows are packed and entries written in one pass",
  async (count) => {
    const { clock, backend, store } = await open(8, { count });
    const singles: string[] = [];
    const write = backend.write.bind(backend);
    vi.spyOn(backend, "write").mockImplementation((fill) =>
      write((batch) => {
        fill({
          remove: (table, key) => batch.remove(table, key),
          put: (table, key, value) => {
            if (table === "newest") singles.push(keyString(key));
            batch.put(table, key, value);
          },
        });
      }),
    );
    await clock.run(store.flush());
    expect(singles.length).toBeGreaterThan(7 * count);
    expect(singles.filter((name) => name < keyString(indexPrefix(7, 2)))).toEqual([]);
    const ofLater = singles.filter((name) => !name.endsWith("\x01"));
    expect(ofLater).toEqual(ofLater.toSorted());
  },
);

test("a crash after any write of their flush loses no version, and counts none twice", async () => {
  const expected = [1, 2, 3, 4].map((batches) => batches * rows - ((batches - 1) * rows) / 10);
  let isFlushed = false;
  for (let afterMs = 5; !isFlushed; afterMs += 10) {
    const first = await open(4);
    void first.store.flush();
    await first.clock.time.runFor(afterMs);
    isFlushed = first.store.durableAppliedIndex(1) === 4;
    expect([1, 2, 3, 4].map((wallMs) => countEntries(first.store, wallMs))).toEqual(expected);
    first.tables.crash();
    const { clock, store } = await open(4, first);
    await clock.run(store.flush());
    expect([1, 2, 3, 4].map((wallMs) => countEntries(store, wallMs))).toEqual(expected);
    expect(store.statistics(1).liveKeys).toBe(4 * rows + countEntries(store, 4));
  }
});

test("many layers count as a backlog, however few bytes they have", async () => {
  expect((await open(12)).store.overdueBytes).toBe(0);
  const { store } = await open(40);
  expect(store.overdueBytes).toBeGreaterThan(store.unflushedBytes);
});

test("while one long flush follows the other, other work on the store comes to its end", async () => {
  const { clock, store } = await open(8);
  const snapshot = await clock.run(openSnapshot(store, { rangeId: 1, span, chunkBytes: 20_000 }));
  let flushCount = 0;
  const flush = async () => {
    await clock.sleep(5_000);
    flushCount++;
    void store.queue.run(flush);
  };
  void store.queue.run(flush);

  expect(await clock.run(findMiddleKey(store, span))).toBeDefined();
  const writer = await clock.run(
    SnapshotWriter.open(store, { rangeId: 2, span, bytesExpected: 0 }),
  );
  for (let chunk; (chunk = await clock.run(snapshot.next())) !== undefined;) {
    await clock.run(writer.write(chunk));
  }
  expect(flushCount).toBe(0);
  const { versions } = await clock.run(collectGarbage(store, span, at(8), { rowsMax: 20 }));
  expect(versions).toBe((2 * 7 * rows) / 10);
  expect(flushCount).toBeLessThanOrEqual(2);
});
