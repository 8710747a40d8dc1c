import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ByteWriter } from "#base/byte-writer.ts";
import type { Timestamp } from "#base/hlc.ts";
import { wholeSpan } from "#base/keys.ts";
import type { PackedTables } from "#base/storage-format.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import type { Intent } from "./intent.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { SnapshotWriter, openSnapshot } from "./snapshot.ts";
import { Store } from "./store.ts";
import { appendWrites } from "./write-batch.ts";
import { WriteRun } from "./write-run.ts";

const packedAt = (seed: number): PackedTables =>
  seed % 4 === 0 ? "none" : seed % 4 === 1 ? "newest" : "both";

const at = (wallMs: number): Timestamp => ({ wallMs, logical: 0 });
const bytes = (text: string) => Buffer.from(text);

function newWorld(seed: number) {
  const clock = new SimClock();
  const random = new SimRandom(seed);
  const runtime = simRuntime(seed, { clock, random });
  const disk = new SimDisk(clock.time, random);
  /** The disk is full after so many more writes. */
  const room = { writes: Infinity };
  const open = (tables: MemoryTables) => {
    const backend = new MemoryStore(clock, tables, {
      writeMs: () => random.between(0, 4),
      hasRoom: () => room.writes-- > 0,
    });
    const options = { flushIntervalMs: 10, runWritesMin: 1, packedTables: packedAt(seed) };
    return clock.run(Store.open(runtime, disk.attach(), backend, options));
  };
  return { clock, random, disk, room, open };
}

function fill(
  store: Store,
  random: SimRandom,
  options: { rangeId: number; prefix: string; batches: number },
) {
  const { rangeId, prefix, batches } = options;
  for (let i = 1; i <= batches; i++) {
    const keys = new Set(Array.from({ length: 5 }, () => `${prefix}${random.integer(30)}`));
    const appliedIndex = store.appliedIndex(rangeId) + 1;
    store.apply({
      rangeId,
      appliedIndex,
      batch: {
        timestamp: at(appliedIndex * 10),
        tag: Buffer.alloc(8, appliedIndex),
        writes: [...keys].map((key) => ({
          key: bytes(key),
          value: random.chance(0.2) ? undefined : bytes(`${key}@${appliedIndex}`),
        })),
      },
      intents: [`${prefix}${random.integer(30)}`].map((key) => ({
        key: bytes(key),
        intent: store.intentAt(bytes(key)) === undefined ? intentOn(key, appliedIndex) : undefined,
      })),
      state: [{ name: "lease", value: bytes(`lease ${appliedIndex}`) }],
    });
  }
}

function intentOn(key: string, index: number): Intent {
  return {
    key: bytes(key),
    value: bytes(`intent ${index}`),
    timestamp: at(index * 10 + 5),
    transaction: {
      id: Buffer.alloc(16, index),
      anchorKey: bytes("a"),
      startTimestamp: at(index),
      expiration: at(index + 5_000),
      label: "",
    },
  };
}

/** All that can be read of a prefix, at every timestamp; then its intents. */
function historyOf(store: Store, prefix: string) {
  const span = { start: bytes(prefix), end: bytes(`${prefix}\xff`) };
  const versions = Array.from({ length: 45 }, (_, i) =>
    store
      .scan({ span, timestamp: at(i * 10) })
      .rows.map((row) => [Buffer.from(row.key).toString(), Buffer.from(row.value).toString()]),
  );
  const intents = store
    .intentsIn(span, Infinity)
    .map(({ key, value }) => [Buffer.from(key).toString(), String(value)]);
  return [...versions, intents];
}

const rangeA = { rangeId: 1, span: { start: bytes("a"), end: bytes("b") } };

