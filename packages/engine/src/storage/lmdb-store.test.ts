import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import type { Disk } from "#runtime/ports.ts";
import { FileDisk } from "#runtime/real/file-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { SimulatedCrash } from "#runtime/sim/sim-crash.ts";
import { LmdbStore } from "./lmdb-store.ts";
import type { OrderedReader } from "./ordered-store.ts";

const runtime = simRuntime(1);
const mebibyte = 2 ** 20;
const root = fs.mkdtempSync(path.join(os.tmpdir(), "holo-lmdb-"));
const mounts: string[] = [];

afterAll(() => {
  for (const folder of mounts) spawnSync("umount", [folder]);
  fs.rmSync(root, { recursive: true });
});

/** A disk of 24 MiB of its own, which can be filled; undefined where that is not allowed. */
function mountSmallDisk(name: string): FileDisk | undefined {
  const folder = path.join(root, name);
  fs.mkdirSync(folder);
  const options = ["-t", "tmpfs", "-o", "size=24m", "tmpfs", folder];
  if (spawnSync("mount", options).status !== 0) return undefined;
  mounts.push(folder);
  return new FileDisk(folder);
}

function newDisk(name: string): FileDisk {
  fs.mkdirSync(path.join(root, name));
  return new FileDisk(path.join(root, name));
}

function key(n: number): Buffer {
  return Buffer.from(`k${n.toString().padStart(6, "0")}`);
}

async function fill(store: LmdbStore, from: number, to: number, byte: number): Promise<void> {
  await store.write((batch) => {
    for (let n = from; n < to; n++) batch.put("newest", key(n), Buffer.alloc(1_000, byte));
  });
}

function countOf(reader: OrderedReader): number {
  let count = 0;
  reader.scan("newest", { start: Buffer.from("k"), end: undefined }, () => {
    count++;
    return true;
  });
  return count;
}

test.runIf(fs.existsSync("/proc/self/maps"))("a store that grows stays in one map", async () => {
  const disk = newDisk("mapped");
  const store = await LmdbStore.open(disk, runtime);
  for (let from = 0; from < 8_000; from += 2_000) await fill(store, from, from + 2_000, 1);
  expect(countOf(store)).toBe(8_000);
  const maps = fs.readFileSync("/proc/self/maps", "utf8").split("\n");
  expect(maps.filter((line) => line.endsWith(`${disk.root}/store.mdb`))).toHaveLength(1);
  await store.close();
});

test("a full disk refuses writes, changes nothing, and is full no longer than it is", async ({
  skip,
}) => {
  const disk = mountSmallDisk("full") ?? skip();
  const store = await LmdbStore.open(disk, runtime);
  let written = 0;
  const full = { condition: "disk_full" };
  for (;;) {
    try {
      await fill(store, written, written + 2_000, 1);
      written += 2_000;
    } catch (error) {
      expect(error).toMatchObject(full);
      break;
    }
  }
  expect(written).toBeGreaterThan(2_000);
  // Again and again: nothing hangs, and no rejection is left to nobody.
  for (let attempt = 0; attempt < 3; attempt++) {
    await expect(fill(store, written, written + 2_000, 1)).rejects.toMatchObject(full);
  }
  expect(countOf(store)).toBe(written);
  // Small writes live on free pages, and so do rows after others were removed.
  await fill(store, 0, 1, 2);
  expect(store.get("newest", key(0))?.[0]).toBe(2);
  await store.write((batch) => {
    for (let n = 0; n < 2_000; n++) batch.remove("newest", key(n));
  });
  const { fileBytes, freeBytes } = await store.space();
  expect(freeBytes).toBeGreaterThan(2 * mebibyte);
  expect(fileBytes).toBe(fs.statSync(path.join(disk.root, "store.mdb")).size);
  // Pages that one commit frees are there for the next but one.
  await fill(store, 0, 1, 3);
  await fill(store, 0, 1_000, 3);
  await store.close();
  const again = await LmdbStore.open(disk, runtime);
  expect(countOf(again)).toBe(written - 1_000);
  await again.close();
});

