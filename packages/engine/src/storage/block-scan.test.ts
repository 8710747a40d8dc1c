import { expect, test, vi } from "vitest";
import { keyOf, keyString } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { defaultKnobValues } from "#base/knobs.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { sampledCount } from "#testing/sampled.ts";
import { textExtractor, textsOf } from "#testing/text-extractor.ts";
import type { BlockRequest, BlockResult, FollowingBlocks } from "./block-scan.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { PackedReader } from "./packed-reader.ts";
import type { StoreOptions } from "./store-options.ts";
import type { RangeStatistics } from "./range-records.ts";
import { Store } from "./store.ts";
import { decodeRunBatch, encodeWriteBatch } from "./write-batch.ts";
import { WriteRun } from "./write-run.ts";

// Rows in bulk, as loads and large updates leave them in runs and packs, against a list of what was written.

type Writes = readonly (readonly [name: string, value: string | undefined])[];

const keyCount = 300;
const tag = keyOf("its tag.");
const at = (wallMs: number): Timestamp => ({ wallMs, logical: 0 });
/** In the order of the numbers, and of several lengths. */
const nameOf = (number: number) => `k${String(number).padStart(3, "0")}${"+".repeat(number % 3)}`;

function batchOf(writes: Writes, time: number) {
  const made = writes.map(([name, value]) => ({
    key: keyOf(name),
    value: value === undefined ? undefined : keyOf(value),
  }));
  return { timestamp: at(time), tag, writes: made };
}

function runOf(writes: Writes): WriteRun {
  const run = decodeRunBatch(encodeWriteBatch(batchOf(writes, 0)), 1);
  if (run === undefined) throw new Error("the writes make no run");
  return run.writes;
}

class Twins {
  readonly clock: SimClock;
  readonly store: Store;
  readonly random: SimRandom;
  /** Each batch at the time of its place, counted from 1. */
  readonly batches: Writes[] = [];
  followingCount = 0;

  private constructor(clock: SimClock, store: Store, random: SimRandom) {
    this.clock = clock;
    this.store = store;
    this.random = random;
  }

  static async open(seed: number, tables: MemoryTables, options: StoreOptions): Promise<Twins> {
    const [clock, random] = [new SimClock(), new SimRandom(seed)];
    const disk = new SimDisk(clock.time, random).attach();
    const opened = Store.open(
      simRuntime(seed, { clock, random }),
      disk,
      new MemoryStore(clock, tables),
      {
        format: 2,
        packedTables: "both",
        ...options,
      },
    );
    return new Twins(clock, await clock.run(opened), random);
  }

  someWrites(countMax: number): Writes {
    const { random } = this;
    const [first, stride] = [random.integer(keyCount), random.pick([1, 1, 2, 7])];
    const removals = random.pick([0, 0, 0.1, 1]);
    const padding = "x".repeat(random.pick([0, 10, 300]));
    return Array.from({ length: 1 + random.integer(countMax) }, (_, step) => first + step * stride)
      .filter((number) => number < keyCount)
      .map((number) => {
        const value = `${number} of ${this.batches.length}${padding}`;
        return [nameOf(number), random.chance(removals) ? undefined : value];
      });
  }

  apply(writes: Writes, isRun: boolean): void {
    const time = this.batches.push(writes);
    const batch = batchOf(writes, time);
    const what = isRun ? { runBatches: [{ ...batch, writes: runOf(writes) }] } : { batch };
    this.store.apply({ rangeId: 1, appliedIndex: time, ...what });
  }

  rowsAt(time: number, intents: Writes = []): ReadonlyMap<string, string | undefined> {
    return new Map([...this.batches.slice(0, time).flat(), ...intents]);
  }

  liveRows(): RangeStatistics {
    const live = [...this.rowsAt(this.batches.length)].filter(([, value]) => value !== undefined);
    return { liveKeys: live.length, liveBytes: live.flat().join("").length };
  }

