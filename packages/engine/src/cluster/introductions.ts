import { assert } from "#base/assert.ts";
import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { NodeId } from "#base/ids.ts";
import { joined, piecesLength, type Pieces } from "#base/pieces.ts";
import { CallFailed, type Calls } from "#runtime/calls.ts";
import type { Cancel, Network, NetworkChannel, Runtime } from "#runtime/ports.ts";

/** One start of a node on its data folder. */
export interface StoreLife {
  /** Counts the starts. */
  readonly incarnation: number;
  /** No other start of any node has it; empty: heard of from a release without marks, or there was none yet. */
  readonly mark: string;
}

/** Remembers lives across restarts; implemented by storage's StoreLives. */
export interface LifeMemory {
  begin(life: StoreLife): Promise<void>;
  hasLived(life: StoreLife): boolean;
  peerLife(peer: NodeId): StoreLife | undefined;
  setPeerLife(peer: NodeId, life: StoreLife): Promise<void>;
}

export interface IntroductionsOptions {
  readonly runtime: Runtime;
  readonly network: Network;
  /** The address at which peers reach this node. */
  readonly address: string;
  readonly calls: Calls;
  readonly lives: LifeMemory;
  /** The latest incarnations that were heard of by heartbeats, also before lives had marks. */
  readonly incarnationsHeard: () => ReadonlyMap<NodeId, number>;
}

const method = "lives.introduce";
const timeoutMs = 2_000;
/**
 * Size limit of frames that wait until one peer knows this life. Beyond it, frames are dropped, as on any
 * network.
 */
const heldBytesMax = 4 * 1024 * 1024;
const noLife: StoreLife = { incarnation: 0, mark: "" };

/** Deliveries that wait for an introduction, in order. */
interface Held {
  readonly deliveries: (() => void)[];
  bytes: number;
}

/**
 * A network for messages that depend on the data folder: votes, acknowledgements, heartbeats. A peer gets
 * none of them until it has written down in which life this node is. This node must also have confirmed that
 * its folder includes the latest life that the peer knew.
 *
 *   us ── introduce{our life, what we think you knew} ─→ peer
 *      ←─ what it knows now ─────────────────────────── (our life, if we were right: written down)
 *
 * - So every node that has heard of a life remembers it. If a folder was restored from an older copy, any of
 *   them detects this before the first vote. The node then stops, because the folder lacks rows acknowledged
 *   since. The same happens to an empty folder under an old node number.
 * - A crash loses no life: each one is on disk in its folder before any peer hears of it.
 * - Folders restored from copies of the same time know each other's lives.
 * - Raft frames from a peer are held back too. A leader relies on what this folder acknowledged, and an older copy may
 *   lack it.
 * - A peer that comes back is reminded of this node. Its folder may be from before this node joined, and without an address it
 *   could never ask whether it is an older copy.
 * - Calls are not held back: they do not depend on the folder, and they carry the introduction itself.
 */
export class Introductions implements Network {
  readonly self: NodeId;
  readonly #options: IntroductionsOptions;
  #life: StoreLife | undefined;
  readonly #introduced = new Set<NodeId>();
  /** Those of them that have come back since. The next heartbeat takes a reminder along. */
  readonly #toRemind = new Set<NodeId>();
  /** Frames that wait until the peer has been told. */
  readonly #held = new Map<NodeId, Held>();
  readonly #abort = new AbortController();
  /**
   * Answers one introduction after another, because two folders with one node number may introduce themselves
   * at the same time.
   */
  #lastAnswer: Promise<unknown> = Promise.resolve();

  constructor(options: IntroductionsOptions) {
    this.#options = options;
    this.self = options.network.self;
    options.calls.handle(method, (from, payload) => {
      const answer = this.#lastAnswer.then(() => this.#answer(from, payload));
      this.#lastAnswer = answer.catch(() => {});
      return answer;
    });
    options.network.onPeerState((peer, state) => {
      if (state === "connected" && this.#introduced.has(peer)) this.#toRemind.add(peer);
    });
  }

  /** Nothing but calls leaves before. */
  async begin(incarnation: number): Promise<void> {
    const life = { incarnation, mark: this.#options.runtime.random.uuid() };
    await this.#options.lives.begin(life);
    this.#life = life;
  }

  close(): void {
    this.#abort.abort(new Error("the node stops"));
  }

  send(to: NodeId, channel: NetworkChannel, frame: Pieces): void {
    const { network } = this.#options;
    if (channel === "call" || to === this.self || this.#introduced.has(to)) {
      network.send(to, channel, frame);
      if (channel === "liveness" && this.#toRemind.delete(to)) void this.#remind(to);
      return;
    }
    this.#hold(to, frame, (copy) => {
      network.send(to, channel, copy);
    });
  }

  receive(channel: NetworkChannel, handler: (from: NodeId, frame: Uint8Array) => void): void {
    const { network } = this.#options;
    if (channel !== "raft") {
      network.receive(channel, handler);
      return;
    }
    network.receive(channel, (from, frame) => {
      if (this.#introduced.has(from)) handler(from, frame);
      else {
        this.#hold(from, frame, (copy) => {
          handler(from, copy);
        });
      }
    });
  }

