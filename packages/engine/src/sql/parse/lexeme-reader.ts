import { SqlError } from "#base/errors.ts";
import {
  isBlank,
  isDigit,
  isNamePart,
  isOperatorChar,
  isWordChar,
  literalAt,
  wordLengthMax,
} from "./literals.ts";

export type LexemeKind = "word" | "number" | "parameter" | "literal" | "operator" | "sign";

const hyphen = 0x2d;
const slash = 0x2f;
const star = 0x2a;
const dot = 0x2e;
const dollar = 0x24;
const colon = 0x3a;

/** Characters that are read in one go: a millisecond or two. */
const stepLength = 16_384;

/**
 * Reads the words, operators and brackets of a text, as far as it takes to know how they nest, at some ten
 * million characters a second: PostgreSQL's scanner takes seconds for a megabyte. Blanks and comments are left
 * out. Literals, dollar quotes and quoted names are one lexeme whatever stands in them. Any other lexeme than a string
 * gets 54000 if it is longer than `wordLengthMax`.
 */
export class LexemeReader {
  readonly text: string;
  kind: LexemeKind = "sign";
  /** The lexeme lies between these. */
  start = 0;
  end: number;
  #stepEnd: number;

  constructor(text: string, from = 0) {
    this.text = text;
    this.end = from;
    this.#stepEnd = from + stepLength;
  }

  /** Whether others should have their turn now. The next step begins with this call. */
  endsStep(): boolean {
    if (this.end < this.#stepEnd) return false;
    this.#stepEnd = this.end + stepLength;
    return true;
  }

  /** Goes on to the next lexeme; false: there is none. */
  next(): boolean {
    const { text } = this;
    let at = this.end;
    for (;;) {
      if (at >= text.length) {
        this.start = this.end = text.length;
        return false;
      }
      const char = text.charCodeAt(at);
      if (isBlank(char)) {
        at++;
        continue;
      }
      this.start = at;
      if (isDigit(char)) return this.#take("number", wordEnd(text, at));
      if (isWordChar(char)) return this.#take("word", nameEnd(text, at));
      const literal = literalAt(text, at);
      if (literal !== undefined) {
        at = literal.end;
        if (literal.kind === "name") requireShort(this.start, at);
        if (literal.kind !== "comment") return this.#take("literal", at);
        continue;
      }
      if (char === dollar) return this.#take("parameter", nameEnd(text, at + 1));
      if (isOperatorPart(char)) return this.#take("operator", operatorEnd(text, at));
      return this.#take("sign", at + 1);
    }
  }

  /** In lower case. */
  get word(): string {
    return this.text.slice(this.start, this.end).toLowerCase();
  }

  isSign(sign: string): boolean {
    return this.kind === "sign" && this.text.charAt(this.start) === sign;
  }

  #take(kind: LexemeKind, end: number): true {
    this.kind = kind;
    this.end = end;
    return true;
  }
}

/** Behind the blanks and comments that begin at `start`. */
export function nextLexemeAt(text: string, start: number): number {
  for (let at = start; ;) {
    let char = text.charCodeAt(at);
    while (isBlank(char)) char = text.charCodeAt(++at);
    const comment = char === hyphen || char === slash ? literalAt(text, at) : undefined;
    if (comment === undefined) return at;
    at = comment.end;
  }
}

function nameEnd(text: string, start: number): number {
  let at = start;
  while (isNamePart(text.charCodeAt(at))) requireShort(start, ++at);
  return at;
}

/** 1.5, 1e5 and 0x1f as well. */
function wordEnd(text: string, start: number): number {
  let at = start;
  while (isWordChar(text.charCodeAt(at)) || text.charCodeAt(at) === dot) requireShort(start, ++at);
  return at;
}

/** An operator ends where a comment begins. */
function operatorEnd(text: string, start: number): number {
  let at = start + 1;
  for (; isOperatorPart(text.charCodeAt(at)); requireShort(start, ++at)) {
    const char = text.charCodeAt(at);
    const after = text.charCodeAt(at + 1);
    if ((char === hyphen && after === hyphen) || (char === slash && after === star)) break;
  }
  return at;
}

/** A cast nests as an operator does. */
function isOperatorPart(char: number): boolean {
  return char === colon || isOperatorChar(char);
}

function requireShort(start: number, end: number): void {
  if (end - start <= wordLengthMax) return;
  throw new SqlError(
    "program_limit_exceeded",
    `a name, a number or an operator may have ${wordLengthMax} characters`,
  );
}