  checkBlocks(): void {
    const { random, store, batches } = this;
    const time = random.chance(0.7) ? batches.length : random.integer(batches.length + 1);
    const limit = time + random.pick([0, 0, 1]);
    const start = random.chance(0.5) ? "k" : nameOf(random.integer(keyCount / 2));
    const end = random.chance(0.5) ? "l" : nameOf(keyCount / 2 + random.integer(keyCount / 2));
    const isInside = ([name]: Writes[number]) => name >= start && name < end;
    const intents = random.chance(0.5) ? this.someWrites(100).filter(isInside) : [];
    const names = random.chance(0.3) ? [] : (["keys", "values"] as const);
    const wanted = {
      timestamp: at(time),
      uncertaintyLimit: limit > time ? at(limit) : undefined,
      extractor: { ...textExtractor(names), isPartial: random.chance(0.3), followingMax: 3 },
      isCut: false,
    };
    const isUncertain = batches.slice(time, limit).flat().some(isInside);
    const laid = intents.length === 0 ? [] : [...runOf(intents).parts(20, Infinity)];
    let largest = 0;
    const found = { rowCount: 0, rows: [] as string[] };
    for (
      let rest: Span | undefined = { start: keyOf(start), end: keyOf(end) };
      rest !== undefined;
    ) {
      const request: BlockRequest = { ...wanted, span: rest };
      const from = keyString(rest.start);
      const runs = laid.flatMap((run) => run.slice(run.from(from)) ?? []);
      const kept: BlockResult | undefined =
        runs.length === 0 ? store.blocks.find(request) : undefined;
      const part: BlockResult = kept ?? store.blocks.scan(request, runs);
      if (part.uncertain !== undefined) {
        expect(isUncertain).toBe(true);
        return;
      }
      if (kept === undefined) largest = Math.max(largest, part.block.rowCount);
      // A patched block gives way once it has doubled, and one more patch may have come on top.
      else
        expect(part.block.rowCount).toBeLessThanOrEqual(
          3 * store.blocks.runWritesMax(wanted.extractor),
        );
      const more: FollowingBlocks | undefined =
        kept?.rest && store.blocks.findFollowing(request, kept.rest);
      this.followingCount += more?.following.length ?? 0;
      for (const { columns, rowCount } of [part.block, ...(more?.following ?? [])]) {
        const [keys = [], values = []] = columns.map(textsOf);
        found.rowCount += rowCount;
        found.rows.push(...keys.map((name, place) => `${name}=${values[place]}`));
      }
      ({ rest } = more ?? part);
    }
    expect(isUncertain).toBe(false);
    expect(largest).toBeLessThanOrEqual(store.blocks.runWritesMax(wanted.extractor));
    const rows = [...this.rowsAt(time, intents)]
      .filter((row) => isInside(row) && row[1] !== undefined)
      .map(([name, value]) => `${name}=${value}`)
      .sort();
    expect(found.rowCount).toBe(rows.length);
    expect(found.rows.join()).toBe(names.length === 0 ? "" : rows.join());
  }

  checkKeys(): void {
    const { random, batches } = this;
    const time = random.integer(batches.length + 1);
    const first = random.integer(keyCount);
    const order = random.pick([1, 1, -1, 0]);
    const names = Array.from({ length: 80 }, (_, step) =>
      nameOf(order === 0 ? random.integer(keyCount) : Math.abs(first + order * step)),
    );
    const keys = names.map(keyOf);
    const reads = this.store.forKeys(keys);
    const [rows, next] = [this.rowsAt(time), new Map(batches[time])];
    const found = keys.map((key) => {
      const { value, uncertain } = reads.read(key, at(time), at(time + 1));
      const plain = reads.get(key, at(time));
      return `${value && keyString(value)} ${plain && keyString(plain)} ${uncertain !== undefined}`;
    });
    const expected = names.map((name) => `${rows.get(name)} ${rows.get(name)} ${next.has(name)}`);
    expect(found.join()).toBe(expected.join());
  }
}