  /** Holds a frame until the peer knows us. Drops it if the peer has no address: it could not be answered either. */
  #hold(peer: NodeId, frame: Pieces, deliver: (copy: Uint8Array) => void): void {
    if (!this.#options.network.hasAddress(peer)) return;
    let held = this.#held.get(peer);
    if (held === undefined) {
      held = { deliveries: [], bytes: 0 };
      this.#held.set(peer, held);
      void this.#introduce(peer);
    }
    const length = piecesLength(frame);
    if (held.bytes + length > heldBytesMax) return;
    held.bytes += length;
    // The caller may reuse the frame's buffer.
    const copy = Buffer.from(joined(frame));
    held.deliveries.push(() => {
      deliver(copy);
    });
  }

  setAddress(node: NodeId, address: string): void {
    this.#options.network.setAddress(node, address);
  }

  hasAddress(node: NodeId): boolean {
    return this.#options.network.hasAddress(node);
  }

  sinceCongestionMs(node: NodeId): number {
    return this.#options.network.sinceCongestionMs(node);
  }

  onPeerState(handler: (node: NodeId, state: "connected" | "disconnected") => void): Cancel {
    return this.#options.network.onPeerState(handler);
  }

  /** Whether a data folder of this number has been at work in the cluster. */
  hasHeardOf(peer: NodeId): boolean {
    return this.#known(peer).incarnation > 0;
  }

  /**
   * Delivers the held frames when the peer knows us. Drops them if it cannot be told; the next frame tries
   * again.
   */
  async #introduce(to: NodeId): Promise<void> {
    const knowsUs = await this.#tell(to).catch((error: unknown) => {
      const failure = error instanceof CallFailed ? error.reason : undefined;
      // An older release, which knows no lives.
      if (failure === "unknownMethod") return true;
      if (failure !== "disconnected" && !this.#abort.signal.aborted) {
        this.#options.runtime.log.debug("a peer does not know this life yet", { to, error });
      }
      return false;
    });
    const deliveries = this.#held.get(to)?.deliveries ?? [];
    this.#held.delete(to);
    if (!knowsUs) return;
    this.#introduced.add(to);
    for (const deliver of deliveries) deliver();
  }

  /**
   * The answer is no verdict on this folder. Heartbeats have gone ahead, so a peer that did not know this life takes it for one
   * without a mark.
   */
  async #remind(to: NodeId): Promise<void> {
    await this.#ask(to, noLife).catch((error: unknown) => {
      const failure = error instanceof CallFailed ? error.reason : undefined;
      // One that is away is reminded when it comes back.
      if (failure !== "disconnected" && failure !== "unknownMethod") this.#toRemind.add(to);
    });
  }

  /** Tells the peer this life and this address. Returns the latest life that it knows then. */
  async #ask(to: NodeId, thought: StoreLife): Promise<StoreLife> {
    const { calls, address } = this.#options;
    const request = writeLife(writeLife(new ByteWriter(), this.#ownLife), thought)
      .string(address)
      .finish();
    const answer = await calls.call(to, method, request, { timeoutMs, signal: this.#abort.signal });
    return readLife(new ByteReader(answer));
  }

  get #ownLife(): StoreLife {
    assert(this.#life !== undefined, "a life begins before anybody hears of it");
    return this.#life;
  }

  async #tell(to: NodeId): Promise<boolean> {
    const { lives, runtime } = this.#options;
    const life = this.#ownLife;
    let thought = noLife;
    for (;;) {
      const known = await this.#ask(to, thought);
      if (isSame(known, life)) return true;
      const isOurs =
        known.mark === "" ? known.incarnation < life.incarnation : lives.hasLived(known);
      if (!isOurs) {
        runtime.fatal(
          `the data folder is an older copy, or not the one that node ${this.self} had: node ${to} has worked with start ${known.incarnation} of it, which this folder does not know. It may lack rows that were acknowledged. Set it aside and let this machine join as a new node, or put copies of one time back on all nodes: see docs/operations/backup.md`,
        );
      }
      thought = known;
    }
  }

  /** Writes the peer's life down, if the peer knew which one was the latest here. */
  async #answer(from: NodeId, payload: Uint8Array): Promise<Uint8Array> {
    const reader = new ByteReader(payload);
    const life = readLife(reader);
    const thought = readLife(reader);
    const address = reader.string();
    const { network, lives } = this.#options;
    const known = this.#known(from);
    if (isSame(known, thought) && !isSame(known, life)) await lives.setPeerLife(from, life);
    const latest = this.#known(from);
    // The peer may have joined or moved while this node was away, so it knows its address best. A peer whose
    // life is not confirmed yet cannot get the answer in any other way.
    if (isSame(latest, life) || !network.hasAddress(from)) network.setAddress(from, address);
    return writeLife(new ByteWriter(), latest).finish();
  }

  #known(peer: NodeId): StoreLife {
    const { lives, incarnationsHeard } = this.#options;
    const life = lives.peerLife(peer) ?? noLife;
    const incarnation = incarnationsHeard().get(peer) ?? 0;
    // A later life without a mark: the peer, or this node, ran an older release meanwhile.
    return incarnation > life.incarnation ? { incarnation, mark: "" } : life;
  }
}

function isSame(a: StoreLife, b: StoreLife): boolean {
  return a.incarnation === b.incarnation && a.mark === b.mark;
}

function writeLife(writer: ByteWriter, life: StoreLife): ByteWriter {
  return writer.varint(life.incarnation).string(life.mark);
}

function readLife(reader: ByteReader): StoreLife {
  return { incarnation: reader.varint(), mark: reader.string() };
}
