import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import { keyOf, keyString } from "#base/bytes.ts";
import { indexPrefix } from "#base/keys.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { sampledCount } from "#testing/sampled.ts";
import { LmdbStore } from "./lmdb-store.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import type { OrderedRange, OrderedReader } from "./ordered-store.ts";
import { packableCount, PackWriter, startOfPack, type StoredPack } from "./pack.ts";
import { PackedStore, type PackedBatch } from "./packed-store.ts";
import { runInstallation } from "./snapshot-installation.ts";
import { RowPacker } from "./row-packer.ts";
import { encodeNewest, isNewestIntact, lostRows } from "./version-codec.ts";
import { decodeRunBatch, encodeWriteBatch, type KeyWrite } from "./write-batch.ts";

const folder = mkdtempSync(join(tmpdir(), "holo-packs-"));
afterAll(() => rmSync(folder, { recursive: true }));

const stamp = { timestamp: { wallMs: 1_700_000_000_000, logical: 3 }, tag: keyOf("its tag.") };
const everything = { start: keyOf("\0"), end: undefined };
const rowOf = ({ key, value }: KeyWrite) => encodeNewest(key, { ...stamp, value }, 2);

function packsOf(writes: readonly KeyWrite[]): readonly StoredPack[] {
  const run = decodeRunBatch(encodeWriteBatch({ ...stamp, writes }), 1)?.writes;
  if (run === undefined) throw new Error("the writes make no run");
  const writer = new PackWriter();
  const packs: StoredPack[] = [];
  for (let from = 0, count = 0; from < run.count; from += count) {
    count = packableCount(run, from, run.count);
    packs.push(writer.write(stamp, run, from, from + count));
  }
  return packs;
}

/** The visitor reads another table, as readers of older versions do. */
function rowsIn(reader: OrderedReader, range: OrderedRange, rowsMax = Infinity): string[][] {
  const rows: string[][] = [];
  reader.scan("newest", range, (key, row) => {
    rows.push([keyString(key), row.toString("hex")]);
    reader.get("node", keyOf("other"));
    return rows.length < rowsMax;
  });
  return rows;
}

/** A packed store beside a map of its rows. */
class Twins {
  rows = new Map<string, string>();
  packCount = 0;
  readonly #random: SimRandom;
  readonly #store: PackedStore;

  constructor(store: PackedStore, random: SimRandom) {
    this.#store = store;
    this.#random = random;
  }

