import { expect, test } from "vitest";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { WriteBuffer } from "./write-buffer.ts";

test("a span has the writes that a plain map has there, through savepoints and takings", () => {
  const random = new SimRandom(1);
  const pickName = () => String(random.integer(900) + 100);
  const buffer = new WriteBuffer();
  let naive = new Map<string, string>();
  let savepoints: { readonly mark: number; readonly naive: Map<string, string> }[] = [];
  for (let step = 0; step < 5_000; step++) {
    const name = pickName();
    buffer.set(Buffer.from(name), Buffer.from(String(step)), false);
    naive.set(name, String(step));
    if (random.chance(0.05)) savepoints.push({ mark: buffer.savepoint(), naive: new Map(naive) });
    if (step % 50 === 0) savepoints.pop();
    buffer.releaseAfter(savepoints.at(-1)?.mark ?? 0);
    const back = random.chance(0.03) ? savepoints.pop() : undefined;
    if (back !== undefined) buffer.rollbackTo(back.mark);
    naive = back?.naive ?? naive;
    const [start = "", end = ""] = [pickName(), pickName()].sort();
    const span = { start: Buffer.from(start), end: Buffer.from(end) };
    const expected = [...naive].filter(([key]) => key >= start && key < end).map(String);
    const isTaken = random.chance(0.005);
    const found = isTaken ? buffer.take(span) : buffer.within(span);
    expect(found.map(({ key, value }) => `${String(key)},${String(value)}`).join(" ")).toBe(
      expected.sort().join(" "),
    );
    if (!isTaken) {
      const asked = pickName();
      expect(buffer.find(Buffer.from(asked))?.value?.toString()).toBe(naive.get(asked));
      expect(buffer.count).toBe(naive.size);
      continue;
    }
    savepoints = [];
    for (const { key } of found) naive.delete(String(key));
  }
});

test("many writes come out in key order, and none is left after a rollback", () => {
  const random = new SimRandom(2);
  const buffer = new WriteBuffer();
  const mark = buffer.savepoint();
  const names = new Set<string>();
  // As the rows of a table with an index: ascending keys, and between them those in no order.
  for (let row = 10_000; row < 13_000; row++) {
    for (const name of [`a${row}`, `b${random.integer(5_000)}`]) {
      buffer.set(Buffer.from(name), Buffer.from("v"), false);
      names.add(name);
    }
  }
  expect(buffer.sorted().map(({ key }) => String(key))).toEqual([...names].sort());
  expect(buffer.bytes).toBe([...names].join("v").length + 1);
  buffer.rollbackTo(mark);
  expect([buffer.sorted(), buffer.count, buffer.bytes]).toEqual([[], 0, 0]);
});

test("a key that is written again keeps the conditions of its first write", () => {
  const buffer = new WriteBuffer();
  const key = Buffer.from("k");
  const since = { wallMs: 7, logical: 0 };
  buffer.set(key, Buffer.from("first"), true, since);
  buffer.set(key, undefined, false, { wallMs: 9, logical: 0 });
  expect(buffer.sorted()).toEqual([{ key, value: undefined, mustBeAbsent: true, since }]);
});

test("values that no savepoint can bring back are not kept", () => {
  const buffer = new WriteBuffer();
  const key = Buffer.from("k");
  const countFrom = (first: number) => {
    for (let n = first; n < first + 50; n++) buffer.set(key, Uint8Array.of(n), false);
  };
  buffer.savepoint();
  countFrom(0);
  // A mark is the number of changes that are kept.
  const mark = buffer.savepoint();
  expect(mark).toBeLessThanOrEqual(2);
  for (const first of [50, 100]) {
    countFrom(first);
    buffer.rollbackTo(mark);
    expect(buffer.find(key)?.value).toEqual(Uint8Array.of(49));
  }
});

test("released savepoints keep no values, and the one before them still holds", () => {
  const buffer = new WriteBuffer();
  const [key, later] = [Buffer.from("k"), Buffer.from("l")];
  buffer.savepoint();
  buffer.set(key, Uint8Array.of(0), false);
  const outer = buffer.savepoint();
  for (let n = 1; n < 100; n++) {
    const inner = buffer.savepoint();
    expect(inner).toBeLessThan(10);
    for (const one of [key, later]) buffer.set(one, Uint8Array.of(n), false);
    buffer.releaseAfter(inner);
    buffer.releaseAfter(outer);
  }
  buffer.rollbackTo(outer);
  expect(buffer.sorted()).toMatchObject([{ key, value: Uint8Array.of(0) }]);
});
