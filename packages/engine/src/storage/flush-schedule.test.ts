import { expect, test } from "vitest";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { FlushSchedule, type Growth } from "./flush-schedule.ts";

const layer = { intentCount: 0 };
const nothing: Growth = { singleBytes: 0, pointBytes: 0, runBytes: 0, layerCount: 0 };
const mebibyte = 2 ** 20;

/** When the node first flushes, if so many bytes are written ten times a second. */
async function firstFlushMs(nodeId: number, bytes: number): Promise<number> {
  const clock = new SimClock();
  let flushedAtMs: number | undefined;
  const flush = () => {
    flushedAtMs ??= clock.monotonicMs();
    return Promise.resolve();
  };
  const runtime = simRuntime(1, { clock });
  const schedule = new FlushSchedule(runtime, { nodeId }, { flush, isQueued: () => false });
  for (;;) {
    schedule.grew(layer, { ...nothing, singleBytes: bytes });
    await clock.run(clock.sleep(100));
    if (flushedAtMs !== undefined) return flushedAtMs;
  }
}

test.each([5_000, 100_000])(
  "replicas of %i bytes a write flush one after the other",
  async (bytes) => {
    const [third = 0, second = 0, first = 0] = await Promise.all(
      [3, 2, 1].map((id) => firstFlushMs(id, bytes)),
    );
    expect(Math.min(second - third, first - second)).toBeGreaterThanOrEqual(500);
    expect(first).toBeLessThanOrEqual(10_000);
  },
);

/** When the node flushes, if these are applied 100 ms after each other. */
async function flushesMs(growths: readonly Partial<Growth>[]): Promise<readonly number[]> {
  const clock = new SimClock();
  const startMs = clock.monotonicMs();
  const flushes: number[] = [];
  const flush = () => {
    flushes.push(clock.monotonicMs() - startMs);
    schedule.began();
    return Promise.resolve();
  };
  const schedule = new FlushSchedule(
    simRuntime(1, { clock }),
    {},
    { flush, isQueued: () => false },
  );
  for (const growth of growths) {
    schedule.grew(layer, { ...nothing, ...growth });
    await clock.run(clock.sleep(100));
  }
  await clock.run(clock.sleep(20_000));
  return flushes;
}

const times = (length: number, growth: Partial<Growth>) => Array.from({ length }, () => growth);

test.each([
  ["a commit that fills the overlay waits for calm", [{ singleBytes: 5 * mebibyte }], 500],
  ["or for the next write", [{ singleBytes: 5 * mebibyte }, { singleBytes: 1 }], 100],
  ["a small run waits as a single write does", [{ runBytes: mebibyte }], 500],
  ["a larger one waits longer", [{ runBytes: 10 * mebibyte }], 1_500],
  ["but not for more than three seconds", [{ runBytes: 60 * mebibyte }], 3_000],
  ["runs fill the overlay at 64 MiB", times(8, { runBytes: 8 * mebibyte }), 700],
  [
    "together with single writes",
    [{ runBytes: 32 * mebibyte }, { singleBytes: 2 * mebibyte }],
    100,
  ],
  ["or with twelve layers", times(12, { runBytes: mebibyte, layerCount: 1 }), 1_100],
  ["small commits fill it at 12 MiB", times(12, { pointBytes: mebibyte }), 1_100],
  ["and keep it from being calm", times(12, { pointBytes: 100_000 }), 2_000],
])("%s", async (_, growths, flushedAtMs) => {
  expect(await flushesMs(growths)).toEqual([flushedAtMs]);
});

test("an overlay that is full of small commits is as overdue as one that is full of others", () => {
  const flushes = { flush: () => Promise.resolve(), isQueued: () => false };
  const schedule = new FlushSchedule(simRuntime(1), {}, flushes);
  const overdueMebibytes = (bytes: number) =>
    schedule.overdueBytes([{ bytes, pointBytes: bytes, runBytes: 0 }]) / mebibyte;
  expect(overdueMebibytes(12 * mebibyte)).toBeCloseTo(4);
  expect(overdueMebibytes(40 * mebibyte)).toBeCloseTo(32);
});

/** The schedule at its first flush, if this is applied ten times a second until then, or so many times. */
async function atFirstFlush(growth: Partial<Growth>, count = Infinity): Promise<FlushSchedule> {
  const clock = new SimClock();
  let hasFlushed = false;
  const flush = () => {
    hasFlushed = true;
    schedule.asked();
    schedule.began();
    return Promise.resolve();
  };
  const runtime = simRuntime(1, { clock });
  const schedule = new FlushSchedule(runtime, {}, { flush, isQueued: () => false });
  for (let time = 0; ; time++) {
    if (time < count) schedule.grew(layer, { ...nothing, ...growth });
    await clock.run(clock.sleep(100));
    if (hasFlushed) return schedule;
  }
}

test.each([
  ["beside a moderate stream of small commits", { pointBytes: 50_000 }, Infinity, "leisurely"],
  ["beside a stream that nearly fills the overlay", { pointBytes: 110_000 }, Infinity, "gentle"],
  ["beside a stream with runs", { pointBytes: 5_000, runBytes: 5_000 }, Infinity, "gentle"],
  ["once the writes have calmed down", { pointBytes: 50_000 }, 30, "gentle"],
])("the pace of a flush %s", async (_, growth, count, pace) => {
  expect((await atFirstFlush(growth, count)).paceOf({ hasWaiting: false })).toBe(pace);
});

test("a leisurely flush ceases to be so when somebody waits for it", async () => {
  const schedule = await atFirstFlush({ pointBytes: 50_000 });
  expect(schedule.paceOf({ hasWaiting: true })).toBe("urgent");
  schedule.asked();
  expect(schedule.paceOf({ hasWaiting: false })).toBe("gentle");
});
