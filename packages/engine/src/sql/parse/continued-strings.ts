import type { Steps } from "#base/steps.ts";
import { LexemeReader } from "./lexeme-reader.ts";
import { escapeStringEnd, isEscapePrefix } from "./literals.ts";

const linesOfComment = /^(?:[ \t-\r]|--[^\n\r]*[\n\r])+$/;

/**
 * A string goes on in the next line also behind a `--` comment. The scanner that we use makes tokens of comments, and so fails
 * there. This is the text with blanks for those comments, every byte in its place; undefined if it has none.
 */
export function* withoutCommentsInStrings(text: string): Steps<string | undefined> {
  if (!text.includes("--")) return undefined;
  const reader = new LexemeReader(text);
  let [changed, copied] = ["", 0];
  const blankOut = (start: number, end: number): void => {
    const gap = text.slice(start, end);
    if (!gap.includes("--") || !linesOfComment.test(gap)) return;
    changed += text.slice(copied, start) + "\n".padEnd(Buffer.byteLength(gap));
    copied = end;
  };
  for (let before = 0; reader.next(); before = reader.end) {
    if (reader.endsStep()) yield;
    if (text[reader.start] !== "'") continue;
    // All parts of a string with escapes are one lexeme.
    if (isEscapePrefix(text, reader.start)) escapeStringEnd(text, reader.start, blankOut);
    else if (text[before - 1] === "'") blankOut(before, reader.start);
  }
  return copied === 0 ? undefined : changed + text.slice(copied);
}
