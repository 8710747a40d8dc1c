import { SqlError } from "#base/errors.ts";
import { escaped } from "./array-text.ts";
import { stepLength, type Steps } from "./steps.ts";

export type Pair = readonly [key: string, value: string | null];

const blanks = /[ \t\n\r\f]*/y;

/** Stretches without an escape, and without what would end the word. */
const stretch = {
  quoted: /[^"\\]*/y,
  key: /[^=\\ \t\n\r\f]*/y,
  value: /[^,\\ \t\n\r\f]*/y,
} as const;

class PairReader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Passes blanks. */
  isAtEnd(): boolean {
    this.#take(blanks);
    return this.#at >= this.#text.length;
  }

  expect(symbol: string): void {
    this.#take(blanks);
    for (const char of symbol) {
      if (this.#text[this.#at] !== char) throw this.#unexpected();
      this.#at++;
    }
  }

  /** Null for a value that is NULL without quotes. */
  *word(kind: "key" | "value"): Steps<string | null> {
    const text = this.#text;
    if (this.isAtEnd() || (kind === "key" && text[this.#at] === "=")) throw this.#unexpected();
    const isQuoted = text[this.#at] === '"';
    if (isQuoted) this.#at++;
    const pattern = stretch[isQuoted ? "quoted" : kind];
    // A comma ends a value only after its first character.
    let word = text[this.#at] === "," ? text.charAt(this.#at++) : "";
    word += this.#take(pattern);
    for (let escapes = 1; text[this.#at] === "\\"; escapes++) {
      if (++this.#at === text.length) throw this.#unexpected();
      word += text.charAt(this.#at++) + this.#take(pattern);
      if (escapes % stepLength === 0) yield;
    }
    if (isQuoted) this.expect('"');
    return !isQuoted && kind === "value" && /^null$/i.test(word) ? null : word;
  }

  #take(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    const [taken = ""] = pattern.exec(this.#text) ?? [];
    this.#at += taken.length;
    return taken;
  }

  #unexpected(): SqlError {
    const [char] = this.#text.slice(this.#at, this.#at + 2);
    const what =
      char === undefined
        ? ": unexpected end of string"
        : `, near "${char}" at position ${this.#at}`;
    return new SqlError("syntax_error", `syntax error in hstore${what}`);
  }
}

/** `a=>1, "b c"=>NULL`, in the order in which they are written. */
export function* parsePairs(text: string): Steps<readonly Pair[]> {
  const reader = new PairReader(text);
  const pairs: Pair[] = [];
  while (!reader.isAtEnd()) {
    const key = (yield* reader.word("key")) ?? "";
    reader.expect("=>");
    if (pairs.push([key, yield* reader.word("value")]) % stepLength === 0) yield;
    if (!reader.isAtEnd()) reader.expect(",");
  }
  return pairs;
}

function quoted(word: string | null): string {
  return word === null ? "NULL" : `"${escaped(word, '\\"')}"`;
}

export function formatPairs(pairs: Iterable<Pair>): string {
  return Array.from(pairs, ([key, value]) => `${quoted(key)}=>${quoted(value)}`).join(", ");
}
