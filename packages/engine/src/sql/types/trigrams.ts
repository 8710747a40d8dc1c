// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and these loops see each character of a text
import { SqlError } from "#base/errors.ts";
import { spendPatience } from "./patience.ts";

/*
 * A word is a run of letters and digits. It is made small and gets two blanks before it and one behind; any three neighbouring
 * characters of that are a trigram. A trigram is a number of three bytes: its characters if they are ASCII, otherwise their hash.
 */

const blank = 0x20;
const wordCharacter = /[\p{Alphabetic}\p{Nd}]/u;

/** A call on so many characters takes up to a fifth of a second. */
const comparedLengthMax = 250_000;
const stepsMax = 5_000_000;

/** To find the trigram of a character takes as long as up to 16 steps of a search. */
export function spendPatienceOn(text: string): void {
  spendPatience(16 * text.length);
}

/** Character by character, so that a part of a text stays a part of it: Σ is σ at a word's end too, and İ is one letter. */
function folded(text: string): string {
  return text.replaceAll("Σ", "σ").toLowerCase().replaceAll("\u0307", "");
}

function isInWord(code: number): boolean {
  if (code >= 0x80) return wordCharacter.test(String.fromCodePoint(code));
  return (code >= 0x61 && code <= 0x7a) || (code >= 0x30 && code <= 0x39);
}

const crcTable = Int32Array.from({ length: 256 }, (_, byte) => {
  let sum = byte;
  for (let bit = 0; bit < 8; bit++) sum = (sum >>> 1) ^ (sum & 1 ? 0xedb88320 : 0);
  return sum;
});

/** PostgreSQL's hash, which `show_trgm` shows. It shifts the table of CRC-32 the other way, so no library has it. */
function hashCharacter(before: number, code: number): number {
  const following = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x1_0000 ? 2 : 3;
  let sum = before;
  // The bytes of UTF-8.
  for (let left = following; left >= 0; left--) {
    const bits = code >> (6 * left);
    const byte = left === following ? leadBits[following] | bits : 0x80 | (bits & 0x3f);
    sum = crcTable[(sum >>> 24) ^ byte]! ^ (sum << 8);
  }
  return sum;
}

const leadBits = [0, 0xc0, 0xe0, 0xf0] as const;

function trigramOf(first: number, second: number, third: number): number {
  if ((first | second | third) < 0x80) return (first << 16) | (second << 8) | third;
  const sum = ~hashCharacter(hashCharacter(hashCharacter(-1, first), second), third);
  return ((sum & 0xff) << 16) | (sum & 0xff00) | ((sum >> 16) & 0xff);
}

/** Whether a piece of a text is known to begin or end the whole. If not, its outer words may go on. */
interface Ends {
  readonly isAtStart: boolean;
  readonly isAtEnd: boolean;
}

const wholeText: Ends = { isAtStart: true, isAtEnd: true };
const unknown = -1;

/** Walks over the trigrams of a text in their order, repeated ones too. */
export class TrigramCursor {
  readonly #text: string;
  /** With the blank behind a text that ends here. */
  readonly #length: number;
  #at = 0;
  #first: number;
  #second: number;
  trigram = 0;
  endsWord = false;

  constructor(text: string, { isAtStart, isAtEnd }: Ends = wholeText) {
    this.#text = folded(text);
    this.#length = this.#text.length + (isAtEnd ? 1 : 0);
    this.#first = isAtStart ? blank : unknown;
    this.#second = this.#first;
  }

