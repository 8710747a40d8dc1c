import { expect, test } from "vitest";
import { V8Buffers } from "./v8-heap.ts";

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
