import { expect, test } from "vitest";
import { MetricRegistry } from "#runtime/metric-registry.ts";
import { observeRanges } from "./range-metrics.ts";
import { nothingServed } from "./served-range.ts";

test("a scrape pauses within its walk over thousands of replicas, and names those that were written to", async () => {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs, yield: () => Promise.resolve() };
  const metrics = new MetricRegistry(clock);
  const size = 5_000;
  function* values() {
    for (let rangeId = 1; rangeId <= size; rangeId++) {
      nowMs += 0.002;
      yield {
        rangeId,
        figures: rangeId === 4_321 ? { ...nothingServed, writes: 7 } : nothingServed,
      };
    }
  }
  observeRanges(metrics, {
    clock,
    replicas: { size, values },
    leaseCount: () => size,
    figures: nothingServed,
    hlc: { refusedCount: 0 },
    store: { intentCount: 0, intentBytes: 0 },
  });

  let text = "";
  await metrics.render((piece) => void (text += piece));

  expect(text.match(/^distributed_write_shard.*/gm)).toEqual([
    'distributed_write_shard_apply_ops{shard="4321"} 7',
    "distributed_write_shard_4321_apply_ops 7",
  ]);
  expect(nowMs).toBeCloseTo(10);
  expect(metrics.read("metrics_scrape_slice_seconds_max")).toBeLessThan(0.002);
});
