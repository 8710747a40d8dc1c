import { expect, test } from "vitest";
import { ApplyBudget } from "./apply-budget.ts";

/** Each entry takes a millisecond. */
function open() {
  const clock = { nowMs: 0, monotonicMs: () => clock.nowMs, yield: () => Promise.resolve() };
  const budget = new ApplyBudget(clock);
  /** How many of its entries a replica applies before it has to wait. */
  const applied = (entries: number): number => {
    budget.begin();
    for (let count = 1; count < entries; count++) {
      clock.nowMs++;
      if (budget.spend()) continue;
      void budget.nextTurn();
      return count;
    }
    clock.nowMs++;
    budget.spend();
    return entries;
  };
  return { clock, budget, applied };
}

test("replicas that catch up share the time of a turn, and each gets on", async () => {
  const { clock, budget, applied } = open();
  expect([applied(5), applied(100), applied(100)]).toEqual([5, 3, 1]);
  clock.nowMs += 20;
  expect(applied(100)).toBe(1);
  await budget.nextTurn();
  expect([applied(100), applied(100)]).toEqual([8, 1]);
});

test("a node that applies for less than half of its time never waits", () => {
  const { clock, applied } = open();
  for (let round = 0; round < 100; round++) {
    expect(applied(5)).toBe(5);
    clock.nowMs += 6;
  }
});
