import type { NodeId } from "#base/ids.ts";
import { clockOffsetMsMax } from "#range/hlc-clock.ts";
import type { Clock } from "#runtime/ports.ts";
import type { SupportFrame } from "./liveness-frames.ts";

/** Peers answer twice a second. If all clocks jump together and no answer comes, this node's is doubted for so long. */
const ageMsMax = 3_000;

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

  constructor(clock: Pick<Clock, "wallMs" | "monotonicMs">) {
    this.#clock = clock;
  }

  /** Call it for each answer to a heartbeat of this life, also one that is refused for its timestamp. */
  note(
    peer: NodeId,
    { wallMs, echoedSentAtMs }: Pick<SupportFrame, "wallMs" | "echoedSentAtMs">,
  ): void {
    this.#readings.set(peer, {
      wallMs,
      askedAtMs: echoedSentAtMs,
      answeredAtMs: this.#clock.monotonicMs(),
    });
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
