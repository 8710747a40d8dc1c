import { SqlError } from "#base/errors.ts";
import type { Datum } from "./datum.ts";

/**
 * Reads the text form of a row: `(1,"a b",)`, where an empty place is null. `parse` gets each part without its quotes, as
 * soon as it is there: of two errors, the first in the text counts. A text that is kept may be shorter than its type is
 * by now.
 */
export function splitRecordText(
  text: string,
  count: number,
  parse: (part: string | null, index: number) => Datum,
  mayBeShorter: boolean,
): readonly Datum[] {
  const malformed = (detail: string): SqlError =>
    new SqlError("invalid_text_representation", `malformed record literal: "${text}"`, { detail });
  const isSpace = (place: number): boolean => /[ \t\n\v\f\r]/.test(text[place] ?? "");
  let at = 0;
  while (isSpace(at)) at++;
  if (text[at++] !== "(") throw malformed("Missing left parenthesis.");
  const values: Datum[] = [];
  for (let index = 0; index < count; index++) {
    if (index > 0) {
      if (mayBeShorter && text[at] === ")") break;
      if (text[at] !== ",") throw malformed("Too few columns.");
      at++;
    }
    if (text[at] === "," || text[at] === ")") {
      values.push(parse(null, index));
      continue;
    }
    let part = "";
    let isQuoted = false;
    while (isQuoted || (text[at] !== "," && text[at] !== ")")) {
      const from = at;
      while (at < text.length && !`"\\,)`.includes(text.charAt(at))) at++;
      if (at > from) {
        part += text.slice(from, at);
        continue;
      }
      let character = text[at++];
      if (character === '"' && !(isQuoted && text[at] === '"')) {
        isQuoted = !isQuoted;
        continue;
      }
      if (character === "\\" || character === '"') character = text[at++];
      if (character === undefined) throw malformed("Unexpected end of input.");
      part += character;
    }
    values.push(parse(part, index));
  }
  if (text[at++] !== ")") throw malformed("Too many columns.");
  while (isSpace(at)) at++;
  if (at < text.length) throw malformed("Junk after right parenthesis.");
  return values;
}
