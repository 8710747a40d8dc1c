import { equalBytes } from "#base/bytes.ts";
import type { Timestamp } from "#base/hlc.ts";
import { OrderedMap } from "#base/ordered-map.ts";
import type { IntentRun } from "./intent-runs.ts";
import type { TransactionId } from "./intent.ts";

/** What a count needs of a run of intents. It keeps none of the run's bytes alive. */
export interface RunOutline {
  /** Names of keys. */
  readonly first: string;
  readonly last: string;
  readonly count: number;
  /** Of the intents that are no removals. */
  readonly valueCount: number;
  readonly timestamp: Timestamp;
  readonly transaction: { readonly id: TransactionId };
}

/** They take about 4 MB then, and stand for a quarter of a gigabyte of rows. */
const outlinesMax = 16_384;

/**
 * The runs that were laid since the start, as far as there is room. With them, a count right after a load reads none of its rows.
 *
 * Invariant: each outline is that of a present run. So all runs have one if `intentCount` is the number of all their intents.
 */
export class RunOutlines {
  /** By the name of the last key. */
  readonly #outlines = new OrderedMap<RunOutline>();
  /** Outlines of one transaction share it. */
  #transaction: RunOutline["transaction"] | undefined;
  #intentCount = 0;

  get intentCount(): number {
    return this.#intentCount;
  }

  /** The run that ends at this key is another one now, or gone. */
  replace(last: string, run: IntentRun | undefined): void {
    this.#intentCount -= this.#outlines.get(last)?.count ?? 0;
    this.#outlines.delete(last);
    if (run === undefined || this.#outlines.size >= outlinesMax) return;
    const { id } = run.transaction;
    if (this.#transaction === undefined || !equalBytes(this.#transaction.id, id)) {
      this.#transaction = { id: Uint8Array.from(id) };
    }
    this.#outlines.set(last, outlineOf(run, this.#transaction));
    this.#intentCount += run.writes.count;
  }

  /** Of the runs that end at or behind the key, in key order. */
  *from(name: string): Generator<RunOutline, undefined> {
    for (const cursor = this.#outlines.from(name); cursor.next();) yield cursor.value;
  }
}

export function outlineOf(
  run: IntentRun,
  transaction: RunOutline["transaction"] = run.transaction,
): RunOutline {
  const { first, last, count } = run.writes;
  const valueCount = run.writes.countValues();
  return { first, last, count, valueCount, timestamp: run.timestamp, transaction };
}
