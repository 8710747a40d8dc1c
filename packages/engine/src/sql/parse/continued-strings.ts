import type { Steps } from "#sql/types/steps.ts";
import { LexemeReader } from "./lexeme-reader.ts";

const linesOfComment = /^(?:[ \t-\r]|--[^\n\r]*[\n\r])+$/;

/**
 * A string goes on in the next line also behind a `--` comment. The scanner that we use makes tokens of comments, and so fails
 * there. This is the text with blanks for those comments, every byte in its place; undefined if it has none.
 */
export function* withoutCommentsInStrings(text: string): Steps<string | undefined> {
  if (!text.includes("--")) return undefined;
  const reader = new LexemeReader(text);
  let [changed, copied] = ["", 0];
  for (let before = 0; reader.next(); before = reader.end) {
    if (reader.endsStep()) yield;
    if (text[before - 1] !== "'" || text[reader.start] !== "'") continue;
    const gap = text.slice(before, reader.start);
    if (!gap.includes("--") || !linesOfComment.test(gap)) continue;
    changed += text.slice(copied, before) + "\n".padEnd(Buffer.byteLength(gap));
    copied = reader.start;
  }
  return copied === 0 ? undefined : changed + text.slice(copied);
}
