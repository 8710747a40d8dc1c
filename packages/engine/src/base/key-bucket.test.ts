import * as fc from "fast-check";
import { expect, test } from "vitest";
import { bucketOf, bucketsMax, getBucket, setBucket } from "./key-bucket.ts";
import { KeyWriter } from "./key-encoding.ts";

test("rows lie where they did: buckets never change", () => {
  const buckets = [0, 1, 2, 1_000_000].map((id) => {
    const key = new KeyWriter().integer(id).finish();
    return [bucketOf(key, 0, 32), bucketOf(key, 0, 65_535)];
  });
  expect(buckets).toMatchInlineSnapshot(`
    [
      [
        29,
        48704,
      ],
      [
        0,
        17255,
      ],
      [
        0,
        64120,
      ],
      [
        3,
        42618,
      ],
    ]
  `);
});

test("keys in a row spread over the buckets, from wherever they begin", async () => {
  const starts = fc.integer({ min: -1_000_000_000, max: 1_000_000_000 });
  const steps = fc.constantFrom(1, 2, 10, 256, 1_000);
  const bucketCounts = fc.constantFrom(2, 3, 8, 16, 32, 60);
  await fc.assert(
    fc.property(starts, steps, bucketCounts, (start, step, buckets) => {
      const rowsPerBucket = 200;
      const counts = new Array<number>(buckets).fill(0);
      for (let row = 0; row < buckets * rowsPerBucket; row++) {
        const key = new KeyWriter().integer(start + row * step).finish();
        const bucket = bucketOf(key, 0, buckets);
        counts[bucket] = (counts[bucket] ?? 0) + 1;
      }
      // Chance alone stays within seven standard deviations, of 14 each.
      expect(Math.min(...counts)).toBeGreaterThan(rowsPerBucket / 2);
      expect(Math.max(...counts)).toBeLessThan(rowsPerBucket * 1.5);
    }),
    { numRuns: 60 },
  );
});

test("a bucket is read back from where it was written", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 0, max: bucketsMax - 1 }), (bucket) => {
      const key = Uint8Array.of(2, 0, 0, 9);
      setBucket(key, 1, bucket);
      expect([key[0], getBucket(key, 1), key[3]]).toEqual([2, bucket, 9]);
    }),
  );
});
