import { Metadata, type Client, type ClientDuplexStream } from "@grpc/grpc-js";
import { whyNotConnected } from "@holo-fusion/admin-api/connection-failure";
import { newClient, type ClientTls } from "@holo-fusion/admin-api/transport";
import { piecesLength, type Pieces } from "#base/pieces.ts";
import { shortFrameBytesMax } from "#runtime/frame-limit.ts";
import type { Cancel, NetworkChannel, Runtime } from "#runtime/ports.ts";
import { PeerServiceService } from "@holo-fusion/proto/peer";
import { channelOptions, rowChannelOptions } from "./transport-security.ts";
import { PeerLane, type FrameStream } from "./peer-lane.ts";

/**
 * Streams of their own, because what a stream has taken leaves in its order, a message in each turn of the event loop:
 *
 * - `short`: heartbeats and short calls, which somebody waits for. It has a connection of its own, too: on a thin link, the socket of the
 *   others holds seconds of their bytes.
 * - `main`: raft, with all rows that are written, and longer calls
 * - `bulk`: snapshots and the longest calls
 */
export type LaneName = "short" | "main" | "bulk";

export const laneNames: readonly LaneName[] = ["short", "main", "bulk"];

/** An older release would take a third stream for the one that it answers by. */
const lanesOfAllReleases: readonly LaneName[] = ["main", "bulk"];

/** Stream metadata by which nodes recognise each other. */
export const metadataKeys = {
  nodeId: "holo-node-id",
  clusterId: "holo-cluster-id",
  lane: "holo-lane",
  /** The node puts long frames together from parts. */
  parts: "holo-parts",
  /** The node takes a stream for short frames. */
  short: "holo-short",
} as const;

export function takesParts(metadata: Metadata): boolean {
  return metadata.get(metadataKeys.parts)[0] === "1";
}

export interface PeerLinkOptions {
  readonly self: number;
  readonly peer: number;
  readonly clusterId: () => string | undefined;
  readonly tls: ClientTls | undefined;
  /** Makes what takes the messages of one stream. */
  readonly receiver: () => (message: Uint8Array) => void;
  readonly onStateChange: (state: "connected" | "disconnected") => void;
}

const windowBytes: Readonly<Record<LaneName, number>> = {
  short: 16 * 1024 * 1024,
  main: 16 * 1024 * 1024,
  bulk: 16 * 1024 * 1024,
};
/**
 * A longer call goes with the snapshots: heartbeats behind it came late, or were dropped. Raft's long frames stay where
 * its short ones go, which would overtake them: a follower then says that it lacks them, and they are sent again.
 */
const mainCallBytesMax = 4 * 1024 * 1024;
const backoffMsMin = 50;
const backoffMsMax = 500;
/** Where another node answers, the peer was replaced, or has yet to say where it is now. */
const strangerBackoffMs = 10_000;
/** So often is told that the same other node still answers there. */
const strangerToldEveryMs = 6 * 3_600_000;
/** A reason with a time or a port in its text would never repeat. */
const toldReasonsMax = 5;
/** An attempt that is not answered in this time is given up. */
const dialTimeoutMs = 3_000;
/** Ten heartbeats. The server takes three times as long to find that a peer's streams are dead. */
const acceptedSilenceMsMax = 5_000;

const identity = (bytes: Buffer): Buffer => bytes;

interface AcceptedStream {
  readonly stream: FrameStream;
  readonly takesParts: boolean;
}

/**
 * The way to one peer: three Exchange streams that this node dials, redialled for ever with backoff.
 * While they are down, streams that the peer dialled carry our frames as well, so that a peer that
 * restarts is answered before our next attempt.
 */
export class PeerLink {
  readonly #runtime: Runtime;
  readonly #options: PeerLinkOptions;
  readonly #lanes: Readonly<Record<LaneName, PeerLane>>;
  readonly #accepted = new Map<LaneName, AcceptedStream>();
  #address: string;
  #client: Client | undefined;
  #shortClient: Client | undefined;
  #dialled: ClientDuplexStream<Buffer, Buffer>[] = [];
  /** When a stream that the peer dialled last showed that it works. */
  #acceptedHeardAtMs = 0;
  /** They count for nothing until they do so again. */
  #areAcceptedSilent = false;
  #isDialledUp = false;
  #hasEverFailed = false;
  /** Undefined until the first attempt has come to something: frames wait for it. */
  #isUp: boolean | undefined;
  #isClosed = false;
  #failureCount = 0;
  #cancelTimer: Cancel = () => {};
  #isFlushPending = false;
  /** Members turn such an attempt away. The node has mostly joined by the time that it hears so. */
  #wasJoiningAtDial = false;
  readonly #toldReasons = new Set<string>();
  /** The other node that was last told of. */
  #stranger: { readonly found: string; readonly toldAtMs: number } | undefined;

