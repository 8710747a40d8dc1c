import { assert } from "#base/assert.ts";
import { keyAfter, keyString } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { containsKey, containsSpan, spansOverlap } from "#base/spans.ts";
import type { BeginOptions, ReadOptions } from "./api.ts";
import type { CommitBasis } from "./commit-plan.ts";
import { expectationsOf, type Seen } from "./expectations.ts";
import { SpanSet, sortedSpans } from "./span-set.ts";
import type { WatchedSpans } from "./watched-spans.ts";

/**
 * What a transaction has read, and so relies on.
 *
 *   read                    │ checked when the snapshot moves │ checked by the commit
 *   ────────────────────────┼─────────────────────────────────┼──────────────────────
 *   tracked keys            │ yes                             │ if serializable
 *   untracked keys          │ unless `outdatedAt` answers     │ no
 *   reads with isUnchecked  │ yes                             │ no
 *   reads that are copied   │ until their query has ended     │ no
 *   reads with isTentative  │ no                              │ no
 *   watched spans           │ unless a promise covers them    │ unless a promise covers them
 *   a snapshot in the past  │ never: the past does not change │ never
 *
 * - All of it was read at the present snapshot, or was found unchanged up to it. So nothing was read while
 *   there is no snapshot; spans may be watched before.
 * - `holds` may forget what was read, but never claims more than that.
 */
export class TransactionReads {
  /** Watched spans among the untracked keys, and the promise that may replace checking them. */
  readonly watched: WatchedSpans;
  readonly #isSerializable: boolean;
  readonly #isInPast: boolean;
  readonly #untrackedKeys: Span | undefined;
  /** What a serializable commit checks. */
  readonly #checked = new SpanSet();
  /** Only checked when the snapshot moves. */
  readonly #unchecked = new SpanSet();
  /** Those of the checked spans that are watched, and may never have been read. */
  #unread: SpanSet | undefined;
  /**
   * Watched spans among the tracked keys, by their bounds, if the commit does not check all reads. They stay
   * when a statement forgets its reads.
   */
  #kept: Map<string, Seen> | undefined;
  /** The names of those that a savepoint takes back, in their order. */
  #undoable: string[] | undefined;
  /** What must not be read or watched; see `BeginOptions.outdatedAt`. */
  #outdated: readonly Span[] | undefined;
  readonly #options: BeginOptions;
  /** See `KvTransaction.copyFrom`. */
  #copied: { readonly sources: readonly Span[]; readonly read: SpanSet } | undefined;

  constructor(watched: WatchedSpans, options: BeginOptions) {
    const { isolation = "serializable", asOf, untracked } = options;
    this.#options = options;
    this.watched = watched;
    this.#isSerializable = isolation === "serializable";
    this.#isInPast = asOf !== undefined;
    this.#untrackedKeys = untracked;
  }

  /** Whether nothing was read or watched that the commit may have to check. */
  get isEmpty(): boolean {
    return this.#checked.isEmpty;
  }

