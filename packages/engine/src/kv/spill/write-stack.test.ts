import { expect, test, vi } from "vitest";
import { wholeSpan } from "#base/keys.ts";
import type { CommitWrite } from "#range/range-requests.ts";
import { SimRandom } from "#runtime/sim/sim-random.ts";
import { SimTime } from "#runtime/sim/sim-time.ts";
import { SpillFile } from "#runtime/spill-space.ts";
import { sampled } from "#testing/sampled.ts";
import { openSimSpill } from "#testing/sim-spill.ts";
import { hashKey, KeyFilter } from "./key-filter.ts";
import { WriteStack } from "./write-stack.ts";

async function open() {
  const time = new SimTime();
  const files = await time.run(openSimSpill(time));
  const spill = (stack: WriteStack, signal?: AbortSignal) =>
    time.run(stack.spill(files.space, signal));
  const bytesOnDisk = async () => {
    await time.runFor(1_000);
    return files.space.bytes;
  };
  return { ...files, time, spill, bytesOnDisk };
}

function show({ key, value, mustBeAbsent, since }: CommitWrite): string {
  const text = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString();
  return `${text(key)}=${text(value)?.trim()},${mustBeAbsent},${since?.wallMs}`;
}

function fill(stack: WriteStack, from: number, count: number): void {
  for (let at = from; at < from + count; at++) {
    stack.set(Buffer.from(`k${100_000 + at}`), Buffer.from(`value ${at}`), false);
  }
}

test.each(sampled([1, 2]))(
  "has what a plain map has, wherever its writes lie: seed %i",
  async (seed) => {
    const { spill, bytesOnDisk } = await open();
    const random = new SimRandom(seed);
    const pickName = () => String(1_000 + random.integer(3_000));
    const stack = new WriteStack();
    let naive = new Map<string, CommitWrite>();
    const savepoints: { readonly mark: number; readonly naive: Map<string, CommitWrite> }[] = [];
    const write = (target: WriteStack, step: number): void => {
      for (let left = random.pick([1, 1, 20, 600]); left > 0; left--) {
        const name = pickName();
        const key = Buffer.from(name);
        const length = random.chance(0.002) ? 70_000 : random.integer(80);
        const value = random.chance(0.2) ? undefined : Buffer.from(String(step).padEnd(length));
        const mustBeAbsent = random.chance(0.1);
        const since = random.chance(0.8) ? { wallMs: step, logical: 0 } : undefined;
        target.set(key, value, mustBeAbsent, since);
        const first = naive.get(name) ?? { mustBeAbsent, since };
        naive.set(name, { ...first, key, value, mustBeAbsent: mustBeAbsent || first.mustBeAbsent });
      }
    };
    for (let step = 1; step <= 150; step++) {
      if (random.chance(0.15)) {
        const statement = new WriteStack();
        for (let pieces = random.integer(4); pieces > 0; pieces--) {
          write(statement, step);
          await spill(statement);
        }
        write(statement, step);
        stack.absorb(statement);
      } else write(stack, step);
      if (random.chance(0.3)) await spill(stack);
      if (random.chance(0.2)) savepoints.push({ mark: stack.savepoint(), naive: new Map(naive) });
      if (random.chance(0.2)) {
        savepoints.length = random.integer(savepoints.length + 1);
        stack.releaseAfter(savepoints.at(-1)?.mark);
      }
      const back = random.chance(0.1)
        ? savepoints[random.integer(savepoints.length + 1)]
        : undefined;
      if (back !== undefined) {
        savepoints.length = savepoints.indexOf(back) + 1;
        stack.rollbackTo(back.mark);
        naive = new Map(back.naive);
      }
      const [start = "", end = ""] = [pickName(), pickName()].sort();
      const span = { start: Buffer.from(start), end: Buffer.from(end) };
      const expected = [...naive].filter(([name]) => name >= start && name < end);
      const reverse = random.chance(0.5);
      const found = stack.walk(span, reverse).some(Infinity, Infinity).map(show);
      expect((reverse ? found.reverse() : found).join(" ")).toBe(
        expected
          .map(([, each]) => show(each))
          .sort()
          .join(" "),
      );
      for (const name of [start, end, pickName()]) {
        const key = Buffer.from(name);
        expect(stack.hasWithin({ start: key, end: Buffer.from(`${name}0`) })).toBe(naive.has(name));
        const value = stack.find(key)?.value;
        expect(value && Buffer.from(value).toString()).toBe(naive.get(name)?.value?.toString());
      }
    }
    const leftOut = Array.from({ length: 4 }, () => [pickName(), pickName()].sort());
    stack.leaveOut(
      leftOut.map(([a = "", b = ""]) => ({ start: Buffer.from(a), end: Buffer.from(b) })),
    );
    const committed = [...naive].filter(
      ([name]) => !leftOut.some(([a = "", b = ""]) => name >= a && name < b),
    );
    const expected = committed.map(([, each]) => show(each)).sort();
    expect(stack.walkToCommit(wholeSpan).some(Infinity, Infinity).map(show)).toEqual(expected);
    const inBytes: CommitWrite[] = [];
    for (const walk = stack.walkToCommit(wholeSpan); !walk.isDone;) {
      inBytes.push(...walk.page(random.pick([1, 7, 500]), random.pick([100, 10_000])).list());
    }
    expect(inBytes.map(show)).toEqual(expected);
    expect(await bytesOnDisk()).toBeGreaterThan(0);
    stack.close();
    expect([await bytesOnDisk(), stack.bytes]).toEqual([0, 0]);
  },
);

