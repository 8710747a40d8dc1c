import { notSupported, SqlError } from "#base/errors.ts";
import { ownEntry } from "#base/own-entry.ts";
import { characterCount } from "#sql/types/characters.ts";

/* PostgreSQL's advanced regular expressions, translated to JavaScript's syntax. */

export interface RegexOptions {
  readonly ignoreCase: boolean;
  /** `.` and negated brackets stop at newlines. */
  readonly dotStopsAtNewline: boolean;
  /** ^ and $ match at each line. */
  readonly lineAnchors: boolean;
  readonly expanded: boolean;
  readonly literal: boolean;
}

export const defaultRegexOptions: RegexOptions = {
  ignoreCase: false,
  dotStopsAtNewline: false,
  lineAnchors: false,
  expanded: false,
  literal: false,
};

export function withRegexFlag(options: RegexOptions, flag: string): RegexOptions | undefined {
  switch (flag) {
    case "i":
      return { ...options, ignoreCase: true };
    case "c":
      return { ...options, ignoreCase: false };
    case "n":
    case "m":
      return { ...options, dotStopsAtNewline: true, lineAnchors: true };
    case "s":
      return { ...options, dotStopsAtNewline: false, lineAnchors: false };
    case "p":
      return { ...options, dotStopsAtNewline: true, lineAnchors: false };
    case "w":
      return { ...options, dotStopsAtNewline: false, lineAnchors: true };
    case "x":
      return { ...options, expanded: true };
    case "t":
      return { ...options, expanded: false };
    case "q":
      return { ...options, literal: true };
    case "b":
    case "e":
      return options;
    default:
      return undefined;
  }
}

export function invalidRegex(reason: string): SqlError {
  return new SqlError("invalid_regular_expression", `invalid regular expression: ${reason}`);
}

const classes: Readonly<Record<string, string>> = {
  alpha: "\\p{Alpha}",
  digit: "\\d",
  ascii: "\\x00-\\x7f",
  alnum: "\\p{Alpha}\\p{Nd}",
  upper: "\\p{Lu}",
  lower: "\\p{Ll}",
  space: "\\s",
  blank: " \\t",
  punct: "!-\\/:-@\\[-`\\{-~",
  xdigit: "0-9A-Fa-f",
  cntrl: "\\x00-\\x1f\\x7f",
  print: "\\x20-\\x7e\\u00a0-\\u{10ffff}",
  graph: "\\x21-\\x7e\\u00a1-\\u{10ffff}",
  word: "\\p{Alpha}\\p{Nd}_",
};

function classMembers(name: string): string {
  const members = ownEntry(classes, name);
  if (members === undefined) throw invalidRegex("invalid character class");
  return members;
}

/** What `[.x.]` and `[=x=]` stand for. PostgreSQL also has names for the characters of ASCII. */
function collatingElement(name: string): string {
  if (characterCount(name) === 1) return name;
  if (name === "") throw invalidRegex("invalid collating element");
  throw notSupported("a collating element of several characters");
}

const syntaxCharacter = /[\\^$.*+?()[\]{}|/]/;

function literalOf(char: string): string {
  return syntaxCharacter.test(char) ? `\\${char}` : char;
}

/** Inside brackets a hyphen has a meaning too. */
function bracketLiteral(char: string): string {
  return /[\\\]^\ud800-\udfff[-]/u.test(char) ? byNumber(char) : char;
}

/** Written so, a character joins nothing that stands beside it. */
function byNumber(char: string): string {
  return `\\u{${(char.codePointAt(0) ?? 0).toString(16)}}`;
}

function bracketRange(first: string, last: string): string {
  return first === last
    ? bracketLiteral(first)
    : `${bracketLiteral(first)}-${bracketLiteral(last)}`;
}

const word = `[${classMembers("word")}]`;
const wordStart = `(?<!${word})(?=${word})`;
const wordEnd = `(?<=${word})(?!${word})`;