test("a snapshot carries every version, and replaces what the span held", async () => {
  for (let seed = 0; seed < 20; seed++) {
    const { clock, random, open } = newWorld(seed);
    const sender = await open(new MemoryTables());
    fill(sender, random, { rangeId: 1, prefix: "a", batches: 40 });
    fill(sender, random, { rangeId: 2, prefix: "b", batches: 5 });
    const snapshot = await clock.run(openSnapshot(sender, { ...rangeA, chunkBytes: 200 }));
    expect(snapshot.appliedIndex).toBe(40);
    const before = historyOf(sender, "a");
    fill(sender, random, { rangeId: 1, prefix: "a", batches: 3 });
    await clock.run(sender.flush());

    const receiver = await open(new MemoryTables());
    fill(receiver, random, { rangeId: 1, prefix: "a", batches: 7 });
    fill(receiver, random, { rangeId: 2, prefix: "b", batches: 7 });
    const other = historyOf(receiver, "b");
    const writer = await clock.run(
      SnapshotWriter.open(receiver, { ...rangeA, bytesExpected: snapshot.bytesExpected }),
    );
    let chunks = 0;
    const next = () => clock.run(snapshot.next());
    for (let chunk = await next(); chunk !== undefined; chunk = await next()) {
      await clock.run(writer.write(chunk));
      chunks++;
    }
    snapshot.close();
    expect(chunks).toBeGreaterThan(5);
    await clock.run(writer.install(snapshot.appliedIndex, snapshot.state));

    expect(receiver.appliedIndex(1)).toBe(40);
    expect(receiver.durableAppliedIndex(1)).toBe(40);
    expect(Buffer.from(receiver.rangeState(1, "lease") ?? "").toString()).toBe("lease 40");
    expect(historyOf(receiver, "a")).toEqual(before);
    expect(historyOf(receiver, "b")).toEqual(other);
    expect(receiver.changes.findNewer(rangeA.span, at(5))).toBeDefined();
    expect(receiver.statistics(1).liveKeys).toBe(before[40]?.length);
    fill(receiver, random, { rangeId: 1, prefix: "a", batches: 2 });
    await clock.run(receiver.close());
    expect(receiver.appliedIndex(1)).toBe(42);
  }
});

/** Lays intents on so many keys with the prefix, as a load does. */
function layRun(store: Store, rangeId: number, prefix: string, count: number): void {
  const writes = Array.from({ length: count }, (_, i) => intentOn(`${prefix}${1000 + i}`, rangeId));
  const writer = new ByteWriter();
  appendWrites(writer, writes);
  const { timestamp, transaction } = intentOn(prefix, rangeId);
  const run = { timestamp, transaction, writes: WriteRun.read(writer.finish(), count)! };
  store.apply({ rangeId, appliedIndex: store.appliedIndex(rangeId) + 1, run });
}

test("a snapshot carries the intents of runs, and replaces the runs of its span", async () => {
  const { clock, open } = newWorld(1);
  const sender = await open(new MemoryTables());
  layRun(sender, 1, "am", 500);
  layRun(sender, 2, "bm", 100);
  const receiver = await open(new MemoryTables());
  layRun(receiver, 1, "ax", 300);
  layRun(receiver, 2, "bx", 200);
  const other = historyOf(receiver, "b");

  const snapshot = await clock.run(openSnapshot(sender, { ...rangeA, chunkBytes: 2_000 }));
  const { bytesExpected } = snapshot;
  const writer = await clock.run(SnapshotWriter.open(receiver, { ...rangeA, bytesExpected }));
  const next = () => clock.run(snapshot.next());
  for (let chunk = await next(); chunk !== undefined; chunk = await next()) {
    await clock.run(writer.write(chunk));
  }
  snapshot.close();
  await clock.run(writer.install(snapshot.appliedIndex, snapshot.state));

  expect(historyOf(receiver, "a")).toEqual(historyOf(sender, "a"));
  expect(historyOf(receiver, "b")).toEqual(other);
  expect(receiver.intentCount).toBe(700);
});

// A node that has missed a merge and a split gets ranges with other bounds than those of its data.
test("a snapshot replaces its part of a run that reaches beyond its span", async () => {
  const { clock, open } = newWorld(1);
  const tables = new MemoryTables();
  const store = await open(tables);
  layRun(store, 2, "a", 6);
  await clock.run(store.flush());
  const span = { start: bytes("a1001"), end: bytes("a1005") };
  await clock.run(SnapshotWriter.clear(store, { rangeId: 1, span }, []));
  for (const each of [store, await open(tables.copy())]) {
    expect(each.intentsIn(wholeSpan, 9).map(({ key }) => String(key))).toEqual(["a1000", "a1005"]);
    expect(each.intentCount).toBe(2);
  }
});

test("a crash at any moment of the installation leaves the old state or the new one", async () => {
  const outcomes = new Set<number>();
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 2 ** 31 }), async (seed) => {
      const { clock, random, open } = newWorld(seed);
      const sender = await open(new MemoryTables());
      fill(sender, random, { rangeId: 1, prefix: "a", batches: 40 });
      const snapshot = await clock.run(openSnapshot(sender, { ...rangeA, chunkBytes: 1000 }));
      const tables = new MemoryTables();
      const receiver = await open(tables);
      fill(receiver, random, { rangeId: 1, prefix: "a", batches: 7 });
      await clock.run(receiver.flush());
      const old = historyOf(receiver, "a");
      const install = async () => {
        const writer = await SnapshotWriter.open(receiver, { ...rangeA, bytesExpected: 0 });
        const next = () => snapshot.next();
        for (let chunk = await next(); chunk !== undefined; chunk = await next()) {
          await writer.write(chunk);
        }
        await writer.install(snapshot.appliedIndex, snapshot.state);
      };
      void install();
      await clock.time.runFor(random.between(0, 60));
      tables.crash();
      const again = await open(tables);
      const applied = again.appliedIndex(1);
      outcomes.add(applied);
      expect(historyOf(again, "a")).toEqual(applied === 7 ? old : historyOf(sender, "a"));
      expect(Buffer.from(again.rangeState(1, "lease") ?? "").toString()).toBe(`lease ${applied}`);
      // Seed 95917: after the crash, transactions did not notice what the snapshot had brought.
      expect(again.changes.findNewer(rangeA.span, at(applied * 10 - 5))).toBeDefined();
      expect([...tables.tables.node.entries()].map(([key]) => key)).toEqual(["flushed timestamp"]);
    }),
    { numRuns: 60 },
  );
  expect(outcomes).toEqual(new Set([7, 40]));
}, 30_000);

