import { arrayOf } from "./array-text.ts";
import { citext } from "./builtin/citext.ts";
import { oids } from "./builtin-types.ts";
import { characterCount } from "./characters.ts";
import { int4, nullableScalar, scalar, text, textArray } from "./define.ts";
import type { Extension } from "./extensions.ts";
import { findPart } from "./find-part.ts";
import { findMatch, groupsOf, replacePattern, splitByPattern } from "./regular-expression.ts";

/** "c" among the flags asks for the case of letters to count. */
function flagsOf(flags: string): string {
  return flags.includes("c") ? flags : `${flags}i`;
}

/** A pattern that finds the text as it stands. */
function literalPattern(source: string): string {
  return source.replace(/[^\w\s]/gu, String.raw`\$&`);
}

const noFlags = { defaults: [""] } as const;

/** The type is in `builtin/citext.ts`; these are the functions that disregard case for it. */
export const citextExtension: Extension = {
  name: "citext",
  version: "1.6",
  comment: "data type for case-insensitive character strings",
  functions: [
    nullableScalar(
      "regexp_match",
      [citext, citext, text],
      textArray,
      (source, pattern, flags) => {
        if (source === null || pattern === null || flags === null) return null;
        const match = findMatch(source, pattern, flagsOf(flags));
        return match === null ? null : arrayOf(oids.text, groupsOf(match));
      },
      noFlags,
    ),
    scalar(
      "regexp_replace",
      [citext, citext, text, text],
      text,
      (source, pattern, replacement, flags) =>
        replacePattern(source, pattern, replacement, { flags: flagsOf(flags) }),
      noFlags,
    ),
    scalar(
      "regexp_split_to_array",
      [citext, citext, text],
      textArray,
      (source, pattern, flags) =>
        arrayOf(oids.text, splitByPattern(source, pattern, flagsOf(flags))),
      noFlags,
    ),
    scalar("replace", [citext, citext, citext], text, (source, from, to) =>
      from === ""
        ? source
        : replacePattern(source, literalPattern(from), to.replaceAll("\\", String.raw`\\`), {
            flags: "gi",
          }),
    ),
    scalar("strpos", [citext, citext], int4, (source, wanted) => {
      const at = findPart(source.toLowerCase(), wanted.toLowerCase());
      return at < 0 ? 0 : characterCount(source.slice(0, at)) + 1;
    }),
    // Unlike the one of text, a part that is not there is null.
    nullableScalar("split_part", [citext, citext, int4], text, (source, separator, place) => {
      if (source === null || separator === null || place === null) return null;
      return splitByPattern(source, literalPattern(separator), "i")[place - 1] ?? null;
    }),
    scalar("translate", [citext, citext, text], text, (source, from, to) => {
      const targets = Array.from(to);
      const places = new Map<string, number>();
      for (const [at, letter] of Array.from(from.toLowerCase()).entries()) {
        if (!places.has(letter)) places.set(letter, at);
      }
      return Array.from(source, (letter) => {
        const at = places.get(letter.toLowerCase());
        return at === undefined ? letter : (targets[at] ?? "");
      }).join("");
    }),
  ],
};