test("blocks and reads of many keys have what was written, in whatever runs, layers and packs it lies", async () => {
  let [packCount, followingCount] = [0, 0];
  for (let seed = 0; seed < sampledCount(24); seed++) {
    const tables = new MemoryTables();
    const options = {
      blockRowsMax: [11, 33, 500][seed % 3] ?? 1,
      runWritesMin: 16,
      flushRowsMax: 40,
    };
    const twins = await Twins.open(seed, tables, options);
    const { random, clock, store } = twins;
    for (let step = 0; step < 25; step++) {
      const isRun = random.chance(seed % 2 === 0 ? 1 : 0.7);
      twins.apply(twins.someWrites(isRun ? 150 : 3), isRun);
      // A flush that is under way leaves several layers, and some of their versions in the backend, too.
      if (random.chance(0.5)) void store.flush();
      await clock.time.runFor(random.pick([0, 0, 3, 200]));
      twins.checkBlocks();
      twins.checkBlocks();
      twins.checkKeys();
    }
    packCount += tables.tables.pack.size;
    followingCount += twins.followingCount;
  }
  expect(packCount).toBeGreaterThan(sampledCount(100));
  expect(followingCount).toBeGreaterThan(sampledCount(24));
}, 60_000);

test("kept blocks follow each other up to one that differs from what the reader sees", async () => {
  const twins = await Twins.open(1, new MemoryTables(), { blockRowsMax: 10 });
  const { store, clock } = twins;
  twins.apply(rewritten(0, 100, "value"), false);
  await clock.run(store.flush());
  const span = { start: keyOf("k"), end: keyOf("l") };
  const requestOf = (time: number, names: readonly ("keys" | "values")[] = ["values"]) => ({
    span,
    timestamp: at(time),
    extractor: { ...textExtractor(names), followingMax: 8 },
    isCut: false,
  });
  const countFor = (request: ReturnType<typeof requestOf>) =>
    store.blocks.findFollowing(request, span).following.length;
  for (let rest: Span | undefined = span; rest !== undefined;) {
    ({ rest } = store.blocks.scan({ ...requestOf(1), span: rest }));
  }
  expect([requestOf(1), requestOf(0), requestOf(1, ["keys"])].map(countFor)).toEqual([8, 0, 0]);
  twins.apply(rewritten(65, 66, "newer"), false);
  expect(countFor(requestOf(2))).toBe(6);
  await clock.run(store.flush());
  expect(countFor(requestOf(2))).toBe(6);
});

test("a kept block gives way when its rows have grown in number or in length", async () => {
  const twins = await Twins.open(1, new MemoryTables(), { blockRowsMax: 10 });
  const { blocks } = twins.store;
  const keptRowsAfter = async (writes: Writes) => {
    twins.apply(writes, false);
    await twins.clock.run(twins.store.flush());
    const request = {
      span: { start: keyOf("k"), end: keyOf("l") },
      timestamp: at(twins.batches.length),
      extractor: textExtractor(["values"]),
      isCut: false,
    };
    const kept = blocks.find(request);
    if (kept === undefined) blocks.scan(request);
    return kept?.block.rowCount;
  };
  const counts = [];
  for (let from = 0; from < 28; from += 4)
    counts.push(await keptRowsAfter(rewritten(from, from + 4, "")));
  for (const letter of "abc")
    counts.push(await keptRowsAfter(rewritten(0, 1, letter.repeat(100_000))));
  expect(counts.join()).toBe(",8,12,16,20,24,,10,10,");
});

test("kept blocks go when their limit is lowered", async () => {
  const knobs = { ...defaultKnobValues() };
  const twins = await Twins.open(1, new MemoryTables(), { blockRowsMax: 10, knobs });
  const { blocks } = twins.store;
  twins.apply(rewritten(0, 30, "value"), false);
  await twins.clock.run(twins.store.flush());
  const span = { start: keyOf("k"), end: keyOf("l") };
  blocks.scan({ span, timestamp: at(1), extractor: textExtractor(["values"]), isCut: false });
  expect(blocks.keptBytes).toBeGreaterThan(0);
  knobs.columnBytesMax = 0;
  twins.apply(rewritten(50, 51, "elsewhere"), false);
  await twins.clock.run(twins.store.flush());
  expect(blocks.keptBytes).toBe(0);
});

