import { SqlError } from "#base/errors.ts";
import { hex, uuidFromHex } from "#base/bytes.ts";
import { bigintOf } from "#base/int64.ts";
import { exponentialText, hasTooManyDigits, integerOfDigits } from "./digits.ts";
import { nearestFloat4 } from "./float4-rounding.ts";

/** Input and output of the types whose text forms stand alone: numbers, bool, bytea, uuid. */

export function invalidSyntax(typeName: string, text: string): SqlError {
  return new SqlError(
    "invalid_text_representation",
    `invalid input syntax for type ${typeName}: "${text}"`,
  );
}

export function valueOutOfRange(typeName: string, text: string): SqlError {
  return new SqlError(
    "numeric_value_out_of_range",
    `value "${text}" is out of range for type ${typeName}`,
  );
}

const integerPattern = /^[ \t\n\r\f\v]*([+-]?\d+)[ \t\n\r\f\v]*$/;

/** A whole number within [min, max], both safe integers. */
export function parseInteger(text: string, typeName: string, min: number, max: number): number {
  const length = text.length;
  // Up to nine plain digits, which is nearly all input, need no pattern.
  if (length > 0 && length <= 9) {
    let value = 0;
    let at = text.charCodeAt(0) === 45 && length > 1 ? 1 : 0;
    const negative = at === 1;
    for (; at < length; at++) {
      const digit = text.charCodeAt(at) - 48;
      if (!(digit >= 0 && digit <= 9)) break;
      value = value * 10 + digit;
    }
    if (at === length) {
      const signed = negative && value !== 0 ? -value : value;
      if (signed < min || signed > max) throw valueOutOfRange(typeName, text);
      return signed;
    }
  }
  if (hasTooManyDigits(text)) throw valueOutOfRange(typeName, text);
  const match = integerPattern.exec(text);
  if (match === null) throw invalidSyntax(typeName, text);
  const value = Number(match[1]);
  if (value < min || value > max) throw valueOutOfRange(typeName, text);
  return value === 0 ? 0 : value;
}

export const int2Min = -32_768;
export const int2Max = 32_767;
export const int4Min = -2_147_483_648;
export const int4Max = 2_147_483_647;
export const uint4Max = 4_294_967_295;
export const int8Min = -(2n ** 63n);
export const int8Max = 2n ** 63n - 1n;

export function parseInt8(text: string): bigint {
  const length = text.length;
  if (length > 0 && length <= 15) {
    let value = 0;
    let at = text.charCodeAt(0) === 45 && length > 1 ? 1 : 0;
    const negative = at === 1;
    for (; at < length; at++) {
      const digit = text.charCodeAt(at) - 48;
      if (!(digit >= 0 && digit <= 9)) break;
      value = value * 10 + digit;
    }
    if (at === length) return bigintOf(negative ? -value : value);
  }
  if (hasTooManyDigits(text)) throw valueOutOfRange("bigint", text);
  const match = integerPattern.exec(text);
  if (match === null) throw invalidSyntax("bigint", text);
  const value = integerOfDigits(match[1] ?? "");
  if (value < int8Min || value > int8Max) throw valueOutOfRange("bigint", text);
  return value;
}

/** xid8, and xid as its lower half: -1 wraps, and what is too large is the largest, as in PostgreSQL. */
export function parseUnsigned64(text: string, typeName: string): bigint {
  const match = integerPattern.exec(text);
  if (match === null) throw invalidSyntax(typeName, text);
  const value = integerOfDigits(match[1] ?? "");
  const isTooLarge = value >= 2n ** 64n || value <= -(2n ** 64n);
  return isTooLarge ? 2n ** 64n - 1n : BigInt.asUintN(64, value);
}

/** oid and the like: unsigned, and -1 wraps as in PostgreSQL. */
export function parseOid(text: string): number {
  const match = integerPattern.exec(text);
  if (match === null) throw invalidSyntax("oid", text);
  const value = Number(match[1]);
  if (value < int4Min || value > uint4Max) throw valueOutOfRange("oid", text);
  return value < 0 ? value + 2 ** 32 : value === 0 ? 0 : value;
}

const booleanWords: readonly (readonly [word: string, shortest: number, value: boolean])[] = [
  ["true", 1, true],
  ["false", 1, false],
  ["yes", 1, true],
  ["no", 1, false],
  ["on", 2, true],
  ["off", 2, false],
  ["1", 1, true],
  ["0", 1, false],
];

/** Any unambiguous prefix of true, false, yes, no, on, off; or 1, 0. */
export function findBoolean(text: string): boolean | undefined {
  if (text === "t") return true;
  if (text === "f") return false;
  const word = text.trim().toLowerCase();
  for (const [full, shortest, value] of booleanWords) {
    if (word.length >= shortest && full.startsWith(word)) return value;
  }
  return undefined;
}

export function parseBoolean(text: string): boolean {
  const value = findBoolean(text);
  if (value === undefined) throw invalidSyntax("boolean", text);
  return value;
}

const floatPattern = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/;
const hexFloatPattern = /^([+-]?)0[xX]([0-9a-fA-F]+)$/;

