import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { RangeId, Span } from "#base/ids.ts";
import { containsKey } from "#base/spans.ts";
import { findWrite, type WriteBatch } from "#storage/write-batch.ts";
import type { CommitRequest } from "./range-requests.ts";

/** The leader that has put a command into a range's log. */
export interface Proposer {
  readonly rangeId: RangeId;
  readonly term: number;
}

/**
 * A commit in one range that is in the leader's log and not applied yet. The next writer of a row may build on it instead of
 * waiting for its round of consensus ([why](../../../../docs/decisions/0020-writers-build-on-pending-commits.md)).
 *
 * Invariant: a command that the same leader proposes later takes effect only if this one has. Raft commits a leader's entries in
 * order, both are under one lease, and no split or freeze comes between them, since those wait for all latches.
 */
export class PendingCommit {
  readonly batch: WriteBatch;
  readonly #proposer: Proposer;
  #outcome: "pending" | "applied" | "lost" = "pending";
  #waiters: (() => void)[] | undefined;

  /** The batch's writes are in key order. */
  constructor(batch: WriteBatch, proposer: Proposer) {
    this.batch = batch;
    this.#proposer = proposer;
  }

  get isPending(): boolean {
    return this.#outcome === "pending";
  }

  get isApplied(): boolean {
    return this.#outcome === "applied";
  }

  /** Call it before its latch is released. An outcome that nobody knows counts as lost. */
  end(outcome: "applied" | "lost"): void {
    this.#outcome = outcome;
    for (const wake of this.#waiters ?? []) wake();
  }

  /** Resolves when it is pending no more. */
  ended(): Promise<void> {
    if (!this.isPending) return Promise.resolve();
    return new Promise((resolve) => (this.#waiters ??= []).push(resolve));
  }

  /** Whether it has taken effect by the time that this proposer's next command does. */
  precedes({ rangeId, term }: Proposer): boolean {
    if (!this.isPending) return this.isApplied;
    return rangeId === this.#proposer.rangeId && term === this.#proposer.term;
  }

  /** Undefined if it deletes the key, or does not write it. */
  valueAt(key: Uint8Array): Uint8Array | undefined {
    return findWrite(this.batch.writes, key)?.value;
  }

  /** Whether none of a commit's checks would find anything in this one, so that it need not wait to make them. */
  isSeenBy({ readTimestamp, readSpans, expected, writes }: CommitRequest): boolean {
    const isSeenAt = (time: Timestamp | undefined): boolean =>
      time !== undefined && !isBefore(time, this.batch.timestamp);
    for (const { key } of this.batch.writes) {
      const own = findWrite(writes, key);
      if (own !== undefined && (own.mustBeAbsent || !isSeenAt(own.since ?? readTimestamp))) {
        return false;
      }
    }
    if (!isSeenAt(readTimestamp) && this.#writesIn(readSpans)) return false;
    return expected.every(({ since, spans }) => isSeenAt(since) || !this.#writesIn(spans));
  }

  #writesIn(spans: readonly Span[]): boolean {
    return spans.some((span) => this.batch.writes.some(({ key }) => containsKey(span, key)));
  }
}
