// oxlint-disable typescript/no-non-null-assertion -- every index is in bounds, and `?? 0` costs a third of the speed
const prime1 = 0x9e3779b1 | 0;
const prime2 = 0x85ebca77 | 0;
const prime3 = 0xc2b2ae3d | 0;
const prime4 = 0x27d4eb2f;
const prime5 = 0x165667b1;

let lastBuffer: ArrayBufferLike | undefined;
let lastView: DataView<ArrayBufferLike> = new DataView(new ArrayBuffer(0));

/** A view of the last buffer is kept: what LMDB reads lies in few. */
export function viewOf(buffer: ArrayBufferLike): DataView<ArrayBufferLike> {
  if (buffer !== lastBuffer) {
    lastBuffer = buffer;
    lastView = new DataView(buffer);
  }
  return lastView;
}

/**
 * XXH32 of bytes[start, end), by the specification of xxHash, as an unsigned 32-bit number. Takes less time than a CRC
 * in JavaScript, and for a hundred bytes a fifth of the way to zlib's and back.
 */
export function xxh32(bytes: Uint8Array, start: number, end: number, seed: number): number {
  const { byteOffset } = bytes;
  return xxh32InView(viewOf(bytes.buffer), byteOffset + start, byteOffset + end, seed);
}

/** The same for whoever has a view: to ask an array for its buffer takes as long as to sum up a short row. */
export function xxh32InView(
  view: DataView<ArrayBufferLike>,
  start: number,
  stop: number,
  seed: number,
): number {
  let at = start;
  if (stop - start < 16) return finish(view, at, stop, (seed + prime5 + stop - start) | 0);
  let a = (seed + prime1 + prime2) | 0;
  let b = (seed + prime2) | 0;
  let c = seed | 0;
  let d = (seed - prime1) | 0;
  for (const last = stop - 16; at <= last; at += 16) {
    a = round(a, view.getInt32(at, true));
    b = round(b, view.getInt32(at + 4, true));
    c = round(c, view.getInt32(at + 8, true));
    d = round(d, view.getInt32(at + 12, true));
  }
  return finish(view, at, stop, (join(a, b, c, d) + stop - start) | 0);
}

/** XXH32 of bytes that are too many to be read in one go. */
export class SlicedXxh32 {
  #a: number;
  #b: number;
  #c: number;
  #d: number;

  constructor(seed: number) {
    this.#a = (seed + prime1 + prime2) | 0;
    this.#b = (seed + prime2) | 0;
    this.#c = seed | 0;
    this.#d = (seed - prime1) | 0;
  }

  /** The next bytes, whose number is a multiple of 16. */
  add(bytes: Uint8Array, start: number, end: number): void {
    const view = viewOf(bytes.buffer);
    const stop = bytes.byteOffset + end;
    let [a, b, c, d] = [this.#a, this.#b, this.#c, this.#d];
    for (let at = bytes.byteOffset + start; at < stop; at += 16) {
      a = round(a, view.getInt32(at, true));
      b = round(b, view.getInt32(at + 4, true));
      c = round(c, view.getInt32(at + 8, true));
      d = round(d, view.getInt32(at + 12, true));
    }
    [this.#a, this.#b, this.#c, this.#d] = [a, b, c, d];
  }

  /** The last bytes, fewer than 16; `length` is the number of all, which are at least 16. */
  finish(bytes: Uint8Array, start: number, end: number, length: number): number {
    const { byteOffset } = bytes;
    const sum = (join(this.#a, this.#b, this.#c, this.#d) + length) | 0;
    return finish(viewOf(bytes.buffer), byteOffset + start, byteOffset + end, sum);
  }
}

/** Like xxh32, and also copies the bytes to `to` in the target. This takes no longer than copying alone. */
export function xxh32Copying(
  bytes: Uint8Array,
  start: number,
  end: number,
  seed: number,
  target: DataView<ArrayBufferLike>,
  to: number,
): number {
  const view = viewOf(bytes.buffer);
  let at = bytes.byteOffset + start;
  const stop = bytes.byteOffset + end;
  const ahead = to - at;
  let hash = (seed + prime5) | 0;
  if (end - start >= 16) {
    let a = (seed + prime1 + prime2) | 0;
    let b = (seed + prime2) | 0;
    let c = seed | 0;
    let d = (seed - prime1) | 0;
    for (const last = stop - 16; at <= last; at += 16) {
      a = round(a, copyWord(view, at, target, ahead));
      b = round(b, copyWord(view, at + 4, target, ahead));
      c = round(c, copyWord(view, at + 8, target, ahead));
      d = round(d, copyWord(view, at + 12, target, ahead));
    }
    hash = join(a, b, c, d);
  }
  let left = at;
  for (; left + 4 <= stop; left += 4) copyWord(view, left, target, ahead);
  for (; left < stop; left++) target.setUint8(left + ahead, view.getUint8(left));
  return finish(view, at, stop, (hash + end - start) | 0);
}

function copyWord(
  view: DataView<ArrayBufferLike>,
  at: number,
  target: DataView<ArrayBufferLike>,
  ahead: number,
): number {
  const word = view.getInt32(at, true);
  target.setInt32(at + ahead, word, true);
  return word;
}

function join(a: number, b: number, c: number, d: number): number {
  return (rotate(a, 1) + rotate(b, 7) + rotate(c, 12) + rotate(d, 18)) | 0;
}

/** Processes the bytes after the last block of sixteen, and the final mix. */
function finish(view: DataView<ArrayBufferLike>, from: number, stop: number, sum: number): number {
  let hash = sum;
  let at = from;
  for (; at + 4 <= stop; at += 4) {
    hash = (hash + Math.imul(view.getInt32(at, true), prime3)) | 0;
    hash = Math.imul(rotate(hash, 17), prime4);
  }
  for (; at < stop; at++) {
    hash = (hash + Math.imul(view.getUint8(at), prime5)) | 0;
    hash = Math.imul(rotate(hash, 11), prime1);
  }
  hash = Math.imul(hash ^ (hash >>> 15), prime2);
  hash = Math.imul(hash ^ (hash >>> 13), prime3);
  return (hash ^ (hash >>> 16)) >>> 0;
}

/**
 * A seed made of a short string and a number. To look at the buffer of such a string costs more than to read it
 * byte by byte.
 */
export function seedOf(bytes: Uint8Array, number: number, start = 0, end = bytes.length): number {
  let hash = (number + Math.imul(end - start, prime5)) | 0;
  let at = start;
  for (const last = end - 4; at <= last; at += 4) {
    const word =
      bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
    hash = Math.imul(rotate(hash ^ word, 15), prime1);
  }
  for (; at < end; at++) hash = Math.imul(rotate(hash ^ bytes[at]!, 11), prime2);
  return hash;
}

function round(lane: number, word: number): number {
  return Math.imul(rotate((lane + Math.imul(word, prime2)) | 0, 13), prime1);
}

function rotate(word: number, bits: number): number {
  return (word << bits) | (word >>> (32 - bits));
}
