import { SqlError } from "#base/errors.ts";
import { characterCount } from "./characters.ts";
import { stepsMax, tooComplex } from "./regex/program.ts";

/**
 * Rewrites a SIMILAR TO pattern as a regular expression. Two escaped double quotes set apart the
 * part that substring() is to give: it becomes the only group that captures, and what stands
 * before it takes as little as it can.
 */
export function similarToRegex(pattern: string, escape: string): string {
  if (pattern.length > stepsMax) throw tooComplex();
  if (characterCount(escape) > 1) {
    throw new SqlError("invalid_escape_sequence", "invalid escape string", {
      hint: "Escape string must be empty or one character.",
    });
  }
  const parts = splitAtSeparators(pattern, escape);
  const [first = "", second, third = ""] = parts;
  if (parts.length > 3) {
    throw new SqlError(
      "invalid_use_of_escape_character",
      "SQL regular expression may not contain more than two escape-double-quote separators",
    );
  }
  if (second === undefined) return `^(?:${translatePart(first, escape, false)})$`;
  const before = translatePart(first, escape, true);
  const wanted = translatePart(second, escape, false);
  return `^(?:${before})(${wanted})(?:${translatePart(third, escape, false)})$`;
}

function splitAtSeparators(pattern: string, escape: string): string[] {
  const parts: string[] = [""];
  for (let at = 0; at < pattern.length; at++) {
    const char = pattern[at] ?? "";
    let piece = char;
    if (escape !== "" && pattern.startsWith(escape, at)) {
      at += escape.length;
      const next = pattern[at];
      if (next === undefined) break;
      if (next === '"') {
        parts.push("");
        continue;
      }
      piece = escape + next;
    }
    parts[parts.length - 1] = (parts[parts.length - 1] ?? "") + piece;
  }
  return parts;
}

function translatePart(part: string, escape: string, isLazy: boolean): string {
  let out = "";
  let inBracket = false;
  for (let at = 0; at < part.length; at++) {
    const char = part[at] ?? "";
    if (escape !== "" && part.startsWith(escape, at)) {
      at += escape.length;
      out += `\\${part[at] ?? ""}`;
      continue;
    }
    if (inBracket) {
      if (char === "\\") out += "\\";
      // The end of a class such as [:alpha:] is not that of the bracket.
      const member = /^\[:[a-z]+:\]/.exec(part.slice(at))?.[0] ?? char;
      out += member;
      at += member.length - 1;
      if (char === "]") inBracket = false;
      continue;
    }
    switch (char) {
      case "[": {
        // As the first member, ] stands for itself.
        const opening = /^\[\^?\]/.exec(part.slice(at))?.[0] ?? char;
        inBracket = true;
        out += opening;
        at += opening.length - 1;
        break;
      }
      case "%":
        out += isLazy ? ".*?" : ".*";
        break;
      case "_":
        out += ".";
        break;
      case "(":
        out += "(?:";
        break;
      case "\\":
      case ".":
      case "^":
      case "$":
        out += `\\${char}`;
        break;
      case "*":
      case "+":
      case "?":
      case "}":
        out += isLazy ? `${char}?` : char;
        break;
      default:
        out += char;
    }
  }
  return out;
}
