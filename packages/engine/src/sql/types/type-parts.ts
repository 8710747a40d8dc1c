import { SqlError, notSupported } from "#base/errors.ts";
import type { Steps } from "#base/steps.ts";
import { BinaryReader } from "./binary-reader.ts";
import type { Datum } from "./datum.ts";
import type { InputContext } from "./format-settings.ts";
import type { SqlType, TypeHash, TypeOrder, ValueCodec } from "./sql-type.ts";

/* Parts that a type may lack, or the error that says so. */

/** Arrays lack what their elements lack. */
function lacking(what: string, type: SqlType, hint?: string): SqlError {
  const name = type.category === "A" ? type.displayName.replace(/(\[\])+$/, "") : type.displayName;
  return new SqlError(
    "undefined_function",
    `could not identify an ${what} operator for type ${name}`,
    hint === undefined ? {} : { hint },
  );
}

export function orderOf(type: SqlType): TypeOrder<Datum> {
  if (type.order !== undefined) return type.order;
  throw lacking("ordering", type, "Use an explicit ordering operator or modify the query.");
}

export function hashOf(type: SqlType): TypeHash<Datum> {
  if (type.hash !== undefined) return type.hash;
  throw lacking("equality", type);
}

export function codecOf(type: SqlType): ValueCodec {
  if (type.value !== undefined) return type.value;
  throw notSupported(`a column of type ${type.displayName}`);
}

/** The whole of the bytes is the value. */
export function readBinary(type: SqlType, bytes: Uint8Array, context: InputContext): Datum {
  if (type.binary === undefined) throw notSupported(`binary input of type ${type.displayName}`);
  const reader = new BinaryReader(bytes);
  const datum = type.binary.read(reader, context);
  requireEnd(reader);
  return datum;
}

export function* readBinaryInSteps(
  type: SqlType,
  bytes: Uint8Array,
  context: InputContext,
): Steps<Datum> {
  if (type.binary?.readInSteps === undefined) return readBinary(type, bytes, context);
  const reader = new BinaryReader(bytes);
  const datum = yield* type.binary.readInSteps(reader, context);
  requireEnd(reader);
  return datum;
}

function requireEnd(reader: BinaryReader): void {
  if (reader.remaining > 0) {
    throw new SqlError("invalid_binary_representation", "incorrect binary data format");
  }
}

export function writeBinary(type: SqlType, datum: Datum, context: InputContext): Uint8Array {
  if (type.binary !== undefined) return type.binary.write(datum, context);
  throw new SqlError(
    "undefined_function",
    `no binary output function available for type ${type.displayName}`,
  );
}
