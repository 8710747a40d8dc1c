import { expect, test } from "vitest";
import { keyAfter } from "#base/bytes.ts";
import { zeroTimestamp } from "#base/hlc.ts";
import { checkInBatches } from "./check-expected.ts";

test("others have their turn between the checks of thousands of keys, also where none has to wait", async () => {
  const expected = Array.from({ length: 50 }, (_, part) => ({
    since: zeroTimestamp,
    onlyRemovals: true,
    spans: Array.from({ length: 1_000 }, (__, at) => {
      const start = Uint8Array.of(part, at >> 8, at & 0xff);
      return { start, end: keyAfter(start) };
    }),
  }));
  const turns = [{ spanCount: 0 }];
  const clock = {
    yield() {
      turns.unshift({ spanCount: 0 });
      return Promise.resolve();
    },
  };
  const change = await checkInBatches(
    expected,
    ({ spans }) => {
      if (turns[0] !== undefined) turns[0].spanCount += spans.length;
      return Promise.resolve(undefined);
    },
    clock,
  );
  const counts = turns.map(({ spanCount }) => spanCount);
  expect(change).toBeUndefined();
  expect(counts.reduce((sum, count) => sum + count)).toBe(50_000);
  expect(Math.max(...counts)).toBeLessThanOrEqual(8_000);
});
