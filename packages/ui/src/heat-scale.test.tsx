import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { heatFraction, heatLines, heatValue, hottestOf } from "./heat-scale.tsx";
import { rowWindow } from "./virtual-table.tsx";

describe("the scale of heat", () => {
  test("goes from nothing to the most, and never falls", async () => {
    await fc.assert(
      fc.property(
        fc.double({ min: 0, max: 1e9, noNaN: true }),
        fc.double({ min: 0, max: 1e9, noNaN: true }),
        fc.double({ min: 1e-6, max: 1e9, noNaN: true }),
        (a, b, most) => {
          const [low, high] = [Math.min(a, b), Math.max(a, b)];
          expect(heatFraction(low, most)).toBeLessThanOrEqual(heatFraction(high, most));
        },
      ),
    );
    expect(heatFraction(0, 100)).toBe(0);
    expect(heatFraction(100, 100)).toBe(1);
    expect(heatFraction(5, 0)).toBe(0);
  });

  test("the legend reads back what the colour says", () => {
    for (const value of [0.5, 3, 40, 99]) {
      expect(heatValue(heatFraction(value, 100), 100)).toBeCloseTo(value, 6);
    }
  });
});

describe("lines of a heatmap", () => {
  test("hold every row exactly once, in order", async () => {
    await fc.assert(
      fc.property(fc.nat(6_000), fc.integer({ min: 1, max: 300 }), (rows, linesMax) => {
        const lines = heatLines(rows, linesMax);
        expect(lines.length).toBe(Math.min(rows, linesMax));
        let next = 0;
        for (const line of lines) {
          expect(line.from).toBe(next);
          expect(line.to).toBeGreaterThan(line.from);
          next = line.to;
        }
        expect(next).toBe(rows);
      }),
    );
  });

  test("show the hottest row, and nothing where nothing is known", () => {
    const values = [1, undefined, 7, 3];
    expect(hottestOf({ from: 0, to: 4 }, (row) => values[row])).toEqual({ row: 2, value: 7 });
    expect(hottestOf({ from: 1, to: 2 }, (row) => values[row])).toBeUndefined();
  });
});

test("the window of a long table holds what is in sight and stays inside it", async () => {
  await fc.assert(
    fc.property(
      fc.nat(6_000),
      fc.integer({ min: 1, max: 60 }),
      fc.nat(6_000),
      (first, sight, rows) => {
        const { from, to } = rowWindow(first, sight, rows);
        expect(from).toBeGreaterThanOrEqual(0);
        expect(to).toBeLessThanOrEqual(rows);
        expect(to - from).toBeGreaterThanOrEqual(Math.min(rows, sight));
        if (first + sight <= rows) {
          expect(from).toBeLessThanOrEqual(first);
          expect(to).toBeGreaterThanOrEqual(first + sight);
        }
      },
    ),
  );
});
