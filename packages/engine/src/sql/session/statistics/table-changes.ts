import type { KvTransaction } from "#kv/api.ts";
import type { Usage } from "#sql/execute/usage/usage.ts";

/** After so many rounds, changes count as committed although a transaction from before them is still open. */
const roundsMax = 30;

interface Counts {
  /** Of transactions that have ended. */
  settled: number;
  /** Those that the table's statistics have seen. */
  collected: number;
}

/**
 * How many rows of each table this node's sessions have changed since its statistics were collected. It works on the counts
 * that statements keep anyway, so writers do nothing for it.
 *
 * Those counts run ahead of the commits. So a count is settled only when the transactions that were at work when it was
 * read have ended: an analysis in the middle of a load would see none of its rows, and yet use up its count.
 */
export class TableChanges {
  readonly #usage: Usage;
  readonly #writers: () => readonly KvTransaction[];
  readonly #counts = new Map<number, Counts>();
  #unsettled:
    | {
        readonly totals: ReadonlyMap<number, number>;
        readonly writers: readonly KvTransaction[];
        rounds: number;
      }
    | undefined;

  /** `writers`: the open transactions that have changed rows, or may be doing so. */
  constructor(usage: Usage, writers: () => readonly KvTransaction[]) {
    this.#usage = usage;
    this.#writers = writers;
  }

  /** Nothing waits for the end of a transaction. */
  get isSettled(): boolean {
    return this.#unsettled === undefined;
  }

  /** One round: takes in what has been changed since the last one. */
  settle(): void {
    if (!this.#takeUnsettled()) return;
    const totals = new Map<number, number>();
    for (const tableId of this.#usage.tables().keys()) {
      const total = this.#total(tableId);
      if (total !== (this.#counts.get(tableId)?.settled ?? 0)) totals.set(tableId, total);
    }
    for (const id of this.#counts.keys())
      if (!this.#usage.tables().has(id)) this.#counts.delete(id);
    if (totals.size === 0) return;
    this.#unsettled = { totals, writers: this.#writers(), rounds: 0 };
    this.#takeUnsettled();
  }

  /** Tables with settled changes that their statistics have not seen, and how many. */
  *unseen(): Iterable<readonly [tableId: number, rows: number]> {
    for (const [tableId, { settled, collected }] of this.#counts) {
      if (settled > collected) yield [tableId, settled - collected];
    }
  }

  /** The count that an analysis is sure to see if it begins now, in this transaction or a new one. */
  seenBy(tableId: number, own?: KvTransaction): number {
    const isAlone = this.#writers().every((writer) => writer === own);
    return isAlone ? this.#total(tableId) : this.settledOf(tableId);
  }

  settledOf(tableId: number): number {
    return this.#counts.get(tableId)?.settled ?? 0;
  }

  collected(tableId: number, seen: number): void {
    if (seen === 0) return;
    const counts = this.#countsOf(tableId);
    counts.collected = Math.max(counts.collected, seen);
  }

  /** False: their transactions are still open. */
  #takeUnsettled(): boolean {
    const unsettled = this.#unsettled;
    if (unsettled === undefined) return true;
    const areOver = unsettled.writers.every(({ isFinished }) => isFinished);
    if (!areOver && ++unsettled.rounds <= roundsMax) return false;
    for (const [tableId, total] of unsettled.totals) {
      const counts = this.#countsOf(tableId);
      // The node has dropped the table's counts to make room, and begun them anew.
      if (total < counts.settled) counts.collected = 0;
      counts.settled = total;
    }
    this.#unsettled = undefined;
    return true;
  }

  #countsOf(tableId: number): Counts {
    const counts = this.#counts.get(tableId) ?? { settled: 0, collected: 0 };
    this.#counts.set(tableId, counts);
    return counts;
  }

  #total(tableId: number): number {
    const table = this.#usage.tables().get(tableId);
    return table === undefined ? 0 : table.inserted + table.updated + table.deleted;
  }
}
