import * as fc from "fast-check";
import { expect, test } from "vitest";
import { findMatch, matchesPattern, replacePattern } from "#sql/types/regular-expression.ts";
import { Regex, type MatchFinder } from "./regex.ts";

const letters = "a".repeat(60);

/** By backtracking alone each of these takes minutes or years. */
test.each([
  ["nested repetitions", "(a+)+$", `${letters}!`],
  ["the same beyond ASCII", "(a+)+$", `${letters}é`],
  ["alternatives that overlap", String.raw`^(\w|[a-z])*$`, `${letters}!`],
  ["a lookahead", "^(?=a)(a+)+b", letters],
  ["a word boundary", String.raw`\y(a+)+b`, letters],
  ["counts", "(a{1,30}){1,30}b", letters],
  ["many optional letters", `^${"a?".repeat(60)}${letters}b`, letters],
  ["many repetitions in a row", `${"a*".repeat(12)}b`, letters.repeat(10)],
  ["an address", String.raw`^([\w.-]+)*@([\w-]+\.)+\w{2,}$`, `${letters}ü`],
  ["blanks that do not end a long text", String.raw`\s+$`, `${" ".repeat(500_000)}é`],
])("%s: no match, and an answer", (_, pattern, text) => {
  expect(matchesPattern(text, pattern, false)).toBe(false);
  expect(findMatch(text, pattern, "i")).toBeNull();
});

test.each([
  ["backreferences with countless ways", String.raw`(a*)*\1b`],
  ["counts that multiply", "((a{1,255}){1,255}){1,255}b"],
])("%s are too complex", (_, pattern) => {
  expect(() => matchesPattern(letters, pattern, false)).toThrow(
    expect.objectContaining({ code: "2201B" }),
  );
});

test.each([
  ["too long for JavaScript's engine", 40_000, 50_000],
  ["short enough for it", 20_000, 200_000],
])("a pattern %s that almost fits at each place is too complex", (_, length, textLength) => {
  const pattern = `${"a".repeat(length)}.b`;
  expect(() => matchesPattern("a".repeat(textLength), pattern, false)).toThrow(
    expect.objectContaining({ code: "2201B" }),
  );
});

test("a named character is refused, and not taken for its letters", () => {
  expect(() => matchesPattern("h", "[[.hyphen.]]", false)).toThrow(
    expect.objectContaining({ code: "0A000" }),
  );
});

test("a long list of words is not too complex for a long text", () => {
  const words = Array.from({ length: 300 }, (_, at) => `w${at}x`).join("|");
  expect(matchesPattern("w1 and so on ".repeat(5_000), `(${words})+$`, false)).toBe(false);
});

test("nor is it where the longest of them is wanted", () => {
  const words = Array.from({ length: 300 }, (_, at) => `w${at}`).join("|");
  const text = `${"wow ".repeat(100_000)}w123`;
  expect(findMatch(text, words)?.[0]).toBe("w123");
});

test("all matches of a long text share what was tried", () => {
  const replaced = replacePattern("ab ".repeat(50_000), "(a|b)+.*c|b", "", { flags: "g" });
  expect(replaced).toBe("a ".repeat(50_000));
});

/** With `isGroupRepeated` false, only characters are repeated. */
function patterns(isGroupRepeated: boolean): fc.Arbitrary<string> {
  const character = fc.constantFrom("a", "b", "A", "é", "😀", "[ab]", "[^a]", "[\\s\\S]", "\\p{L}");
  const quantifier = fc.constantFrom(
    "",
    "",
    "*",
    "+",
    "?",
    "*?",
    "+?",
    "??",
    "{2}",
    "{0,2}",
    "{1,}",
  );
  const joined = (...parts: fc.Arbitrary<string>[]) =>
    fc.tuple(...parts).map((texts) => texts.join(""));
  const of = (depth: number): fc.Arbitrary<string> => {
    const simple = [joined(character, quantifier), fc.constantFrom("a", "b", "^", "$", "\\1(?:)")];
    const inBrackets = (...openings: string[]) =>
      joined(fc.constantFrom(...openings), of(depth - 1), fc.constant(")"));
    const nested = () => [
      joined(inBrackets("(", "(?:"), isGroupRepeated ? quantifier : fc.constant("")),
      inBrackets("(?=", "(?!", "(?<=", "(?<!"),
    ];
    const element = fc.oneof(...simple, ...(depth === 0 ? [] : nested()));
    const sequence = fc.array(element, { maxLength: 3 }).map((elements) => elements.join(""));
    return fc.array(sequence, { minLength: 1, maxLength: 2 }).map((all) => all.join("|"));
  };
  return joined(fc.constantFrom("([ab]?)", "()"), of(2));
}

const texts = fc.string({ unit: fc.constantFrom("a", "a", "b", "B", "É", "😀"), maxLength: 7 });

function matchesOf(text: string, find: MatchFinder): readonly unknown[][] {
  const matches: unknown[][] = [];
  for (let at = 0; at <= text.length;) {
    const match = find(at);
    if (match === null) break;
    matches.push([match.index, ...match]);
    at = match.index + match[0].length;
    if (match[0] === "") at += (text.codePointAt(at) ?? 0) > 0xffff ? 2 : 1;
  }
  return matches;
}

/** Asks at one character after the other: left to itself, the engine also tries between the halves of one. */
function nativeFinder(source: string, flags: string, text: string): MatchFinder {
  const sticky = new RegExp(source, `${flags}y`);
  return (from) => {
    for (let at = from; at <= text.length; at += (text.codePointAt(at) ?? 0) > 0xffff ? 2 : 1) {
      sticky.lastIndex = at;
      const match = sticky.exec(text);
      if (match !== null) return match;
    }
    return null;
  };
}

test.each([false, true])(
  "a search finds what JavaScript does; repeated groups: %s",
  async (repeats) => {
    await fc.assert(
      fc.property(patterns(repeats), fc.constantFrom("gu", "giu"), texts, (source, flags, text) => {
        const found = matchesOf(
          text,
          new Regex(new RegExp(source, flags)).searcherIn(text, "first"),
        );
        expect(found).toEqual(matchesOf(text, nativeFinder(source, flags, text)));
      }),
      { numRuns: 600 },
    );
  },
);
