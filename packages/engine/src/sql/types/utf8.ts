// oxlint-disable-next-line no-restricted-imports -- a pure function of its bytes, which costs a tenth of reading them here
import { isAscii } from "node:buffer";
import { SqlError } from "#base/errors.ts";
import { textOfUtf8 } from "#base/utf8-text.ts";

const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });

function isUtf8(bytes: Uint8Array): boolean {
  try {
    strict.decode(bytes);
    return true;
  } catch {
    return false;
  }
}

/** Text of a client: well-formed UTF-8 without the character that PostgreSQL cannot store. 22021. */
export function decodeText(bytes: Uint8Array): string {
  const short = shortAscii(bytes, 0, bytes.length);
  if (short !== undefined) return short;
  const { text, badAt } = readUtf8(bytes);
  if (badAt !== undefined) throw invalidUtf8(bytes.subarray(badAt));
  return text;
}

/** V8 keeps longer texts that are built like this in pieces. */
const shortLengthMax = 12;

/** The text of a few bytes without a call out of JavaScript. Undefined unless they are ASCII and none is zero. */
export function shortAscii(bytes: Uint8Array, from: number, to: number): string | undefined {
  if (to - from > shortLengthMax) return undefined;
  let text = "";
  for (let at = from; at < to; at++) {
    const byte = bytes[at] ?? 0;
    if (byte === 0 || byte > 0x7f) return undefined;
    text += String.fromCharCode(byte);
  }
  return text;
}

/** As `decodeText`, but gives what stands before the first bytes that are no text, and their place. */
export function readUtf8(bytes: Uint8Array): { readonly text: string; readonly badAt?: number } {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  // Most text is ASCII, of which a string is made without looking at each character.
  if (isAscii(buffer)) {
    const text = buffer.toString("latin1");
    if (!text.includes("\0")) return { text };
  }
  const text = textOfUtf8(buffer, 0, buffer.length);
  // U+FFFD stands for bad bytes, or for itself.
  if (!/[\0\ufffd]/.test(text)) return { text };
  const badAt = findInvalidUtf8(bytes);
  return badAt === undefined ? { text } : { text: buffer.toString("utf8", 0, badAt), badAt };
}

/** Where the first bytes are that are no character, or a zero byte. */
function findInvalidUtf8(bytes: Uint8Array): number | undefined {
  const zeroAt = bytes.indexOf(0);
  const end = zeroAt === -1 ? bytes.length : zeroAt;
  if (isUtf8(bytes.subarray(0, end))) return zeroAt === -1 ? undefined : zeroAt;
  let at = 0;
  // Long stretches first: most of a large text is in order.
  for (let step = 65_536; step >= 1; step >>= 4) {
    for (;;) {
      const next = characterStart(bytes, at + step, end);
      if (next <= at || !isUtf8(bytes.subarray(at, next))) break;
      at = next;
    }
  }
  while (at < end && isUtf8(bytes.subarray(at, at + characterBytes(bytes[at])))) {
    at += characterBytes(bytes[at]);
  }
  return at;
}

/** The end of the last whole character: what follows may go on in the next piece. */
export function wholeUtf8Length(bytes: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back++) {
    const byte = bytes[bytes.length - back] ?? 0;
    if (byte < 0x80) break;
    if (byte >= 0xc0) return characterBytes(byte) > back ? bytes.length - back : bytes.length;
  }
  return bytes.length;
}

/** The error for bytes that begin with what is no character. */
export function invalidUtf8(bytes: Uint8Array): SqlError {
  return invalidBytes(bytes.subarray(0, characterBytes(bytes[0])), "UTF8");
}

export function invalidBytes(bytes: Uint8Array, encoding: string): SqlError {
  return new SqlError(
    "character_not_in_repertoire",
    `invalid byte sequence for encoding "${encoding}": ${hexBytes(bytes)}`,
  );
}

/** As PostgreSQL names bytes in messages. */
export function hexBytes(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => `0x${byte.toString(16).padStart(2, "0")}`).join(" ");
}

/** How long a character is that begins so; 1 when none does. */
export function characterBytes(first = 0): number {
  if (first < 0xc0 || first >= 0xf8) return 1;
  if (first < 0xe0) return 2;
  return first < 0xf0 ? 3 : 4;
}

function characterStart(bytes: Uint8Array, from: number, end: number): number {
  if (from >= end) return end;
  let at = from;
  while (at > 0 && ((bytes[at] ?? 0) & 0xc0) === 0x80) at--;
  return at;
}
