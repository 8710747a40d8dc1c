import { withTextsConverted } from "./binary-texts.ts";
import type { ClientEncoding } from "./client-encoding.ts";
import type { Datum } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import { getType, type SqlType } from "./type.ts";
import { fitted } from "./typmod.ts";
import { readBinary } from "./type-parts.ts";
import { decodeText } from "./utf8.ts";

/** Reads a value in PostgreSQL's binary form (the type's recv function) and applies the modifier. */
export function parseBinary(
  typeOid: number,
  typmod: number,
  bytes: Uint8Array,
  context: InputContext,
): Datum {
  return fitted(typeOid, typmod, readBinary(getType(typeOid), bytes, context));
}

/** The texts in a binary form are in the client's encoding. Undefined: that is UTF-8. */
export function inUtf8(
  typeOid: number,
  bytes: Uint8Array,
  encoding: ClientEncoding | undefined,
  context: InputContext,
): Uint8Array {
  if (encoding === undefined) return bytes;
  const convert = (text: Uint8Array): Uint8Array => Buffer.from(encoding.decode(text));
  return withTextsConverted(getType(typeOid), bytes, convert, context.catalog);
}

/** The other way. */
export function inClientEncoding(
  type: SqlType,
  bytes: Uint8Array,
  encoding: ClientEncoding | undefined,
  context: InputContext,
): Uint8Array {
  if (encoding === undefined) return bytes;
  const convert = (text: Uint8Array): Uint8Array => encoding.encode(decodeText(text));
  return withTextsConverted(type, bytes, convert, context.catalog);
}
