import { assert } from "#base/assert.ts";
import { MalformedBytes } from "#base/byte-reader.ts";
import { addMs, isBefore, laterTimestamp, type Timestamp } from "#base/hlc.ts";
import type { NodeId } from "#base/ids.ts";
import type { HlcClock } from "#range/hlc-clock.ts";
import type { ReceivedSupport, StoreLiveness } from "#range/store-liveness.ts";
import type { Coordinator, CoordinatorFate } from "#range/transaction-id.ts";
import { isCongested } from "#runtime/congestion.ts";
import type { Cancel, Network, Runtime } from "#runtime/ports.ts";
import { Pulse } from "#runtime/pulse.ts";
import type { LivenessState } from "./cluster-view.ts";
import {
  decodeLivenessFrame,
  encodeLivenessFrame,
  type HeartbeatFrame,
  type SupportFrame,
} from "./liveness-frames.ts";
import type { NodeReport } from "./node-figures.ts";
import { PeerClocks } from "./peer-clocks.ts";

export const heartbeatPeriodMs = 500;
export const supportMs = 3_000;
/** Silent for longer than this, a node is no longer waited for. */
const liveSilenceMsMax = 1_500;
/** Others end the transactions of a node that was silent for longer, if they wait for them. */
const goneSilenceMsMin = 5_000;
/** A heartbeat should have come by then. */
const lateMs = 750;
/** How often to check for lapsed support while a peer is late. */
const checkPeriodMs = 200;

/** What must survive a restart; implemented by storage's NodeState. */
export interface SupportMemory {
  nextIncarnation(): Promise<number>;
  /** The incarnation of each peer that this node last supported. */
  peerIncarnations(): ReadonlyMap<NodeId, number>;
  setPeerIncarnation(peer: NodeId, incarnation: number): Promise<void>;
}

export interface LivenessTableOptions {
  readonly runtime: Runtime;
  readonly hlc: HlcClock;
  readonly network: Network;
  readonly memory: SupportMemory;
  /** This node's own figures, asked for with each heartbeat. */
  readonly report: () => NodeReport;
}

/** What is known of a peer's present life. Times are from this node's clock. */
export interface PeerLife {
  readonly state: LivenessState;
  /** Wall clock; 0 when never. */
  readonly lastHeardMs: number;
  readonly report: NodeReport | undefined;
  readonly clockOffsetMs: number;
  readonly roundTripMs: number;
}

interface GivenSupport {
  readonly incarnation: number;
  readonly epoch: number;
  until: Timestamp;
}

const warningPeriodMs = 10_000;

interface Peer {
  given: GivenSupport | undefined;
  received: ReceivedSupport | undefined;
  /** The highest incarnation that may get support. It is written to disk first. */
  incarnation: number;
  incarnationHeard: number;
  /** According to the peer's latest message in this life. */
  mayVote: boolean;
  isStoring: boolean;
  /** Its heartbeats since it last answered one of ours. */
  unansweringCount: number;
  heardAtMonotonicMs: number;
  heardAtWallMs: number;
  /** When it last reported a congestion, by the monotonic clock. */
  congestedAtMs: number;
  report: NodeReport | undefined;
  /** A heartbeat that will be answered together with our own next one. */
  owed: { readonly sentAtMs: number; readonly heardAtMs: number } | undefined;
}

/**
 * The heartbeats between this store and all others, and the support that they grant.
 *
 *   peer ── heartbeat{incarnation, until = its clock + 3 s} ─→ us: we support it until exactly then
 *        ←─ support{epoch, until} ──────────────────────────
 *
 * - New support is answered at once. Renewed support is answered with our own next heartbeat, so an idle node
 *   handles half as many messages.
 * - Support ends only when our clock has passed `until`, or when the peer shows a newer incarnation: its
 *   earlier life then holds no lease any more.
 * - An incarnation is written to disk here before it gets support. So after a restart we know whom our
 *   earlier life may still support, and we vote for nobody until that has ended.
 * - Messages from a peer whose clock is too far ahead are ignored.
 */