test("scans of parts keep only full blocks, and cut none that is kept", async () => {
  const twins = await Twins.open(1, new MemoryTables(), { blockRowsMax: 10, runWritesMin: 8 });
  const { blocks } = twins.store;
  twins.apply(rewritten(0, 100, "value"), true);
  await twins.clock.run(twins.store.flush());
  const requestOf = (from: number, to: number) => ({
    span: { start: keyOf(nameOf(from)), end: keyOf(nameOf(to)) },
    timestamp: at(1),
    extractor: { ...textExtractor(["values"]), isPartial: true },
    isCut: false,
  });
  const keptFrom = (from: number) => blocks.find(requestOf(from, 100))?.block.rowCount;
  blocks.scan(requestOf(20, 25));
  expect(keptFrom(20)).toBeUndefined();
  blocks.scan(requestOf(20, 90));
  expect(keptFrom(20)).toBe(10);
  blocks.scan(requestOf(25, 90));
  blocks.scan(requestOf(15, 90));
  expect([15, 20, 25].map(keptFrom)).toEqual([undefined, 10, undefined]);
});

test("kept blocks that a large write has overwritten do not cut a count into small ones", async () => {
  const twins = await Twins.open(1, new MemoryTables(), { blockRowsMax: 10, runWritesMin: 8 });
  const { blocks } = twins.store;
  const sizesAt = (time: number, names: readonly "values"[]): readonly number[] => {
    const sizes: number[] = [];
    const [timestamp, extractor] = [at(time), textExtractor(names)];
    for (let span: Span | undefined = { start: keyOf("k"), end: keyOf("l") }; span;) {
      const request: BlockRequest = { span, timestamp, extractor, isCut: false };
      const { block, rest } = blocks.find(request) ?? blocks.scan(request);
      sizes.push(block.isKept === true ? -block.rowCount : block.rowCount);
      span = rest;
    }
    return sizes.filter((size) => size !== 0);
  };
  twins.apply(rewritten(0, 200, "value"), true);
  await twins.clock.run(twins.store.flush());
  expect(sizesAt(1, ["values"])).toEqual(Array.from({ length: 20 }, () => 10));
  twins.apply(rewritten(0, 180, "another"), true);
  // The last two are still kept.
  expect(sizesAt(2, [])).toEqual([80, 80, 20, -10, -10]);
});

test("a count notices each changed bit of a pack", async () => {
  const tables = new MemoryTables();
  const twins = await Twins.open(1, tables, { runWritesMin: 1 });
  twins.apply(
    [1, 2, 3].map((number) => [nameOf(number), "a value"]),
    true,
  );
  await twins.clock.run(twins.store.flush());
  const [[end, pack] = ["", Buffer.alloc(0)]] = tables.tables.pack.entries();
  expect(pack.length).toBeGreaterThan(0);
  const span = { start: keyOf("k"), end: undefined };
  const request = { span, timestamp: at(1), extractor: textExtractor([]), isCut: false };
  expect(twins.store.blocks.scan(request).block.rowCount).toBe(3);
  for (let bit = 0; bit < pack.length * 8; bit++) {
    const changed = Buffer.from(pack);
    changed[bit >> 3] = (changed[bit >> 3] ?? 0) ^ (1 << (bit % 8));
    tables.tables.pack.set(end, changed);
    expect(() => twins.store.blocks.scan(request), `bit ${bit}`).toThrow(
      expect.objectContaining({ condition: "data_corrupted" }),
    );
  }
});

test("a single write among runs does not have a count read them key by key", async () => {
  const twins = await Twins.open(1, new MemoryTables(), { runWritesMin: 8 });
  twins.apply(rewritten(0, 1, "the anchor"), false);
  twins.apply(rewritten(1, keyCount, "value"), true);
  twins.apply(rewritten(100, 200, undefined), true);
  twins.apply(rewritten(250, 252, undefined), false);
  const valueAt = vi.spyOn(WriteRun.prototype, "valueAt");
  const span = { start: keyOf("k"), end: undefined };
  const request = { span, timestamp: at(4), extractor: textExtractor([]), isCut: false };
  const { block } = twins.store.blocks.scan(request);
  const readSingly = valueAt.mock.calls.length;
  valueAt.mockRestore();
  expect({ rowCount: block.rowCount, readSingly }).toEqual({ rowCount: 198, readSingly: 0 });
});

