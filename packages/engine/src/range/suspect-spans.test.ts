import * as fc from "fast-check";
import { expect, test } from "vitest";
import { keyAfter } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import { tablePrefix } from "#base/keys.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { MemoryStore, MemoryTables } from "#storage/memory-store.ts";
import { Store } from "#storage/store.ts";
import { decodeRunBatch, encodeWriteBatch } from "#storage/write-batch.ts";
import { suspectSpans } from "./suspect-spans.ts";

const at = (wallMs: number): Timestamp => ({ wallMs, logical: 0 });
/** Each thousand lies in a table of its own. */
const keyOf = (number: number) =>
  Buffer.concat([tablePrefix(16_384 + (number >> 10)), Uint8Array.of(number >> 8, number)]);
const spanOf = (number: number) => ({ start: keyOf(number), end: keyAfter(keyOf(number)) });
const series = (from: number, length: number) => Array.from({ length }, (_, step) => from + step);
const idOf = (number: number) => Buffer.alloc(16, number);

async function open(seed: number) {
  const clock = new SimClock();
  const random = new SimRandom(seed);
  const disk = new SimDisk(clock.time, random).attach();
  const backend = new MemoryStore(clock, new MemoryTables());
  const runtime = simRuntime(seed, { clock, random });
  const store = await clock.run(Store.open(runtime, disk, backend, { flushIntervalMs: 1e9 }));
  let appliedIndex = 0;
  const write = (wallMs: number, numbers: readonly number[]) => {
    const writes = numbers.map(keyOf).map((key) => ({ key, value: key }));
    const batch = { timestamp: at(wallMs), tag: Buffer.alloc(8), writes };
    const run = random.chance(0.5) ? decodeRunBatch(encodeWriteBatch(batch), 8) : undefined;
    const change = run === undefined ? { batch } : { runBatches: [run] };
    store.apply({ rangeId: 1, appliedIndex: ++appliedIndex, ...change });
  };
  const lay = (number: number, by: number) => {
    const key = keyOf(number);
    const [id, timestamp] = [idOf(by), at(1)];
    const transaction = { id, anchorKey: key, startTimestamp: timestamp, expiration: timestamp };
    const intent = { key, value: undefined, timestamp, transaction: { ...transaction, label: "" } };
    store.apply({ rangeId: 1, appliedIndex: ++appliedIndex, intents: [{ key, intent }] });
  };
  return { clock, random, store, write, lay };
}

test("no span with a newer version or another's intent is left out, wherever those lie", async () => {
  let leftOut = 0;
  await fc.assert(
    fc.property(fc.nat(), async (seed) => {
      const { clock, random, store, write, lay } = await open(seed);
      const writtenAt = new Map<number, number>();
      const laidBy = new Map<number, number>();
      for (let now = 1; now <= 12; now++) {
        const numbers = series(random.integer(4_000), random.pick([1, 1, 30]));
        write(now, numbers);
        for (const number of numbers) writtenAt.set(number, now);
        if (random.chance(0.2)) {
          const [number, by] = [random.integer(4_000), random.pick([1, 2])];
          lay(number, by);
          laidBy.set(number, by);
        }
        if (random.chance(0.4)) await clock.run(store.flush());
        // Memory forgets what was flushed.
        if (random.chance(0.2)) await clock.time.runFor(60_000);
        const since = Math.max(0, now - random.integer(4));
        const areApart = random.chance(0.5);
        // A change is as likely at an end of the list as within it.
        const length = 256 + random.integer(1_500);
        const changed = numbers[0] ?? 0;
        const first = random.pick([changed, changed - length + 1, random.integer(3_000)]);
        const wanted = series(Math.max(0, first), length);
        if (!areApart) wanted.reverse();
        const spans = wanted.map(spanOf);
        const suspects = new Set(suspectSpans(store, { spans, areApart }, at(since), [idOf(1)]));
        const cleared = wanted.filter((_, place) => !suspects.has(spans[place] ?? spanOf(0)));
        const isTouched = (number: number) =>
          (writtenAt.get(number) ?? 0) > since || laidBy.get(number) === 2;
        expect(cleared.filter(isTouched)).toEqual([]);
        leftOut += cleared.length;
      }
    }),
    { numRuns: 25 },
  );
  expect(leftOut).toBeGreaterThan(10_000);
});

test("a stretch is not worth a walk over many times as many versions", async () => {
  const { store, write } = await open(1);
  for (const number of series(0, 4_000)) write(1, [number]);
  write(3, [5_000]);
  const suspects = (numbers: readonly number[]) =>
    suspectSpans(store, { spans: numbers.map(spanOf) }, at(2)).length;
  expect(suspects(series(0, 300))).toBe(0);
  expect(suspects(series(0, 300).map((number) => 13 * number))).toBe(300);
});
