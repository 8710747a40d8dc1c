import type { ParseResult } from "libpg-query";
import type { Steps } from "#base/steps.ts";
import { nextLexemeAt } from "./lexeme-reader.ts";

/** Shorter strings go to the grammar as they are. */
const lengthMin = 65_536;
/** To replace so many takes some 20 ms. */
const quotesMax = 65_536;

/**
 * The value of the quoted literal between these places, when it is long. The grammar copies a string several times, in
 * one go: eight megabytes held a node for 200 ms. Undefined as well for what is more than a string by itself: one with
 * a prefix, or one that may go on in the next line.
 */
export function longStringAt(text: string, start: number, end: number): string | undefined {
  if (end - start < lengthMin || text.charAt(start) !== "'") return undefined;
  if (/[\w&\u0080-\uffff]/.test(text.charAt(start - 1))) return undefined;
  // It may not be closed: then the grammar has to say so.
  if (end === text.length && text.endsWith("''")) return undefined;
  if (text.charAt(end - 1) !== "'") return undefined;
  if (mayContinue(text, end)) return undefined;
  return unquoted(text.slice(start + 1, end - 1));
}

/** The value of what stands between the quotes of a string. Undefined if so many quotes are in it that a thread had better read it. */
export function unquoted(inner: string): string | undefined {
  let count = 0;
  for (let at = inner.indexOf("'"); at !== -1; at = inner.indexOf("'", at + 2)) {
    if (++count > quotesMax) return undefined;
  }
  return count === 0 ? inner : inner.replaceAll("''", "'");
}

/** 'a' and 'b' in two lines are one string. */
function mayContinue(text: string, end: number): boolean {
  return text.charAt(nextLexemeAt(text, end)) === "'";
}

/**
 * Puts the strings where the grammar saw empty ones; answers the places of those that it took for something else. One string may
 * stand in the tree several times: `SET (a, b) = (…)` has a copy of its right side for each column.
 */
export function* putBack(tree: ParseResult, strings: ReadonlyMap<number, string>): Steps<number[]> {
  const left = new Set(strings.keys());
  // Long chains of operators nest too deep for a recursion.
  const ahead: unknown[] = [tree.stmts];
  for (let count = 1; ahead.length > 0; count++) {
    if (count % 4_096 === 0) yield;
    const value = ahead.pop();
    if (typeof value !== "object" || value === null) continue;
    if ("A_Const" in value) {
      const constant = value.A_Const as { location?: number; sval?: { sval?: string } };
      const place = constant.location ?? 0;
      const string = strings.get(place);
      if (string === undefined || constant.sval === undefined) continue;
      constant.sval = { sval: string };
      left.delete(place);
    } else for (const inner of Object.values(value) as readonly unknown[]) ahead.push(inner);
  }
  return [...left];
}
