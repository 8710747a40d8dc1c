import { deepStrictEqual, strictEqual } from "node:assert";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import * as fc from "fast-check";
import { afterAll, expect, test } from "vitest";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes, equalBytes, keyAfter } from "#base/bytes.ts";
import { compareTimestamps, maxTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { keyBytesMax, keyMin } from "#base/keys.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import type { PackedTables } from "#base/storage-format.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { textExtractor, textsOf } from "#testing/text-extractor.ts";
import { sampledCount } from "#testing/sampled.ts";
import type { BlockRequest, BlockResult } from "./block-scan.ts";
import { DataFolderError } from "./data-folder-error.ts";
import type { Intent } from "./intent.ts";
import type { IntentRun } from "./intent-runs.ts";
import { LmdbStore } from "./lmdb-store.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { Store, type Apply } from "./store.ts";
import { appendWrites, type KeyWrite } from "./write-batch.ts";
import { WriteRun } from "./write-run.ts";

const packedAt = (seed: number): PackedTables =>
  seed % 4 === 0 ? "none" : seed % 4 === 1 ? "newest" : "both";

const folders: string[] = [];
afterAll(() => {
  for (const folder of folders) fs.rmSync(folder, { recursive: true });
});

function temporaryFolder(): string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "holo-store-"));
  folders.push(folder);
  return folder;
}

interface Fact {
  readonly timestamp: Timestamp;
  readonly value: string | undefined;
  /** Of the entry that wrote it. */
  readonly index: number;
}

/** The keyspace as a list of versions per key: slow, and plainly right. */
class NaiveStore {
  readonly versions = new Map<string, Fact[]>();
  readonly intents = new Map<string, string>();

  intentsIn(start: string, end: string | undefined): [string, string][] {
    return [...this.intents]
      .filter(([key]) => key >= start && (end === undefined || key < end))
      .sort(([a], [b]) => (a < b ? -1 : 1));
  }

  takeIntents({ intents = [], run, removedRuns = [] }: Apply): void {
    for (const removed of removedRuns) {
      for (let index = 0; index < removed.count; index++)
        this.intents.delete(removed.nameAt(index));
    }
    for (let index = 0; run !== undefined && index < run.writes.count; index++) {
      this.intents.set(run.writes.nameAt(index), text(run.writes.valueAt(index)) ?? "");
    }
    for (const { key, intent } of intents) {
      const name = text(key) ?? "";
      if (intent === undefined) this.intents.delete(name);
      else this.intents.set(name, text(intent.value) ?? "");
    }
  }

  write(key: string, fact: Fact): void {
    this.versions.set(key, [...(this.versions.get(key) ?? []), fact]);
  }

  at(key: string, timestamp: Timestamp): Fact | undefined {
    return this.versions.get(key)?.findLast((v) => compareTimestamps(v.timestamp, timestamp) <= 0);
  }

  scan(start: string, end: string | undefined, timestamp: Timestamp): [string, string][] {
    return [...this.versions.keys()]
      .filter((key) => key >= start && (end === undefined || key < end))
      .sort((a, b) => (a < b ? -1 : 1))
      .flatMap((key) => {
        const value = this.at(key, timestamp)?.value;
        return value === undefined ? [] : [[key, value] as [string, string]];
      });
  }

  newer(start: string, end: string | undefined, timestamp: Timestamp): boolean {
    return [...this.versions].some(
      ([key, facts]) =>
        key >= start &&
        (end === undefined || key < end) &&
        facts.some((fact) => compareTimestamps(fact.timestamp, timestamp) > 0),
    );
  }

  liveKeys(): number {
    return [...this.versions.values()].filter((facts) => facts.at(-1)?.value !== undefined).length;
  }
}

const bytes = (text: string) => Buffer.from(text, "latin1");
const text = (value: Uint8Array | undefined) =>
  value === undefined ? undefined : Buffer.from(value).toString("latin1");

