import { expect, test } from "vitest";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { FlushSchedule } from "./flush-schedule.ts";
import { OverlayLayer } from "./overlay.ts";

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
  const layer = new OverlayLayer();
  for (let wallMs = 1; flushedAtMs === undefined; wallMs++) {
    const writes = [{ key: Uint8Array.of(1, wallMs), value: new Uint8Array(bytes) }];
    layer.add(1, { timestamp: { wallMs, logical: 0 }, tag: new Uint8Array(8), writes }, 0, 1);
    schedule.grew(layer, bytes);
    await clock.run(clock.sleep(100));
  }
  return flushedAtMs;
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

test.each([
  { more: "nothing", flushedAtMs: 500 },
  { more: "a small write", flushedAtMs: 100 },
])(
  "a commit that fills a layer is flushed later if $more follows",
  async ({ more, flushedAtMs }) => {
    const clock = new SimClock();
    const flushes: number[] = [];
    const flush = () => {
      flushes.push(clock.monotonicMs());
      schedule.began();
      return Promise.resolve();
    };
    const runtime = simRuntime(1, { clock });
    const schedule = new FlushSchedule(
      runtime,
      { overlayBytesMax: 1_000 },
      { flush, isQueued: () => false },
    );
    const write = (bytes: number): void => {
      const layer = new OverlayLayer();
      const writes = [{ key: Uint8Array.of(1), value: new Uint8Array(bytes) }];
      layer.add(1, { timestamp: { wallMs: 1, logical: 0 }, tag: new Uint8Array(8), writes }, 0, 1);
      schedule.grew(layer, layer.bytes);
    };
    const startMs = clock.monotonicMs();
    write(5_000);
    await clock.run(clock.sleep(100));
    if (more !== "nothing") write(1);
    await clock.run(clock.sleep(2_000));
    expect(flushes).toEqual([startMs + flushedAtMs]);
  },
);
