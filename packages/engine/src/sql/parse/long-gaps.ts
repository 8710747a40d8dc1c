import type { Steps } from "#base/steps.ts";
import { commentEnd, literalAt } from "./literals.ts";
import type { Cut } from "./source-text.ts";

/** A text whose lexemes follow each other closely, and where the blanks and comments between them were. */
export interface Squeezed {
  readonly text: string;
  /** In order. */
  readonly gaps: readonly Cut[];
}

const gapLengthMin = 128;
/** So many characters are searched in one go. Comments take the longest, at up to 0.1 µs a character. */
const stepLength = 32_768;

const blank = "[ \\t-\\r]";
const manyBlanks = `${blank}{${gapLengthMin}}`;
const blanksHere = new RegExp(`${blank}{1,${stepLength}}`, "y");
const manyBlanksHere = new RegExp(manyBlanks, "y");
/** Where a literal may begin, or a gap that may be long. */
const mark = new RegExp(`['"$]|--|/\\*|(?<!${blank})${manyBlanks}`, "g");

/**
 * Puts a short gap in the place of each long run of blanks and comments. All later passes over the text go from one lexeme to
 * the next in one go, and this one need not.
 */
export function* withoutLongGaps(text: string): Steps<Squeezed> {
  const gaps: Cut[] = [];
  if (!(yield* mayHaveLongGaps(text))) return { text, gaps };
  const parts: string[] = [];
  let [copied, length] = [0, 0];
  const replace = (originalStart: number, originalEnd: number, by: string): void => {
    if (originalEnd - originalStart < gapLengthMin) return;
    parts.push(text.slice(copied, originalStart), by);
    const start = length + originalStart - copied;
    [copied, length] = [originalEnd, start + by.length];
    gaps.push({ start, end: length, originalStart, originalEnd });
  };
  for (let at = 0; at < text.length; yield) {
    const stepEnd = at + stepLength;
    // A mark that begins in this step may end behind it.
    const searched = text.slice(0, stepEnd + gapLengthMin);
    while (at < stepEnd) {
      mark.lastIndex = at;
      const found = mark.exec(searched);
      if (found === null || found.index >= stepEnd) {
        at = stepEnd;
      } else if (`'"$`.includes(found[0])) {
        at = literalAt(text, found.index)?.end ?? found.index + 1;
      } else {
        const { end, by, isUnclosed } = yield* readGap(text, found.index);
        replace(found.index, end, by);
        if (isUnclosed) replace(end, text.length, "/*");
        at = isUnclosed ? text.length : end;
      }
    }
  }
  return { text: gaps.length === 0 ? text : parts.join("") + text.slice(copied), gaps };
}

/** Much quicker than a pass from literal to literal. Shorter runs of blanks than twice the least length may go unseen. */
function* mayHaveLongGaps(text: string): Steps<boolean> {
  const length = 16 * stepLength;
  for (let start = 0; start < text.length; start += length) {
    if (start > 0) yield;
    const part = text.slice(start, start + length + gapLengthMin);
    if (part.includes("--") || part.includes("/*")) return true;
    for (let at = 0; at < part.length; at += gapLengthMin) {
      manyBlanksHere.lastIndex = at;
      if (manyBlanksHere.test(part)) return true;
    }
  }
  return false;
}

interface Gap {
  readonly end: number;
  /** A short gap that means the same: two strings are one if a line ends between them, unless a comment in brackets does, too. */
  readonly by: string;
  /** A comment begins at its end, and is never closed. */
  readonly isUnclosed: boolean;
}

function* readGap(text: string, start: number): Steps<Gap> {
  let by = " ";
  for (let at = start, stepEnd = start + stepLength; ;) {
    blanksHere.lastIndex = at;
    const blanks = blanksHere.exec(text)?.[0];
    if (blanks !== undefined) {
      if (by === " " && /[\n\r]/.test(blanks)) by = "\n";
      at += blanks.length;
    } else if (text.startsWith("--", at)) {
      at = literalAt(text, at)?.end ?? text.length;
    } else {
      const isComment = text.startsWith("/*", at);
      const end = isComment ? yield* commentEnd(text, at) : undefined;
      if (end === undefined) return { end: at, by, isUnclosed: isComment };
      [at, by] = [end, " /**/ "];
    }
    if (at < stepEnd) continue;
    yield;
    stepEnd = at + stepLength;
  }
}
