import { piecesLength } from "#base/pieces.ts";
import { queuedMsMin } from "#runtime/congestion.ts";
import { frameBytesMax } from "#runtime/frame-limit.ts";
import type { Clock, NetworkChannel } from "#runtime/ports.ts";
import { encodeFrames, type OutgoingFrame } from "./exchange-envelope.ts";
import { LongFrame } from "./long-frame.ts";
import { MessageBuffers } from "./message-buffers.ts";

/** The writing half of an open Exchange stream, whichever side dialled. */
export interface FrameStream {
  /** Calls back when the message is on its way. From then on its bytes may be written over. */
  write(message: Buffer, onLeft: () => void): unknown;
}

/** About what one HTTP/2 write should carry. */
const messageBytesTarget = 256 * 1024;
/** What is longer goes in parts, where the peer can put them together. */
const wholeBytesMax = 2 * messageBytesTarget;
/** Of each channel, so much goes before anything else. */
const channelBytesFirst = 32 * 1024;
/** What the stream may have in hand: one message that is leaving, and the next. */
const inHandBytesMax = 2 * messageBytesTarget;

/**
 * Frames on their way to one peer, of the channels that share one stream.
 *
 * - While the peer is behind, frames wait until they fill `windowBytes`; from then on they are dropped, as
 *   the network port allows. Raft, snapshots and callers all recover from a lost frame, while a
 *   buffer without bound would take the node down with the peer.
 * - The frame that fills the window may be of any size up to frameBytesMax: one that were dropped for its size would
 *   be dropped each time that it is sent again.
 * - The stream is given two messages at a time. It would take megabytes, which nothing can overtake any more.
 * - A long frame leaves in parts. Short ones of other channels overtake it, and it takes no room from them: else
 *   heartbeats came late behind a row of many megabytes, or not at all.
 * - A longer one is refused. gRPC would end the stream over it, with all that the two nodes have to tell each other.
 * - While there is no stream nothing waits, except before the first one.
 */
export class PeerLane {
  readonly #windowBytes: number;
  readonly #clock: Pick<Clock, "monotonicMs">;
  #frames: OutgoingFrame[] = [];
  #queuedBytes = 0;
  /** Bytes of the frames that are long enough to go in parts. They have a window of their own. */
  #longBytes = 0;
  /** The frame that is leaving part by part. */
  #long: LongFrame | undefined;
  #stream: FrameStream | undefined;
  #takesParts = false;
  /** What the present stream has taken and not sent yet. */
  #inHand = { bytes: 0 };
  readonly #buffers = new MessageBuffers();
  /** Since when the stream has had no room for all frames; undefined while it has. */
  #queuedSinceMs: number | undefined;
  droppedCount = 0;
  /** When the stream last took a message from a queue that had lasted long enough to be a congestion. */
  congestedAtMs = -Infinity;

  constructor(windowBytes: number, clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
    this.#windowBytes = windowBytes;
  }

  get isOpen(): boolean {
    return this.#stream !== undefined;
  }

