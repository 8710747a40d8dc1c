import { expect, test } from "vitest";
import { keyOf, keyString } from "#base/bytes.ts";
import type { Span } from "#base/ids.ts";
import { wholeSpan } from "#base/keys.ts";
import type { PackedTables } from "#base/storage-format.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { sampledCount } from "#testing/sampled.ts";
import { collectGarbage } from "./garbage.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { openSnapshot, SnapshotWriter } from "./snapshot.ts";
import { DigestWalk } from "./span-digest.ts";
import { Store } from "./store.ts";
import { decodeRunBatch, encodeWriteBatch, type KeyWrite } from "./write-batch.ts";

const at = (wallMs: number) => ({ wallMs, logical: 0 });
const keyCount = 60;
/** Some have several groups, and one is the beginning of the next. */
const keyAt = (number: number) => keyOf(`k${(number >> 1) + 10}${number % 2 ? " and more" : ""}`);
const spanOf = (from: number, to: number): Span => ({ start: keyAt(from), end: keyAt(to) });

async function open(clock: SimClock, packedTables: PackedTables, tables = new MemoryTables()) {
  const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
  const backend = new MemoryStore(clock, tables);
  const options = { knobs: { diskReserveBytes: 0 }, format: 2, runWritesMin: 1 } as const;
  const runtime = simRuntime(1, { clock });
  const store = await clock.run(Store.open(runtime, disk, backend, { ...options, packedTables }));
  /** In as many runs as there are parts. */
  const write = (wallMs: number, ...parts: readonly (readonly KeyWrite[])[]) => {
    const stamp = { timestamp: at(wallMs), tag: Buffer.alloc(8, wallMs) };
    const runBatches = parts.flatMap(
      (writes) => decodeRunBatch(encodeWriteBatch({ ...stamp, writes }), 1) ?? [],
    );
    store.apply({ rangeId: 1, appliedIndex: store.appliedIndex(1) + 1, runBatches });
    return clock.run(store.flush());
  };
  const digest = async (span: Span, threshold: number) => {
    let found: unknown;
    const summed = store.queue.run((reader) => {
      const walk = new DigestWalk(reader, store.integrity, span, at(threshold));
      while (walk.next(7) !== undefined);
      found = walk.digest;
      return Promise.resolve();
    });
    await clock.run(summed);
    return found;
  };
  return { store, tables, write, digest };
}

function writesOf(from: number, to: number, valueOf: (number: number) => string | undefined) {
  return Array.from({ length: to - from }, (_, place): KeyWrite => {
    const value = valueOf(from + place);
    return { key: keyAt(from + place), value: value === undefined ? value : Buffer.from(value) };
  });
}

function rowsAt(store: Store, wallMs: number, span = wholeSpan): readonly string[] {
  const { rows } = store.scan({ span, timestamp: at(wallMs) });
  return rows.map(({ key, value }) => `${keyString(key)}=${keyString(value).trim()}`);
}

async function send(clock: SimClock, from: Store, to: Store, span: Span): Promise<void> {
  const snapshot = await clock.run(openSnapshot(from, { rangeId: 1, span, chunkBytes: 900 }));
  const writer = await clock.run(SnapshotWriter.open(to, { rangeId: 1, span, bytesExpected: 0 }));
  for (;;) {
    const chunk = await clock.run(snapshot.next());
    if (chunk === undefined) break;
    await clock.run(writer.write(chunk));
  }
  snapshot.close();
  await clock.run(writer.install(to.appliedIndex(1) + 1, []));
}

test("packs in the history change nothing for reads, digests, snapshots and garbage", async () => {
  let levelsSeen = 0;
  for (let seed = 0; seed < sampledCount(40); seed++) {
    const [clock, random] = [new SimClock(), new SimRandom(seed)];
    const plain = await open(clock, "none");
    let packed = await open(clock, "both");
    const middle = random.integer(keyCount);
    const halves = [spanOf(0, middle), spanOf(middle, keyCount)].map((span) => ({ span, from: 0 }));
    const steps = 24;
    for (let now = 1; now <= steps; now++) {
      const bounds = [random.integer(keyCount), random.integer(keyCount)].sort((a, b) => a - b);
      const [low = 0, high = 0] = random.chance(0.8) ? [0, keyCount] : bounds;
      const [length, removes] = [random.pick([0, 150, 400]), random.pick([0, 0, 0.2, 1])];
      const writes = writesOf(low, high + Number(low === high), () =>
        random.chance(removes) ? undefined : `${now}`.padEnd(length),
      );
      const cut = random.integer(writes.length);
      for (const one of [plain, packed])
        await one.write(now, writes.slice(0, cut), writes.slice(cut));
      const half = random.pick(halves);
      if (random.chance(0.2)) {
        half.from = Math.max(half.from, now - random.integer(5));
        let slices = random.pick([2, 5, Infinity]);
        const options = { rowsMax: random.pick([3, 1_000]), isCancelled: () => slices-- < 0 };
        await clock.run(collectGarbage(packed.store, half.span, at(half.from), options));
      } else if (random.chance(0.04)) await send(clock, plain.store, packed.store, half.span);
      else if (random.chance(0.1)) packed = await open(clock, "both", packed.tables);
      for (const { span, from } of halves) {
        const wallMs = from + random.integer(now + 1 - from);
        expect(rowsAt(packed.store, wallMs, span)).toEqual(rowsAt(plain.store, wallMs, span));
        expect(await packed.digest(span, from)).toEqual(await plain.digest(span, from));
      }
      const levels = [...packed.tables.tables.replaced.entries()].map(([name]) => name[0]);
      levelsSeen = Math.max(levelsSeen, new Set(levels).size / 2);
    }
    const copy = await open(clock, "none");
    for (const { span, from } of halves) {
      await send(clock, packed.store, copy.store, span);
      expect(await copy.digest(span, from)).toEqual(await plain.digest(span, from));
    }
    await packed.write(
      steps + 1,
      writesOf(0, keyCount + 1, () => undefined),
    );
    await clock.run(
      collectGarbage(packed.store, wholeSpan, at(steps + 1), { withLoneTombstones: true }),
    );
    const { newest, pack, history, replaced } = packed.tables.tables;
    expect([newest.size, pack.size, history.size, replaced.size]).toEqual([0, 0, 0, 0]);
  }
  expect(levelsSeen).toBeGreaterThan(3);
});