function parseFloatText(text: string, typeName: string): number {
  const trimmed = text.trim();
  if (floatPattern.test(trimmed)) return Number(trimmed);
  switch (trimmed.toLowerCase()) {
    // C's printf writes the sign of a NaN, so exported files have it.
    case "nan":
    case "+nan":
    case "-nan":
      return NaN;
    case "infinity":
    case "+infinity":
    case "inf":
    case "+inf":
      return Infinity;
    case "-infinity":
    case "-inf":
      return -Infinity;
    default: {
      const hexadecimal = hexFloatPattern.exec(trimmed);
      if (hexadecimal === null) throw invalidSyntax(typeName, text);
      return Number(`0x${hexadecimal[2]}`) * (hexadecimal[1] === "-" ? -1 : 1);
    }
  }
}

function floatOutOfRange(text: string, typeName: string): SqlError {
  return new SqlError(
    "numeric_value_out_of_range",
    `"${text.trim()}" is out of range for type ${typeName}`,
  );
}

function lostAllDigits(value: number, text: string): boolean {
  return value === 0 && /[1-9]/.test(text.replace(/[eE].*$/, ""));
}

export function parseFloat8(text: string): number {
  const value = parseFloatText(text, "double precision");
  const overflow = Math.abs(value) === Infinity && !/inf/i.test(text);
  if (overflow || lostAllDigits(value, text)) throw floatOutOfRange(text, "double precision");
  return value;
}

export function parseFloat4(text: string): number {
  const value = parseFloatText(text, "real");
  const rounded = nearestFloat4(text, value);
  const overflow = Math.abs(rounded) === Infinity && !/inf/i.test(text);
  if (overflow || lostAllDigits(rounded, text)) throw floatOutOfRange(text, "real");
  return rounded;
}

/** Lays out `d.ddde±x` the way PostgreSQL does: fixed between 1e-5 and 10^fixedDigits. */
function layOutDigits(exponential: string, fixedDigits: number): string {
  const [mantissa = "", exponentText = "0"] = exponential.split("e");
  const exponent = Number(exponentText);
  const sign = mantissa.startsWith("-") ? "-" : "";
  const digits = mantissa.replace(/[-.]/g, "");
  if (exponent < -5 + 1 || exponent >= fixedDigits) {
    const magnitude = Math.abs(exponent);
    const fraction = digits.length > 1 ? `.${digits.slice(1)}` : "";
    return `${sign}${digits.slice(0, 1)}${fraction}e${exponent < 0 ? "-" : "+"}${magnitude < 10 ? "0" : ""}${magnitude}`;
  }
  if (exponent < 0) return `${sign}0.${"0".repeat(-exponent - 1)}${digits}`;
  if (digits.length <= exponent + 1)
    return sign + digits + "0".repeat(exponent + 1 - digits.length);
  return `${sign}${digits.slice(0, exponent + 1)}.${digits.slice(exponent + 1)}`;
}

function specialFloat(value: number): string {
  return Number.isNaN(value) ? "NaN" : value > 0 ? "Infinity" : "-Infinity";
}

function trimmedExponential(value: number, significant: number): string {
  return exponentialText(value, significant).replace(/\.?0*e/, "e");
}

/** extra_float_digits that leaves six significant digits, as C's %g. */
export const sixDigits = 6 - 15;

/**
 * The shortest digits that mean the number and no other. JavaScript also takes those that lie half-way to a neighbour, since
 * they are read as the even one of both; PostgreSQL does not. Such digits are whole numbers from 2^54 to about 10^40.
 */
function shortestFloat8(value: number): string {
  const shortest = value.toExponential();
  const magnitude = Math.abs(value);
  if (magnitude < 2 ** 54 || magnitude > 1e40) return shortest;
  const exact = BigInt(magnitude);
  const isHalfway = (text: string): boolean => {
    const [mantissa = "", exponent = ""] = text.replace("-", "").split("e+");
    const digits = mantissa.replace(".", "");
    const read = BigInt(digits) * 10n ** BigInt(Number(exponent) + 1 - digits.length);
    const mirrored = 2n * read - exact;
    return read !== exact && BigInt(Number(mirrored)) === mirrored;
  };
  if (!isHalfway(shortest)) return shortest;
  const length = shortest.replace(/e.*|\D/g, "").length;
  for (let digits = length + 1; digits < 17; digits++) {
    const text = value.toExponential(digits - 1);
    if (Number(text) === value && !isHalfway(text)) return text;
  }
  return value.toExponential(16);
}

/** With extraFloatDigits above 0, the shortest text that reads back as the same number. */
export function formatFloat8(value: number, extraFloatDigits = 1): string {
  if (!Number.isFinite(value)) return specialFloat(value);
  if (value === 0) return Object.is(value, -0) ? "-0" : "0";
  if (extraFloatDigits > 0) {
    // In this range JavaScript writes numbers as PostgreSQL does.
    const magnitude = Math.abs(value);
    if (magnitude >= 1e-4 && magnitude < 1e15) return String(value);
    return layOutDigits(shortestFloat8(value), 15);
  }
  const digits = Math.max(15 + extraFloatDigits, 1);
  return layOutDigits(trimmedExponential(value, digits), digits);
}

