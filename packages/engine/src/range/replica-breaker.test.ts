import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ReplicaBreaker, stalledTicksMax } from "./replica-breaker.ts";

const waiting = { isWaiting: true, appliedIndex: 7 };

test("it opens when nothing comes of what waits, and closes when something does", () => {
  const breaker = new ReplicaBreaker();
  breaker.look(waiting, 1_000);
  for (let tick = 0; tick < stalledTicksMax; tick++) breaker.tick(waiting, 1_000 + tick);
  expect(breaker.isOpen).toBe(false);
  breaker.tick(waiting, 9_999);
  expect(breaker.view(9_999)).toMatchObject({ state: "open", sinceMs: 1_000, openCount: 1 });
  breaker.tick(waiting, 10_000);
  expect(breaker.look(waiting, 10_001)).toBe(false);
  expect(breaker.look({ isWaiting: true, appliedIndex: 8 }, 12_000)).toBe(true);
  const closed = { state: "closed", sinceMs: 12_000, openCount: 1, lastErrorAtMs: 9_999 };
  expect(breaker.view(15_000)).toMatchObject(closed);
  // What waits for a moment, as all writes do, is no news.
  breaker.tick({ isWaiting: true, appliedIndex: 8 }, 15_000);
  expect(breaker.view(15_000)).toMatchObject(closed);
});

test("it is open exactly after so many ticks in a row without progress", async () => {
  const step = fc.record({ isWaiting: fc.boolean(), moves: fc.boolean(), ticks: fc.nat(150) });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 12 }), (steps) => {
      const breaker = new ReplicaBreaker();
      let appliedIndex = 0;
      let inARow = 0;
      breaker.look({ isWaiting: false, appliedIndex }, 0);
      for (const { isWaiting, moves, ticks } of steps) {
        if (moves) appliedIndex++;
        for (let tick = 0; tick < ticks; tick++) {
          const hasMoved = moves && tick === 0;
          inARow = isWaiting && !hasMoved ? inARow + 1 : 0;
          breaker.tick({ isWaiting, appliedIndex }, 0);
          expect(breaker.isOpen).toBe(inARow > stalledTicksMax);
        }
        if (ticks === 0 && moves) {
          breaker.look({ isWaiting, appliedIndex }, 0);
          inARow = 0;
        }
      }
    }),
  );
});
