import { createHash, hash as hashOnce } from "node:crypto";
import { keyString } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { bytea, int4, int8, scalar, text, uuid } from "./define.ts";
import { findPart } from "./find-part.ts";
import type { ScalarFunction } from "./function.ts";
import { parseBytea, parseHex } from "./scalar-text.ts";
import { eachPiece } from "./text-steps.ts";
import { uuidOfVersion } from "./uuid-bytes.ts";

/** Byte strings: encodings, hashes, single bits; and uuids. */

/** They make 76 characters. */
const base64LineBytes = 57;

const backslash = 92;

function escaped(bytes: Uint8Array): string {
  const out = Buffer.allocUnsafe(4 * bytes.length);
  let length = 0;
  for (const byte of bytes) {
    const isOctal = byte === 0 || byte > 127;
    if (isOctal || byte === backslash) out[length++] = backslash;
    if (!isOctal) out[length++] = byte;
    else for (let shift = 6; shift >= 0; shift -= 3) out[length++] = 0x30 + ((byte >> shift) & 7);
  }
  return out.toString("latin1", 0, length);
}

/** Each full line ends with a line feed, also the last one. */
function base64Lines(buffer: Buffer): string {
  const digits = buffer.toString("base64");
  const lineLength = (base64LineBytes / 3) * 4;
  const lines: string[] = [];
  for (let at = 0; at <= buffer.length; at += base64LineBytes) {
    lines.push(digits.slice(lines.length * lineLength, (lines.length + 1) * lineLength));
  }
  return lines.join("\n");
}

function encode(bytes: Uint8Array, format: string): string {
  const buffer = Buffer.from(bytes);
  switch (format.toLowerCase()) {
    case "hex":
      return buffer.toString("hex");
    case "base64":
      return base64Lines(buffer);
    case "escape":
      return escaped(buffer);
    default:
      throw new SqlError("invalid_parameter_value", `unrecognized encoding: "${format}"`);
  }
}

function decode(source: string, format: string): Uint8Array {
  switch (format.toLowerCase()) {
    case "hex":
      return parseHex(source);
    case "base64": {
      const digits = source.replace(/\s+/g, "");
      const wrong = /[^A-Za-z0-9+/=]/u.exec(digits);
      if (wrong !== null) {
        throw new SqlError(
          "invalid_parameter_value",
          `invalid symbol "${wrong[0]}" found while decoding base64 sequence`,
        );
      }
      if (digits.length % 4 !== 0) {
        throw new SqlError("invalid_parameter_value", "invalid base64 end sequence", {
          hint: "Input data is missing padding, is truncated, or is otherwise corrupted.",
        });
      }
      // Node.js stops at the first padding, and would drop the rest without a word.
      if (/=[^=]|===/.test(digits)) {
        throw new SqlError(
          "invalid_parameter_value",
          'unexpected "=" while decoding base64 sequence',
        );
      }
      return Buffer.from(digits, "base64");
    }
    case "escape":
      return parseBytea(source.startsWith("\\x") ? `\\\\${source.slice(1)}` : source);
    default:
      throw new SqlError("invalid_parameter_value", `unrecognized encoding: "${format}"`);
  }
}

/** Gives steps to a function that is named after its algorithm. */
function hashing(fn: ScalarFunction): ScalarFunction {
  return {
    ...fn,
    *steps([value]) {
      const hash = createHash(fn.name);
      yield* eachPiece(value instanceof Uint8Array ? value : String(value), (piece) =>
        hash.update(piece),
      );
      return fn.returnType === text.oid ? hash.digest("hex") : hash.digest();
    },
  };
}

function checkIndex(index: number | bigint, length: number): number {
  if (index < 0 || index >= length) {
    throw new SqlError(
      "array_subscript_error",
      `index ${index} out of valid range, 0..${length - 1}`,
    );
  }
  return Number(index);
}

function substringBytes(bytes: Uint8Array, start: number, length?: number): Uint8Array {
  if (length !== undefined && length < 0) {
    throw new SqlError("substring_error", "negative substring length not allowed");
  }
  const end = length === undefined ? bytes.length : start - 1 + length;
  return bytes.slice(Math.max(start - 1, 0), Math.max(end, 0));
}

