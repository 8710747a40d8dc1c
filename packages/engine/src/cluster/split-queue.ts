import type { RangeId } from "#base/ids.ts";
import { firstSplitKey } from "#base/keys.ts";
import { compareBytes } from "#base/bytes.ts";
import type { KnobValues } from "#base/knobs.ts";
import { loadPeriodMs } from "#range/load-sampler.ts";
import type { Replica } from "#range/replica.ts";
import type { NodeReplicas } from "#range/node-replicas.ts";
import type { Cancel, Runtime } from "#runtime/ports.ts";
import type { HotKey, SplitSuggestion } from "./split-operations.ts";
import type { Splits } from "./splits.ts";

export interface SplitQueueOptions {
  readonly runtime: Runtime;
  readonly stores: NodeReplicas;
  readonly splits: Splits;
  readonly knobs: Pick<
    KnobValues,
    "rangeSplitBytes" | "rangeSplitRequestsPerSecond" | "placementFrozen"
  >;
}

/** All ranges are checked this often, for those whose lease or size has come without a request. */
const periodsPerSweep = 10;
/** The load must have been too high at so many looks in a row. */
const busyPeriodsMin = 3;
/** With fewer requests there is no load to divide. Nodes themselves read the catalog about so often. */
const loadPerSecondMin = 100;
const laterReadShareMax = 0.15;
const backoffMsMin = 10_000;
const backoffMsMax = 300_000;

interface Watched {
  /** Looks in a row at which the load was too high. */
  busyPeriods: number;
  failures: number;
  notBeforeMs: number;
  hotKey: HotKey | undefined;
}

/**
 * Splits the ranges that this node serves when they grow too large or get too many requests. One at a
 * time; what cannot be split is left alone for a while, twice as long each time.
 */
export class SplitQueue {
  readonly #options: SplitQueueOptions;
  readonly #watched = new Map<RangeId, Watched>();
  #stop: Cancel = () => {};
  readonly #used: () => readonly Replica[];
  /** Ranges whose size has changed since the last look, or is not counted yet. */
  readonly #resized = new Set<RangeId>();
  /** The knob at the last look. */
  #bytesMax: number;
  #isSplitting = false;
  #isClosed = false;

  constructor(options: SplitQueueOptions) {
    this.#options = options;
    this.#used = options.stores.use.watch();
    this.#bytesMax = options.knobs.rangeSplitBytes;
  }

  start(): void {
    const { runtime, stores } = this.#options;
    stores.onFlushed((rangeIds) => {
      for (const rangeId of rangeIds) this.#resized.add(rangeId);
    });
    this.#stop = runtime.clock.every(loadPeriodMs, () => {
      stores.loadPeriods.end();
      this.#look();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#stop();
  }

