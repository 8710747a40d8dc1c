import { oids } from "#sql/types/builtin-types.ts";
import { quoteIdentifier, quoteLiteral } from "#sql/types/object-names.ts";
import type { Call, Expression } from "./expression.ts";

/** Calls that the grammar makes of words between the arguments, as `SUBSTRING(x FROM 2)`; undefined: it is a plain call. */
export function callInWords(
  { fn, args }: Call,
  show: {
    argument(arg: Expression): string;
    /** In its parentheses, if it is more than a name or a call. */
    operand(arg: Expression): string;
  },
): string | undefined {
  const [first, second, third, fourth] = args.map(show.argument);
  const after = (word: string, arg: string | undefined): string =>
    arg === undefined ? "" : spaced(` ${word}`, arg);
  const trimmed = (side: string): string =>
    `TRIM(${second === undefined ? side : spaced(side, second)}${after("FROM", first)})`;
  const operand = (at: number): string => {
    const arg = args[at];
    return arg === undefined ? "" : show.operand(arg);
  };
  switch (fn.name) {
    case "substring": {
      if (third !== undefined && fn.argTypes[1] === oids.text) {
        return `SUBSTRING(${first ?? ""}${after("SIMILAR", second)}${after("ESCAPE", third)})`;
      }
      // The form with a regular expression has no words of its own.
      return fn.argTypes[1] === oids.text
        ? undefined
        : `SUBSTRING(${first ?? ""}${after("FROM", second)}${after("FOR", third)})`;
    }
    case "position":
      return `POSITION((${second ?? ""}) IN (${first ?? ""}))`;
    case "overlay":
      return `OVERLAY(${first ?? ""}${after("PLACING", second)}${after("FROM", third)}${after("FOR", fourth)})`;
    case "btrim":
      return trimmed("BOTH");
    case "ltrim":
      return trimmed("LEADING");
    case "rtrim":
      return trimmed("TRAILING");
    case "extract":
      return `EXTRACT(${fieldOf(args[0])}${after("FROM", second)})`;
    case "normalize":
      return `NORMALIZE(${first ?? ""}${second === undefined ? "" : `, ${wordOf(args[1])}`})`;
    case "is_normalized":
      return `(${operand(0)} IS${second === undefined ? "" : ` ${wordOf(args[1])}`} NORMALIZED)`;
    case "overlaps":
      return `((${pair(first, second)}) OVERLAPS (${pair(third, fourth)}))`;
    case "timezone":
      return `(${operand(1)}${after("AT TIME ZONE", operand(0))})`;
    default:
      return undefined;
  }
}

/** CASE begins a line of its own, and no line ends with a blank. */
export function spaced(left: string, right: string): string {
  return right.startsWith("\n") ? left + right : `${left} ${right}`;
}

function pair(first = "", second = ""): string {
  return spaced(`${first},`, second);
}

/** The field of EXTRACT may have been a string that cannot stand as a word, as 'dec' for decades cannot. */
function fieldOf(arg: Expression | undefined): string {
  const word = wordOf(arg);
  return quoteIdentifier(word.toLowerCase()).startsWith('"') ? quoteLiteral(word) : word;
}

/** What the grammar has as a word and the function as a text. */
function wordOf(arg: Expression | undefined): string {
  return arg?.kind === "constant" && typeof arg.value === "string" ? arg.value : "";
}
