import { expect, test, vi } from "vitest";
import { ByteWriter } from "#base/byte-writer.ts";
import type { Span } from "#base/ids.ts";
import { tablePrefix, tableSpan } from "#base/keys.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { TransactionMeta } from "./intent.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { findMiddleKey } from "./range-count.ts";
import { Store, type Apply } from "./store.ts";
import { appendWrites } from "./write-batch.ts";
import { WriteRun } from "./write-run.ts";

/* What the store does for transactions that lay their intents in runs, counted in rows of its backend. */

const span = tableSpan(7);
const at = (wallMs: number) => ({ wallMs, logical: 0 });

function keyOf(number: number): Buffer {
  return Buffer.concat([tablePrefix(7), Uint8Array.of(number >> 16, number >> 8, number)]);
}

function transactionOf(number: number): TransactionMeta {
  const times = { startTimestamp: at(number), expiration: at(1e9) };
  return { id: Buffer.alloc(16, number), anchorKey: keyOf(0), label: "", ...times };
}

async function open() {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const backend = new MemoryStore(clock, new MemoryTables());
  const disk = new SimDisk(clock.time, runtime.random).attach();
  const store = await clock.run(Store.open(runtime, disk, backend, { packedTables: "both" }));
  let appliedIndex = 0;
  const apply = (changes: Partial<Apply>) =>
    store.apply({ rangeId: 1, appliedIndex: ++appliedIndex, ...changes });
  /** The transaction's number is also its time, and each byte of its values. */
  const lay = (number: number, from: number, to: number, removes = false): void => {
    const value = removes ? undefined : Buffer.alloc(100, number);
    for (let first = from; first < to; first += 1_000) {
      const writer = new ByteWriter();
      appendWrites(
        writer,
        Array.from({ length: 1_000 }, (_, offset) => ({ key: keyOf(first + offset), value })),
      );
      const writes = WriteRun.read(writer.finish(), 1_000) ?? expect.unreachable();
      apply({ run: { writes, timestamp: at(number), transaction: transactionOf(number) } });
    }
  };
  const resolve = (number: number, from: number, to: number): void => {
    const runs = [...store.intentRunsIn({ start: keyOf(from), end: keyOf(to) })];
    const removedRuns = runs.map(({ writes }) => writes);
    const stamp = { timestamp: at(number), tag: Buffer.alloc(8, number) };
    apply({ removedRuns, runBatches: removedRuns.map((writes) => ({ ...stamp, writes })) });
  };
  return { clock, backend, store, apply, lay, resolve };
}

test("intents that soon become versions are never written, and those of an update stay in runs", async () => {
  const { clock, backend, store, lay, resolve } = await open();
  const written = vi.spyOn(backend, "write");
  lay(1, 0, 100_000);
  await clock.run(clock.sleep(1_200));
  resolve(1, 0, 100_000);
  lay(2, 0, 100_000);
  resolve(2, 0, 100_000);
  expect(written).not.toHaveBeenCalled();
  expect(store.overdueBytes).toBe(0);
  for (const number of [1, 2]) {
    const { rows } = store.scan({ span, timestamp: at(number), rowsMax: 5_000 });
    expect(rows.filter(({ value }) => value[0] === number)).toHaveLength(5_000);
  }
  await clock.run(clock.sleep(10_000));
  expect(store.unflushedBytes).toBe(0);
  expect(store.statistics(1).liveKeys).toBe(100_000);
});

test.each([false, true])(
  "a reader that passes over an update does not walk through it to the load behind: reverse %s",
  async (reverse) => {
    const { clock, backend, store, lay, resolve } = await open();
    lay(1, 0, 60_000);
    resolve(1, 1_000, 59_000);
    lay(2, 1_000, 59_000);
    await clock.run(store.flush());
    let rowsRead = 0;
    const scan = backend.scan.bind(backend);
    vi.spyOn(backend, "scan").mockImplementation((table, range, visit) =>
      scan(table, range, (key, row) => ++rowsRead > 0 && visit(key, row)),
    );
    const intents = store.intentsIn(span, Infinity, [transactionOf(2).id], reverse);
    expect(intents).toHaveLength(2_000);
    // The update has some 460 runs.
    expect(rowsRead).toBeLessThan(100);
  },
);

