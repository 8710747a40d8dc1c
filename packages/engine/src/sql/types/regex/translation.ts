import { SqlError } from "#base/errors.ts";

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
  alpha: "\\p{L}",
  digit: "\\p{Nd}",
  alnum: "\\p{L}\\p{Nd}",
  upper: "\\p{Lu}",
  lower: "\\p{Ll}",
  space: "\\s",
  blank: " \\t",
  punct: "!-\\/:-@\\[-`\\{-~",
  xdigit: "0-9A-Fa-f",
  cntrl: "\\x00-\\x1f\\x7f",
  print: "\\x20-\\x7e\\u00a0-\\u{10ffff}",
  graph: "\\x21-\\x7e\\u00a1-\\u{10ffff}",
  word: "\\p{L}\\p{Nd}_",
};

function classMembers(name: string): string {
  const members = classes[name];
  if (members === undefined) throw invalidRegex("invalid character class");
  return members;
}

const syntaxCharacter = /[\\^$.*+?()[\]{}|/]/;

function literalOf(char: string): string {
  return syntaxCharacter.test(char) ? `\\${char}` : char;
}

/** Inside brackets a hyphen has a meaning too. */
function bracketLiteral(char: string): string {
  return /[\\\]^[-]/.test(char) ? `\\${char}` : char;
}

function bracketRange(first: string, last: string): string {
  return first === last
    ? bracketLiteral(first)
    : `${bracketLiteral(first)}-${bracketLiteral(last)}`;
}

const word = `[${classMembers("word")}]`;
const wordStart = `(?<!${word})(?=${word})`;
const wordEnd = `(?<=${word})(?!${word})`;

function codePoint(digits: string): string {
  return `\\u{${Number.parseInt(digits, 16).toString(16)}}`;
}

function translateEscape(pattern: string, at: number): { text: string; length: number } {
  const char = pattern[at];
  switch (char) {
    case undefined:
      throw invalidRegex("invalid escape \\ sequence");
    case "d":
      return { text: "\\p{Nd}", length: 1 };
    case "D":
      return { text: "\\P{Nd}", length: 1 };
    case "w":
      return { text: word, length: 1 };
    case "W":
      return { text: word.replace("[", "[^"), length: 1 };
    case "s":
    case "S":
    case "n":
    case "r":
    case "t":
    case "f":
    case "v":
      return { text: `\\${char}`, length: 1 };
    case "a":
      return { text: "\\x07", length: 1 };
    case "b":
      return { text: "\\x08", length: 1 };
    case "e":
      return { text: "\\x1b", length: 1 };
    case "B":
      return { text: "\\\\", length: 1 };
    case "m":
    case "<":
      return { text: wordStart, length: 1 };
    case "M":
    case ">":
      return { text: wordEnd, length: 1 };
    case "y":
      return { text: `(?:${wordStart}|${wordEnd})`, length: 1 };
    case "Y":
      return {
        text: `(?:(?<=${word})(?=${word})|(?<!${word})(?!${word}))`,
        length: 1,
      };
    case "A":
      return { text: "^", length: 1 };
    case "Z":
      return { text: "$", length: 1 };
    case "x": {
      const digits = /^[0-9a-fA-F]{1,}/.exec(pattern.slice(at + 1))?.[0];
      if (digits === undefined) throw invalidRegex("invalid escape \\ sequence");
      return { text: codePoint(digits.slice(-6)), length: 1 + digits.length };
    }
    case "u":
    case "U": {
      const width = char === "u" ? 4 : 8;
      const digits = pattern.slice(at + 1, at + 1 + width);
      if (!/^[0-9a-fA-F]+$/.test(digits) || digits.length < width) {
        throw invalidRegex("invalid escape \\ sequence");
      }
      return { text: codePoint(digits), length: 1 + width };
    }
    default:
      break;
  }
  if (/[1-9]/.test(char)) {
    const digits = /^\d+/.exec(pattern.slice(at))?.[0] ?? char;
    return { text: `\\${digits}(?:)`, length: digits.length };
  }
  if (char === "0") return { text: "\\x00", length: 1 };
  if (/[A-Za-z]/.test(char)) throw invalidRegex("invalid escape \\ sequence");
  return { text: literalOf(char), length: 1 };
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
      if (inner !== ":") return name;
      body += classMembers(name);
      return undefined;
    }
    if (char === "\\") {
      const escape = translateEscape(pattern, at + 1);
      at += 1 + escape.length;
      const single = /^\\?([\s\S])$/.exec(escape.text)?.[1];
      if (single !== undefined && !/^\\[a-z]$/i.test(escape.text)) return single;
      // \w stands for a bracket of its own; its members join this one.
      body += /^\[(?!\^)(.*)\]$/.exec(escape.text)?.[1] ?? escape.text;
      return undefined;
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
  for (let at = 0; at < pattern.length;) {
    const char = pattern[at] ?? "";
    switch (char) {
      case "\\": {
        const escape = translateEscape(pattern, at + 1);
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