/** All keys from one number up to another. */
function rewritten(from: number, to: number, value: string | undefined): Writes {
  return Array.from({ length: to - from }, (_, step) => [nameOf(from + step), value]);
}

function olderVersionsIn(tables: MemoryTables): number {
  let count = 0;
  const all = { start: new Uint8Array(0), end: undefined };
  new PackedReader(new MemoryStore(new SimClock(), tables)).scan("history", all, () => ++count > 0);
  return count;
}

test("rows that all change stay in packs, whether they grow, shrink or go", async () => {
  const tables = new MemoryTables();
  const twins = await Twins.open(1, tables, { runWritesMin: 8, flushRowsMax: 200 });
  for (const value of ["x".repeat(40), "y".repeat(90), "z".repeat(20), undefined]) {
    twins.apply(rewritten(0, keyCount, value), true);
    await twins.clock.run(twins.store.flush());
    expect(tables.tables.newest.size).toBe(0);
    expect(olderVersionsIn(tables)).toBe((twins.batches.length - 1) * keyCount);
    expect(twins.store.statistics(1)).toEqual(twins.liveRows());
    for (let time = 0; time < 5; time++) twins.checkKeys();
  }
});

test("packs that are replaced lose nothing in a crash, wherever it interrupts the flush", async () => {
  let replayed = 0;
  for (let seed = 0; seed < 20; seed++) {
    const tables = new MemoryTables();
    const options = { runWritesMin: 16, flushRowsMax: 30 };
    const log: Writes[] = [];
    for (let life = 0; life < 4; life++) {
      const twins = await Twins.open(4 * seed + life, tables, options);
      const { random, clock, store } = twins;
      twins.batches.push(...log.slice(0, store.appliedIndex(1)));
      for (let step = 0; step < 3; step++) {
        const [from, to] = [random.pick([0, 0, 0, 45]), random.pick([120, 120, 77])];
        const value = random.chance(0.2)
          ? undefined
          : `${log.length}`.repeat(random.pick([90, 200]));
        log.push(
          random.chance(0.2) ? [[nameOf(random.integer(120)), value]] : rewritten(from, to, value),
        );
      }
      replayed += log.length - twins.batches.length - 3;
      for (const writes of log.slice(twins.batches.length)) {
        twins.apply(writes, writes.length > 1);
        store.flush().catch(() => {});
        await clock.time.runFor(random.between(0, 12));
      }
      twins.checkBlocks();
      twins.checkKeys();
      if (life === 3) {
        await clock.run(store.flush());
        expect(store.statistics(1)).toEqual(twins.liveRows());
        expect(olderVersionsIn(tables)).toBe(log.flat().length - twins.rowsAt(log.length).size);
        for (let time = 0; time < 3; time++) twins.checkBlocks();
      }
      tables.crash();
    }
  }
  expect(replayed).toBeGreaterThan(20);
}, 60_000);

test("a damaged row stays damaged when all rows of its pack change", async () => {
  const tables = new MemoryTables();
  const twins = await Twins.open(1, tables, { runWritesMin: 8 });
  const { clock, store } = twins;
  twins.apply(rewritten(0, 10, "old"), true);
  await clock.run(store.flush());
  for (const [end, pack] of tables.tables.pack.entries()) {
    const changed = Buffer.from(pack);
    changed.write("odd", changed.lastIndexOf("old"));
    tables.tables.pack.set(end, changed);
  }
  twins.apply(rewritten(0, 10, "new"), true);
  await clock.run(store.flush());
  expect(store.get(keyOf(nameOf(8)), at(1))).toEqual(keyOf("old"));
  expect(store.get(keyOf(nameOf(9)), at(2))).toEqual(keyOf("new"));
  expect(() => store.get(keyOf(nameOf(9)), at(1))).toThrow("does not match its checksum");
});
