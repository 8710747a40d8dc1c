import type { KnobChangeView } from "@holo-fusion/admin-api/knob";
import { describe, expect, test } from "vitest";
import type { Change } from "./changes.ts";
import {
  eventOfChange,
  eventOfKnob,
  eventOfPlan,
  matchesSearch,
  withRoutineFolded,
  withoutRepeats,
} from "./timeline.ts";

const knob: KnobChangeView = {
  name: "dml_max_inflight_reads",
  value: "2",
  previousValue: "",
  nodeId: undefined,
  version: 7,
  changedAtMs: 10_000,
  actor: "mara@example.com",
  reason: "too many readers",
  expiresAtMs: undefined,
  guard: undefined,
  ends: undefined,
  ended: undefined,
};
const plan = {
  id: 3,
  atMs: 11_000,
  actor: knob.actor,
  outcome: "done",
  title: "Set dml_max_inflight_reads to 2",
  reason: knob.reason,
  result: "",
};

describe("the timeline", () => {
  test("tells what a plan did to a knob once, with the values", () => {
    const turned = eventOfKnob(knob);
    const split = eventOfPlan({ ...plan, id: 4, title: "Split shard 1", reason: "hot" });
    expect(turned.title).toBe("dml_max_inflight_reads: the start’s value → 2");
    expect(withoutRepeats([eventOfPlan(plan), split], [turned])).toEqual([split]);
    const later = eventOfPlan({ ...plan, atMs: 60_000 });
    expect(withoutRepeats([later], [turned])).toEqual([later]);
  });

  test("says how a plan ended that did not end well", () => {
    expect(eventOfPlan({ ...plan, outcome: "failed" }).title).toMatch(/\(failed\)$/);
  });

  test.each([
    ["", true],
    ["MARA readers", true],
    ["mara splits", false],
  ])("is searched by all words of %j", (search, expected) => {
    expect(matchesSearch(eventOfKnob(knob), search)).toBe(expected);
  });

  test("finds words beside which no-break spaces stand", () => {
    const event = eventOfChange(1, 0, { kind: "leasesMoved", count: 4, to: [3] });
    expect(matchesSearch(event, "4 leases")).toBe(true);
  });
});

test("a run of lease moves is one row, so that the death before it stays in sight", () => {
  const move = (to: number): Change => ({
    kind: "leaseholderMoved",
    rangeId: 7,
    from: 1,
    to,
    term: 2,
  });
  const death: Change = { kind: "nodeDown", nodeId: 1, reason: "no answer" };
  const latestFirst: Change[] = [
    move(3),
    { kind: "leasesMoved", count: 40, to: [2] },
    move(3),
    death,
    move(1),
  ];
  expect(withRoutineFolded(latestFirst.map((change, id) => ({ id, change })))).toEqual([
    { id: 0, change: { kind: "leasesMoved", count: 42, to: [2, 3] } },
    { id: 3, change: death },
    { id: 4, change: move(1) },
  ]);
});

test("so is a run of merges, also among lease moves, up to where the count of ranges turns", () => {
  const count = (from: number, to: number): Change => ({ kind: "rangeCountChanged", from, to });
  const move: Change = { kind: "leasesMoved", count: 4, to: [2] };
  const latestFirst = [count(7, 6), move, count(9, 7), move, count(5, 9), count(1, 5), count(2, 1)];
  expect(withRoutineFolded(latestFirst.map((change) => ({ change })))).toEqual(
    [count(9, 6), { ...move, count: 8 }, count(1, 9), count(2, 1)].map((change) => ({ change })),
  );
});
