import * as fc from "fast-check";
import { expect, test } from "vitest";
import { BatchSize } from "./batch-size.ts";

const knobs = { writeBatchEntriesMax: 1_024, writeBatchBytesMax: 1_048_576 };
const full = (size: BatchSize) => ({ rows: size.rowsMax, bytes: 100 });

test("a slow or failed batch halves it, fast ones bring it back, small ones say nothing", () => {
  const size = new BatchSize(knobs);
  size.observed(full(size), 300);
  expect(size).toMatchObject({ rowsMax: 512, bytesMax: 524_288 });
  size.observed(full(size), Infinity);
  expect(size.rowsMax).toBe(256);
  size.observed({ rows: 1, bytes: 10 }, 5_000);
  size.observed({ rows: 1, bytes: 10 }, 1);
  size.observed(full(size), 100);
  expect(size.rowsMax).toBe(256);
  for (let turn = 0; turn < 7; turn++) size.observed(full(size), 10);
  expect(size.rowsMax).toBe(1_024);
});

test("never above the knobs, which hold at once when they change, and never nothing", async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.record({ tookMs: fc.nat(400), rowsMax: fc.integer({ min: 1, max: 5_000 }) })),
      (steps) => {
        const live = { ...knobs };
        const size = new BatchSize(live);
        for (const { tookMs, rowsMax } of steps) {
          live.writeBatchEntriesMax = rowsMax;
          expect(size.rowsMax).toBeLessThanOrEqual(rowsMax);
          expect(size.rowsMax).toBeGreaterThanOrEqual(Math.max(1, Math.floor(rowsMax / 16)));
          size.observed(full(size), tookMs);
        }
      },
    ),
  );
});
