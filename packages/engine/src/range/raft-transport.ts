import { ByteReader, MalformedBytes } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import type { Message } from "#raft/message.ts";
import { readMessage, writeMessage } from "#raft/message-codec.ts";
import type { Cancel, Network, Runtime } from "#runtime/ports.ts";
import type { HlcClock } from "./hlc-clock.ts";

/** A frame that grows beyond this is sent before the turn is over. */
const frameBytesMax = 512 * 1024;
/** How long a frame is kept back while all of its messages may wait. */
const waitMs = 5;
const formatVersion = 1;
const clockOffset = 1;

interface OpenFrame {
  readonly writer: ByteWriter;
  /** It has a message that must not wait. */
  isDue: boolean;
  /** Set while it is kept back. */
  cancelWait: Cancel | undefined;
}

export interface RaftTransportOptions {
  readonly runtime: Runtime;
  readonly hlc: HlcClock;
  readonly network: Network;
  readonly deliver: (from: NodeId, rangeId: RangeId, message: Message) => void;
}

/**
 * Carries Raft messages. All messages to one node in one turn share a frame. Every frame contains the
 * sender's clock, so a candidate that gets votes is ahead of everything that its voters have promised.
 *
 * Format 1: version (u8), clock (8), then messages until the end, each after its range id.
 */
export class RaftTransport {
  readonly #runtime: Runtime;
  readonly #hlc: HlcClock;
  readonly #network: Network;
  readonly #deliver: RaftTransportOptions["deliver"];
  readonly #outbox = new Map<NodeId, OpenFrame>();

  constructor(options: RaftTransportOptions) {
    this.#runtime = options.runtime;
    this.#hlc = options.hlc;
    this.#network = options.network;
    this.#deliver = options.deliver;
  }

  start(): void {
    this.#network.receive("raft", (from, frame) => {
      this.#receive(from, frame);
    });
  }

  /** Sends the message with the next flush. One that `mayWait` leaves with the next that may not, or after `waitMs`. */
  send(to: NodeId, rangeId: RangeId, message: Message, mayWait = false): void {
    let frame = this.#outbox.get(to);
    if (frame === undefined) {
      const writer = new ByteWriter(1_024).u8(formatVersion).u32(0).u32(0);
      frame = { writer, isDue: false, cancelWait: undefined };
      this.#outbox.set(to, frame);
    }
    frame.isDue ||= !mayWait;
    frame.writer.varint(rangeId);
    writeMessage(frame.writer, message);
    if (frame.writer.length > frameBytesMax) this.#sendFrame(to, frame);
  }

  /** What waits for the node leaves with the next flush. */
  hurry(to: NodeId): void {
    const frame = this.#outbox.get(to);
    if (frame !== undefined) frame.isDue = true;
  }

  flush(): void {
    for (const [to, frame] of this.#outbox) {
      if (frame.isDue) this.#sendFrame(to, frame);
      else frame.cancelWait ??= this.#runtime.clock.after(waitMs, () => this.#sendFrame(to, frame));
    }
  }

  /** Read the clock last: it must be above everything that was served before the messages were created. */
  #sendFrame(to: NodeId, { writer, cancelWait }: OpenFrame): void {
    this.#outbox.delete(to);
    cancelWait?.();
    const clock = new ByteReader(new ByteWriter(8).timestamp(this.#hlc.now()).view());
    writer.setU32(clockOffset, clock.u32()).setU32(clockOffset + 4, clock.u32());
    this.#network.send(to, "raft", writer.pieces());
  }

  #receive(from: NodeId, frame: Uint8Array): void {
    try {
      const reader = new ByteReader(frame);
      const format = reader.u8();
      if (format !== formatVersion) throw new MalformedBytes(`raft frame format ${format}`);
      if (!this.#hlc.receive(reader.timestamp())) return;
      while (!reader.isAtEnd) {
        const rangeId = reader.varint();
        this.#deliver(from, rangeId, readMessage(reader));
      }
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error;
      this.#runtime.log.warn("malformed raft frame", { from, reason: error.message });
    }
  }
}
