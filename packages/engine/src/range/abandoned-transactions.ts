import { addMs, isBefore } from "#base/hlc.ts";
import type { RangeId, Span } from "#base/ids.ts";
import type { TransactionId } from "#storage/intent.ts";
import type { Store } from "#storage/store.ts";
import type { TransactionOutcome } from "./range-requests.ts";
import { intentsMax, type FoundIntent } from "./range-responses.ts";
import type { HlcClock } from "./hlc-clock.ts";
import type { Replica } from "./replica.ts";
import { staleRecordMs } from "./serving-transactions.ts";
import { decodeTransactionRecord, transactionRecordPrefix } from "./transaction-record.ts";

/** A committed transaction whose coordinator has not cleaned up its intents. */
export interface StaleRecord {
  readonly rangeId: RangeId;
  readonly transactionId: TransactionId;
  readonly anchorKey: Uint8Array;
  readonly outcome: TransactionOutcome;
  readonly writtenSpans: readonly Span[];
}

/** How long after its transaction's expiration an intent is handled even if no reader meets it. */
const staleIntentMs = 10_000;
/** Most records of one range that are reported in one round. */
const recordsMax = 256;

export interface AbandonedOptions {
  readonly hlc: HlcClock;
  readonly store: Store;
  /** The replicas that may hold the lease of their range. */
  readonly led: () => Iterable<Replica>;
}

/**
 * Finds what coordinators left behind when they died. Each leaseholder searches its own ranges. Cleaning up
 * takes requests to other ranges, so the listeners registered here do that.
 */
export class AbandonedTransactions {
  readonly #options: AbandonedOptions;
  #onRecord: ((record: StaleRecord) => void) | undefined;
  #onIntents: ((intents: readonly FoundIntent[], within: Span) => void) | undefined;

  constructor(options: AbandonedOptions) {
    this.#options = options;
  }

  /** The handler is called again in each round while the record still exists. */
  onStaleRecord(handler: (record: StaleRecord) => void): void {
    this.#onRecord = handler;
  }

  /**
   * Reports up to intentsMax intents of one range that expired long ago. Their transactions may have been
   * renewed since.
   */
  onStaleIntents(handler: (intents: readonly FoundIntent[], within: Span) => void): void {
    this.#onIntents = handler;
  }

  /** Runs one round. Call it periodically. */
  look(): void {
    const { led, store } = this.#options;
    for (const replica of led()) {
      const names = store.rangeStateNames(replica.rangeId, transactionRecordPrefix);
      // Usually there is nothing to do, and checking that is cheaper than finding out who holds the lease.
      if ((names.length === 0 && store.intentCount === 0) || !replica.isLeaseholder) continue;
      this.#lookForRecords(replica, names);
      if (store.intentCount > 0) this.#lookForIntents(replica);
    }
  }

  #lookForRecords({ rangeId }: Replica, names: readonly string[]): void {
    const { store, hlc } = this.#options;
    for (const name of names.slice(0, recordsMax)) {
      const value = store.rangeState(rangeId, name);
      if (value === undefined) continue;
      const { expiration, commitTimestamp, ...record } = decodeTransactionRecord(value);
      if (isBefore(hlc.latest, addMs(expiration, staleRecordMs))) continue;
      const outcome = { kind: "committed", timestamp: commitTimestamp } as const;
      this.#onRecord?.({ rangeId, outcome, ...record });
    }
  }

  #lookForIntents({ descriptor }: Replica): void {
    const { store, hlc } = this.#options;
    if (descriptor === undefined) return;
    const { intents } = store.intentSlice(descriptor.span, intentsLookedAt);
    const stale = intents.filter(({ transaction }) =>
      isBefore(addMs(transaction.expiration, staleIntentMs), hlc.latest),
    );
    if (stale.length > 0) this.#onIntents?.(stale.slice(0, intentsMax), descriptor.span);
  }
}

const intentsLookedAt = 1_000;
