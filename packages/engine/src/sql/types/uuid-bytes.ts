const hexDigits = Array.from("0123456789abcdef", (digit) => digit.charCodeAt(0));
/** Where the two digits of each byte stand in the text. */
const places = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];
const dash = "-".charCodeAt(0);
const codes = new Array<number>(36).fill(dash);

/** The usual text of the uuid that the sixteen bytes from `start` on are. */
export function uuidOfBytes(bytes: Uint8Array, start = 0): string {
  putUuid(bytes, start, codes, 0);
  return String.fromCharCode(...codes);
}

/** Writes the characters of that text, and returns where they end. */
export function putUuid(
  bytes: Uint8Array,
  start: number,
  out: Uint8Array | number[],
  from: number,
): number {
  for (let at = 0; at < 16; at++) {
    const byte = bytes[start + at] ?? 0;
    const place = from + (places[at] ?? 0);
    out[place] = hexDigits[byte >>> 4] ?? 0;
    out[place + 1] = hexDigits[byte & 15] ?? 0;
  }
  out[from + 8] = out[from + 13] = out[from + 18] = out[from + 23] = dash;
  return from + codes.length;
}

/** Of a uuid in its usual text, which has small letters. */
export function bytesOfUuid(uuid: string, bytes = new Uint8Array(16)): Uint8Array {
  for (let at = 0; at < 16; at++) {
    const place = places[at] ?? 0;
    bytes[at] = (digitValue(uuid.charCodeAt(place)) << 4) | digitValue(uuid.charCodeAt(place + 1));
  }
  return bytes;
}

function digitValue(code: number): number {
  return code < 0x61 ? code - 0x30 : code - 0x61 + 10;
}

/** The uuid of this version (RFC 4122) that is made of sixteen bytes, or of the first sixteen. */
export function uuidOfVersion(version: 1 | 3 | 4 | 5, source: Uint8Array): string {
  const bytes = Uint8Array.from(source.subarray(0, 16));
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | (version << 4);
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  return uuidOfBytes(bytes);
}
