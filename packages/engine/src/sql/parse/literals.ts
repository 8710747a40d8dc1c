import { allSteps, type Steps } from "#base/steps.ts";

/** What PostgreSQL's lexer takes as one piece whatever stands in it, found without scanning the text. */
export interface Literal {
  /** `string`: quoted or dollar-quoted; `name`: in double quotes. */
  readonly kind: "string" | "name" | "comment";
  /** Behind it; the end of the text when it is not closed. */
  readonly end: number;
}

const quote = 0x27;
const doubleQuote = 0x22;
const dollar = 0x24;
const hyphen = 0x2d;
const slash = 0x2f;
const star = 0x2a;
const backslash = 0x5c;
const underscore = 0x5f;

/** Where a literal may begin. */
const mark = /['"$]|--|\/\*/g;
const lineEnd = /[\n\r]/g;
const commentMark = /\/\*|\*\//g;
const commentMarksPerStep = 16_384;

/** The literal, quoted name or comment that begins here, if one does: `at` lies in none. */
export function literalAt(text: string, at: number): Literal | undefined {
  switch (text.charCodeAt(at)) {
    case quote:
      return {
        kind: "string",
        end: isEscapePrefix(text, at) ? escapeStringEnd(text, at) : quotedEnd(text, at, false),
      };
    case doubleQuote:
      return { kind: "name", end: quotedEnd(text, at, false) };
    case dollar: {
      if (isNamePart(text.charCodeAt(at - 1))) return undefined;
      const end = dollarQuotedEnd(text, at);
      return end === undefined ? undefined : { kind: "string", end };
    }
    case hyphen: {
      if (text.charCodeAt(at + 1) !== hyphen) return undefined;
      lineEnd.lastIndex = at;
      return { kind: "comment", end: lineEnd.exec(text)?.index ?? text.length };
    }
    case slash:
      if (text.charCodeAt(at + 1) !== star) return undefined;
      return { kind: "comment", end: allSteps(commentEnd(text, at)) ?? text.length };
    default:
      return undefined;
  }
}

/**
 * Behind the literal, quoted name or comment that `at` lies in; undefined when it lies in none. Looks at
 * the text from `from` on, which lies in none.
 */
export function literalEndAround(text: string, from: number, at: number): number | undefined {
  mark.lastIndex = from;
  for (let found = mark.exec(text); found !== null; found = mark.exec(text)) {
    if (found.index > at) return undefined;
    const literal = literalAt(text, found.index);
    if (literal === undefined) continue;
    if (literal.end > at) return literal.end;
    mark.lastIndex = literal.end;
  }
  return undefined;
}

/**
 * Makes `E'…'` of each plain string with a backslash. That is what a text means where `standard_conforming_strings` is off, and
 * clients then escape their values accordingly.
 */
export function markEscapeStrings(text: string): string {
  if (!text.includes("\\")) return text;
  let marked = "";
  let copied = 0;
  mark.lastIndex = 0;
  for (let found = mark.exec(text); found !== null; found = mark.exec(text)) {
    const at = found.index;
    const isPlain = found[0] === "'" && !isEscapePrefix(text, at);
    const end = literalAt(text, at)?.end;
    if (end === undefined) continue;
    mark.lastIndex = end;
    if (!isPlain || !text.slice(at, end).includes("\\")) continue;
    mark.lastIndex = quotedEnd(text, at, true);
    marked += `${text.slice(copied, at)} E`;
    copied = at;
  }
  return marked + text.slice(copied);
}

/** Nothing that a name, a number or an operator may mean takes more. Each pass over a text reads a lexeme in one go. */
export const wordLengthMax = 256 * 1024;

const operatorChars = new Set([..."+-*/<>=~!@#%^&|`?"].map((char) => char.charCodeAt(0)));

export function isOperatorChar(char: number): boolean {
  return operatorChars.has(char);
}

export function isBlank(char: number): boolean {
  return char === 0x20 || (char >= 0x09 && char <= 0x0d);
}

export function isDigit(char: number): boolean {
  return char >= 0x30 && char <= 0x39;
}

export function isWordChar(char: number): boolean {
  const lower = char | 0x20;
  return isDigit(char) || (lower >= 0x61 && lower <= 0x7a) || char === underscore || char >= 0x80;
}

/** Digits after these belong to a name or to a parameter. */
export function isNamePart(char: number): boolean {
  return isWordChar(char) || char === dollar;
}

function quotedEnd(text: string, start: number, hasEscapes: boolean): number {
  const code = text.charCodeAt(start);
  let at = nextQuote(text, start + 1, code);
  while (at !== -1) {
    if (hasEscapes && isEscaped(text, at)) at = nextQuote(text, at + 1, code);
    else if (text.charCodeAt(at + 1) === code) at = nextQuote(text, at + 2, code);
    else return at + 1;
  }
  return text.length;
}

/** A literal may have many megabytes, so `indexOf` goes over most of it. To call that takes as long as to look at a few characters. */
function nextQuote(text: string, from: number, code: number): number {
  const nearEnd = Math.min(from + 8, text.length);
  for (let at = from; at < nearEnd; at++) if (text.charCodeAt(at) === code) return at;
  return text.indexOf(String.fromCharCode(code), nearEnd);
}

/** It looks back: a search for the next backslash would go on to the end of the text for each string without one. */
function isEscaped(text: string, at: number): boolean {
  let start = at;
  while (text.charCodeAt(start - 1) === backslash) start--;
  return (at - start) % 2 === 1;
}

/** With the parts in further lines, which have its escapes without an E of their own. `onGap` is told what lies between them. */
export function escapeStringEnd(
  text: string,
  start: number,
  onGap?: (start: number, end: number) => void,
): number {
  for (let part = start; ;) {
    const end = quotedEnd(text, part, true);
    let hasLineEnd = false;
    for (part = end; part < end + wordLengthMax;) {
      const char = text.charCodeAt(part);
      hasLineEnd ||= char === 0x0a || char === 0x0d;
      const next = isBlank(char)
        ? part + 1
        : char === hyphen
          ? literalAt(text, part)?.end
          : undefined;
      if (next === undefined) break;
      part = next;
    }
    if (!hasLineEnd || text.charCodeAt(part) !== quote) return end;
    onGap?.(end, part);
  }
}

/** E'…', where a backslash takes the next character along. */
export function isEscapePrefix(text: string, at: number): boolean {
  return (text.charCodeAt(at - 1) | 0x20) === 0x65 && !isNamePart(text.charCodeAt(at - 2));
}

/** Behind $tag$ … $tag$; undefined when it is no such quote, as in $1. */
function dollarQuotedEnd(text: string, start: number): number | undefined {
  let at = start + 1;
  if (isDigit(text.charCodeAt(at))) return undefined;
  while (isWordChar(text.charCodeAt(at)) && at <= start + wordLengthMax) at++;
  if (text.charCodeAt(at) !== dollar) return undefined;
  const tag = text.slice(start, at + 1);
  const close = text.indexOf(tag, at + 1);
  return close < 0 ? text.length : close + tag.length;
}

/** Comments of this kind stand within one another. Undefined if it is not closed. */
export function* commentEnd(text: string, start: number): Steps<number | undefined> {
  for (let at = start, depth = 0, count = 1; ; count++) {
    commentMark.lastIndex = at;
    const found = commentMark.exec(text);
    if (found === null) return undefined;
    at = commentMark.lastIndex;
    depth += found[0] === "/*" ? 1 : -1;
    if (depth === 0) return at;
    if (count % commentMarksPerStep === 0) yield;
  }
}
