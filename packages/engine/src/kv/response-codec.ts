import type { ByteReader } from "#base/byte-reader.ts";
import { MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { NodeId } from "#base/ids.ts";
import { copiedBytes, type Pieces } from "#base/pieces.ts";
import type { ClosedPlace } from "#range/closed-place.ts";
import type { FinishedTransaction, FoundRow, RangeResponse } from "#range/range-responses.ts";
import { readOwners, writeOwners } from "#range/lock-owner.ts";
import {
  readRangeDescriptor,
  readSpan,
  writeRangeDescriptor,
  writeSpan,
  type RangeDescriptor,
} from "#range/range-descriptor.ts";
import { readKeys, readLocked, writeKeys, writeLocked } from "./lock-codec.ts";
import {
  readId,
  readIntents,
  readOutcome,
  readState,
  writeIntents,
  writeState,
} from "./transaction-codec.ts";

import {
  followerFlag,
  formatVersion,
  openPayload,
  readOptionalBytes,
  readPosition,
  readSpans,
  writeOptionalBytes,
  writePosition,
  writeSpans,
} from "./codec-parts.ts";

export interface ResponseEnvelope {
  readonly clock: Timestamp;
  readonly response: RangeResponse;
  /** For the request's `follower`. */
  readonly closed?: ClosedPlace | undefined;
}

const busyReasons = ["proposals", "deadline", "closing", "clock"] as const;

const responseKinds = [
  "values",
  "rows",
  "refreshed",
  "committed",
  "keyExists",
  "conflict",
  "uncertain",
  "notLeaseholder",
  "rangeMismatch",
  "noReplica",
  "busy",
  "unknown",
  "intents",
  "prewritten",
  "finished",
  "ended",
  "expired",
  "resolved",
  "forgotten",
  "pushed",
  "tooLate",
  "promised",
  "tooOld",
  "unavailable",
  "locked",
  "blocked",
  "unlocked",
  "closed",
  "changes",
  "withheld",
] as const satisfies readonly RangeResponse["kind"][];

/** Long values go along as they are: what reads give owns its memory. */
export function encodeResponse({ clock, response, closed }: ResponseEnvelope): Pieces {
  const writer = new ByteWriter(responseBytesExpected(response));
  writer.u8(formatVersion).timestamp(clock);
  writer.u8(responseKinds.indexOf(response.kind) | (closed === undefined ? 0 : followerFlag));
  if (closed !== undefined) writePlace(writer, closed);
  switch (response.kind) {
    case "values":
      writer.timestamp(response.timestamp).boolean(response.isCertain);
      writeValues(writer, response.values);
      break;
    case "locked":
      writeLocked(writer, response);
      writeValues(writer, response.values);
      break;
    case "blocked":
      writeKeys(writer, response.keys);
      writeOwners(writer, response.blockers);
      break;
    case "changes":
      writeKeys(writer, response.keys);
      writeSpans(writer, response.rest === undefined ? [] : [response.rest]);
      break;
    case "rows":
      writer.timestamp(response.timestamp).boolean(response.isCertain);
      writer.varint(response.rows.length);
      for (const { key, value } of response.rows) writer.bytes(key).keepBytes(value);
      writer.boolean(response.rest !== undefined);
      if (response.rest !== undefined) writeSpan(writer, response.rest);
      if (response.outcome === undefined) break;
      writer.varint(response.outcome.rowCount).keepBytes(response.outcome.bytes);
      break;
    case "committed":
    case "uncertain":
    case "prewritten":
    case "tooLate":
      writer.timestamp(response.timestamp);
      break;
    case "keyExists":
      writer.bytes(response.key);
      break;
    case "tooOld":
      writer.timestamp(response.threshold);
      break;
    case "conflict":
      writer.bytes(response.key).timestamp(response.timestamp).string(response.other);
      break;
    case "notLeaseholder":
      writer.varint(response.leaseholder);
      writeDescriptors(writer, response.descriptor === undefined ? [] : [response.descriptor]);
      break;
    case "rangeMismatch":
      writeDescriptors(writer, response.descriptors);
      break;
    case "unavailable":
      writer.varint(response.sinceMs).varint(response.silentNodes.length);
      for (const node of response.silentNodes) writer.varint(node);
      break;
    case "busy":
      writer.u8(busyReasons.indexOf(response.reason));
      break;
    case "intents":
      writeIntents(writer, response.intents);
      break;
    case "pushed":
      writeState(writer, response.state);
      break;
    case "promised":
      writer.timestamp(response.changedAt).timestamp(response.until);
      break;
    case "resolved":
      writeSpans(writer, response.rest);
      break;
    case "closed": {
      const { position, finished } = response;
      writer.varint(finished.length);
      for (const { id, outcome } of finished) {
        writer.raw(id);
        writeState(writer, outcome);
      }
      writer.boolean(position !== undefined);
      if (position !== undefined) writePosition(writer, position);
      break;
    }
    case "refreshed":
    case "finished":
    case "ended":
    case "expired":
    case "forgotten":
    case "withheld":
    case "unlocked":
    case "noReplica":
    case "unknown":
      break;
  }
  return writer.pieces();
}

/** Keys and values are views into the payload. Throws MalformedBytes. */
export function decodeResponse(payload: Uint8Array): ResponseEnvelope {
  const reader = openPayload(payload);
  const clock = reader.timestamp();
  const kind = reader.u8();
  const closed = kind & followerFlag ? readPlace(reader) : undefined;
  const response = readResponse(reader, responseKinds[kind & ~followerFlag]);
  reader.expectEnd();
  return { clock, response, closed };
}

function readResponse(reader: ByteReader, kind: RangeResponse["kind"] | undefined): RangeResponse {
  if (kind === undefined) throw new MalformedBytes("kind of response");
  switch (kind) {
    case "values": {
      const timestamp = reader.timestamp();
      const isCertain = reader.boolean();
      return { kind, values: readValues(reader), timestamp, isCertain };
    }
    case "locked": {
      const locked = readLocked(reader);
      return { kind, ...locked, values: readValues(reader) };
    }
    case "blocked":
      return { kind, keys: readKeys(reader), blockers: readOwners(reader) };
    case "changes":
      return { kind, keys: readKeys(reader), rest: readSpans(reader)[0] };
    case "rows": {
      const timestamp = reader.timestamp();
      const isCertain = reader.boolean();
      const rows: FoundRow[] = [];
      for (let count = reader.varint(); count > 0; count--) {
        const key = reader.bytes();
        rows.push({ key, value: reader.bytes() });
      }
      const rest = reader.boolean() ? readSpan(reader) : undefined;
      if (reader.remaining === 0) return { kind, timestamp, isCertain, rows, rest };
      const outcome = { rowCount: reader.varint(), bytes: reader.bytes() };
      return { kind, timestamp, isCertain, rows, rest, outcome };
    }
    case "committed":
    case "uncertain":
    case "prewritten":
    case "tooLate":
      return { kind, timestamp: reader.timestamp() };
    case "keyExists":
      return { kind, key: reader.bytes() };
    case "tooOld":
      return { kind, threshold: reader.timestamp() };
    case "conflict":
      return {
        kind,
        key: reader.bytes(),
        timestamp: reader.timestamp(),
        other: reader.string(),
      };
    case "notLeaseholder":
      return { kind, leaseholder: reader.varint(), descriptor: readDescriptors(reader)[0] };
    case "rangeMismatch":
      return { kind, descriptors: readDescriptors(reader) };
    case "busy": {
      const reason = busyReasons[reader.u8()];
      if (reason === undefined) throw new MalformedBytes("reason of a refusal");
      return { kind, reason };
    }
    case "unavailable": {
      const sinceMs = reader.varint();
      const silentNodes: NodeId[] = [];
      for (let count = reader.varint(); count > 0; count--) silentNodes.push(reader.varint());
      return { kind, sinceMs, silentNodes };
    }
    case "intents":
      return { kind, intents: readIntents(reader) };
    case "pushed":
      return { kind, state: readState(reader) };
    case "promised":
      return { kind, changedAt: reader.timestamp(), until: reader.timestamp() };
    case "resolved":
      return { kind, rest: readSpans(reader) };
    case "closed": {
      const finished: FinishedTransaction[] = [];
      for (let count = reader.varint(); count > 0; count--) {
        const id = readId(reader);
        finished.push({ id, outcome: readOutcome(reader) });
      }
      return { kind, position: reader.boolean() ? readPosition(reader) : undefined, finished };
    }
    case "refreshed":
    case "finished":
    case "ended":
    case "expired":
    case "forgotten":
    case "withheld":
    case "unlocked":
    case "noReplica":
    case "unknown":
      return { kind };
  }
}

function writePlace(writer: ByteWriter, { timestamp, position, openKeys = [] }: ClosedPlace): void {
  writePosition(writer.timestamp(timestamp), position);
  writeKeys(writer, openKeys);
}

function readPlace(reader: ByteReader): ClosedPlace {
  return {
    timestamp: reader.timestamp(),
    position: readPosition(reader),
    openKeys: readKeys(reader),
  };
}

function responseBytesExpected(response: RangeResponse): number {
  if (response.kind !== "rows") return 128;
  let bytes = 64;
  for (const { key, value } of response.rows) bytes += key.length + copiedBytes(value) + 8;
  return bytes;
}

function writeValues(writer: ByteWriter, values: readonly (Uint8Array | undefined)[]): void {
  writer.varint(values.length);
  for (const value of values) writeOptionalBytes(writer, value);
}

function readValues(reader: ByteReader): readonly (Uint8Array | undefined)[] {
  const values: (Uint8Array | undefined)[] = [];
  for (let count = reader.varint(); count > 0; count--) values.push(readOptionalBytes(reader));
  return values;
}

function writeDescriptors(writer: ByteWriter, descriptors: readonly RangeDescriptor[]): void {
  writer.varint(descriptors.length);
  for (const descriptor of descriptors) writeRangeDescriptor(writer, descriptor);
}

/** Copies the bytes: a descriptor is kept for long and must not keep the whole answer in memory. */
function readDescriptors(reader: ByteReader): readonly RangeDescriptor[] {
  const descriptors: RangeDescriptor[] = [];
  for (let count = reader.varint(); count > 0; count--) {
    const descriptor = readRangeDescriptor(reader);
    const { start, end } = descriptor.span;
    const span = { start: Buffer.from(start), end: end && Buffer.from(end) };
    descriptors.push({ ...descriptor, span });
  }
  return descriptors;
}
