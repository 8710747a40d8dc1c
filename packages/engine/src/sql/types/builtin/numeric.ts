import type { ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import { SqlError } from "#base/errors.ts";
import { bigintOf } from "#base/int64.ts";
import type { BinaryReader } from "#sql/types/binary-reader.ts";
import { oids } from "#sql/types/builtin-types.ts";
import { countImpliedZeros } from "#sql/types/implied-zeros.ts";
import {
  Numeric,
  compareNumeric,
  exactPowersOfTen,
  finiteNumeric,
  fitNumeric,
  formatNumeric,
  numericInfinity,
  numericNaN,
  numericNegativeInfinity,
  numericScaleMax,
  parseNumeric,
  pow10,
  trimScale,
} from "#sql/types/numeric.ts";
import { invalidSyntax } from "#sql/types/scalar-text.ts";
import { defineType } from "#sql/types/sql-type.ts";
import type { TypeModifier } from "#sql/types/sql-type.ts";
import { numericTypmod, varlenaHeaderBytes } from "#sql/types/typmod-packing.ts";
import { isSmall, smallBigint, smallNumber, writeBigint } from "./bigint-forms.ts";
import { printShortNumeric, shortBytesMax, specialHeads } from "./short-numeric.ts";

const signs = {
  positive: 0x0000,
  negative: 0x4000,
  nan: 0xc000,
  infinity: 0xd000,
  negativeInfinity: 0xf000,
};

/** The display scale that PostgreSQL sends with an infinity. */
const infinityScale = 0x20;

/** Digits of base 10000, most significant first; weight is the power of the first. */
function readNumeric(reader: BinaryReader): Numeric {
  const count = reader.uint16();
  const weight = reader.int16();
  const sign = reader.uint16();
  const scale = reader.uint16();
  switch (sign) {
    case signs.nan:
      return numericNaN;
    case signs.infinity:
      return numericInfinity;
    case signs.negativeInfinity:
      return numericNegativeInfinity;
    case signs.positive:
    case signs.negative:
      break;
    default:
      throw new SqlError(
        "invalid_binary_representation",
        'invalid sign in external "numeric" value',
      );
  }
  if (scale > numericScaleMax) {
    throw new SqlError(
      "invalid_binary_representation",
      'invalid scale in external "numeric" value',
    );
  }
  let digits = "";
  for (let index = 0; index < count; index++) {
    const digit = reader.uint16();
    if (digit > 9999) {
      throw new SqlError(
        "invalid_binary_representation",
        'invalid digit in external "numeric" value',
      );
    }
    digits += digit.toString().padStart(4, "0");
  }
  const magnitude = BigInt(digits === "" ? "0" : digits);
  // The digits end 4 * (count - 1 - weight) places after the point; digits beyond the scale are cut.
  const places = 4 * (count - 1 - weight);
  const shift = scale - places;
  countImpliedZeros(Math.abs(shift));
  const coefficient = shift >= 0 ? magnitude * pow10(shift) : magnitude / pow10(-shift);
  return finiteNumeric(sign === signs.negative ? -coefficient : coefficient, scale);
}

function numericHeader(count: number, weight: number, sign: number, scale: number): Buffer {
  const bytes = Buffer.allocUnsafe(8 + count * 2);
  bytes.writeUInt16BE(count, 0);
  bytes.writeInt16BE(weight, 2);
  bytes.writeUInt16BE(sign, 4);
  bytes.writeUInt16BE(scale, 6);
  return bytes;
}

function numericBytes(value: Numeric): Buffer {
  switch (value.kind) {
    case "nan":
      return numericHeader(0, 0, signs.nan, 0);
    case "infinity":
      return numericHeader(0, 0, signs.infinity, infinityScale);
    case "-infinity":
      return numericHeader(0, 0, signs.negativeInfinity, infinityScale);
    case "finite":
      break;
  }
  const { coefficient, scale } = value;
  if (coefficient === 0n) return numericHeader(0, 0, signs.positive, scale);
  const magnitude = coefficient < 0n ? -coefficient : coefficient;
  // Digits are aligned on the point in groups of four.
  const padding = (4 - (scale % 4)) % 4;
  const text = (padding === 0 ? magnitude : magnitude * pow10(padding)).toString();
  const aligned = text.padStart(Math.ceil(text.length / 4) * 4, "0");
  const groups: number[] = [];
  for (let at = 0; at < aligned.length; at += 4) groups.push(Number(aligned.slice(at, at + 4)));
  const weight = groups.length - 1 - (scale + padding) / 4;
  while (groups[groups.length - 1] === 0) groups.pop();
  const sign = coefficient < 0n ? signs.negative : signs.positive;
  const bytes = numericHeader(groups.length, weight, sign, scale);
  for (const [index, group] of groups.entries()) bytes.writeUInt16BE(group, 8 + index * 2);
  return bytes;
}

const specials = [numericNaN, numericInfinity, numericNegativeInfinity] as const;

export function storeNumeric(writer: ByteWriter, value: Numeric): void {
  switch (value.kind) {
    case "nan":
      writer.varint(0);
      return;
    case "infinity":
      writer.varint(1);
      return;
    case "-infinity":
      writer.varint(2);
      return;
    case "finite":
      writer.varint(value.scale + specialHeads);
      break;
  }
  const { coefficient } = value;
  if (isSmall(coefficient)) {
    writeBigint(writer, coefficient);
    return;
  }
  const negative = coefficient < 0n;
  const digits = (negative ? -coefficient : coefficient).toString(16);
  writer
    .u8(0)
    .boolean(negative)
    .bytes(Buffer.from(digits.length % 2 === 0 ? digits : `0${digits}`, "hex"));
}

export function readStoredNumeric(reader: ByteReader): Numeric {
  const head = reader.varint();
  const special = specials[head];
  if (special !== undefined) return special;
  const scale = head - specialHeads;
  const zigzag = reader.varint();
  if (zigzag !== 0) {
    return finiteNumeric(smallBigint(zigzag), scale);
  }
  const negative = reader.boolean();
  const magnitude = bigintOfBytes(reader.bytes());
  return finiteNumeric(negative ? -magnitude : magnitude, scale);
}

/** The most significant byte comes first. A few steps of six bytes take a third of the time of the way through a text. */
function bigintOfBytes(bytes: Uint8Array): bigint {
  const { length } = bytes;
  if (length > 30) return BigInt(`0x${Buffer.from(bytes).toString("hex")}`);
  let value = 0n;
  for (let at = 0, end = length % 6 || 6; at < length; end += 6) {
    let part = 0;
    while (at < end) part = part * 256 + (bytes[at++] ?? 0);
    value = (value << 48n) | bigintOf(part);
  }
  return value;
}

/** Answers whether its fraction may end in a zero. */
export function skipStoredNumeric(reader: ByteReader): boolean {
  const scale = reader.varint() - specialHeads;
  if (scale < 0) return false;
  const zigzag = reader.varint();
  if (zigzag !== 0) return scale > 0 && smallNumber(zigzag) % 10 === 0;
  reader.skip(1);
  reader.skip(reader.varint());
  return scale > 0;
}

const precisionMax = 1000;

const modifier: TypeModifier<Numeric> = {
  pack: ([precision = 0, scale = 0, ...others]) => {
    if (others.length > 0) {
      throw new SqlError("invalid_parameter_value", "invalid NUMERIC type modifier");
    }
    if (precision < 1 || precision > precisionMax) {
      throw new SqlError(
        "invalid_parameter_value",
        `NUMERIC precision ${precision} must be between 1 and ${precisionMax}`,
      );
    }
    if (scale < -precisionMax || scale > precisionMax) {
      throw new SqlError(
        "invalid_parameter_value",
        `NUMERIC scale ${scale} must be between -1000 and 1000`,
      );
    }
    return ((precision << 16) | (scale & 0x7ff)) + varlenaHeaderBytes;
  },
  format: (typmod) => {
    const unpacked = numericTypmod(typmod);
    return unpacked === undefined ? "numeric" : `numeric(${unpacked.precision},${unpacked.scale})`;
  },
  fit: (typmod) => {
    const unpacked = numericTypmod(typmod);
    if (unpacked === undefined) return undefined;
    return (datum) => fitNumeric(datum, unpacked.precision, unpacked.scale);
  },
};

function numericHashKey(datum: Numeric): string {
  const trimmed = trimScale(datum);
  // Decimal digits would take up to a hundred times as long.
  const { coefficient, scale, isLong } = trimmed;
  return isLong ? `${coefficient.toString(16)}/${scale}` : formatNumeric(trimmed);
}

/** Numbers of up to 15 digits are equal just if their doubles are, and a double is far quicker to make than a text. */
function hashKey(datum: Numeric): string | number {
  return asDistinctDouble(datum) ?? asDistinctDouble(trimScale(datum)) ?? numericHashKey(datum);
}

function asDistinctDouble({ kind, coefficient, scale }: Numeric): number | undefined {
  const divisor = exactPowersOfTen[scale];
  const isShort = coefficient < 1_000_000_000_000_000n && coefficient > -1_000_000_000_000_000n;
  return kind === "finite" && isShort && divisor ? Number(coefficient) / divisor : undefined;
}

export const numeric = defineType<Numeric>({
  oid: oids.numeric,
  arrayOid: oids.numericArray,
  name: "numeric",
  aliases: ["decimal", "dec"],
  length: -1,
  byValue: false,
  category: "N",
  alignment: "i",
  storage: "m",
  text: {
    parse: (text) => {
      const value = parseNumeric(text);
      if (value === undefined) throw invalidSyntax("numeric", text);
      return value;
    },
    formatter: () => formatNumeric,
    dependsOn: "nothing",
    stored: { bytesMax: shortBytesMax, printer: () => printShortNumeric },
  },
  binary: { read: readNumeric, write: numericBytes },
  order: { compare: compareNumeric, operators: "compare", hasExtremes: true },
  hash: { key: hashKey },
  key: {
    write: (writer, datum) => {
      writer.numeric(datum);
    },
    readEqual: (reader) => {
      const { kind, coefficient, scale } = reader.numeric();
      return new Numeric(kind, coefficient, scale);
    },
  },
  value: { write: storeNumeric, read: readStoredNumeric },
  column: "nested",
  modifier,
  json: {
    isNumber: true,
    toJson: (datum) => (datum.kind === "finite" ? datum : formatNumeric(datum)),
  },
});
