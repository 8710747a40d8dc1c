import type { ClusterView } from "#cluster/cluster-view.ts";
import type { MoveStatus } from "#cluster/range-operations.ts";
import type { MergeStatus, SplitHealth } from "#cluster/split-operations.ts";
import type { RangeId } from "#base/ids.ts";
import type { Clock } from "#runtime/ports.ts";
import type { CatalogNames } from "./catalog-names.ts";
import type { KeyNames } from "./key-names.ts";
import { ClusterSnapshot, type Operations } from "./cluster-snapshot.ts";
import { fromView, summarizeNode } from "./topology-from-view.ts";
import type { Topology } from "@holo-fusion/admin-api/topology";

/** How long a topology waits for a node. One that is slower is named as missing. */
const reportDeadlineMs = 500;
/** A view this fresh is shared by everyone who asks. */
const shareMsMin = 100;
/** Of the time, at most one part in so many goes into looking. */
const restFactor = 10;
/** The same for a watcher while nothing changes but figures, as long as those do not get older than this. */
const quietRestFactor = 50;
const quietShareMsMax = 3_000;
/** What a range costs the nodes that report on it, and this one before it starts its clock. */
const rangeCostMs = 0.015;

export interface ClusterReaderOptions {
  readonly clock: Clock;
  readonly cluster: ClusterView;
  readonly names: CatalogNames;
  readonly operations: Operations;
  readonly conflictRates: () => Promise<ReadonlyMap<RangeId, number>>;
}

interface Looked {
  readonly atMs: number;
  readonly snapshot: Promise<ClusterSnapshot>;
}

/**
 * The cluster as this node sees it, shared by all who ask at about the same time. The more there is to
 * look at, the longer an answer is shared, so that watchers do not take the node over.
 */
export class ClusterReader {
  readonly #options: ClusterReaderOptions;
  #latest: Looked | undefined;
  #costMs = 0;
  /** Nothing is known to have changed since the latest look began. */
  #isQuiet = false;

  constructor(options: ClusterReaderOptions) {
    this.#options = options;
  }

  /** A snapshot that may be a little old. A watcher, who calls `expire` after each change, may get an older one. */
  snapshot({ isWatcher = false } = {}): Promise<ClusterSnapshot> {
    const nowMs = this.#options.clock.monotonicMs();
    const quietMs =
      isWatcher && this.#isQuiet ? Math.min(quietShareMsMax, this.#costMs * quietRestFactor) : 0;
    const shareMs = Math.max(shareMsMin, this.#costMs * restFactor, quietMs);
    if (this.#latest !== undefined && nowMs - this.#latest.atMs < shareMs) {
      return this.#latest.snapshot;
    }
    const snapshot = this.#observe(this.#options.names.current());
    this.#latest = { atMs: nowMs, snapshot };
    this.#isQuiet = true;
    return snapshot;
  }

  /** The nodes are of this moment: with the heartbeats of a shared snapshot, a dead node would seem to be heard still. */
  async topology(rangesMax: number, asker = { isWatcher: false }): Promise<Topology> {
    const topology = (await this.snapshot(asker)).withWorstRanges(rangesMax);
    const { clock, cluster } = this.#options;
    return { ...topology, answeredAtMs: clock.wallMs(), nodes: cluster.nodes().map(summarizeNode) };
  }

  /** Something has changed: what was assembled before it is no answer any more, unless it was dear. */
  expire(): void {
    this.#isQuiet = false;
    if (this.#costMs < shareMsMin / restFactor) this.forget();
  }

  /** This node itself has changed something, and whoever asked for it will look whether it is there. */
  forget(): void {
    this.#latest = undefined;
  }

  /** Looks at the cluster now, for what is about to be changed. */
  async observe(): Promise<ClusterSnapshot> {
    // It would take every other node for one that does not exist.
    if (!this.#options.cluster.isMembershipKnown) {
      throw new Error("this node has not read yet who belongs to the cluster; ask another one");
    }
    return this.#observe(this.#options.names.latest());
  }

  async #observe(names: Promise<KeyNames>): Promise<ClusterSnapshot> {
    const { clock, cluster, operations, conflictRates } = this.#options;
    const [view, keyNames, moves, merges, splitHealth, rates] = await Promise.all([
      cluster.topology({ deadlineMs: reportDeadlineMs }),
      names,
      orNone<MoveStatus>(operations.replicas.moves()),
      orNone<MergeStatus>(operations.merges.merges()),
      orNone<SplitHealth>(operations.splits.splitHealth()),
      conflictRates(),
    ]);
    const startedAtMs = clock.monotonicMs();
    const topology = await fromView(
      view,
      {
        names: keyNames,
        moves,
        merges,
        splitHealth,
        placementFrozen: operations.knobs.values.placementFrozen,
        clusterVersion: operations.knobs.values.clusterVersion,
        conflictRates: rates,
        rangeBytesMax: operations.knobs.values.rangeSplitBytes,
      },
      clock,
    );
    this.#costMs = Math.max(clock.monotonicMs() - startedAtMs, view.ranges.length * rangeCostMs);
    // A node that answered late leaves its ranges without a leaseholder here, and no change would tell that they have one.
    if (
      view.ranges.some(({ leaseholder, failuresLeft }) => leaseholder === 0 || failuresLeft < 0)
    ) {
      this.#isQuiet = false;
    }
    return new ClusterSnapshot({ topology, moves, merges, splitHealth, names: keyNames });
  }
}

/** The cluster is shown as far as it answers. */
async function orNone<Value>(asked: Promise<readonly Value[]>): Promise<readonly Value[]> {
  try {
    return await asked;
  } catch {
    return [];
  }
}
