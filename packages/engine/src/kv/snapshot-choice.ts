import { hex } from "#base/bytes.ts";
import type { SqlError } from "#base/errors.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { containsSpan } from "#base/spans.ts";
import type { RangeLocation } from "#cluster/range-locations.ts";
import type { TransactionId } from "#range/range-requests.ts";
import type { SnapshotAnswer } from "#range/range-responses.ts";
import type { BeginOptions } from "./api.ts";
import { findChangedRead } from "./changed-reads.ts";
import { conflictError, isConflict } from "./commit-errors.ts";
import type { Conflict, TransactionNode } from "./commit-plan.ts";
import type { IgnoredTransactions } from "./ignored-transactions.ts";
import { isPollQuicker, leaseholderTimes } from "./leaseholder-times.ts";
import type { SearchTime } from "./search-time.ts";
import type { SnapshotTime } from "./snapshot-time.ts";
import type { TransactionReads } from "./transaction-reads.ts";

/** As TransactionSnapshot has them. */
interface ChoiceParts {
  readonly node: TransactionNode;
  readonly options: BeginOptions;
  readonly searchTime: SearchTime;
  readonly time: SnapshotTime;
  readonly reads: TransactionReads;
  readonly ignored: IgnoredTransactions;
  readonly ownIntents: () => TransactionId | undefined;
  readonly label: () => string;
}

/**
 * Chooses the timestamp of a snapshot, and moves it up.
 *
 * - What the transaction has read is the same at each timestamp that it has had.
 * - So is a span whose promise it has relied on, also from before its first read.
 */
export class SnapshotChoice {
  readonly #node: TransactionNode;
  readonly #options: BeginOptions;
  readonly #searchTime: SearchTime;
  readonly #time: SnapshotTime;
  readonly #reads: TransactionReads;
  readonly #ignored: IgnoredTransactions;
  readonly #ownIntents: () => TransactionId | undefined;
  readonly #label: () => string;
  #moving: Promise<void> | undefined;

  constructor(parts: ChoiceParts) {
    this.#node = parts.node;
    this.#options = parts.options;
    this.#searchTime = parts.searchTime;
    this.#time = parts.time;
    this.#reads = parts.reads;
    this.#ignored = parts.ignored;
    this.#ownIntents = parts.ownIntents;
    this.#label = parts.label;
  }

  /** Set while the snapshot is being moved. */
  get moving(): Promise<void> | undefined {
    return this.#moving;
  }

  /** The transaction has relied on a promise before its first read, and that read comes too late for it. */
  outlivesPromise(first: Timestamp): boolean {
    return this.#time.timestamp === undefined && this.#reads.watched.brokenAt(first) !== undefined;
  }