/** By the letter behind the backslash. */
const characterEscapes: Readonly<Record<string, string>> = {
  a: "\x07",
  b: "\b",
  B: "\\",
  e: "\x1b",
  f: "\f",
  n: "\n",
  r: "\r",
  t: "\t",
  v: "\v",
};
const classEscapes: Readonly<Record<string, string>> = {
  d: classMembers("digit"),
  D: "\\D",
  s: "\\s",
  S: "\\S",
  w: classMembers("word"),
};
const placeEscapes: Readonly<Record<string, string>> = {
  A: "^",
  Z: "$",
  m: wordStart,
  M: wordEnd,
  y: `(?:${wordStart}|${wordEnd})`,
  Y: `(?:(?<=${word})(?=${word})|(?<!${word})(?!${word}))`,
};

const numberEscape = /^(?:x[\da-fA-F]+|u[\da-fA-F]{4}|U[\da-fA-F]{8}|([0-3][0-7]{2}|[0-7]{2}|0))/;

/** An escape that stands for one character; `at` is behind its backslash. */
function readCharacterEscape(pattern: string, at: number): { char: string; length: number } {
  const rest = pattern.slice(at);
  const [first = "", second] = rest;
  const plain = /[^A-Za-z0-9]/.test(first) ? first : characterEscapes[first];
  if (plain !== undefined) return { char: plain, length: first.length };
  if (first === "c" && second !== undefined) {
    return {
      char: String.fromCharCode((second.codePointAt(0) ?? 0) & 0x1f),
      length: 1 + second.length,
    };
  }
  const [written, octal] = numberEscape.exec(rest) ?? [];
  if (written === undefined) throw invalidRegex("invalid escape \\ sequence");
  const code =
    octal === undefined ? Number.parseInt(written.slice(1), 16) : Number.parseInt(octal, 8);
  // PostgreSQL takes numbers beyond Unicode, which are of use as the end of a range.
  return { char: String.fromCodePoint(Math.min(code, 0x10ffff)), length: written.length };
}

/** An escape outside of brackets, behind so many groups that capture. */
function translateEscape(
  pattern: string,
  at: number,
  groups: number,
): { text: string; length: number } {
  const letter = pattern.charAt(at);
  if (letter === "W") return { text: `[^${classMembers("word")}]`, length: 1 };
  const members = classEscapes[letter];
  const text = members === undefined ? placeEscapes[letter] : `[${members}]`;
  if (text !== undefined) return { text, length: 1 };
  // Several digits that are the number of no group are octal.
  const digits = /^[1-9]\d*/.exec(pattern.slice(at))?.[0];
  if (digits !== undefined && Number(digits) <= Math.max(groups, 9)) {
    return { text: `(?:\\${digits})`, length: digits.length };
  }
  const { char, length } = readCharacterEscape(pattern, at);
  return { text: byNumber(char), length };
}