test("the middle of packed rows is found to within a hundredth", async () => {
  const { clock, store, lay, resolve } = await open();
  lay(1, 0, 40_000);
  resolve(1, 0, 40_000);
  await clock.run(store.flush());
  const middle = (await clock.run(findMiddleKey(store, span))) ?? expect.unreachable();
  const number = Buffer.from(middle.key).readUIntBE(middle.key.length - 3, 3);
  expect(Math.abs(number - 20_000)).toBeLessThan(400);
  expect(middle.leftFraction).toBeCloseTo(number / 40_000, 6);
});

test.each([false, true])(
  "the rows of a large DELETE take several requests once, and then one: reverse %s",
  async (reverse) => {
    const { store, lay, resolve } = await open();
    lay(1, 0, 60_000);
    resolve(1, 0, 60_000);
    lay(2, 1_000, 59_000, true);
    resolve(2, 1_000, 59_000);
    const within: Span = reverse
      ? { ...span, end: keyOf(59_000) }
      : { ...span, start: keyOf(1_000) };
    const requestsForFirstRow = (): number => {
      for (let [rest, count] = [within, 1]; ; count++) {
        const found = store.scan({ span: rest, timestamp: at(2), rowsMax: 1, reverse });
        const [row] = found.rows;
        if (row === undefined) rest = found.rest ?? expect.unreachable();
        else return Buffer.compare(row.key, keyOf(reverse ? 999 : 59_000)) === 0 ? count : NaN;
      }
    };
    expect([requestsForFirstRow(), requestsForFirstRow()]).toEqual([4, 1]);
  },
);

test("a reader from before a large UPDATE finds its rows in packs, and those by themselves among them", async () => {
  const { clock, backend, store, apply, lay, resolve } = await open();
  const commit = async (number: number, from: number, to: number): Promise<void> => {
    lay(number, from, to);
    resolve(number, from, to);
    await clock.run(store.flush());
  };
  await commit(1, 0, 3_000);
  const writes = [500, 501, 2_500].map((number) => ({ key: keyOf(number), value: Buffer.of(2) }));
  apply({ batch: { timestamp: at(2), tag: Buffer.alloc(8), writes } });
  await commit(4, 0, 3_000);
  const scans = vi.spyOn(backend, "scan");
  const first = store.scan({ span, timestamp: at(2), uncertaintyLimit: at(3) });
  const rest = first.rest ?? expect.unreachable("one scan makes a few thousand searches at most");
  const last = store.scan({ span: rest, timestamp: at(2), reverse: true });
  const rows = [...first.rows, ...last.rows.toReversed()];
  const changed = rows.flatMap(({ value }, number) => (value[0] === 1 ? [] : [[number, value[0]]]));
  expect(rows).toHaveLength(3_000);
  expect(changed).toEqual([500, 501, 2_500].map((number) => [number, 2]));
  expect(scans.mock.calls.filter(([table]) => table === "history").length).toBeLessThan(300);
});

test.each([false, true])(
  "a scan from before a load passes its unflushed rows in several requests: reverse %s",
  async (reverse) => {
    const { store, lay, resolve } = await open();
    lay(2, 0, 20_000);
    resolve(2, 0, 20_000);
    const { rows, rest = expect.unreachable() } = store.scan({ span, timestamp: at(1), reverse });
    expect(rows).toEqual([]);
    expect(store.scan({ span: rest, timestamp: at(1), reverse })).toMatchObject({
      rows: [],
      rest: undefined,
    });
  },
);

test.each([
  { commits: "small commits", rows: 4, valueBytes: 1_000, flushesAtMebibytes: 12 },
  { commits: "commits of many rows", rows: 40, valueBytes: 100, flushesAtMebibytes: 4 },
  { commits: "commits of one long row", rows: 1, valueBytes: 100_000, flushesAtMebibytes: 4 },
])(
  "$commits are flushed at $flushesAtMebibytes MiB",
  async ({ rows, valueBytes, flushesAtMebibytes }) => {
    const { store, apply } = await open();
    const flush = vi.spyOn(store, "flush");
    const value = Buffer.alloc(valueBytes);
    for (let number = 1; flush.mock.calls.length === 0; number++) {
      const writes = Array.from({ length: rows }, (_, row) => ({
        key: keyOf(number * rows + row),
        value,
      }));
      apply({ batch: { timestamp: at(number), tag: Buffer.alloc(8, number), writes } });
    }
    expect(store.unflushedBytes / 2 ** 20).toBeCloseTo(flushesAtMebibytes, 0);
  },
);
