import { MalformedBytes } from "#base/byte-reader.ts";
import { addMs, isBefore, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { NodeId, RangeId } from "#base/ids.ts";
import type { Network, Runtime } from "#runtime/ports.ts";
import { Pulse } from "#runtime/pulse.ts";
import {
  decodeClosedFrame,
  encodeClosedFrame,
  type ClosedFrame,
  type LeasePosition,
} from "./closed-timestamp-frames.ts";
import type { HlcClock } from "./hlc-clock.ts";
import type { Replica } from "./replica.ts";
import type { StoreLiveness } from "./store-liveness.ts";

/** How far behind its clock a leaseholder closes. Only transactions that take longer to write notice it. */
export const closedLagMs = 3_000;
const periodMs = 200;
/**
 * How often peers are told the time while nothing else changes. Store heartbeats have the same rhythm, so
 * both share a message. Messages are most of an idle node's work.
 */
const quietPeriodMs = 500;

export interface ClosedTimestampsOptions {
  readonly runtime: Runtime;
  readonly hlc: HlcClock;
  readonly network: Network;
  readonly nodeId: NodeId;
  readonly replica: (rangeId: RangeId) => Replica | undefined;
  readonly liveness: Pick<StoreLiveness, "isLive" | "supportersBeyond">;
}

/** A range that this node closes. */
interface ClosingRange extends LeasePosition {
  readonly replica: Replica;
}

/** What a peer has closed. */
interface PeerState {
  readonly incarnation: number;
  sequence: number;
  closed: Timestamp;
  readonly places: Map<RangeId, LeasePosition>;
}

/**
 * Closed timestamps. A leaseholder guarantees that neither it nor a later leaseholder will write to a range
 * at or below a given time. A replica that has applied everything before may then serve reads at or below it
 * by itself.
 *
 * A node closes all its ranges at one time, `closedLagMs` behind its clock, up to five times a second. It
 * sends its peers that time and the changes to its list of ranges. So for thousands of idle ranges it sends
 * one small frame. The list has a log position for each range.
 *
 * Why every write at or below the closed time has been applied at that position, or will meet an intent that
 * has:
 *
 * - Commands proposed later were evaluated under a latch that is later than the closed time. A range with an
 *   older latch leaves the list until that latch is released.
 * - A later leaseholder writes above the start of its lease, and this one still held its lease after the
 *   closed time.
 * - A transaction across ranges may turn an intent into a version at a time that is already closed. But the
 *   intent is older than the version, so it was written before the position, and readers stop at intents.
 */
export class ClosedTimestamps {
  readonly #options: ClosedTimestampsOptions;
  readonly #incarnation: number;
  readonly #closing = new Map<RangeId, ClosingRange>();
  /** Replicas to which something has happened since the last round. */
  #touched = new Set<Replica>();
  readonly #peers = new Map<NodeId, PeerState>();
  /** Peers that have a replica of any range that was ever in the list. */
  readonly #listeners = new Set<NodeId>();
  #lost = new Set<NodeId>();
  #closed: Timestamp = zeroTimestamp;
  #sequence = 0;
  /** The supporters in the last round. */
  #supporters = "";
  /** Runs rounds while something happens to ranges. */
  readonly #rounds: Pulse;
  #isClosed = false;

  constructor(options: ClosedTimestampsOptions) {
    this.#options = options;
    this.#incarnation = options.runtime.random.integer(2 ** 32);
    this.#rounds = new Pulse(options.runtime.clock, periodMs, () => {
      this.#round(false);
      return this.#touched.size > 0;
    });
  }

  /** Starts receiving and sending. The returned function stops it. */
  start(): () => void {
    const { runtime, network } = this.#options;
    network.receive("closed", (from, frame) => {
      this.#receive(from, frame);
    });
    const stop = runtime.clock.every(quietPeriodMs, () => {
      this.#round(true);
    });
    return () => {
      stop();
      this.#rounds.stop();
      this.#isClosed = true;
    };
  }

  /**
   * Call this when something was proposed to the replica, when it applied something, or when its lease
   * changed.
   */
  touch(replica: Replica): void {
    this.#touched.add(replica);
    if (!this.#isClosed) this.#rounds.start();
  }

  /**
   * The closed time of the replica's range, as far as the replica has applied the log. Also counts what this
   * node itself closed: it may be the only node left, and may not hold the lease any more.
   */
  of(replica: Replica): Timestamp {
    const own = this.#closing.get(replica.rangeId);
    const isOwn = own?.replica === replica && replica.hasApplied(own);
    let closed = isOwn ? this.#closed : zeroTimestamp;
    for (const peer of this.#peers.values()) {
      const place = peer.places.get(replica.rangeId);
      if (place === undefined || !isBefore(closed, peer.closed)) continue;
      if (replica.hasApplied(place)) closed = peer.closed;
    }
    return closed;
  }

  #round(isTimeTold: boolean): void {
    const { hlc, liveness } = this.#options;
    // Use a new timestamp, not the latest one given out, which stands still on an idle node.
    const now = hlc.now();
    const closed = laterTimestamp(this.#closed, addMs(now, -closedLagMs));
    const changed = new Map<RangeId, LeasePosition>();
    const gone: RangeId[] = [];
    const touched = this.#touched;
    this.#touched = new Set();
    for (const replica of touched) this.#look(replica, closed, { changed, gone });
    // A lease without changes stays valid for as long as the support that it depends on.
    const supporters = liveness.supportersBeyond(now);
    if (supporters !== this.#supporters) {
      this.#supporters = supporters;
      for (const { replica } of this.#closing.values()) {
        if (!touched.has(replica)) this.#look(replica, closed, { changed, gone });
      }
    }
    this.#closed = closed;
    const isQuiet = changed.size + gone.length + this.#lost.size === 0;
    if (isQuiet && !isTimeTold) return;
    this.#sequence++;
    this.#send(changed, gone);
  }

  #look(
    replica: Replica,
    closed: Timestamp,
    changes: { readonly changed: Map<RangeId, LeasePosition>; readonly gone: RangeId[] },
  ): void {
    const { rangeId } = replica;
    const now = this.#options.hlc.latest;
    const before = this.#closing.get(rangeId);
    const place = replica.placeToClose(closed);
    if (place === undefined) {
      // A latch that is in the way is released without a notification, so look again. A returning lease
      // notifies us.
      if (replica.holdsLeaseUntil(now)) this.#touched.add(replica);
      if (before?.replica !== replica) return;
      replica.settleClosed();
      this.#closing.delete(rangeId);
      changes.gone.push(rangeId);
      return;
    }
    const isSame =
      before?.replica === replica &&
      before.leaseSequence === place.leaseSequence &&
      before.leaseAppliedIndex === place.leaseAppliedIndex;
    if (!isSame) replica.settleClosed();
    this.#closing.set(rangeId, { replica, ...place });
    // The promise is from an earlier stretch of support, so the next round must not rely on it.
    if (!isBefore(now, replica.leaseExpiration)) this.#touched.add(replica);
    // Replicas may have joined the range since it was last looked at.
    this.#listen(replica);
    if (!isSame) changes.changed.set(rangeId, place);
  }

  #listen({ descriptor }: Replica): void {
    for (const { nodeId } of descriptor?.replicas ?? []) {
      if (nodeId !== this.#options.nodeId) this.#listeners.add(nodeId);
    }
  }

  #send(changed: ReadonlyMap<RangeId, LeasePosition>, gone: readonly RangeId[]): void {
    const { network, liveness } = this.#options;
    const lost = this.#lost;
    this.#lost = new Set();
    const frame = this.#frame(changed, gone, false);
    let whole: Uint8Array | undefined;
    for (const nodeId of this.#listeners) {
      if (!liveness.isLive(nodeId)) continue;
      if (lost.has(nodeId)) whole ??= this.#frame(this.#closing, [], true);
      network.send(nodeId, "closed", lost.has(nodeId) ? (whole ?? frame) : frame);
    }
  }

  #frame(
    places: ReadonlyMap<RangeId, LeasePosition>,
    gone: readonly RangeId[],
    isWhole: boolean,
  ): Uint8Array {
    return encodeClosedFrame({
      kind: "closed",
      incarnation: this.#incarnation,
      sequence: this.#sequence,
      isWhole,
      closed: this.#closed,
      changed: [...places].map(([rangeId, place]) => ({ rangeId, ...place })),
      gone,
    });
  }

  #receive(from: NodeId, bytes: Uint8Array): void {
    const { runtime, network } = this.#options;
    try {
      const frame = decodeClosedFrame(bytes);
      if (frame.kind === "lost") this.#lost.add(from);
      else if (!this.#take(from, frame)) {
        network.send(from, "closed", encodeClosedFrame({ kind: "lost" }));
      }
    } catch (error) {
      if (!(error instanceof MalformedBytes)) throw error;
      runtime.log.warn("malformed closed timestamps", { from, reason: error.message });
    }
  }

  /** Returns false if the frame does not continue what is known of the peer. */
  #take(from: NodeId, frame: ClosedFrame): boolean {
    let peer = this.#peers.get(from);
    if (frame.isWhole) {
      for (const rangeId of peer?.places.keys() ?? []) this.#settle(rangeId);
      const { incarnation, sequence, closed } = frame;
      peer = { incarnation, sequence, closed, places: new Map() };
      this.#peers.set(from, peer);
    } else if (peer?.incarnation !== frame.incarnation || frame.sequence !== peer.sequence + 1) {
      return false;
    }
    for (const rangeId of frame.gone) {
      this.#settle(rangeId);
      peer.places.delete(rangeId);
    }
    for (const { rangeId, leaseSequence, leaseAppliedIndex } of frame.changed) {
      this.#settle(rangeId);
      peer.places.set(rangeId, { leaseSequence, leaseAppliedIndex });
    }
    peer.sequence = frame.sequence;
    peer.closed = frame.closed;
    return true;
  }

  /** Keeps the closed time of the range when its position in a list changes. */
  #settle(rangeId: RangeId): void {
    this.#options.replica(rangeId)?.settleClosed();
  }
}