  /** If the promised span has changed by then, the promise's end becomes the snapshot. A statement with a snapshot of its own gets 40001, to begin again. */
  async prolongPromise(first: Timestamp): Promise<void> {
    const changed = await this.#findChange(undefined, first);
    if (changed === undefined || this.#time.timestamp !== undefined) return;
    const end = this.#reads.watched.brokenAt(first)?.until;
    if (end === undefined || this.#options.isolation === "readCommitted")
      throw this.conflict(changed);
    this.#time.choose(end, undefined);
  }

  /** The timestamp of the first answer becomes the snapshot. */
  adopt(location: RangeLocation, { timestamp, isCertain }: SnapshotAnswer): void {
    if (this.#time.timestamp !== undefined) return;
    const broken = this.#reads.watched.brokenAt(timestamp);
    if (broken !== undefined) {
      throw this.conflict({ key: broken.span.start, timestamp, other: "" });
    }
    this.#time.choose(timestamp, isCertain ? location.descriptor : undefined);
  }

  /**
   * Chooses the latest clock of all leaseholders of these spans as the snapshot. Each leaseholder's clock is
   * above everything it wrote before, so commits acknowledged before this transaction began lie below the
   * snapshot. For many ranges a poll of the clocks does the same, and the first read then chooses.
   */
  expectScans(spans: readonly Span[]): Promise<void> | undefined {
    const [first] = spans;
    if (this.#time.timestamp !== undefined || first === undefined || !this.#time.wantsPoll)
      return undefined;
    const known = this.#node.router.find(first.start)?.descriptor.span;
    const isOneRange = known !== undefined && spans.every((span) => containsSpan(known, span));
    return isOneRange ? undefined : this.#chooseTogether(first, spans);
  }

  async #chooseTogether(first: Span, spans: readonly Span[]): Promise<void> {
    const { signal, trace } = this.#options;
    const start = await this.#node.router.locate(first.start, signal);
    if (spans.every((span) => containsSpan(start.descriptor.span, span))) return;
    if (this.#time.timestamp === undefined && isPollQuicker(this.#node.router, spans)) {
      await this.endUncertainty();
      if (!this.#time.wantsPoll) return;
    }
    const options = { signal, trace, searchTime: this.#searchTime };
    const { latest, certain, areAllCertain } = await leaseholderTimes(
      this.#node.router,
      spans,
      this.#time.beganAt,
      options,
    );
    // Where a range has intents, its leaseholder's clock may be behind their commit.
    if (!areAllCertain && this.#time.timestamp === undefined) await this.endUncertainty();
    if (latest === undefined) return;
    if (this.outlivesPromise(latest.timestamp)) await this.prolongPromise(latest.timestamp);
    if (this.#time.timestamp !== undefined || !this.#time.wantsPoll) return;
    this.adopt(latest.location, { timestamp: latest.timestamp, isCertain: false });
    this.#time.chosenTogether(certain);
  }

  /** The node's clock is above every timestamp that it was told of, so the snapshot shows all of those writes. */
  catchUp(): Promise<void> {
    return this.movePast(this.#node.hlc.now());
  }

  /** See KvTransaction. */
  endUncertainty(): Promise<void> | undefined {
    const polling = this.#time.wantsPoll ? this.#node.clockPoll.run() : undefined;
    return polling?.then(async (hasWorked) => {
      if (hasWorked) this.#time.polled(this.#node.hlc.now());
      if (!hasWorked || this.#time.timestamp === undefined) return;
      await this.catchUp().catch((error: unknown) => {
        if (!isConflict(error)) throw error;
      });
    });
  }

  /** What was read so far must be the same at the new snapshot. One move at a time. */
  async movePast(past: Timestamp, to?: Timestamp): Promise<void> {
    while (this.#moving !== undefined) await this.#moving;
    const { timestamp } = this.#time;
    if (timestamp !== undefined && !isBefore(timestamp, past)) return;
    this.#node.hlc.forward(past);
    this.#moving = this.#moveTo(to ?? this.#node.hlc.now()).finally(() => {
      this.#moving = undefined;
    });
    await this.#moving;
  }

  #findChange(from: Timestamp | undefined, to: Timestamp): ReturnType<typeof findChangedRead> {
    const reader = { own: this.#ownIntents(), label: this.#label(), signal: this.#options.signal };
    return findChangedRead(this.#node, this.#reads, { from, to }, reader);
  }

  async #moveTo(to: Timestamp): Promise<void> {
    const changed = await this.#findChange(this.#time.timestamp, to);
    if (changed !== undefined) throw this.conflict(changed);
    this.#ignored.clear();
    // If there was no snapshot before, another read may have chosen a later one meanwhile.
    if (!this.#time.isPast(to)) this.#time.moveTo(to);
  }

  #describeKey(key: Uint8Array): string {
    return this.#options.describeKey?.(key) ?? `Key \\x${hex(key)}`;
  }

  conflict({ key, timestamp, other }: Omit<Conflict, "kind">): SqlError {
    const snapshot = this.#time.timestamp ?? this.#time.beganAt;
    return conflictError({ what: this.#describeKey(key), timestamp, other, snapshot });
  }
}
