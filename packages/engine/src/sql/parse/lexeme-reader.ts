import { isDigit, isNamePart, isWordChar, literalAt } from "./literals.ts";

export type LexemeKind = "word" | "number" | "parameter" | "literal" | "operator" | "sign";

const hyphen = 0x2d;
const slash = 0x2f;
const star = 0x2a;
const dot = 0x2e;
const dollar = 0x24;

const operatorChars = new Set([..."+-*/<>=~!@#%^&|`?:"].map((char) => char.charCodeAt(0)));

/**
 * Reads the words, operators and brackets of a text, as far as it takes to know how they nest, at some ten
 * million characters a second: PostgreSQL's scanner takes seconds for a megabyte. Blanks and comments are left
 * out. Literals, dollar quotes and quoted names are one lexeme whatever stands in them.
 */
export class LexemeReader {
  readonly text: string;
  kind: LexemeKind = "sign";
  /** The lexeme lies between these. */
  start = 0;
  end: number;

  constructor(text: string, from = 0) {
    this.text = text;
    this.end = from;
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
      if (char <= 0x20) {
        at++;
        continue;
      }
      this.start = at;
      if (isDigit(char)) return this.#take("number", wordEnd(text, at));
      if (isWordChar(char)) return this.#take("word", nameEnd(text, at));
      const literal = literalAt(text, at);
      if (literal !== undefined) {
        at = literal.end;
        if (literal.kind !== "comment") return this.#take("literal", at);
        continue;
      }
      if (char === dollar) return this.#take("parameter", nameEnd(text, at + 1));
      if (operatorChars.has(char)) return this.#take("operator", operatorEnd(text, at));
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
    while (char <= 0x20) char = text.charCodeAt(++at);
    const comment = char === hyphen || char === slash ? literalAt(text, at) : undefined;
    if (comment === undefined) return at;
    at = comment.end;
  }
}

function nameEnd(text: string, start: number): number {
  let at = start;
  while (isNamePart(text.charCodeAt(at))) at++;
  return at;
}

/** 1.5, 1e5 and 0x1f as well. */
function wordEnd(text: string, start: number): number {
  let at = start;
  while (isWordChar(text.charCodeAt(at)) || text.charCodeAt(at) === dot) at++;
  return at;
}

/** An operator ends where a comment begins. */
function operatorEnd(text: string, start: number): number {
  let at = start + 1;
  for (; operatorChars.has(text.charCodeAt(at)); at++) {
    const char = text.charCodeAt(at);
    const after = text.charCodeAt(at + 1);
    if ((char === hyphen && after === hyphen) || (char === slash && after === star)) break;
  }
  return at;
}