interface World {
  readonly clock: SimClock;
  readonly random: SimRandom;
  readonly naive: NaiveStore;
  store: Store;
  ts: number;
  index: number;
  /** Some intents are only in the table. */
  readonly leavesIntents?: boolean;
}

const at = (wallMs: number): Timestamp => ({ wallMs, logical: wallMs % 3 });

function randomKey(random: SimRandom): string {
  const length = 1 + random.integer(12);
  const alphabet = "\0\x01a\xff";
  return Array.from({ length }, () => alphabet[random.integer(4)])
    .join("")
    .slice(0, random.chance(0.5) ? 2 : 12);
}

function applyRandom(world: World): Apply {
  const { random } = world;
  const keys = new Set(Array.from({ length: 1 + random.integer(6) }, () => randomKey(random)));
  world.ts += 1 + random.integer(5);
  const timestamp = at(world.ts);
  const appliedIndex = ++world.index;
  const writes = [...keys].map((key): [string, Fact] => {
    const value = random.chance(0.25) ? undefined : `${key}@${world.ts}`.slice(random.integer(3));
    return [key, { timestamp, value, index: appliedIndex }];
  });
  const intents = [...new Set([...keys, randomKey(random), someIntentKey(world)])]
    .filter(() => random.chance(0.4))
    .map((key) => ({ key: bytes(key), intent: randomIntent(world, key) }));
  const run = world.leavesIntents === true && random.chance(0.5) ? runOf(world) : undefined;
  const removed = world.leavesIntents === true && random.chance(0.2) ? removalOf(world) : undefined;
  const batch = {
    timestamp,
    tag: tagOf(appliedIndex),
    writes: writes.map(([key, { value }]) => ({
      key: bytes(key),
      value: value === undefined ? undefined : bytes(value),
    })),
  };
  const apply: Apply = {
    rangeId: 1,
    appliedIndex,
    ...(run === undefined ? (removed ?? { intents }) : { run }),
    ...(random.chance(0.5)
      ? { batch }
      : { runBatches: [{ ...batch, writes: asRun(batch.writes) }] }),
    ...(random.chance(0.1) ? { splitKey: bytes(randomKey(random)) } : {}),
    state: [{ name: "index", value: bytes(String(appliedIndex)) }],
  };
  world.store.apply(apply);
  for (const [key, fact] of writes) world.naive.write(key, fact);
  world.naive.takeIntents(apply);
  return apply;
}

function someIntentKey({ naive, random }: World): string {
  return naive.intents.size === 0 ? "a" : random.pick([...naive.intents.keys()]);
}

/** New intents of one transaction; undefined if the keys drawn have some already. */
function runOf(world: World): IntentRun | undefined {
  const { naive, random } = world;
  // Keys with a common beginning seldom have other intents between them.
  const prefix = random.chance(0.7) ? randomKey(random).slice(0, 3) : "";
  const names = new Set(
    Array.from({ length: 1 + random.integer(8) }, () => prefix + randomKey(random).slice(0, 2)),
  );
  const keys = [...names].filter((name) => !naive.intents.has(name)).map(bytes);
  const [first, ...others] = keys.sort(compareBytes);
  const shared = first === undefined ? undefined : randomIntent(world, text(first) ?? "");
  if (first === undefined || shared === undefined) return undefined;
  const writes = asRun([first, ...others].map((key) => ({ key, value: key })));
  return { timestamp: shared.timestamp, transaction: shared.transaction, writes };
}

function asRun(writes: readonly KeyWrite[]): WriteRun {
  const writer = new ByteWriter();
  appendWrites(
    writer,
    writes.toSorted((a, b) => compareBytes(a.key, b.key)),
  );
  return WriteRun.read(writer.finish(), writes.length)!;
}

/** What runs have between two keys. */
function removalOf({ random, store }: World): Pick<Apply, "removedRuns"> {
  const [start = "", end] = [randomKey(random), randomKey(random)].sort((a, b) => (a < b ? -1 : 1));
  const span = { start: bytes(start), end: end === undefined ? undefined : bytes(end) };
  return { removedRuns: [...store.intentRunsIn(span)].map(({ writes }) => writes) };
}

