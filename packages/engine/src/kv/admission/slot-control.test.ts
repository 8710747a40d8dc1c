import * as fc from "fast-check";
import { expect, test } from "vitest";
import { pressureLimits, SlotControl, slotsMin, type NodePressure } from "./slot-control.ts";

const calm: NodePressure = { loopDelayMs: 0, unflushedBytes: 0, syncAgeMs: 0, memoryFraction: 0 };
const use = { running: 200, isWanted: true, slotsMax: 1_000 };

test.each([
  ["processor", { loopDelayMs: pressureLimits.loopDelayMs }],
  ["storage", { unflushedBytes: pressureLimits.unflushedBytes }],
  ["storage", { syncAgeMs: pressureLimits.syncAgeMs }],
  ["memory", { memoryFraction: pressureLimits.memoryFraction }],
] as const)(
  "takes slots away while there is a shortage of %s, and gives them back",
  (what, more) => {
    const control = new SlotControl();
    control.step(calm, use, 0);
    expect([control.slots, control.shortage]).toEqual([Infinity, undefined]);
    control.step({ ...calm, ...more }, use, 20);
    expect([control.slots, control.shortage]).toEqual([140, what]);
    // Before the cut could show, there is no other one.
    control.step({ ...calm, ...more }, { ...use, running: 140 }, 40);
    expect(control.slots).toBe(140);
    control.step({ ...calm, ...more }, { ...use, running: 140 }, 220);
    expect(control.slots).toBe(98);
    let steps = 0;
    for (; control.slots !== Infinity; steps++) control.step(calm, use, 240 + 20 * steps);
    expect(control.shortage).toBeUndefined();
    expect(steps).toBeGreaterThan(10);
  },
);

test("never leaves fewer than keep one thread busy, and adds none that nobody wants", async () => {
  const pressure = fc.record({
    loopDelayMs: fc.nat({ max: 200 }),
    unflushedBytes: fc.constant(0),
    syncAgeMs: fc.nat({ max: 2_000 }),
    memoryFraction: fc.double({ min: 0, max: 1, noNaN: true }),
  });
  await fc.assert(
    fc.property(fc.array(fc.tuple(pressure, fc.nat({ max: 300 }), fc.boolean())), (moments) => {
      const control = new SlotControl();
      for (const [at, [felt, running, isWanted]] of moments.entries()) {
        const before = control.slots;
        control.step(felt, { running, isWanted, slotsMax: 1_000 }, at * 20);
        expect(control.slots).toBeGreaterThanOrEqual(slotsMin);
        if (!isWanted) expect(control.slots).toBeLessThanOrEqual(before);
      }
    }),
  );
});
