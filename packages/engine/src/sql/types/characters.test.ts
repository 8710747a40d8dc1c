import * as fc from "fast-check";
import { expect, test } from "vitest";
import { sampledCount } from "#testing/sampled.ts";
import {
  characterCount,
  escapeQuotes,
  replaceParts,
  reverseCharacters,
  sliceCharacters,
  translateCharacters,
  trimCharacters,
} from "./characters.ts";

/** Of few characters, some of which take two code units, and often longer than one piece. */
const text = fc
  .tuple(
    fc.string({ unit: fc.constantFrom("a", "b", "é", "😀", "𝒳", "\uffff"), maxLength: 12 }),
    fc.constantFrom(1, 1, 2, 9_000),
  )
  .map(([part, times]) => part.repeat(times));
const few = fc.string({ unit: fc.constantFrom("a", "b", "é", "😀", "z"), maxLength: 4 });

test("texts are worked on by character, as if they were lists of them", async () => {
  const position = fc.integer({ min: 0, max: 40 });
  await fc.assert(
    fc.property(text, few, few, position, position, (source, from, to, start, length) => {
      const characters = Array.from(source);
      const targets = Array.from(to);
      expect(characterCount(source)).toBe(characters.length);
      expect(reverseCharacters(source)).toBe([...characters].reverse().join(""));
      expect(sliceCharacters(source, start)).toBe(characters.slice(start).join(""));
      const end = start + length;
      expect(sliceCharacters(source, start, end)).toBe(characters.slice(start, end).join(""));
      const translated = characters.map((one) => {
        const at = Array.from(from).indexOf(one);
        return at === -1 ? one : (targets[at] ?? "");
      });
      expect(translateCharacters(source, from, to)).toBe(translated.join(""));
      const part = from === "" ? "a" : from;
      expect(replaceParts(source, part, to)).toBe(source.split(part).join(to));
    }),
    { numRuns: sampledCount(200) },
  );
});

test("quotes and backslashes are escaped, also where every character is one", async () => {
  const part = fc.string({ unit: fc.constantFrom('"', "\\", "a", "😀"), maxLength: 6 });
  await fc.assert(
    fc.property(part, fc.constantFrom(1, 1, 40_000), (one, times) => {
      const source = one.repeat(times);
      expect(escapeQuotes(source, "\\")).toBe(source.replaceAll(/["\\]/g, "\\$&"));
      expect(escapeQuotes(source, '"')).toBe(source.replaceAll(/["\\]/g, "$&$&"));
    }),
    { numRuns: sampledCount(100) },
  );
});

test("what is trimmed off are characters of the set, and all of them", async () => {
  await fc.assert(
    fc.property(text, few, (source, set) => {
      const isKept = (one: string): boolean => !Array.from(set).includes(one);
      const characters = Array.from(source);
      const [first, last] = [characters.findIndex(isKept), characters.findLastIndex(isKept)];
      const trimmed = (start: number, end: number): string => characters.slice(start, end).join("");
      const from = first === -1 ? characters.length : first;
      expect(trimCharacters(source, set, "start")).toBe(trimmed(from, characters.length));
      expect(trimCharacters(source, set, "end")).toBe(trimmed(0, last + 1));
      expect(trimCharacters(source, set, "both")).toBe(trimmed(from, last + 1));
    }),
    { numRuns: sampledCount(200) },
  );
});

test("a text that would get too long is refused before it is made", () => {
  const many = "a".repeat(1_000_000);
  expect(() => replaceParts(many, "a", many)).toThrow("requested length too large");
  expect(replaceParts(many, "a", "bc")).toHaveLength(2_000_000);
});
