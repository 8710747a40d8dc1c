import { SqlError } from "#base/errors.ts";
import { emptyRange, SqlRange } from "#sql/types/datum.ts";
import type { Datum } from "#sql/types/datum.ts";

/** Far more than two numerics of the most digits take. */
const lengthMax = 500_000;

/** `[1,5)`, `("a b",]` or `empty`, with the bounds as they are written. */
export function parseRange(source: string, parseBound: (text: string) => Datum): SqlRange {
  if (source.length > lengthMax) {
    throw new SqlError("program_limit_exceeded", "range literal is too long");
  }
  const malformed = (detail: string): SqlError =>
    new SqlError("invalid_text_representation", `malformed range literal: "${source}"`, { detail });
  const text = source.trim();
  if (/^empty/i.test(text)) {
    if (text.length > "empty".length) throw malformed('Junk after "empty" key word.');
    return emptyRange;
  }
  if (!/^[[(]/.test(text)) throw malformed("Missing left parenthesis or bracket.");
  let at = 1;
  const readBound = (): string | null => {
    const start = at;
    let bound = "";
    for (let isQuoted = false; at < text.length; at++) {
      const char = text.charAt(at);
      if (!isQuoted && ",)]".includes(char)) return at === start ? null : bound;
      const isDoubled = isQuoted && text.startsWith('""', at);
      if (char === "\\" || isDoubled) bound += text.charAt(++at);
      else if (char === '"') isQuoted = !isQuoted;
      else bound += char;
    }
    throw malformed("Unexpected end of input.");
  };
  const lower = readBound();
  if (text[at++] !== ",") throw malformed("Missing comma after lower bound.");
  const upper = readBound();
  if (text[at] === ",") throw malformed("Too many commas.");
  if (at + 1 < text.length) throw malformed("Junk after right parenthesis or bracket.");
  const valueOf = (bound: string | null): Datum => (bound === null ? null : parseBound(bound));
  return new SqlRange(valueOf(lower), valueOf(upper), text.startsWith("["), text.endsWith("]"));
}

/** Of all that would need quotes, the texts of numbers and times have only blanks. */
export function formatRange(range: SqlRange, formatBound: (bound: Datum) => string): string {
  if (range.isEmpty) return "empty";
  const bounds = [range.lower, range.upper].map((bound) => {
    const text = bound === null ? "" : formatBound(bound);
    return text.includes(" ") ? `"${text}"` : text;
  });
  return `${range.includesLower ? "[" : "("}${bounds.join(",")}${range.includesUpper ? "]" : ")"}`;
}