test("a commit in many pieces replaces all packs, and its tombstones go with them", async () => {
  const clock = new SimClock();
  const { store, tables, write } = await open(clock, "both");
  await write(
    1,
    writesOf(0, keyCount, () => "first".padEnd(300)),
  );
  const pieces = [0, 7, 20, 31, 45].map((from, place, all) =>
    writesOf(from, all[place + 1] ?? keyCount, () => undefined),
  );
  await write(2, ...pieces);
  const { newest, pack, history, replaced } = tables.tables;
  expect([newest.size, history.size]).toEqual([0, 0]);
  expect(store.statistics(1)).toMatchObject({ liveKeys: 0, liveBytes: 0 });
  await clock.run(collectGarbage(store, wholeSpan, at(1)));
  expect(rowsAt(store, 1)).toHaveLength(keyCount);
  const { versions } = await clock.run(collectGarbage(store, wholeSpan, at(2)));
  expect([versions, pack.size, replaced.size]).toEqual([2 * keyCount, 0, 0]);
});

test("no pack reaches across intents, so these are packed, too, when they become versions", async () => {
  const clock = new SimClock();
  const { store, tables, write } = await open(clock, "both");
  const [before, middle, behind] = [0, 20, 40].map((from) => writesOf(from, from + 20, () => "v"));
  const stamp = { timestamp: at(1), tag: Buffer.alloc(8, 1) };
  const runOf = (writes: readonly KeyWrite[] = []) =>
    decodeRunBatch(encodeWriteBatch({ ...stamp, writes }), 1) ?? expect.fail("no run");
  const times = { startTimestamp: at(1), expiration: at(9) };
  const transaction = { id: Buffer.alloc(16, 1), anchorKey: keyAt(0), label: "", ...times };
  const { writes } = runOf(middle);
  store.apply({ rangeId: 1, appliedIndex: 1, run: { timestamp: at(1), transaction, writes } });
  store.apply({ rangeId: 1, appliedIndex: 2, runBatches: [runOf(before)] });
  await write(1, behind ?? []);
  store.apply({ rangeId: 1, appliedIndex: 4, removedRuns: [writes], runBatches: [runOf(middle)] });
  await clock.run(store.flush());
  expect([tables.tables.newest.size, rowsAt(store, 1).length]).toEqual([0, keyCount]);
});

test("beyond the last level, and in a cluster of before, rows go to the history one by one", async () => {
  const clock = new SimClock();
  for (const [packedTables, singles] of [
    ["both", 2],
    ["newest", 10],
  ] as const) {
    const { store, tables, write } = await open(clock, packedTables);
    for (let now = 1; now <= 11; now++)
      await write(
        now,
        writesOf(0, 4, () => `${now}`),
      );
    expect(tables.tables.history.size).toBe(4 * singles);
    for (let now = 1; now <= 11; now++) expect(String(store.get(keyAt(3), at(now)))).toBe(`${now}`);
  }
});

test("no changed byte gives a wrong old row or takes one away, and a snapshot mends it", async () => {
  const clock = new SimClock();
  const sound = await open(clock, "both");
  for (const now of [1, 2, 3])
    await sound.write(
      now,
      writesOf(0, 4, () => `${now}`),
    );
  const stored = [...sound.tables.tables.replaced.entries()];
  for (const [name, row] of stored.filter(([key]) => key.charCodeAt(0) % 0x80 === 1)) {
    for (let place = 0; place < row.length; place++) {
      const tables = sound.tables.copy();
      const changed = Buffer.from(row);
      changed[place] = (changed[place] ?? 0) ^ (1 << (place % 8));
      tables.tables.replaced.set(name, changed);
      const { store } = await open(clock, "both", tables);
      await clock.run(collectGarbage(store, wholeSpan, at(2)));
      const isTime = name.charCodeAt(0) >= 0x80;
      if (!isTime) {
        expect(() => rowsAt(store, 2)).toThrow("does not match its checksum");
        for (const span of [spanOf(0, 2), spanOf(2, 4)])
          await send(clock, sound.store, store, span);
      }
      expect(rowsAt(store, 2)).toEqual(rowsAt(sound.store, 2));
      await clock.run(collectGarbage(store, wholeSpan, at(3)));
      if (isTime) expect(tables.tables.replaced.size).toBe(0);
    }
  }
});
