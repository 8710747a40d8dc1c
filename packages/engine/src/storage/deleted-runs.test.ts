import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { SimDisk } from "#runtime/sim/sim-disk.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { sampledCount } from "#testing/sampled.ts";
import { collectGarbage } from "./garbage.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import type { OrderedRange, TableName } from "./ordered-store.ts";
import { Store } from "./store.ts";
import { copyAsRun, decodeRunBatch, encodeWriteBatch } from "./write-batch.ts";

const at = (wallMs: number): Timestamp => ({ wallMs, logical: 0 });
const keyOf = (number: number) => Buffer.from(String(number).padStart(4, "0"));
const numberOf = (key: Uint8Array) => Number(Buffer.from(key).toString());

/** Counts the rows that scans look at. */
class CountingStore extends MemoryStore {
  visits = 0;

  override scan(
    table: TableName,
    range: OrderedRange,
    visit: (key: Buffer, value: Buffer) => boolean,
  ): void {
    super.scan(table, range, (key, value) => {
      this.visits++;
      return visit(key, value);
    });
  }
}

async function openWorld(seed: number) {
  const clock = new SimClock();
  const random = new SimRandom(seed);
  const runtime = simRuntime(seed, { clock, random });
  const disk = new SimDisk(clock.time, random).attach();
  const backend = new CountingStore(clock, new MemoryTables());
  const store = await clock.run(Store.open(runtime, disk, backend, { flushIntervalMs: 1e9 }));
  let index = 0;
  const write = (timestamp: Timestamp, numbers: readonly number[], value: string | undefined) => {
    const writes = numbers.map((number) => ({
      key: keyOf(number),
      value: value === undefined ? undefined : Buffer.from(value),
    }));
    const batch = { timestamp, tag: Buffer.alloc(8), writes };
    const run = ++index % 2 === 0 ? decodeRunBatch(encodeWriteBatch(batch), 8) : undefined;
    const change = run === undefined ? { batch } : { runBatches: [run] };
    store.apply({ rangeId: 1, appliedIndex: index, ...change });
  };
  return { clock, random, backend, store, write };
}

test("scans find what is there among runs of deleted keys, at any time and in both directions", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: 2 ** 31 }), async (seed) => {
      const { clock, random, store, write } = await openWorld(seed);
      const versions = new Map<number, { ts: number; value: string | undefined }[]>();
      let collected = 0;
      for (let ts = 1; ts <= 60; ts++) {
        const first = random.integer(500);
        const count = random.chance(0.5) ? 1 + random.integer(3) : random.integer(300);
        const numbers = Array.from({ length: count }, (_, place) => first + place);
        const value = random.chance(0.4) ? `at ${ts}` : undefined;
        write(at(ts), numbers, value);
        for (const number of numbers) {
          versions.set(number, [...(versions.get(number) ?? []), { ts, value }]);
        }
        if (random.chance(0.6)) await clock.run(store.flush());
        if (random.chance(0.1)) {
          collected = ts - 5;
          const everything = { start: keyOf(0), end: undefined };
          const options = { withLoneTombstones: true };
          if (collected > 0) {
            await clock.run(collectGarbage(store, everything, at(collected), options));
          }
        }
        for (let read = 0; read < 4; read++) {
          const readAt = Math.max(collected, ts - random.integer(random.chance(0.5) ? 2 : 20), 1);
          const start = random.chance(0.5) ? 0 : random.integer(800);
          const end = random.chance(0.3) ? undefined : random.pick([900, random.integer(900)]);
          const reverse = random.chance(0.4);
          const found: [number, string][] = [];
          const span = { start: keyOf(start), end: end === undefined ? undefined : keyOf(end) };
          for (let rest: Span | undefined = span; rest !== undefined;) {
            const rowsMax = random.chance(0.5) ? 1 + random.integer(50) : undefined;
            const part = store.scan({ span: rest, timestamp: at(readAt), rowsMax, reverse });
            for (const row of part.rows) found.push([numberOf(row.key), String(row.value)]);
            ({ rest } = part);
          }
          const expected = [...versions]
            .filter(([number]) => number >= start && (end === undefined || number < end))
            .sort(([a], [b]) => (reverse ? b - a : a - b))
            .flatMap(([number, all]): [number, string][] => {
              const seen = all.findLast((version) => version.ts <= readAt)?.value;
              return seen === undefined ? [] : [[number, seen]];
            });
          expect(found).toEqual(expected);
        }
      }
    }),
    { numRuns: sampledCount(12) },
  );
}, 60_000);

