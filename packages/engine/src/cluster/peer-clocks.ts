import type { NodeId } from "#base/ids.ts";
import { clockOffsetMsMax } from "#range/hlc-clock.ts";
import type { Clock } from "#runtime/ports.ts";
import type { SupportFrame } from "./liveness-frames.ts";

/** Peers answer twice a second. If all clocks jump together and no answer comes, this node's is doubted for so long. */
const ageMsMax = 3_000;

/** Alarm when a peer's clock differs by this share of what is allowed. */
const alarmShare = 0.8;

const samplesMax = 8;

/** By how much a peer's clock was ahead of this node's. */
interface Sample {
  readonly offsetMs: number;
  readonly roundTripMs: number;
}

interface Reading {
  readonly wallMs: number;
  /** By this node's monotonic clock, between which the peer has read its own. */
  readonly askedAtMs: number;
  readonly answeredAtMs: number;
}

/**
 * What the peers' wall clocks show, carried forward by the monotonic clock. So a jump of this node's wall clock is seen at once, before
 * the hybrid clock's bound follows it.
 */
export class PeerClocks {
  readonly #clock: Pick<Clock, "wallMs" | "monotonicMs">;
  readonly #readings = new Map<NodeId, Reading>();
  readonly #samples = new Map<NodeId, readonly Sample[]>();

  constructor(clock: Pick<Clock, "wallMs" | "monotonicMs">) {
    this.#clock = clock;
  }

  /** Call it for each answer to a heartbeat of this life, also one that is refused for its timestamp. */
  note(
    peer: NodeId,
    { wallMs, echoedSentAtMs }: Pick<SupportFrame, "wallMs" | "echoedSentAtMs">,
  ): void {
    const answeredAtMs = this.#clock.monotonicMs();
    this.#readings.set(peer, { wallMs, askedAtMs: echoedSentAtMs, answeredAtMs });
    const roundTripMs = Math.max(0, answeredAtMs - echoedSentAtMs);
    const offsetMs = wallMs - (this.#clock.wallMs() - roundTripMs / 2);
    const samples = [...(this.#samples.get(peer) ?? []), { offsetMs, roundTripMs }];
    this.#samples.set(peer, samples.slice(-samplesMax));
  }

  /** Of the recent samples, the one with the shortest round trip is the least wrong. */
  bestSample(peer: NodeId): Sample | undefined {
    return this.#samples
      .get(peer)
      ?.reduce((best, sample) => (sample.roundTripMs < best.roundTripMs ? sample : best));
  }

  /** To the farthest peer that answers, at its quickest of late. That is distance, and hardly load. */
  get farthestRoundTripMs(): number {
    const nowMs = this.#clock.monotonicMs();
    let farthestMs = 0;
    for (const [peer, { answeredAtMs }] of this.#readings) {
      if (nowMs - answeredAtMs > ageMsMax) continue;
      farthestMs = Math.max(farthestMs, this.bestSample(peer)?.roundTripMs ?? 0);
    }
    return farthestMs;
  }

  dropSamples(peer: NodeId): void {
    this.#samples.delete(peer);
  }

  /**
   * Whether this node's clock differs by nearly too much from most of these clocks and its own. So a single wrong clock is
   * blamed only on its own node, and with two clocks neither is blamed.
   */
  isNearLimit(peers: readonly NodeId[]): boolean {
    const samples = peers.flatMap((peer) => this.bestSample(peer) ?? []);
    const off = samples.filter(
      ({ offsetMs, roundTripMs }) =>
        Math.abs(offsetMs) - roundTripMs / 2 > clockOffsetMsMax * alarmShare,
    );
    return 2 * off.length > samples.length + 1;
  }

  /** How far this node's clock is certainly ahead of most clocks, its own included; negative if behind. 0 unless that is more than is allowed. */
  get ownErrorMs(): number {
    const nowMs = this.#clock.monotonicMs();
    const ownMs = this.#clock.wallMs();
    const readings = [...this.#readings.values()].filter(
      ({ answeredAtMs }) => nowMs - answeredAtMs <= ageMsMax,
    );
    const byMost = (differences: number[]): number => {
      const large = differences.filter((ms) => ms > clockOffsetMsMax);
      return 2 * large.length > readings.length + 1 ? Math.min(...large) : 0;
    };
    const aheadMs = byMost(
      readings.map(({ wallMs, askedAtMs }) => ownMs - (wallMs + nowMs - askedAtMs)),
    );
    const behindMs = byMost(
      readings.map(({ wallMs, answeredAtMs }) => wallMs + nowMs - answeredAtMs - ownMs),
    );
    return aheadMs - behindMs;
  }
}
