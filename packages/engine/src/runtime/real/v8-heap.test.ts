import { expect, test } from "vitest";
import { oldSpaceBytesIn, V8Buffers } from "./v8-heap.ts";

test("buffers count for as long as they are alive", () => {
  const buffers = new V8Buffers(() => 2 ** 30);
  buffers.collect();
  const before = buffers.survivedFraction;
  const kept = Array.from({ length: 4 }, () => new ArrayBuffer(2 ** 26));
  buffers.collect();
  expect(buffers.survivedFraction - before).toBeCloseTo(0.25, 1);
  kept.length = 0;
  buffers.collect();
  expect(buffers.survivedFraction - before).toBeCloseTo(0, 1);
});

test.each([
  ["", undefined],
  ["--max-old-space-size=0", undefined],
  ["--max-old-space-size=256 --enable-source-maps", 256 * 2 ** 20],
  ["--max-old-space-size=256 --max_old_space_size=8192", 8192 * 2 ** 20],
])("the old generation's size in the options %j is %s", (options, bytes) => {
  expect(oldSpaceBytesIn(options)).toBe(bytes);
});
