import type { ClientEncoding } from "./client-encoding.ts";
import type { Datum } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import { getType } from "./type.ts";
import { fitted } from "./typmod.ts";
import { readBinary } from "./type-parts.ts";

/** Reads a value in PostgreSQL's binary form (the type's recv function) and applies the modifier. */
export function parseBinary(
  typeOid: number,
  typmod: number,
  bytes: Uint8Array,
  context: InputContext,
): Datum {
  return fitted(typeOid, typmod, readBinary(getType(typeOid), bytes, context));
}

/** The binary form of a text is in the client's encoding. Undefined: that is UTF-8. */
export function inUtf8(
  typeOid: number,
  bytes: Uint8Array,
  encoding: ClientEncoding | undefined,
): Uint8Array {
  const isText = encoding !== undefined && getType(typeOid).binary?.isText === true;
  return isText ? Buffer.from(encoding.decode(bytes)) : bytes;
}
