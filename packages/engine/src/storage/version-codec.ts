import { uint32At } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import { assert } from "#base/assert.ts";
import { keyBytesMax } from "#base/keys.ts";
import { seedOf, SlicedXxh32, xxh32, xxh32Copying, xxh32InView } from "#base/xxh32.ts";
import type { StorageFormat } from "#base/storage-format.ts";
import { transactionTagBytes, type TransactionTag } from "./write-batch.ts";
import type { WriteRun } from "./write-run.ts";

/**
 * How versions lie in the tables of an OrderedStore.
 *
 *   newest    key                        → timestamp (8) tag (8) flags (1) payload [checksum (4)]
 *   history   grouped key ‖ ^timestamp   →               tag (8) flags (1) payload [checksum (4)]
 *
 * The flags are 0x00, or 0x01 for a tombstone. 0xA4 and 0xA5 mean the same, with a checksum at the end: no single
 * bit makes one of the other. The checksum is of key, timestamp and all of the row, and the same in both tables: a
 * row that moves to the history takes it along, and with it what may have happened to it before.
 *
 * The newest version of a key is where one `get` finds it; older ones follow each other from new to
 * old. A grouped key is cut into groups of eight bytes, the last one padded with zeros, each followed by a
 * byte that is 0xFF for a full group with more to come and else the number of bytes that count. So grouped keys order
 * like keys, none is a prefix of another, and the length is bounded: 9 bytes for every 8.
 */
export const timestampBytes = 8;
export const newestHeaderBytes = timestampBytes + transactionTagBytes + 1;
export const historyHeaderBytes = transactionTagBytes + 1;

/** One byte more than a key: enough for a bound to lie on the right side of every key. */
const boundBytesMax = keyBytesMax + 1;

/** The bound of a span, cut to what the backend can look for. Longer ones say nothing more of any key. */
export function cutBound(bound: Uint8Array): Uint8Array {
  return bound.length > boundBytesMax ? bound.subarray(0, boundBytesMax) : bound;
}

export const tombstoneFlag = 1;
const checksumFlags = 0xa4;
const checksumBytes = 4;
const groupBytes = 8;

/** A timestamp as its 8 bytes, in two halves: compares with stored ones without an object. */
export function timestampHigh(timestamp: Timestamp): number {
  return Math.floor(timestamp.wallMs / 2 ** 14);
}

export function timestampLow(timestamp: Timestamp): number {
  return (timestamp.wallMs % 2 ** 14) * 2 ** 18 + timestamp.logical;
}

export function encodeTimestamp(timestamp: Timestamp): Buffer {
  const bytes = Buffer.allocUnsafe(timestampBytes);
  bytes.writeUInt32BE(timestampHigh(timestamp), 0);
  bytes.writeUInt32BE(timestampLow(timestamp), 4);
  return bytes;
}

export function readTimestamp(bytes: Buffer, offset = 0): Timestamp {
  const high = uint32At(bytes, offset);
  const low = uint32At(bytes, offset + 4);
  return { wallMs: high * 2 ** 14 + (low >>> 18), logical: low & 0x3ffff };
}

/** What the versions of one batch have in common. Their rows begin with it. */
export interface Stamp {
  readonly timestamp: Timestamp;
  readonly tag: TransactionTag;
}

export const stampBytes = timestampBytes + transactionTagBytes;
/** What follows the stamp, besides the value. */
export const rowEndBytes = 1 + checksumBytes;

/** Of a row of `newest`, as a view. */
export function stampOf(row: Buffer): Stamp {
  return { timestamp: readTimestamp(row), tag: row.subarray(timestampBytes, stampBytes) };
}

export function hasSameStamp(row: Uint8Array, other: Uint8Array): boolean {
  for (let at = 0; at < stampBytes; at++) if (row[at] !== other[at]) return false;
  return true;
}

/** Stands for rows of `newest` of which not even the keys are known any more. It is not intact. */
export const lostRows = Buffer.alloc(newestHeaderBytes + checksumBytes, 0x5a);

export interface StoredVersion extends Stamp {
  readonly value: Uint8Array | undefined;
}

/** A row of `newest`. */
export function encodeNewest(
  key: Uint8Array,
  version: StoredVersion,
  format: StorageFormat,
): Buffer {
  const { timestamp } = version;
  const bytes = encodeBody(timestampBytes, version, format);
  bytes.writeUInt32BE(timestampHigh(timestamp), 0);
  bytes.writeUInt32BE(timestampLow(timestamp), 4);
  if (format > 1) putChecksum(key, timestamp, bytes, timestampBytes);
  return bytes;
}

/** Makes and verifies what follows the stamp in rows of `newest` with checksums. */
export class RowEnds {
  readonly #high: number;
  readonly #low: number;
  /** The tag, in two halves. */
  readonly #tagHigh: number;
  readonly #tagLow: number;