const tagOf = (index: number) => bytes(String(index).padStart(8));

/** A new one for a key without; else its end. */
function randomIntent({ naive, index, ts }: World, key: string): Intent | undefined {
  if (naive.intents.has(key)) return undefined;
  return {
    key: bytes(key),
    value: bytes(`intent ${index}`),
    timestamp: at(ts),
    transaction: {
      id: Buffer.alloc(16, index),
      anchorKey: bytes(key),
      startTimestamp: at(ts - 1),
      expiration: at(ts + 5),
      label: "a test",
    },
  };
}

function intentsOf(store: Store, start = "", end?: string): [string, string][] {
  const span = { start: bytes(start), end: end === undefined ? undefined : bytes(end) };
  return store
    .intentsIn(span, Infinity)
    .map(({ key, value }) => [text(key) ?? "", text(value) ?? ""]);
}

/** Runs some hundred thousand times, where `expect` would take longer than the store. */
function checkReads(world: World): void {
  const { random, store, naive } = world;
  const timestamp = at(random.integer(world.ts + 3));
  const limit = at(timestamp.wallMs + random.integer(10));
  const key = random.chance(0.7) ? randomKey(random) : ([...naive.versions.keys()].at(-1) ?? "a");

  strictEqual(text(store.get(bytes(key), timestamp)), naive.at(key, timestamp)?.value);
  const newest = naive.versions.get(key)?.at(-1);
  const found = store.newest(bytes(key));
  deepStrictEqual(found?.timestamp, newest?.timestamp);
  strictEqual(text(found?.value), newest?.value);
  const isNewer = newest !== undefined && compareTimestamps(newest.timestamp, timestamp) > 0;
  strictEqual(store.changes.hasNewer(bytes(key), timestamp), isNewer);
  const point = { start: bytes(key), end: keyAfter(bytes(key)) };
  strictEqual(store.changes.findNewer(point, timestamp) !== undefined, isNewer);

  const facts = naive.versions.get(key) ?? [];
  const index = facts[random.integer(facts.length + 1)]?.index ?? world.index + 1;
  const own = facts.find(
    (fact) => fact.index === index && compareTimestamps(fact.timestamp, timestamp) > 0,
  );
  deepStrictEqual(store.writtenBy(tagOf(index), bytes(key), timestamp), own?.timestamp);

  const atLimit = naive.at(key, limit);
  const isUncertain = atLimit !== undefined && compareTimestamps(atLimit.timestamp, timestamp) > 0;
  const read = store.read(bytes(key), timestamp, limit);
  strictEqual(text(read.value), naive.at(key, timestamp)?.value);
  deepStrictEqual(read.uncertain, isUncertain ? atLimit.timestamp : undefined);

  const bounds = [randomKey(random), randomKey(random)].sort((a, b) => (a < b ? -1 : 1));
  const start = random.chance(0.2) ? "" : (bounds[0] ?? "");
  const end = random.chance(0.2) ? undefined : bounds[1];
  const span = { start: bytes(start), end: end === undefined ? undefined : bytes(end) };
  strictEqual(
    store.changes.findNewer(span, timestamp) !== undefined,
    naive.newer(start, end, timestamp),
  );

  const lately = store.changes.findNewerLately(span, timestamp);
  if (lately !== undefined) {
    strictEqual(lately.change !== undefined, naive.newer(start, end, timestamp));
  }

  deepStrictEqual(intentsOf(store, start, end), naive.intentsIn(start, end));
  const lastIntents = store.intentsIn(span, 2, undefined, true).map((intent) => text(intent.key));
  const namesHeld = naive.intentsIn(start, end).map(([name]) => name);
  deepStrictEqual(lastIntents, namesHeld.toReversed().slice(0, 2));
  const firstIntents = store.intentsIn(span, 2).map((intent) => text(intent.key));
  deepStrictEqual(firstIntents, namesHeld.slice(0, 2));
  for (const each of [key, someIntentKey(world)]) {
    strictEqual(text(store.intentAt(bytes(each))?.value), naive.intents.get(each));
  }
  strictEqual(store.intentCount, naive.intents.size);
  if (world.leavesIntents !== true) strictEqual(store.intentBytes > 0, naive.intents.size > 0);
  const [passedOver] = store.intentsIn(span, 1);
  if (passedOver !== undefined) {
    const { id } = passedOver.transaction;
    const others = store
      .intentsIn(span, Infinity)
      .filter(({ transaction }) => !equalBytes(transaction.id, id));
    deepStrictEqual(store.intentsIn(span, Infinity, [id]), others);
    deepStrictEqual(store.intentsIn(span, Infinity, [id], true), others.toReversed());
    strictEqual(store.mayHaveIntents(span), true);
  }

  const asked = [...new Set([key, ...bounds])].filter((one) => one !== "");
  asked.sort((a, b) => (a < b ? -1 : 1));
  const writer = new ByteWriter();
  appendWrites(
    writer,
    asked.map((one) => ({ key: bytes(one), value: undefined })),
  );
  const run = WriteRun.read(writer.view(), asked.length);
  for (const [place, mark] of run === undefined ? [] : store.mayHaveVersions(run).entries()) {
    if (mark === 0) strictEqual(naive.versions.has(asked[place] ?? ""), false);
  }

  const reverse = random.chance(0.5);
  const expected = naive.scan(start, end, timestamp);
  const rows: [string | undefined, string | undefined][] = [];
  let rest: typeof span | undefined = span;
  while (rest !== undefined) {
    const rowsMax = random.chance(0.5) ? 1 + random.integer(4) : undefined;
    const part = store.scan({ span: rest, timestamp, rowsMax, reverse });
    for (const row of part.rows) rows.push([text(row.key), text(row.value)]);
    if (rowsMax !== undefined) expect(part.rows.length).toBeLessThanOrEqual(rowsMax);
    rest = part.rest as typeof span | undefined;
  }
  deepStrictEqual(rows, reverse ? expected.reverse() : expected);

  if (random.chance(0.3)) checkBlocks(world, span, timestamp, limit);
  if (random.chance(0.3)) {
    checkBlocks(world, { start: bytes(""), end: undefined }, timestamp, limit);
  }

  const doubtful = store.scan({ span, timestamp, uncertaintyLimit: limit });
  const hasDoubt = [...naive.versions].some(
    ([k, facts]) =>
      k >= start &&
      (end === undefined || k < end) &&
      facts.some(
        (f) =>
          compareTimestamps(f.timestamp, timestamp) > 0 &&
          compareTimestamps(f.timestamp, limit) <= 0,
      ),
  );
  strictEqual(doubtful.uncertain !== undefined, hasDoubt);
}

