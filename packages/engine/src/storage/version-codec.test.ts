import * as fc from "fast-check";
import { expect, test } from "vitest";
import { timestampBytes } from "./version-codec.ts";
import {
  decodeHistory,
  decodeNewest,
  encodeHistory,
  encodeNewest,
  encodeNewestInSlices,
  isHistoryIntact,
  isNewestIntact,
  newestValueBytes,
  withHistoryChecksum,
  withNewestChecksum,
} from "./version-codec.ts";

const keys = fc.uint8Array({ minLength: 1, maxLength: 40 });
const versions = fc.record({
  timestamp: fc.record({
    wallMs: fc.integer({ min: 0, max: 2 ** 46 - 1 }),
    logical: fc.integer({ min: 0, max: 2 ** 18 - 1 }),
  }),
  tag: fc.uint8Array({ minLength: 8, maxLength: 8 }).map((tag) => Buffer.from(tag)),
  value: fc.option(
    fc.uint8Array({ maxLength: 70 }).map((value) => Buffer.from(value)),
    { nil: undefined },
  ),
});
const formats = fc.constantFrom(1 as const, 2 as const);

test("a version comes back from either table in either format", async () => {
  await fc.assert(
    fc.property(keys, versions, formats, (key, version, format) => {
      const newest = encodeNewest(key, version, format);
      const historic = encodeHistory(key, version, format);
      expect(decodeNewest(newest)).toEqual(version);
      expect(decodeHistory(historic, version.timestamp)).toEqual(version);
      expect(newestValueBytes(newest)).toBe(version.value?.length ?? 0);
      expect(isNewestIntact(key, newest)).toBe(true);
      expect(isHistoryIntact(key, version.timestamp, historic)).toBe(true);
      // What moves to the history takes its checksum along.
      expect(newest.subarray(timestampBytes).equals(historic)).toBe(true);
    }),
  );
});

test("a long value makes the same row in slices, of which none takes all of it", () => {
  const key = Buffer.from("key");
  const version = { timestamp: { wallMs: 7, logical: 1 }, tag: Buffer.alloc(8, 3) };
  for (const length of [600_000, 262_144 * 3 - 9, 1_000_003]) {
    const value = Buffer.alloc(length);
    for (let at = 0; at < length; at++) value[at] = at % 251;
    for (const format of [1, 2] as const) {
      const slices = encodeNewestInSlices(key, { ...version, value }, format);
      let count = 0;
      let slice = slices.next();
      for (; slice.done !== true; slice = slices.next()) count++;
      expect(slice.value.equals(encodeNewest(key, { ...version, value }, format))).toBe(true);
      expect(count).toBeGreaterThan(2);
    }
  }
});

test("a row of format 1 gets the checksum that it would have been written with", async () => {
  await fc.assert(
    fc.property(keys, versions, (key, version) => {
      const newest = encodeNewest(key, version, 2);
      const historic = encodeHistory(key, version, 2);
      expect(withNewestChecksum(key, encodeNewest(key, version, 1))).toEqual(newest);
      expect(withHistoryChecksum(key, version.timestamp, encodeHistory(key, version, 1))).toEqual(
        historic,
      );
      expect(withNewestChecksum(key, newest)).toBeUndefined();
      expect(withHistoryChecksum(key, version.timestamp, historic)).toBeUndefined();
    }),
  );
});

test("a changed bit anywhere in the row, its key or its timestamp is found", async () => {
  await fc.assert(
    fc.property(keys, versions, fc.nat(), (key, version, place) => {
      const { timestamp } = version;
      const newest = encodeNewest(key, version, 2);
      const historic = encodeHistory(key, version, 2);
      expect(isNewestIntact(key, flipped(newest, place))).toBe(false);
      expect(isHistoryIntact(key, timestamp, flipped(historic, place))).toBe(false);
      expect(isNewestIntact(flipped(key, place), newest)).toBe(false);
      expect(isHistoryIntact(flipped(key, place), timestamp, historic)).toBe(false);
      const later = { wallMs: timestamp.wallMs, logical: timestamp.logical ^ 1 };
      expect(isHistoryIntact(key, later, historic)).toBe(false);
    }),
    { numRuns: 2_000 },
  );
});

test("a row that was cut short is damaged", async () => {
  await fc.assert(
    fc.property(keys, versions, fc.nat(), (key, version, length) => {
      const newest = encodeNewest(key, version, 2);
      expect(isNewestIntact(key, newest.subarray(0, length % newest.length))).toBe(false);
    }),
  );
});

function flipped(bytes: Uint8Array, place: number): Buffer {
  const changed = Buffer.from(bytes);
  const at = (place >>> 3) % changed.length;
  changed[at] = (changed[at] ?? 0) ^ (1 << (place & 7));
  return changed;
}
