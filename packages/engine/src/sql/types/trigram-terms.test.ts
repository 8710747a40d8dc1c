import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { TermOperator } from "./index-terms.ts";
import { isLike, isLikeIgnoringCase } from "./like.ts";
import { trigramTerms } from "./trigram-terms.ts";
import { similarity, trigramsOf, wordSimilarity } from "./trigrams.ts";

/** Among them those whose small form is longer, or depends on the neighbours. */
const characters = fc.array(fc.constantFrom(..."aaaAb -%_\\ΣσςİiK\u212a\u0307𐐀"), {
  maxLength: 12,
});

function isFound(text: string, operator: TermOperator, searched: string): boolean {
  const { mode, terms, countMin = 1 } = trigramTerms.wantedBy(operator, searched);
  const own = trigramTerms.termsOf(text);
  const count = [...terms].filter((term) => own.has(term)).length;
  return count >= (mode === "all" ? terms.size : countMin);
}

test("the terms of a pattern lead to every text that matches it", async () => {
  let matches = 0;
  const changes = fc.array(fc.constantFrom("", "", "", "%", "_", "upper"));
  await fc.assert(
    fc.property(characters, changes, (letters, changed) => {
      const text = letters.join("");
      const pattern = letters
        .map((letter) => letter.replace(/[%_\\]/, String.raw`\$&`))
        .map((letter, at) =>
          changed[at] === "upper" ? letter.toUpperCase() : changed[at] || letter,
        )
        .join("");
      if (!isLike(text, pattern) && !isLikeIgnoringCase(text, pattern)) return true;
      matches++;
      return isFound(text, "~~*", pattern);
    }),
    { numRuns: 3_000 },
  );
  expect(matches).toBeGreaterThan(2_000);
  expect(isFound("a parrot", "~~", "%carrot%")).toBe(false);
  expect(isFound("x".repeat(900), "~~", "x".repeat(900))).toBe(true);
});

test("the terms of a text lead to every similar one", async () => {
  await fc.assert(
    fc.property(characters, characters, characters, (one, common, other) => {
      const [searched, text] = [[...one, ...common].join(""), [...common, ...other].join("")];
      const wanted = trigramsOf(searched);
      return (
        (similarity(wanted, trigramsOf(text)) < 0.3 || isFound(text, "%", searched)) &&
        (wordSimilarity(wanted, text, false) < 0.6 || isFound(text, "%>", searched)) &&
        (wordSimilarity(wanted, text, true) < 0.5 || isFound(text, "%>>", searched))
      );
    }),
    { numRuns: 3_000 },
  );
  expect(isFound("cucumber", "%", "carrot")).toBe(false);
});

test("comparisons that would hold the node are refused", () => {
  expect(() => trigramsOf("a".repeat(250_001))).toThrow("too long");
  expect(() => wordSimilarity(trigramsOf("a b"), "a ".repeat(50_000), false)).toThrow(
    "too complex",
  );
});
