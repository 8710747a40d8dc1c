import type { Span } from "#base/ids.ts";
import { compareBytes, equalBytes } from "#base/bytes.ts";
import { keyMin, tableSpan } from "#base/keys.ts";
import type { KnobValues } from "#base/knobs.ts";
import { spansOverlap } from "#base/spans.ts";
import type { NodeRecord } from "#cluster/node-record.ts";
import type { ClusterSettings } from "#cluster/settings.ts";
import type { SplitOperations, SplitReason, SplitResult } from "#cluster/split-operations.ts";
import { meetsConstraints, rulesFor, zoneSetting } from "#cluster/zone-config.ts";
import type { RangeDescriptor } from "#range/range-descriptor.ts";
import type { Clock, Log } from "#runtime/ports.ts";
import type {
  RangePort,
  ShownRange,
  ShownSplit,
  SplitReport,
  ZoneOutcome,
} from "#sql/session/range-port.ts";
import type { ActionPlan } from "@holo-fusion/admin-api/action";
import { DroppedRanges } from "./dropped-ranges.ts";
import type { NodeAdmin } from "./node-admin.ts";
import { rangeSizes } from "./range-sizes.ts";
import { rangeSpan } from "./range-span.ts";

const rangesShownMax = 100_000;
/** Each is a few messages that mostly wait for disks and the network. */
const splitsAtOnceMax = 16;

export interface SqlRangesOptions {
  readonly admin: Pick<NodeAdmin, "topology" | "planAll" | "expire">;
  readonly splits: Pick<SplitOperations, "splitAt">;
  readonly merges: Pick<SplitOperations, "merge" | "merges">;
  readonly nodes: () => readonly Pick<NodeRecord, "nodeId" | "locality" | "membership">[];
  readonly settings: Pick<ClusterSettings, "set" | "refresh" | "textOf" | "withPrefix" | "knobs">;
  readonly knobs: Pick<KnobValues, "placementFrozen">;
  readonly clock: Clock;
  readonly log: Log;
}

/** What SQL sees of the ranges: the same plans and the same words as operators elsewhere. */
export class SqlRanges implements RangePort {
  readonly #options: SqlRangesOptions;
  readonly #dropped: DroppedRanges;

  constructor(options: SqlRangesOptions) {
    this.#options = options;
    this.#dropped = new DroppedRanges(options);
  }

  async configureZone(tableId: number, zone: string): Promise<ZoneOutcome> {
    const { settings, nodes } = this.#options;
    const setting = zoneSetting(tableId);
    const parsed = zone === "" ? undefined : setting.parse(zone);
    if (parsed !== undefined && "expected" in parsed) return { kind: "invalid", ...parsed };
    const { constraints = [], replicationFactor = settings.knobs.replicationFactor } =
      parsed?.value ?? {};
    const members = nodes().filter(({ membership }) => membership === "active");
    const allowed = members.filter(({ locality }) => meetsConstraints(locality, constraints));
    if (allowed.length === 0) {
      const localities = members.map(({ nodeId, locality }) => ({
        nodeId,
        locality: [...locality].map((tier) => tier.join("=")).join(","),
      }));
      return { kind: "nowhere", localities };
    }
    const outcome = await settings.set(setting, zone);
    if (outcome.kind === "invalid") return outcome;
    // Whoever takes a zone back asks for no more than the whole cluster does.
    const isShort = parsed !== undefined && allowed.length < replicationFactor;
    return {
      kind: "set",
      shortage: isShort
        ? {
            replicationFactor,
            allowedNodes: allowed.map(({ nodeId }) => nodeId),
            isConstrained: allowed.length < members.length,
          }
        : undefined,
    };
  }

  async discardZone(tableId: number): Promise<void> {
    const { settings } = this.#options;
    await settings.refresh();
    const setting = zoneSetting(tableId);
    if (settings.textOf(setting.name) !== undefined) await settings.set(setting, "");
  }

  mergeAway(span: Span, signal: AbortSignal): void {
    this.#dropped.mergeAway(span, signal);
  }

  async zoneOf(tableId: number) {
    const { settings } = this.#options;
    // Another node may just have changed it.
    await settings.refresh();
    const { replicationFactor } = rulesFor(settings, tableSpan(tableId));
    return { zone: settings.textOf(zoneSetting(tableId).name), replicationFactor };
  }

