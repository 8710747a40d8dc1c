import { expect, test } from "vitest";
import { sampleNowMs, sampleTotals } from "@holo-fusion/admin-api/testing/samples";
import { answering, silent, topologyWithout, viewOf } from "../../cluster/fixtures.ts";
import type { ClusterView } from "../../cluster/view.ts";
import { groupsOf } from "./failure-groups.ts";

/** Of 101 ranges, those that are listed have these failures left, and the node tells nothing of the others. */
function groupsWith(...listed: readonly number[]) {
  const ranges = listed.map((failuresLeft) => ({ failuresLeft }));
  return groupsOf({ ranges, unlisted: [], totals: { rangeCount: 101 } } as unknown as ClusterView);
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

test("a node that tells where the others stand leaves nothing to guess", () => {
  const unlisted = [
    { voters: [1, 2, 3], leaseholder: 1, rangeCount: 60 },
    { voters: [1, 2, 4], leaseholder: 1, rangeCount: 40 },
  ];
  const nodes = [answering(1), answering(2), silent(3), answering(4)];
  const told = { ...topologyWithout(3), unlisted, totals: sampleTotals({ rangeCount: 101 }) };
  const view = viewOf({ nodes, topology: { topology: told, receivedAtMs: sampleNowMs - 300 } });
  expect(groupsOf(view)).toEqual([
    { left: 0, count: 61, isAtLeast: false },
    { left: 1, count: 40, isAtLeast: false },
  ]);
});
