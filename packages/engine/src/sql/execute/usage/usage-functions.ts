import { isOfRows } from "#catalog/statistics.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { Row } from "#sql/types/datum.ts";
import type { ReadCount, TableUsage } from "./usage.ts";

type Count = (table: TableUsage, reads: ReadCount) => number;

const counts: Readonly<Record<string, Count>> = {
  pg_stat_get_numscans: (_table, reads) => reads.scans,
  pg_stat_get_tuples_returned: (_table, reads) => reads.rows,
  pg_stat_get_tuples_inserted: (table) => table.inserted,
  pg_stat_get_tuples_updated: (table) => table.updated,
  pg_stat_get_tuples_deleted: (table) => table.deleted,
};

const unchanged = { inserted: 0, updated: 0, deleted: 0 } as const;

async function countOf(count: Count, oid: number, run: StatementRun): Promise<bigint> {
  const relation = run.catalog.snapshot.findRelationById(oid);
  if (relation?.kind !== "table" && relation?.kind !== "index") return 0n;
  const { usage } = await run.readUsage();
  const table = usage.table(relation.table.id);
  if (relation.kind === "table") return BigInt(count(table, table.whole));
  const reads = usage.index(relation.table.id, relation.index.id);
  return BigInt(count({ ...table, ...unchanged }, reads));
}

/** The figures of the statistics views, for one table or index. */
export const usageFunctions = Object.entries(counts).map(
  ([name, count]) =>
    [name, ([oid]: Row, run: StatementRun) => countOf(count, Number(oid), run)] as const,
);

/** As `n_live_tup`: the rows at the last analysis, and null before the first. */
async function liveRows([oid]: Row, run: StatementRun): Promise<bigint | null> {
  const { snapshot } = run.catalog;
  const table = snapshot.findTableById(Number(oid));
  if (table === undefined) return 0n;
  const { statistics } = statementContext(run.context).server;
  const summary = (await statistics.summaries(run.transaction, snapshot.version)).get(table.id);
  return summary !== undefined && isOfRows(summary, table) ? BigInt(summary.rowCount) : null;
}

/** Nothing counts dead rows. */
export const rowCountFunctions = [
  ["pg_stat_get_live_tuples", liveRows],
  ["pg_stat_get_dead_tuples", () => Promise.resolve(null)],
] as const;