  #name(): string {
    const random = this.#random;
    const letters = Array.from({ length: random.integer(4) }, () => random.pick([..."\0ab\xff"]));
    return `${random.pick(["k", "l", "long beginning ".repeat(9)])}${letters.join("")}`;
  }

  #write(name: string): KeyWrite {
    const random = this.#random;
    const value = random.bytes(random.pick([0, 3, 30, 900]));
    return { key: keyOf(name), value: random.chance(0.1) ? undefined : value };
  }

  change(): Promise<void> {
    const [random, store] = [this.#random, this.#store];
    const names = [...new Set(Array.from({ length: 1 + random.integer(60) }, () => this.#name()))];
    const rows = (this.rows = new Map(this.rows));
    const keep = (write: KeyWrite) => rows.set(keyString(write.key), rowOf(write).toString("hex"));
    if (random.chance(0.5)) {
      const from = this.#name();
      const next = store.packFrom(keyOf(from))?.start ?? "\uffff";
      // Short spans leave room for many packs.
      const before =
        [next, this.#name()].filter((name) => name === next || name > from).sort()[0] ?? next;
      const free = names.filter((name) => name >= from && name < before && !rows.has(name));
      const writes = free.sort().map((name) => this.#write(name));
      const packs = writes.length === 0 ? [] : packsOf(writes);
      writes.forEach(keep);
      this.packCount += packs.length;
      return store.write((batch) => packs.forEach((pack) => batch.putPack(pack)));
    }
    const puts = names.slice(0, 3).map((name) => this.#write(name));
    const removed = names.slice(3, random.pick([5, 60]));
    puts.forEach(keep);
    for (const name of removed) rows.delete(name);
    return store.write((batch) => {
      for (const write of puts) batch.put("newest", write.key, rowOf(write));
      for (const name of removed) batch.remove("newest", keyOf(name));
      for (const name of names) batch.removeHidden(keyOf(name));
    });
  }

  check(reader: OrderedReader, rows = this.rows): void {
    const random = this.#random;
    for (let time = 0; time < 8; time++) {
      const name = this.#name();
      expect(reader.get("newest", keyOf(name))?.toString("hex")).toBe(rows.get(name));
      if (reader instanceof PackedStore) {
        const nearby = reader.nearbyCached();
        for (const other of [this.#name(), this.#name(), name])
          expect(nearby.get(keyOf(other))?.toString("hex")).toBe(rows.get(other));
        expect(reader.cachedRow(keyOf(name))?.toString("hex")).toBe(rows.get(name));
      }
      const [start = "", last] = [name, this.#name()].sort();
      const end = random.chance(0.3) ? undefined : last;
      const [reverse, rowsMax] = [random.chance(0.5), random.pick([1, 7, Infinity])];
      const within = [...rows].filter(([key]) => key >= start && (end === undefined || key < end));
      within.sort(([one], [other]) => (one < other === reverse ? 1 : -1));
      const range = { start: keyOf(start), end: end === undefined ? end : keyOf(end), reverse };
      expect(rowsIn(reader, range, rowsMax)).toEqual(within.slice(0, rowsMax));
    }
  }
}

test("packs change nothing of what is read, also in views and while a write is under way", async () => {
  let packCount = 0;
  for (let seed = 0; seed < sampledCount(45); seed++) {
    const clock = new SimClock();
    const store = new PackedStore(new MemoryStore(clock, new MemoryTables()), 1);
    const twins = new Twins(store, new SimRandom(seed));
    for (let step = 0; step < 30; step++) {
      const [view, before] = [store.openView(), twins.rows];
      const written = twins.change();
      twins.check(store, before);
      // Such a write is seen after one of its two milliseconds.
      await clock.time.runFor(1.5);
      twins.check(store);
      await clock.run(written);
      twins.check(store);
      twins.check(view, before);
    }
    packCount += twins.packCount;
  }
  expect(packCount).toBeGreaterThan(sampledCount(200));
});

test("the same in LMDB, which lends its bytes, and while it is compacted", async () => {
  const tables = await LmdbStore.open(new FileDisk(folder), simRuntime(1));
  const store = new PackedStore(tables, 1);
  await store.write((batch) => batch.put("node", keyOf("other"), Buffer.alloc(2_000, 7)));
  const twins = new Twins(store, new SimRandom(1));
  for (let round = 0; round < 8; round++) {
    const compacted = tables.compact();
    for (let step = 0; step < 20; step++) {
      await twins.change();
      twins.check(store);
    }
    await compacted;
    expect(new Map(rowsIn(store, everything) as [string, string][])).toEqual(twins.rows);
  }
  await store.close();
});

const letters = [..."bcdefg"].map((name) => ({ key: keyOf(`k${name}`), value: keyOf(name) }));

function storeOfLetters(change: (pack: Buffer) => void = () => {}) {
  const clock = new SimClock();
  const tables = new MemoryTables();
  const store = new PackedStore(new MemoryStore(clock, tables), 1);
  for (const { end, value } of packsOf(letters)) {
    const changed = Buffer.from(value);
    change(changed);
    tables.tables.pack.set(keyString(end), changed);
  }
  return { clock, tables, store };
}

test("no pack reaches from one index into another, where later rows could not be packed", () => {
  const prefixes = [indexPrefix(16_384, 1), indexPrefix(16_384, 2), indexPrefix(16_385, 1)];
  const writes = prefixes.flatMap((prefix) =>
    Array.from({ length: 20 }, (_, number) => ({
      key: Buffer.concat([prefix, Buffer.of(number)]),
      value: Buffer.from("value"),
    })),
  );
  const spans = packsOf(writes).map(({ end, value }) => [
    startOfPack(end, Buffer.from(value)),
    Buffer.from(end),
  ]);
  expect(spans).toEqual(
    prefixes.map((prefix) => [Buffer.from([...prefix, 0]), Buffer.from([...prefix, 19, 0])]),
  );
});

test("no changed bit of a pack gives a wrong row, or hides one", () => {
  const length = packsOf(letters)[0]?.value.length ?? 0;
  for (let bit = 0; bit < length * 8; bit++) {
    const { store } = storeOfLetters((pack) => {
      pack[bit >> 3] = (pack[bit >> 3] ?? 0) ^ (1 << (bit % 8));
    });
    const intact = letters.filter((write) => {
      const row = store.get("newest", write.key);
      if (row !== undefined && !isNewestIntact(write.key, row)) return false;
      expect(row).toEqual(rowOf(write));
      return true;
    });
    expect(intact.length).toBeLessThan(letters.length);
    for (const reverse of [false, true]) {
      let isNoticed = false;
      store.scan("newest", { ...everything, reverse }, (key, row) => {
        isNoticed ||= !isNewestIntact(key, row);
        return true;
      });
      expect(isNoticed).toBe(true);
    }
  }
});

test.each([
  { damaged: "directory", at: 12, lost: ["kb", "kc", "kf", "kg"] },
  { damaged: "start", at: 2, lost: ["ka", "kb", "kc", "kf", "kg"] },
])("of a pack with a damaged $damaged, each range mends its own part", async ({ at, lost }) => {
  const { clock, store, tables } = storeOfLetters((pack) => pack.fill(0xee, at, at + 1));
  const names = [..."abcdefgh"].map((name) => `k${name}`);
  const lostNames = () => names.filter((name) => store.get("newest", keyOf(name)) === lostRows);
  await clock.run(store.removePacked({ start: keyOf("kd"), end: keyOf("kf") }));
  expect(lostNames()).toEqual(lost);
  await clock.run(store.removePacked({ start: keyOf("kf"), end: undefined }));
  await clock.run(store.removePacked({ start: keyOf(""), end: keyOf("kd") }));
  expect(lostNames()).toEqual([]);
  expect(tables.tables.pack.size).toBe(0);
});

test("a pack with a damaged start does not reach into a span that is removed before it", async () => {
  const { clock, store } = storeOfLetters((pack) => pack.fill(0xee, 2, 3));
  const writes = ["ha", "hb"].map((name) => ({ key: keyOf(name), value: keyOf("value") }));
  await clock.run(store.write((batch) => packsOf(writes).forEach((pack) => batch.putPack(pack))));
  const span = { start: keyOf("h"), end: keyOf("hb\0") };
  await clock.run(store.removePacked(span));
  expect(rowsIn(store, span)).toEqual([]);
  expect(store.get("newest", keyOf("a"))).toBeUndefined();
  expect(store.get("newest", keyOf("kc"))).toBe(lostRows);
});

test("the installation of a snapshot ends although a pack is damaged while it runs", async () => {
  const { clock, store } = storeOfLetters((pack) => pack.fill(0xee, 12, 13));
  vi.spyOn(store, "removePacked").mockResolvedValue();
  const write = store.write.bind(store);
  let writeCount = 0;
  vi.spyOn(store, "write").mockImplementation((fill) => {
    expect(++writeCount).toBeLessThan(10);
    return write(fill);
  });
  const installation = { rangeId: 1, span: everything, appliedIndex: 7, state: [], chunkCount: 0 };
  const { record } = await clock.run(runInstallation(store, installation));
  expect(record.appliedIndex).toBe(7);
});

test.each<[string, (store: PackedStore) => Promise<void>]>([
  ["its span", (store) => store.removePacked(everything)],
  ["its pack", (store) => store.write((batch) => batch.removePack({ start: "kb", end: "kg\0" }))],
  ["its key", (store) => store.write((batch) => batch.remove("newest", keyOf("kc")))],
])("a cached row goes with %s, though it is read while that is removed", async (_, remove) => {
  const { clock, store } = storeOfLetters();
  expect(store.cachedRow(keyOf("kc"))).toBeDefined();
  const removed = remove(store);
  await clock.time.runFor(0.5);
  expect(store.cachedRow(keyOf("kc"))).toBeDefined();
  await clock.run(removed);
  expect(store.cachedRow(keyOf("kc"))).toBeUndefined();
});

test("a cached row stays cached when it is changed, and is not changed by a write that fails", async () => {
  const { clock, store } = storeOfLetters();
  const key = keyOf("kc");
  store.cachedRow(key);
  await clock.run(store.write((batch) => batch.put("newest", key, keyOf("newer"))));
  const get = vi.spyOn(store, "get");
  expect(store.cachedRow(key)?.toString()).toBe("newer");
  expect(get).not.toHaveBeenCalled();
  const failing = store.write((batch) => {
    batch.put("newest", key, keyOf("lost"));
    throw new Error("no room");
  });
  await expect(clock.run(failing)).rejects.toThrow("no room");
  expect(store.cachedRow(key)?.toString()).toBe("newer");
});

test("a row that reads of many keys keep coming back to is cached, unless a write is under way", async () => {
  const { clock, store } = storeOfLetters();
  const key = keyOf("kc");
  const packAt = vi.spyOn(store, "packAt");
  const packsOpenedByReads = (): number => {
    packAt.mockClear();
    for (let time = 0; time < 20; time++) expect(store.nearbyCached().get(key)).toBeDefined();
    return packAt.mock.calls.length;
  };
  const written = store.write((batch) => batch.put("newest", keyOf("z"), keyOf("elsewhere")));
  expect(packsOpenedByReads()).toBe(20);
  await clock.run(written);
  expect(packsOpenedByReads()).toBe(5);
});

/** Reads a hundred ascending keys that are not there. */
function missAll(store: PackedStore, prefix: string): void {
  for (let number = 100; number < 200; number++) {
    expect(store.cachedRow(keyOf(`${prefix}${number}`))).toBeUndefined();
  }
}

test.each(["ka", "kc", "kz"])(
  "the span behind %s is known to be vacant up to the next row and the next write",
  async (prefix) => {
    const { clock, store } = storeOfLetters();
    const get = vi.spyOn(store, "get");
    missAll(store, prefix);
    expect(get.mock.calls.length).toBeLessThan(50);
    for (const { key } of letters) expect(store.cachedRow(key)).toBeDefined();
    const key = keyOf(`${prefix}500`);
    const written = store.write((batch) => batch.put("newest", key, keyOf("new")));
    missAll(store, prefix);
    await clock.run(written);
    expect(store.cachedRow(key)?.toString()).toBe("new");
  },
);

test("no vacant span ends at a key that may be damaged", async () => {
  const { clock, store } = storeOfLetters();
  const row = rowOf({ key: keyOf("m5"), value: keyOf("value") });
  await clock.run(store.write((batch) => batch.put("newest", keyOf("z5"), row)));
  const get = vi.spyOn(store, "get");
  missAll(store, "m");
  expect(get).toHaveBeenCalledTimes(100);
});

test("the keys of a damaged pack are not taken for vacant", () => {
  const { store } = storeOfLetters((pack) => pack.fill(0xee, 12, 13));
  missAll(store, "ka");
  for (const { key } of letters) expect(store.cachedRow(key)).toBe(lostRows);
});

test("a span is cut out of a pack, and the pack goes with its last row", async () => {
  const { clock, store, tables } = storeOfLetters();
  await clock.run(store.removePacked({ start: keyOf("kc"), end: keyOf("kg") }));
  expect(rowsIn(store, everything).map(([name]) => name)).toEqual(["kb", "kg"]);
  await clock.run(store.write((batch) => batch.put("newest", keyOf("kb"), keyOf("newer"))));
  await clock.run(
    store.write((batch) => {
      batch.removeHidden(keyOf("kb"));
      batch.remove("newest", keyOf("kg"));
    }),
  );
  expect(rowsIn(store, everything)).toEqual([["kb", keyOf("newer").toString("hex")]]);
  expect(tables.tables.pack.size).toBe(0);
});

test.each([
  { what: "are packed", changedBits: 0, packCount: 1 },
  { what: "stay damaged", changedBits: 4, packCount: 0 },
])("rows that a snapshot brings $what", async ({ changedBits, packCount }) => {
  const clock = new SimClock();
  const tables = new MemoryTables();
  const store = new PackedStore(new MemoryStore(clock, tables), 1);
  const writes = [...letters, { key: keyOf("kh"), value: undefined }];
  const rows = writes.map((write) => ({ key: write.key, row: rowOf(write) }));
  for (const { row } of rows.slice(2, 3)) row[17] = (row[17] ?? 0) ^ changedBits;
  const written = store.write((batch) => {
    const packer = new RowPacker(batch, 2);
    for (const { key, row } of rows) packer.put(key, row);
    packer.finish();
  });
  await clock.run(written);
  expect(tables.tables.pack.size).toBe(packCount);
  expect(rowsIn(store, everything)).toEqual(
    rows.map(({ key, row }) => [keyString(key), row.toString("hex")]),
  );
});

test("among hundreds of packs that are often read, one that is changed or replaced counts at once", async () => {
  const clock = new SimClock();
  const store = new PackedStore(new MemoryStore(clock, new MemoryTables()), 1);
  const writeOf = (at: number, fill = 0) => ({
    key: keyOf(`k${1_000 + at}`),
    value: Buffer.alloc(900, fill),
  });
  const writes = Array.from({ length: 800 }, (_, at) => writeOf(at));
  const rows: (string | undefined)[] = writes.map((write) => rowOf(write).toString("hex"));
  const change = async (fill: (batch: PackedBatch) => void) => {
    await clock.run(store.write(fill));
    expect(writes.map(({ key }) => store.get("newest", key)?.toString("hex"))).toEqual(rows);
  };
  await change((batch) => packsOf(writes).forEach((pack) => batch.putPack(pack)));

  rows[5] = undefined;
  await change((batch) => batch.remove("newest", writeOf(5).key));

  const first = store.packFrom(writeOf(0).key);
  if (first === undefined) throw new Error("there is no pack");
  const later = writeOf(1, 7);
  rows.splice(0, 4, undefined, rowOf(later).toString("hex"), undefined, undefined);
  await change((batch) => {
    batch.removePack(first);
    packsOf([later]).forEach((pack) => batch.putPack(pack));
  });
});
