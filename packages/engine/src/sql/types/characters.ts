import { SqlError } from "#base/errors.ts";
import { findPart } from "./find-part.ts";

/**
 * Texts by their characters, which are code points as in PostgreSQL. Never as one array of all of them: of a text that
 * a client may send, that would fill a node's memory.
 */

const surrogate = /[\ud800-\udfff]/;

/** Code units that are worked on in one piece. */
const pieceLength = 2 ** 15;

/** More than a client can send, or a row hold: functions work on a text in one go, while everybody else waits. */
const textLengthMax = 2 ** 26;

/** 54000 for a text that would be too long to make. */
export function checkTextLength(length: number): void {
  if (length > textLengthMax) {
    throw new SqlError("program_limit_exceeded", "requested length too large");
  }
}

/** What V8 can hold. */
const joinedLengthMax = 2 ** 29;

/** For a text that is put together from parts: 54000 as soon as it cannot succeed, rather than after all parts were made. */
export function checkJoinedLength(length: number): void {
  if (length > joinedLengthMax)
    throw new SqlError("program_limit_exceeded", "a value is too large");
}

/** Length in characters. */
export function characterCount(text: string): number {
  if (!surrogate.test(text)) return text.length;
  let count = 0;
  for (let at = 0; at < text.length; at++) if (!isSecondHalf(text, at)) count++;
  return count;
}

/** Characters from start up to end, which may lie beyond the text. */
export function sliceCharacters(text: string, start: number, end = Infinity): string {
  if (!surrogate.test(text)) return text.slice(start, end === Infinity ? undefined : end);
  const from = skipCharacters(text, 0, start);
  return text.slice(from, skipCharacters(text, from, end - start));
}

/** Each character of `from` becomes the one at its place in `to`, or goes when there is none. */
export function translateCharacters(text: string, from: string, to: string): string {
  const targets = Array.from(to);
  const map = new Map<string, string>();
  for (const [index, char] of Array.from(from).entries()) {
    if (!map.has(char)) map.set(char, targets[index] ?? "");
  }
  return pieces(text, (piece) => {
    let out = "";
    for (const char of piece) out += map.get(char) ?? char;
    return out;
  }).join("");
}

export function reverseCharacters(text: string): string {
  return pieces(text, (piece) => {
    let out = "";
    for (const char of piece) out = char + out;
    return out;
  })
    .reverse()
    .join("");
}

/** Every `part`, which is not empty, becomes `other`. 54000 when that gets too long. */
export function replaceParts(text: string, part: string, other: string): string {
  const done: string[] = [];
  let [out, at, length] = ["", 0, text.length];
  for (let found = findPart(text, part); found !== -1; found = findPart(text, part, at)) {
    out += text.slice(at, found) + other;
    at = found + part.length;
    length += other.length - part.length;
    checkTextLength(length);
    if (out.length >= pieceLength) {
      done.push(inOnePart(out));
      out = "";
    }
  }
  return done.join("") + out + text.slice(at);
}

/** Without the given characters at its ends. */
export function trimCharacters(
  text: string,
  characters: string,
  where: "both" | "start" | "end",
): string {
  const set = new Set(characters);
  let [start, end] = [0, text.length];
  while (where !== "end" && start < end) {
    const next = skipCharacters(text, start, 1);
    if (!set.has(text.slice(start, next))) break;
    start = next;
  }
  while (where !== "start" && start < end) {
    const last = isSecondHalf(text, end - 1) ? end - 2 : end - 1;
    if (!set.has(text.slice(last, end))) break;
    end = last;
  }
  return text.slice(start, end);
}

/** The second code unit of a character that takes two. */
export function isSecondHalf(text: string, at: number): boolean {
  const unit = text.charCodeAt(at);
  return unit >= 0xdc00 && unit <= 0xdfff;
}

/** Where so many characters from `at` on end, at most at the end of the text. */
function skipCharacters(text: string, at: number, count: number): number {
  let end = at;
  for (let left = count; left > 0 && end < text.length; left--) {
    end += isSecondHalf(text, end + 1) ? 2 : 1;
  }
  return end;
}

function pieces(text: string, change: (piece: string) => string): string[] {
  const changed: string[] = [];
  for (let at = 0; at < text.length;) {
    let end = Math.min(at + pieceLength, text.length);
    if (isSecondHalf(text, end)) end++;
    changed.push(inOnePart(change(text.slice(at, end))));
    at = end;
  }
  return changed;
}

/** What was put together from many parts is kept as all of them, each with its own size, until it is copied. */
function inOnePart(text: string): string {
  return Buffer.from(text).toString();
}
