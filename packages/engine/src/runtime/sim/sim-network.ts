import { joined, type Pieces } from "#base/pieces.ts";
import type { Cancel, Network, NetworkChannel } from "#runtime/ports.ts";
import { SimBottleneck } from "./sim-bottleneck.ts";
import { runOnNode } from "./sim-crash.ts";
import { SimProcess } from "./sim-process.ts";
import type { SimRandom } from "./sim-random.ts";
import type { SimTime } from "./sim-time.ts";

/** How frames fare on the way from one node to another. */
export interface LinkFaults {
  readonly delayMsMin: number;
  readonly delayMsMax: number;
  /** Some frames take this much longer, and are overtaken by later ones. */
  readonly straggleProbability: number;
  readonly straggleMsMax: number;
  readonly dropProbability: number;
  readonly duplicateProbability: number;
  /** Absent: the length of a frame costs no time. */
  readonly bytesPerSecond?: number;
}

export const calmLink: LinkFaults = {
  delayMsMin: 0.1,
  delayMsMax: 0.5,
  straggleProbability: 0,
  straggleMsMax: 0,
  dropProbability: 0,
  duplicateProbability: 0,
};

export const roughLink: LinkFaults = {
  delayMsMin: 0.2,
  delayMsMax: 8,
  straggleProbability: 0.05,
  straggleMsMax: 400,
  dropProbability: 0.02,
  duplicateProbability: 0.02,
};

/**
 * The wires between simulated nodes. A node attaches at each start; what was on its way to an earlier
 * life is lost.
 */
export class SimNetwork {
  readonly #time: SimTime;
  readonly #random: SimRandom;
  readonly #endpoints = new Map<number, SimEndpoint>();
  /** `from>to` of links that carry nothing. */
  readonly #blocked = new Set<string>();
  readonly #faults = new Map<string, LinkFaults>();
  readonly #bottlenecks = new Map<string, SimBottleneck>();
  #defaultFaults: LinkFaults = calmLink;
  framesSent = 0;
  bytesSent = 0;

  constructor(time: SimTime, random: SimRandom) {
    this.#time = time;
    this.#random = random;
  }

