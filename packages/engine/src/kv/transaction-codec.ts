import { MalformedBytes, type ByteReader } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import { equalBytes } from "#base/bytes.ts";
import {
  readTransactionMeta,
  transactionIdBytes,
  writeTransactionMeta,
  type TransactionId,
  type TransactionOutcome,
  type TransactionState,
} from "#range/range-requests.ts";
import type { FoundIntent } from "#range/range-responses.ts";

/** Encodes the parts of requests and responses that concern transactions across ranges. */

const states = ["pending", "committed", "aborted", "later"] as const;

export function readId(reader: ByteReader): TransactionId {
  return reader.raw(transactionIdBytes);
}

export function writeIds(writer: ByteWriter, ids: readonly TransactionId[]): void {
  writer.varint(ids.length);
  for (const id of ids) writer.raw(id);
}

export function readIds(reader: ByteReader): readonly TransactionId[] {
  const ids: TransactionId[] = [];
  for (let count = reader.varint(); count > 0; count--) ids.push(readId(reader));
  return ids;
}

/**
 * Marks a read whose answer may be shortened: it is the last transaction that the reader lists. No
 * transaction has this id. So a node of an older version takes it for one that it never meets, and answers in
 * full.
 */
const mayShortenId: TransactionId = Buffer.from("mayShortenAnswer", "latin1");

export function writeReaderIds(
  writer: ByteWriter,
  ids: readonly TransactionId[],
  mayShorten: boolean | undefined,
): void {
  writeIds(writer, mayShorten === true ? [...ids, mayShortenId] : ids);
}

export function readReaderIds(reader: ByteReader): {
  readonly ids: readonly TransactionId[];
  /** Absent rather than false. */
  readonly shortening: { readonly mayShorten?: true };
} {
  const ids = readIds(reader);
  const last = ids.at(-1);
  return last !== undefined && equalBytes(last, mayShortenId)
    ? { ids: ids.slice(0, -1), shortening: { mayShorten: true } }
    : { ids, shortening: {} };
}

export function writeIntents(writer: ByteWriter, intents: readonly FoundIntent[]): void {
  writer.varint(intents.length);
  for (const { key, transaction, timestamp } of intents) {
    writer.bytes(key).timestamp(timestamp);
    writeTransactionMeta(writer, transaction);
  }
}

export function readIntents(reader: ByteReader): readonly FoundIntent[] {
  const intents: FoundIntent[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const key = reader.bytes();
    const timestamp = reader.timestamp();
    intents.push({ key, timestamp, transaction: readTransactionMeta(reader) });
  }
  return intents;
}

export function writeState(writer: ByteWriter, state: TransactionState): void {
  writer.u8(states.indexOf(state.kind));
  if (state.kind === "committed") writer.timestamp(state.timestamp);
}

export function readState(reader: ByteReader): TransactionState {
  const kind = states[reader.u8()];
  if (kind === undefined) throw new MalformedBytes("state of a transaction");
  return kind === "committed" ? { kind, timestamp: reader.timestamp() } : { kind };
}

export function readOutcome(reader: ByteReader): TransactionOutcome {
  const state = readState(reader);
  if (state.kind === "pending" || state.kind === "later") {
    throw new MalformedBytes("an undecided transaction has no outcome");
  }
  return state;
}
