import { addMs, isBefore, logicalMax, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";

/** Nodes whose wall clocks differ by more than this cannot share a cluster. */
export const clockOffsetMsMax = 250;

export function describeClockError(errorMs: number): string {
  const sizeMs = Math.abs(errorMs);
  const size = sizeMs < 10_000 ? `${Math.round(sizeMs)} ms` : `${Math.round(sizeMs / 1_000)} s`;
  return `this node's clock is ${size} ${errorMs > 0 ? "ahead of" : "behind"} most others; ${clockOffsetMsMax} ms are allowed`;
}

/** Stores the clock's upper bound across restarts; implemented by storage's NodeState. */
export interface ClockBoundStore {
  readonly clockUpperBound: Timestamp;
  setClockUpperBound(bound: Timestamp): Promise<void>;
}

/** The wall clock is unusable: it is too far behind timestamps that this node has already given out. */
export class ClockError extends Error {
  override readonly name = "ClockError";
}

/**
 * How far the stored bound is ahead of the clock, and thus how often it is written. After a crash a node
 * waits for so long; a smaller value makes idle nodes write more.
 */
const boundAheadMsMin = 1_200;
const boundPeriodMs = 500;
/**
 * When writes of the bound are slow (a slow disk, a busy node), it runs ahead by this many times their
 * interval.
 */
const boundAheadPeriods = 2.4;
const boundAheadMsMax = 6_000;
/** One long interval may be a pause of the process. A crash after it should not keep the node away for six seconds. */
const boundAheadGrowthMax = 2;
/**
 * If the wall clock is further behind its own past than this, it was set back. Waiting would look like a
 * hang.
 */
const setBackMsMax = 10_000;

/**
 * The node's hybrid logical clock.
 *
 * - `now` is greater than every timestamp it returned before, also across restarts, and than every
 *   timestamp received or forwarded.
 * - It never passes the durable upper bound; when that is late (a slow disk, a process that was stopped),
 *   physical time stands still at the bound and only logical ticks pass. So `now` says where a version
 *   comes; what ends or begins at a moment is held against `present`.
 * - A received timestamp more than `clockOffsetMsMax` ahead of the wall clock is refused, so one
 *   fast clock cannot drag the others along.
 * - The bound does not follow a wall clock that the peers show to be ahead. Nothing could take those timestamps back,
 *   and the node would be of no use until real time had reached them.
 *
 * Kulkarni et al., "Logical Physical Clocks", 2014.
 */
export class HlcClock {
  /** No earlier run of this node gave out or received a later timestamp. */
  readonly earlierLives: Timestamp;
  /** What the peers' clocks say of this node's; see PeerClocks. */
  wallClockErrorMs: () => number = () => 0;
  readonly #runtime: Runtime;
  readonly #bounds: ClockBoundStore;
  #wallMs = 0;
  #logical = 0;
  #bound: Timestamp;
  #stop: Cancel | undefined;
  #writing: Promise<void> | undefined;
  #refusedCount = 0;
  #writeBeganAtMs = 0;
  #boundWrittenAtMs = 0;
  #aheadMs = boundAheadMsMin;

  private constructor(runtime: Runtime, bounds: ClockBoundStore) {
    this.#runtime = runtime;
    this.#bounds = bounds;
    this.earlierLives = bounds.clockUpperBound;
    this.#bound = bounds.clockUpperBound;
  }

  /**
   * Waits until the wall clock has passed every timestamp that the previous run may have given out. Throws
   * ClockError if that would take more than ten seconds.
   */
  static async open(runtime: Runtime, bounds: ClockBoundStore): Promise<HlcClock> {
    const clock = new HlcClock(runtime, bounds);
    const behindMs = bounds.clockUpperBound.wallMs - runtime.clock.wallMs();
    if (behindMs > setBackMsMax) {
      throw new ClockError(
        `the wall clock is ${Math.round(behindMs / 1_000)} s behind what this node has already used; correct the clock and start again. If the clock is right, wait for so long; a node whose data others have can also be replaced`,
      );
    }
    if (behindMs >= 0) await runtime.clock.sleep(behindMs + 1);
    clock.forward(clock.earlierLives);
    clock.#boundWrittenAtMs = runtime.clock.monotonicMs();
    await clock.#raiseBound();
    clock.#stop = runtime.clock.every(boundPeriodMs, () => {
      void clock.#writeBound();
    });
    return clock;
  }

  /** Only one write runs at a time; other callers wait for it. */
  #writeBound(): Promise<void> {
    if (this.wallClockErrorMs() > 0) return Promise.resolve();
    this.#writing ??= this.#raiseBound()
      .catch((error: unknown) => this.#runtime.fatal("cannot store the clock's upper bound", error))
      .finally(() => {
        this.#writing = undefined;
      });
    return this.#writing;
  }

  now(): Timestamp {
    const wallMs = this.#runtime.clock.wallMs();
    if (wallMs > this.#wallMs && wallMs <= this.#bound.wallMs) {
      this.#wallMs = wallMs;
      this.#logical = 0;
    } else {
      // A new node has no earlier time to stand at.
      if (this.#wallMs === 0) this.#wallMs = this.#bound.wallMs;
      this.#tick();
    }
    return { wallMs: this.#wallMs, logical: this.#logical };
  }

  /** The latest timestamp given out or received, without creating a new one. */
  get latest(): Timestamp {
    return { wallMs: this.#wallMs, logical: this.#logical };
  }

  /**
   * Never behind the wall clock, even while `now` stands still. Use it to decide when leases and deadlines
   * end, and which acknowledged writes must be visible (those from `clockOffsetMsMax` earlier). Do not use it
   * as the timestamp of a version.
   */
  get present(): Timestamp {
    const wallMs = this.#runtime.clock.wallMs();
    return wallMs > this.#wallMs ? { wallMs, logical: 0 } : this.latest;
  }

  /** The wall clock, without the logical part. */
  wallMs(): number {
    return this.#runtime.clock.wallMs();
  }

  /**
   * Moves the clock past a peer's timestamp, so that the next `now` is later. Returns false if the timestamp
   * is too far ahead of the wall clock or beyond the durable bound. The clock has not moved then, and the
   * message that contained the timestamp must not be used.
   */
  receive(remote: Timestamp): boolean {
    if (this.isTooFarAhead(remote)) {
      this.#refusedCount++;
      return false;
    }
    if (remote.wallMs > this.#bound.wallMs) return false;
    this.forward(remote);
    return true;
  }

  /**
   * Like `receive`, for messages that must not be lost because this node's disk is slow: waits for the
   * durable bound.
   */
  async receiveWithinBound(remote: Timestamp): Promise<boolean> {
    if (this.receive(remote)) return true;
    if (this.isTooFarAhead(remote)) return false;
    await this.#writing;
    if (remote.wallMs > this.#bound.wallMs) await this.#writeBound();
    return this.receive(remote);
  }

  /** After a timestamp was refused: whether the peer's clock is to blame. */
  isTooFarAhead(remote: Timestamp): boolean {
    return remote.wallMs > this.#runtime.clock.wallMs() + clockOffsetMsMax;
  }

  /** How long `now` has stood still because the disk has not stored a later bound. */
  get standstillMs(): number {
    if (this.#writing === undefined) return 0;
    const { clock } = this.#runtime;
    const lateMs = clock.wallMs() - this.#bound.wallMs;
    return Math.max(0, Math.min(lateMs, clock.monotonicMs() - this.#writeBeganAtMs));
  }

  /** How many timestamps were refused so far. If it grows, a clock in the cluster is wrong. */
  get refusedCount(): number {
    return this.#refusedCount;
  }

  /** Moves the clock past a timestamp that is already part of the replicated state. */
  forward(timestamp: Timestamp): void {
    if (isBefore(this.latest, timestamp)) {
      this.#wallMs = timestamp.wallMs;
      this.#logical = timestamp.logical;
    }
  }

  /** Stores how far the clock really went, so that the next start need not wait. */
  async close(): Promise<void> {
    this.#stop?.();
    await this.#writing;
    await this.#bounds.setClockUpperBound(this.latest);
    this.#bound = zeroTimestamp;
  }

  #tick(): void {
    if (this.#logical < logicalMax) {
      this.#logical++;
    } else {
      this.#wallMs++;
      this.#logical = 0;
    }
  }

  async #raiseBound(): Promise<void> {
    const { clock } = this.#runtime;
    this.#writeBeganAtMs = clock.monotonicMs();
    const sinceMs = this.#writeBeganAtMs - this.#boundWrittenAtMs;
    this.#aheadMs = Math.min(
      boundAheadMsMax,
      this.#aheadMs * boundAheadGrowthMax,
      Math.max(boundAheadMsMin, Math.ceil(sinceMs * boundAheadPeriods)),
    );
    const wallMs = Math.max(clock.wallMs(), this.#wallMs);
    const bound = addMs({ wallMs, logical: logicalMax }, this.#aheadMs);
    // The bound never goes down. So after a busy time it stays far ahead for a while.
    if (isBefore(this.#bound, bound)) {
      await this.#bounds.setClockUpperBound(bound);
      this.#bound = bound;
    }
    this.#boundWrittenAtMs = clock.monotonicMs();
  }
}
