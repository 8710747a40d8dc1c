import { describe, expect, test } from "vitest";
import { sampleKnob, sampleKnobChange, sampleNowMs } from "@holo-fusion/admin-api/testing/samples";
import {
  changesInForce,
  holdingWords,
  humanValue,
  objectionToValue,
  rowsOf,
  selectKnobs,
  spreadOf,
  valueWords,
} from "./knobs.ts";

describe("which knobs are shown", () => {
  const knobs = [
    sampleKnob("at_default"),
    sampleKnob("set_at_start", { value: "8" }),
    sampleKnob("port", { value: "55433", ofNode: true }),
    sampleKnob("drifting", { differing: [{ nodeId: 2, value: "5" }] }),
    sampleKnob("turned_elsewhere", { differing: [{ nodeId: 3, value: "9" }] }),
  ];
  const rows = rowsOf(knobs, [sampleKnobChange({ name: "turned_elsewhere", nodeId: 3 })]);
  const names = (isAll: boolean, search = "") =>
    selectKnobs(rows, { isAll, search }).map((group) => [
      group.standing,
      ...group.rows.map((row) => row.knob.name),
    ]);

  test("those that are not at their default, what was turned first", () => {
    expect(names(false)).toEqual([
      ["turned", "turned_elsewhere"],
      ["differs", "drifting"],
      ["started", "set_at_start"],
    ]);
  });

  test("all of them when asked for", () => {
    expect(names(true).slice(-2)).toEqual([
      ["default", "at_default"],
      ["ofNode", "port"],
    ]);
  });

  test("those in which every word of the search stands", () => {
    expect(names(true, "START set")).toEqual([["started", "set_at_start"]]);
    expect(names(true, "start nothing")).toEqual([]);
  });
});

test("what most nodes have is the value, whichever of them answers", () => {
  const nodeIds = [1, 2, 3];
  const spread = { common: "4", others: [{ nodeId: 3, value: "9" }] };
  const byFirst = sampleKnob("x", { differing: [{ nodeId: 3, value: "9" }] });
  expect(spreadOf(byFirst, 1, nodeIds)).toEqual(spread);
  const differing = [1, 2].map((nodeId) => ({ nodeId, value: "4" }));
  expect(spreadOf(sampleKnob("x", { value: "9", differing }), 3, nodeIds)).toEqual(spread);
});

describe("values in words", () => {
  test.each([
    ["integer", "ms", "2000", "2\u202f000 ms", undefined],
    ["integer", "ms", "180000", "180\u202f000 ms", "3\u00a0min"],
    ["integer", "bytes", "67108864", "67\u202f108\u202f864 bytes", "64\u00a0MiB"],
    ["integer", "", "4096", "4\u202f096", undefined],
    ["text", "", "", "not set", undefined],
    ["boolean", "", "false", "false", undefined],
  ])("a %s of %s: %s", (type, unit, value, words, human) => {
    expect(valueWords({ type, unit }, value)).toBe(words);
    expect(humanValue({ unit }, value)).toBe(human);
  });

  test.each([
    ["0", "A whole number from 1 to 10."],
    ["11", "A whole number from 1 to 10."],
    ["1.5", "A whole number from 1 to 10."],
    ["", "Give a value."],
    ["10", undefined],
  ])("%j is refused with %j", (text, objection) => {
    expect(objectionToValue(sampleKnob("x", { minimum: "1", maximum: "10" }), text)).toBe(
      objection,
    );
  });
});

test("what holds: neither what is over, nor what only went back, nor what ran out since", () => {
  const holding = sampleKnobChange({ version: 1, expiresAtMs: sampleNowMs + 60_000 });
  const changes = [
    holding,
    sampleKnobChange({ version: 2, ended: "replaced" }),
    sampleKnobChange({ version: 3, value: "" }),
    sampleKnobChange({ version: 4, expiresAtMs: sampleNowMs - 1 }),
    sampleKnobChange({ version: 5, ends: 2 }),
  ];
  expect(changesInForce(changes, sampleNowMs)).toEqual([holding]);
  expect(holdingWords([holding], sampleNowMs)).toBe(
    "1\u00a0change holds, the next ends in 1\u00a0min",
  );
});
