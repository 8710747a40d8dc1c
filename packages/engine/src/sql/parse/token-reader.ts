import { lowerAscii } from "#base/ascii-case.ts";
import { SqlError } from "#base/errors.ts";
import type { SourceText } from "./source-text.ts";
import { isWord, plainString, type Token } from "./tokens.ts";

/** Tokens of one statement, one after the other. */
export class TokenReader {
  readonly #tokens: readonly Token[];
  readonly #source: SourceText;
  #at = 0;

  constructor(tokens: readonly Token[], source: SourceText) {
    this.#tokens = tokens;
    this.#source = source;
  }

  reset(): void {
    this.#at = 0;
  }

  get isAtEnd(): boolean {
    return this.#at >= this.#tokens.length;
  }

  peek(): Token | undefined {
    return this.#tokens[this.#at];
  }

  /** Consumes the word, or the sign, when it comes next. */
  takes(word: string): boolean {
    if (!isWord(this.peek(), word)) return false;
    this.#at += 1;
    return true;
  }

  /** Consumes all of the words when they come next, or none. */
  takesAll(...words: readonly string[]): boolean {
    if (!words.every((word, ahead) => isWord(this.#tokens[this.#at + ahead], word))) return false;
    this.#at += words.length;
    return true;
  }

  expect(word: string): void {
    if (!this.takes(word)) throw this.error(`${word.toUpperCase()} is missing`);
  }

  expectEnd(): void {
    if (!this.isAtEnd) throw this.error("the statement ends before this");
  }

  /** A name as it is kept: folded to lower case unless it is quoted. Undefined when none comes next. */
  name(): string | undefined {
    const token = this.peek();
    if (token === undefined) return undefined;
    if (token.text.startsWith('"') && token.text.length > 2) {
      this.#at += 1;
      return token.text.slice(1, -1).replaceAll('""', '"');
    }
    if (!/^[\p{L}_][\p{L}\p{N}_$]*$/u.test(token.text)) return undefined;
    this.#at += 1;
    return lowerAscii(token.text);
  }

  /** A plain string. Undefined when none comes next. */
  text(): string | undefined {
    const text = plainString(this.peek());
    if (text !== undefined) this.#at += 1;
    return text;
  }

  /** A number with its sign, as it is written. Undefined when none comes next. */
  number(): string | undefined {
    const isNegative = this.peek()?.text === "-";
    const token = this.#tokens[this.#at + Number(isNegative)];
    if (token === undefined || !/^[\d.]/.test(token.text)) return undefined;
    this.#at += 1 + Number(isNegative);
    return `${isNegative ? "-" : ""}${token.text}`;
  }

  error(problem: string): SqlError {
    const token = this.peek();
    const where = token === undefined ? "at end of input" : `at or near "${token.text}"`;
    return new SqlError("syntax_error", `syntax error ${where}`, {
      detail: `${problem.charAt(0).toUpperCase()}${problem.slice(1)}.`,
      position: token === undefined ? this.#source.length + 1 : this.#source.position(token.start),
    });
  }
}