  addKeys(keys: readonly Uint8Array[], options?: ReadOptions): void {
    if (this.#isInPast) return;
    const isUnchecked = options?.isUnchecked === true;
    const untracked = this.#untrackedKeys;
    for (const key of keys) {
      if (this.#outdated !== undefined) this.#requireCurrent({ start: key, end: keyAfter(key) });
      const isUntracked = untracked !== undefined && containsKey(untracked, key);
      // The catalog's version may be read along with a row.
      if (options?.isTentative === true && !isUntracked) continue;
      if (this.#copied?.sources.some((one) => containsKey(one, key))) this.#copied.read.addKey(key);
      else (isUnchecked || isUntracked ? this.#unchecked : this.#checked).addKey(key);
    }
  }

  addSpan(span: Span, options?: ReadOptions): void {
    if (this.#isInPast) return;
    this.#requireCurrent(span);
    const untracked = this.#untrackedKeys;
    const isUntracked = untracked !== undefined && containsSpan(untracked, span);
    if (this.#copied?.sources.some((one) => containsSpan(one, span))) this.#copied.read.add(span);
    else (options?.isUnchecked === true || isUntracked ? this.#unchecked : this.#checked).add(span);
  }

  copyFrom(sources: readonly Span[] | undefined): void {
    this.#copied = sources && { sources, read: new SpanSet() };
  }

  /** The span must not change after this time until the commit, whatever the isolation. */
  watch(span: Span, since: Timestamp, isUndoable = false): void {
    this.#requireCurrent(span);
    if (this.watched.add(span, since)) return;
    (this.#unread ??= new SpanSet()).add(span);
    this.#checked.add(span);
    if (this.#isSerializable) return;
    const { start, end } = span;
    const name = `${isUndoable} ${start.length} ${keyString(start)}${end ? keyString(end) : ""}`;
    this.#kept ??= new Map();
    if (this.#kept.has(name)) return;
    this.#kept.set(name, { span, since });
    if (isUndoable) (this.#undoable ??= []).push(name);
  }

  savepoint(): number {
    return this.#undoable?.length ?? 0;
  }

  rollbackTo(savepoint: number): void {
    for (const name of this.#undoable?.splice(savepoint) ?? []) this.#kept?.delete(name);
  }

  /** Forgets what was read, together with its snapshot. Watched spans stay. */
  forget(): void {
    this.#checked.clear();
    this.#unchecked.clear();
    this.#copied?.read.clear();
  }

  /** The commit is to check no reads. Watched spans stay. */
  uncheck(): void {
    for (const span of this.#checked.condensed()) this.#unchecked.add(span);
    this.#checked.clear();
    for (const span of this.#unread?.condensed() ?? []) this.#checked.add(span);
  }

  /**
   * The next statement has a snapshot of its own. What was watched until now must stay as it is in the
   * present one.
   */
  startStatement(snapshot: Timestamp | undefined): void {
    this.watched.pin(snapshot);
    this.watched.forgetPromise();
    this.forget();
  }

  /** Whether all of the spans were read. Also false if that can no longer be told. */
  holds(spans: readonly Span[]): boolean {
    if (this.#unread !== undefined) return false;
    return this.#checked.holds(spans) || this.#unchecked.holds(spans);
  }

  /** What must be unchanged for the snapshot to move. */
  spansToMove(): readonly Span[] {
    return sortedSpans([
      ...this.#tracked(),
      ...this.#unchecked.condensed(),
      ...this.watched.spansToCheck,
    ]);
  }

  /**
   * Another way to move, for when this key has changed: what must be unchanged then, and what to call if it is. Undefined if the key
   * is tracked, or the transaction cannot do without it.
   */
  async withoutUntracked(
    changed: Uint8Array,
    to: Timestamp,
  ): Promise<{ readonly spans: readonly Span[]; moved(): void } | undefined> {
    const untracked = this.#untrackedKeys;
    if (untracked === undefined || !containsKey(untracked, changed)) return undefined;
    const outdated = await this.#options.outdatedAt?.(to);
    if (outdated === undefined) return undefined;
    const unchecked = this.#unchecked.condensed().filter((span) => !containsSpan(untracked, span));
    const spans = sortedSpans([...this.#tracked(), ...unchecked, ...this.watched.spans]);
    if (outdated.some((one) => spans.some((span) => spansOverlap(one, span)))) return undefined;
    const moved = (): void => {
      this.#outdated = outdated;
      this.watched.forgetPromise();
    };
    return { spans, moved };
  }

  forgetOutdated(): void {
    this.#outdated = undefined;
  }

  #tracked(): readonly Span[] {
    return this.#checked.condensed().concat(this.#copied?.read.condensed() ?? []);
  }

  #requireCurrent(span: Span): void {
    if (this.#outdated?.some((one) => spansOverlap(one, span)) !== true) return;
    throw new SqlError(
      "serialization_failure",
      "could not serialize access due to a concurrent schema change",
      { detail: "A table of this statement was changed while the statement ran." },
    );
  }

  /** What a serializable commit checks. `firstWritten` is the first key that it writes. */
  forCommit(firstWritten: Uint8Array, snapshot: Timestamp | undefined): CommitBasis {
    assert(
      snapshot !== undefined || this.#unread !== undefined || this.#checked.isEmpty,
      "something was read without a snapshot",
    );
    const reads = this.#checked.condensed();
    const { spans, guard } = this.watched.forCommit(firstWritten, snapshot);
    const readSpans = spans.length === 0 ? reads : sortedSpans(reads.concat(spans));
    return { readTimestamp: snapshot, readSpans, expected: [], guard };
  }

  /** What a commit checks that is not serializable: only watched spans. */
  watchedForCommit(
    firstWritten: Uint8Array,
    snapshot: Timestamp | undefined,
  ): Pick<CommitBasis, "expected" | "guard"> {
    this.watched.pin(snapshot);
    const { expected, guard } = this.watched.pinnedForCommit(firstWritten);
    const kept = this.#kept === undefined ? [] : expectationsOf([...this.#kept.values()]);
    return { expected: [...expected, ...kept], guard };
  }
}
