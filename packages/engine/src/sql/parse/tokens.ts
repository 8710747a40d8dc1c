import { stepLength, type Steps } from "#base/steps.ts";
import { tokensOfAnyText } from "./grammar-job.ts";
import { literalEndAround } from "./literals.ts";

/** A token of PostgreSQL's grammar; its place in bytes of the text. */
export interface Token {
  readonly start: number;
  readonly end: number;
  readonly text: string;
  readonly tokenName: string;
}

/** No word boundary before the words: it doubles the time, and a wrong guess costs no more than a scan. */
const ourWords =
  /of\s+system\s+time\b|split\s+at\b|show\s+(?:ranges?|zone|jobs)\b|(?:pause|resume|cancel)\s+job\b|configure\s+zone\b|cluster\s+settings?\b|key\s*(?:\([^()]*\)\s*)?using\b|set\s+tblproperties\b/gi;

/**
 * The tokens of a text that may hold statements or clauses beyond PostgreSQL's grammar, comments left
 * out. Undefined for all others, which is told cheaply: every new text passes here, and the scanner
 * takes seconds per megabyte, so that words of ours in the data of a bulk load must not wake it.
 */
export function* tokensBeyondGrammar(text: string): Steps<readonly Token[] | undefined> {
  if (!(yield* holdsOurWords(text))) return undefined;
  // What cannot be scanned cannot be parsed either, and the parser says why.
  return (yield* tokensOfAnyText(text))?.filter(
    ({ tokenName }) => tokenName !== "SQL_COMMENT" && tokenName !== "C_COMMENT",
  );
}

/** Outside of literals, quoted names and comments. */
function* holdsOurWords(text: string): Steps<boolean> {
  for (let codeStart = 0, count = 1; ; count++) {
    ourWords.lastIndex = codeStart;
    const hit = ourWords.exec(text);
    if (hit === null) return false;
    const literalEnd = literalEndAround(text, codeStart, hit.index);
    if (literalEnd === undefined) return true;
    codeStart = literalEnd;
    if (count % stepLength === 0) yield;
  }
}

export function isWord(token: Token | undefined, word: string): boolean {
  return token?.text.toLowerCase() === word;
}

/** The value of a plain string; undefined for any other token, strings with escapes among them. */
export function plainString(token: Token | undefined): string | undefined {
  if (token?.tokenName !== "SCONST" || !token.text.startsWith("'")) return undefined;
  return token.text.slice(1, -1).replaceAll("''", "'");
}
