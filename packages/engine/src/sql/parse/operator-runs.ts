import { SqlError } from "#base/errors.ts";
import { isOperatorChar, literalAt } from "./literals.ts";

/** The scanner takes some 30 ms to look at so many characters again. A run of 2,500 signs, which the binder allows, stays below it. */
const rereadMax = 3_200_000;
/** Runs below this length cost it no more than a microsecond for each character. */
const runLengthMin = 128;
/** No shorter text can reach the limit. */
const textLengthMin = Math.sqrt(2 * rereadMax);

/**
 * PostgreSQL's scanner reads to the end of a run of operator characters for each sign and each comment that begins in it. So
 * `1+-+-…` of 60 kB would take it seconds, in one go. Throws 54001 for such a text.
 */
export function requireShortOperatorRuns(text: string): void {
  if (text.length < textLengthMin || !mayHaveLongRun(text)) return;
  let reread = 0;
  let runEnd = 0;
  const countFrom = (at: number): void => {
    if (at >= runEnd) runEnd = operatorRunEnd(text, at);
    if (runEnd - at >= runLengthMin) reread += runEnd - at;
    if (reread > rereadMax) throw tooManyOperators();
  };
  for (let at = 0; at < text.length;) {
    const end = literalAt(text, at)?.end ?? at + 1;
    if (text.startsWith("/*", at)) {
      for (let inner = at; inner !== -1 && inner < end; inner = text.indexOf("/*", inner + 2)) {
        countFrom(inner);
      }
    } else if (text[at] === "+" || text[at] === "-") countFrom(at);
    at = end;
  }
}

/** Looks at few of the characters. Runs below twice the least length may go unseen. */
function mayHaveLongRun(text: string): boolean {
  for (let at = 0; at < text.length; at += runLengthMin) {
    if (operatorRunEnd(text, at) - at >= runLengthMin) return true;
  }
  return false;
}

function operatorRunEnd(text: string, start: number): number {
  let at = start;
  while (isOperatorChar(text.charCodeAt(at))) at++;
  return at;
}

function tooManyOperators(): SqlError {
  return new SqlError("statement_too_complex", "too many operators and comments without a blank", {
    hint: "Put blanks between them.",
  });
}