/** Half-way to a neighbour is not enough. */
function standsForFloat4(read: number, value: number): boolean {
  const mirrored = 2 * read - value;
  return Math.fround(read) === value && (read === value || Math.fround(mirrored) !== mirrored);
}

/**
 * The number with the fewest digits that stands for a real of usual size. No text is made to try them: a real times
 * a power of ten up to the twelfth is exact in a double. Only at these sizes can two such numbers be equally near.
 */
function shortestUsualFloat4(magnitude: number): number | undefined {
  if (magnitude < 1e-4 || magnitude >= 2 ** 24) return undefined;
  for (let power = 1; power <= 1e12; power *= 10) {
    const scaled = magnitude * power;
    const above = Math.round(scaled);
    // Of those two, PostgreSQL takes the even one.
    const read = (above - scaled === 0.5 ? above - (above % 2) : above) / power;
    if (standsForFloat4(read, magnitude)) return read;
  }
  return undefined;
}

export function formatFloat4(value: number, extraFloatDigits = 1): string {
  if (!Number.isFinite(value)) return specialFloat(value);
  if (value === 0) return Object.is(value, -0) ? "-0" : "0";
  if (extraFloatDigits > 0) {
    const short = shortestUsualFloat4(Math.abs(value));
    if (short !== undefined) {
      const signed = value < 0 ? -short : short;
      return short < 1e6 ? String(signed) : layOutDigits(signed.toExponential(), 6);
    }
    for (let digits = 1; digits < 9; digits++) {
      const text = value.toExponential(digits - 1);
      if (standsForFloat4(Number(text), value)) return layOutDigits(text.replace(/\.?0*e/, "e"), 6);
    }
    return layOutDigits(trimmedExponential(value, 9), 6);
  }
  const digits = Math.max(6 + extraFloatDigits, 1);
  return layOutDigits(trimmedExponential(value, digits), digits);
}

const backslash = 0x5c;
const zero = 0x30;

export function formatBytea(bytes: Uint8Array, output: "hex" | "escape"): string {
  if (output === "hex") return `\\x${hex(bytes)}`;
  const text = Buffer.allocUnsafe(4 * bytes.length);
  let length = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at] ?? 0;
    const isPrintable = byte >= 32 && byte <= 126;
    if (!isPrintable || byte === backslash) text[length++] = backslash;
    if (!isPrintable) {
      text[length++] = zero + (byte >> 6);
      text[length++] = zero + ((byte >> 3) & 7);
    }
    text[length++] = isPrintable ? byte : zero + (byte & 7);
  }
  return text.toString("latin1", 0, length);
}

export function parseBytea(text: string): Uint8Array {
  if (text.startsWith("\\x")) return parseHex(text.slice(2));
  const bytes = Buffer.from(text, "utf8");
  if (!text.includes("\\")) return new Uint8Array(bytes);
  const digitAt = (at: number, digitMax: number): number => {
    const digit = (bytes[at] ?? 0) - zero;
    if (digit < 0 || digit > digitMax) throw byteaSyntax();
    return digit;
  };
  // The bytes take the place of their text, which is never shorter.
  let length = 0;
  for (let at = 0; at < bytes.length; at++) {
    let byte = bytes[at] ?? 0;
    if (byte === backslash && bytes[++at] !== backslash) {
      byte = (digitAt(at, 3) << 6) | (digitAt(at + 1, 7) << 3) | digitAt(at + 2, 7);
      at += 2;
    }
    bytes[length++] = byte;
  }
  return new Uint8Array(bytes.subarray(0, length));
}

function byteaSyntax(): SqlError {
  return new SqlError("invalid_text_representation", "invalid input syntax for type bytea");
}

/** Pairs of hexadecimal digits; white space may stand between pairs. */
export function parseHex(text: string): Uint8Array {
  const digits = /\s/.test(text) ? text.replace(/\s+/g, "") : text;
  const wrong = /[^0-9a-fA-F]/u.exec(digits);
  if (wrong !== null) {
    throw new SqlError("invalid_parameter_value", `invalid hexadecimal digit: "${wrong[0]}"`);
  }
  if (digits.length % 2 !== 0) {
    throw new SqlError("invalid_parameter_value", "invalid hexadecimal data: odd number of digits");
  }
  return new Uint8Array(Buffer.from(digits, "hex"));
}

const canonicalUuid = /^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/;

/** Any case, with or without braces, hyphens after any group of four digits. */
export function parseUuid(text: string): string {
  if (canonicalUuid.test(text)) return text;
  const inner = /^\{(.*)\}$/.exec(text)?.[1] ?? text;
  if (!/^(?:[0-9a-fA-F]{4}-?){7}[0-9a-fA-F]{4}$/.test(inner)) throw invalidSyntax("uuid", text);
  return uuidFromHex(inner.replaceAll("-", "").toLowerCase());
}