test("what is held can be written when others have taken the rest of the disk", async ({
  skip,
}) => {
  const disk = mountSmallDisk("held") ?? skip();
  const store = await LmdbStore.open(disk, runtime);
  await store.hold(8 * mebibyte);
  const other = path.join(disk.root, "other");
  const { freeBytes } = await disk.space();
  fs.writeFileSync(other, Buffer.alloc(freeBytes));
  expect((await disk.space()).freeBytes).toBe(0);
  for (let n = 0; n < 5; n++) await fill(store, n * 1_000, (n + 1) * 1_000, 1);
  await expect(fill(store, 5_000, 15_000, 1)).rejects.toMatchObject({ condition: "disk_full" });
  fs.rmSync(other);
  await fill(store, 5_000, 15_000, 1);
  await store.close();
});

/**
 * From now on LMDB can read its file and not write to it: a descriptor that cannot be written to takes the place
 * of its own. It has one for pages, and one for its header, whose writes are synchronous.
 */
function breakWrites(disk: FileDisk, place: "pages" | "header"): void {
  const synchronous = fs.constants.O_DSYNC;
  const found = fs
    .readdirSync("/proc/self/fd")
    .map(Number)
    .find((descriptor) => {
      try {
        if (fs.readlinkSync(`/proc/self/fd/${descriptor}`) !== `${disk.root}/store.mdb`)
          return false;
        const flags = /flags:\s*(\d+)/.exec(
          fs.readFileSync(`/proc/self/fdinfo/${descriptor}`, "utf8"),
        );
        const isSynchronous = (parseInt(flags?.[1] ?? "0", 8) & synchronous) !== 0;
        return isSynchronous === (place === "header");
      } catch {
        return false;
      }
    });
  if (found === undefined) throw new Error("LMDB has no such descriptor");
  fs.closeSync(found);
  while (fs.openSync("/dev/null", "r") !== found);
}

/** They hold LMDB's lock for ever: to collect them as garbage would wait for it, and so would closing them. */
const broken: LmdbStore[] = [];

test.each(["pages", "header"] as const)(
  "a failure to write %s ends the node, and nothing waits for an answer",
  async (place) => {
    const disk = newDisk(`broken ${place}`);
    const store = await LmdbStore.open(disk, runtime);
    await fill(store, 0, 10, 1);
    broken.push(store);
    breakWrites(disk, place);
    // After the header LMDB begins no other transaction, and lmdb never settles what was asked of it.
    for (let attempt = 0; attempt < 2; attempt++) {
      await expect(fill(store, 10, 20, 1)).rejects.toThrow(SimulatedCrash);
    }
  },
);

test("compaction gives back what is free, under readers and writers", async () => {
  const disk = newDisk("compacted");
  const file = path.join(disk.root, "store.mdb");
  let store = await LmdbStore.open(disk, runtime);
  for (let n = 0; n < 10; n++) await fill(store, n * 1_000, (n + 1) * 1_000, n);
  await store.write((batch) => {
    for (let n = 500; n < 10_000; n++) batch.remove("newest", key(n));
  });
  const view = store.openView();
  for (let round = 0; round < 2; round++) {
    const sizeBefore = fs.statSync(file).size;
    const compacted = store.compact();
    const written = fill(store, 20_000 + round, 20_001 + round, 7);
    expect(countOf(store)).toBe(500 + round);
    const { bytesBefore, bytesAfter } = await compacted;
    await written;
    expect(bytesBefore).toBe(sizeBefore);
    expect(bytesAfter).toBeLessThan(2 * mebibyte);
    expect(countOf(store)).toBe(501 + round);
  }
  // A view that was open before goes on with what it saw.
  expect(countOf(view)).toBe(500);
  view.close();
  await store.close();
  expect(fs.readdirSync(disk.root).sort()).toEqual(["store.mdb", "store.mdb-lock"]);
  expect(fs.statSync(file).size).toBeLessThan(2 * mebibyte);
  store = await LmdbStore.open(disk, runtime);
  expect(countOf(store)).toBe(502);
  await store.close();
});