  /** A node comes up. Its earlier life, if any, is cut off. */
  attach(node: number, process = new SimProcess(this.#time)): Network {
    const endpoint = new SimEndpoint(node, this, { process, knowsAll: true });
    this.connect(endpoint);
    return endpoint;
  }

  /**
   * Creates the endpoint of a node that is not ready yet. No node reaches it before it is connected. It
   * reaches only nodes whose address it was given.
   */
  newEndpoint(node: number, process = new SimProcess(this.#time)): SimEndpoint {
    return new SimEndpoint(node, this, { process, knowsAll: false });
  }

  connect(endpoint: SimEndpoint): void {
    const { self } = endpoint;
    this.detach(self);
    this.#endpoints.set(self, endpoint);
    for (const peer of this.#endpoints.keys()) this.announceLater(self, peer);
  }

  detach(node: number): void {
    if (!this.#endpoints.delete(node)) return;
    for (const peer of this.#endpoints.keys()) this.announceLater(node, peer);
  }

  setFaults(faults: LinkFaults): void {
    this.#defaultFaults = faults;
    this.#faults.clear();
  }

  setLinkFaults(from: number, to: number, faults: LinkFaults): void {
    this.#faults.set(linkName(from, to), faults);
  }

  /** Cuts one direction. Frames that are on the way still arrive. */
  block(from: number, to: number): void {
    this.#blocked.add(linkName(from, to));
    this.announceLater(from, to);
  }

  /** Nodes of different groups cannot reach each other; a node in no group can reach nobody. */
  partition(groups: readonly (readonly number[])[]): void {
    const groupOf = (node: number) => groups.findIndex((group) => group.includes(node));
    const nodes = [...new Set([...groups.flat(), ...this.#endpoints.keys()])];
    this.#blocked.clear();
    for (const from of nodes) {
      for (const to of nodes) {
        if (from === to) continue;
        if (groupOf(from) === -1 || groupOf(from) !== groupOf(to)) {
          this.#blocked.add(linkName(from, to));
        }
        this.announceLater(from, to);
      }
    }
  }

  heal(): void {
    this.partition([[...this.#endpoints.keys()]]);
  }

  /** Only for endpoints. */
  carry(sender: SimEndpoint, to: number, channel: NetworkChannel, frame: Uint8Array): void {
    const from = sender.self;
    if (this.#endpoints.get(from) !== sender) return;
    this.framesSent++;
    this.bytesSent += frame.length;
    // A receiver may keep the frame while the sender reuses its buffer.
    const copy = new Uint8Array(frame);
    if (from === to) {
      this.#deliverAfter(0, from, to, channel, copy);
      return;
    }
    if (this.#blocked.has(linkName(from, to))) return;
    const faults = this.#faults.get(linkName(from, to)) ?? this.#defaultFaults;
    if (this.#random.chance(faults.dropProbability)) return;
    let leftMs = 0;
    if (faults.bytesPerSecond !== undefined) {
      leftMs = this.#bottlenecks
        .getOrInsertComputed(linkName(from, to), () => new SimBottleneck())
        .take(this.#time.nowMs, channel, frame.length, faults.bytesPerSecond);
    }
    this.#deliverAfter(leftMs + this.#delayMs(faults), from, to, channel, copy);
    if (this.#random.chance(faults.duplicateProbability)) {
      this.#deliverAfter(leftMs + this.#delayMs(faults), from, to, channel, copy);
    }
  }

  /** Only for endpoints. */
  sinceCongestionMs(from: number, to: number): number {
    if (this.#bottlenecks.size === 0) return Infinity;
    const link = linkName(from, to);
    if (this.#blocked.has(link) || !this.#endpoints.has(to)) return Infinity;
    return this.#bottlenecks.get(link)?.sinceCongestionMs(this.#time.nowMs) ?? Infinity;
  }

  #delayMs(faults: LinkFaults): number {
    const delayMs = this.#random.between(faults.delayMsMin, faults.delayMsMax);
    return this.#random.chance(faults.straggleProbability)
      ? delayMs + this.#random.between(0, faults.straggleMsMax)
      : delayMs;
  }

  #deliverAfter(
    delayMs: number,
    from: number,
    to: number,
    channel: NetworkChannel,
    frame: Uint8Array,
  ): void {
    const receiver = this.#endpoints.get(to);
    if (receiver === undefined) return;
    this.#time.schedule(delayMs, () => {
      receiver.process.enter(() => {
        if (this.#endpoints.get(to) !== receiver) return;
        runOnNode(() => {
          receiver.deliver(channel, from, frame);
        });
      });
    });
  }

  /** After a while, both sides learn whether they are connected at that time. */
  announceLater(a: number, b: number): void {
    if (a === b) return;
    this.#time.schedule(this.#defaultFaults.delayMsMax, () => {
      this.#announce(a, b);
      this.#announce(b, a);
    });
  }

  #announce(to: number, about: number): void {
    const isConnected =
      this.#endpoints.has(about) &&
      !this.#blocked.has(linkName(to, about)) &&
      !this.#blocked.has(linkName(about, to));
    const endpoint = this.#endpoints.get(to);
    endpoint?.process.enter(() => {
      if (this.#endpoints.get(to) !== endpoint) return;
      endpoint.announce(about, isConnected ? "connected" : "disconnected");
    });
  }
}

class SimEndpoint implements Network {
  readonly self: number;
  readonly process: SimProcess;
  readonly #network: SimNetwork;
  readonly #handlers = new Map<NetworkChannel, (from: number, frame: Uint8Array) => void>();
  readonly #observers = new Set<(node: number, state: "connected" | "disconnected") => void>();

  readonly #states = new Map<number, "connected" | "disconnected">();
  /** Nodes whose addresses it knows; undefined for all. */
  readonly #known: Set<number> | undefined;

  constructor(
    self: number,
    network: SimNetwork,
    options: { readonly process: SimProcess; readonly knowsAll: boolean },
  ) {
    this.self = self;
    this.process = options.process;
    this.#known = options.knowsAll ? undefined : new Set([self]);
    this.#network = network;
  }

  send(to: number, channel: NetworkChannel, frame: Pieces): void {
    if (this.hasAddress(to)) this.#network.carry(this, to, channel, joined(frame));
  }

  receive(channel: NetworkChannel, handler: (from: number, frame: Uint8Array) => void): void {
    this.#handlers.set(channel, handler);
  }

  /** The number alone is enough. As in a real network, the first attempt to reach a peer is reported. */
  setAddress(node: number): void {
    this.#known?.add(node);
    if (!this.#states.has(node)) this.#network.announceLater(this.self, node);
  }

  hasAddress(node: number): boolean {
    return this.#known?.has(node) !== false;
  }

  sinceCongestionMs(node: number): number {
    return this.#network.sinceCongestionMs(this.self, node);
  }

  onPeerState(handler: (node: number, state: "connected" | "disconnected") => void): Cancel {
    this.#observers.add(handler);
    return () => {
      this.#observers.delete(handler);
    };
  }

  deliver(channel: NetworkChannel, from: number, frame: Uint8Array): void {
    this.#handlers.get(channel)?.(from, frame);
  }

  announce(node: number, state: "connected" | "disconnected"): void {
    if (this.#states.get(node) === state) return;
    this.#states.set(node, state);
    runOnNode(() => {
      for (const observer of this.#observers) observer(node, state);
    });
  }
}

function linkName(from: number, to: number): string {
  return `${from}>${to}`;
}
