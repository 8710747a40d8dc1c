import { isSqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import {
  findColumnStatistics,
  isOfRows,
  type Collections,
  type ColumnStatistics,
  type TableSummary,
} from "#catalog/statistics.ts";
import { postgresEpochMicros } from "#sql/execute/statement-context.ts";
import { oids } from "#sql/types/builtin-types.ts";
import type { Datum } from "#sql/types/datum.ts";
import { formatText } from "#sql/types/text-format.ts";
import { getType } from "#sql/types/type.ts";
import {
  arrayValue,
  type NamedRow,
  type RelationRows,
  type RowSource,
} from "./virtual-relation.ts";

/* What ANALYZE has found: pg_stats, and its columns in pg_class and pg_stat_user_tables. */

export type Summaries = ReadonlyMap<number, TableSummary>;

export function readSummaries({ context, run, snapshot }: RowSource): Promise<Summaries> {
  return context.server.statistics.summaries(run.transaction, snapshot.version);
}

/** Undefined: nobody has counted the rows that it has now. */
export function countedRows(summaries: Summaries, table: TableDescriptor): number | undefined {
  const summary = summaries.get(table.id);
  return summary !== undefined && isOfRows(summary, table) ? summary.rowCount : undefined;
}

/** For pg_stat_user_tables. */
export function analysisColumns(summaries: Summaries, table: TableDescriptor): NamedRow {
  const { manual, automatic } = summaries.get(table.id) ?? {};
  const rows = countedRows(summaries, table);
  const timeOf = (collections: Collections | undefined): Datum =>
    collections === undefined ? null : BigInt(collections.lastAtMs) * 1_000n - postgresEpochMicros;
  return {
    n_live_tup: rows === undefined ? null : BigInt(rows),
    last_analyze: timeOf(manual),
    last_autoanalyze: timeOf(automatic),
    analyze_count: BigInt(manual?.count ?? 0),
    autoanalyze_count: BigInt(automatic?.count ?? 0),
  };
}

async function columnRows(source: RowSource): Promise<Iterable<NamedRow>> {
  const { tables, context, run } = source;
  const summaries = await readSummaries(source);
  const rows: NamedRow[] = [];
  for (const table of tables) {
    if (countedRows(summaries, table) === undefined) continue;
    const statistics = await context.server.statistics.read(run.transaction, table.id);
    for (const { id, name } of table.columns) {
      const column = statistics && findColumnStatistics(statistics, table, id);
      if (column === undefined) continue;
      const names = { schemaname: table.schemaName, tablename: table.name, attname: name };
      rows.push({ ...names, inherited: false, ...figuresOf(column, source) });
    }
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  return rows;
}

function figuresOf(column: ColumnStatistics, source: RowSource): NamedRow {
  const { typeOid, commonValues, commonShares, bounds } = column;
  const isShown = (value: Datum): boolean => hasText(typeOid, value, source);
  const array = (elementOid: number, items: readonly Datum[]): Datum =>
    items.length === 0 ? null : arrayValue(elementOid, items);
  const shares = commonShares.filter((_, at) => isShown(commonValues[at] ?? null));
  return {
    null_frac: Math.fround(column.nullShare),
    avg_width: column.averageBytes,
    n_distinct: Math.fround(column.distinct),
    most_common_vals: array(typeOid, commonValues.filter(isShown)),
    most_common_freqs: array(oids.float4, shares.map(Math.fround)),
    histogram_bounds: array(typeOid, bounds.filter(isShown)),
  };
}

/** A value of an enum may have been removed since. */
function hasText(typeOid: number, value: Datum, { context }: RowSource): boolean {
  if (getType(typeOid).text.dependsOn !== "labels") return true;
  try {
    formatText(typeOid, value, context);
    return true;
  } catch (error) {
    if (isSqlError(error)) return false;
    throw error;
  }
}

export const analysisRows: RelationRows = { pg_stats: columnRows };
