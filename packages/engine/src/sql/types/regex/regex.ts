import { RegExpParser, type AST } from "@eslint-community/regexpp";
import { safeLengthMax } from "./backtracking.ts";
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

/** Counts make megabytes of a short pattern, and hundreds of patterns are kept. Of larger programs only the last one is. */
const keptStepsMax = 2_000;
let lastLarge: { readonly of: Regex; readonly program: Program } | undefined;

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
  readonly #preference: Preference;
  #program: Program | undefined;

  /** `native` has the flags g and u. */
  constructor(native: RegExp) {
    const { source } = native;
    this.#native = native;
    this.#tree = new RegExpParser().parsePattern(source, 0, source.length, { unicode: true });
    this.#preference = preferenceOf(this.#tree);
    this.#nativeLengthMax = source.length > nativeSourceMax ? -1 : safeLengthMax(this.#tree);
  }

  test(text: string): boolean {
    if (text.length > this.#nativeLengthMax)
      return this.#search(text).find(0, "first") !== undefined;
    this.#native.lastIndex = 0;
    return this.#native.test(text);
  }

  finderIn(text: string): MatchFinder {
    const isNative = this.#preference === "first" && text.length <= this.#nativeLengthMax;
    if (!isNative) return this.searcherIn(text, this.#preference);
    return (from) => {
      this.#native.lastIndex = from;
      return this.#native.exec(text);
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
    const known = lastLarge?.of === this ? lastLarge.program : this.#program;
    const program = known ?? compileProgram(this.#tree, this.#native.ignoreCase);
    if (program.stepCount <= keptStepsMax) this.#program = program;
    else if (known === undefined) lastLarge = { of: this, program };
    return new Search(program, text);
  }
}
