import { ByteReader } from "#base/byte-reader.ts";
import { textOfUtf8 } from "#base/utf8-text.ts";
import { isKeyBehind, jsonTags, readJson } from "./json-bytes.ts";
import { formatJson, quoteJsonString } from "./json-text.ts";
import type { StoredPrinter } from "./sql-type.ts";
import { startOf } from "./stored-text.ts";

const shortOutput = Buffer.allocUnsafeSlow(32 * 1024);
/** The text is put together here, in UTF-8. What is written beyond the end is lost, and only counted. */
let output: Buffer = shortOutput;
/** The text of a longer document would seldom fit, and gets room of its own. */
export const formattedBytesMax = shortOutput.length / 2;
const [space, quote, backslash] = [0x20, 0x22, 0x5c];

/** What `formatJson` gives for a stored document, without its tree. Undefined if the text is many times as long, or the keys are not in their order. */
export function formatStoredJson(reader: ByteReader): string | undefined {
  if (reader.remaining > formattedBytesMax) output = Buffer.allocUnsafeSlow(3 * reader.remaining);
  try {
    const end = putValue(reader, 0);
    return end < output.length ? textOfUtf8(output, 0, end) : undefined;
  } finally {
    output = shortOutput;
  }
}

/** The same for a document that has stayed in its row. */
export const printStoredJson: StoredPrinter = (stored, place, out, at) => {
  output = out;
  try {
    const end = putValue(new ByteReader(stored, startOf(place)), at);
    return end < out.length ? end : -1;
  } finally {
    output = shortOutput;
  }
};

/** This and the functions below return where the text goes on. */
function putValue(reader: ByteReader, from: number): number {
  const { source } = reader;
  const tag = source[reader.offset];
  if (tag !== jsonTags.string && tag !== jsonTags.array && tag !== jsonTags.object) {
    return putAscii(formatJson(readJson(reader)), from);
  }
  reader.skip(1);
  if (tag === jsonTags.string) return putString(reader, from);
  const isObject = tag === jsonTags.object;
  let at = putAscii(isObject ? "{" : "[", from);
  let keyStart = 0;
  let keyBytes = 0;
  for (let left = reader.varint(); left > 0 && at < output.length; left--) {
    if (isObject) {
      const start = reader.offset;
      at = putAscii(": ", putString(reader, at));
      if (!isKeyBehind(source, start, reader.offset - start, keyStart, keyBytes))
        return output.length;
      keyStart = start;
      keyBytes = reader.offset - start;
    }
    at = putValue(reader, at);
    if (left > 1) at = putAscii(", ", at);
  }
  return putAscii(isObject ? "}" : "]", at);
}

function putString(reader: ByteReader, from: number): number {
  const length = reader.varint();
  const { source, offset } = reader;
  reader.skip(length);
  let at = from;
  output[at++] = quote;
  for (let next = offset; next < offset + length; next++) {
    const byte = source[next] ?? 0;
    if (byte >= space && byte !== quote && byte !== backslash) output[at++] = byte;
    else at = putAscii(quoteJsonString(String.fromCharCode(byte)).slice(1, -1), at);
  }
  output[at] = quote;
  return at + 1;
}

function putAscii(text: string, from: number): number {
  for (let at = 0; at < text.length; at++) output[from + at] = text.charCodeAt(at);
  return from + text.length;
}
