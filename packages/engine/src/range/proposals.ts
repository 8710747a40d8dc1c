import { ChurnMap } from "#base/churn-map.ts";
import type { WriteBatch } from "#storage/write-batch.ts";

/**
 * - `applied`: it took effect.
 * - `rejected`: it will never take effect. It is in the log and did nothing, or another entry has its place.
 * - `unknown`: this replica cannot find out what became of it.
 */
export type ProposalOutcome = "applied" | "rejected" | "unknown";

interface Proposal {
  readonly term: number;
  /** The decoded batch, so that the proposer need not decode its own command. */
  readonly batch: WriteBatch | undefined;
  readonly resolve: (outcome: ProposalOutcome) => void;
}

/** Entries that this replica proposed as a leader and has not applied yet, by index. */
export class Proposals {
  /** Undefined while there is none. Most replicas never propose. */
  #byIndex: ChurnMap<number, Proposal> | undefined;
  #appliedTerm = 0;

  get count(): number {
    return this.#byIndex?.size ?? 0;
  }

  add(
    place: { readonly index: number; readonly term: number },
    batch: WriteBatch | undefined,
  ): Promise<ProposalOutcome> {
    // The new entry has overwritten one of an earlier term at this index.
    this.#settle(place.index, "rejected");
    return new Promise((resolve) => {
      this.#byIndex ??= new ChurnMap();
      this.#byIndex.set(place.index, { term: place.term, batch, resolve });
    });
  }

  /** The batch of our own proposal, if the entry is ours. */
  batchOf(entry: { readonly index: number; readonly term: number }): WriteBatch | undefined {
    const proposal = this.#byIndex?.get(entry.index);
    return proposal?.term === entry.term ? proposal.batch : undefined;
  }

  /**
   * Call it when the entry at the index is applied. `tookEffect` is about that entry, which may be another
   * node's.
   */
  applied(entry: { readonly index: number; readonly term: number }, tookEffect: boolean): void {
    if (entry.term > this.#appliedTerm) {
      this.#appliedTerm = entry.term;
      this.#rejectBefore(entry.term);
    }
    const proposal = this.#byIndex?.get(entry.index);
    if (proposal === undefined) return;
    this.#settle(entry.index, proposal.term === entry.term && tookEffect ? "applied" : "rejected");
  }

  /**
   * Terms never decrease within a log. So after a committed entry of a later term, entries of earlier terms
   * can no longer follow. Waiting for their index instead could take as long as the log does not grow.
   */
  #rejectBefore(term: number): void {
    for (const index of this.#indexes) {
      const proposal = this.#byIndex?.get(index);
      if (proposal !== undefined && proposal.term < term) this.#settle(index, "rejected");
    }
  }

  /** A snapshot replaced the state up to the index. It does not tell which of our proposals it contains. */
  skippedTo(index: number): void {
    for (const at of this.#indexes) if (at <= index) this.#settle(at, "unknown");
  }

  abandon(): void {
    for (const at of this.#indexes) this.#settle(at, "unknown");
  }

  /** A copy, because proposals may be settled during the iteration. */
  get #indexes(): readonly number[] {
    return this.#byIndex === undefined ? [] : [...this.#byIndex.keys()];
  }

  #settle(index: number, outcome: ProposalOutcome): void {
    const proposal = this.#byIndex?.get(index);
    if (proposal === undefined) return;
    if (this.count === 1) this.#byIndex = undefined;
    else this.#byIndex?.delete(index);
    proposal.resolve(outcome);
  }
}
