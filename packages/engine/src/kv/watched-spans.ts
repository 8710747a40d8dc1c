import { keyString } from "#base/bytes.ts";
import { isBefore, laterTimestamp, zeroTimestamp, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { containsSpan } from "#base/spans.ts";
import type { Expectation } from "#range/range-requests.ts";
import type { QuietSpan } from "./api.ts";
import type { CommitGuard } from "./commit-plan.ts";
import { expectationsOf, type Seen } from "./expectations.ts";
import { sortedSpans } from "./span-set.ts";
import type { QuietSpans } from "./quiet-spans.ts";

/** The promises that this node holds; see QuietSpans. */
export type HeldPromises = Pick<QuietSpans, "heldBesides" | "latest" | "renewed">;

/**
 * The spans that a transaction watches among its untracked keys (for SQL: descriptors in the catalog), and
 * the promise that may replace checking them.
 *
 * - A promise may also replace a read. The snapshot must then lie within the promise, or have been validated
 *   beyond it.
 * - If a transaction has several snapshots, each watched span is tied to the first snapshot in which it was
 *   watched.
 */
export class WatchedSpans {
  readonly #promises: HeldPromises;
  readonly #untracked: Span | undefined;
  readonly #spans: Span[] = [];
  #relied: QuietSpan | undefined;
  #watchedAt = zeroTimestamp;
  /** By the start of the span. Created with the first, because most transactions have one snapshot. */
  #pinned: Map<string, Seen> | undefined;

  constructor(promises: HeldPromises, untracked: Span | undefined) {
    this.#promises = promises;
    this.#untracked = untracked;
  }

  /** Returns false if the span is not among the untracked keys. */
  add(span: Span, at: Timestamp): boolean {
    this.#watchedAt = at;
    const isUntracked = this.#untracked !== undefined && containsSpan(this.#untracked, span);
    if (isUntracked) this.#spans.push(span);
    return isUntracked;
  }

  get hasPromise(): boolean {
    return this.#relied !== undefined;
  }

  relyOn(promise: QuietSpan): void {
    this.#relied = promise;
  }

  /**
   * From now on the spans must stay as they are in this snapshot, even if the transaction takes another one.
   */
  pin(snapshot: Timestamp | undefined): void {
    if (this.#spans.length === 0) return;
    const since = snapshot ?? this.#withinPromise();
    const spans = this.#spans.splice(0);
    if (since === undefined) return;
    this.#pinned ??= new Map();
    for (const span of spans) {
      const name = keyString(span.start);
      if (!this.#pinned.has(name)) this.#pinned.set(name, { span, since });
    }
  }

  /** The spans are the same throughout the promise, but its start may be older than any version that is kept. */
  #withinPromise(): Timestamp | undefined {
    if (this.#relied === undefined) return undefined;
    const { changedAt, until } = this.#relied;
    return laterTimestamp(changedAt, isBefore(until, this.#watchedAt) ? until : this.#watchedAt);
  }

  /** The next snapshot may lie outside the present promise. */
  forgetPromise(): void {
    this.#relied = undefined;
  }

  /** Like `forCommit`, for the pinned spans. */
  pinnedForCommit(firstKey: Uint8Array): {
    readonly expected: readonly Expectation[];
    readonly guard: CommitGuard | undefined;
  } {
    if (this.#pinned === undefined || this.#untracked === undefined) {
      return { expected: [], guard: undefined };
    }
    const seen = [...this.#pinned.values()];
    const promise =
      this.#relied === undefined
        ? this.#promises.heldBesides(this.#untracked, firstKey)
        : this.#extend(this.#relied);
    const isUnchanged =
      promise !== undefined &&
      seen.every(
        ({ since }) => !isBefore(since, promise.changedAt) && !isBefore(promise.until, since),
      );
    if (!isUnchanged) return { expected: expectationsOf(seen), guard: undefined };
    const spans = sortedSpans(seen.map(({ span }) => span));
    return { expected: [], guard: { until: promise.until, spans } };
  }

  /** The promise in use, if a snapshot at this time would lie outside it. */
  brokenAt(timestamp: Timestamp): QuietSpan | undefined {
    const promise = this.#relied;
    if (promise === undefined) return undefined;
    const isOutside = isBefore(timestamp, promise.changedAt) || isBefore(promise.until, timestamp);
    return isOutside ? promise : undefined;
  }

  /** Those of the present snapshot. */
  get spans(): readonly Span[] {
    return this.#spans;
  }

  /** The spans to validate, like reads, when the snapshot moves. */
  get spansToCheck(): readonly Span[] {
    return this.#relied === undefined ? this.#spans : [];
  }

  /** What to validate after the end of the promise, so that the snapshot can move there. */
  beyondPromise(to: Timestamp): { readonly span: Span; readonly from: Timestamp } | undefined {
    if (this.#relied === undefined) return undefined;
    const { span, until } = this.#extend(this.#relied);
    return isBefore(until, to) ? { span, from: until } : undefined;
  }

  /** The spans were validated up to this time. */
  checkedUpTo(until: Timestamp): void {
    if (this.#relied !== undefined && isBefore(this.#relied.until, until)) {
      this.#relied = { ...this.#relied, until };
    }
  }

  /** Resolves when the commit can be guarded by a promise that lasts, if there is one to be had. */
  async renewPromise(): Promise<void> {
    const span = this.#relied?.span ?? this.#untracked;
    if (span !== undefined) await this.#promises.renewed(span);
  }

  /** What a commit with this first key must check, and which promise replaces other checks. */
  forCommit(
    firstKey: Uint8Array,
    snapshot: Timestamp | undefined,
  ): { readonly spans: readonly Span[]; readonly guard: CommitGuard | undefined } {
    const none = { spans: this.#spans, guard: undefined };
    if (this.#spans.length === 0 || this.#untracked === undefined) return none;
    if (this.#relied !== undefined) return this.#guarded(this.#extend(this.#relied));
    const promise = this.#promises.heldBesides(this.#untracked, firstKey);
    if (promise === undefined || snapshot === undefined) return none;
    const isUnchanged =
      !isBefore(snapshot, promise.changedAt) && !isBefore(promise.until, snapshot);
    return isUnchanged ? this.#guarded(promise) : none;
  }

  #guarded({ until }: QuietSpan) {
    return { spans: [], guard: { until, spans: sortedSpans(this.#spans) } };
  }

  /** Uses a later promise if nothing changed between the two. */
  #extend(promise: QuietSpan): QuietSpan {
    const latest = this.#promises.latest(promise.span);
    const isContinued =
      latest !== undefined &&
      isBefore(promise.until, latest.until) &&
      !isBefore(promise.until, latest.changedAt);
    this.#relied = isContinued ? { ...latest, changedAt: promise.changedAt } : promise;
    return this.#relied;
  }
}
