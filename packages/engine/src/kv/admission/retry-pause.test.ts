import { expect, test } from "vitest";
import { RetryPause } from "./retry-pause.ts";

/** Clients that come back when they are told to, at a node that lets in so many every 10 ms and refuses the rest. */
function simulate(clients: number, roomPer10Ms: number, seconds: number) {
  const pause = new RetryPause();
  const nextMs = Array.from({ length: clients }, (_, at) => at % 50);
  const last = { admitted: 0, refused: 0 };
  const total = { admitted: 0, refused: 0 };
  for (let nowMs = 0; nowMs < seconds * 1_000; nowMs += 10) {
    let room = roomPer10Ms;
    nextMs.forEach((dueMs, client) => {
      if (dueMs > nowMs) return;
      const isIn = room-- > 0;
      const counted = nowMs >= (seconds - 10) * 1_000 ? [total, last] : [total];
      for (const each of counted) each[isIn ? "admitted" : "refused"]++;
      nextMs[client] =
        nowMs + (isIn ? 10 : pause.pauseMsAt(nowMs) * (0.5 + ((client * 7) % 10) / 10));
    });
    pause.observe(total, nowMs);
  }
  return { ...last, pauseMs: pause.pauseMsAt(seconds * 1_000) };
}

test("few are refused for each that is let in, and the room is used", () => {
  for (const clients of [40, 400, 4_000]) {
    const { admitted, refused } = simulate(clients, 20, 40);
    expect(refused).toBeLessThan(admitted * 0.5);
    expect(admitted).toBeGreaterThan(1_000 * 20 * 0.85);
  }
});

test("an overload of a few times the room wastes little on refusals", () => {
  const { admitted, refused } = simulate(60, 20, 40);
  expect(refused).toBeLessThan(admitted * 0.05);
  expect(admitted).toBeGreaterThan(1_000 * 20 * 0.95);
});

test("a few refusals that no pause ends do not make it longer than a second", () => {
  const pause = new RetryPause();
  for (let at = 1; at <= 200; at++)
    pause.observe({ admitted: 100 * at, refused: 10 * at }, at * 1_000);
  expect(pause.pauseMsAt(200_000)).toBeLessThanOrEqual(1_000);
});

test("whoever is refused now and then may come back at once", () => {
  expect(simulate(20, 20, 5).pauseMs).toBe(10);
});

test("an overload is forgotten when it is long over", () => {
  const pause = new RetryPause();
  for (let at = 1; at <= 10; at++) pause.observe({ admitted: 0, refused: at }, at * 1_000);
  expect(pause.pauseMsAt(10_000)).toBeGreaterThan(100);
  expect(pause.pauseMsAt(3_600_000)).toBe(10);
});
