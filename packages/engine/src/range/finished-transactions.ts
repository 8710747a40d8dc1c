import { equalBytes, hex } from "#base/bytes.ts";
import type { TransactionId } from "#storage/intent.ts";
import type { TransactionOutcome } from "./range-requests.ts";
import { ExpiringMap } from "./expiring-map.ts";

const transactionsMax = 8_192;

/**
 * Transactions across ranges that are over, as far as this leaseholder was told. Their late prewrites are
 * refused, and pushes need not wait. Losing an entry is safe: a request that meets the late intent then has
 * to remove it.
 */
export class FinishedTransactions {
  readonly #outcomes = new ExpiringMap<TransactionOutcome>(transactionsMax);
  readonly #waiting = new Map<string, Set<() => void>>();
  /** Neighbouring intents usually belong to one transaction. */
  #lastAsked: { readonly id: TransactionId; readonly outcome: TransactionOutcome } | undefined;

  outcomeOf(id: TransactionId): TransactionOutcome | undefined {
    const last = this.#lastAsked;
    if (last !== undefined && equalBytes(last.id, id)) return last.outcome;
    const outcome = this.#outcomes.get(hex(id));
    if (outcome !== undefined) this.#lastAsked = { id: Buffer.from(id), outcome };
    return outcome;
  }

  /** Records the outcome and wakes everyone who waits for it. */
  finished(id: TransactionId, outcome: TransactionOutcome): void {
    const name = hex(id);
    this.#lastAsked = undefined;
    this.#outcomes.set(name, outcome);
    const waiting = this.#waiting.get(name);
    this.#waiting.delete(name);
    for (const go of waiting ?? []) go();
  }

  /** Calls `go` when the transaction is finished. The returned function cancels the wait. */
  onFinished(id: TransactionId, go: () => void): () => void {
    const name = hex(id);
    const waiting = this.#waiting.get(name) ?? new Set();
    this.#waiting.set(name, waiting);
    waiting.add(go);
    return () => {
      waiting.delete(go);
      if (waiting.size === 0 && this.#waiting.get(name) === waiting) this.#waiting.delete(name);
    };
  }

  turn(): void {
    this.#outcomes.turn();
  }
}
