import { SqlError } from "#base/errors.ts";
import { clientEncoding, encodingName } from "./client-encoding.ts";
import { bytea, name, scalar, text } from "./define.ts";
import type { ScalarFunction } from "./function.ts";
import { decodeText } from "./utf8.ts";

function knownEncoding(given: string, side: "source" | "destination"): string {
  const found = encodingName(given);
  if (found !== undefined) return found;
  throw new SqlError("invalid_parameter_value", `invalid ${side} encoding name "${given}"`);
}

function toBytes(value: string, destination: string): Uint8Array {
  const encoding = clientEncoding(knownEncoding(destination, "destination"));
  return encoding === undefined ? Buffer.from(value, "utf8") : encoding.encode(value);
}

function fromBytes(bytes: Uint8Array, source: string): string {
  const encoding = clientEncoding(knownEncoding(source, "source"));
  return encoding === undefined ? decodeText(bytes) : encoding.decode(bytes);
}

/** Texts as the bytes of any encoding that a client may have, and back. */
export const encodingFunctions: readonly ScalarFunction[] = [
  scalar("convert_to", [text, name], bytea, (value, destination) => toBytes(value, destination)),
  scalar("convert_from", [bytea, name], text, (bytes, source) => fromBytes(bytes, source)),
];
