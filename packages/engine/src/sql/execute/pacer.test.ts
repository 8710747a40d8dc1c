import { expect, test, vi } from "vitest";
import type { GiveWay } from "#kv/api.ts";
import { SimClock } from "#runtime/sim/sim-clock.ts";
import { simRuntime } from "#runtime/sim/sim-runtime.ts";
import { SliceQueue } from "#runtime/slice-queue.ts";
import { Pacer, type StatementPlace } from "./pacer.ts";

const place: StatementPlace = {
  isBackground: false,
  restMs: () => 0,
  releaseWhile: (_, wait) => wait,
};

test.each<[GiveWay, number, number]>([
  ["no", 3, 0],
  ["smallSteps", 3, 0],
  ["rests", 3, 6],
  ["rests", 1_000, 10],
])("a load that gives way by %s pauses after %d ms for %d", async (way, workedMs, restMs) => {
  const clock = new SimClock();
  const { signal } = new AbortController();
  const pacer = new Pacer(simRuntime(1, { clock }), () => signal, place);
  pacer.restFor({ mayKeepOthersWaiting: false, giveWay: () => way });
  await clock.time.runFor(workedMs);
  await clock.run(Promise.resolve(pacer.pace()));
  expect(Math.floor(clock.nowMs())).toBe(workedMs + restMs);
});

test("a statement shares the loop while others are answered, and owes them nothing for its waits", async () => {
  const runtime = simRuntime(1);
  const { clock, loop } = runtime;
  const asked = vi.spyOn(loop, "nextSlice");
  const { signal } = new AbortController();
  const pacer = new Pacer(runtime, () => signal, place);
  const heldMsAfter = async (sliceMs: number, answered?: "inSlice" | "inPause") => {
    asked.mockClear();
    await clock.time.runFor(sliceMs);
    if (answered === "inSlice") loop.countAnswer();
    const pause = pacer.pace();
    if (answered === "inPause") loop.countAnswer();
    await clock.run(Promise.resolve(pause));
    return asked.mock.calls[0]?.[0];
  };
  expect(await heldMsAfter(3)).toBeUndefined();
  expect(await heldMsAfter(3, "inPause")).toBeUndefined();
  expect(await heldMsAfter(3)).toBeCloseTo(3);
  expect(await heldMsAfter(3, "inSlice")).toBeUndefined();
  expect(await heldMsAfter(40)).toBeCloseTo(40);
  expect(await heldMsAfter(3)).toBeUndefined();
});

test("after a wait and an overlong step, others get the turns for an answer", async () => {
  const runtime = simRuntime(1);
  const { clock, loop } = runtime;
  const { signal } = new AbortController();
  const pacer = new Pacer(runtime, () => signal, place);
  const yielded = vi.spyOn(clock, "yield");
  const turnsAfter = async (sliceMs: number) => {
    loop.noteOverlap(false);
    await clock.time.runFor(sliceMs);
    loop.countAnswer();
    yielded.mockClear();
    await clock.run(Promise.resolve(pacer.pace()));
    return yielded.mock.calls.length;
  };
  expect(await turnsAfter(3)).toBe(1);
  expect(await turnsAfter(40)).toBe(3);
});

test("the node hears of a statement beside answers only once it is long", async () => {
  const onLongOverlap = vi.fn<() => void>();
  const simulated = simRuntime(1);
  const { clock } = simulated;
  const loop = new SliceQueue(clock, onLongOverlap);
  const { signal } = new AbortController();
  const pacer = new Pacer({ ...simulated, loop }, () => signal, place);
  const callsAfter = async (sliceMs: number, isAnswered: boolean) => {
    await clock.time.runFor(sliceMs);
    const pause = pacer.pace();
    if (isAnswered) loop.countAnswer();
    await clock.run(Promise.resolve(pause));
    return onLongOverlap.mock.calls.length;
  };
  expect(await callsAfter(30, true)).toBe(0);
  expect(await callsAfter(30, false)).toBe(0);
  expect(await callsAfter(3, true)).toBe(1);
});

test("the first waits for other nodes use up no slice, but the work behind them does", async () => {
  const runtime = simRuntime(1);
  const { clock, loop } = runtime;
  const { signal } = new AbortController();
  const pausesAfter = async (pacer: Pacer, workedMs: number) => {
    await clock.time.runFor(20);
    loop.noteReply();
    await clock.time.runFor(workedMs);
    const pause = pacer.pace();
    await clock.run(Promise.resolve(pause));
    return pause !== undefined;
  };
  const pacer = new Pacer(runtime, () => signal, place);
  const pauses: boolean[] = [];
  for (const workedMs of [1, 3, 1, 1, 1, 1, 1, 1, 1])
    pauses.push(await pausesAfter(pacer, workedMs));
  expect(pauses.flatMap((hasPaused, at) => (hasPaused ? at : []))).toEqual([1, 8]);
  const background = new Pacer(runtime, () => signal, { ...place, isBackground: true });
  expect(await pausesAfter(background, 0)).toBe(true);
});
