/** Byte strings are plain `Uint8Array`s and are never changed once another owner can see them. */

/** Up to this many bytes a loop beats the call out of JavaScript, and most keys are shorter. */
const shortBytes = 24;

/** Orders byte strings as unsigned, shorter first on a tie: the order of every key in the system. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const length = Math.min(a.length, b.length);
  if (length > shortBytes) return Buffer.compare(a, b);
  for (let at = 0; at < length; at++) {
    const difference = (a[at] ?? 0) - (b[at] ?? 0);
    if (difference !== 0) return difference;
  }
  return a.length - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  if (a.length > shortBytes) return Buffer.compare(a, b) === 0;
  // Compare from the end, because similar keys usually differ there.
  for (let at = a.length - 1; at >= 0; at--) if (a[at] !== b[at]) return false;
  return true;
}

/** The smallest key that is greater than every key with this prefix; undefined when there is none. */
export function prefixEnd(prefix: Uint8Array): Uint8Array | undefined {
  for (let last = prefix.length - 1; last >= 0; last--) {
    const byte = prefix[last];
    if (byte !== undefined && byte < 0xff) {
      const end = new Uint8Array(last + 1);
      copyStart(prefix, last, end, 0);
      end[last] = byte + 1;
      return end;
    }
  }
  return undefined;
}

/** The smallest key greater than this one. */
export function keyAfter(key: Uint8Array): Uint8Array {
  const after = new Uint8Array(key.length + 1);
  copyStart(key, key.length, after, 0);
  return after;
}

/** Whether `after` is what `keyAfter` gives for the key. */
export function isKeyAfter(after: Uint8Array, key: Uint8Array): boolean {
  if (after.length !== key.length + 1 || after[key.length] !== 0) return false;
  for (let at = key.length - 1; at >= 0; at--) if (after[at] !== key[at]) return false;
  return true;
}

/** A list of every short length, for `String.fromCharCode`. */
const charCodes = Array.from({ length: shortBytes + 1 }, (_, length) =>
  Array.from({ length }, () => 0),
);

/** The text of a few bytes, made without leaving JavaScript. Undefined if they are more, or one is above `byteMax`. */
export function shortText(
  bytes: Uint8Array,
  start: number,
  length: number,
  byteMax: 0x7f | 0xff,
): string | undefined {
  const codes = length > shortBytes ? undefined : charCodes[length];
  if (codes === undefined) return undefined;
  let bits = 0;
  for (let at = 0; at < length; at++) bits |= codes[at] = bytes[start + at] ?? 0;
  return bits > byteMax ? undefined : String.fromCharCode(...codes);
}

/** The key as a latin1 string, which compares like its bytes: what maps of keys are kept by. */
export function keyString(key: Uint8Array): string {
  const short = shortText(key, 0, key.length, 0xff);
  if (short !== undefined) return short;
  if (Buffer.isBuffer(key)) return key.toString("latin1");
  // V8 keeps the bytes of a short array in its heap, and takes microseconds to move them out when asked for its buffer.
  if (key.length <= 64) return Reflect.apply(String.fromCharCode, undefined, key) as string;
  return Buffer.from(key.buffer, key.byteOffset, key.byteLength).toString("latin1");
}

/** The counterpart of `keyString`. */
export function keyOf(name: string): Buffer {
  return Buffer.from(name, "latin1");
}

/** Big-endian, from any bytes and not only a Buffer. Missing bytes count as 0. */
export function uint32At(bytes: Uint8Array, at: number): number {
  const high = ((bytes[at] ?? 0) << 24) | ((bytes[at + 1] ?? 0) << 16);
  return (high | ((bytes[at + 2] ?? 0) << 8) | (bytes[at + 3] ?? 0)) >>> 0;
}

/** The counterpart of `uint32At`. */
export function setUint32At(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

export function hex(bytes: Uint8Array): string {
  // To copy a short array is quicker than to ask for its buffer; see `keyString`.
  if (bytes.length <= 64) return Buffer.from(bytes).toString("hex");
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString("hex");
}

/** The usual text of a UUID, from its 32 hexadecimal digits. */
export function uuidFromHex(digits: string): string {
  // Joined and not concatenated: that would keep all the pieces in memory, ten times the text itself.
  return [
    digits.slice(0, 8),
    digits.slice(8, 12),
    digits.slice(12, 16),
    digits.slice(16, 20),
    digits.slice(20),
  ].join("-");
}

export const pooledBytesMax = 1024;

/** A copy of the first bytes in Node's pool of small buffers. */
export function pooledCopy(source: Uint8Array, length: number): Buffer {
  const copy = Buffer.allocUnsafe(length);
  copyStart(source, length, copy, 0);
  return copy;
}

/** One behind the other, in Node's pool of small buffers. */
export function pooledConcat(first: Uint8Array, second: Uint8Array): Buffer {
  const both = Buffer.allocUnsafe(first.length + second.length);
  copyStart(first, first.length, both, 0);
  copyStart(second, second.length, both, first.length);
  return both;
}

/** Copies the first bytes of the source to a place in the target. */
export function copyStart(
  source: Uint8Array,
  length: number,
  target: Uint8Array,
  to: number,
): void {
  if (length > 4 * shortBytes) target.set(source.subarray(0, length), to);
  else for (let at = 0; at < length; at++) target[to + at] = source[at] ?? 0;
}
