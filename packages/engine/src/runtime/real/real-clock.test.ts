import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { RealClock } from "./real-clock.ts";

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["performance", "setTimeout", "clearTimeout"] });
});

afterEach(() => {
  vi.useRealTimers();
});

/** When each of these periods ran within ten seconds, from begins at odd moments on. */
function runs(periods: readonly number[]): ReadonlyMap<number, readonly number[]> {
  const clock = new RealClock();
  const times = new Map<number, number[]>();
  for (const periodMs of periods) {
    vi.advanceTimersByTime(37);
    const seen = [performance.now()];
    times.set(periodMs, seen);
    clock.every(periodMs, () => seen.push(performance.now()));
  }
  vi.advanceTimersByTime(10_000);
  return times;
}

test("nothing runs before its time, nor much later", () => {
  for (const [periodMs, times] of runs([100, 200, 500, 1_000, 1_500, 2_000])) {
    const gaps = times.slice(1).map((at, index) => at - (times[index] ?? 0));
    for (const gap of gaps) expect(gap).toBeGreaterThanOrEqual(periodMs - 1);
    for (const gap of gaps.slice(1)) expect(gap).toBeLessThanOrEqual(periodMs + 1);
    expect(gaps[0]).toBeLessThanOrEqual(2 * periodMs + 100);
  }
});

test("what is due runs together, and nothing wakes the process in between", () => {
  const times = [...runs([200, 500, 1_000, 2_000, 200, 500]).values()].flatMap((all) =>
    all.slice(1),
  );
  const seconds = (Math.max(...times) - Math.min(...times)) / 1_000;
  expect(new Set(times.map((at) => Math.round(at / 10))).size).toBeLessThanOrEqual(6 * seconds + 1);
});

test("what is stopped runs no more, and others go on", () => {
  const clock = new RealClock();
  const counts = [0, 0];
  const [stop] = counts.map((_, at) =>
    clock.every(100, () => (counts[at] = (counts[at] ?? 0) + 1)),
  );
  vi.advanceTimersByTime(1_050);
  stop?.();
  const [stopped] = counts;
  vi.advanceTimersByTime(1_000);
  expect(counts[0]).toBe(stopped);
  expect(counts[1]).toBeGreaterThan(18);
});

test("timeouts of any length run at their time, unless they were ended before", () => {
  const clock = new RealClock();
  const lateMs: number[] = [];
  for (const delayMs of [5, 1_999, 2_000, 2_001, 4_000, 60_000]) {
    vi.advanceTimersByTime(137);
    const dueMs = performance.now() + delayMs;
    clock.after(delayMs, () => lateMs.push(performance.now() - dueMs));
    for (const endMs of [0, delayMs / 2, delayMs - 1]) {
      setTimeout(
        clock.after(delayMs, () => lateMs.push(NaN)),
        endMs,
      );
    }
  }
  vi.advanceTimersByTime(61_000);
  expect(lateMs).toEqual([0, 0, 0, 0, 0, 0]);
  expect(vi.getTimerCount()).toBe(0);
});

test("long timeouts that end soon share one timer, which then goes, too", () => {
  const clock = new RealClock();
  const cancels = Array.from({ length: 100 }, (_, at) => clock.after(4_000 + at, () => {}));
  expect(vi.getTimerCount()).toBe(1);
  for (const cancel of cancels) cancel();
  vi.advanceTimersByTime(1_000);
  expect(vi.getTimerCount()).toBe(0);
});

test("a turn that outlasts the next beat asks for no negative delay, which Node.js would warn of", () => {
  const clock = new RealClock();
  let lateMs = 0;
  const now = performance.now.bind(performance);
  vi.spyOn(performance, "now").mockImplementation(() => now() + lateMs);
  const timers = vi.spyOn(globalThis, "setTimeout");
  clock.every(100, () => (lateMs += 350));
  vi.advanceTimersByTime(300);
  expect(lateMs).toBeGreaterThan(0);
  expect(Math.min(...timers.mock.calls.map(([, delayMs]) => delayMs ?? 0))).toBe(1);
  vi.restoreAllMocks();
});