  /** `takesParts`: the peer puts long frames together. */
  open(stream: FrameStream, takesParts: boolean): void {
    this.#stream = stream;
    this.#takesParts = takesParts;
    this.#inHand = { bytes: 0 };
    // The peer has dropped the parts that came by another stream.
    if (this.#long !== undefined) this.#frames.unshift(this.#long.frame);
    this.#long = undefined;
    this.flush();
  }

  close(): void {
    this.#stream = undefined;
    this.clear();
  }

  clear(): void {
    this.droppedCount += this.#frames.length + (this.#long === undefined ? 0 : 1);
    this.#frames = [];
    this.#long = undefined;
    this.#queuedBytes = 0;
    this.#longBytes = 0;
    this.#queuedSinceMs = undefined;
  }

  /** False when the frame is too long to be sent at any time. */
  push(frame: OutgoingFrame): boolean {
    const length = piecesLength(frame.bytes);
    const isTooLong = length > frameBytesMax;
    const isLong = length > wholeBytesMax;
    if (isTooLong || (isLong ? this.#longBytes : this.#queuedBytes) >= this.#windowBytes) {
      this.droppedCount++;
      return !isTooLong;
    }
    this.#frames.push(frame);
    if (isLong) this.#longBytes += length;
    else this.#queuedBytes += length;
    return true;
  }

  flush(): void {
    while (this.#stream !== undefined && this.#inHand.bytes < inHandBytesMax) {
      if (this.#long === undefined && this.#frames.length === 0) {
        this.#queuedSinceMs = undefined;
        return;
      }
      if (this.#queuedSinceMs !== undefined) {
        const nowMs = this.#clock.monotonicMs();
        if (nowMs - this.#queuedSinceMs >= queuedMsMin) this.congestedAtMs = nowMs;
      }
      this.#write(this.#stream, this.#nextMessage());
    }
    if (this.#stream !== undefined) this.#queuedSinceMs ??= this.#clock.monotonicMs();
  }

  #write(stream: FrameStream, message: Buffer): void {
    const inHand = this.#inHand;
    inHand.bytes += message.length;
    stream.write(message, () => {
      inHand.bytes -= message.length;
      this.#buffers.giveBack(message);
      if (inHand === this.#inHand) this.flush();
    });
  }

  #nextMessage(): Buffer {
    const first = this.#frames[0];
    if (this.#long === undefined && first !== undefined && isLong(first)) {
      this.#frames.shift();
      if (!this.#takesParts) {
        this.#leave([first]);
        return encodeFrames([first]);
      }
      this.#long = new LongFrame(first);
    }
    const long = this.#long;
    if (long === undefined)
      return encodeFrames(this.#takeShort(undefined), undefined, this.#buffers.take);
    const overtaking = this.#takeShort(long.channel);
    const part = long.take(messageBytesTarget);
    if (long.restBytes > 0) return encodeFrames(overtaking, part, this.#buffers.take);
    this.#long = undefined;
    this.#longBytes -= piecesLength(long.frame.bytes);
    return encodeFrames(overtaking, part, this.#buffers.take);
  }

  /**
   * Short frames for one message: first a little of each channel, so that none waits behind the rows of another, then
   * in the order in which they came. Frames of one channel never overtake each other, nor the long one that is leaving.
   */
  #takeShort(leaving: NetworkChannel | undefined): readonly OutgoingFrame[] {
    if (this.#queuedBytes === 0 && leaving !== undefined) return [];
    if (this.#queuedBytes <= messageBytesTarget && this.#longBytes === 0) {
      const all = this.#frames;
      this.#frames = [];
      this.#queuedBytes = 0;
      return all;
    }
    const taken: OutgoingFrame[] = [];
    const shares = new Map<NetworkChannel, number>();
    if (leaving !== undefined) shares.set(leaving, Infinity);
    const later = this.#frames.filter((frame) => {
      const share = (shares.get(frame.channel) ?? 0) + piecesLength(frame.bytes);
      const isFirst = share <= channelBytesFirst;
      shares.set(frame.channel, isFirst ? share : Infinity);
      if (isFirst) taken.push(frame);
      return !isFirst;
    });
    let bytes = taken.reduce((sum, frame) => sum + piecesLength(frame.bytes), 0);
    const behind = new Set<NetworkChannel | undefined>([leaving]);
    this.#frames = later.filter((frame) => {
      if (isLong(frame) || bytes >= messageBytesTarget) behind.add(frame.channel);
      if (behind.has(frame.channel)) return true;
      taken.push(frame);
      bytes += piecesLength(frame.bytes);
      return false;
    });
    this.#leave(taken);
    return taken;
  }

  #leave(frames: readonly OutgoingFrame[]): void {
    for (const frame of frames) {
      const length = piecesLength(frame.bytes);
      if (length > wholeBytesMax) this.#longBytes -= length;
      else this.#queuedBytes -= length;
    }
  }
}

function isLong({ bytes }: OutgoingFrame): boolean {
  return piecesLength(bytes) > wholeBytesMax;
}