export class LivenessTable implements StoreLiveness {
  readonly clocks: PeerClocks;
  readonly fullPeers = new Set<NodeId>();
  readonly #runtime: Runtime;
  readonly #hlc: HlcClock;
  readonly #network: Network;
  readonly #memory: SupportMemory;
  readonly #report: () => NodeReport;
  readonly #incarnation: number;
  readonly #openedAtMonotonicMs: number;
  readonly #warnedAtMs = new Map<NodeId, number>();
  readonly #peers = new Map<NodeId, Peer>();
  /** By node, the latest life that was asked about without having been heard. */
  readonly #unheard = new Map<NodeId, { readonly incarnation: number; readonly sinceMs: number }>();
  readonly #recipients = new Set<NodeId>();
  readonly #withdrawnHandlers = new Set<(node: NodeId) => void>();
  readonly #heardHandlers = new Set<(node: NodeId) => void>();
  readonly #changeHandlers = new Set<() => void>();
  readonly #stops: Cancel[] = [];
  /**
   * Nodes that an earlier life of this store supported. We do not vote while one of them may still rely on
   * that.
   */
  readonly #unresolved: Set<NodeId>;
  readonly #supportedBefore: ReadonlyMap<NodeId, number>;
  readonly #votesFrom: Timestamp;
  #epochCount = 0;
  #statesShown = new Map<NodeId, LivenessState>();
  readonly #checks: Pulse;

  private constructor(options: LivenessTableOptions, incarnation: number) {
    this.#runtime = options.runtime;
    this.#hlc = options.hlc;
    this.#network = options.network;
    this.#memory = options.memory;
    this.#report = options.report;
    this.clocks = new PeerClocks(options.runtime.clock);
    options.hlc.wallClockErrorMs = () => this.clocks.ownErrorMs;
    this.#incarnation = incarnation;
    this.#openedAtMonotonicMs = options.runtime.clock.monotonicMs();
    this.#checks = new Pulse(options.runtime.clock, checkPeriodMs, () => this.#check());
    this.#supportedBefore = new Map(options.memory.peerIncarnations());
    this.#unresolved = new Set(this.#supportedBefore.keys());
    // Support reaches so far beyond the clock of the heartbeat that asked for it.
    this.#votesFrom = addMs(options.hlc.earlierLives, supportMs);
    for (const [node, known] of options.memory.peerIncarnations()) {
      this.#peer(node).incarnation = known;
    }
  }

  static async open(options: LivenessTableOptions): Promise<LivenessTable> {
    return new LivenessTable(options, await options.memory.nextIncarnation());
  }

  /** This node's figures, as its heartbeats say them. */
  ownReport(): NodeReport {
    return this.#report();
  }

  get incarnation(): number {
    return this.#incarnation;
  }