test("few files are open, and a write is copied a few times at most", async () => {
  const { spill, space, disk, bytesOnDisk } = await open();
  const append = vi.spyOn(SpillFile.prototype, "append");
  const stack = new WriteStack();
  for (let piece = 0; piece < 400; piece++) {
    fill(stack, 20 * piece, 20);
    await spill(stack);
    await bytesOnDisk();
    expect(disk.copyFiles().size).toBeLessThan(40);
  }
  const written = append.mock.calls.reduce((sum, [bytes]) => sum + bytes.length, 0);
  append.mockRestore();
  expect(written).toBeLessThanOrEqual(3 * space.bytes);
  expect(stack.walk(wholeSpan).some(Infinity, Infinity)).toHaveLength(8_000);
  expect(stack.bytes).toBeLessThan(8_000 * 4);
});

test("a released savepoint keeps neither memory nor files", async () => {
  const { spill, bytesOnDisk } = await open();
  const stack = new WriteStack();
  const outer = stack.savepoint();
  fill(stack, 0, 5_000);
  stack.savepoint();
  await spill(stack);
  const bytesWithSavepoint = stack.bytes;
  stack.rollbackTo(outer);
  expect([await bytesOnDisk(), stack.count]).toEqual([0, 0]);
  fill(stack, 0, 5_000);
  await spill(stack);
  stack.releaseAfter(undefined);
  expect(stack.bytes).toBeLessThan(bytesWithSavepoint / 5);
});

test("without room for a first file all stays in memory, and later it is an error", async () => {
  const { spill, knobs, bytesOnDisk } = await open();
  knobs.spillBytesMax = 50_000;
  const [kept, refused] = [new WriteStack(), new WriteStack()];
  fill(kept, 0, 5_000);
  expect(await spill(kept)).toBe(false);
  expect([kept.needsRoom(1), kept.count, await bytesOnDisk()]).toEqual([false, 5_000, 0]);
  fill(refused, 0, 100);
  expect(await spill(refused)).toBe(true);
  fill(refused, 100, 5_000);
  await expect(spill(refused)).rejects.toMatchObject({ code: "53400" });
  expect(refused.walk(wholeSpan).some(Infinity, Infinity)).toHaveLength(5_100);
});

test("a file that is being written goes when the work is cancelled, or its transaction ends", async () => {
  const { spill, time, space, bytesOnDisk } = await open();
  const stack = new WriteStack();
  fill(stack, 0, 20_000);
  const controller = new AbortController();
  const cancelled = stack.spill(space, controller.signal).catch((error: unknown) => error);
  await time.runUntil(() => space.bytes > 0, 1_000);
  controller.abort("cancelled");
  expect(await time.run(cancelled)).toBe("cancelled");
  expect([await bytesOnDisk(), stack.count]).toEqual([0, 20_000]);
  const ended = stack.spill(space, undefined).catch((error: unknown) => error);
  await time.runUntil(() => space.bytes > 0, 1_000);
  stack.close();
  expect(await time.run(ended)).toMatchObject({ code: "57014" });
  expect(await bytesOnDisk()).toBe(0);
  await expect(spill(stack)).rejects.toThrow("closed");
});

test("a changed byte in a file is XX001", async () => {
  const { spill } = await open();
  const stack = new WriteStack();
  fill(stack, 0, 10);
  await spill(stack);
  const { readNow } = SpillFile.prototype;
  const damaged = vi.spyOn(SpillFile.prototype, "readNow");
  damaged.mockImplementation(function (this: SpillFile, offset, length) {
    return readNow.call(this, offset, length).map((byte, at) => (at === 20 ? byte ^ 1 : byte));
  });
  expect(() => stack.walk(wholeSpan)).toThrow("a temporary file of the transaction is damaged");
  damaged.mockRestore();
});

test("a filter passes all of its keys, and few others", () => {
  const filter = new KeyFilter(20_000);
  const hashes = Array.from({ length: 60_000 }, (_, at) => {
    const key = Buffer.alloc(12, 2);
    key.writeUInt32BE(at, 8);
    return hashKey(key);
  });
  for (const hash of hashes.slice(0, 20_000)) filter.add(hash);
  expect(hashes.slice(0, 20_000).every((hash) => filter.mayHave(hash))).toBe(true);
  expect(hashes.slice(20_000).filter((hash) => filter.mayHave(hash)).length).toBeLessThan(120);
});
