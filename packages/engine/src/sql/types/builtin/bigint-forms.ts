import type { ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import { bigintOf, numberOf } from "#base/int64.ts";
import type { BinaryForm, KeyForm, TypeHash, TypeOrder, ValueCodec } from "#sql/types/sql-type.ts";

/* What types share whose values are bigints of 64 bits: int8, time, timestamp, xid8 … */

function compareBigints(left: bigint, right: bigint): number {
  return left === right ? 0 : left < right ? -1 : 1;
}

export const bigintOrder: TypeOrder<bigint> = {
  compare: compareBigints,
  operators: "native",
  hasExtremes: true,
};

export const bigintHash: TypeHash<bigint> = { key: (datum) => datum };

export const bigintKey: KeyForm<bigint> = {
  write: (writer, datum) => {
    writer.int64(datum);
  },
  read: (reader) => reader.int64(),
};

export function int64Bytes(value: bigint): Buffer {
  const bytes = Buffer.allocUnsafe(8);
  bytes.writeBigInt64BE(BigInt.asIntN(64, value));
  return bytes;
}

export const bigintBinary: BinaryForm<bigint> = {
  read: (reader) => reader.int64(),
  write: int64Bytes,
};

/** Whether the value fits a varint of eight bytes. */
export function isSmall(value: bigint | number): boolean {
  return Math.abs(Number(value)) < 2 ** 51;
}

/** Zigzag plus one as a varint; 0 announces eight bytes. */
export function writeBigint(writer: ByteWriter, value: bigint): void {
  const number = numberOf(value);
  if (isSmall(number)) {
    writer.varint(number >= 0 ? number * 2 + 1 : -number * 2);
  } else {
    writer.u8(0).i64(value);
  }
}

export function readBigint(reader: ByteReader): bigint {
  const zigzag = reader.varint();
  if (zigzag === 0) return reader.i64();
  return smallBigint(zigzag);
}

export function smallBigint(zigzag: number): bigint {
  return bigintOf(smallNumber(zigzag));
}

export function smallNumber(zigzag: number): number {
  return (zigzag & 1) === 1 ? (zigzag - 1) / 2 : -zigzag / 2;
}

export const bigintCodec: ValueCodec<bigint> = { write: writeBigint, read: readBigint };

/* Values without a sign, 0 to 2^64 - 1. Those below 2^63 are stored as bigints with a sign are. */

export const unsignedKey: KeyForm<bigint> = {
  write: bigintKey.write,
  read: (reader) => BigInt.asUintN(64, reader.int64()),
};

export const unsignedBinary: BinaryForm<bigint> = {
  read: (reader) => BigInt.asUintN(64, reader.int64()),
  write: int64Bytes,
};

export const unsignedCodec: ValueCodec<bigint> = {
  write: (writer, datum) => {
    writeBigint(writer, BigInt.asIntN(64, datum));
  },
  read: (reader) => BigInt.asUintN(64, readBigint(reader)),
};

/** Timestamps of our day need seven bytes as varints; eight fixed ones are quicker. */
export const int64Codec: ValueCodec<bigint> = {
  write: (writer, datum) => {
    writer.i64(datum);
  },
  read: (reader) => reader.i64(),
};
