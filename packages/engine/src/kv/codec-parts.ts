import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import type { ByteWriter } from "#base/byte-writer.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import type { LeasePosition } from "#range/closed-timestamp-frames.ts";
import { readSpan, writeSpan } from "#range/range-descriptor.ts";

/** The same for requests and responses, because both ends of a call use one version. */
export const formatVersion = 5;

/** Added to the kind of a request or response if something about the asking node's replica follows it. From cluster version 16 on. */
export const followerFlag = 0x80;

export function openPayload(payload: Uint8Array): ByteReader {
  const reader = new ByteReader(payload);
  const format = reader.u8();
  if (format !== formatVersion) throw new MalformedBytes(`range call of format ${format}`);
  return reader;
}

export function writePosition(writer: ByteWriter, position: LeasePosition): void {
  writer.varint(position.leaseSequence).varint(position.leaseAppliedIndex);
}

export function readPosition(reader: ByteReader): LeasePosition {
  return { leaseSequence: reader.varint(), leaseAppliedIndex: reader.varint() };
}

export function writeSpans(writer: ByteWriter, spans: readonly Span[]): void {
  writer.varint(spans.length);
  for (const span of spans) writeSpan(writer, span);
}

export function readSpans(reader: ByteReader): readonly Span[] {
  const spans: Span[] = [];
  for (let count = reader.varint(); count > 0; count--) spans.push(readSpan(reader));
  return spans;
}

export function writeOptionalTimestamp(writer: ByteWriter, timestamp: Timestamp | undefined): void {
  writer.boolean(timestamp !== undefined);
  if (timestamp !== undefined) writer.timestamp(timestamp);
}

export function readOptionalTimestamp(reader: ByteReader): Timestamp | undefined {
  return reader.boolean() ? reader.timestamp() : undefined;
}

/** Length + 1 as varint and the bytes; 0 for none. */
export function writeOptionalBytes(writer: ByteWriter, bytes: Uint8Array | undefined): void {
  if (bytes === undefined) writer.varint(0);
  else writer.varint(bytes.length + 1).keep(bytes);
}

export function readOptionalBytes(reader: ByteReader): Uint8Array | undefined {
  const length = reader.varint();
  return length === 0 ? undefined : reader.raw(length - 1);
}
