import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareTimestamps, type Timestamp } from "#base/hlc.ts";
import { keyMin } from "#base/keys.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { SimTime } from "#runtime/sim/sim-time.ts";
import { collectGarbage } from "./garbage.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { Store } from "./store.ts";
import { groupKey, ungroupKey } from "./version-codec.ts";
import { decodeRunBatch, encodeWriteBatch } from "./write-batch.ts";

const at = (wallMs: number): Timestamp => ({ wallMs, logical: 0 });
const everything = { start: keyMin, end: undefined };

interface World {
  readonly time: SimTime;
  readonly tables: MemoryTables;
  readonly store: Store;
}

async function openWorld(tables = new MemoryTables()): Promise<World> {
  const time = new SimTime();
  const clock = new SimClock(time, 0);
  const runtime = simRuntime(1, { clock });
  const disk = new SimDisk(time, new SimRandom(1));
  const backend = new MemoryStore(clock, tables);
  const opening = Store.open(runtime, disk.attach(), backend, { knobs: { diskReserveBytes: 0 } });
  const store = await time.run(opening);
  return { time, tables, store };
}

function rowCount({ tables }: World, table: "newest" | "history"): number {
  return [...tables.tables[table].entries()].length;
}

// A run puts a new pack in the place of the old one. Other writes hide its rows.
test.each([
  { how: "one by one", packCount: 0 },
  { how: "in a run", packCount: 1 },
])(
  "rows of a pack that are all replaced or deleted $how go once nobody can read them",
  async ({ how, packCount }) => {
    const world = await openWorld();
    const { store, time, tables } = world;
    store.packIn("both");
    const keys = Array.from({ length: 20 }, (_, number) => Buffer.from(`key ${number + 10}`));
    const write = async (wallMs: number, valueOf: (number: number) => Buffer | undefined) => {
      const writes = keys.map((key, number) => ({ key, value: valueOf(number) }));
      const batch = { timestamp: at(wallMs), tag: new Uint8Array(8), writes };
      const isRun = wallMs !== 2 || how === "in a run";
      const run = isRun ? decodeRunBatch(encodeWriteBatch(batch), 1) : undefined;
      store.apply({
        rangeId: 1,
        appliedIndex: wallMs,
        ...(run ? { runBatches: [run] } : { batch }),
      });
      await time.run(store.flush());
    };
    await write(1, () => Buffer.from("first"));
    await write(2, (number) => (number % 2 === 0 ? Buffer.from("second") : undefined));
    await time.run(collectGarbage(store, everything, at(1)));
    expect(tables.tables.pack.size).toBe(1);
    await time.run(collectGarbage(store, everything, at(2)));
    expect(tables.tables.pack.size).toBe(packCount);
    const { rows } = store.scan({ span: everything, timestamp: at(2) });
    expect(rows.map(({ value }) => Buffer.from(value).toString())).toEqual(
      Array(10).fill("second"),
    );
    await write(3, () => undefined);
    await time.run(collectGarbage(store, everything, at(3), { withLoneTombstones: true }));
    expect(tables.tables.pack.size + rowCount(world, "newest") + rowCount(world, "history")).toBe(
      0,
    );
  },
);

test("a grouped key gives back its key", async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), (key) => {
      expect(Buffer.compare(ungroupKey(groupKey(key, 8)), key)).toBe(0);
    }),
  );
});

/**
 * Reads at the threshold and above see the same before and after, at whatever point it is cut short;
 * and of what they cannot see nothing is left.
 */
test("what reads at the threshold can see stays, the rest goes", async () => {
  const writes = fc.array(
    fc.record({
      key: fc.constantFrom("a", "b", "bb", "c-long-key-of-several-groups", "d"),
      value: fc.option(fc.string({ maxLength: 3 }), { nil: undefined }),
      isFlushed: fc.boolean(),
    }),
    { maxLength: 30 },
  );
  await fc.assert(
    fc.property(
      writes,
      fc.nat(32),
      fc.integer({ min: 1, max: 5 }),
      fc.nat(6),
      async (history, threshold, rowsMax, slicesMax) => {
        const world = await openWorld();
        const { store, time } = world;
        const keys = new Set(history.map(({ key }) => key));
        for (const [index, { key, value, isFlushed }] of history.entries()) {
          store.apply({
            rangeId: 1,
            appliedIndex: index + 1,
            batch: {
              timestamp: at(index + 1),
              tag: new Uint8Array(8),
              writes: [
                {
                  key: Buffer.from(key),
                  value: value === undefined ? undefined : Buffer.from(value),
                },
              ],
            },
          });
          if (isFlushed) await time.run(store.flush());
        }
        const seen = (): string => {
          const lines: string[] = [];
          for (const key of keys) {
            for (let ts = threshold; ts <= history.length + 1; ts++) {
              const value = store.get(Buffer.from(key), at(ts));
              lines.push(
                `${key}@${ts}=${value === undefined ? "-" : Buffer.from(value).toString()}`,
              );
            }
          }
          return lines.join(" ");
        };
        const before = seen();
        let slices = 0;
        const isCancelled = () => slices++ >= slicesMax;
        await time.run(collectGarbage(store, everything, at(threshold), { rowsMax, isCancelled }));
        expect(seen()).toBe(before);
        await time.run(store.flush());
        const options = { rowsMax, withLoneTombstones: true };
        await time.run(collectGarbage(store, everything, at(threshold), options));
        expect(seen()).toBe(before);

        let expectedRows = 0;
        for (const key of keys) {
          const versions = history.flatMap((write, index) =>
            write.key === key ? [{ timestamp: at(index + 1), value: write.value }] : [],
          );
          const visible = versions.findLastIndex(
            ({ timestamp }) => compareTimestamps(timestamp, at(threshold)) <= 0,
          );
          const kept = versions.slice(Math.max(visible, 0));
          if (visible !== -1 && kept[0]?.value === undefined) kept.shift();
          expectedRows += kept.length;
        }
        expect(rowCount(world, "newest") + rowCount(world, "history")).toBe(expectedRows);
      },
    ),
    { numRuns: 300 },
  );
});
