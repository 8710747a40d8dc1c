import { expect, test, vi } from "vitest";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { glibcAllocator, trimWhenIdle, trimWhenTight } from "./freed-memory.ts";
import { V8Heap } from "./v8-heap.ts";

const megabyte = 2 ** 20;

test("the allocator is trimmed once for each gain, and only while the process is idle", async () => {
  const clock = new SimClock();
  const state = { usedMb: 50, freedMb: 0, cpuMs: 0, trims: 0 };
  const allocator = {
    slackBytes: () => (state.usedMb + state.freedMb) * megabyte,
    trim: () => void Object.assign(state, { freedMb: 0, trims: state.trims + 1 }),
  };
  const stop = trimWhenIdle(clock, allocator, () => state.cpuMs);
  const trimsAfter = async (change: Partial<typeof state>, cpuFraction = 0.02) => {
    Object.assign(state, change);
    for (let second = 0; second < 30; second++) {
      state.cpuMs += 1_000 * cpuFraction;
      await clock.run(clock.sleep(1_000));
    }
    return state.trims;
  };
  expect(await trimsAfter({ freedMb: 10 })).toBe(0);
  expect(await trimsAfter({ freedMb: 300 }, 0.5)).toBe(0);
  expect(await trimsAfter({})).toBe(1);
  // What a trim cannot give back is not tried again and again.
  expect(await trimsAfter({ usedMb: 200 })).toBe(2);
  // A gain is measured from the least that there has been since.
  expect(await trimsAfter({ usedMb: 50 })).toBe(2);
  expect(await trimsAfter({ freedMb: 100 })).toBe(3);
  stop();
});

test("a busy process is trimmed once it has more than half of the machine's memory", async () => {
  const clock = new SimClock();
  const memory = { usedMb: 200, freedMb: 0 };
  const allocator = {
    slackBytes: () => memory.freedMb * megabyte,
    trim: () => void (memory.freedMb = 0),
  };
  const stop = trimWhenTight(clock, allocator, () => (memory.usedMb + memory.freedMb) / 1_000);
  const freedMbAfter = async (change: Partial<typeof memory>) => {
    Object.assign(memory, change);
    await clock.run(clock.sleep(1_000));
    return memory.freedMb;
  };
  expect(await freedMbAfter({ freedMb: 250 })).toBe(250);
  expect(await freedMbAfter({ usedMb: 300 })).toBe(0);
  expect(await freedMbAfter({ usedMb: 600, freedMb: 10 })).toBe(10);
  stop();
});

const { header } = process.report.getReport() as { header: { glibcVersionRuntime?: string } };

test.runIf(header.glibcVersionRuntime !== undefined)(
  "a trim gives back what was freed between buffers that live on",
  () => {
    const warned = vi.spyOn(process, "emitWarning");
    const allocator = glibcAllocator();
    if (allocator === undefined) throw new Error("glibc's allocator was not found");
    expect(warned).not.toHaveBeenCalled();
    warned.mockRestore();
    // They are too small for maps of their own.
    let buffers = Array.from({ length: 2_000 }, () => Buffer.alloc(64 * 1024, 1));
    buffers = buffers.filter((_, at) => at % 50 === 49);
    new V8Heap().collect();
    const slackBytes = allocator.slackBytes();
    allocator.trim();
    expect(slackBytes - allocator.slackBytes()).toBeGreaterThan(80 * megabyte);
    expect(buffers.every((buffer) => buffer.every((byte) => byte === 1))).toBe(true);
  },
);

test.each([
  ["Node.js may not call native code", undefined],
  [
    "the C library cannot trim",
    { dlopen: vi.fn<() => never>().mockThrow(new Error("no such symbol")) },
  ],
])("there is no allocator to trim where %s", (_, ffi) => {
  const loaded = vi.spyOn(process, "getBuiltinModule").mockReturnValue(ffi);
  try {
    expect(glibcAllocator()).toBeUndefined();
  } finally {
    loaded.mockRestore();
  }
});