/** The blocks of a span, with what is kept of them, hold what `scan` finds. */
function checkBlocks({ random, store }: World, span: Span, timestamp: Timestamp, limit: Timestamp) {
  const choices = [["keys"], ["values"], ["values", "keys"], []] as const;
  const names = choices[random.integer(4)] ?? [];
  const uncertaintyLimit = random.chance(0.3) ? limit : undefined;
  const scanned = store.scan({ span, timestamp, uncertaintyLimit });
  const found: string[][] = names.map(() => []);
  let rowCount = 0;
  for (let rest: Span | undefined = span; rest !== undefined;) {
    const extractor = textExtractor(names);
    const isCut = random.chance(0.2);
    const wanted: BlockRequest = { span: rest, timestamp, uncertaintyLimit, extractor, isCut };
    const part: BlockResult = store.blocks.find(wanted) ?? store.blocks.scan(wanted);
    strictEqual(part.uncertain === undefined || scanned.uncertain !== undefined, true);
    if (part.uncertain !== undefined) return;
    rowCount += part.block.rowCount;
    for (const [at, column] of part.block.columns.entries()) {
      found[at]?.push(...textsOf(column));
    }
    ({ rest } = part);
  }
  strictEqual(scanned.uncertain, undefined);
  strictEqual(rowCount, scanned.rows.length);
  for (const [at, name] of names.entries()) {
    const texts = scanned.rows.map(({ key, value }) => text(name === "keys" ? key : value));
    deepStrictEqual(found[at], texts);
  }
}

