/** Long texts are first compared in pieces of this length, which the engine does ten times as fast as a loop. */
const pieceLength = 512;

/** Orders strings by their UTF-8 bytes, which is by code point: the "C" collation. */
export function compareText(left: string, right: string): number {
  return left === right ? 0 : compareBeginnings(left, left.length, right, right.length);
}

/** Of two different texts. */
function compareBeginnings(left: string, leftEnd: number, right: string, rightEnd: number): number {
  const shared = Math.min(leftEnd, rightEnd);
  for (let at = shared > pieceLength ? equalPieces(left, right) : 0; at < shared; at++) {
    let a = left.charCodeAt(at);
    let b = right.charCodeAt(at);
    if (a === b) continue;
    if (a >= 0xd800 && b >= 0xd800) {
      // UTF-16 puts surrogates, which stand for the highest code points, below U+E000.
      a = a >= 0xe000 ? a - 0x800 : a + 0x2000;
      b = b >= 0xe000 ? b - 0x800 : b + 0x2000;
    }
    return a - b;
  }
  return leftEnd - rightEnd;
}

/** Where the first piece begins in which two different texts differ. */
function equalPieces(left: string, right: string): number {
  let at = 0;
  while (left.slice(at, at + pieceLength) === right.slice(at, at + pieceLength)) at += pieceLength;
  return at;
}

function trimmedLength(text: string): number {
  let end = text.length;
  while (end > 0 && text.charCodeAt(end - 1) === 32) end--;
  return end;
}

export function trimTrailingSpaces(text: string): string {
  const end = trimmedLength(text);
  return end === text.length ? text : text.slice(0, end);
}

/** char(n) ignores trailing spaces. */
export function comparePaddedText(left: string, right: string): number {
  if (left === right) return 0;
  return compareBeginnings(left, trimmedLength(left), right, trimmedLength(right));
}

/** Up to this length, as the keys of documents have it, a loop is quicker than a call out of JavaScript. */
const loopedLengthMax = 24;

export function utf8Length(text: string): number {
  let units = text.length > loopedLengthMax ? 0x80 : 0;
  for (let at = 0; at < text.length && units < 0x80; at++) units |= text.charCodeAt(at);
  return units < 0x80 ? text.length : Buffer.byteLength(text, "utf8");
}

/** Type "char" keeps one byte, as the character of that number. */
export function firstByte(text: string): string {
  const code = text.charCodeAt(0);
  if (code < 0x80 || text === "") return text.slice(0, 1);
  return String.fromCharCode(Buffer.from(text.slice(0, 2), "utf8")[0] ?? 0);
}
