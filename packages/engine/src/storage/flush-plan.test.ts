import { expect, test } from "vitest";
import { keyString } from "#base/bytes.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import type { OrderedRange, TableName } from "./ordered-store.ts";
import { Store } from "./store.ts";
import { decodeRunBatch, encodeWriteBatch } from "./write-batch.ts";

const at = (wallMs: number) => ({ wallMs, logical: 0 });
const key = Buffer.from("k");

/** Lends every value in one buffer, which the next read overwrites, as LMDB does. */
class LendingStore extends MemoryStore {
  readonly #lent = Buffer.alloc(1_000);

  override get(table: TableName, name: Uint8Array): Buffer | undefined {
    const value = super.get(table, name);
    return value === undefined ? undefined : this.#lend(value);
  }

  override scan(
    table: TableName,
    range: OrderedRange,
    visit: (name: Buffer, value: Buffer) => boolean,
  ): void {
    super.scan(table, range, (name, value) => visit(name, this.#lend(value)));
  }

  #lend(value: Buffer): Buffer {
    this.#lent.set(value);
    return this.#lent.subarray(0, value.length);
  }
}

test("a version whose timestamp was changed on the disk is not passed over once a newer one is flushed", async () => {
  const clock = new SimClock();
  const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
  const tables = new MemoryTables();
  const options = { knobs: { diskReserveBytes: 0 }, format: 2 } as const;
  const runtime = simRuntime(1, { clock });
  const store = await clock.run(
    Store.open(runtime, disk, new LendingStore(clock, tables), options),
  );
  let appliedIndex = 0;
  const write = async (wallMs: number, value: string) => {
    const writes = [{ key, value: Buffer.from(value) }];
    const batch = { timestamp: at(wallMs), tag: Buffer.alloc(8, wallMs), writes };
    store.apply({ rangeId: 1, appliedIndex: ++appliedIndex, batch });
    await clock.run(store.flush());
  };
  // Read in place of the damaged row, zeros would pass for a row without a checksum.
  await write(1_000, "\0".repeat(16));
  await write(3_000, "second");
  const row = Buffer.from(tables.tables.newest.get(keyString(key)) ?? []);
  // The timestamp is the first thing in the row: now it says that this version is older than the first.
  row.fill(0, 0, 8);
  tables.tables.newest.set(keyString(key), row);
  await write(9_000, "third");
  expect(() => store.get(key, at(5_000))).toThrow("does not match its checksum");
  expect(Buffer.from(store.get(key, at(9_000)) ?? []).toString()).toBe("third");
  await clock.run(store.close());
});

test("new rows in a row are not looked for, but those that come to a stored one find it", async () => {
  const clock = new SimClock();
  const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
  const options = { knobs: { diskReserveBytes: 0 }, format: 2 } as const;
  const store = await clock.run(
    Store.open(
      simRuntime(1, { clock }),
      disk,
      new LendingStore(clock, new MemoryTables()),
      options,
    ),
  );
  const names = Array.from({ length: 200 }, (_, n) => `k${String(n).padStart(3, "0")}`);
  const old = names.filter((_, n) => n === 0 || n === 3 || n === 60 || n === 61 || n === 150);
  for (const [wallMs, written] of [
    [1_000, old],
    [2_000, names],
  ] as const) {
    const writes = written.map((name) => ({
      key: Buffer.from(name),
      value: Buffer.from(`${name} at ${wallMs}`),
    }));
    const batch = { timestamp: at(wallMs), tag: Buffer.alloc(8, wallMs), writes };
    store.apply({ rangeId: 1, appliedIndex: wallMs, batch });
    await clock.run(store.flush());
  }
  const seenAt = (wallMs: number) =>
    names.filter((name) => {
      const value = store.get(Buffer.from(name), at(wallMs));
      return Buffer.from(value ?? "").toString() === `${name} at ${wallMs}`;
    });
  expect(seenAt(1_000)).toEqual(old);
  expect(seenAt(2_000)).toEqual(names);
  expect(store.statistics(1).liveKeys).toBe(names.length);
  await clock.run(store.close());
});

async function openOn(clock: SimClock, backend: MemoryStore, flushRowsMax = 3_000) {
  const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
  const options = { knobs: { diskReserveBytes: 0 }, flushRowsMax };
  return clock.run(Store.open(simRuntime(1, { clock }), disk, backend, options));
}

test("after a crash within a flush, a range that is split off writes a key that was replayed", async () => {
  const clock = new SimClock();
  const tables = new MemoryTables();
  const write = (store: Store, rangeId: number, wallMs: number) => {
    const writes = [{ key, value: Buffer.from(`at ${wallMs}`) }];
    const batch = { timestamp: at(wallMs), tag: Buffer.alloc(8), writes };
    store.apply({ rangeId, appliedIndex: 11, batch });
  };
  const crashed = await openOn(clock, new MemoryStore(clock, tables), 1);
  write(crashed, 1, 10);
  void crashed.flush();
  await clock.time.runUntil(() => tables.tables.newest.size > 0, 100);
  tables.crash();

  const store = await openOn(clock, new MemoryStore(clock, tables));
  expect(store.appliedIndex(1)).toBe(0);
  write(store, 1, 10);
  write(store, 2, 20);
  await clock.run(store.flush());
  expect([10, 20].map((wallMs) => String(store.get(key, at(wallMs))))).toEqual(["at 10", "at 20"]);
});

test.each(["one by one", "in a run"])(
  "long rows that are deleted %s move to the history in parts",
  async (how) => {
    const clock = new SimClock();
    let bytesMax = 0;
    const hasRoom = (bytes: number) => (bytesMax = Math.max(bytesMax, bytes)) > 0;
    const store = await openOn(clock, new MemoryStore(clock, new MemoryTables(), { hasRoom }));
    const keys = Array.from({ length: 12 }, (_, n) => Buffer.of(1, n));
    const batchOf = (wallMs: number, value: Buffer | undefined) => {
      const writes = keys.map((each) => ({ key: each, value }));
      return { timestamp: at(wallMs), tag: Buffer.alloc(8), writes };
    };
    store.apply({ rangeId: 1, appliedIndex: 1, batch: batchOf(1, Buffer.alloc(1e6)) });
    await clock.run(store.flush());
    bytesMax = 0;
    const batch = batchOf(2, undefined);
    const runBatches = [decodeRunBatch(encodeWriteBatch(batch), 1)!];
    store.apply({
      rangeId: 1,
      appliedIndex: 2,
      ...(how === "in a run" ? { runBatches } : { batch }),
    });
    await clock.run(store.flush());
    expect(bytesMax).toBeLessThan(6e6);
    for (const each of keys) {
      expect([1, 2].map((wallMs) => store.get(each, at(wallMs))?.length)).toEqual([1e6, undefined]);
    }
  },
);
