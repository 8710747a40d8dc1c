import { ownEntry } from "#base/own-entry.ts";
import type { Call, Expression } from "#sql/bind/expression.ts";
import { oids } from "#sql/types/builtin-types.ts";

/** More characters than these would make long keys and narrow nothing. */
const prefixLengthMax = 256;
/** So much of a pattern has more than those, also if all are escaped pairs of surrogates. Where it is cut does not matter. */
const patternLengthMax = 4 * prefixLengthMax;

/** For each test of a text against a pattern: what all texts that pass begin with. */
const prefixFinders: Readonly<Record<string, (pattern: string) => string>> = {
  "~~": prefixOfLike,
  // No other character is equal to a digit or a sign of ASCII in another case.
  "~~*": (pattern) => /^[ -@[-`{-~]*/.exec(prefixOfLike(pattern))?.[0] ?? "",
  "~": prefixOfRegularExpression,
  "^@": (pattern) => pattern,
  starts_with: (pattern) => pattern,
};

/** `name LIKE 'ab%'`, `name ~ '^ab'` or `starts_with(name, 'ab')`. */
export interface PatternTest {
  readonly text: Expression;
  readonly pattern: Expression;
  /** See `Call`. */
  readonly hasPrefix: boolean;
  /** Empty where the pattern says nothing of that. */
  prefixOf(pattern: string): string;
}

export function patternTest(call: Call): PatternTest | undefined {
  const { fn, args, hasPrefix = false } = call;
  const [text, pattern] = args;
  const find = ownEntry(prefixFinders, fn.name);
  if (find === undefined || text === undefined || pattern === undefined) return undefined;
  if (fn.argTypes.some((oid) => oid !== oids.text)) return undefined;
  const prefixOf = (value: string): string =>
    [...find(value).slice(0, 2 * prefixLengthMax)].slice(0, prefixLengthMax).join("");
  return { text, pattern, hasPrefix, prefixOf };
}

/** Texts that begin with 'ab' lie between 'ab' and 'ac': they are ordered by their code points. Undefined for an empty prefix. */
export function prefixRange(
  prefix: string,
): { readonly start: string; readonly end: string | undefined } | undefined {
  const [, before = "", last] = /^(.*)(.)$/su.exec(prefix) ?? [];
  const code = last?.codePointAt(0);
  if (code === undefined) return undefined;
  // Surrogates follow the one, and nothing the other.
  const isLast = code === 0xd7ff || code === 0x10ffff;
  return { start: prefix, end: isLast ? undefined : before + String.fromCodePoint(code + 1) };
}

function prefixOfLike(pattern: string): string {
  return unescaped(/^(?:[^%_\\]|\\.)*/su.exec(pattern.slice(0, patternLengthMax))?.[0] ?? "");
}

function prefixOfRegularExpression(pattern: string): string {
  // A comment may stand between a character and its quantifier.
  if (pattern.includes("|") || pattern.includes("(?#")) return "";
  // SIMILAR TO puts all of its pattern into one group.
  const body = /^\^\(\?:([^()]*)\)\$$/.exec(pattern)?.[1] ?? /^\^(.*)/s.exec(pattern)?.[1] ?? "";
  // A character before a quantifier may be absent. Behind a backslash, only the signs of ASCII stand for themselves.
  const plain = /^(?:(?:[^\\^$.*+?()[\]{}]|\\[ -/:-@[-`{-~])(?![*?{]))*/u;
  return unescaped(plain.exec(body.slice(0, patternLengthMax))?.[0] ?? "");
}

function unescaped(plain: string): string {
  return plain.replaceAll(/\\(.)/gsu, "$1");
}
