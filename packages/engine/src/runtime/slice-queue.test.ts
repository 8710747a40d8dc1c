import { expect, test } from "vitest";
import { SliceQueue } from "./slice-queue.ts";

interface Load {
  readonly longCount: number;
  /** Long work cannot pause any sooner. */
  readonly stepMs: number;
  /** What the requests take that come in one turn. */
  readonly requestsMs: number;
  /** They come in one of so many turns. */
  readonly everyTurns: number;
}

/** Plays a second of an event loop. */
async function play({ longCount, stepMs, requestsMs, everyTurns }: Load) {
  let nowMs = 0;
  const due: (() => void)[] = [];
  const queue = new SliceQueue({ monotonicMs: () => nowMs, soon: (run) => due.push(run) });
  const longMs = Array.from({ length: longCount }, () => 0);
  const work = async (at: number): Promise<void> => {
    for (let heldMs = 0; ; nowMs += heldMs) {
      heldMs = Math.max(stepMs, await queue.nextSlice(heldMs));
      longMs[at] = (longMs[at] ?? 0) + heldMs;
    }
  };
  for (const at of longMs.keys()) void work(at);
  let waitMsMax = 0;
  for (let turn = 1; nowMs < 1_000; turn++) {
    const hasRequests = turn % everyTurns === 0;
    if (hasRequests) queue.countAnswer();
    const startMs = (nowMs += hasRequests ? requestsMs : 0.003);
    for (const run of due.splice(0)) {
      run();
      await Promise.resolve();
    }
    waitMsMax = Math.max(waitMsMax, nowMs - startMs);
  }
  return { longMs, longShare: longMs.reduce((sum, ms) => sum + ms) / nowMs, waitMsMax };
}

test.each([1, 8])("%d long works leave half of the loop to busy clients", async (longCount) => {
  const played = await play({ longCount, stepMs: 1, requestsMs: 0.05, everyTurns: 1 });
  expect(played.longShare).toBeCloseTo(0.5, 1);
  expect(played.waitMsMax).toBeCloseTo(1);
  expect(Math.max(...played.longMs) - Math.min(...played.longMs)).toBeLessThanOrEqual(1);
});

test("long work takes what rare requests leave, in short slices", async () => {
  const played = await play({ longCount: 3, stepMs: 0, requestsMs: 0.05, everyTurns: 100 });
  expect(played.longShare).toBeGreaterThan(0.95);
  expect(played.waitMsMax).toBeLessThan(0.25);
});

test.each([
  [1, 0.2],
  [20, 0.33],
])("%d long works get on beside hundreds of clients", async (longCount, share) => {
  const played = await play({ longCount, stepMs: 0, requestsMs: 8, everyTurns: 1 });
  expect(played.longShare).toBeCloseTo(share, 1);
});

test("a request that came during an overlong step is answered before the next, though that takes several turns", async () => {
  const due: (() => void)[] = [];
  const queue = new SliceQueue({ monotonicMs: () => 0, soon: (run) => due.push(run) });
  const turnsAfter = async (heldMs: number): Promise<number> => {
    const slice = queue.nextSlice(heldMs);
    let turns = 0;
    for (; due.length > 0; turns++) due.shift()?.();
    await slice;
    return turns;
  };
  expect(await turnsAfter(2)).toBe(1);
  expect(await turnsAfter(40)).toBeGreaterThan(3);
});

test("one very long slice does not stop long work for as long", async () => {
  const { longMs } = await play({ longCount: 2, stepMs: 600, requestsMs: 0.05, everyTurns: 1 });
  expect(longMs).toEqual([600, 600]);
});
