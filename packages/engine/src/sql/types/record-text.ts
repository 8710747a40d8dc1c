import { detachedText } from "#base/detached-text.ts";
import { SqlError } from "#base/errors.ts";
import type { Datum } from "./datum.ts";

const [quote, closing, comma, backslash] = [0x22, 0x29, 0x2c, 0x5c];

/** So much of a field is read in one go. */
const stepCharacters = 65_536;

/** `parse` gets each field of `fieldTexts` as soon as it is there: of two errors, the first in the text counts. */
export function splitRecordText(
  text: string,
  count: number,
  parse: (part: string | null, index: number) => Datum,
  mayBeShorter: boolean,
): readonly Datum[] {
  const values: Datum[] = [];
  for (const part of fieldTexts(text, count, mayBeShorter)) {
    if (part !== undefined) values.push(parse(part, values.length));
  }
  return values;
}

/**
 * Reads the text form of a row: `(1,"a b",)`, where an empty place is null. It gives each field without its quotes, and undefined
 * where a step ends. A text that is kept may be shorter than its type is by now.
 */
export function* fieldTexts(
  text: string,
  count: number,
  mayBeShorter: boolean,
): Generator<string | null | undefined, void> {
  const malformed = (detail: string): SqlError =>
    new SqlError("invalid_text_representation", `malformed record literal: "${text}"`, { detail });
  const isSpace = (place: number): boolean => /[ \t\n\v\f\r]/.test(text[place] ?? "");
  let at = 0;
  while (isSpace(at)) at++;
  if (text[at++] !== "(") throw malformed("Missing left parenthesis.");
  for (let index = 0, stepEnd = stepCharacters; index < count; index++) {
    if (index > 0) {
      if (mayBeShorter && text[at] === ")") break;
      if (text[at] !== ",") throw malformed("Too few columns.");
      at++;
    }
    if (text[at] === "," || text[at] === ")") {
      yield null;
      continue;
    }
    let [earlier, part, isQuoted] = ["", "", false];
    while (isQuoted || (text[at] !== "," && text[at] !== ")")) {
      if (at >= stepEnd) {
        [earlier, part, stepEnd] = [earlier + detachedText(part), "", at + stepCharacters];
        yield undefined;
      }
      const from = at;
      at = plainEnd(text, from, Math.min(stepEnd, text.length), isQuoted);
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
    yield earlier + part;
  }
  if (text[at++] !== ")") throw malformed("Too many columns.");
  while (isSpace(at)) at++;
  if (at < text.length) throw malformed("Junk after right parenthesis.");
}

/** Where the characters end that stand for themselves. */
function plainEnd(text: string, from: number, end: number, isQuoted: boolean): number {
  for (let at = from; at < end; at++) {
    const code = text.charCodeAt(at);
    if (code === quote || code === backslash) return at;
    if (!isQuoted && (code === comma || code === closing)) return at;
  }
  return end;
}
