import { expect, test } from "vitest";
import { formatDuration } from "../../format/format.ts";
import { durationIn } from "./duration-text.ts";

test("reads what the console writes, and refuses what has no unit", () => {
  for (const ms of [1_000, 90_000, 5_400_000, 86_400_000, 90_000_000]) {
    expect(durationIn(formatDuration(ms))).toBe(ms);
  }
  expect(durationIn(" 1.5 h ")).toBe(5_400_000);
  expect(
    ["", "5", "min", "5 parsecs", "5 constructor", "5 min?", "-5 min"].map(durationIn),
  ).toEqual(Array.from({ length: 7 }));
});