test.each([undefined, 0, 1_500])(
  "reads agree with a naive store, across flushes, with %s bytes for intents",
  async (intentBytesMax) => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 2 ** 31 }), async (seed) => {
        const clock = new SimClock();
        const random = new SimRandom(seed);
        const runtime = simRuntime(seed, { clock, random });
        const disk = new SimDisk(clock.time, random).attach();
        const backend = new MemoryStore(clock, new MemoryTables());
        const options = {
          flushIntervalMs: 20,
          blockRowsMax: 1 + random.integer(6),
          runWritesMin: 1 + random.integer(3),
          packedTables: packedAt(seed),
          ...(intentBytesMax === undefined ? {} : { intentBytesMax }),
        };
        const store = await clock.run(Store.open(runtime, disk, backend, options));
        const leavesIntents = intentBytesMax !== undefined;
        const world: World = {
          clock,
          random,
          naive: new NaiveStore(),
          store,
          ts: 10,
          index: 0,
          leavesIntents,
        };
        for (let step = 0; step < 120; step++) {
          if (random.chance(0.5)) applyRandom(world);
          else if (random.chance(0.1)) await clock.run(store.flush());
          else if (random.chance(0.2)) await clock.time.runFor(random.between(0, 30));
          checkReads(world);
        }
        await clock.run(store.flush());
        expect(store.statistics(1).liveKeys).toBe(world.naive.liveKeys());
        const all = { start: bytes(""), end: undefined };
        for (let wallMs = world.ts - 4; wallMs <= world.ts; wallMs++) {
          const found = await clock.run(store.changes.findNewerSlowly(all, at(wallMs)));
          expect(found !== undefined).toBe(world.naive.newer("", undefined, at(wallMs)));
        }
      }),
      { numRuns: sampledCount(15) },
    );
  },
  60_000,
);

test("after a crash, replaying the log from the durable applied index gives back everything", async () => {
  let flushes = 0;
  let partial = 0;
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 2 ** 31 }), async (seed) => {
      const clock = new SimClock();
      const random = new SimRandom(seed);
      const runtime = simRuntime(seed, { clock, random });
      const tables = new MemoryTables();
      const disk = new SimDisk(clock.time, random);
      const log: Apply[] = [];
      const world = { clock, random, naive: new NaiveStore(), ts: 10, index: 0 };
      // This log names the runs that go, so each life has to divide intents into the same ones.
      const runWritesMin = 1 + random.integer(3);
      for (let life = 0; life < 4; life++) {
        const backend = new MemoryStore(clock, tables, {
          writeMs: () => random.between(0, 10),
          // A flush that finds none half way begins again.
          hasRoom: () => life === 3 || random.chance(0.9),
        });
        const options = {
          flushIntervalMs: 5,
          flushRowsMax: 1 + random.integer(10),
          intentBytesMax: 1_000,
          runWritesMin,
          packedTables: life < seed % 3 ? ("none" as const) : packedAt(2 + life),
        };
        const store = await clock.run(Store.open(runtime, disk.attach(), backend, options));
        const applied = store.appliedIndex(1);
        expect(store.durableAppliedIndex(1)).toBe(applied);
        expect(text(store.rangeState(1, "index"))).toBe(
          applied === 0 ? undefined : String(applied),
        );
        const durable = new NaiveStore();
        for (const apply of log.slice(0, applied)) durable.takeIntents(apply);
        expect(intentsOf(store)).toEqual(durable.intentsIn("", undefined));
        for (const apply of log.slice(applied)) {
          const stored = apply.batch?.writes.some(({ key }) =>
            store.changes.hasNewer(key, { wallMs: apply.batch!.timestamp.wallMs - 1, logical: 0 }),
          );
          if (stored === true) partial++;
          store.apply(apply);
          // Flushes while it replays, and crashes in that, too.
          if (random.chance(0.2)) await clock.time.runFor(random.between(0, 12));
        }
        store.onFlushed(() => flushes++);
        const living: World = { ...world, store, leavesIntents: true };
        for (let i = 0; i < 10; i++) checkReads(living);
        const steps = random.integer(30);
        for (let step = 0; step < steps; step++) {
          log.push(applyRandom(living));
          if (random.chance(0.3)) await clock.time.runFor(random.between(0, 12));
        }
        checkReads(living);
        world.ts = living.ts;
        world.index = living.index;
        if (life === 3) {
          await clock.run(store.close());
          expect(store.statistics(1).liveKeys).toBe(world.naive.liveKeys());
        }
        tables.crash();
      }
    }),
    { numRuns: sampledCount(40) },
  );
  expect(flushes).toBeGreaterThan(40);
  expect(partial).toBeGreaterThan(10);
}, 60_000);

