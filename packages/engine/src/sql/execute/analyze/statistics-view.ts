import type { TableStatistics, TableSummary } from "#catalog/statistics.ts";
import type { KvTransaction } from "#kv/api.ts";

/** The statistics of tables, for the views that show them. A transaction sees the newest, whatever its snapshot. */
export interface StatisticsView {
  read(transaction: KvTransaction, tableId: number): Promise<TableStatistics | undefined>;
  /** By table id. `catalogVersion`: the one that the transaction sees; undefined if it has changed the schema. */
  summaries(
    transaction: KvTransaction,
    catalogVersion: number | undefined,
  ): Promise<ReadonlyMap<number, TableSummary>>;
}
