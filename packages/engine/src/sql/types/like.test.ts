import * as fc from "fast-check";
import { expect, test } from "vitest";
import { isLike, isLikeIgnoringCase } from "./like.ts";

/** Tries every way. */
function naive(text: readonly string[], pattern: readonly string[]): boolean {
  const [head, ...rest] = pattern;
  if (head === undefined) return text.length === 0;
  if (head === "%") return naive(text, rest) || (text.length > 0 && naive(text.slice(1), pattern));
  if (text.length === 0) return false;
  return (head === "_" || head.replace(/^\\/, "") === text[0]) && naive(text.slice(1), rest);
}

test("LIKE agrees with trying every way", async () => {
  const text = fc.array(fc.constantFrom("a", "a", "b", "😀", "%", "\\"), { maxLength: 7 });
  const piece = fc.constantFrom(
    "a",
    "a",
    "b",
    "😀",
    "%",
    "%",
    "%",
    "_",
    "_",
    "\\%",
    "\\\\",
    "\\😀",
  );
  await fc.assert(
    fc.property(text, fc.array(piece, { maxLength: 6 }), (characters, pattern) => {
      const expected = naive(characters, pattern);
      expect(isLike(characters.join(""), pattern.join(""))).toBe(expected);
      expect(isLikeIgnoringCase(characters.join("").toUpperCase(), pattern.join(""))).toBe(
        expected,
      );
    }),
    { numRuns: 10_000 },
  );
});

test("an escape at the end is an error only for a text that reaches it", () => {
  expect(isLike("a", "a\\")).toBe(false);
  expect(isLike("bb", "a\\")).toBe(false);
  expect(() => isLike("ab", "a\\")).toThrow(expect.objectContaining({ code: "22025" }));
});

/** By comparing at each place, each of these takes minutes or years. */
test.each([
  ["many gaps", `${"%a".repeat(30)}%b`],
  ["a long word", `%ab${"a".repeat(50_000)}%`],
  ["a long word and a short one", `%ab${"a".repeat(50_000)}%a%`],
  ["a long end", `%${"_a".repeat(20_000)}b`],
])("%s: no match, and an answer", (_, pattern) => {
  expect(isLike("a".repeat(2_000_000), pattern)).toBe(false);
});

test("a long segment with _ that almost fits at each place is too complex", () => {
  expect(() => isLike("a".repeat(100_000), `%${"_a".repeat(20_000)}b%`)).toThrow(
    expect.objectContaining({ code: "54001" }),
  );
});
