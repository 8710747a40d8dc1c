import type { RangeId } from "#base/ids.ts";
import type { Clock, Metrics } from "#runtime/ports.ts";
import type { Store } from "#storage/store.ts";
import type { HlcClock } from "./hlc-clock.ts";
import type { Replica } from "./replica.ts";
import type { ServedFigures } from "./served-range.ts";

/** With more ranges than this, metrics of single ranges leave out those with nothing to report. */
const quietShardsMax = 256;

/** All metrics of one scrape share one walk over the ranges, so they agree with each other. */
const shardFiguresAgeMs = 200;

const replicasPerStep = 256;

export interface RangeMetricsSources {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly replicas: {
    readonly size: number;
    values(): Iterable<Pick<Replica, "rangeId" | "figures">>;
  };
  readonly leaseCount: () => number;
  /** Sums over all ranges that were ever on this node. */
  readonly figures: Readonly<ServedFigures>;
  readonly hlc: Pick<HlcClock, "refusedCount">;
  readonly store: Pick<Store, "intentCount" | "intentBytes">;
}

/** Metrics of the node's replicas, with the names of the runbook. Computed when they are read. */
export function observeRanges(metrics: Metrics, sources: RangeMetricsSources): void {
  const { clock, replicas, figures, hlc, store } = sources;
  metrics.observeCounter(
    "distributed_write_conflicts",
    "Commits that leaseholders on this node refused because of a concurrent write",
    () => figures.conflicts,
  );
  metrics.observeCounter(
    "range_reads",
    "Reads that this node's replicas served",
    () => figures.reads,
  );
  metrics.observeCounter(
    "follower_reads",
    "Those among them that were served without the lease",
    () => figures.followerReads,
  );
  metrics.observeCounter(
    "range_commits",
    "Commits that leaseholders on this node applied",
    () => figures.writes,
  );
  metrics.observeGauge(
    "intent_count",
    "Writes of transactions across ranges on this node that are not resolved",
    () => store.intentCount,
  );
  metrics.observeGauge(
    "intent_bytes",
    "About what unresolved writes take in memory",
    () => store.intentBytes,
  );
  metrics.observeGauge("replica_count", "Replicas on this node", () => replicas.size);
  metrics.observeGauge("lease_count", "Ranges that this node serves", sources.leaseCount);
  metrics.observeCounter(
    "clock_timestamps_refused",
    "Timestamps of peers too far ahead of this node's clock",
    () => hlc.refusedCount,
  );
  let shards: ReadonlyMap<RangeId, Readonly<ServedFigures>> = new Map();
  let shardsReadAtMs = -Infinity;
  function* gather(): Iterable<void> {
    if (clock.monotonicMs() - shardsReadAtMs < shardFiguresAgeMs) return;
    const showsAll = replicas.size <= quietShardsMax;
    // By their ids, since a replica that is made anew between two steps is met again.
    const told = new Map<RangeId, Readonly<ServedFigures>>();
    let walked = 0;
    for (const { rangeId, figures: own } of replicas.values()) {
      if (showsAll || own.writes + own.conflicts + own.rowsWritten > 0) told.set(rangeId, own);
      if (++walked % replicasPerStep === 0) yield;
    }
    shards = told;
    shardsReadAtMs = clock.monotonicMs();
  }
  const observeShards = (figure: keyof ServedFigures, name: string, help: string): void => {
    metrics.observeFamily({
      name: `distributed_write_shard_${name}`,
      help,
      type: "counter",
      label: "shard",
      flatName: `distributed_write_shard_<n>_${name}`,
      gather,
      *read() {
        Array.from(gather());
        const showsAll = replicas.size <= quietShardsMax;
        for (const [rangeId, own] of shards) {
          if (own[figure] > 0 || showsAll) yield [String(rangeId), own[figure]];
        }
      },
    });
  };
  observeShards(
    "conflicts",
    "conflicts",
    "Commits to one shard that were refused because of a concurrent write",
  );
  observeShards("writes", "apply_ops", "Commits to one shard that were applied");
  observeShards("rowsWritten", "apply_rows", "Keys that commits to one shard wrote or removed");
}
