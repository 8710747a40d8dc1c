import type { RangeId, Span } from "#base/ids.ts";
import { compareBytes } from "#base/bytes.ts";
import type { KnobValues } from "#base/knobs.ts";
import { containsKey, containsSpan } from "#base/spans.ts";
import type { SplitOperations } from "#cluster/split-operations.ts";
import type { Clock, Log } from "#runtime/ports.ts";
import type { NodeAdmin } from "./node-admin.ts";
import { rangeSpan } from "./range-span.ts";
import type { RangeSummary } from "@holo-fusion/admin-api/topology";

export interface DroppedRangesOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly admin: Pick<NodeAdmin, "topology" | "expire">;
  readonly merges: Pick<SplitOperations, "merge" | "merges">;
  readonly knobs: Pick<KnobValues, "placementFrozen">;
}

const rangesMax = 100_000;
/** How often a merge that is under way is looked at. */
const lookMs = 500;
/** A range that is being moved, or whose lease is, can be merged a little later. */
const roundMs = 10_000;
const roundsMax = 6;

/**
 * Merges away the ranges of what was dropped: its keys are never used again, so they would stay, empty, for ever.
 * One after another, in the background; those that cannot be merged within a minute stay.
 */
export class DroppedRanges {
  readonly #options: DroppedRangesOptions;
  #last: Promise<void> = Promise.resolve();

  constructor(options: DroppedRangesOptions) {
    this.#options = options;
  }

  /** To be called when the span has no rows any more. */
  mergeAway(span: Span, signal: AbortSignal): void {
    this.#last = this.#last
      .then(() => this.#mergeAway(span, signal))
      .catch((error: unknown) => {
        if (!signal.aborted) this.#options.log.info("ranges of a dropped table stay", { error });
      });
  }

  async #mergeAway(span: Span, signal: AbortSignal): Promise<void> {
    const { admin, clock, knobs } = this.#options;
    for (let round = 1; round <= roundsMax && !knobs.placementFrozen; round++) {
      admin.expire();
      const { ranges } = await admin.topology({ rangesMax });
      const ordered = [...ranges].sort((a, b) => compareBytes(a.startKey, b.startKey));
      const before = ordered[ordered.findIndex((range) => isLeft(range, span)) - 1];
      if (before === undefined) return;
      const count = ordered.filter((range) => isLeft(range, span)).length;
      await this.#takeIn(before.rangeId, count, signal);
      await clock.sleep(roundMs, signal);
    }
  }

  /** The range takes in the next ones, one after the other, up to the first that it cannot. */
  async #takeIn(rangeId: RangeId, count: number, signal: AbortSignal): Promise<void> {
    const { clock, log, merges } = this.#options;
    for (let merged = 0; merged < count; merged++) {
      const outcome = await merges.merge(rangeId);
      if (outcome.kind === "refused") {
        log.info("ranges of a dropped table stay for now", { reason: outcome.reason });
        return;
      }
      do await clock.sleep(lookMs, signal);
      while ((await merges.merges()).some(({ leftRangeId }) => leftRangeId === rangeId));
    }
  }
}

/** The last one may reach further, over keys that nobody has used either. */
function isLeft(range: RangeSummary, span: Span): boolean {
  const own = rangeSpan(range);
  return containsSpan(span, own) || (containsKey(span, own.start) && range.recordCount === 0);
}