test("the next job of a queue is found at once, however many went through it", async () => {
  const { clock, backend, store, write } = await openWorld(1);
  const jobs = Array.from({ length: 9_000 }, (_, number) => number);
  write(at(1), jobs, "job");
  write(at(2), jobs.slice(0, 5_000), undefined);
  await clock.run(store.flush());
  const next = (reverse = false) => {
    backend.visits = 0;
    const span = { start: keyOf(0), end: reverse ? keyOf(5_000) : undefined };
    const { rows } = store.scan({ span, timestamp: at(9_000), rowsMax: 1, reverse });
    return { job: rows[0] && numberOf(rows[0].key), visits: backend.visits };
  };
  expect(next()).toEqual({ job: 5_000, visits: 5_001 });
  expect(next()).toEqual({ job: 5_000, visits: 1 });
  expect(next(true)).toEqual({ job: undefined, visits: 1 });
  for (let job = 5_000; job < 5_100; job++) {
    write(at(job), [job], undefined);
    if (job % 10 === 0) await clock.run(store.flush());
    const { rows } = store.scan({
      span: { start: keyOf(0), end: undefined },
      timestamp: at(job),
      rowsMax: 1,
    });
    expect(rows.map(({ key }) => numberOf(key))).toEqual([job + 1]);
  }
  expect(next().visits).toBeLessThan(110);
  expect(next().visits).toBeLessThan(12);
});

test("jobs that are done and not flushed yet are passed once, and a job that comes in among them is found", async () => {
  const { clock, backend, store, write } = await openWorld(2);
  const jobs = Array.from({ length: 1_000 }, (_, number) => number);
  write(at(1), jobs, "job");
  await clock.run(store.flush());
  const next = (readAt: number) => {
    backend.visits = 0;
    const span = { start: keyOf(0), end: keyOf(2_000) };
    const { rows } = store.scan({ span, timestamp: at(readAt), rowsMax: 1 });
    return { job: rows[0] && numberOf(rows[0].key), visits: backend.visits };
  };
  write(at(2), jobs.slice(0, 300), undefined);
  expect([next(2), next(2)]).toEqual([
    { job: 300, visits: 301 },
    { job: 300, visits: 1 },
  ]);
  write(at(3), jobs.slice(300, 600), undefined);
  expect([next(3), next(3)]).toEqual([
    { job: 600, visits: 301 },
    { job: 600, visits: 1 },
  ]);
  expect([next(2), next(1)]).toEqual([
    { job: 300, visits: 1 },
    { job: 0, visits: 1 },
  ]);
  write(at(4), [450], "again");
  // A reader that cannot see the job must not conclude that there is none.
  expect([next(3).job, next(4).job, next(2).job]).toEqual([600, 450, 300]);
});

test("the last row below those that are deleted and not flushed yet is found at once, also one that comes in among them", async () => {
  const { clock, backend, store, write } = await openWorld(3);
  const rows = Array.from({ length: 1_000 }, (_, number) => number);
  write(at(1), rows, "row");
  await clock.run(store.flush());
  const last = (readAt: number) => {
    backend.visits = 0;
    const span = { start: keyOf(0), end: keyOf(2_000) };
    const [row] = store.scan({ span, timestamp: at(readAt), rowsMax: 1, reverse: true }).rows;
    return { row: row && numberOf(row.key), visits: backend.visits };
  };
  write(at(2), rows.slice(300), undefined);
  expect([last(2), last(2), last(1)]).toEqual([
    { row: 299, visits: 701 },
    { row: 299, visits: 1 },
    { row: 999, visits: 1 },
  ]);
  write(at(3), [450], "again");
  expect([last(2).row, last(3).row]).toEqual([299, 450]);
});

test("jobs that are done are passed once while later ones are still intents, which no other scan takes for versions", async () => {
  const { clock, backend, store, write } = await openWorld(4);
  const jobs = Array.from({ length: 1_000 }, (_, number) => number);
  write(at(1), jobs, "job");
  await clock.run(store.flush());
  for (const job of jobs.slice(0, 300)) write(at(2), [job], undefined);
  const next = (numbers: readonly number[], value?: Buffer) => {
    backend.visits = 0;
    const span = { start: keyOf(0), end: keyOf(2_000) };
    const run = copyAsRun(numbers.map((number) => ({ key: keyOf(number), value })));
    const intents = run !== undefined && numbers.length > 0 ? [run] : undefined;
    const [row] = store.scan({ span, timestamp: at(3), rowsMax: 500 }, intents).rows;
    return { job: row && numberOf(row.key), visits: backend.visits };
  };
  const loaded = Buffer.from("loaded");
  expect([next([1_500], loaded), next([1_500], loaded)]).toEqual([
    { job: 300, visits: 800 },
    { job: 300, visits: 500 },
  ]);
  expect([next([100], loaded).job, next([]).job]).toEqual([100, 300]);
  expect([next(jobs.slice(300, 600)).job, next([]).job]).toEqual([600, 300]);
});
