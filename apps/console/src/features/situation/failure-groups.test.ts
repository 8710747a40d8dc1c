import { expect, test } from "vitest";
import type { ClusterView } from "../../cluster/view.ts";
import { groupsOf } from "./failure-groups.ts";

/** Of 101 ranges, those that are listed have these failures left. */
function groupsWith(...listed: readonly number[]) {
  const ranges = listed.map((failuresLeft) => ({ failuresLeft }));
  return groupsOf({ ranges, totals: { rangeCount: 101 } } as unknown as ClusterView);
}

test("ranges that are not listed count as well where the list reaches those that are", () => {
  expect(groupsWith(0, 2, 1)).toEqual([
    { left: 0, count: 1, isAtLeast: false },
    { left: 1, count: 100, isAtLeast: true },
  ]);
});

test("they do not where all that are listed are in danger, as after the loss of one node of three", () => {
  expect(groupsWith(0, 0)).toEqual([
    { left: 0, count: 2, isAtLeast: false },
    { left: undefined, count: 99, isAtLeast: false },
  ]);
});
