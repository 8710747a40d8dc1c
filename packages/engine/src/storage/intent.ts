import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import { equalBytes } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import { viewOf } from "#base/xxh32.ts";
import { roomFor } from "./row-blocks.ts";

/** Random, 16 bytes; the first 8 are the tag of the versions that the transaction writes. */
export type TransactionId = Uint8Array;

export const transactionIdBytes = 16;

export function isAmong(ids: readonly TransactionId[], id: TransactionId): boolean {
  return ids.some((each) => equalBytes(each, id));
}

/**
 * What every intent says about its transaction. It is enough to find out, without the coordinator, what
 * became of the transaction and when it can no longer commit.
 */
export interface TransactionMeta {
  readonly id: TransactionId;
  /** The transaction's record is kept in the range of this key, the first that it writes. */
  readonly anchorKey: Uint8Array;
  /** When it began; of two writers that meet, the one that began earlier waits, the other gives up. */
  readonly startTimestamp: Timestamp;
  /** After this time it cannot commit any more. */
  readonly expiration: Timestamp;
  /** Describes the transaction for people: application and statement, at most 200 characters. */
  readonly label: string;
}

/**
 * A value that becomes a version of its key if its transaction commits.
 *
 * - A key has at most one intent. Until that is resolved, no other transaction writes the key.
 * - The transaction commits at or above `timestamp`, which is above every version of the key.
 */
export interface Intent {
  readonly key: Uint8Array;
  /** Undefined when the transaction removes the key. */
  readonly value: Uint8Array | undefined;
  readonly timestamp: Timestamp;
  readonly transaction: TransactionMeta;
}

export function writeTransactionMeta(writer: ByteWriter, transaction: TransactionMeta): void {
  writer.raw(transaction.id).bytes(transaction.anchorKey);
  writer.timestamp(transaction.startTimestamp).timestamp(transaction.expiration);
  writer.string(transaction.label);
}

/** Byte strings are views into the input. */
export function readTransactionMeta(reader: ByteReader): TransactionMeta {
  return {
    id: reader.raw(transactionIdBytes),
    anchorKey: reader.bytes(),
    startTimestamp: reader.timestamp(),
    expiration: reader.timestamp(),
    label: reader.string(),
  };
}

const formatVersion = 1;

/**
 * Encodes intents as they lie in the `lock` table under their keys. What those of one log entry share is encoded only
 * once: a large load writes thousands of them.
 *
 * Format 1: version (u8), timestamp (8), transaction, value (length + 1 as varint, 0 for a removal, + bytes).
 */
export class IntentEncoder {
  #last: Pick<Intent, "timestamp" | "transaction"> | undefined;
  #head: Uint8Array = new Uint8Array(0);

  encode(intent: Intent): Uint8Array {
    const { timestamp, transaction, value } = intent;
    if (this.#last?.timestamp !== timestamp || this.#last.transaction !== transaction) {
      this.#last = intent;
      this.#head = encodeIntentHead(intent);
    }
    const valueLength = value?.length ?? 0;
    const writer = new ByteWriter(this.#head.length + varintBytesMax + valueLength).raw(this.#head);
    if (value === undefined) writer.varint(0);
    else writer.varint(valueLength + 1).raw(value);
    return writer.view();
  }
}

/** The part of a row before the value. */
export function encodeIntentHead({
  timestamp,
  transaction,
}: Pick<Intent, "timestamp" | "transaction">): Uint8Array {
  const writer = new ByteWriter(256).u8(formatVersion).timestamp(timestamp);
  writeTransactionMeta(writer, transaction);
  return writer.finish();
}

/** ByteWriter wants so much room for one. */
const varintBytesMax = 8;

/** The transaction of an intent, as a view into its row. */
export function transactionOfRow(row: Uint8Array): TransactionId {
  return row.subarray(idAt, idAt + transactionIdBytes);
}

/** Behind the format and the timestamp. */
const idAt = 1 + 8;

/** The part of a row before the value. */
interface IntentHead extends Pick<Intent, "timestamp" | "transaction"> {
  readonly bytes: Buffer;
  /** The same bytes by fours, without those that are left at the end. */
  readonly words: Int32Array;
}

/**
 * Decodes rows of the `lock` table. The part that neighbouring rows share is decoded only once, and they
 * share one object: a large load writes thousands at a time.
 */
export class IntentDecoder {
  #last: IntentHead | undefined;