  /** Ranges that failed to split and wait. */
  get backoffCount(): number {
    const now = this.#options.runtime.clock.monotonicMs();
    let count = 0;
    for (const { notBeforeMs } of this.#watched.values()) if (notBeforeMs > now) count++;
    return count;
  }

  hotKeys(): readonly HotKey[] {
    return [...this.#watched.values()].flatMap(({ hotKey }) =>
      hotKey === undefined ? [] : [hotKey],
    );
  }

  /** Suggests a key to operators: where the load divides if there is any, otherwise in the middle. */
  async suggest(replica: Replica): Promise<SplitSuggestion | undefined> {
    const isBusy = replica.load.requestsPerSecond >= loadPerSecondMin;
    const division = isBusy ? replica.load.divide() : undefined;
    if (division?.kind === "hotKey") {
      const requestsPerSecond = replica.load.requestsPerSecond * division.fraction;
      return { kind: "hotKey", key: division.key, requestsPerSecond };
    }
    if (division !== undefined && compareBytes(division.key, firstSplitKey) >= 0) {
      return { ...division, basis: "load" };
    }
    const middle = await this.#middleOf(replica);
    return middle && { kind: "key", basis: "size", ...middle };
  }

  #look(): void {
    const { stores, knobs } = this.#options;
    const candidates: { readonly replica: Replica; readonly cause: "size" | "load" }[] = [];
    for (const replica of this.#inTurn()) {
      // Check this first, because thousands of ranges are small and idle, and finding the leaseholder costs
      // more.
      const isWatched = this.#watched.has(replica.rangeId);
      if (!isWatched && !this.#isBusy(replica) && !this.#isLarge(replica)) continue;
      if (!replica.isLeaseholder) {
        this.#watched.delete(replica.rangeId);
        continue;
      }
      const cause = this.#causeOf(replica);
      if (cause !== undefined) candidates.push({ replica, cause });
    }
    for (const rangeId of this.#watched.keys()) {
      if (stores.replica(rangeId) === undefined) this.#watched.delete(rangeId);
    }
    const [first] = candidates;
    if (first === undefined || this.#isSplitting || knobs.placementFrozen) return;
    this.#isSplitting = true;
    void this.#splitAll(candidates);
  }

  /** Used, resized and watched ranges, and periodically all of them. */
  #inTurn(): Iterable<Replica> {
    const { stores, knobs } = this.#options;
    const due = new Set(this.#used());
    for (const rangeId of [...this.#resized, ...this.#watched.keys()]) {
      const replica = stores.replica(rangeId);
      if (replica !== undefined) due.add(replica);
      if (replica === undefined || stores.isCounted(rangeId)) this.#resized.delete(rangeId);
    }
    const isSweep =
      stores.loadPeriods.count % periodsPerSweep === 0 || knobs.rangeSplitBytes !== this.#bytesMax;
    this.#bytesMax = knobs.rangeSplitBytes;
    return isSweep ? stores.unsorted() : due.values().filter(({ isClosed }) => !isClosed);
  }

  #isBusy({ load }: Replica): boolean {
    const requestsMax = this.#options.knobs.rangeSplitRequestsPerSecond;
    return requestsMax > 0 && load.requestsPerSecond > requestsMax;
  }

  #isLarge({ rangeId }: Replica): boolean {
    const { stores, knobs } = this.#options;
    return (
      knobs.rangeSplitBytes > 0 &&
      stores.statistics(rangeId).liveBytes > knobs.rangeSplitBytes &&
      stores.isCounted(rangeId)
    );
  }

  /** Decides whether a range with signs of size or load should be split now. */
  #causeOf(replica: Replica): "size" | "load" | undefined {
    const { runtime } = this.#options;
    const { rangeId, load } = replica;
    const isBusy = this.#isBusy(replica);
    const isLarge = this.#isLarge(replica);
    let watched = this.#watched.get(rangeId);
    if (watched === undefined) {
      watched = { busyPeriods: 0, failures: 0, notBeforeMs: 0, hotKey: undefined };
      this.#watched.set(rangeId, watched);
    }
    // Both halves would stay with these clients. Their joins would ask more ranges, which would then be split in turn.
    const isBetterWhole = replica.origins.areOwn && load.laterReadShare > laterReadShareMax;
    watched.busyPeriods = isBusy && !isBetterWhole ? watched.busyPeriods + 1 : 0;
    const division = isBusy ? load.divide() : undefined;
    watched.hotKey =
      division?.kind === "hotKey"
        ? {
            rangeId,
            key: division.key,
            requestsPerSecond: load.requestsPerSecond * division.fraction,
          }
        : undefined;
    const isWaiting = watched.notBeforeMs > runtime.clock.monotonicMs();
    if (!isBusy && !isLarge && !isWaiting) this.#watched.delete(rangeId);
    if (isWaiting) return undefined;
    if (isLarge) return "size";
    return division?.kind === "key" && watched.busyPeriods >= busyPeriodsMin ? "load" : undefined;
  }

  async #splitAll(
    candidates: readonly { readonly replica: Replica; readonly cause: "size" | "load" }[],
  ): Promise<void> {
    try {
      for (const { replica, cause } of candidates) {
        if (this.#isClosed || this.#options.knobs.placementFrozen) return;
        await this.#split(replica, cause);
      }
    } finally {
      this.#isSplitting = false;
    }
  }

  async #split(replica: Replica, cause: "size" | "load"): Promise<void> {
    const { splits, runtime } = this.#options;
    try {
      const key = cause === "size" ? (await this.#middleOf(replica))?.key : loadKey(replica);
      const outcome = key && (await splits.splitHere(replica, key, cause));
      if (outcome?.kind === "split") {
        replica.load.reset();
        this.#watched.delete(replica.rangeId);
        this.#resized.add(outcome.left.rangeId).add(outcome.right.rangeId);
        return;
      }
    } catch (error) {
      if (this.#isClosed) return;
      runtime.log.warn("a range could not be split", { range: replica.rangeId, error });
    }
    this.#backOff(replica.rangeId);
  }

  #backOff(rangeId: RangeId): void {
    const watched = this.#watched.get(rangeId);
    if (watched === undefined) return;
    const pauseMs = Math.min(backoffMsMin * 2 ** watched.failures, backoffMsMax);
    watched.failures++;
    watched.notBeforeMs = this.#options.runtime.clock.monotonicMs() + pauseMs;
  }

  async #middleOf(
    replica: Replica,
  ): Promise<{ readonly key: Uint8Array; readonly leftFraction: number } | undefined> {
    const span = replica.descriptor?.span;
    if (span === undefined) return undefined;
    // The protected part of range 1 cannot be split.
    const start = compareBytes(span.start, firstSplitKey) < 0 ? firstSplitKey : span.start;
    return this.#options.stores.findMiddleKey({ start, end: span.end });
  }
}

function loadKey(replica: Replica): Uint8Array | undefined {
  const division = replica.load.divide();
  if (division?.kind !== "key") return undefined;
  return compareBytes(division.key, firstSplitKey) < 0 ? undefined : division.key;
}
