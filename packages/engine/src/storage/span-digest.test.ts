import * as fc from "fast-check";
import { expect, test } from "vitest";
import { compareTimestamps, isBefore, type Timestamp } from "#base/hlc.ts";
import { keyMin } from "#base/keys.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { collectGarbage } from "./garbage.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { DigestWalk } from "./span-digest.ts";
import { Store } from "./store.ts";

const everything = { start: keyMin, end: undefined };
const at = (wallMs: number): Timestamp => ({ wallMs, logical: 0 });

interface Write {
  readonly key: string;
  readonly value: string | undefined;
  readonly isFlushed: boolean;
}

/** A store that was given these writes, and flushed after some of them. */
async function fill(writes: readonly Write[], format: 1 | 2) {
  const clock = new SimClock();
  const disk = new SimDisk(clock.time, new SimRandom(1)).attach();
  const backend = new MemoryStore(clock, new MemoryTables());
  const options = { knobs: { diskReserveBytes: 0 }, format };
  const store = await clock.run(Store.open(simRuntime(1, { clock }), disk, backend, options));
  for (const [index, { key, value, isFlushed }] of writes.entries()) {
    store.apply({
      rangeId: 1,
      appliedIndex: index + 1,
      batch: {
        timestamp: at(index + 1),
        tag: Buffer.alloc(8, index),
        writes: [
          { key: Buffer.from(key), value: value === undefined ? undefined : Buffer.from(value) },
        ],
      },
    });
    if (isFlushed) await clock.run(store.flush());
  }
  await clock.run(store.flush());
  const digest = (threshold: Timestamp, keysPerSlice: number) => {
    const walk = new DigestWalk(backend, store.integrity, everything, threshold);
    while (walk.next(keysPerSlice) !== undefined);
    return walk.digest;
  };
  return { clock, backend, store, digest };
}

/** What reads at the threshold and later can tell apart, as a plain list. */
function visible(writes: readonly Write[], threshold: Timestamp): readonly unknown[] {
  const found: unknown[] = [];
  for (const key of ["a", "a-long-key-of-several-groups", "b", "bb", "d"]) {
    const versions = writes
      .map((write, index) => ({ ...write, timestamp: at(index + 1) }))
      .filter((write) => write.key === key)
      .sort((a, b) => compareTimestamps(b.timestamp, a.timestamp));
    for (const { value, timestamp } of versions) {
      const isLast = !isBefore(threshold, timestamp);
      if (!isLast || value !== undefined) found.push([key, timestamp.wallMs, value]);
      if (isLast) break;
    }
  }
  return found;
}

const writesOf = fc.array(
  fc.record({
    key: fc.constantFrom("a", "b", "bb", "a-long-key-of-several-groups", "d"),
    value: fc.option(fc.string({ maxLength: 2 }), { nil: undefined }),
    isFlushed: fc.boolean(),
  }),
  { maxLength: 20 },
);

test("two stores have the same sum exactly when reads can tell no difference", async () => {
  await fc.assert(
    fc.property(
      writesOf,
      fc.nat(20),
      fc.integer({ min: 1, max: 6 }),
      fc.option(fc.record({ place: fc.nat(), value: fc.string({ maxLength: 2 }) }), {
        nil: undefined,
      }),
      async (writes, wallMs, keysPerSlice, change) => {
        const threshold = at(wallMs);
        const others = writes.map((write, index) =>
          change !== undefined && index === change.place % writes.length
            ? { ...write, value: change.value, isFlushed: !write.isFlushed }
            : write,
        );
        const one = await fill(writes, 1);
        const other = await fill(others, 2);
        await other.clock.run(
          collectGarbage(other.store, everything, threshold, { withLoneTombstones: true }),
        );
        const expected = visible(writes, threshold);
        const digest = one.digest(threshold, keysPerSlice);
        expect(digest.versions).toBe(expected.length);
        const isSame = JSON.stringify(expected) === JSON.stringify(visible(others, threshold));
        expect(other.digest(threshold, 100).sum === digest.sum).toBe(isSame);
      },
    ),
    { numRuns: 200 },
  );
});

test("the history of one key is summed up in slices, too", async () => {
  const writes = Array.from({ length: 300 }, (_, n) => ({
    key: n % 30 === 0 ? `${n}` : "2",
    value: n % 7 === 0 ? undefined : `${n}`,
    isFlushed: false,
  }));
  const { backend, store } = await fill(writes, 2);
  const walk = new DigestWalk(backend, store.integrity, everything, at(50));
  let slices = 0;
  while (walk.next(4) !== undefined) slices++;
  // Replicas of different releases compare their sums.
  expect(walk.digest).toEqual({ sum: 1705534007315852472n, versions: 251 });
  expect(slices).toBeGreaterThan(70);
});
