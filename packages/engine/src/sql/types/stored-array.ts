import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import { stepLength, type Steps } from "#base/steps.ts";
import { SqlArray, type Datum } from "./datum.ts";
import { losePatience } from "./patience.ts";
import type { ValueCodec } from "./sql-type.ts";

/*
 * An array as a row stores it: the number of its dimensions, the length and lower bound of each, and then for each item whether
 * it is there, and its bytes.
 */

type Dimensions = SqlArray["dimensions"];

/** To decode so many items takes up to 15 ms. */
export const decodedItemsMax = 16_384;

/** Of long items that are written in one step. */
const stepBytes = 256 * 1024;

/**
 * A long array of a stored row, left in its bytes until its items are needed. Many statements want only its length, or store it again as it is.
 * Invariant: it has either the bytes or the items.
 */
export class StoredArray extends SqlArray {
  readonly #element: ValueCodec;
  #bytes: Uint8Array | undefined;
  #items: readonly Datum[] = [];

  /** `bytes` are those of the items, and become its own. */
  constructor(elementOid: number, dimensions: Dimensions, element: ValueCodec, bytes: Uint8Array) {
    super(elementOid, [], dimensions);
    this.#element = element;
    this.#bytes = bytes;
  }

  override get items(): readonly Datum[] {
    if (this.#bytes === undefined) return this.#items;
    losePatience();
    return this.#keep(readItems(new ByteReader(this.#bytes), this.#element, this.itemCount));
  }

  override get itemCount(): number {
    return countOf(this.dimensions);
  }

  /** Whether `items` would keep others waiting. */
  get isLongToDecode(): boolean {
    return this.#bytes !== undefined;
  }

  /** Undefined once it is decoded. */
  get bytes(): Uint8Array | undefined {
    return this.#bytes;
  }

  *decodeInSteps(): Steps<void> {
    if (this.#bytes === undefined) return;
    const reader = new ByteReader(this.#bytes);
    // An array that grows is copied as a whole, again and again.
    const items = new Array<Datum>(this.itemCount);
    for (let at = 0; at < items.length; at++) {
      items[at] = readItem(reader, this.#element);
      if (at % stepLength === stepLength - 1) yield;
    }
    this.#keep(items);
  }

  #keep(items: readonly Datum[]): readonly Datum[] {
    this.#bytes = undefined;
    return (this.#items = items);
  }
}

/** The bytes of its items, if it is a long stored array that nobody has looked into. */
export function undecodedBytesOf(array: SqlArray): Uint8Array | undefined {
  return array instanceof StoredArray ? array.bytes : undefined;
}

export function* itemsInSteps(array: SqlArray): Steps<readonly Datum[]> {
  if (array instanceof StoredArray) yield* array.decodeInSteps();
  return array.items;
}

export function arrayCodec(elementOid: number, element: ValueCodec): ValueCodec<SqlArray> {
  /** Says whether the items are written, too. */
  const begin = (writer: ByteWriter, array: SqlArray): boolean => {
    writer.varint(array.dimensions.length);
    for (const { length, lowerBound } of array.dimensions) {
      writer.varint(length).signedVarint(lowerBound);
    }
    const bytes = array.elementTypeOid === elementOid ? undecodedBytesOf(array) : undefined;
    if (bytes !== undefined) writer.raw(bytes);
    return bytes !== undefined;
  };
  const writeItem = (writer: ByteWriter, item: Datum): void => {
    writer.boolean(item !== null);
    if (item !== null) element.write(writer, item);
  };
  const readRest = (reader: ByteReader, dimensions: Dimensions): SqlArray =>
    new SqlArray(elementOid, readItems(reader, element, countOf(dimensions)), dimensions);
  return {
    write: (writer, array) => {
      if (begin(writer, array)) return;
      for (const item of array.items) writeItem(writer, item);
    },
    *writeSteps(writer, array) {
      if (begin(writer, array)) return;
      let stepEnd = writer.length + stepBytes;
      for (const [at, item] of (yield* itemsInSteps(array)).entries()) {
        writeItem(writer, item);
        if (at % stepLength < stepLength - 1 && writer.length < stepEnd) continue;
        stepEnd = writer.length + stepBytes;
        yield;
      }
    },
    read: (reader) => readRest(reader, readDimensions(reader)),
    readWhole: (reader, length) => {
      const end = reader.offset + length;
      const dimensions = readDimensions(reader);
      if (countOf(dimensions) > decodedItemsMax) {
        // A view would keep the neighbours of its row in memory.
        const bytes = Buffer.from(reader.raw(end - reader.offset));
        return new StoredArray(elementOid, dimensions, element, bytes);
      }
      const array = readRest(reader, dimensions);
      if (reader.offset !== end) throw new MalformedBytes("an array does not end with its bytes");
      return array;
    },
  };
}

function readDimensions(reader: ByteReader): Dimensions {
  const dimensions: Dimensions[number][] = [];
  for (let left = reader.varint(); left > 0; left--) {
    const length = reader.varint();
    dimensions.push({ length, lowerBound: reader.signedVarint() });
  }
  return dimensions;
}

function countOf(dimensions: Dimensions): number {
  let count = dimensions.length === 0 ? 0 : 1;
  for (const { length } of dimensions) count *= length;
  return count;
}

function readItems(reader: ByteReader, element: ValueCodec, count: number): Datum[] {
  const items: Datum[] = [];
  while (items.length < count) items.push(readItem(reader, element));
  return items;
}

function readItem(reader: ByteReader, element: ValueCodec): Datum {
  return reader.boolean() ? element.read(reader) : null;
}
