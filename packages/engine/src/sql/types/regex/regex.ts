import { RegExpParser, type AST } from "@eslint-community/regexpp";
import { isSecondHalf } from "#sql/types/characters.ts";
import { spendPatience } from "#sql/types/patience.ts";
import { comparisonsEach, safeLengthMax } from "./backtracking.ts";
import { preferenceOf, type Preference } from "./preference.ts";
import { compileProgram, type Program } from "./program.ts";
import { Search } from "./search.ts";

/** The text of a match and of its groups, and where it begins, in UTF-16 units. */
export interface Match extends ReadonlyArray<string | undefined> {
  readonly 0: string;
  readonly index: number;
}

/** Gives the first match from a place on. No place lies before the end of the match that it gave last. */
export type MatchFinder = (from: number) => Match | null;

/** JavaScript's engine may find a longer pattern too large, and says so only when it is run. */
const nativeSourceMax = 30_000;

/** It makes so many comparisons while a search takes one step. */
const comparisonsPerStep = 32;

/** Counts make megabytes of a short pattern. So the programs of all patterns are kept together, until they have so many steps. */
const keptStepsMax = 500_000;
const kept = { programs: new WeakMap<Regex, Program>(), steps: 0 };

/**
 * A pattern that no text can keep busy. JavaScript's engine tries every way in which a pattern could match, and cannot be
 * interrupted: `(a+)+$` takes hours for 50 characters. So it gets only the texts for which there are few such ways. The
 * others go to `Search`, which is slower for each character but tries nothing twice. It also looks for the longest match
 * where that need not be the first.
 */
export class Regex {
  readonly #native: RegExp;
  readonly #tree: AST.Pattern;
  readonly #nativeLengthMax: number;
  /** The most that it may take for a character, in steps of a search. */
  readonly #nativeStepsEach: number;
  readonly #preference: Preference;

  /** `native` has the flags g and u. */
  constructor(native: RegExp) {
    const { source } = native;
    this.#native = native;
    this.#tree = new RegExpParser().parsePattern(source, 0, source.length, { unicode: true });
    this.#preference = preferenceOf(this.#tree);
    this.#nativeLengthMax = source.length > nativeSourceMax ? -1 : safeLengthMax(this.#tree);
    this.#nativeStepsEach =
      this.#nativeLengthMax < 0 ? 0 : comparisonsEach(this.#tree) / comparisonsPerStep;
  }

  test(text: string): boolean {
    if (text.length > this.#nativeLengthMax)
      return this.#search(text).find(0, "first") !== undefined;
    spendPatience(text.length * this.#nativeStepsEach);
    this.#native.lastIndex = 0;
    if (!this.#native.test(text)) return false;
    return !isSecondHalf(text, this.#native.lastIndex) || this.#firstMatch(text, 0) !== null;
  }

  /** JavaScript's engine also finds empty matches between the two halves of a character. */
  #firstMatch(text: string, from: number): Match | null {
    for (let at = from; ;) {
      this.#native.lastIndex = at;
      const match = this.#native.exec(text);
      if (match === null || !isSecondHalf(text, match.index)) return match;
      at = match.index + 1;
    }
  }

  finderIn(text: string): MatchFinder {
    if (text.length > this.#nativeLengthMax) return this.searcherIn(text, this.#preference);
    spendPatience(text.length * this.#nativeStepsEach);
    const first: MatchFinder = (from) => this.#firstMatch(text, from);
    if (this.#preference === "first") return first;
    // The longest match and the shortest begin where the first does.
    let preferred: MatchFinder | undefined;
    return (from) => {
      const match = first(from);
      return match && (preferred ??= this.searcherIn(text, this.#preference))(match.index);
    };
  }

  /** The same by `Search`, however short the text is. */
  searcherIn(text: string, preference: Preference): MatchFinder {
    const search = this.#search(text);
    return (from) => {
      const groups = search.find(from, preference);
      const [whole] = groups ?? [];
      if (groups === undefined || whole === undefined) return null;
      const texts = groups.map((bounds) => bounds && text.slice(...bounds));
      return Object.assign(texts, { 0: text.slice(...whole), index: whole[0] });
    };
  }

  /** Where a group of a match begins and ends. JavaScript's engine would make every match pay for telling that. */
  boundsOf(text: string, match: Match, group: number): readonly [number, number] | undefined {
    return this.#search(text).find(match.index, this.#preference)?.[group];
  }

  #search(text: string): Search {
    let program = kept.programs.get(this);
    if (program === undefined) {
      program = compileProgram(this.#tree, this.#native.ignoreCase);
      if (kept.steps > keptStepsMax) [kept.programs, kept.steps] = [new WeakMap(), 0];
      kept.programs.set(this, program);
      kept.steps += program.stepCount;
    }
    return new Search(program, text);
  }
}
