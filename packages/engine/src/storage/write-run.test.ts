import * as fc from "fast-check";
import { expect, test } from "vitest";
import { MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes, keyString } from "#base/bytes.ts";
import { appendWrites, type KeyWrite } from "./write-batch.ts";
import { WriteRun } from "./write-run.ts";

const anyKey = fc
  .array(fc.constantFrom(0, 1, 127, 255), { minLength: 1, maxLength: 4 })
  .map((bytes) => Buffer.from(bytes));

const anyValue = fc.option(
  fc.uint8Array({ maxLength: 200 }).map((bytes) => Buffer.from(bytes)),
  { nil: undefined },
);

const sortedWrites = fc
  .uniqueArray(fc.record({ key: anyKey, value: anyValue }), {
    minLength: 1,
    maxLength: 40,
    selector: ({ key }) => keyString(key),
  })
  .map((writes) => writes.toSorted((a, b) => compareBytes(a.key, b.key)));

function encoded(writes: readonly KeyWrite[]): Uint8Array {
  const writer = new ByteWriter();
  appendWrites(writer, writes);
  return writer.finish();
}

const runOf = (writes: readonly KeyWrite[]) => WriteRun.read(encoded(writes), writes.length);
const writesOf = (run: WriteRun | undefined) =>
  Array.from({ length: run?.count ?? 0 }, (_, index) => run!.at(index));

test("a run answers as the list of its writes does", async () => {
  await fc.assert(
    fc.property(sortedWrites, anyKey, (writes, key) => {
      const run = runOf(writes)!;
      expect(writesOf(run)).toEqual(writes);
      const below = writes.filter((write) => compareBytes(write.key, key) < 0);
      expect(run.from(keyString(key))).toBe(below.length);
      expect(run.indexOf(keyString(key))).toBe(writes.findIndex((write) => write.key.equals(key)));
    }),
  );
});

test("a slice is a run, also when it is stored and read again", async () => {
  await fc.assert(
    fc.property(sortedWrites, fc.nat(), fc.nat(), (writes, a, b) => {
      const [from, to] = [a % writes.length, b % (writes.length + 1)];
      const slice = runOf(writes)!.slice(from, to);
      expect(writesOf(slice)).toEqual(writes.slice(from, to));
      const again = slice && WriteRun.read(slice.encoded, slice.count);
      expect(writesOf(again)).toEqual(writes.slice(from, to));
    }),
  );
});

test("two runs count the keys that they have alike, one by one", async () => {
  await fc.assert(
    fc.property(sortedWrites, fc.iterator(fc.nat(9)), fc.nat(), (writes, dice, place) => {
      const [others, from] = [writes.filter(() => dice.next().value !== 0), place % writes.length];
      const at = Math.max(0, others.indexOf(writes[from]!));
      const same = writes.slice(from).findIndex((write, step) => write !== others[at + step]);
      const other = runOf(others);
      const counted = other && runOf(writes)!.countSameKeys(from, writes.length, other, at);
      expect(counted ?? 0).toBe(same === -1 ? writes.length - from : same);
    }),
  );
});

test("its parts keep their limits, and lose nothing", async () => {
  const limit = (max: number) => fc.integer({ min: 1, max });
  await fc.assert(
    fc.property(sortedWrites, limit(10), limit(500), (writes, countMax, bytesMax) => {
      const parts = [...runOf(writes)!.parts(countMax, bytesMax)];
      expect(parts.flatMap(writesOf)).toEqual(writes);
      for (const part of parts) {
        expect(part.count).toBeLessThanOrEqual(countMax);
        expect(part.slice(0, part.count - 1)?.encodedBytes ?? 0).toBeLessThan(bytesMax);
      }
    }),
  );
});

test("writes that are out of order, repeated or long make no run", () => {
  const write = (key: string, bytes = 1) => ({ key: Buffer.from(key), value: Buffer.alloc(bytes) });
  expect(runOf([])).toBeUndefined();
  expect(runOf([write("b"), write("a")])).toBeUndefined();
  expect(runOf([write("a"), write("a")])).toBeUndefined();
  expect(runOf([write("a"), write("b", 40_000)])).toBeUndefined();
});

test("bytes that are more or fewer writes than announced are refused", () => {
  const bytes = encoded(["a", "b"].map((key) => ({ key: Buffer.from(key), value: undefined })));
  expect(() => WriteRun.read(bytes, 1)).toThrow(MalformedBytes);
  expect(() => WriteRun.read(bytes, 3)).toThrow(MalformedBytes);
});
