import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { textOfUtf8 } from "#base/utf8-text.ts";
import type { Datum } from "./datum.ts";
import type { SqlType, ValueCodec } from "./sql-type.ts";
import { lengthOf, startOf } from "./stored-text.ts";
import { getType } from "./type.ts";
import { codecOf } from "./type-parts.ts";

export type { ValueCodec } from "./sql-type.ts";

/** The codec of a type; ask once per column. */
export function valueCodecFor(typeOid: number): ValueCodec {
  return codecOf(getType(typeOid));
}

/** Reads the value that takes the reader's next bytes. */
export function readValue(codec: ValueCodec, reader: ByteReader, length: number): Datum {
  if (codec.readWhole !== undefined) return codec.readWhole(reader, length);
  const end = reader.offset + length;
  const datum = codec.read(reader);
  if (reader.offset > end) throw new MalformedBytes("a value ends behind its bytes");
  reader.skip(end - reader.offset);
  return datum;
}

/** The value at a place of a stored row, for when it cannot be printed from there. */
export function datumAtPlace(type: SqlType, stored: Uint8Array, place: number): Datum {
  const bytes = Buffer.from(stored.buffer, stored.byteOffset + startOf(place), lengthOf(place));
  if (type.column === "text") return textOfUtf8(bytes, 0, bytes.length);
  return readValue(codecOf(type), new ByteReader(bytes), bytes.length);
}
