import { MalformedBytes } from "#base/byte-reader.ts";
import { piecesLength, type Pieces } from "#base/pieces.ts";
import { frameBytesMax } from "#runtime/frame-limit.ts";
import type { NetworkChannel } from "#runtime/ports.ts";

/** A frame waiting to leave. */
export interface OutgoingFrame {
  readonly channel: NetworkChannel;
  readonly bytes: Pieces;
}

/** The next bytes of a frame that is too long for one message. */
export interface FramePart extends OutgoingFrame {
  /** With the first part: the length of the frame. */
  readonly frameBytes: number | undefined;
}

/** Places are the channel's number on the wire: append only. */
const channels: readonly NetworkChannel[] = ["raft", "bulk", "call", "liveness", "closed", "locks"];

/** In place of a channel: a long frame begins, whose channel and length follow; and its next bytes. */
const beginNumber = 0x40;
const partNumber = 0x41;
const beginBytes = 5;

/** Field 1, length-delimited: `frames` of ExchangeRequest and ExchangeResponse. */
const framesTag = 0x0a;
const varintBytesMax = 5;

/**
 * Writes frames as an ExchangeRequest (the response has the same shape). By hand, because this is
 * the hot path between nodes: one allocation and one copy for everything that left in one turn.
 *
 *   0x0a, length, then for each frame: channel number, length, bytes
 *
 * A part of a long frame comes behind the frames that overtake it. Only for a peer that said that it takes parts.
 */
export function encodeFrames(
  frames: readonly OutgoingFrame[],
  part?: FramePart,
  allocate: (bytes: number) => Buffer = Buffer.allocUnsafe,
): Buffer {
  let bodyBytes = 0;
  for (const { bytes } of frames) bodyBytes += framedLength(piecesLength(bytes));
  if (part !== undefined) {
    bodyBytes += framedLength(piecesLength(part.bytes));
    if (part.frameBytes !== undefined) bodyBytes += framedLength(beginBytes);
  }
  const message = allocate(1 + varintLength(bodyBytes) + bodyBytes);
  message[0] = framesTag;
  let at = writeVarint(message, 1, bodyBytes);
  for (const { channel, bytes } of frames) {
    at = writeFrame(message, at, channels.indexOf(channel), bytes);
  }
  if (part !== undefined) {
    if (part.frameBytes !== undefined) {
      const begin = Buffer.of(channels.indexOf(part.channel), 0, 0, 0, 0);
      begin.writeUInt32BE(part.frameBytes, 1);
      at = writeFrame(message, at, beginNumber, begin);
    }
    writeFrame(message, at, partNumber, part.bytes);
  }
  return message;
}

function framedLength(bytes: number): number {
  return 1 + varintLength(bytes) + bytes;
}

function writeFrame(message: Buffer, start: number, number: number, bytes: Pieces): number {
  message[start] = number;
  let at = writeVarint(message, start + 1, piecesLength(bytes));
  if (bytes instanceof Uint8Array) {
    message.set(bytes, at);
    return at + bytes.length;
  }
  for (const piece of bytes) {
    message.set(piece, at);
    at += piece.length;
  }
  return at;
}

type Deliver = (channel: NetworkChannel, frame: Uint8Array) => void;

/** The messages of one stream, in their order. */
export class FrameReceiver {
  readonly #deliver: Deliver;
  /** The long frame that is coming. */
  #long: { readonly channel: NetworkChannel; readonly bytes: Buffer; length: number } | undefined;

  constructor(deliver: Deliver) {
    this.#deliver = deliver;
  }

  /** Hands on each frame that the message completes, as a view. Throws MalformedBytes. */
  receive(message: Uint8Array): void {
    if (message.length === 0) return;
    const cursor = { at: 1 };
    if (message[0] !== framesTag || readVarint(message, cursor) !== message.length - cursor.at) {
      throw new MalformedBytes("exchange message");
    }
    while (cursor.at < message.length) {
      const number = message[cursor.at++] ?? channels.length;
      const length = readVarint(message, cursor);
      const end = cursor.at + length;
      if (end > message.length) throw new MalformedBytes("frame");
      const bytes = message.subarray(cursor.at, end);
      cursor.at = end;
      if (number === beginNumber) this.#begin(bytes);
      else if (number === partNumber) this.#take(bytes);
      else {
        const channel = channels[number];
        if (channel === undefined) throw new MalformedBytes("frame");
        this.#deliver(channel, bytes);
      }
    }
  }

  #begin(bytes: Uint8Array): void {
    const channel = channels[bytes[0] ?? channels.length];
    if (channel === undefined || bytes.length !== beginBytes)
      throw new MalformedBytes("long frame");
    const length = Buffer.from(bytes).readUInt32BE(1);
    if (length > frameBytesMax) throw new MalformedBytes("length of a frame");
    this.#long = { channel, bytes: Buffer.allocUnsafeSlow(length), length: 0 };
  }

  #take(part: Uint8Array): void {
    const long = this.#long;
    if (long === undefined || long.length + part.length > long.bytes.length) {
      this.#long = undefined;
      throw new MalformedBytes("part of a frame");
    }
    long.bytes.set(part, long.length);
    long.length += part.length;
    if (long.length < long.bytes.length) return;
    this.#long = undefined;
    this.#deliver(long.channel, long.bytes);
  }
}

function varintLength(value: number): number {
  let length = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) length++;
  return length;
}

function writeVarint(target: Uint8Array, at: number, value: number): number {
  let rest = value;
  while (rest >= 0x80) {
    target[at++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  target[at++] = rest;
  return at;
}

function readVarint(source: Uint8Array, cursor: { at: number }): number {
  let value = 0;
  let scale = 1;
  for (let count = 0; count < varintBytesMax; count++) {
    const byte = source[cursor.at++];
    if (byte === undefined) break;
    value += (byte & 0x7f) * scale;
    if (byte < 0x80) return value;
    scale *= 0x80;
  }
  throw new MalformedBytes("varint");
}
