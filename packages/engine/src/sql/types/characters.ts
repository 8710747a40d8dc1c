import { detachedText } from "#base/detached-text.ts";
import { SqlError } from "#base/errors.ts";
import { findPart } from "./find-part.ts";

/**
 * Texts by their characters, which are code points as in PostgreSQL. Never as one array of all of them: of a text that
 * a client may send, that would fill a node's memory.
 */

const surrogate = /[\ud800-\udfff]/;

/** Code units that are worked on in one piece. */
const pieceLength = 2 ** 15;

/** A changed piece is put together here. Each of its code units may become two. */
const units = new Uint16Array(2 * (pieceLength + 1));
const unitBytes = Buffer.from(units.buffer);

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

/** In place of a code point: the character goes. */
const dropped = -1;

/** All rows of a statement mostly have the same lists. */
let lastTranslation = { from: "", to: "", targets: new Map<number, number>() };
const keptListLengthMax = 256;

function targetsOf(from: string, to: string): ReadonlyMap<number, number> {
  if (from === lastTranslation.from && to === lastTranslation.to) return lastTranslation.targets;
  const targets = new Map<number, number>();
  const others = to[Symbol.iterator]();
  for (const char of from) {
    const code = char.codePointAt(0) ?? 0;
    const target = others.next().value?.codePointAt(0) ?? dropped;
    if (!targets.has(code)) targets.set(code, target);
  }
  if (from.length + to.length <= keptListLengthMax)
    lastTranslation = { from: detachedText(from), to: detachedText(to), targets };
  return targets;
}

/** Each character of `from` becomes the one at its place in `to`, or goes when there is none. */
export function translateCharacters(text: string, from: string, to: string): string {
  const targets = targetsOf(from, to);
  return pieces(text, (start, end) => {
    let count = 0;
    for (let at = start; at < end; at++) {
      const code = text.codePointAt(at) ?? 0;
      if (code > 0xffff) at++;
      const target = targets.get(code) ?? code;
      if (target > 0xffff) {
        units[count++] = 0xd7c0 + (target >> 10);
        units[count++] = 0xdc00 + (target & 0x3ff);
      } else if (target !== dropped) units[count++] = target;
    }
    return count;
  }).join("");
}

export function reverseCharacters(text: string): string {
  return pieces(text, (start, end) => {
    let count = 0;
    for (let at = end - 1; at >= start; at--) {
      const unit = text.charCodeAt(at);
      if (at > start && isSecondHalf(text, at)) units[count++] = text.charCodeAt(--at);
      units[count++] = unit;
    }
    return count;
  })
    .reverse()
    .join("");
}

const [doubleQuote, backslash] = [0x22, 0x5c];

/**
 * Doubles the backslashes, and puts `escape` before each double quote. 54000 when that gets too long: each row or array around a value
 * doubles its quotes.
 */
export function escapeQuotes(text: string, escape: "\\" | '"'): string {
  if (!text.includes('"') && !text.includes("\\")) return text;
  const beforeQuote = escape.charCodeAt(0);
  let length = text.length;
  return pieces(text, (start, end) => {
    let count = 0;
    for (let at = start; at < end; at++) {
      const unit = text.charCodeAt(at);
      if (unit === doubleQuote) units[count++] = beforeQuote;
      else if (unit === backslash) units[count++] = backslash;
      units[count++] = unit;
    }
    checkTextLength((length += count - (end - start)));
    return count;
  }).join("");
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
      // What was put together from many parts is kept as all of them, each with its own size, until it is copied.
      done.push(detachedText(out));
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

/** `change` puts what becomes of a piece into `units`, and returns their number. */
function pieces(text: string, change: (start: number, end: number) => number): string[] {
  const changed: string[] = [];
  for (let at = 0; at < text.length;) {
    let end = Math.min(at + pieceLength, text.length);
    if (end < text.length && isSecondHalf(text, end)) end++;
    changed.push(unitBytes.toString("utf16le", 0, 2 * change(at, end)));
    at = end;
  }
  return changed;
}

/** As `join`, but it copies nothing: to make one string of megabytes is left to whoever reads it. */
export function chained(texts: readonly string[], separator: string): string {
  let whole = "";
  for (const [at, text] of texts.entries()) whole += at === 0 ? text : separator + text;
  checkJoinedLength(whole.length);
  return whole;
}

/** As many whole characters as fit into so many bytes of UTF-8. */
export function clipToBytes(text: string, bytesMax: number): string {
  return text.slice(0, new TextEncoder().encodeInto(text, new Uint8Array(bytesMax)).read);
}
