import { SqlError } from "#base/errors.ts";
import { characterCount, isSecondHalf } from "./characters.ts";
import { findPart } from "./find-part.ts";
import { PatternMemo } from "./pattern-memo.ts";

type Matcher = (text: string) => boolean;

const matchers = new PatternMemo(compile);
const lowerCaseMatchers = new PatternMemo((pattern) => compile(folded(pattern)));

/** text LIKE pattern; backslash is the escape character. */
export function isLike(text: string, pattern: string): boolean {
  return matchers.get(pattern)(text);
}

export function isLikeIgnoringCase(text: string, pattern: string): boolean {
  return lowerCaseMatchers.get(pattern)(folded(text));
}

const unevenLetter = /ς|\u0307/;

/** In lower case, Σ depends on its place in the word and İ becomes two characters. Here a part of a text has to stay one. */
function folded(text: string): string {
  const lower = text.toLowerCase();
  return unevenLetter.test(lower) ? lower.replaceAll("ς", "σ").replaceAll("i\u0307", "i") : lower;
}

/** What stands between two %: texts, and for each row of _ the number of its characters. Two texts never follow each other. */
type Segment = readonly (string | number)[];

/** Of a pattern: its wildcards, its escapes and the texts between them. */
const piecesMax = 200_000;

function tooComplex(): SqlError {
  return new SqlError("statement_too_complex", "LIKE pattern is too complex");
}

function compile(pattern: string): Matcher {
  const segments: (string | number)[][] = [];
  let segment: (string | number)[] = [];
  let count = 0;
  for (const [piece] of pattern.matchAll(/%+|_+|\\.?|[^%_\\]+/gs)) {
    if (piece === "\\") return failingBehind(pattern.slice(0, -1));
    if (piece.startsWith("%")) {
      segments.push(segment);
      segment = [];
    } else if (piece.startsWith("_")) segment.push(piece.length);
    else {
      const before = typeof segment.at(-1) === "string" ? String(segment.pop()) : "";
      segment.push(before + (piece.startsWith("\\") ? piece.slice(1) : piece));
    }
    if (++count > piecesMax) throw tooComplex();
  }
  const [first, ...middle] = segments;
  return first === undefined
    ? (text) => new LikeRun(text).endOf(segment, 0) === text.length
    : withGaps(first, middle, segment);
}

/** For a pattern that ends with an escape character: only a text that reaches it is told. */
function failingBehind(pattern: string): Matcher {
  const reaches = compile(`${pattern}_%`);
  return (text) => {
    if (!reaches(text)) return false;
    throw new SqlError(
      "invalid_escape_sequence",
      "LIKE pattern must not end with escape character",
    );
  };
}

/** The earliest place of each middle segment leaves most room for the rest, so no other is tried. */
function withGaps(first: Segment, middle: readonly Segment[], last: Segment): Matcher {
  // A word with % at either end is what most patterns are.
  const [word, ...others] = [first, ...middle, last].flat();
  if (typeof word === "string" && others.length === 0) {
    if (first.length > 0) return (text) => text.startsWith(word);
    if (last.length > 0) return (text) => text.endsWith(word);
    return (text) => findPart(text, word) !== -1;
  }
  let lastCharacters = 0;
  for (const part of last) lastCharacters += typeof part === "number" ? part : characterCount(part);
  return (text) => {
    const run = new LikeRun(text);
    let at = run.endOf(first, 0);
    for (const segment of middle) {
      if (at === -1) return false;
      at = run.endOfEarliest(segment, at);
    }
    if (at === -1) return false;
    let start = text.length;
    for (let left = lastCharacters; left > 0 && start >= at; left--) {
      start -= isSecondHalf(text, start - 1) ? 2 : 1;
    }
    return start >= at && run.endOf(last, start) !== -1;
  };
}

/** Parts and characters that may be compared: in any text, and for each of its characters. */
const stepsMin = 5_000_000;
const stepsEach = 8;

/** One text under a pattern. A segment with _ may be compared at each place; where both are long, that ends with 54001. */
class LikeRun {
  readonly #text: string;
  #stepsLeft: number;

  constructor(text: string) {
    this.#text = text;
    this.#stepsLeft = stepsMin + stepsEach * text.length;
  }

  /** Where the segment ends if it begins at `from`, without the parts before `firstPart`; -1 if it does not fit there. */
  endOf(segment: Segment, from: number, firstPart = 0): number {
    let at = from;
    for (let index = firstPart; index < segment.length && at !== -1; index++) {
      const part = segment[index] ?? "";
      if (typeof part === "number") at = this.#skip(at, part);
      else {
        this.#count(1 + (part.length >>> 3));
        at = this.#text.startsWith(part, at) ? at + part.length : -1;
      }
    }
    return at;
  }

  /** The same for its earliest place from `from` on. */
  endOfEarliest(segment: Segment, from: number): number {
    const [lead] = segment;
    const wordIndex = typeof lead === "number" ? 1 : 0;
    const word = segment[wordIndex];
    let at = typeof lead === "number" ? this.#skip(from, lead) : from;
    if (at === -1 || typeof word !== "string") return at;
    for (; (at = findPart(this.#text, word, at)) !== -1; at++) {
      this.#count(word.length);
      const end = this.endOf(segment, at + word.length, wordIndex + 1);
      if (end !== -1) return end;
    }
    return -1;
  }

  #skip(from: number, characters: number): number {
    const text = this.#text;
    if (from + characters > text.length) return -1;
    this.#count(characters);
    let at = from;
    for (let left = characters; left > 0; left--) at += isSecondHalf(text, at + 1) ? 2 : 1;
    return at > text.length ? -1 : at;
  }

  #count(steps: number): void {
    this.#stepsLeft -= steps;
    if (this.#stepsLeft < 0) throw tooComplex();
  }
}

/** like_escape: rewrites a pattern with another escape character to one with a backslash. */
export function likeWithEscape(pattern: string, escape: string): string {
  if (characterCount(escape) > 1) {
    throw new SqlError("invalid_escape_sequence", "invalid escape string", {
      hint: "Escape string must be empty or one character.",
    });
  }
  if (escape === "\\") return pattern;
  if (!pattern.includes("\\") && (escape === "" || !pattern.includes(escape))) return pattern;
  if (pattern.length > 5 * piecesMax) throw tooComplex();
  let out = "";
  let afterEscape = false;
  for (const char of pattern) {
    if (char === escape && !afterEscape) {
      out += "\\";
      afterEscape = true;
    } else if (char === "\\") {
      out += "\\";
      if (!afterEscape) out += "\\";
      afterEscape = false;
    } else {
      out += char;
      afterEscape = false;
    }
  }
  return out;
}
