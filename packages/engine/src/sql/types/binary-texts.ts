import { isSqlError } from "#base/errors.ts";
import { BinaryReader } from "./binary-reader.ts";
import type { CatalogLookup } from "./format-settings.ts";
import type { SqlType } from "./sql-type.ts";
import { findType } from "./type.ts";

/**
 * The binary form of a value with each text in it converted. Types read and write UTF-8, and clients their own encoding. Bytes that are no
 * value of the type come back as they are, so that its reader says what is wrong with them.
 */
export function withTextsConverted(
  type: SqlType,
  bytes: Uint8Array,
  convert: (text: Uint8Array) => Uint8Array,
  catalog: CatalogLookup,
): Uint8Array {
  if (type.binary?.texts === undefined) return bytes;
  const converter = new TextConverter(convert, catalog);
  try {
    converter.value(type, new BinaryReader(bytes));
  } catch (error) {
    if (isSqlError(error) && error.condition === "protocol_violation") return bytes;
    throw error;
  }
  return Buffer.concat(converter.pieces);
}

class TextConverter {
  readonly pieces: Uint8Array[] = [];
  readonly #convert: (text: Uint8Array) => Uint8Array;
  readonly #catalog: CatalogLookup;
  #length = 0;

  constructor(convert: (text: Uint8Array) => Uint8Array, catalog: CatalogLookup) {
    this.#convert = convert;
    this.#catalog = catalog;
  }

  /** Takes all that is left in the reader. */
  value(type: SqlType | undefined, reader: BinaryReader): void {
    const texts = type?.binary?.texts;
    if (texts === "behindVersion") this.#put(reader.bytes(1));
    if (texts === "whole" || texts === "behindVersion") this.#text(reader);
    else if (texts === "pairs") this.#pairs(reader);
    else if (texts === "items") this.#items(type?.elementOid ?? 0, reader);
    else if (texts === "fields") this.#fields(type?.oid ?? 0, reader);
    if (reader.remaining > 0) this.#put(reader.rest());
  }

  #text(reader: BinaryReader): void {
    this.#put(this.#convert(reader.rest()));
  }

  #pairs(reader: BinaryReader): void {
    this.#int32(reader);
    while (reader.remaining > 0) this.#behindLength(reader, (word) => this.#text(word));
  }

  /** Only `anyarray` has no type of its own for them. */
  #items(elementOid: number, reader: BinaryReader): void {
    const depth = this.#int32(reader);
    this.#int32(reader);
    const sentOid = this.#int32(reader) >>> 0;
    const element = findType(elementOid || sentOid);
    if (element?.binary?.texts === undefined) return;
    this.#put(reader.bytes(8 * depth));
    while (reader.remaining > 0) this.#behindLength(reader, (item) => this.value(element, item));
  }

  /** The oid before a field may be that of a domain, or one of another database. */
  #fields(typeOid: number, reader: BinaryReader): void {
    const attributes = this.#catalog.attributes(typeOid);
    this.#int32(reader);
    for (let at = 0; reader.remaining > 0; at++) {
      const sentOid = this.#int32(reader) >>> 0;
      const type = findType(attributes?.[at]?.typeOid ?? sentOid);
      this.#behindLength(reader, (field) => this.value(type, field));
    }
  }

  /** A length of -1 stands for null. */
  #behindLength(reader: BinaryReader, take: (part: BinaryReader) => void): void {
    const head = Buffer.from(reader.bytes(4));
    this.#put(head);
    const length = head.readInt32BE();
    if (length === -1) return;
    const before = this.#length;
    take(new BinaryReader(reader.bytes(length)));
    head.writeInt32BE(this.#length - before);
  }

  #int32(reader: BinaryReader): number {
    const bytes = reader.bytes(4);
    this.#put(bytes);
    return bytes.readInt32BE();
  }

  #put(piece: Uint8Array): void {
    this.pieces.push(piece);
    this.#length += piece.length;
  }
}