test("what is written while the store is compacted is there after it, whatever it is", async () => {
  const disk = newDisk("random");
  let store = await LmdbStore.open(disk, runtime);
  const random = new SimRandom(5);
  const naive = new Map<string, string>();
  const tables = ["newest", "history", "node"] as const;
  const write = () =>
    store.write((batch) => {
      for (const { table, name, value } of changes) {
        if (value === undefined) batch.remove(table, Buffer.from(name));
        else batch.put(table, Buffer.from(name), Buffer.from(value));
      }
    });
  let changes: { table: (typeof tables)[number]; name: string; value: string | undefined }[] = [];
  const writeRandom = async (count: number) => {
    changes = Array.from({ length: count }, () => ({
      table: random.pick(tables),
      name: `k${random.integer(20_000)}`,
      value: random.chance(0.3) ? undefined : "v".repeat(random.integer(300)) + random.integer(100),
    }));
    await write();
    for (const { table, name, value } of changes) {
      if (value === undefined) naive.delete(`${table} ${name}`);
      else naive.set(`${table} ${name}`, value);
    }
  };
  const check = () => {
    const found = new Map<string, string>();
    for (const table of tables) {
      store.scan(table, { start: Buffer.of(0), end: undefined }, (name, value) => {
        found.set(`${table} ${name.toString()}`, value.toString());
        return true;
      });
    }
    expect(found.size).toBe(naive.size);
    for (const [name, value] of naive) if (found.get(name) !== value) expect.fail(name);
  };
  for (let round = 0; round < 3; round++) {
    for (let n = 0; n < 4; n++) await writeRandom(4_000);
    let isOver = false;
    const compacted = store.compact().finally(() => {
      isOver = true;
    });
    let writes = 0;
    while (!isOver) {
      await writeRandom(1 + random.integer(500));
      writes++;
    }
    await compacted;
    expect(writes).toBeGreaterThan(3);
    check();
    if (round % 2 === 0) continue;
    await store.close();
    store = await LmdbStore.open(disk, runtime);
    check();
  }
  await store.close();
});

test("a compaction that is cut short at any step leaves the content as it was", async () => {
  const steps = ["open", "rename", "syncDirectory"] as const;
  for (const step of steps) {
    const disk = newDisk(`cut at ${step}`);
    const failing: Disk = Object.create(disk, {
      [step]: { value: () => Promise.reject(new Error(`no ${step}`)) },
    }) as Disk;
    let isCut = false;
    const cut = new Proxy(disk, {
      get: (_target, name) => {
        const found: unknown = Reflect.get(isCut ? failing : disk, name);
        return typeof found === "function" ? (found.bind(disk) as unknown) : found;
      },
    });
    const store = await LmdbStore.open(cut, runtime);
    await fill(store, 0, 1_000, 1);
    isCut = true;
    const cause: unknown = step === "open" ? expect.any(Error) : expect.any(SimulatedCrash);
    await expect(store.compact()).rejects.toMatchObject({ cause });
    isCut = false;
    if (step === "open") await fill(store, 1_000, 1_001, 1);
    await store.close();
    const again = await LmdbStore.open(disk, runtime);
    expect(countOf(again)).toBe(step === "open" ? 1_001 : 1_000);
    expect(fs.readdirSync(disk.root)).not.toContain("store.mdb.compact");
    await again.close();
  }
});

test("keys and bounds of any length can be asked for", async () => {
  const store = await LmdbStore.open(newDisk("long"), runtime);
  await fill(store, 0, 3, 1);
  const long = Buffer.concat([key(1), Buffer.alloc(5_000, "m")]);
  const found = (start: Buffer, end: Buffer, reverse: boolean) => {
    const keys: Buffer[] = [];
    store.scan("newest", { start, end, reverse }, (each) => keys.push(Buffer.from(each)) > 0);
    return keys;
  };
  try {
    expect(found(long, key(9), false)).toEqual([key(2)]);
    expect(found(long, key(9), true)).toEqual([key(2)]);
    expect(found(key(0), long, false)).toEqual([key(0), key(1)]);
    expect(found(key(0), long, true)).toEqual([key(1), key(0)]);
    for (const reverse of [false, true]) expect(found(long, long, reverse)).toEqual([]);
    expect(store.get("newest", long)).toBeUndefined();
  } finally {
    await store.close();
  }
});
