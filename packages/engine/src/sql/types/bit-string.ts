import { SqlError } from "#base/errors.ts";
import { findPart } from "./find-part.ts";

/*
 * Strings of bits as texts of the digits 0 and 1. That takes eight times the room of packed bits, but lengths, parts
 * and comparisons are then those of texts. Rows, keys and the binary form have them packed.
 */

const zero = 0x30;
const digitsOfHex = new Map(
  Array.from({ length: 16 }, (_, value) => [
    value.toString(16),
    value.toString(2).padStart(4, "0"),
  ]),
);

/** `x1F` is hexadecimal; a leading `b` says what is so anyway. */
export function parseBits(text: string): string {
  const first = text.charAt(0).toLowerCase();
  if (first !== "x") {
    const digits = first === "b" ? text.slice(1) : text;
    const wrong = /[^01]/u.exec(digits);
    if (wrong !== null) throw invalidDigit(wrong[0], "binary");
    return digits;
  }
  const digits = text.slice(1);
  const wrong = /[^\da-f]/iu.exec(digits);
  if (wrong !== null) throw invalidDigit(wrong[0], "hexadecimal");
  return digits.toLowerCase().replaceAll(/./g, (digit) => digitsOfHex.get(digit) ?? "");
}

function invalidDigit(digit: string, base: string): SqlError {
  return new SqlError("invalid_text_representation", `"${digit}" is not a valid ${base} digit`);
}

/** Eight bits to a byte; zeros fill the last one. */
export function packBits(bits: string): Uint8Array {
  const bytes = new Uint8Array(Math.ceil(bits.length / 8));
  for (let at = 0; at < bits.length; at++) {
    if (bits.charCodeAt(at) !== zero) bytes[at >> 3] = (bytes[at >> 3] ?? 0) | (0x80 >> (at & 7));
  }
  return bytes;
}

export function unpackBits(bytes: Uint8Array, length: number): string {
  const digits = Buffer.allocUnsafe(length);
  for (let at = 0; at < length; at++) {
    digits[at] = zero + (((bytes[at >> 3] ?? 0) >> (7 - (at & 7))) & 1);
  }
  return digits.toString("latin1");
}

const combine = {
  AND: (left: number, right: number) => left & right,
  OR: (left: number, right: number) => left | right,
  XOR: (left: number, right: number) => zero | (left ^ right),
};

export function combineBits(operation: keyof typeof combine, left: string, right: string): string {
  if (left.length !== right.length) {
    throw new SqlError(
      "string_data_length_mismatch",
      `cannot ${operation} bit strings of different sizes`,
    );
  }
  const digits = Buffer.from(left, "latin1");
  const combineDigits = combine[operation];
  for (const [at, digit] of digits.entries()) {
    digits[at] = combineDigits(digit, right.charCodeAt(at));
  }
  return digits.toString("latin1");
}

export function invertBits(bits: string): string {
  const digits = Buffer.from(bits, "latin1");
  for (let at = 0; at < digits.length; at++) digits[at] = (digits[at] ?? 0) ^ 1;
  return digits.toString("latin1");
}

/** To the left; a negative distance is to the right. */
export function shiftBits(bits: string, distance: number): string {
  return distance >= 0
    ? bits.slice(distance).padEnd(bits.length, "0")
    : bits.slice(0, distance).padStart(bits.length, "0");
}

/** The lowest bits of the number's two's complement. */
export function bitsOfInteger(value: number | bigint, length: number): string {
  const lowest = BigInt.asUintN(64, BigInt(value)).toString(2).padStart(64, "0");
  return length <= 64 ? lowest.slice(-length) : lowest.padStart(length, lowest.charAt(0));
}

/** Bits that fill the integer's whole width may give a negative number. */
export function integerOfBits(bits: string, width: 32 | 64): bigint {
  if (bits.length > width) {
    const type = width === 32 ? "integer" : "bigint";
    throw new SqlError("numeric_value_out_of_range", `${type} out of range`);
  }
  return BigInt.asIntN(width, BigInt(`0b0${bits}`));
}

function negativeLength(): SqlError {
  return new SqlError("substring_error", "negative substring length not allowed");
}

export function substringOfBits(bits: string, start: number, length = Infinity): string {
  if (length < 0) throw negativeLength();
  return bits.slice(Math.max(start - 1, 0), Math.max(start - 1 + length, 0));
}

export function overlayBits(bits: string, insert: string, start: number, length: number): string {
  if (start <= 0) throw negativeLength();
  const end = start + length;
  if (end > 2 ** 31 - 1) throw new SqlError("numeric_value_out_of_range", "integer out of range");
  return bits.slice(0, start - 1) + insert + bits.slice(Math.max(end - 1, 0));
}

/** An empty string has no places, not even for an empty part. */
export function positionInBits(bits: string, part: string): number {
  return bits === "" ? 0 : findPart(bits, part) + 1;
}

export function checkBitIndex(bits: string, index: number): number {
  if (index >= 0 && index < bits.length) return index;
  throw new SqlError(
    "array_subscript_error",
    `bit index ${index} out of valid range (0..${bits.length - 1})`,
  );
}
