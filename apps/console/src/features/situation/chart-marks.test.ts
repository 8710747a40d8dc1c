import { expect, test } from "vitest";
import type { ShownChange } from "./changes-card.tsx";
import { marksOf } from "./chart-marks.ts";

const move = (atMs: number): ShownChange => ({
  id: atMs,
  atMs,
  change: { kind: "leaseholderMoved", rangeId: atMs, from: 1, to: 2, term: 2 },
});
const death = (atMs: number): ShownChange => ({
  id: atMs,
  atMs,
  change: { kind: "nodeDown", nodeId: 1, reason: "no answer" },
});
const samples = [{ atMs: 10 }, { atMs: 100 }];

test("a node's death is marked however many leases have moved since", () => {
  expect(marksOf([move(60), move(60), move(50), move(40), move(30), death(20)], samples)).toEqual([
    { atMs: 20, text: "n1 silent", tone: "crit" },
    { atMs: 60, text: "lease → n2", tone: "info" },
    { atMs: 50, text: "lease → n2", tone: "info" },
  ]);
});

test("what lies outside the chart is not marked", () => {
  expect(marksOf([move(101), death(9)], samples)).toEqual([]);
});
