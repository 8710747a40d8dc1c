import type { RangeId } from "#base/ids.ts";
import type { Replica } from "#range/replica.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Clock } from "#runtime/ports.ts";

const sampleMs = 5_000;

/** Requests a second that this node serves, by range and in all, as of the last few seconds. */
export class RangeLoads {
  /** How old a figure may be. */
  static readonly sampleMs = sampleMs;
  /** A load that the figures show for so long is no burst: one large statement may fall into two samples. */
  static readonly lastingMs = 3 * sampleMs;
  readonly #clock: Clock;
  readonly #used: () => readonly Replica[];
  #loads = new Map<RangeId, number>();
  /** Requests served until the last sample. */
  readonly #served = new WeakMap<Replica, number>();
  #sampledAtMs = 0;
  #total = 0;

  constructor(options: { readonly clock: Clock; readonly stores: NodeReplicas }) {
    this.#clock = options.clock;
    this.#used = options.stores.use.watch();
  }

  get total(): number {
    return this.#total;
  }

  requestsPerSecond(rangeId: RangeId): number {
    return this.#loads.get(rangeId) ?? 0;
  }

  /** False for a range that was used since the last sample and has no figures yet: its lease has just come. */
  knows(replica: Replica): boolean {
    return (
      this.#loads.has(replica.rangeId) || servedBy(replica) === (this.#served.get(replica) ?? 0)
    );
  }

  /** Does its work once in `sampleMs`, however often it is called. */
  sample(): void {
    const nowMs = this.#clock.monotonicMs();
    const elapsedMs = nowMs - this.#sampledAtMs;
    if (elapsedMs < sampleMs) return;
    this.#sampledAtMs = nowMs;
    const loads = new Map<RangeId, number>();
    this.#total = 0;
    for (const replica of this.#used()) {
      const { raft, rangeId } = replica;
      const served = servedBy(replica);
      const before = this.#served.get(replica) ?? 0;
      this.#served.set(replica, served);
      if (replica.isClosed || raft.role !== "leader" || served === before) continue;
      const perSecond = ((served - before) * 1_000) / elapsedMs;
      loads.set(rangeId, perSecond);
      this.#total += perSecond;
    }
    this.#loads = loads;
  }
}

function servedBy({ figures }: Replica): number {
  return figures.reads + figures.writes;
}
