import { expect, test } from "vitest";
import { HeapWatch } from "./heap-watch.ts";

/** A collection takes 100 ms, and leaves `alive`. */
function watched(fractions: { fraction: number; survivedFraction: number; alive: number }) {
  const heap = {
    ...fractions,
    nowMs: 0,
    collections: 0,
    collect() {
      heap.fraction = heap.survivedFraction = heap.alive;
      heap.nowMs += 100;
      heap.collections++;
    },
  };
  return { heap, watch: new HeapWatch(heap, { monotonicMs: () => heap.nowMs }) };
}

test.each([
  ["is below the limit", { fraction: 0.4, survivedFraction: 0.3, alive: 0.4 }, false, 0],
  ["has its usual garbage", { fraction: 0.7, survivedFraction: 0.3, alive: 0.3 }, false, 0],
  ["is nearly full of garbage", { fraction: 0.85, survivedFraction: 0.3, alive: 0.3 }, false, 1],
  ["was full until a query ended", { fraction: 0.7, survivedFraction: 0.7, alive: 0.1 }, false, 1],
  [
    "has filled up since its last collection",
    { fraction: 0.85, survivedFraction: 0.3, alive: 0.8 },
    true,
    1,
  ],
])("a heap that %s", (_, fractions, isFuller, collections) => {
  const { heap, watch } = watched(fractions);
  expect(watch.isFullerThan(0.5)).toBe(isFuller);
  expect(heap.collections).toBe(collections);
});

test("nobody is refused for the garbage of a statement that has just been refused", () => {
  const { heap, watch } = watched({ fraction: 0.1, survivedFraction: 0.1, alive: 0.1 });
  for (let culprit = 0; culprit < 3; culprit++, heap.nowMs += 1_000) {
    heap.fraction = heap.alive = 0.88;
    expect(watch.isFullerThan(0.75)).toBe(true);
    heap.alive = 0.1;
    expect(watch.isFullerThan(0.85)).toBe(false);
  }
});

test("a heap that stays full is collected ever more rarely, but often enough to notice relief", () => {
  const { heap, watch } = watched({ fraction: 0.7, survivedFraction: 0.7, alive: 0.7 });
  for (; heap.nowMs < 60_000; heap.nowMs += 50) expect(watch.isFullerThan(0.5)).toBe(true);
  expect(heap.collections).toBeLessThan(20);
  heap.alive = 0.1;
  heap.nowMs += 6_400;
  expect(watch.isFullerThan(0.5)).toBe(false);
});
