import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { compareBytes } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import { WriteRun } from "./write-run.ts";

/** Names the transaction that wrote a version: 8 bytes, so that a commit that is tried again finds itself. */
export type TransactionTag = Uint8Array;

export const transactionTagBytes = 8;

export interface KeyWrite {
  readonly key: Uint8Array;
  /** Undefined writes a tombstone. */
  readonly value: Uint8Array | undefined;
}

/**
 * The changes of one command to the keyspace: new versions, all at one timestamp and by one transaction. Each
 * key occurs once.
 */
export interface WriteBatch {
  readonly timestamp: Timestamp;
  readonly tag: TransactionTag;
  readonly writes: readonly KeyWrite[];
}

/** A batch whose writes are still in the bytes of their log entry. */
export interface RunBatch extends Omit<WriteBatch, "writes"> {
  readonly writes: WriteRun;
}

/** Writes in key order. An array of them is one. */
export interface OrderedWrites<Write extends KeyWrite = KeyWrite> {
  readonly length: number;
  at(index: number): Write | undefined;
}

export function findWrite<Write extends KeyWrite>(
  writes: OrderedWrites<Write>,
  key: Uint8Array,
): Write | undefined {
  let low = 0;
  let high = writes.length - 1;
  while (low <= high) {
    const middle = (low + high) >>> 1;
    const write = writes.at(middle);
    if (write === undefined) return undefined;
    const order = compareBytes(write.key, key);
    if (order === 0) return write;
    if (order < 0) low = middle + 1;
    else high = middle - 1;
  }
  return undefined;
}

const formatVersion = 1;
const headBytesMax = 32;

/**
 * Format 1: version (u8), timestamp (8), tag (8), count (varint), then per write the key (length
 * varint + bytes) and the value (length + 1 as varint, 0 for a tombstone, + bytes).
 */
export function encodeWriteBatch(batch: WriteBatch): Uint8Array {
  return writeWriteBatch(new ByteWriter(batchBytesMax(batch)), batch).view();
}

export function writeWriteBatch(writer: ByteWriter, batch: WriteBatch): ByteWriter {
  appendWrites(writeHead(writer, batch, batch.writes.length), batch.writes);
  return writer;
}

export function batchBytesMax({ writes }: Pick<WriteBatch, "writes">): number {
  let bytes = headBytesMax;
  for (const { key, value } of writes) bytes += key.length + (value?.length ?? 0) + 10;
  return bytes;
}

/** The same for writes that are encoded already. The runs follow each other in key order. */
export function encodeRunsAsBatch(
  stamp: Omit<WriteBatch, "writes">,
  runs: readonly WriteRun[],
): Uint8Array {
  const writer = beginRunsAsBatch(stamp, runs);
  for (const run of runs) writer.raw(run.encoded);
  return writer.view();
}

/** What comes before the runs' own bytes. `roomBefore`: as for `beginWriteBatch`. */
export function beginRunsAsBatch(
  stamp: Omit<WriteBatch, "writes">,
  runs: readonly WriteRun[],
  roomBefore = 0,
): ByteWriter {
  const count = runs.reduce((sum, run) => sum + run.count, 0);
  const bytes = runs.reduce((sum, run) => sum + run.encodedBytes, 0);
  return writeHead(writerWithRoom(roomBefore, headBytesMax + bytes), stamp, count);
}

/**
 * For a batch that is too large to encode in one go: `appendInSlices` encodes its writes. `roomBefore` is the number
 * of bytes to leave free in front.
 */
export function beginWriteBatch(batch: WriteBatch, roomBefore = 0): ByteWriter {
  return writeHead(writerWithRoom(roomBefore, batchBytesMax(batch)), batch, batch.writes.length);
}

function writerWithRoom(roomBefore: number, bytes: number): ByteWriter {
  return new ByteWriter(roomBefore + bytes).raw(new Uint8Array(roomBefore));
}

function writeHead(
  writer: ByteWriter,
  { timestamp, tag }: Omit<WriteBatch, "writes">,
  count: number,
): ByteWriter {
  return writer.u8(formatVersion).timestamp(timestamp).raw(tag).varint(count);
}

export function appendWrites(writer: ByteWriter, writes: readonly KeyWrite[]): void {
  for (const { key, value } of writes) {
    writer.bytes(key);
    if (value === undefined) writer.varint(0);
    else writer.varint(value.length + 1).raw(value);
  }
}

/** Undefined if these are not the writes for a run. */
export function copyAsRun(writes: readonly KeyWrite[]): WriteRun | undefined {
  const writer = new ByteWriter(batchBytesMax({ writes }));
  appendWrites(writer, writes);
  return WriteRun.read(writer.view(), writes.length);
}

const sliceWrites = 2_000;
const sliceBytes = 1024 * 1024;

/** The writes in slices, of which none copies more than a megabyte: a long value is divided. */
export function* appendInSlices(
  writer: ByteWriter,
  writes: readonly KeyWrite[],
): Generator<undefined, void> {
  let count = 0;
  let sliceEnd = writer.length + sliceBytes;
  for (const { key, value } of writes) {
    writer.bytes(key).varint(value === undefined ? 0 : value.length + 1);
    for (let from = 0; value !== undefined && from < value.length;) {
      const to = Math.min(value.length, from + Math.max(1, sliceEnd - writer.length));
      writer.raw(value.subarray(from, to));
      from = to;
      if (writer.length < sliceEnd) continue;
      yield;
      sliceEnd = writer.length + sliceBytes;
    }
    if (++count % sliceWrites === 0) yield;
  }
}

/** Undefined if the batch has fewer writes, or they make no run. Throws MalformedBytes. */
export function decodeRunBatch(bytes: Uint8Array, writesMin: number): RunBatch | undefined {
  const { count, encoded } = writesOf(bytes);
  return runBatchOf(bytes, count < writesMin ? undefined : WriteRun.read(encoded, count));
}

/** As `decodeRunBatch`, for a batch of any number of writes. */
export function* decodeRunBatchInSteps(
  bytes: Uint8Array,
  stepWrites: number,
): Generator<undefined, RunBatch | undefined> {
  const { count, encoded } = writesOf(bytes);
  return runBatchOf(bytes, yield* WriteRun.readInSteps(encoded, count, stepWrites));
}

/** The writes of an encoded batch. Throws MalformedBytes. */
export function writesOf(bytes: Uint8Array): {
  readonly count: number;
  readonly encoded: Uint8Array;
} {
  const reader = new ByteReader(bytes, 1 + 8 + transactionTagBytes);
  return { count: reader.varint(), encoded: reader.raw(reader.remaining) };
}

function runBatchOf(bytes: Uint8Array, writes: WriteRun | undefined): RunBatch | undefined {
  if (writes === undefined) return undefined;
  const head = new ByteReader(bytes, 1);
  return { timestamp: head.timestamp(), tag: head.raw(transactionTagBytes), writes };
}

/** Keys and values are views into the input. Throws MalformedBytes. */
export function decodeWriteBatch(bytes: Uint8Array): WriteBatch {
  const reader = new ByteReader(bytes);
  reader.u8();
  const timestamp = reader.timestamp();
  const tag = reader.raw(transactionTagBytes);
  const count = reader.varint();
  const writes: KeyWrite[] = [];
  for (let i = 0; i < count; i++) {
    const key = reader.bytes();
    const length = reader.varint();
    writes.push({ key, value: length === 0 ? undefined : reader.raw(length - 1) });
  }
  reader.expectEnd();
  return { timestamp, tag, writes };
}