function translateBracket(
  pattern: string,
  start: number,
  options: RegexOptions,
): { text: string; length: number } {
  if (pattern.startsWith("[[:<:]]", start)) return { text: wordStart, length: 7 };
  if (pattern.startsWith("[[:>:]]", start)) return { text: wordEnd, length: 7 };
  let at = start + 1;
  const negated = pattern[at] === "^";
  if (negated) at++;
  let body = "";
  let hasNonWords = false;
  /** A character of the pattern at `at`, read past; undefined for a class, which joins the body. */
  const readOne = (): string | undefined => {
    const char = pattern[at];
    if (char === undefined) throw invalidRegex("brackets [] not balanced");
    const inner = pattern[at + 1];
    if (char === "[" && (inner === ":" || inner === "." || inner === "=")) {
      const end = pattern.indexOf(`${inner}]`, at + 2);
      if (end === -1) throw invalidRegex("brackets [] not balanced");
      const name = pattern.slice(at + 2, end);
      at = end + 2;
      if (inner !== ":") return collatingElement(name);
      body += classMembers(name);
      return undefined;
    }
    if (char === "\\") {
      const members = classEscapes[inner ?? ""];
      if (members !== undefined || inner === "W") {
        hasNonWords ||= inner === "W";
        body += members ?? "";
        at += 2;
        return undefined;
      }
      const escape = readCharacterEscape(pattern, at + 1);
      at += 1 + escape.length;
      return escape.char;
    }
    const whole = String.fromCodePoint(pattern.codePointAt(at) ?? 0);
    at += whole.length;
    return whole;
  };
  for (let isFirst = true; isFirst || pattern[at] !== "]"; isFirst = false) {
    const first = readOne();
    if (first === undefined) continue;
    let last = first;
    if (pattern[at] === "-" && pattern[at + 1] !== "]" && pattern[at + 1] !== undefined) {
      at++;
      last = readOne() ?? first;
    }
    body += bracketRange(first, last);
  }
  if (hasNonWords) {
    // JavaScript's brackets cannot hold the complement of several classes.
    const others = `(?![${body}])${word}`;
    return {
      text: negated ? `(?:${others})` : `(?:(?!${others})[\\s\\S])`,
      length: at + 1 - start,
    };
  }
  const newline = negated && options.dotStopsAtNewline ? "\\n" : "";
  return { text: `[${negated ? "^" : ""}${body}${newline}]`, length: at + 1 - start };
}

/** The source of a JavaScript expression with the flag u. Case is left to the flag i. */
export function translateRegex(pattern: string, options: RegexOptions): string {
  if (options.literal) {
    return Array.from(pattern, literalOf).join("");
  }
  let out = "";
  let depth = 0;
  let groups = 0;
  for (let at = 0; at < pattern.length;) {
    const char = pattern[at] ?? "";
    switch (char) {
      case "\\": {
        const escape = translateEscape(pattern, at + 1, groups);
        out += escape.text;
        at += 1 + escape.length;
        continue;
      }
      case "[": {
        const bracket = translateBracket(pattern, at, options);
        out += bracket.text;
        at += bracket.length;
        continue;
      }
      case ".":
        out += options.dotStopsAtNewline ? "[^\\n]" : "[\\s\\S]";
        break;
      case "^":
        // Negative assertions would also hold between the two halves of a character.
        out += options.lineAnchors ? "(?:^|(?<=\\n))" : "^";
        break;
      case "$":
        out += options.lineAnchors ? "(?:$|(?=\\n))" : "$";
        break;
      case "(":
        if (/^\(\?(?:[:=!]|<[=!])/.test(pattern.slice(at, at + 4))) {
          const opening = /^\(\?<?[:=!]/.exec(pattern.slice(at, at + 4))?.[0] ?? "(";
          depth++;
          out += opening;
          at += opening.length;
          continue;
        }
        if (pattern.startsWith("(?#", at)) {
          const end = pattern.indexOf(")", at);
          at = end === -1 ? pattern.length : end + 1;
          continue;
        }
        depth++;
        groups++;
        out += char;
        break;
      case ")":
        if (depth === 0) throw invalidRegex("parentheses () not balanced");
        depth--;
        out += char;
        break;
      case "{":
        // A brace that opens no bound stands for itself.
        out += /^\{\d+(?:,\d*)?\}/.test(pattern.slice(at)) ? char : "\\{";
        break;
      case "}":
        out += /\{\d+(?:,\d*)?$/.test(out) ? char : "\\}";
        break;
      case "/":
        out += "\\/";
        break;
      case "]":
        out += "\\]";
        break;
      default:
        if (options.expanded && /\s/.test(char)) break;
        if (options.expanded && char === "#") {
          const end = pattern.indexOf("\n", at);
          at = end === -1 ? pattern.length : end + 1;
          continue;
        }
        out += char;
    }
    at++;
  }
  if (depth > 0) throw invalidRegex("parentheses () not balanced");
  return out;
}
