import { SqlError } from "#base/errors.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import { chained, escapeQuotes } from "./characters.ts";
import { longValueMin } from "./text-steps.ts";

export type Pair = readonly [key: string, value: string | null];

const noBlank = /[^ \t\n\r\f]/g;

/** An escape, or what ends the word. */
const stops = {
  quoted: /["\\]/g,
  key: /[=\\ \t\n\r\f]/g,
  value: /[,\\ \t\n\r\f]/g,
} as const;

class PairReader {
  readonly #text: string;
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  /** Passes blanks. */
  isAtEnd(): boolean {
    this.#takeUntil(noBlank);
    return this.#at >= this.#text.length;
  }

  expect(symbol: string): void {
    this.#takeUntil(noBlank);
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
    const pattern = stops[isQuoted ? "quoted" : kind];
    // A comma ends a value only after its first character.
    let word = text[this.#at] === "," ? text.charAt(this.#at++) : "";
    word += this.#takeUntil(pattern);
    for (let escapes = 1; text[this.#at] === "\\"; escapes++) {
      if (++this.#at === text.length) throw this.#unexpected();
      word += text.charAt(this.#at++) + this.#takeUntil(pattern);
      if (escapes % stepLength === 0) yield;
    }
    if (isQuoted) this.expect('"');
    return !isQuoted && kind === "value" && /^null$/i.test(word) ? null : word;
  }

  #takeUntil(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    const taken = this.#text.slice(this.#at, pattern.exec(this.#text)?.index);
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
  return word === null ? "NULL" : `"${escapeQuotes(word, "\\")}"`;
}

export function* formatPairs(pairs: Iterable<Pair>): Steps<string> {
  const steps: string[] = [];
  let step: string[] = [];
  let length = 0;
  for (const [key, value] of pairs) {
    if (step.length === stepLength || length >= longValueMin) {
      steps.push(step.join(", "));
      step = [];
      length = 0;
      yield;
    }
    length += key.length + (value?.length ?? 0);
    step.push(`${quoted(key)}=>${quoted(value)}`);
  }
  return chained([...steps, step.join(", ")], ", ");
}
