// oxlint-disable-next-line no-restricted-imports -- pure functions of their bytes
import { isAscii, isUtf8, transcode } from "node:buffer";

/*
 * V8 makes a string of ASCII at once, and takes about 10 ns for each byte of any other text. A loop takes half of that, and `transcode` a fifth.
 */

/** Above this, `transcode` makes up for the microsecond that it takes to begin. */
const loopBytesMax = 512;

const units = new Uint16Array(loopBytesMax);
const unitBytes = Buffer.from(units.buffer);

/** The same as `buffer.toString("utf8", start, end)`, also for bytes that are no text. */
export function textOfUtf8(buffer: Buffer, start: number, end: number): string {
  const length = end - start;
  if (length > loopBytesMax) return longText(buffer.subarray(start, end));
  // To look at all bytes would slow ASCII down. Other scripts than Latin have few of its characters.
  const sample =
    (buffer[start] ?? 0) | (buffer[start + (length >> 1)] ?? 0) | (buffer[end - 1] ?? 0);
  const count = sample < 0x80 ? -1 : decodeUnits(buffer, start, end);
  return count < 0
    ? buffer.toString("utf8", start, end)
    : unitBytes.toString("utf16le", 0, 2 * count);
}

function longText(bytes: Buffer): string {
  if (isAscii(bytes)) return bytes.toString("latin1");
  if (!isUtf8(bytes)) return bytes.toString("utf8");
  return transcode(bytes, "utf8", "utf16le").toString("utf16le");
}

/** Fills `units`, and returns their number; -1 if the bytes are not well-formed. */
function decodeUnits(bytes: Uint8Array, start: number, end: number): number {
  let count = 0;
  for (let at = start; at < end;) {
    const first = bytes[at++] ?? 0;
    if (first < 0x80) {
      units[count++] = first;
      continue;
    }
    const second = (bytes[at++] ?? 0) ^ 0x80;
    if (first < 0xe0) {
      if (first < 0xc2 || second > 0x3f || at > end) return -1;
      units[count++] = ((first & 0x1f) << 6) | second;
      continue;
    }
    const third = (bytes[at++] ?? 0) ^ 0x80;
    let code = ((first & 0x0f) << 12) | (second << 6) | third;
    if ((second | third) > 0x3f || at > end) return -1;
    if (first < 0xf0) {
      if (code < 0x800 || (code & 0xf800) === 0xd800) return -1;
      units[count++] = code;
      continue;
    }
    const fourth = (bytes[at++] ?? 0) ^ 0x80;
    code = ((code << 6) | fourth) - 0x1_0000;
    if (fourth > 0x3f || at > end || code < 0 || code > 0xf_ffff) return -1;
    units[count++] = 0xd800 | (code >> 10);
    units[count++] = 0xdc00 | (code & 0x3ff);
  }
  return count;
}
