import * as fc from "fast-check";
import { expect, test } from "vitest";
import { InflightBudget, type WriteSize } from "./inflight-budget.ts";

const limits = {
  writeInflightRowsMax: 10,
  writeInflightBytesMax: 100,
  writeInflightRequestsMax: 3,
};

interface Request {
  readonly size: WriteSize;
  readonly abort: AbortController;
  state: "waiting" | "in" | "left" | "aborted" | "turnedAway";
}

type Step =
  | { readonly kind: "enter"; readonly size: WriteSize }
  | { readonly kind: "leave" | "abort"; readonly which: number }
  | { readonly kind: "turnAway" };

const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 4,
    arbitrary: fc.record({
      kind: fc.constant("enter" as const),
      size: fc.record({ rows: fc.integer({ min: 1, max: 14 }), bytes: fc.nat(140) }),
    }),
  },
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constantFrom("leave", "abort"), which: fc.nat(20) }),
  },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("turnAway" as const) }) },
);

const fits = ({ rows, bytes }: WriteSize): boolean =>
  rows <= limits.writeInflightRowsMax && bytes <= limits.writeInflightBytesMax;

test("within the limits but for one that is larger, first come first served, and nobody is forgotten", async () => {
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), async (steps) => {
      const budget = new InflightBudget(limits);
      const requests: Request[] = [];
      const settled = () => new Promise((resolve) => setImmediate(resolve));
      const isIn = () => requests.filter(({ state }) => state === "in");
      const check = (): void => {
        const inside = isIn();
        const sum = (pick: (size: WriteSize) => number) =>
          inside.reduce((total, { size }) => total + pick(size), 0);
        expect(budget.rows).toBe(sum(({ rows }) => rows));
        expect(budget.bytes).toBe(sum(({ bytes }) => bytes));
        expect(budget.requests).toBe(inside.length);
        if (inside.length > 1) {
          expect(budget.rows).toBeLessThanOrEqual(limits.writeInflightRowsMax);
          expect(budget.bytes).toBeLessThanOrEqual(limits.writeInflightBytesMax);
          expect(inside.length).toBeLessThanOrEqual(limits.writeInflightRequestsMax);
        }
        // Nobody who came later was let in before one who waits.
        const firstWaiting = requests.findIndex(({ state }) => state === "waiting");
        const later = firstWaiting === -1 ? [] : requests.slice(firstWaiting);
        expect(later.some(({ state }) => state === "in")).toBe(false);
        if (firstWaiting !== -1) expect(inside.length).toBeGreaterThan(0);
      };
      for (const each of steps) {
        if (each.kind === "enter") {
          const request: Request = { size: each.size, abort: new AbortController(), state: "in" };
          requests.push(request);
          if (!budget.enter(each.size)) {
            request.state = "waiting";
            budget.wait(each.size, request.abort.signal).then(
              (entered) => {
                request.state = entered ? "in" : "turnedAway";
              },
              () => {
                request.state = "aborted";
              },
            );
          }
        } else if (each.kind === "turnAway") {
          budget.turnAway();
        } else {
          const wanted = each.kind === "leave" ? "in" : "waiting";
          const candidates = requests.filter(({ state }) => state === wanted);
          const chosen = candidates[each.which % Math.max(1, candidates.length)];
          if (chosen === undefined) continue;
          if (each.kind === "abort") chosen.abort.abort(new Error("given up"));
          else {
            chosen.state = "left";
            budget.leave(chosen.size);
          }
        }
        await settled();
        check();
      }
      // Whoever waits gets in when those before it leave.
      for (let left = isIn(); left.length > 0; left = isIn()) {
        for (const request of left) {
          request.state = "left";
          budget.leave(request.size);
        }
        await settled();
      }
      expect(requests.some(({ state }) => state === "waiting")).toBe(false);
      expect(budget).toMatchObject({ rows: 0, bytes: 0, requests: 0, waitingCount: 0 });
    }),
    { numRuns: 60 },
  );
});

test("one larger than all the room goes alone", async () => {
  const budget = new InflightBudget(limits);
  const small = { rows: 1, bytes: 1 };
  const huge = { rows: 50, bytes: 1_000 };
  expect(fits(huge)).toBe(false);
  expect(budget.enter(small)).toBe(true);
  expect(budget.enter(huge)).toBe(false);
  const hugeIn = budget.wait(huge);
  expect(budget.enter(small)).toBe(false);
  budget.leave(small);
  expect(await hugeIn).toBe(true);
  expect(budget).toMatchObject({ rows: 50, requests: 1 });
  expect(budget.enter(small)).toBe(false);
});

test("limits that are raised let in who waits with the next one that leaves", async () => {
  const knobs = { ...limits, writeInflightRequestsMax: 1 };
  const budget = new InflightBudget(knobs);
  const size = { rows: 1, bytes: 1 };
  expect(budget.enter(size)).toBe(true);
  const waiting = [budget.wait(size), budget.wait(size)];
  knobs.writeInflightRequestsMax = 2;
  budget.leave(size);
  expect(await Promise.all(waiting)).toEqual([true, true]);
});
