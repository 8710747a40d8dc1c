import { assert } from "#base/assert.ts";
import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { readStoredNumeric, skipStoredNumeric, storeNumeric } from "./builtin/numeric.ts";
import { specialHeads } from "./builtin/short-numeric.ts";
import type { JsonValue } from "./datum.ts";
import { isKeyBehind, jsonTags, readJson, storeJson } from "./json-bytes.ts";
import { compareNumeric, trimScale } from "./numeric.ts";

/*
 * The canonical form of a document is its stored form with keys in their order and numbers without zeros at the end of their
 * fraction. Two documents are equal just if they have the same one. It is made and compared without a tree, which takes thirty
 * times the memory of the bytes.
 */

export interface Canonical {
  readonly bytes: Uint8Array;
  /** As `skipJson` counts them. Whoever keeps a key asks for that next. */
  readonly partCount: number;
}

/** Of a stored document; the same bytes if they are canonical, as most are. */
export function canonicalOfStored(stored: Uint8Array): Canonical {
  return trimmed(stored) ?? canonicalOf(readJson(new ByteReader(stored)));
}

export function canonicalOf(value: JsonValue): Canonical {
  const writer = new ByteWriter();
  storeJson(writer, value);
  const canonical = trimmed(writer.view());
  assert(canonical !== undefined, "the keys of a decoded document are out of order");
  return canonical;
}

/**
 * Copies the document from the first number on that has to be trimmed. Undefined if keys are out of order, as format 1 may have
 * them. What is common takes no call: a large document is often the first, and meets code that is not compiled yet.
 */
function trimmed(source: Uint8Array): Canonical | undefined {
  const reader = new ByteReader(source);
  let writer: ByteWriter | undefined;
  let copied = 0;
  let partCount = 0;
  /** Three numbers for each container around the present one. */
  const outer: number[] = [];
  let left = 1;
  /** Where the last key lies, together with its length; -1 in an array. */
  let keyStart = -1;
  let keyBytes = 0;
  for (let at = 0; left > 0 || outer.length > 0;) {
    if (left-- === 0) {
      keyBytes = outer.pop() ?? 0;
      keyStart = outer.pop() ?? 0;
      left = outer.pop() ?? 0;
      continue;
    }
    if (keyStart >= 0) {
      const start = at;
      const length = source[at] ?? 0x80;
      at = length < 0x80 ? at + 1 + length : stringEnd(reader, at);
      const bytes = at - start;
      if (bytes <= keyBytes && !isKeyBehind(source, start, bytes, keyStart, keyBytes))
        return undefined;
      keyStart = start;
      keyBytes = bytes;
    }
    const tag = source[at++] ?? 0xff;
    const first = source[at] ?? 0x80;
    if (tag === jsonTags.string) {
      at = first < 0x80 ? at + 1 + first : stringEnd(reader, at);
    } else if (tag === jsonTags.number && first === specialHeads && source[at + 1] !== 0) {
      // An integer of one varint.
      for (at++; (source[at++] ?? 0) >= 0x80;);
    } else if (tag === jsonTags.number) {
      if (skipStoredNumeric(movedTo(reader, at))) {
        (writer ??= new ByteWriter(source.length)).rawPart(source, copied, at);
        storeNumeric(writer, trimScale(readStoredNumeric(new ByteReader(source, at))));
        copied = reader.offset;
      }
      at = reader.offset;
    } else if (tag === jsonTags.array || tag === jsonTags.object) {
      outer.push(left, keyStart, keyBytes);
      left = first < 0x80 ? first : movedTo(reader, at).varint();
      at = first < 0x80 ? at + 1 : reader.offset;
      partCount += left;
      keyStart = tag === jsonTags.object ? 0 : -1;
      keyBytes = 0;
    } else if (tag > jsonTags.object) {
      throw new MalformedBytes(`jsonb tag ${tag}`);
    }
  }
  return { bytes: writer?.rawPart(source, copied, source.length).view() ?? source, partCount };
}

function movedTo(reader: ByteReader, at: number): ByteReader {
  reader.skip(at - reader.offset);
  return reader;
}

function stringEnd(reader: ByteReader, at: number): number {
  return movedTo(reader, at).varint() + reader.offset;
}

/** By tags: null < string < number < false < true < array < object. */
const ranks = [0, 3, 4, 2, 1, 5, 6];

/** The order of `jsonb` below the top of two canonical documents. */
export function compareCanonical(left: ByteReader, right: ByteReader): number {
  const tag = left.u8();
  const rank = (ranks[tag] ?? 0) - (ranks[right.u8()] ?? 0);
  if (rank !== 0) return rank;
  if (tag === jsonTags.string) return compareStrings(left, right);
  if (tag === jsonTags.number) {
    return compareNumeric(readStoredNumeric(left), readStoredNumeric(right));
  }
  if (tag !== jsonTags.array && tag !== jsonTags.object) return 0;
  let count = left.varint();
  let order = count - right.varint();
  for (; order === 0 && count > 0; count--) {
    if (tag === jsonTags.object) order = compareStrings(left, right);
    order ||= compareCanonical(left, right);
  }
  return order;
}

function compareStrings(left: ByteReader, right: ByteReader): number {
  const leftLength = left.varint();
  const rightLength = right.varint();
  const { source: leftBytes, offset: leftStart } = left;
  const { source: rightBytes, offset: rightStart } = right;
  left.skip(leftLength);
  right.skip(rightLength);
  for (let at = 0, end = Math.min(leftLength, rightLength); at < end; at++) {
    const order = (leftBytes[leftStart + at] ?? 0) - (rightBytes[rightStart + at] ?? 0);
    if (order !== 0) return order;
  }
  return leftLength - rightLength;
}
