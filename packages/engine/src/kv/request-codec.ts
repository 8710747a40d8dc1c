import type { ByteReader } from "#base/byte-reader.ts";
import { MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { RangeId, Span } from "#base/ids.ts";
import { copiedBytes, piecesLength, type Pieces } from "#base/pieces.ts";
import type { LeasePosition } from "#range/closed-timestamp-frames.ts";
import {
  commitTagBytes,
  readTransactionMeta,
  writeTransactionMeta,
  type CommitRequest,
  type Decision,
  type Expectation,
  type HeldLock,
  type FillRequest,
  type GetRequest,
  type PrewriteRequest,
  type RangeRequest,
  type SnapshotRead,
  type TransactionId,
} from "#range/range-requests.ts";
import { readSpan, writeSpan } from "#range/range-descriptor.ts";
import { readKeys, readLockRequest, writeKeys, writeLockRequest } from "./lock-codec.ts";
import {
  readId,
  readIds,
  readOutcome,
  readReaderIds,
  writeIds,
  writeReaderIds,
  writeState,
} from "./transaction-codec.ts";

import {
  followerFlag,
  formatVersion,
  openPayload,
  readOptionalTimestamp,
  readPosition,
  readSpans,
  writeOptionalTimestamp,
  writePosition,
  writeSpans,
} from "./codec-parts.ts";
import {
  readCommitWrites,
  readManyWrites,
  writeCommitWrites,
  writeManyWrites,
} from "./writes-codec.ts";

/** A request to a range on another node, with the sender's clock. */
export interface RequestEnvelope {
  readonly clock: Timestamp;
  readonly rangeId: RangeId;
  readonly request: RangeRequest;
  /** How far the sender's replica has applied the log, if it is to answer further reads. */
  readonly follower?: LeasePosition | undefined;
}

/** A kind is encoded as its position in this list, so add new ones at the end. */
const requestKinds = [
  "get",
  "scan",
  "refresh",
  "commit",
  "prewrite",
  "end",
  "resolve",
  "forget",
  "push",
  "promise",
  "lock",
  "unlock",
  "renew",
  "fill",
  "close",
  "changes",
  "withhold",
] as const satisfies readonly RangeRequest["kind"][];

/** Long values go along as they are. What later versions of the cluster add to one kind of request stands at its end, or is absent. */
export function encodeRequest({ clock, rangeId, request, follower }: RequestEnvelope): Pieces {
  const writer = new ByteWriter(requestBytesExpected(request));
  writer.u8(formatVersion).timestamp(clock).varint(rangeId);
  writer.u8(requestKinds.indexOf(request.kind) | (follower === undefined ? 0 : followerFlag));
  if (follower !== undefined) writePosition(writer, follower);
  switch (request.kind) {
    case "get":
      writeOptionalTimestamp(writer, request.timestamp);
      writer.timestamp(request.uncertaintyLimit);
      writeKeys(writer, request.keys);
      writePassedOver(writer, request);
      break;
    case "scan":
      writeOptionalTimestamp(writer, request.timestamp);
      writer.timestamp(request.uncertaintyLimit);
      writeSpan(writer, request.span);
      writer.varint(request.rowsMax).varint(request.bytesMax).boolean(request.reverse);
      writePassedOver(writer, request);
      if (request.task !== undefined) writer.bytes(request.task);
      break;
    case "refresh":
      writer
        .timestamp(request.from)
        .timestamp(request.to)
        .boolean(request.onlyRemovals === true);
      writeIds(writer, request.transactionId === undefined ? [] : [request.transactionId]);
      writer.string(request.label);
      writeSpans(writer, request.spans);
      writeIds(writer, request.later ?? []);
      break;
    case "commit":
      writer.raw(request.tag).timestamp(request.startTimestamp);
      writeOptionalTimestamp(writer, request.readTimestamp);
      writeAttempt(writer.timestamp(request.deadline), request);
      writer.string(request.label);
      writeOptionalTimestamp(writer, request.notAfter);
      writeSpans(writer, request.readSpans);
      writeExpected(writer, request.expected ?? []);
      writeCommitWrites(writer, request);
      if (request.decides !== undefined) writeDecision(writer, request.decides);
      break;
    case "prewrite":
      writeTransactionMeta(writer, request.transaction);
      writeOptionalTimestamp(writer, request.readTimestamp);
      writer.timestamp(request.deadline).boolean(request.isRepeated);
      writeManyWrites(writer, request.writes);
      break;
    case "fill":
      writer.raw(request.tag).timestamp(request.since).timestamp(request.notAfter);
      writer.string(request.label);
      writeManyWrites(writer, request.writes);
      break;
    case "close":
      writeSpan(writer, request.span);
      writer.timestamp(request.timestamp);
      break;
    case "changes":
      writeSpan(writer, request.span);
      writer.timestamp(request.from).timestamp(request.to);
      writeIds(writer, request.later);
      break;
    case "end":
      writeTransactionMeta(writer, request.transaction);
      writer.timestamp(request.commitTimestamp).timestamp(request.deadline);
      writeSpans(writer, request.writtenSpans);
      break;
    case "resolve":
      writer.raw(request.transactionId);
      writeState(writer, request.outcome);
      writeSpans(writer, request.spans);
      if (request.isAwaited === true) writer.boolean(true);
      break;
    case "forget":
      writer.raw(request.transactionId).bytes(request.anchorKey);
      break;
    case "push":
      writeTransactionMeta(writer, request.transaction);
      writer.varint(request.waitMs);
      writeOptionalTimestamp(writer, request.above);
      break;
    case "renew":
      writeTransactionMeta(writer, request.transaction);
      break;
    case "promise":
      writeSpan(writer, request.span);
      writer.timestamp(request.until);
      break;
    case "withhold":
      writeSpan(writer, request.span);
      break;
    case "lock":
      writeLockRequest(writer, request);
      break;
    case "unlock":
      writer.raw(request.transactionId).varint(request.savepoints);
      writeSpans(writer, request.spans);
      break;
  }
  return writer.pieces();
}

/** Keys and values are views into the payload. Throws MalformedBytes. */
export function decodeRequest(payload: Uint8Array): RequestEnvelope {
  const reader = openPayload(payload);
  const clock = reader.timestamp();
  const rangeId = reader.varint();
  const kind = reader.u8();
  const follower = kind & followerFlag ? readPosition(reader) : undefined;
  const request = readRequest(reader, requestKinds[kind & ~followerFlag]);
  reader.expectEnd();
  return { clock, rangeId, request, follower };
}

function readRequest(reader: ByteReader, kind: RangeRequest["kind"] | undefined): RangeRequest {
  if (kind === undefined) throw new MalformedBytes("kind of request");
  switch (kind) {
    case "get": {
      const timestamp = readOptionalTimestamp(reader);
      const uncertaintyLimit = reader.timestamp();
      const keys = readKeys(reader);
      return { kind, timestamp, uncertaintyLimit, keys, ...readPassedOver(reader) };
    }
    case "scan":
      return {
        kind,
        timestamp: readOptionalTimestamp(reader),
        uncertaintyLimit: reader.timestamp(),
        span: readSpan(reader),
        rowsMax: reader.varint(),
        bytesMax: reader.varint(),
        reverse: reader.boolean(),
        ...readPassedOver(reader),
        ...(reader.remaining > 0 && { task: reader.bytes() }),
      };
    case "refresh":
      return {
        kind,
        from: reader.timestamp(),
        to: reader.timestamp(),
        onlyRemovals: reader.boolean(),
        transactionId: readIds(reader)[0],
        label: reader.string(),
        spans: readSpans(reader),
        ...later(readIds(reader)),
      };
    case "commit":
      return {
        kind,
        tag: reader.raw(commitTagBytes),
        startTimestamp: reader.timestamp(),
        readTimestamp: readOptionalTimestamp(reader),
        deadline: reader.timestamp(),
        ...readAttempt(reader),
        label: reader.string(),
        notAfter: readOptionalTimestamp(reader),
        readSpans: readSpans(reader),
        expected: readExpected(reader),
        ...readCommitWrites(reader),
        ...(reader.remaining > 0 && { decides: readDecision(reader) }),
      };
    case "prewrite":
      return {
        kind,
        transaction: readTransactionMeta(reader),
        readTimestamp: readOptionalTimestamp(reader),
        deadline: reader.timestamp(),
        isRepeated: reader.boolean(),
        writes: readManyWrites(reader),
      };
    case "fill":
      return {
        kind,
        tag: reader.raw(commitTagBytes),
        since: reader.timestamp(),
        notAfter: reader.timestamp(),
        label: reader.string(),
        writes: readManyWrites(reader),
      };
    case "close":
      return { kind, span: readSpan(reader), timestamp: reader.timestamp() };
    case "changes": {
      const span = readSpan(reader);
      const [from, to] = [reader.timestamp(), reader.timestamp()];
      return { kind, span, from, to, later: readIds(reader) };
    }
    case "end":
      return {
        kind,
        transaction: readTransactionMeta(reader),
        commitTimestamp: reader.timestamp(),
        deadline: reader.timestamp(),
        writtenSpans: readSpans(reader),
      };
    case "resolve":
      return {
        kind,
        transactionId: readId(reader),
        outcome: readOutcome(reader),
        spans: readSpans(reader),
        ...(reader.remaining > 0 && { isAwaited: reader.boolean() }),
      };
    case "forget":
      return { kind, transactionId: readId(reader), anchorKey: reader.bytes() };
    case "push":
      return {
        kind,
        transaction: readTransactionMeta(reader),
        waitMs: reader.varint(),
        above: readOptionalTimestamp(reader),
      };
    case "renew":
      return { kind, transaction: readTransactionMeta(reader) };
    case "promise":
      return { kind, span: readSpan(reader), until: reader.timestamp() };
    case "withhold":
      return { kind, span: readSpan(reader) };
    case "lock":
      return readLockRequest(reader);
    case "unlock":
      return {
        kind,
        transactionId: readId(reader),
        savepoints: reader.varint(),
        spans: readSpans(reader),
      };
  }
}

function writeDecision(writer: ByteWriter, decision: Decision): void {
  writer.raw(decision.transactionId).timestamp(decision.expiration);
  writeSpans(writer, decision.writtenSpans);
}

function readDecision(reader: ByteReader): Decision {
  const transactionId = readId(reader);
  return { transactionId, expiration: reader.timestamp(), writtenSpans: readSpans(reader) };
}

type PassedOver = Pick<SnapshotRead, "ignoring" | "later"> & Pick<GetRequest, "mayShorten">;

function writePassedOver(
  writer: ByteWriter,
  { ignoring = [], later = [], mayShorten }: PassedOver,
): void {
  writeIds(writer, ignoring);
  writeReaderIds(writer, later, mayShorten);
}

/** Returns undefined instead of empty lists, because almost no read meets an intent. */
function readPassedOver(reader: ByteReader): PassedOver {
  const ignoring = readIds(reader);
  const { ids, shortening } = readReaderIds(reader);
  return { ...(ignoring.length === 0 ? {} : { ignoring }), ...later(ids), ...shortening };
}

function later(ids: readonly TransactionId[]): Pick<PassedOver, "later"> {
  return ids.length === 0 ? {} : { later: ids };
}

function requestBytesExpected(request: RangeRequest): number {
  switch (request.kind) {
    case "commit":
      return 128 + writesBytes(request, copiedBytes) + spansBytes(request.readSpans);
    case "fill":
    case "prewrite":
      return 512 + writesBytes(request, copiedBytes);
    case "refresh":
    case "resolve":
      return 128 + spansBytes(request.spans);
    case "end":
      return 512 + spansBytes(request.writtenSpans);
    default:
      return 128;
  }
}

/** Approximate size of a request's writes when encoded. */
export function writesBytes(
  request: CommitRequest | FillRequest | PrewriteRequest,
  bytesOf: (value: Uint8Array) => number = piecesLength,
): number {
  const { writes } = request;
  const paged = request.kind === "commit" ? request.paged : undefined;
  if (paged !== undefined) return paged.bytes + 8 * paged.length;
  if ("run" in writes) return writes.run.encodedBytes + 8 * writes.length;
  let bytes = 0;
  for (const { key, value } of writes) {
    bytes += key.length + (value === undefined ? 0 : bytesOf(value)) + 10;
  }
  return bytes;
}

function spansBytes(spans: readonly Span[]): number {
  let bytes = 0;
  for (const { start, end } of spans) bytes += start.length + (end?.length ?? 0) + 6;
  return bytes;
}

/** Before cluster version 20, the flags were `isRepeated` alone. */
const attemptFlags = { isRepeated: 1, hasHeld: 2, restsOnGuess: 4 } as const;

function writeAttempt(writer: ByteWriter, { isRepeated, held, restsOnGuess }: CommitRequest): void {
  writer.u8(
    (isRepeated ? attemptFlags.isRepeated : 0) |
      (held ? attemptFlags.hasHeld : 0) |
      (restsOnGuess ? attemptFlags.restsOnGuess : 0),
  );
  if (held === undefined) return;
  writer.varint(held.length);
  for (const { key, sinceMs } of held) writer.bytes(key).varint(sinceMs);
}

function readAttempt(
  reader: ByteReader,
): Pick<CommitRequest, "isRepeated" | "held" | "restsOnGuess"> {
  const flags = reader.u8();
  if (flags > (attemptFlags.isRepeated | attemptFlags.hasHeld | attemptFlags.restsOnGuess))
    throw new MalformedBytes("flags of a commit");
  const isRepeated = (flags & attemptFlags.isRepeated) !== 0;
  const restsOnGuess = (flags & attemptFlags.restsOnGuess) === 0 ? undefined : true;
  if ((flags & attemptFlags.hasHeld) === 0) return { isRepeated, restsOnGuess };
  const held: HeldLock[] = [];
  for (let count = reader.varint(); count > 0; count--)
    held.push({ key: reader.bytes(), sinceMs: reader.varint() });
  return { isRepeated, held, restsOnGuess };
}

function writeExpected(writer: ByteWriter, expected: readonly Expectation[]): void {
  writer.varint(expected.length);
  for (const { since, spans, onlyRemovals } of expected) {
    writer.timestamp(since).boolean(onlyRemovals);
    writeSpans(writer, spans);
  }
}

function readExpected(reader: ByteReader): readonly Expectation[] {
  const expected: Expectation[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const since = reader.timestamp();
    const onlyRemovals = reader.boolean();
    // Whether other spans are apart is not sent.
    expected.push({ since, spans: readSpans(reader), onlyRemovals, areApart: onlyRemovals });
  }
  return expected;
}
