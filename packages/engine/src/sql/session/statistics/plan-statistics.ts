import type { TableDescriptor } from "#catalog/descriptor.ts";
import { isOfRows, type TableStatistics } from "#catalog/statistics.ts";
import type { KvTransaction } from "#kv/api.ts";
import type { StatisticsSource } from "#sql/plan/statistics.ts";
import type { ClusterStatistics } from "./cluster-statistics.ts";
import type { StatisticsEntry } from "./statistics-cache.ts";

/** Tables whose statistics are read at a time. */
const loadsMax = 16;

/**
 * A table that had so many rows before a rewrite or a TRUNCATE is planned by what was known of those, until it is analysed again.
 * That may take long on a busy node, and the table has them still, or is mostly filled with their like.
 */
const inheritedRowsMin = 2_000;

/**
 * The statistics that one plan is made by. It takes down which tables the optimiser asks for: only these are read, and
 * only these can outdate the plan. A statement that goes by a whole key asks for none.
 */
export class PlanStatistics implements StatisticsSource {
  readonly #cluster: ClusterStatistics;
  #transaction: KvTransaction | undefined;
  readonly #used: StatisticsEntry[] = [];
  /** Those that the transaction has collected itself. */
  #uncommitted: Set<TableStatistics> | undefined;
  #missing: TableDescriptor[] = [];
  #awaitsUpgrade = false;

  constructor(cluster: ClusterStatistics, transaction: KvTransaction | undefined) {
    this.#cluster = cluster;
    this.#transaction = transaction;
  }

  of(table: TableDescriptor): TableStatistics | undefined {
    if (!this.#cluster.isEnabled) {
      this.#awaitsUpgrade = true;
      return undefined;
    }
    const own = this.#transaction && this.#cluster.uncommittedOf(this.#transaction, table.id);
    if (own !== undefined) (this.#uncommitted ??= new Set()).add(own);
    const statistics = own ?? this.#entryOf(table)?.statistics;
    if (statistics === undefined) return undefined;
    const { summary } = statistics;
    return isOfRows(summary, table) || summary.rowCount >= inheritedRowsMin
      ? statistics
      : undefined;
  }

  /** The optimiser has asked for statistics that this node has yet to read. */
  get isIncomplete(): boolean {
    return this.#missing.length > 0;
  }

  get isCurrent(): boolean {
    for (const entry of this.#used) if (!this.#cluster.cache.isCurrent(entry)) return false;
    if (this.#uncommitted?.values().some((own) => this.#cluster.isReplaced(own)) === true)
      return false;
    return !this.isIncomplete && !(this.#awaitsUpgrade && this.#cluster.isEnabled);
  }

  /** Reads what was missing, for another attempt. */
  async complete(): Promise<void> {
    const missing = this.#missing;
    this.#missing = [];
    for (let at = 0; at < missing.length; at += loadsMax) {
      const some = missing.slice(at, at + loadsMax);
      await Promise.all(some.map((table) => this.#cluster.cache.load(table)));
    }
  }

  /** The plan is made, and may be kept for longer than its transaction. */
  detach(): void {
    this.#transaction = undefined;
  }

  #entryOf(table: TableDescriptor): StatisticsEntry | undefined {
    const known = this.#used.find(({ tableId }) => tableId === table.id);
    if (known !== undefined) return known;
    const entry = this.#cluster.cache.find(table);
    if (entry !== undefined) this.#used.push(entry);
    else if (!this.#missing.includes(table)) this.#missing.push(table);
    return entry;
  }
}
