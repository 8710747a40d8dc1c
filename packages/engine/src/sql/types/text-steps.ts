import type { Steps } from "#base/steps.ts";
import { checkTextLength } from "./characters.ts";
import type { Datum } from "./datum.ts";
import type { ScalarFunction } from "./function.ts";

/* Calls on long texts, a piece at a time. */

/** A call on a shorter value is made in one go: the slowest of these take 25 ms for it. */
export const longValueMin = 256 * 1024;

/** Characters or bytes that are worked on in one step. */
export const stepPieceLength = 32 * 1024;

/** The first place from `at` on where a text may be cut. Its length, or more: there is none. */
export type Cut = (text: string, at: number, args: readonly Datum[]) => number;

export const betweenCharacters = (text: string, at: number): number =>
  (text.charCodeAt(at) & 0xfc00) === 0xdc00 ? at + 1 : at;

/** What becomes of a letter may depend on the others of its word. */
export const betweenWords: Cut = (text, at) => {
  const blank = text.indexOf(" ", at);
  return blank === -1 ? text.length : blank;
};

/** Places that are tried before the text counts as one that cannot be cut: in `aaaa…`, an `aa` lies across each of them. */
const cutTriesMax = 64;

/** Where no occurrence of the second argument is cut. */
export const betweenOccurrences: Cut = (text, from, [, sought]) => {
  const part = String(sought);
  for (let at = from; at < from + cutTriesMax; at++) {
    const around = text.slice(Math.max(0, at - part.length + 1), at + part.length - 1);
    if (betweenCharacters(text, at) === at && !around.includes(part)) return at;
  }
  return text.length;
};

/** Further arguments are gone over once for each piece. */
const otherLengthMax = 1_024;

/** For a function whose result is that for the pieces of its first argument, one after the other. */
export function inPieces(
  fn: ScalarFunction,
  cut: Cut,
  { isReversed = false, checksLength = false } = {},
): ScalarFunction {
  const steps: ScalarFunction["steps"] = function* (args, context) {
    const [first, ...others] = args;
    const text = String(first);
    if (others.some((other) => String(other).length > otherLengthMax)) return undefined;
    let whole = "";
    for (let at = 0; at < text.length;) {
      const end = cut(text, at + stepPieceLength, args);
      if (end - at >= longValueMin) return undefined;
      const piece = String(fn.evaluate([text.slice(at, end), ...others], context));
      if (checksLength) checkTextLength(whole.length + piece.length);
      whole = isReversed ? piece + whole : whole + piece;
      at = end;
      yield;
    }
    return whole;
  };
  return { ...fn, steps };
}

/** Gives `take` all of a text or of bytes. */
export function* eachPiece(
  value: string | Uint8Array,
  take: (piece: string | Uint8Array) => void,
): Steps<void> {
  for (let at = 0; at < value.length;) {
    const isText = typeof value === "string";
    const end = isText ? betweenCharacters(value, at + stepPieceLength) : at + stepPieceLength;
    take(isText ? value.slice(at, end) : value.subarray(at, end));
    at = end;
    yield;
  }
}
