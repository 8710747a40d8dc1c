import { Metadata, status, type ServerDuplexStream } from "@grpc/grpc-js";
import type { ClientTls } from "@holo-fusion/admin-api/transport";
import { MalformedBytes } from "#base/byte-reader.ts";
import { joined, type Pieces } from "#base/pieces.ts";
import { isCongested } from "#runtime/congestion.ts";
import type { Cancel, Network, NetworkChannel, Runtime } from "#runtime/ports.ts";
import { FrameReceiver } from "./exchange-envelope.ts";
import { laneNames, metadataKeys, PeerLink, takesParts } from "./peer-link.ts";

export interface GrpcNetworkOptions {
  readonly self: number;
  /** Undefined before the node belongs to a cluster; until then peers are turned away, as those of another one. */
  readonly clusterId: () => string | undefined;
  readonly tls: ClientTls | undefined;
}

type Receiver = (from: number, frame: Uint8Array) => void;
type PeerStateHandler = (node: number, state: "connected" | "disconnected") => void;

/** The Network port over PeerService.Exchange. `accept` is the server's side of the service. */
export class GrpcNetwork implements Network {
  readonly self: number;
  readonly #runtime: Runtime;
  readonly #options: GrpcNetworkOptions;
  readonly #links = new Map<number, PeerLink>();
  readonly #receivers = new Map<NetworkChannel, Receiver>();
  readonly #stateHandlers = new Set<PeerStateHandler>();
  /** Members of a cluster that took this node for one while it was in none, with the cluster's id. */
  readonly claimants = new Map<number, string>();
  #isClosed = false;

  constructor(runtime: Runtime, options: GrpcNetworkOptions) {
    this.self = options.self;
    this.#runtime = runtime;
    this.#options = options;
    runtime.metrics.observeGauge("peer_connected", "Peers that can be reached now", () => {
      let count = 0;
      for (const link of this.#links.values()) if (link.isConnected) count++;
      return count;
    });
    runtime.metrics.observeGauge(
      "peer_congested",
      "Peers whose frames queue, because the network or the peer takes them too slowly",
      () => {
        let count = 0;
        for (const link of this.#links.values()) if (isCongested(link.sinceCongestionMs)) count++;
        return count;
      },
    );
    runtime.metrics.observeCounter(
      "peer_frames_dropped",
      "Frames dropped because a peer was behind or out of reach",
      () => {
        let count = 0;
        for (const link of this.#links.values()) count += link.droppedCount;
        return count;
      },
    );
  }

  send(to: number, channel: NetworkChannel, frame: Pieces): void {
    if (to === this.self) {
      this.#runtime.clock.soon(() => {
        this.#receivers.get(channel)?.(to, joined(frame));
      });
      return;
    }
    this.#links.get(to)?.send(channel, frame);
  }

  receive(channel: NetworkChannel, handler: Receiver): void {
    this.#receivers.set(channel, handler);
  }

  setAddress(node: number, address: string): void {
    if (node === this.self || this.#isClosed) return;
    const known = this.#links.get(node);
    if (known !== undefined) {
      known.setAddress(address);
      return;
    }
    this.#links.set(
      node,
      new PeerLink(this.#runtime, address, {
        self: this.self,
        peer: node,
        clusterId: this.#options.clusterId,
        tls: this.#options.tls,
        receiver: () => this.#messagesOf(node),
        onStateChange: (state) => {
          for (const handler of this.#stateHandlers) handler(node, state);
        },
      }),
    );
  }

  hasAddress(node: number): boolean {
    return node === this.self || this.#links.has(node);
  }

  sinceCongestionMs(node: number): number {
    return this.#links.get(node)?.sinceCongestionMs ?? Infinity;
  }

  onPeerState(handler: PeerStateHandler): Cancel {
    this.#stateHandlers.add(handler);
    return () => {
      this.#stateHandlers.delete(handler);
    };
  }

  /** A peer opened an Exchange stream to us. */
  accept(stream: ServerDuplexStream<Buffer, Buffer>): void {
    const from = Number(stream.metadata.get(metadataKeys.nodeId)[0] ?? NaN);
    const clusterId = stream.metadata.get(metadataKeys.clusterId)[0];
    const laneName = stream.metadata.get(metadataKeys.lane)[0];
    const lane = laneNames.find((name) => name === laneName) ?? "main";
    const problem = this.#isClosed
      ? "the node is stopping"
      : clusterId !== this.#options.clusterId()
        ? `this node belongs to ${this.#clusterName()}`
        : !Number.isInteger(from) || from === this.self
          ? "the node number is not that of a peer"
          : undefined;
    if (problem !== undefined) {
      if (this.#options.clusterId() === undefined && clusterId !== undefined && clusterId !== "") {
        this.claimants.set(from, String(clusterId));
      }
      stream.emit("error", { code: status.FAILED_PRECONDITION, details: problem });
      return;
    }
    const hello = new Metadata();
    hello.set(metadataKeys.nodeId, String(this.self));
    hello.set(metadataKeys.parts, "1");
    hello.set(metadataKeys.short, "1");
    stream.sendMetadata(hello);

    this.#links.get(from)?.acceptStream(lane, stream, takesParts(stream.metadata));
    const receive = this.#messagesOf(from);
    stream.on("data", (message: Buffer) => {
      this.#links.get(from)?.acceptedMessage();
      receive(message);
    });
    let hasEnded = false;
    const onEnd = () => {
      if (hasEnded) return;
      hasEnded = true;
      this.#links.get(from)?.acceptedEnd(lane, stream);
      stream.end();
    };
    stream.on("end", onEnd);
    stream.on("error", onEnd);
    stream.on("cancelled", onEnd);
    stream.on("close", onEnd);
  }

  close(): void {
    this.#isClosed = true;
    for (const link of this.#links.values()) link.close();
  }

  #clusterName(): string {
    const clusterId = this.#options.clusterId();
    return clusterId === undefined ? "no cluster yet" : `cluster ${clusterId}`;
  }

  /** What takes the messages of one stream. */
  #messagesOf(from: number): (message: Uint8Array) => void {
    const frames = new FrameReceiver((channel, frame) => {
      this.#receivers.get(channel)?.(from, frame);
    });
    return (message) => {
      try {
        frames.receive(message);
      } catch (error) {
        if (!(error instanceof MalformedBytes)) throw error;
        this.#runtime.log.warn("malformed message from a peer dropped", {
          from,
          reason: error.message,
        });
      }
    };
  }
}