/** A receiver with old data, which has all chunks of a newer snapshot of range 1. */
async function staged(seed: number) {
  const world = newWorld(seed);
  const { clock, random, open } = world;
  const sender = await open(new MemoryTables());
  fill(sender, random, { rangeId: 1, prefix: "a", batches: 40 });
  const snapshot = await clock.run(openSnapshot(sender, { ...rangeA, chunkBytes: 1000 }));
  const tables = new MemoryTables();
  const receiver = await open(tables);
  const writer = await clock.run(SnapshotWriter.open(receiver, { ...rangeA, bytesExpected: 0 }));
  const next = () => clock.run(snapshot.next());
  for (let chunk = await next(); chunk !== undefined; chunk = await next()) {
    await clock.run(writer.write(chunk));
  }
  fill(receiver, random, { rangeId: 1, prefix: "a", batches: 7 });
  const install = () => writer.install(snapshot.appliedIndex, snapshot.state);
  return { ...world, sender, receiver, tables, writer, install };
}

test("a disk that fills at any write of the installation makes it wait, and nothing else", async () => {
  for (let writes = 0; ; writes++) {
    const { clock, random, room, sender, receiver, install } = await staged(writes);
    room.writes = writes;
    let isInstalled = false;
    const installed = install().then(() => (isInstalled = true));
    await clock.time.runFor(3_000);
    if (isInstalled) {
      expect(writes).toBeGreaterThan(8);
      return;
    }
    fill(receiver, random, { rangeId: 2, prefix: "b", batches: 3 });
    room.writes = Infinity;
    await clock.run(receiver.flush());
    expect(receiver.durableAppliedIndex(2)).toBe(3);
    await clock.run(installed);
    expect(historyOf(receiver, "a")).toEqual(historyOf(sender, "a"));
    expect(receiver.statistics(1)).toEqual(sender.statistics(1));
    expect(receiver.intentCount).toBe(receiver.intentsIn(wholeSpan, Infinity).length);
  }
});

test("a store closes while its installation waits for room, and finishes it when it opens", async () => {
  const { clock, room, open, sender, receiver, tables, install } = await staged(1);
  room.writes = 6;
  const outcome = install().catch((error: unknown) => error);
  await clock.time.runFor(3_000);
  await clock.run(receiver.close());
  expect(await clock.run(outcome)).toMatchObject({ condition: "admin_shutdown" });
  clock.after(5_000, () => (room.writes = Infinity));
  expect(historyOf(await open(tables), "a")).toEqual(historyOf(sender, "a"));
});

test("chunks that a full disk or a crash has left are dropped later", async () => {
  const { clock, room, receiver, tables, writer } = await staged(1);
  room.writes = 0;
  await clock.run(writer.abort());
  expect(tables.tables.staging.size).toBeGreaterThan(0);
  room.writes = Infinity;
  await clock.run(SnapshotWriter.open(receiver, { ...rangeA, rangeId: 2, bytesExpected: 0 }));
  expect(tables.tables.staging.size).toBe(0);

  const crashed = await staged(2);
  crashed.tables.crash();
  await crashed.open(crashed.tables);
  expect(crashed.tables.tables.staging.size).toBe(0);
});

test("a snapshot that does not fit the disk is refused with 53100", async () => {
  const { clock, disk, open } = newWorld(1);
  const store = await open(new MemoryTables());
  disk.setCapacity(2 ** 30);
  const writer = SnapshotWriter.open(store, { ...rangeA, bytesExpected: 2 ** 29 });
  await expect(clock.run(writer)).rejects.toMatchObject({ condition: "disk_full" });
});

test("what is no chunk is refused", async () => {
  const { clock, open } = newWorld(1);
  const store = await open(new MemoryTables());
  const writer = await clock.run(SnapshotWriter.open(store, { ...rangeA, bytesExpected: 0 }));
  await expect(clock.run(writer.write(bytes("\x01\x00\x05a")))).rejects.toThrow("bytes end early");
  await clock.run(writer.abort());
});