  async rangesIn(span: Span): Promise<readonly ShownRange[]> {
    const { ranges } = await this.#options.admin.topology({ rangesMax: rangesShownMax });
    return ranges
      .filter((range) => spansOverlap(rangeSpan(range), span))
      .sort((a, b) => compareBytes(a.startKey, b.startKey))
      .map((range) => ({
        startKey: range.startLabel,
        endKey: range.endLabel,
        rangeId: range.rangeId,
        replicas: range.replicas.map(({ nodeId }) => nodeId),
        leaseholder: range.leaseholder,
        recordCount: range.recordCount,
        sizeBytes: range.sizeBytes,
        readsPerSecond: range.readsPerSecond,
        writesPerSecond: range.writesPerSecond,
        problems: range.problems,
      }));
  }

  async sizes() {
    const { ranges } = await this.#options.admin.topology({ rangesMax: rangesShownMax });
    return rangeSizes(
      ranges.map((range) => ({ span: rangeSpan(range), sizeBytes: range.sizeBytes })),
    );
  }

  /**
   * The cluster is looked at once, for all keys: a table may be cut into thousands of ranges before it is
   * filled. What moved on since is the leaseholders' to judge, key by key.
   */
  async splitAt(places: readonly Uint8Array[], actor: string): Promise<SplitReport> {
    const { admin, log } = this.#options;
    const sorted = [...places].sort(compareBytes);
    // Values that differ may name one place: 1.5 and 1.50.
    const keys = sorted.filter((key, at) => at === 0 || !equalBytes(key, sorted[at - 1] ?? keyMin));
    const plans = await admin.planAll(
      keys.map((key) => ({ kind: "split", rangeId: undefined, key, indexKey: undefined })),
    );
    const refused = plans.find((plan) => plan.refusal !== undefined);
    if (refused !== undefined) return { splits: [], refusal: refused.refusal };
    log.info("a table is split", { keys: keys.length, actor });
    const { done, refusal } = await this.#splitAll(keys, "operator");
    return { splits: showSplits(done, plans), refusal };
  }

  /** No operator asks, so none is told of the cluster first; the leaseholders refuse what cannot be. */
  async splitNew(places: readonly Uint8Array[]): Promise<string | undefined> {
    const { refusal } = await this.#splitAll([...places].sort(compareBytes), "initial");
    return refusal?.reason;
  }

  /** Up to the first refusal. The keys are in order, and so is what came of each. */
  async #splitAll(
    keys: readonly Uint8Array[],
    reason: SplitReason,
  ): Promise<{
    readonly done: readonly (SplitResult | undefined)[];
    readonly refusal: SplitReport["refusal"];
  }> {
    const { admin, splits } = this.#options;
    const done: (SplitResult | undefined)[] = keys.map(() => undefined);
    let refusal: SplitReport["refusal"];
    const splitOne = async (key: Uint8Array, at: number) => {
      const outcome = await splits.splitAt(key, { reason });
      if (outcome.kind === "refused") refusal ??= outcome;
      else done[at] = outcome.value;
    };
    try {
      for (const rank of halvings(keys.length)) {
        for (let from = 0; from < rank.length && refusal === undefined; from += splitsAtOnceMax) {
          const some = rank.slice(from, from + splitsAtOnceMax);
          await Promise.all(some.map((at) => splitOne(keys[at] ?? keyMin, at)));
        }
      }
      return { done, refusal };
    } finally {
      admin.expire();
    }
  }
}

/** In the order of the keys, with the neighbours that each has now that all are made. */
function showSplits(
  done: readonly (SplitResult | undefined)[],
  plans: readonly ActionPlan[],
): readonly ShownSplit[] {
  const shown: ShownSplit[] = [];
  let previous: RangeDescriptor | undefined;
  for (const [at, result] of done.entries()) {
    if (result === undefined) continue;
    const { left, right } = result;
    const isCutSince = previous && compareBytes(previous.span.start, left.span.start) > 0;
    shown.push({
      key: plans[at]?.title.replace(/^.* at /, "") ?? "",
      leftRangeId: (isCutSince ? previous : left)?.rangeId ?? left.rangeId,
      rightRangeId: right.rangeId,
    });
    previous = right;
  }
  return shown;
}

/**
 * The middle of 0 … count - 1, then the middles of both halves, and so on: what stands in one rank lies in
 * as many different ranges, so that they can all be split at once.
 */
function halvings(count: number): readonly (readonly number[])[] {
  const ranks: number[][] = [];
  let spans: readonly (readonly [number, number])[] = [[0, count]];
  while (spans.length > 0) {
    const filled = spans.filter(([from, to]) => from < to);
    const middles = filled.map(([from, to]) => (from + to) >> 1);
    if (middles.length > 0) ranks.push(middles);
    spans = filled.flatMap(([from, to], index) => {
      const middle = middles[index] ?? from;
      return [
        [from, middle],
        [middle + 1, to],
      ] as const;
    });
  }
  return ranks;
}