  /** Copies what it keeps of both. Throws MalformedBytes. */
  decode(key: Uint8Array, row: Buffer): Intent {
    const head = this.#headOf(row);
    const { timestamp, transaction } = head;
    const valueStart = valueStartIn(row, head.bytes.length);
    const valueLength = row.length - (valueStart ?? row.length);
    const { bytes, start } = roomFor(key.length + valueLength);
    const keyEnd = start + key.length;
    copyBytes(key, 0, bytes, start, key.length);
    const kept = bytes.subarray(start, keyEnd);
    if (valueStart === undefined) return { key: kept, value: undefined, timestamp, transaction };
    copyBytes(row, valueStart, bytes, keyEnd, valueLength);
    return {
      key: kept,
      value: bytes.subarray(keyEnd, keyEnd + valueLength),
      timestamp,
      transaction,
    };
  }

  #headOf(row: Buffer): IntentHead {
    const last = this.#last;
    if (last !== undefined && beginsWith(row, last)) return last;
    // Only keep the head, because a value may be long.
    const bytes = Buffer.from(row.subarray(0, readHead(row).headBytes));
    const words = new Int32Array(Math.floor(bytes.length / 4));
    for (let at = 0; at < words.length; at++) words[at] = bytes.readInt32LE(at * 4);
    this.#last = { ...readHead(bytes), bytes, words };
    return this.#last;
  }
}

/** Where the value begins behind the head; undefined when the intent is a removal. Throws MalformedBytes. */
function valueStartIn(row: Buffer, headBytes: number): number | undefined {
  const first = row[headBytes] ?? 0x80;
  // Nearly all lengths take one byte.
  if (first > 0 && first < 0x80 && row.length === headBytes + first) return headBytes + 1;
  const reader = new ByteReader(row, headBytes);
  const length = reader.varint();
  const { offset } = reader;
  if (length > 0) reader.skip(length - 1);
  reader.expectEnd();
  return length === 0 ? undefined : offset;
}

/** Word by word: a call out of JavaScript for each row takes three times as long. */
function beginsWith(row: Buffer, { bytes, words }: IntentHead): boolean {
  if (row.length < bytes.length) return false;
  const view = viewOf(row.buffer);
  const { byteOffset } = row;
  for (let at = 0; at < words.length; at++) {
    if (view.getInt32(byteOffset + at * 4, true) !== words[at]) return false;
  }
  for (let left = words.length * 4; left < bytes.length; left++) {
    if (row[left] !== bytes[left]) return false;
  }
  return true;
}

/** Up to this many bytes a loop beats the call out of JavaScript. */
const shortBytes = 64;

function copyBytes(
  source: Uint8Array,
  from: number,
  target: Buffer,
  to: number,
  length: number,
): void {
  if (length > shortBytes) target.set(source.subarray(from, from + length), to);
  else for (let at = 0; at < length; at++) target[to + at] = source[from + at] ?? 0;
}

/** The transaction is a view into the row. */
function readHead(
  row: Uint8Array,
): Pick<IntentHead, "timestamp" | "transaction"> & { readonly headBytes: number } {
  const reader = new ByteReader(row);
  return { ...readIntentHead(reader), headBytes: reader.offset };
}

/** Reads what encodeIntentHead makes. The transaction is a view into the input. */
export function readIntentHead(reader: ByteReader): Pick<Intent, "timestamp" | "transaction"> {
  const format = reader.u8();
  if (format !== formatVersion) throw new MalformedBytes(`intent of format ${format}`);
  return { timestamp: reader.timestamp(), transaction: readTransactionMeta(reader) };
}

/** A key's intent from now on; undefined removes it. */
export interface IntentWrite {
  readonly key: Uint8Array;
  readonly intent: Intent | undefined;
  /** The key's present intent, if the caller has just looked it up. */
  readonly before?: Intent;
}
