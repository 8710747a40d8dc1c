import { expect, test } from "vitest";
import { ClearingPace } from "./clearing-pace.ts";

const chunkOf = (rowCount: number) => ({
  rows: [],
  block: { rowCount, columns: [] },
  rest: undefined,
});

test("a scan of a table counts while it finds only deleted rows", () => {
  const pace = new ClearingPace();
  pace.scanned({ ...chunkOf(0), rest: { start: Uint8Array.of(1), end: undefined } }, 1_000);
  expect(pace.pauseMs(10, 1_100)).toBeGreaterThan(200);
});

test("clearing takes a small part of the time while somebody scans many rows", () => {
  const pace = new ClearingPace();
  const aloneMs = pace.restMs(10, 1_000);
  pace.scanned(chunkOf(2), 1_000);
  expect(pace.pauseMs(10, 1_000)).toBe(0);
  expect(pace.restMs(10, 1_000)).toBe(aloneMs);
  pace.scanned(chunkOf(5_000), 1_000);
  expect(pace.pauseMs(10, 1_100)).toBeGreaterThan(200);
  expect(pace.restMs(10, 1_100)).toBeGreaterThan(10 * aloneMs);
  // The scan ended without a word.
  expect(pace.pauseMs(10, 2_000)).toBe(0);
  expect(pace.restMs(10, 2_000)).toBe(aloneMs);
});

test("several that clear beside a scan share what one would have", async () => {
  const pace = new ClearingPace();
  pace.scanned(chunkOf(5_000), 0);
  const oneMs = pace.pauseMs(1, 0);
  const pauses = [1, 2, 3].map(() =>
    pace.shared(() => Promise.resolve().then(() => pace.pauseMs(1, 0))),
  );
  for (const pauseMs of await Promise.all(pauses)) expect(pauseMs).toBeGreaterThan(2 * oneMs);
  expect(pace.pauseMs(1, 0)).toBe(oneMs);
});

test("clearing never stands still", () => {
  const pace = new ClearingPace();
  pace.scanned(chunkOf(5_000), 0);
  expect(pace.pauseMs(60_000, 0)).toBeLessThanOrEqual(1_000);
  expect(pace.restMs(60_000, 0)).toBeLessThanOrEqual(1_000);
});
