import { expect, test } from "vitest";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { FlushedLayers } from "./flushed-layers.ts";
import type { FlushPace } from "./flush-schedule.ts";
import { Integrity } from "./integrity.ts";
import { LayerFlusher } from "./layer-flusher.ts";
import { MemoryStore, MemoryTables } from "./memory-store.ts";
import { OverlayLayer } from "./overlay.ts";
import { PackedStore } from "./packed-store.ts";

/** On it, every look at the clock comes after a slice's time. */
class SlowClock extends SimClock {
  #nowMs = 0;
  yieldCount = 0;

  override monotonicMs(): number {
    this.#nowMs += 10;
    return this.#nowMs;
  }

  override yield(): Promise<void> {
    this.yieldCount++;
    return super.yield();
  }
}

/** Flushes so many rows of this length. */
async function flush(count: number, length: number, pace: FlushPace): Promise<SlowClock> {
  const clock = new SlowClock();
  const backend = new PackedStore(new MemoryStore(clock, new MemoryTables()), 8);
  const flusher = new LayerFlusher({
    clock,
    backend,
    ranges: new Map(),
    flushed: new FlushedLayers(clock, { wallMs: 0, logical: 0 }),
    integrity: new Integrity(2),
    rowsMax: 3_000,
    pace: () => pace,
    expectsKeysIn: () => false,
  });
  const layer = new OverlayLayer();
  const writes = Array.from({ length: count }, (_each, at) => ({
    key: Buffer.from([at]),
    value: Buffer.alloc(length, at),
  }));
  const batch = { timestamp: { wallMs: 1, logical: 0 }, tag: Buffer.alloc(8), writes };
  layer.add(1, batch, 0, count);
  await clock.run(flusher.write(layer));
  expect(backend.get("newest", Buffer.from([count - 1]))?.length).toBeGreaterThan(length);
  return clock;
}

test.each([
  ["after each long row", 50, 100_000, 50],
  ["within a very long one", 1, 3_000_000, 20],
])("a flush lets others in %s", async (_, count, length, yieldsMin) => {
  expect((await flush(count, length, "urgent")).yieldCount).toBeGreaterThanOrEqual(yieldsMin);
});

test("a flush rests between its steps, unless other work waits for it", async () => {
  // The simulated time goes on only while somebody sleeps.
  const restedMs = async (pace: FlushPace) =>
    SimClock.prototype.monotonicMs.call(await flush(50, 10, pace));
  const gentleMs = await restedMs("gentle");
  expect(gentleMs - (await restedMs("urgent"))).toBeGreaterThanOrEqual(45);
  expect(await restedMs("leisurely")).toBeGreaterThanOrEqual(gentleMs + 90);
});
