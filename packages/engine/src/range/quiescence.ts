import { addMs } from "#base/hlc.ts";
import type { NodeId } from "#base/ids.ts";
import type { Cancel, Clock } from "#runtime/ports.ts";
import type { HlcClock } from "./hlc-clock.ts";
import type { ReplicaIndex } from "./replica-index.ts";
import { replicasPerTurn } from "./replica-turns.ts";
import type { Replica } from "./replica.ts";
import type { StoreLiveness } from "./store-liveness.ts";

export interface QuiescenceOptions {
  readonly clock: Clock;
  readonly nodeId: NodeId;
  readonly hlc: HlcClock;
  readonly liveness: StoreLiveness;
  readonly index: ReplicaIndex;
  /** Called when the replica goes to sleep. */
  readonly dozed: (replica: Replica) => void;
}

/**
 * A sleeping leader wakes up if its lease would end within this time, because a peer has stopped renewing its
 * support.
 */
const leaseRenewalMs = 1_200;
/** How often the leases of sleeping leaders are checked. */
const renewalPeriodMs = 500;
/** Length of a Raft tick. Only awake replicas are ticked. */
const tickMs = 100;
/** Leaders that are awake for a returning peer at one time. Thousands at once would hold up all statements for seconds. */
const wokenAtOnce = 256;
/** One that stays awake for longer has work of its own, and makes room for the next. */
const wokenMsMax = 2_000;

/**
 * Decides which replicas are ticked, and wakes sleeping leaders when their lease is about to end or when a
 * member returns.
 *
 * If all replicas sleep, there are no ticks. A sleeping replica costs nothing: its lease depends on the
 * support of peers' stores, and while that is unbroken, only replicas that fell asleep since the last check
 * are checked.
 *
 * Raft's time must not run ahead of its work. So a turn of the event loop ticks no more replicas than it processes, and a round of ticks
 * ends before the next one begins. Otherwise, where thousands are awake on a slow node, each election would time out before its
 * messages have left, and would keep the node too busy for the next one.
 */
export class Quiescence {
  readonly #options: QuiescenceOptions;
  readonly #awake = new Set<Replica>();
  /** Replicas that fell asleep since the last check of leases. */
  readonly #dozed = new Set<Replica>();
  /** Leaders that have yet to be woken for a returning peer, and since when the others are. */
  readonly #toWake = new Set<Replica>();
  readonly #woken = new Map<Replica, number>();
  /** The peers whose support was long enough at that check. */
  #supporters = "";
  /** Live peers when a life last changed, each with its stretch of support. */
  #livePeers: ReadonlyMap<NodeId, string> = new Map();
  #isStarted = false;
  #isRoundUnderWay = false;
  #stopTicks: Cancel | undefined;

  constructor(options: QuiescenceOptions) {
    this.#options = options;
  }

  /** Starts ticking and checking leases. The returned function stops it. */
  start(): Cancel {
    this.#isStarted = true;
    const stopRenewals = this.#options.clock.every(renewalPeriodMs, () => {
      this.#renewLeases();
    });
    this.#keepTicking();
    return () => {
      this.#isStarted = false;
      stopRenewals();
      this.#stopTicking();
    };
  }

  /** Ticks the replica until it sleeps. */
  add(replica: Replica): void {
    this.#awake.add(replica);
    this.#keepTicking();
  }

  forget(replica: Replica): void {
    this.#awake.delete(replica);
    this.#dozed.delete(replica);
    this.#toWake.delete(replica);
    this.#woken.delete(replica);
  }

  /** Stops ticking all replicas until something happens to them. */
  clear(): void {
    this.#awake.clear();
  }

  #keepTicking(): void {
    if (!this.#isStarted || this.#awake.size === 0) return;
    this.#stopTicks ??= this.#options.clock.every(tickMs, () => {
      this.#tick();
    });
  }

  #stopTicking(): void {
    this.#stopTicks?.();
    this.#stopTicks = undefined;
  }

  #tick(): void {
    if (this.#isRoundUnderWay) return;
    this.#isRoundUnderWay = true;
    this.#tickSome([...this.#awake], 0);
  }

  #tickSome(round: readonly Replica[], from: number): void {
    const { clock, index, dozed } = this.#options;
    if (!this.#isStarted) return;
    const to = from + replicasPerTurn;
    for (const replica of round.slice(from, to)) {
      if (!this.#awake.has(replica)) continue;
      if (replica.raft.isQuiescent) {
        this.#awake.delete(replica);
        this.#dozed.add(replica);
        dozed(replica);
      } else {
        replica.tick();
        index.note(replica);
      }
    }
    if (to < round.length) {
      clock.soon(() => {
        this.#tickSome(round, to);
      });
      return;
    }
    this.#isRoundUnderWay = false;
    this.#wakeSome();
    if (this.#awake.size === 0) this.#stopTicking();
  }

  #wakeSome(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [replica, sinceMs] of this.#woken) {
      if (replica.raft.isQuiescent || nowMs - sinceMs >= wokenMsMax) this.#woken.delete(replica);
    }
    for (const replica of this.#toWake) {
      if (this.#woken.size >= wokenAtOnce) return;
      this.#toWake.delete(replica);
      if (replica.raft.role !== "leader") continue;
      this.#woken.set(replica, nowMs);
      replica.wake();
      this.add(replica);
    }
  }

  #renewLeases(): void {
    const { hlc, liveness, nodeId, index } = this.#options;
    const soon = addMs(hlc.now(), leaseRenewalMs);
    const supporters = liveness.supportersBeyond(soon);
    const isSteady = supporters === this.#supporters;
    this.#supporters = supporters;
    for (const replica of isSteady ? this.#dozed : index.ledBy(nodeId)) replica.renewLease(soon);
    this.#dozed.clear();
  }

  /**
   * Call it when a peer's life has changed. Sleeping leaders then, by turns, let a returning peer catch up and count its
   * support again. One whose lease depends on that does not wait for its turn (`#renewLeases`). A peer that was only late, without losing its support, missed nothing: waking all leaders
   * for it would only make busy nodes busier.
   */
  livesChanged(): void {
    const { nodeId, index } = this.#options;
    const returned = this.#returnedPeers();
    if (returned.size === 0) return;
    for (const replica of index.ledBy(nodeId)) {
      const members = replica.descriptor?.replicas ?? [];
      if (members.some((member) => returned.has(member.nodeId))) this.#toWake.add(replica);
    }
    this.#wakeSome();
  }

  #returnedPeers(): ReadonlySet<NodeId> {
    const { liveness } = this.#options;
    const livePeers = new Map<NodeId, string>();
    const returned = new Set<NodeId>();
    for (const peer of liveness.peers) {
      const before = this.#livePeers.get(peer);
      if (!liveness.isLive(peer)) {
        if (before !== undefined) livePeers.set(peer, before);
        continue;
      }
      const received = liveness.supportReceivedFrom(peer)?.epoch ?? 0;
      const stretches = `${liveness.supportGivenTo(peer)} ${received}`;
      livePeers.set(peer, stretches);
      if (before !== stretches) returned.add(peer);
    }
    this.#livePeers = livePeers;
    return returned;
  }
}
