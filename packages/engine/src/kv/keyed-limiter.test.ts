import * as fc from "fast-check";
import { expect, test } from "vitest";
import { KeyedLimiter } from "./keyed-limiter.ts";

test("each lane has so many under way, in order, and every task ends as it ended", async () => {
  const task = fc.record({ lane: fc.nat(2), turns: fc.nat(4), fails: fc.boolean() });
  await fc.assert(
    fc.property(
      fc.array(task, { maxLength: 20 }),
      fc.integer({ min: 1, max: 4 }),
      async (tasks, depth) => {
        const underWay = [0, 0, 0];
        const started: number[][] = [[], [], []];
        const lanes = new KeyedLimiter<number>(() => depth);
        const results = await Promise.allSettled(
          tasks.map(({ lane, turns, fails }, at) =>
            lanes.run(lane, async () => {
              const count = (underWay[lane] ?? 0) + 1;
              underWay[lane] = count;
              expect(count).toBeLessThanOrEqual(depth);
              started[lane]?.push(at);
              for (let turn = 0; turn < turns; turn++) await Promise.resolve();
              underWay[lane] = (underWay[lane] ?? 0) - 1;
              if (fails) throw new Error(`${at}`);
              return at;
            }),
          ),
        );
        expect(underWay).toEqual([0, 0, 0]);
        for (const lane of started) expect(lane).toEqual(lane.toSorted((a, b) => a - b));
        expect(results.map(({ status }) => status)).toEqual(
          tasks.map(({ fails }) => (fails ? "rejected" : "fulfilled")),
        );
      },
    ),
  );
});