function indexOfBytes(bytes: Uint8Array, part: Uint8Array): number {
  return findPart(keyString(bytes), keyString(part)) + 1;
}

function trimBytes(
  bytes: Uint8Array,
  set: Uint8Array,
  where: "both" | "start" | "end",
): Uint8Array {
  let start = 0;
  let end = bytes.length;
  const members = new Set(set);
  const inSet = (at: number): boolean => members.has(bytes[at] ?? -1);
  if (where !== "end") while (start < end && inSet(start)) start++;
  if (where !== "start") while (end > start && inSet(end - 1)) end--;
  return bytes.slice(start, end);
}

function overlayBytes(
  bytes: Uint8Array,
  insert: Uint8Array,
  start: number,
  length: number,
): Uint8Array {
  if (start <= 0) throw new SqlError("substring_error", "negative substring length not allowed");
  return Buffer.concat([
    bytes.slice(0, start - 1),
    insert,
    bytes.slice(Math.max(start - 1 + length, 0)),
  ]);
}

function withByte(bytes: Uint8Array, index: number, value: number): Uint8Array {
  const copy = Uint8Array.from(bytes);
  copy[index] = value;
  return copy;
}

export const byteFunctions: readonly ScalarFunction[] = [
  scalar("bit_count", [bytea], int8, (bytes) => {
    let count = 0n;
    for (const byte of bytes) for (let rest = byte; rest > 0; rest &= rest - 1) count++;
    return count;
  }),
  scalar("encode", [bytea, text], text, encode),
  scalar("decode", [text, text], bytea, decode),
  hashing(scalar("md5", [text], text, (value) => hashOnce("md5", value))),
  hashing(scalar("md5", [bytea], text, (value) => hashOnce("md5", value))),
  ...["sha224", "sha256", "sha384", "sha512"].map((algorithm) =>
    hashing(scalar(algorithm, [bytea], bytea, (value) => hashOnce(algorithm, value, "buffer"))),
  ),
  scalar(
    "get_byte",
    [bytea, int4],
    int4,
    (bytes, index) => bytes[checkIndex(index, bytes.length)] ?? 0,
  ),
  scalar("set_byte", [bytea, int4, int4], bytea, (bytes, index, value) =>
    withByte(bytes, checkIndex(index, bytes.length), value & 0xff),
  ),
  scalar("get_bit", [bytea, int8], int4, (bytes, index) => {
    const bit = checkIndex(index, bytes.length * 8);
    return ((bytes[bit >> 3] ?? 0) >> (bit & 7)) & 1;
  }),
  scalar("set_bit", [bytea, int8, int4], bytea, (bytes, index, value) => {
    const bit = checkIndex(index, bytes.length * 8);
    if (value !== 0 && value !== 1) {
      throw new SqlError("invalid_parameter_value", "new bit must be 0 or 1");
    }
    const old = bytes[bit >> 3] ?? 0;
    const mask = 1 << (bit & 7);
    return withByte(bytes, bit >> 3, value === 1 ? old | mask : old & ~mask);
  }),
  ...(["substring", "substr"] as const).flatMap((one) => [
    scalar(one, [bytea, int4], bytea, (bytes, start) => substringBytes(bytes, start)),
    scalar(one, [bytea, int4, int4], bytea, substringBytes),
  ]),
  scalar("position", [bytea, bytea], int4, indexOfBytes),
  scalar("overlay", [bytea, bytea, int4], bytea, (bytes, insert, start) =>
    overlayBytes(bytes, insert, start, insert.length),
  ),
  scalar("overlay", [bytea, bytea, int4, int4], bytea, overlayBytes),
  scalar("btrim", [bytea, bytea], bytea, (bytes, set) => trimBytes(bytes, set, "both")),
  scalar("ltrim", [bytea, bytea], bytea, (bytes, set) => trimBytes(bytes, set, "start")),
  scalar("rtrim", [bytea, bytea], bytea, (bytes, set) => trimBytes(bytes, set, "end")),
  scalar("gen_random_uuid", [], uuid, (context) => uuidOfVersion(4, context.randomBytes(16)), {
    volatility: "volatile",
  }),
];
