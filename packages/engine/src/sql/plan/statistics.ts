import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { TableStatistics } from "#catalog/statistics.ts";

/** What the optimiser may know of tables. A plan depends on the statistics of those tables that it has asked for. */
export interface StatisticsSource {
  /** Undefined when nothing is known of the rows that the table has now. */
  of(table: TableDescriptor): TableStatistics | undefined;
}