test("LMDB: reads agree with a naive store, and a restart finds what was flushed", async () => {
  const folder = temporaryFolder();
  const clock = new SimClock();
  const random = new SimRandom(7);
  const runtime = simRuntime(7, { clock, random });
  const disk = new FileDisk(folder);
  let store = await Store.open(runtime, disk, await LmdbStore.open(disk, runtime));
  const world: World = { clock, random, naive: new NaiveStore(), store, ts: 10, index: 0 };
  for (let step = 0; step < 300; step++) {
    applyRandom(world);
    checkReads(world);
    if (step % 40 === 0) await store.flush();
    if (step % 100 === 99) {
      await store.close();
      store = await Store.open(runtime, disk, await LmdbStore.open(disk, runtime));
      world.store = store;
      expect(store.appliedIndex(1)).toBe(world.index);
      expect(intentsOf(store)).toEqual(world.naive.intentsIn("", undefined));
    }
  }
  await store.flush();
  expect(store.statistics(1).liveKeys).toBe(world.naive.liveKeys());
  const all = store.scan({ span: { start: bytes(""), end: undefined }, timestamp: maxTimestamp });
  expect(all.rows.length).toBe(world.naive.liveKeys());
  await store.close();
});

test("LMDB: the longest keys are kept, and longer ones may be asked for", async () => {
  const folder = temporaryFolder();
  const disk = new FileDisk(folder);
  const runtime = simRuntime(7, { clock: new SimClock() });
  const store = await Store.open(runtime, disk, await LmdbStore.open(disk, runtime));
  const key = (length: number, last: number) =>
    Buffer.concat([Buffer.alloc(length - 1), Buffer.of(last)]);
  const [one, two] = [key(keyBytesMax, 1), key(keyBytesMax, 2)];
  for (let index = 1; index <= 3; index++) {
    const writes = [one, two].map((k) => ({ key: k, value: Buffer.of(index) }));
    const batch = { timestamp: at(index), tag: Buffer.alloc(8), writes };
    store.apply({ rangeId: 1, appliedIndex: index, batch });
    await store.flush();
  }
  expect(store.get(two, at(2))).toEqual(Buffer.of(2));
  const beyond = Buffer.concat([one, Buffer.alloc(3_000, 0xff)]);
  expect(store.get(beyond, at(9))).toBeUndefined();
  expect(store.newest(beyond)).toBeUndefined();
  expect(store.changes.hasNewer(beyond, at(1))).toBe(false);
  for (const reverse of [false, true]) {
    const above = store.scan({
      span: { start: beyond, end: undefined },
      timestamp: at(2),
      reverse,
    });
    expect(above.rows.map((row) => row.key)).toEqual([two]);
    const below = store.scan({ span: { start: keyMin, end: beyond }, timestamp: at(2), reverse });
    expect(below.rows.map((row) => row.key)).toEqual([one]);
  }
  expect(store.changes.findNewer({ start: beyond, end: undefined }, at(2))?.key).toEqual(two);
  await store.close();
});