  start(): void {
    this.#network.receive("liveness", (from, frame) => {
      this.#receive(from, frame);
    });
    this.#stops.push(
      this.#network.onPeerState((node, state) => {
        if (state === "connected" && this.#recipients.has(node)) this.#sendHeartbeat(node);
      }),
      this.#runtime.clock.every(heartbeatPeriodMs, () => {
        for (const node of this.#recipients) this.#sendHeartbeat(node);
        if (this.#check()) this.#checks.start();
      }),
      () => {
        this.#checks.stop();
      },
    );
    for (const node of this.#recipients) this.#sendHeartbeat(node);
  }

  close(): void {
    for (const stop of this.#stops) stop();
    this.#stops.length = 0;
    this.#network.receive("liveness", () => {});
  }

  /** Sends a heartbeat out of turn. */
  reportNow(): void {
    if (this.#stops.length > 0) for (const node of this.#recipients) this.#sendHeartbeat(node);
  }

  /** Heartbeats go to these nodes from now on. */
  addRecipient(node: NodeId): void {
    if (node === this.#network.self || this.#recipients.has(node)) return;
    this.#recipients.add(node);
    if (this.#stops.length > 0) this.#sendHeartbeat(node);
  }

  supportGivenTo(node: NodeId): number {
    const given = this.#peers.get(node)?.given;
    if (given === undefined || isBefore(given.until, this.#hlc.now())) return 0;
    return given.epoch;
  }

  supportReceivedFrom(node: NodeId): ReceivedSupport | undefined {
    return this.#peers.get(node)?.received;
  }

  supportersBeyond(instant: Timestamp): string {
    let named = "";
    for (const [node, { received }] of this.#peers) {
      if (received !== undefined && isBefore(instant, received.until)) {
        named += `${node}:${received.epoch} `;
      }
    }
    return named;
  }

  mayVote(): boolean {
    return this.#unresolved.size === 0 || isBefore(this.#votesFrom, this.#hlc.now());
  }

  mayPeerVote(node: NodeId): boolean {
    return this.#peers.get(node)?.mayVote === true;
  }

  isLive(node: NodeId): boolean {
    if (node === this.#network.self) return true;
    const peer = this.#peers.get(node);
    return peer !== undefined && this.#stateOf(peer) === "live";
  }

  /** Whether the node is heard, but has answered none of this one's heartbeats for seconds. */
  isDeaf(node: NodeId): boolean {
    return (this.#peers.get(node)?.unansweringCount ?? 0) * heartbeatPeriodMs > 2 * supportMs;
  }

  fateOf({ nodeId, incarnation }: Coordinator): CoordinatorFate {
    if (nodeId === this.#network.self) return incarnation < this.#incarnation ? "ended" : "present";
    const peer = this.#peers.get(nodeId);
    const latest = peer === undefined ? -1 : Math.max(peer.incarnation, peer.incarnationHeard);
    if (incarnation < latest) return "ended";
    const knownMs = incarnation === latest ? Infinity : this.#knownMs({ nodeId, incarnation });
    return Math.min(knownMs, this.silentMs(nodeId)) > goneSilenceMsMin ? "silent" : "present";
  }

  /**
   * For how long this node has known of a life that it has never heard. Its first heartbeat may be on the way. But it may also
   * be over long since, and have left locks that came here with a lease.
   */
  #knownMs({ nodeId, incarnation }: Coordinator): number {
    const nowMs = this.#runtime.clock.monotonicMs();
    const known = this.#unheard.get(nodeId);
    if (known !== undefined && incarnation <= known.incarnation) return nowMs - known.sinceMs;
    this.#unheard.set(nodeId, { incarnation, sinceMs: nowMs });
    return 0;
  }

  get peers(): Iterable<NodeId> {
    return this.#peers.keys();
  }

  /** Since when nothing was heard from it; for one that was never heard from, since this node started. */
  silentMs(node: NodeId): number {
    if (node === this.#network.self) return 0;
    const heardAtMs = this.#peers.get(node)?.heardAtMonotonicMs ?? 0;
    return this.#runtime.clock.monotonicMs() - Math.max(heardAtMs, this.#openedAtMonotonicMs);
  }

  sinceCongestionMs(node: NodeId): number {
    const network = this.#network;
    if (node !== network.self) {
      const reportedAtMs = this.#peers.get(node)?.congestedAtMs ?? -Infinity;
      const reportAgeMs = this.#runtime.clock.monotonicMs() - reportedAtMs;
      return Math.min(reportAgeMs, network.sinceCongestionMs(node));
    }
    let sinceMs = Infinity;
    for (const peer of this.#recipients)
      sinceMs = Math.min(sinceMs, network.sinceCongestionMs(peer));
    return sinceMs;
  }

  isCongestedTo(node: NodeId): boolean {
    return isCongested(this.#network.sinceCongestionMs(node));
  }

  life(node: NodeId): PeerLife {
    const peer = this.#peers.get(node);
    if (peer === undefined || peer.heardAtWallMs === 0) {
      return {
        state: "unknown",
        lastHeardMs: 0,
        report: undefined,
        clockOffsetMs: 0,
        roundTripMs: 0,
      };
    }
    const best = this.clocks.bestSample(node);
    return {
      state: this.#stateOf(peer),
      lastHeardMs: peer.heardAtWallMs,
      report: peer.report,
      clockOffsetMs: best?.offsetMs ?? 0,
      roundTripMs: best?.roundTripMs ?? 0,
    };
  }

  /** As the peer has reported them. Undefined if it takes no writes: it is down, hears nothing, or has no room. */
  overdueBytesOf(node: NodeId): number | undefined {
    const report = this.#peers.get(node)?.report;
    const isAtWork = this.isLive(node) && !this.isDeaf(node) && !this.fullPeers.has(node);
    return isAtWork ? (report?.overdueBytes ?? 0) : undefined;
  }

  #stateOf(peer: Peer): LivenessState {
    if (peer.heardAtWallMs === 0) return "unknown";
    const silentMs = this.#runtime.clock.monotonicMs() - peer.heardAtMonotonicMs;
    if (silentMs <= liveSilenceMsMax) return "live";
    return silentMs <= supportMs ? "suspect" : "dead";
  }

  /** Whether this node's clock is close to the limit, by those of live peers. */
  isClockOff(): boolean {
    const live = [...this.#peers].filter(([, peer]) => this.#stateOf(peer) === "live");
    return this.clocks.isNearLimit(live.map(([node]) => node));
  }

  onSupportWithdrawn(handler: (node: NodeId) => void): Cancel {
    this.#withdrawnHandlers.add(handler);
    return () => {
      this.#withdrawnHandlers.delete(handler);
    };
  }

  /** Called with the sender of each liveness frame: how a node that is not known yet is noticed. */
  onHeard(handler: (node: NodeId) => void): Cancel {
    this.#heardHandlers.add(handler);
    return () => {
      this.#heardHandlers.delete(handler);
    };
  }

  /** Called when the state of a peer's life, the health it reports, or the epoch of its support changed. */
  onChange(handler: () => void): Cancel {
    this.#changeHandlers.add(handler);
    return () => {
      this.#changeHandlers.delete(handler);
    };
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    let frame: HeartbeatFrame | SupportFrame;
    try {
      frame = decodeLivenessFrame(bytes);
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error;
      this.#runtime.log.warn("malformed liveness frame", { from, reason: error.message });
      return;
    }
    if (frame.kind === "support" && frame.incarnation === this.#incarnation)
      this.clocks.note(from, frame);
    if (!this.#hlc.receive(frame.clock)) {
      this.#warnUnheard(from, frame.clock);
      return;
    }
    const peer = this.#peer(from);
    peer.heardAtMonotonicMs = this.#runtime.clock.monotonicMs();
    peer.heardAtWallMs = this.#runtime.clock.wallMs();
    if (frame.kind === "heartbeat") this.#onHeartbeat(from, peer, frame);
    else this.#onSupport(peer, frame);
    for (const handler of this.#heardHandlers) handler(from);
    this.#announceChanges();
  }

  #warnUnheard(peer: NodeId, clock: Timestamp): void {
    const nowMs = this.#runtime.clock.monotonicMs();
    if (nowMs - (this.#warnedAtMs.get(peer) ?? -Infinity) < warningPeriodMs) return;
    this.#warnedAtMs.set(peer, nowMs);
    const errorMs = Math.round(this.clocks.ownErrorMs);
    if (errorMs !== 0) {
      this.#runtime.log.warn("this node's clock is wrong; a heartbeat is not heard", {
        peer,
        errorMs,
      });
      return;
    }
    const problem = this.#hlc.isTooFarAhead(clock)
      ? "peer clock is too far ahead; its heartbeat is not heard"
      : "this node or its disk was too slow to store its clock bound; a heartbeat is not heard";
    this.#runtime.log.warn(problem, { peer, aheadMs: clock.wallMs - this.#hlc.wallMs() });
  }

  #onHeartbeat(from: NodeId, peer: Peer, frame: HeartbeatFrame): void {
    if (frame.incarnation < peer.incarnation) return;
    // A peer that has just come up missed our last heartbeat, and leases wait for its support.
    if (frame.incarnation !== peer.incarnationHeard && this.#recipients.has(from)) {
      this.#sendHeartbeat(from);
    }
    if (frame.incarnation !== peer.incarnationHeard) {
      peer.mayVote = false;
      // Its clock may have been set right in between.
      this.clocks.dropSamples(from);
    }
    peer.incarnationHeard = frame.incarnation;
    peer.unansweringCount++;
    const wasHealth = peer.report?.health;
    peer.report = frame.report;
    if (frame.report.isCongested) peer.congestedAtMs = peer.heardAtMonotonicMs;
    if (frame.report.diskUsedFraction >= 1) this.fullPeers.add(from);
    else this.fullPeers.delete(from);
    if (wasHealth !== frame.report.health) this.#announce();
    if (frame.incarnation > peer.incarnation) {
      this.#store(from, peer, frame);
      return;
    }
    this.#support(from, peer, frame);
  }

  /** A new life of the peer: written down first, supported then. */
  #store(from: NodeId, peer: Peer, frame: HeartbeatFrame): void {
    if (peer.isStoring) return;
    peer.isStoring = true;
    this.#memory.setPeerIncarnation(from, frame.incarnation).then(
      () => {
        peer.isStoring = false;
        peer.incarnation = frame.incarnation;
        this.#support(from, peer, frame);
      },
      (error: unknown) => this.#runtime.fatal("cannot store a peer's incarnation", error),
    );
  }

  #support(from: NodeId, peer: Peer, frame: HeartbeatFrame): void {
    const now = this.#hlc.now();
    const asked = addMs(frame.clock, supportMs);
    const until = isBefore(frame.until, asked) ? frame.until : asked;
    let given = peer.given;
    if (given !== undefined && given.incarnation !== frame.incarnation) {
      peer.given = undefined;
      given = undefined;
      this.#announceWithdrawn(from);
    } else if (given !== undefined && isBefore(given.until, now)) {
      given = undefined;
    }
    // A peer in the life that an earlier life of ours supported may lead by that support still: its
    // replicas' promises to it died with us. Only a newer life of it has certainly ended the old lease.
    if (frame.incarnation > (this.#supportedBefore.get(from) ?? 0)) this.#unresolved.delete(from);
    if (given === undefined) {
      peer.given = { incarnation: frame.incarnation, epoch: this.#nextEpoch(), until };
      this.#sendSupport(from, peer, frame.sentAtMs);
      return;
    }
    given.until = laterTimestamp(given.until, until);
    if (this.#recipients.has(from)) {
      peer.owed = { sentAtMs: frame.sentAtMs, heardAtMs: this.#runtime.clock.monotonicMs() };
    } else this.#sendSupport(from, peer, frame.sentAtMs);
  }

  /** Sends the peer the answer that it is owed, if it is still supported. */
  #settle(to: NodeId, peer: Peer): void {
    const { owed } = peer;
    peer.owed = undefined;
    if (owed === undefined || peer.given === undefined) return;
    // Do not count the time that the answer waited here as round trip.
    const heldMs = this.#runtime.clock.monotonicMs() - owed.heardAtMs;
    this.#sendSupport(to, peer, owed.sentAtMs + heldMs);
  }

  #sendSupport(to: NodeId, peer: Peer, echoedSentAtMs: number): void {
    const given = peer.given;
    assert(given !== undefined, "support is announced before it is given");
    this.#network.send(
      to,
      "liveness",
      encodeLivenessFrame({
        kind: "support",
        incarnation: given.incarnation,
        clock: this.#hlc.now(),
        epoch: given.epoch,
        until: given.until,
        echoedSentAtMs,
        wallMs: this.#runtime.clock.wallMs(),
        mayVote: this.mayVote(),
      }),
    );
  }

  #onSupport(peer: Peer, frame: SupportFrame): void {
    if (frame.incarnation !== this.#incarnation) return;
    peer.unansweringCount = 0;
    peer.mayVote = frame.mayVote;
    const known = peer.received;
    if (known === undefined || frame.epoch > known.epoch) {
      peer.received = { epoch: frame.epoch, until: frame.until };
      this.#announce();
    } else if (frame.epoch === known.epoch && isBefore(known.until, frame.until)) {
      peer.received = { epoch: known.epoch, until: frame.until };
    }
  }

  /** Returns whether a peer is late, so that its support may lapse soon. */
  #check(): boolean {
    const now = this.#hlc.now();
    for (const [node, peer] of this.#peers) {
      if (peer.given !== undefined && isBefore(peer.given.until, now)) {
        peer.given = undefined;
        this.#announceWithdrawn(node);
      }
    }
    this.#announceChanges();
    const nowMs = this.#runtime.clock.monotonicMs();
    for (const [node, peer] of this.#peers) {
      const state = this.#statesShown.get(node);
      const isSettled = peer.given === undefined && state !== "live" && state !== "suspect";
      if (!isSettled && nowMs - peer.heardAtMonotonicMs > lateMs) return true;
    }
    return false;
  }

  #sendHeartbeat(to: NodeId): void {
    const clock = this.#hlc.now();
    const report = this.#report();
    const isQueueing = isCongested(this.sinceCongestionMs(this.#network.self));
    this.#network.send(
      to,
      "liveness",
      encodeLivenessFrame({
        kind: "heartbeat",
        incarnation: this.#incarnation,
        clock,
        until: addMs(clock, supportMs),
        sentAtMs: this.#runtime.clock.monotonicMs(),
        report: isQueueing ? { ...report, isCongested: true } : report,
      }),
    );
    const peer = this.#peers.get(to);
    if (peer !== undefined) this.#settle(to, peer);
  }

  #peer(node: NodeId): Peer {
    let peer = this.#peers.get(node);
    if (peer === undefined) {
      peer = {
        given: undefined,
        received: undefined,
        incarnation: 0,
        incarnationHeard: 0,
        mayVote: false,
        isStoring: false,
        unansweringCount: 0,
        heardAtMonotonicMs: 0,
        heardAtWallMs: 0,
        congestedAtMs: -Infinity,
        report: undefined,
        owed: undefined,
      };
      this.#peers.set(node, peer);
    }
    return peer;
  }

  /** Unique over all lives of this store: the incarnation above a count. */
  #nextEpoch(): number {
    this.#epochCount++;
    return this.#incarnation * 2 ** 24 + this.#epochCount;
  }

  #announceWithdrawn(node: NodeId): void {
    for (const handler of this.#withdrawnHandlers) handler(node);
  }

  #announceChanges(): void {
    let changed = false;
    for (const [node, peer] of this.#peers) {
      const state = this.#stateOf(peer);
      if (this.#statesShown.get(node) === state) continue;
      this.#statesShown.set(node, state);
      changed = true;
      // Samples from a time in which the peer was not heard may be of a clock that has been set right since.
      this.clocks.dropSamples(node);
      this.#runtime.log.info("peer state", { peer: node, state });
    }
    if (changed) this.#announce();
  }

  #announce(): void {
    for (const handler of this.#changeHandlers) handler();
  }
}
