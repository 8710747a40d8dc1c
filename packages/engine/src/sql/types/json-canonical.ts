import { assert } from "#base/assert.ts";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { readStoredNumeric, skipStoredNumeric, storeNumeric } from "./builtin/numeric.ts";
import type { JsonValue } from "./datum.ts";
import { isKeyBehind, jsonTags, readJson, storeJson } from "./json-bytes.ts";
import { compareNumeric, trimScale } from "./numeric.ts";

/*
 * The canonical form of a document is its stored form with keys in their order and numbers without zeros at the end of their
 * fraction. Two documents are equal just if they have the same one. It is made and compared without a tree, which takes thirty
 * times the memory of the bytes.
 */

/** Of a stored document; the reader's own bytes if they are canonical, as most are. */
export function canonicalBytes(reader: ByteReader): Uint8Array {
  const { source } = reader;
  const trimmer = new Trimmer(reader);
  if (trimmer.pass()) return trimmer.finish();
  return canonicalBytesOf(readJson(new ByteReader(source)));
}

export function canonicalBytesOf(value: JsonValue): Uint8Array {
  const writer = new ByteWriter();
  storeJson(writer, value);
  const trimmer = new Trimmer(new ByteReader(writer.view()));
  assert(trimmer.pass(), "the keys of a decoded document are out of order");
  return trimmer.finish();
}

/** Passes over a stored document, and copies it from the first number on that has to be trimmed. */
class Trimmer {
  readonly #reader: ByteReader;
  #writer: ByteWriter | undefined;
  #copied = 0;

  constructor(reader: ByteReader) {
    this.#reader = reader;
  }

  /** False if keys are out of order, as format 1 may have them. */
  pass(): boolean {
    const reader = this.#reader;
    const tag = reader.u8();
    if (tag === jsonTags.string) reader.skip(reader.varint());
    else if (tag === jsonTags.number) this.#number();
    if (tag !== jsonTags.array && tag !== jsonTags.object) return true;
    let keyStart = 0;
    let keyBytes = 0;
    for (let left = reader.varint(); left > 0; left--) {
      if (tag === jsonTags.object) {
        const start = reader.offset;
        reader.skip(reader.varint());
        const bytes = reader.offset - start;
        if (!isKeyBehind(reader.source, start, bytes, keyStart, keyBytes)) return false;
        keyStart = start;
        keyBytes = bytes;
      }
      if (!this.pass()) return false;
    }
    return true;
  }

  finish(): Uint8Array {
    const { source } = this.#reader;
    return this.#writer?.rawPart(source, this.#copied, source.length).view() ?? source;
  }

  #number(): void {
    const { source, offset } = this.#reader;
    if (!skipStoredNumeric(this.#reader)) return;
    const writer = (this.#writer ??= new ByteWriter(source.length));
    writer.rawPart(source, this.#copied, offset);
    storeNumeric(writer, trimScale(readStoredNumeric(new ByteReader(source, offset))));
    this.#copied = this.#reader.offset;
  }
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