test("LMDB: a file that is foreign, cut short or scrambled is refused in one line", async () => {
  const folder = temporaryFolder();
  const disk = new FileDisk(folder);
  const file = path.join(folder, "store.mdb");
  const runtime = simRuntime(7);
  const backend = await LmdbStore.open(disk, runtime);
  const rows = Array.from({ length: 5_000 }, (_, n) => Buffer.from(`row ${n} ${"x".repeat(100)}`));
  await backend.write((batch) => {
    for (const row of rows) batch.put("newest", row, row);
  });
  await backend.close();
  const whole = fs.readFileSync(file);
  const damages: [string, Buffer, RegExp][] = [
    ["text", Buffer.from("not a store"), /is not a store of HoloFusion/],
    ["zeros", Buffer.alloc(8192), /is not a store of HoloFusion/],
    ["a cut", whole.subarray(0, whole.length >> 1), /its end is missing/],
    ["one page", whole.subarray(0, 4096), /second header is unreadable/],
  ];
  for (const [, content, message] of damages) {
    fs.writeFileSync(file, content);
    await expect(LmdbStore.open(disk, runtime)).rejects.toThrow(message);
    await expect(LmdbStore.open(disk, runtime)).rejects.toThrow(DataFolderError);
  }
  fs.writeFileSync(file, whole);
  const again = await LmdbStore.open(disk, runtime);
  expect(again.get("newest", rows[77] ?? rows[0]!)).toEqual(rows[77]);
  await again.close();
});

test("LMDB: a read while it closes is refused, and ends no process", async () => {
  const disk = new FileDisk(temporaryFolder());
  const backend = await LmdbStore.open(disk, simRuntime(7));
  const key = Buffer.from("key");
  void backend.write((batch) => {
    batch.put("newest", key, Buffer.from("value"));
  });
  const closed = backend.close();
  expect(() => backend.get("newest", key)).toThrow("closed store");
  expect(() => backend.openView()).toThrow("closed store");
  await closed;
  // What lmdb throws in a timer would fail this run.
  await new Promise((resolve) => setTimeout(resolve, 20));
});

test("a large batch is applied in slices and appears at once", async () => {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
  const store = await clock.run(
    Store.open(runtime, disk, new MemoryStore(clock, new MemoryTables())),
  );
  const key = (n: number) => Buffer.from(`k${n.toString().padStart(6, "0")}`);
  const writes = Array.from({ length: 5_000 }, (_, n) => ({ key: key(n), value: key(n) }));
  const applied = store.applySliced({
    rangeId: 1,
    appliedIndex: 1,
    batch: { timestamp: at(5), tag: Buffer.alloc(8), writes },
  });
  await Promise.resolve();
  expect(store.get(key(0), at(9))).toBeUndefined();
  expect(store.appliedIndex(1)).toBe(0);
  await clock.run(applied);
  expect(store.get(key(4_999), at(9))).toEqual(key(4_999));
  expect(store.appliedIndex(1)).toBe(1);
  await clock.run(store.close());
});

test("a full disk refuses writes with 53100 until there is room again", async () => {
  const clock = new SimClock();
  const runtime = simRuntime(1, { clock });
  const disk = new SimDisk(clock.time, new SimRandom(1));
  disk.setCapacity(2 ** 20);
  const backend = new MemoryStore(clock, new MemoryTables());
  const store = await clock.run(Store.open(runtime, disk.attach(), backend));
  const row = { key: Buffer.from("row"), value: Buffer.from("value") };
  expect(() => store.ensureSpace([row])).toThrow(
    expect.objectContaining({ condition: "disk_full" }),
  );
  disk.setCapacity(2 ** 40);
  await clock.time.runFor(2_000);
  expect(() => store.ensureSpace([row])).toThrow(); // asks again, and knows the next time
  await clock.time.runFor(1);
  store.ensureSpace([row]);
});
