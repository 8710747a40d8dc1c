import { expect, test } from "vitest";
import { timeWords } from "./cli-words.ts";

test.each([
  ["2026-03-01T10:20:00.000Z", "2026-03-01 10:20:00+00"],
  ["2026-03-01T00:00:50.100Z", "2026-03-01 00:00:50.1+00"],
  ["2026-03-01T23:59:59.007Z", "2026-03-01 23:59:59.007+00"],
  ["1970-01-01T00:00:00.000Z", "1970-01-01 00:00:00+00"],
])("%s is written as SQL writes it", (time, words) => {
  expect(timeWords(Date.parse(time))).toBe(words);
});
