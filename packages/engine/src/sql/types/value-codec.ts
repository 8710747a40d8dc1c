import { MalformedBytes, type ByteReader } from "#base/byte-reader.ts";
import type { Datum } from "./datum.ts";
import type { ValueCodec } from "./sql-type.ts";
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