  next(): boolean {
    const text = this.#text;
    while (this.#at < this.#length) {
      const code = this.#at < text.length ? text.codePointAt(this.#at)! : blank;
      this.#at += code > 0xffff ? 2 : 1;
      const first = this.#first;
      const second = this.#second;
      this.endsWord = !isInWord(code);
      this.#first = this.endsWord ? blank : second;
      this.#second = this.endsWord ? blank : code;
      if (first === unknown || (this.endsWord && second === blank)) continue;
      this.trigram = trigramOf(first, second, this.#second);
      return true;
    }
    return false;
  }
}

function comparedCursor(text: string): TrigramCursor {
  if (text.length <= comparedLengthMax) {
    spendPatienceOn(text);
    return new TrigramCursor(text);
  }
  throw new SqlError("program_limit_exceeded", "text is too long to be compared by its trigrams", {
    detail: `It may have ${comparedLengthMax} characters.`,
  });
}

export function trigramsOf(text: string): ReadonlySet<number> {
  const trigrams = new Set<number>();
  for (const cursor = comparedCursor(text); cursor.next();) trigrams.add(cursor.trigram);
  return trigrams;
}

/** The share of common trigrams among all of both sides, as a `real`. */
export function shareOf(common: number, one: number, other: number): number {
  return common === 0 ? 0 : Math.fround(common / (one + other - common));
}

export function similarity(one: ReadonlySet<number>, other: ReadonlySet<number>): number {
  const [few, many] = one.size < other.size ? [one, other] : [other, one];
  let common = 0;
  for (const trigram of few) if (many.has(trigram)) common++;
  return shareOf(common, one.size, other.size);
}

/** One trigram of a text that is searched. */
interface Place {
  readonly at: number;
  readonly isWanted: boolean;
  readonly beginsWord: boolean;
  /** The same trigram has come again since. */
  isRepeated: boolean;
}

/**
 * The highest similarity of the wanted trigrams with a stretch of the text's; if strict, with one of whole words. As in
 * PostgreSQL, the stretch grows at its end and its start only ever moves on, to where it serves that end best.
 */
export function wordSimilarity(
  wanted: ReadonlySet<number>,
  text: string,
  isStrict: boolean,
): number {
  const places: Place[] = [];
  const latest = new Map<number, Place>();
  let stretch: Stretch = { start: 0, distinct: 0, common: 0, share: 0 };
  let highest = 0;
  let steps = 0;
  let beginsWord = true;
  for (const cursor = comparedCursor(text); cursor.next(); beginsWord = cursor.endsWord) {
    const isWanted = wanted.has(cursor.trigram);
    if (places.length === 0 && !isWanted && !isStrict) continue;
    const before = latest.get(cursor.trigram);
    if (before !== undefined && before.at >= stretch.start) before.isRepeated = true;
    else {
      stretch.distinct++;
      if (isWanted) stretch.common++;
    }
    const place = { at: places.length, isWanted, beginsWord, isRepeated: false };
    places.push(place);
    latest.set(cursor.trigram, place);
    // Without a common trigram no start is better than another.
    if (stretch.common === 0 || !(isStrict ? cursor.endsWord : isWanted)) continue;
    steps += places.length - stretch.start;
    if (steps > stepsMax) throw tooComplex();
    stretch = withBestStart(stretch, places, { wantedCount: wanted.size, isStrict });
    highest = Math.max(highest, stretch.share);
    if (highest === 1) break;
  }
  return highest;
}

/** The places from `start` on, with the numbers of different trigrams in them. */
interface Stretch {
  readonly start: number;
  distinct: number;
  common: number;
  readonly share: number;
}

function withBestStart(
  stretch: Stretch,
  places: readonly Place[],
  { wantedCount, isStrict }: { readonly wantedCount: number; readonly isStrict: boolean },
): Stretch {
  let { start, distinct, common } = stretch;
  let best = { start, distinct, common, share: shareOf(common, wantedCount, distinct) };
  for (; common > 0; start++) {
    const { beginsWord, isRepeated, isWanted } = places[start]!;
    const share = beginsWord || !isStrict ? shareOf(common, wantedCount, distinct) : 0;
    if (share > best.share) best = { start, distinct, common, share };
    if (isRepeated) continue;
    distinct--;
    if (isWanted) common--;
  }
  return best;
}

function tooComplex(): SqlError {
  return new SqlError("statement_too_complex", "search for similar words is too complex", {
    hint: "Search a shorter text, or one that repeats itself less.",
  });
}
