import { SqlError } from "#base/errors.ts";
import { positionMax, quoteWord, readWord, skipBlanks, weightLetters } from "./lexemes.ts";

/* The text of a tsquery: 'fat':AB & ( 'cat':* | !'rat' <-> 'trap' ). */

export interface WordQuery {
  readonly kind: "word";
  readonly word: string;
  readonly isPrefix: boolean;
  /** Letters in the order ABCD. None: any weight will do. */
  readonly weights: string;
}

export interface JoinedQuery {
  readonly kind: "|" | "&" | "<->";
  readonly left: TextQuery;
  readonly right: TextQuery;
  /** Of a phrase: how many positions the right side comes after the left one. */
  readonly distance: number;
}

export type TextQuery = WordQuery | JoinedQuery | { readonly kind: "!"; readonly of: TextQuery };

const priorities = { "|": 1, "&": 2, "<->": 3, "!": 4 } as const;

/** Queries are followed by recursion. */
export const partsMax = 2_000;

const bareWord = /(?:[^\s!&|()<:\\]|\\.)+/sy;
const modifiers = /:[a-d*]*/iy;
const joint = /[&|]|<(-|\d+)>/y;

/** Undefined: the text is empty, and so is the query, which nothing matches. */
export function parseQuery(text: string): TextQuery | undefined {
  return skipBlanks(text, 0) === text.length ? undefined : new QueryReader(text).whole();
}

class QueryReader {
  readonly #text: string;
  #at = 0;
  #parts = 0;

  constructor(text: string) {
    this.#text = text;
  }

  whole(): TextQuery {
    const query = this.#joined(1);
    if (skipBlanks(this.#text, this.#at) < this.#text.length) throw this.#invalid();
    return query;
  }

  /** Up to an operator of less than this priority. */
  #joined(priority: number): TextQuery {
    let left = this.#operand();
    for (;;) {
      joint.lastIndex = skipBlanks(this.#text, this.#at);
      const [sign, gap = "-"] = joint.exec(this.#text) ?? [];
      const kind = sign === "|" || sign === "&" ? sign : "<->";
      if (sign === undefined || priorities[kind] < priority) return left;
      this.#at = joint.lastIndex;
      const distance = gap === "-" ? 1 : Number(gap);
      if (distance > positionMax + 1) {
        throw new SqlError(
          "invalid_parameter_value",
          `distance in phrase operator must be an integer value between zero and ${positionMax + 1} inclusive`,
        );
      }
      left = { kind, left, right: this.#joined(priorities[kind] + 1), distance };
    }
  }

  #operand(): TextQuery {
    if (++this.#parts > partsMax) {
      throw new SqlError("statement_too_complex", `a tsquery may have ${partsMax} parts`);
    }
    if (this.#takes("!")) return { kind: "!", of: this.#operand() };
    if (this.#takes("(")) {
      const inner = this.#joined(1);
      if (!this.#takes(")")) throw this.#invalid();
      return inner;
    }
    if (this.#at === this.#text.length) throw this.#invalid("no operand");
    const read = readWord(this.#text, this.#at, bareWord);
    if (read === undefined) throw this.#invalid();
    modifiers.lastIndex = read.end;
    const given = modifiers.exec(this.#text)?.[0].toUpperCase() ?? "";
    this.#at = read.end + given.length;
    const weights = weightLetters.split("").filter((letter) => given.includes(letter));
    const isPrefix = given.includes("*");
    return { kind: "word", word: read.word, isPrefix, weights: weights.toReversed().join("") };
  }

  #takes(sign: string): boolean {
    this.#at = skipBlanks(this.#text, this.#at);
    if (this.#text[this.#at] !== sign) return false;
    this.#at++;
    return true;
  }

  #invalid(problem = "syntax error"): SqlError {
    return new SqlError("syntax_error", `${problem} in tsquery: "${this.#text}"`);
  }
}

/** `around`: the query gets parentheses if its operator has less than this priority. */
export function formatQuery(query: TextQuery | undefined, around = 0): string {
  if (query === undefined) return "";
  if (query.kind === "word") {
    const suffix = `${query.isPrefix ? "*" : ""}${query.weights}`;
    return `${quoteWord(query.word)}${suffix === "" ? "" : ":"}${suffix}`;
  }
  const priority = priorities[query.kind];
  if (query.kind === "!") return `!${formatQuery(query.of, priority)}`;
  const { kind, left, right, distance } = query;
  const sign = kind === "<->" && distance !== 1 ? `<${distance}>` : kind;
  // Only with phrases does it matter which side is joined first.
  const second = formatQuery(right, kind === "<->" ? priority + 1 : priority);
  const text = `${formatQuery(left, priority)} ${sign} ${second}`;
  return priority < around ? `( ${text} )` : text;
}