  constructor({ timestamp, tag }: Stamp) {
    this.#high = timestampHigh(timestamp);
    this.#low = timestampLow(timestamp);
    const halves = Buffer.from(tag);
    this.#tagHigh = halves.readInt32BE(0);
    this.#tagLow = halves.readInt32BE(4);
  }

  putStamp(view: DataView<ArrayBufferLike>, at: number): void {
    view.setUint32(at, this.#high);
    view.setUint32(at + 4, this.#low);
    this.#putTag(view, at + timestampBytes);
  }

  /** Returns where the row ends. `sourceView` is of the writes' source, and `view` of all of `bytes`, which has at least a tag's length before `at`. */
  put(
    writes: WriteRun,
    sourceView: DataView<ArrayBufferLike>,
    index: number,
    bytes: Uint8Array,
    view: DataView<ArrayBufferLike>,
    at: number,
  ): number {
    const { source } = writes;
    const valueStart = writes.valueStart(index);
    const valueEnd = valueStart + writes.valueLength(index);
    let end = at;
    bytes[end++] = checksumFlags | (valueStart === 0 ? tombstoneFlag : 0);
    let byte = valueStart;
    for (; byte + 4 <= valueEnd; byte += 4, end += 4)
      view.setInt32(end, sourceView.getInt32(byte, true), true);
    for (; byte < valueEnd; byte++) bytes[end++] = source[byte] ?? 0;
    const keyStart = writes.keyStart(index);
    const seed = seedOf(source, this.#high, keyStart, keyStart + writes.keyLength(index));
    view.setInt32(end, this.#sum(view, at, end, seed), true);
    return end + checksumBytes;
  }

  /**
   * Whether what lies from `at` to `end` is the intact end of a row with a value, and not a tombstone. The view has at least a
   * tag's length before `at`.
   */
  hasIntactValue(
    key: Uint8Array,
    view: DataView<ArrayBufferLike>,
    at: number,
    end: number,
  ): boolean {
    const sumAt = end - checksumBytes;
    if (sumAt <= at || view.getUint8(at) !== checksumFlags) return false;
    return this.#sum(view, at, sumAt, seedOf(key, this.#high)) === view.getInt32(sumAt, true);
  }

  /** The checksum begins with the tag, which borrows the bytes before the row for that long. */
  #sum(view: DataView<ArrayBufferLike>, at: number, end: number, keySeed: number): number {
    const tagAt = at - transactionTagBytes;
    const borrowedHigh = view.getInt32(tagAt);
    const borrowedLow = view.getInt32(tagAt + 4);
    this.#putTag(view, tagAt);
    const sum = xxh32InView(view, tagAt, end, keySeed ^ this.#low) | 0;
    view.setInt32(tagAt, borrowedHigh);
    view.setInt32(tagAt + 4, borrowedLow);
    return sum;
  }

  #putTag(view: DataView<ArrayBufferLike>, at: number): void {
    view.setInt32(at, this.#tagHigh);
    view.setInt32(at + 4, this.#tagLow);
  }
}

/** Copied, or summed up, in one go. */
const sliceBytes = 256 * 1024;

/** A longer value takes many milliseconds, most of them to get memory for it. */
export const wholeValueBytesMax = 2 * sliceBytes;

/** Like encodeNewest, in slices, for a value that is longer than that. */
export function* encodeNewestInSlices(
  key: Uint8Array,
  { timestamp, tag, value }: StoredVersion & { readonly value: Uint8Array },
  format: StorageFormat,
): Generator<undefined, Buffer> {
  const sumLength = format > 1 ? checksumBytes : 0;
  const bytes = Buffer.allocUnsafe(newestHeaderBytes + value.length + sumLength);
  const [high, low] = [timestampHigh(timestamp), timestampLow(timestamp)];
  bytes.writeUInt32BE(high, 0);
  bytes.writeUInt32BE(low, 4);
  bytes.set(tag, timestampBytes);
  bytes[newestHeaderBytes - 1] = format > 1 ? checksumFlags : 0;
  for (let from = 0; from < value.length; from += sliceBytes) {
    bytes.set(value.subarray(from, from + sliceBytes), newestHeaderBytes + from);
    yield;
  }
  if (format === 1) return bytes;
  const end = bytes.length - checksumBytes;
  const sum = new SlicedXxh32(seedOf(key, high) ^ low);
  let at = timestampBytes;
  for (; at + sliceBytes <= end; at += sliceBytes) {
    sum.add(bytes, at, at + sliceBytes);
    yield;
  }
  const last = end - ((end - at) % 16);
  sum.add(bytes, at, last);
  bytes.writeUInt32LE(sum.finish(bytes, last, end, end - timestampBytes), end);
  return bytes;
}

/** The value of a row of `history`. */
export function encodeHistory(
  key: Uint8Array,
  version: StoredVersion,
  format: StorageFormat,
): Buffer {
  const bytes = encodeBody(0, version, format);
  if (format > 1) putChecksum(key, version.timestamp, bytes, 0);
  return bytes;
}

/** With room before it, and behind it for a checksum when the format has one. */
function encodeBody(offset: number, { tag, value }: StoredVersion, format: StorageFormat): Buffer {
  const body = offset + historyHeaderBytes;
  const bytes = Buffer.allocUnsafe(body + (value?.length ?? 0) + (format > 1 ? checksumBytes : 0));
  bytes.set(tag, offset);
  bytes[body - 1] = (value === undefined ? tombstoneFlag : 0) | (format > 1 ? checksumFlags : 0);
  if (value !== undefined) bytes.set(value, body);
  return bytes;
}

/** Of the part of a row that is the same in both tables. */
function checksum(
  key: Uint8Array,
  high: number,
  low: number,
  bytes: Uint8Array,
  offset: number,
): number {
  return xxh32(bytes, offset, bytes.length - checksumBytes, seedOf(key, high) ^ low);
}

function putChecksum(key: Uint8Array, timestamp: Timestamp, bytes: Buffer, offset: number): void {
  const sum = checksum(key, timestampHigh(timestamp), timestampLow(timestamp), bytes, offset);
  bytes.writeUInt32LE(sum, bytes.length - checksumBytes);
}

/** False if the row of `newest` is certainly not what was written under this key. */
export function isNewestIntact(key: Uint8Array, row: Buffer): boolean {
  if (row.length < newestHeaderBytes) return false;
  return isIntact(key, uint32At(row, 0), uint32At(row, 4), row, timestampBytes);
}

/** Like isNewestIntact, for the value of a row of `history`. */
export function isHistoryIntact(key: Uint8Array, timestamp: Timestamp, value: Buffer): boolean {
  return isIntact(key, timestampHigh(timestamp), timestampLow(timestamp), value, 0);
}

function isIntact(
  key: Uint8Array,
  high: number,
  low: number,
  row: Buffer,
  offset: number,
): boolean {
  const flags = row[offset + transactionTagBytes] ?? -1;
  if (flags <= tombstoneFlag) return flags >= 0;
  if ((flags | tombstoneFlag) !== (checksumFlags | tombstoneFlag)) return false;
  if (row.length < offset + historyHeaderBytes + checksumBytes) return false;
  return checksum(key, high, low, row, offset) === sumIn(row);
}

/**
 * The value of a row of `newest` that is no tombstone, copied to the target, which has room for the whole row from `to` on.
 * Gives where the value ends there; undefined when the row is damaged, or has no checksum.
 */
export function copyIntactValue(
  key: Uint8Array,
  row: Buffer,
  target: DataView<ArrayBufferLike>,
  to: number,
): number | undefined {
  const end = row.length - checksumBytes;
  if (row[newestHeaderBytes - 1] !== checksumFlags || end < newestHeaderBytes) return undefined;
  const seed = seedOf(key, uint32At(row, 0)) ^ uint32At(row, 4);
  const sum = xxh32Copying(row, timestampBytes, end, seed, target, to + timestampBytes);
  return sum === sumIn(row) ? to + end : undefined;
}

/** The row of `newest` with a checksum; undefined when it has one, or is damaged. */
export function withNewestChecksum(key: Uint8Array, row: Buffer): Buffer | undefined {
  return withChecksum(key, readTimestamp(row), row, timestampBytes);
}

/** Like withNewestChecksum, for the value of a row of `history`. */
export function withHistoryChecksum(
  key: Uint8Array,
  timestamp: Timestamp,
  value: Buffer,
): Buffer | undefined {
  return withChecksum(key, timestamp, value, 0);
}

function withChecksum(
  key: Uint8Array,
  timestamp: Timestamp,
  row: Buffer,
  offset: number,
): Buffer | undefined {
  const flagsAt = offset + transactionTagBytes;
  const flags = row[flagsAt] ?? -1;
  if (flags !== 0 && flags !== tombstoneFlag) return undefined;
  const bytes = Buffer.allocUnsafe(row.length + checksumBytes);
  bytes.set(row);
  bytes[flagsAt] = flags | checksumFlags;
  putChecksum(key, timestamp, bytes, offset);
  return bytes;
}

/** The checksum of an intact row of `newest`, whether it is stored or not. */
export function sumOfNewest(key: Uint8Array, row: Buffer): number {
  return sumIn(withNewestChecksum(key, row) ?? row);
}

/** Like sumOfNewest, for the value of a row of `history`. */
export function sumOfHistory(key: Uint8Array, timestamp: Timestamp, value: Buffer): number {
  return sumIn(withHistoryChecksum(key, timestamp, value) ?? value);
}

function sumIn(row: Buffer): number {
  return row.readUInt32LE(row.length - checksumBytes);
}

/** Where the payload of a row ends, given its flags. */
function payloadEnd(row: Uint8Array, flags: number): number {
  return flags > tombstoneFlag ? row.length - checksumBytes : row.length;
}

/** Bytes of the value in a row of `newest`; 0 for a tombstone. */
export function newestValueBytes(row: Buffer): number {
  return newestValueEnd(row) - newestHeaderBytes;
}

/** The value stands between newestHeaderBytes and here. */
export function newestValueEnd(row: Buffer): number {
  return payloadEnd(row, row[newestHeaderBytes - 1] ?? 0);
}

export function isNewestTombstone(row: Buffer): boolean {
  return ((row[newestHeaderBytes - 1] ?? 0) & tombstoneFlag) !== 0;
}

/** Of the value of a row of `history`. */
export function isHistoryTombstone(value: Buffer): boolean {
  return ((value[historyHeaderBytes - 1] ?? 0) & tombstoneFlag) !== 0;
}

/** Whether the timestamp of a row of `newest` is above the one with these halves. */
export function isRowAbove(row: Buffer, high: number, low: number): boolean {
  const rowHigh = uint32At(row, 0);
  return rowHigh > high || (rowHigh === high && uint32At(row, 4) > low);
}

/** Copies out of the store's buffer. */
export function decodeNewest(row: Buffer): StoredVersion {
  return decodeBody(row, timestampBytes, readTimestamp(row));
}

export function decodeHistory(row: Buffer, timestamp: Timestamp): StoredVersion {
  return decodeBody(row, 0, timestamp);
}

function decodeBody(row: Buffer, offset: number, timestamp: Timestamp): StoredVersion {
  const body = offset + historyHeaderBytes;
  const tag = Buffer.from(row.subarray(offset, offset + transactionTagBytes));
  const flags = row[body - 1] ?? 0;
  if ((flags & tombstoneFlag) !== 0) return { timestamp, tag, value: undefined };
  return { timestamp, tag, value: Buffer.from(row.subarray(body, payloadEnd(row, flags))) };
}

export function groupedLength(keyBytes: number): number {
  return (Math.floor(keyBytes / groupBytes) + 1) * (groupBytes + 1);
}

/** The grouped form of the key, with room for the timestamp left behind it when asked for. */
export function groupKey(key: Uint8Array, bytesAfter = 0): Buffer {
  assert(key.length <= boundBytesMax, "key of % bytes is longer than %", key.length, keyBytesMax);
  const grouped = Buffer.allocUnsafe(groupedLength(key.length) + bytesAfter).fill(0);
  let to = 0;
  for (let from = 0; ; from += groupBytes) {
    const left = key.length - from;
    if (left < groupBytes) {
      for (let i = 0; i < left; i++) grouped[to + i] = key[from + i] ?? 0;
      grouped[to + groupBytes] = left;
      return grouped;
    }
    for (let i = 0; i < groupBytes; i++) grouped[to + i] = key[from + i] ?? 0;
    grouped[to + groupBytes] = 0xff;
    to += groupBytes + 1;
  }
}

/** The key whose grouped form the bytes begin with; a copy. */
export function ungroupKey(grouped: Buffer): Buffer {
  const key = Buffer.allocUnsafe(grouped.length);
  let length = 0;
  for (let at = 0; ; at += groupBytes + 1) {
    const marker = grouped[at + groupBytes];
    assert(marker !== undefined, "a grouped key ends with its last group");
    const count = marker === 0xff ? groupBytes : marker;
    grouped.copy(key, length, at, at + count);
    length += count;
    if (marker !== 0xff) return key.subarray(0, length);
  }
}

/** The key of a version in `history`: newer ones come first. */
export function historyKey(key: Uint8Array, timestamp: Timestamp): Buffer {
  const bytes = groupKey(key, timestampBytes);
  const at = bytes.length - timestampBytes;
  bytes.writeUInt32BE(~timestampHigh(timestamp) >>> 0, at);
  bytes.writeUInt32BE(~timestampLow(timestamp) >>> 0, at + 4);
  return bytes;
}

/** An upper bound for all versions of the key in `history`. */
export function historyEnd(key: Uint8Array): Buffer {
  const bytes = groupKey(key, timestampBytes + 1);
  bytes.fill(0xff, bytes.length - timestampBytes - 1);
  return bytes;
}

export function historyTimestamp(key: Buffer): Timestamp {
  const at = key.length - timestampBytes;
  const high = ~key.readUInt32BE(at) >>> 0;
  const low = ~key.readUInt32BE(at + 4) >>> 0;
  return { wallMs: high * 2 ** 14 + (low >>> 18), logical: low & 0x3ffff };
}
