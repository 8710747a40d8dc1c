import { isDigit, isEscapePrefix, isNamePart, literalAt } from "./literals.ts";

/** The constants of a text, and the text without them. */
export interface TextLiterals {
  readonly text: string;
  /**
   * The text with a mark in place of each constant. The mark tells the constant's class, so that texts of one shape
   * are the same tokens to the grammar but for the values of the constants.
   */
  readonly shape: string;
  /** Where each constant begins and ends, in UTF-16 units; of strings with their quotes, and their E. */
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

const quote = 0x27;
const dollar = 0x24;
const ampersand = 0x26;
const plus = 0x2b;
const hyphen = 0x2d;
const point = 0x2e;
const slash = 0x2f;

/** All letters lie above it, and nothing that a constant or a comment begins with. */
const lastOfMarks = 0x39;

/** Without leading zeroes, what has no more digits than this is an integer. */
const shortDigits = 9;
const int4Max = 2n ** 31n - 1n;
const int8Max = 2n ** 63n - 1n;

/**
 * Finds a text's constants without parsing it. Undefined if it has none, or any that only the grammar can read:
 * U&'…', B'…', E'…' with other escapes than that of a backslash, strings on several lines, dollar quotes, parameters, numbers in
 * other notations, and the two whose type depends on the sign before them.
 */
export function findLiterals(text: string): TextLiterals | undefined {
  // The marks begin with a zero.
  if (text.includes("\0")) return undefined;
  const starts: number[] = [];
  const ends: number[] = [];
  let shape = "";
  let copied = 0;
  let at = 0;
  while (at < text.length) {
    const char = text.charCodeAt(at);
    if (char === 0x20 || char > lastOfMarks) {
      at++;
      continue;
    }
    if (char === dollar) return undefined;
    let end: number | undefined;
    let mark: string | undefined;
    if (char === quote) {
      const before = text.charCodeAt(at - 1);
      const hasEscapes = isEscapePrefix(text, at);
      if (!hasEscapes && (isNamePart(before) || before === ampersand)) return undefined;
      if (copied > 0 && isJoined(text, copied, at)) return undefined;
      end = stringEnd(text, at);
      if (hasEscapes && text.slice(at, end).replaceAll("\\\\", "").includes("\\")) return undefined;
      if (hasEscapes) at--;
      mark = "\0s";
    } else if (isDigit(char)) {
      const before = text.charCodeAt(at - 1);
      if (isNamePart(before)) {
        at++;
        continue;
      }
      if (before === point) return undefined;
      end = numberEnd(text, at);
      if (end !== undefined) mark = numberMark(text.slice(at, end));
    } else {
      at = literalAt(text, at)?.end ?? at + 1;
      continue;
    }
    if (end === undefined || mark === undefined) return undefined;
    starts.push(at);
    ends.push(end);
    shape += text.slice(copied, at) + mark;
    copied = end;
    at = end;
  }
  if (starts.length === 0) return undefined;
  return { text, shape: shape + text.slice(copied), starts, ends };
}

/** The value of a string that `findLiterals` has found. */
export function stringOf(written: string): string {
  if (written.charCodeAt(0) === quote) return written.slice(1, -1).replaceAll("''", "'");
  return stringOf(written.slice(1)).replaceAll("\\\\", "\\");
}

/** 'a' and 'b' on two lines are one string. Comments may stand between them. */
function isJoined(text: string, start: number, end: number): boolean {
  for (let at = start; at < end; at++) {
    const char = text.charCodeAt(at);
    if (char > 0x20) return char === hyphen || char === slash;
  }
  return true;
}

/** Behind the closing quote. Undefined if there is none. */
function stringEnd(text: string, start: number): number | undefined {
  let at = text.indexOf("'", start + 1);
  while (at !== -1) {
    if (text.charCodeAt(at + 1) !== quote) return at + 1;
    at = text.indexOf("'", at + 2);
  }
  return undefined;
}

/** Behind a decimal number. Undefined if the number goes on in some other way. */
function numberEnd(text: string, start: number): number | undefined {
  let at = digitsEnd(text, start);
  if (text.charCodeAt(at) === point) at = digitsEnd(text, at + 1);
  if ((text.charCodeAt(at) | 0x20) === 0x65) {
    const sign = text.charCodeAt(at + 1);
    const exponent = sign === plus || sign === hyphen ? at + 2 : at + 1;
    at = digitsEnd(text, exponent);
    if (at === exponent) return undefined;
  }
  const after = text.charCodeAt(at);
  return isNamePart(after) || after === point ? undefined : at;
}

function digitsEnd(text: string, start: number): number {
  let at = start;
  while (isDigit(text.charCodeAt(at))) at++;
  return at;
}

/**
 * Of an int4, an int8 or a numeric. -2147483648 is an int4 although 2147483648 is not, and so it is with the least
 * int8; these two have no mark.
 */
function numberMark(number: string): string | undefined {
  if (/[^\d]/.test(number)) return "\0n";
  if (number.length <= shortDigits) return "\0i";
  const value = BigInt(number);
  if (value <= int4Max) return "\0i";
  return value === int4Max + 1n || value > int8Max ? undefined : "\0l";
}