  constructor(runtime: Runtime, address: string, options: PeerLinkOptions) {
    this.#runtime = runtime;
    this.#options = options;
    this.#address = address;
    this.#lanes = {
      short: new PeerLane(windowBytes.short, runtime.clock),
      main: new PeerLane(windowBytes.main, runtime.clock),
      bulk: new PeerLane(windowBytes.bulk, runtime.clock),
    };
    this.#dial();
  }

  get address(): string {
    return this.#address;
  }

  get isConnected(): boolean {
    return this.#isUp === true;
  }

  get droppedCount(): number {
    return laneNames.reduce((sum, name) => sum + this.#lanes[name].droppedCount, 0);
  }

  get sinceCongestionMs(): number {
    const { short, main, bulk } = this.#lanes;
    const atMs = Math.max(short.congestedAtMs, main.congestedAtMs, bulk.congestedAtMs);
    return this.#runtime.clock.monotonicMs() - atMs;
  }

  setAddress(address: string): void {
    if (address === this.#address) return;
    this.#address = address;
    this.#stranger = undefined;
    this.#hangUp();
    this.#dial();
  }

  send(channel: NetworkChannel, frame: Pieces): void {
    const frameBytes = piecesLength(frame);
    const lane = this.#laneFor(channel, frameBytes);
    if (!lane.isOpen && this.#hasEverFailed) {
      lane.droppedCount++;
      return;
    }
    if (!lane.push({ channel, bytes: frame })) {
      const { peer } = this.#options;
      const fields = { peer, channel, frameBytes };
      this.#runtime.log.error("a frame is too long to be sent to a peer", fields);
      return;
    }
    // Raft has gathered a turn's messages in this frame already, and each commit would wait for one more turn.
    if (channel === "raft") {
      lane.flush();
      return;
    }
    if (this.#isFlushPending) return;
    this.#isFlushPending = true;
    this.#runtime.clock.soon(() => {
      this.#isFlushPending = false;
      for (const name of laneNames) this.#lanes[name].flush();
    });
  }

  #laneFor(channel: NetworkChannel, frameBytes: number): PeerLane {
    const { short, main, bulk } = this.#lanes;
    if (channel === "bulk") return bulk;
    if (channel === "raft") return main;
    if (channel === "call" && frameBytes > mainCallBytesMax) return bulk;
    // A peer of an older release has no such stream.
    return frameBytes <= shortFrameBytesMax && short.isOpen ? short : main;
  }

  /** The peer dialled us. Its stream says when it ends. */
  acceptStream(name: LaneName, stream: FrameStream, mayDivide: boolean): void {
    // A peer that dials again has given up the streams that fell silent.
    if (this.#areAcceptedSilent && name !== "short") this.#accepted.clear();
    this.acceptedMessage();
    this.#accepted.set(name, { stream, takesParts: mayDivide });
    if (!this.#lanes[name].isOpen) this.#lanes[name].open(stream, mayDivide);
    // By this one the peer is known to be there; the others come with it.
    if (name === "main") this.#updateState();
    // The peer is there: no reason to sit out the backoff.
    if (!this.#isDialledUp && this.#client === undefined) {
      this.#failureCount = 0;
      this.#dial();
    }
  }

  /** Something came by a stream that the peer dialled. */
  acceptedMessage(): void {
    this.#acceptedHeardAtMs = this.#runtime.clock.monotonicMs();
    if (!this.#areAcceptedSilent || this.#isClosed) return;
    this.#areAcceptedSilent = false;
    for (const [name, { stream, takesParts }] of this.#accepted) {
      if (!this.#lanes[name].isOpen) this.#lanes[name].open(stream, takesParts);
    }
    this.#updateState();
  }

  acceptedEnd(name: LaneName, stream: FrameStream): void {
    if (this.#accepted.get(name)?.stream !== stream) return;
    this.#accepted.delete(name);
    if (!this.#isDialledUp) this.#lanes[name].close();
    this.#updateState();
  }

  close(): void {
    this.#isClosed = true;
    this.#hangUp();
  }

  #dial(): void {
    this.#cancelTimer();
    if (this.#isClosed) return;
    const client = newClient(this.#address, this.#options.tls, rowChannelOptions);
    this.#client = client;
    this.#wasJoiningAtDial = this.#options.clusterId() === undefined;
    this.#dialled = lanesOfAllReleases.map((name) => this.#openStream(client, name));
    this.#cancelTimer = this.#runtime.clock.after(dialTimeoutMs, () => {
      this.#lost(client, "no answer in time");
    });
  }

  /** `client` stands for the attempt: when any of its streams ends, all are dialled anew. */
  #openStream(client: Client, name: LaneName, by = client): ClientDuplexStream<Buffer, Buffer> {
    const metadata = new Metadata();
    metadata.set(metadataKeys.nodeId, String(this.#options.self));
    metadata.set(metadataKeys.clusterId, this.#options.clusterId() ?? "");
    metadata.set(metadataKeys.lane, name);
    metadata.set(metadataKeys.parts, "1");
    const stream = by.makeBidiStreamRequest(
      PeerServiceService.exchange.path,
      identity,
      identity,
      metadata,
    );
    stream.on("metadata", (hello) => {
      if (client !== this.#client) return;
      const found = hello.get(metadataKeys.nodeId)[0];
      if (found !== String(this.#options.peer)) {
        this.#tellOfStranger(String(found));
        this.#lost(client, "another node answers there", strangerBackoffMs);
        return;
      }
      this.#lanes[name].open(stream, takesParts(hello));
      if (name !== "main") return;
      if (hello.get(metadataKeys.short)[0] === "1") {
        this.#shortClient = newClient(this.#address, this.#options.tls, channelOptions);
        this.#dialled.push(this.#openStream(client, "short", this.#shortClient));
      }
      this.#cancelTimer();
      this.#failureCount = 0;
      this.#isDialledUp = true;
      this.#updateState();
    });
    const receive = this.#options.receiver();
    stream.on("data", (message: Buffer) => {
      if (client === this.#client) receive(message);
    });
    stream.on("error", (error) => {
      this.#lost(client, error.message);
    });
    stream.on("end", () => {
      this.#lost(client, "the peer ended the stream");
    });
    return stream;
  }

  /** Once, and then rarely: it may stay so for as long as this node runs. */
  #tellOfStranger(found: string): void {
    const nowMs = this.#runtime.clock.monotonicMs();
    const told = this.#stranger;
    if (told?.found === found && nowMs - told.toldAtMs < strangerToldEveryMs) return;
    this.#stranger = { found, toldAtMs: nowMs };
    const fields = { peer: this.#options.peer, address: this.#address, found };
    this.#runtime.log.warn("another node answers at a peer's address", fields);
  }

  /** An unknown name or a wrong certificate shows nowhere else. Each reason is told once while the peer is away. */
  #tellOfLoss(reason: string): void {
    const { log } = this.#runtime;
    const fields = { peer: this.#options.peer, address: this.#address, reason };
    const told = this.#toldReasons;
    if (this.#isDialledUp) {
      told.clear();
      log.info("peer is out of reach", fields);
    } else if (this.#wasJoiningAtDial || told.has(reason) || told.size === toldReasonsMax) {
      log.debug("peer cannot be dialled", fields);
    } else {
      told.add(reason);
      log.info("peer cannot be dialled", fields);
    }
  }

  #lost(client: Client, reason: string, backoffMs = backoffMsMax): void {
    if (client !== this.#client || this.#isClosed) return;
    this.#tellOfLoss(whyNotConnected(reason));
    this.#hasEverFailed = true;
    const silentMs = this.#runtime.clock.monotonicMs() - this.#acceptedHeardAtMs;
    if (silentMs > acceptedSilenceMsMax) this.#areAcceptedSilent = true;
    this.#hangUp();
    const growingMs = backoffMsMin * 2 ** Math.min(this.#failureCount++, 8);
    const ceiling = backoffMs > backoffMsMax ? backoffMs : Math.min(backoffMs, growingMs);
    // Full jitter over the upper half, so that peers of a restarted node do not all come at once.
    const delayMs = ceiling * (0.5 + 0.5 * this.#runtime.random.float());
    this.#cancelTimer = this.#runtime.clock.after(delayMs, () => {
      this.#dial();
    });
  }

  #hangUp(): void {
    this.#cancelTimer();
    const clients = [this.#client, this.#shortClient];
    const dialled = this.#dialled;
    this.#client = undefined;
    this.#shortClient = undefined;
    this.#dialled = [];
    this.#isDialledUp = false;
    // Not at once: while one stream of a connection is closing, Node's HTTP/2 answers the cancellation of
    // the other with empty frames without end, and the process never comes back.
    this.#runtime.clock.soon(() => {
      for (const stream of dialled) stream.cancel();
      for (const client of clients) client?.close();
    });
    for (const name of laneNames) {
      const accepted = this.#areAcceptedSilent ? undefined : this.#accepted.get(name);
      if (accepted === undefined || this.#isClosed) this.#lanes[name].close();
      else this.#lanes[name].open(accepted.stream, accepted.takesParts);
    }
    this.#updateState();
  }

  #updateState(): void {
    const isAcceptedUp = this.#accepted.has("main") && !this.#areAcceptedSilent;
    const isUp = !this.#isClosed && (this.#isDialledUp || isAcceptedUp);
    if (isUp === this.#isUp) return;
    this.#isUp = isUp;
    this.#options.onStateChange(isUp ? "connected" : "disconnected");
  }
}
