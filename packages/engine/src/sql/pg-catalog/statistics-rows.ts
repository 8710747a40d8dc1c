import type { DatabaseDescriptor } from "#catalog/database.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { ReadCount, TableUsage } from "#sql/execute/usage/usage.ts";
import { Interval } from "#sql/types/datum.ts";
import {
  findTimeZone,
  formatOffset,
  secondsOfMicros,
  timeZoneNames,
} from "#sql/types/time-zone.ts";
import { summerAbbreviations, zoneAbbreviations } from "#sql/types/zone-abbreviations.ts";
import { analysisColumns, readSummaries } from "./analysis-rows.ts";
import { namedIndexes } from "./relation-rows.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

/*
 * pg_stat_… and pg_statio_…: what sessions have done with tables and indexes. What nothing counts is null, such as reads
 * of blocks: 0 would say that there were none.
 */

function* userTables({ tables }: RowSource): Generator<NamedRow> {
  for (const table of tables) yield nameOf(table);
}

function* systemTables({ snapshot }: RowSource): Generator<NamedRow> {
  for (const table of snapshot.virtualTables.all) if (!table.isView) yield nameOf(table);
}

function sequences(source: RowSource): Iterable<NamedRow> {
  return source.sequences.map(nameOf);
}

function* allTables(source: RowSource): Generator<NamedRow> {
  yield* userTables(source);
  yield* systemTables(source);
}

function nameOf({ id, schemaName, name }: TableName): NamedRow {
  return { relid: id, schemaname: schemaName, relname: name };
}

type TableName = Pick<TableDescriptor, "id" | "schemaName" | "name">;

async function countedUserTables(source: RowSource): Promise<Iterable<NamedRow>> {
  const { tables, run } = source;
  const [{ usage }, summaries] = await Promise.all([run.readUsage(), readSummaries(source)]);
  return tables.map((table) => {
    const { whole, indexes, inserted, updated, deleted } = usage.table(table.id);
    const searched = sumOf(indexes.values());
    const hasIndexes = namedIndexes(table).length > 0;
    return {
      ...nameOf(table),
      seq_scan: BigInt(whole.scans),
      seq_tup_read: BigInt(whole.rows),
      idx_scan: hasIndexes ? BigInt(searched.scans) : null,
      idx_tup_fetch: hasIndexes ? BigInt(searched.rows) : null,
      n_tup_ins: BigInt(inserted),
      n_tup_upd: BigInt(updated),
      n_tup_del: BigInt(deleted),
      ...analysisColumns(summaries, table),
    };
  });
}

async function countedTables(source: RowSource): Promise<Iterable<NamedRow>> {
  return [...(await countedUserTables(source)), ...systemTables(source)];
}

function sumOf(reads: Iterable<ReadCount>): ReadCount {
  const sum = { scans: 0, rows: 0 };
  for (const { scans, rows } of reads) {
    sum.scans += scans;
    sum.rows += rows;
  }
  return sum;
}

function* indexes({ tables }: RowSource): Generator<NamedRow> {
  for (const table of tables) {
    for (const index of namedIndexes(table)) {
      yield { ...nameOf(table), indexrelid: index.oid, indexrelname: index.name };
    }
  }
}

async function countedIndexes({ tables, run }: RowSource): Promise<Iterable<NamedRow>> {
  const { usage } = await run.readUsage();
  return tables.flatMap((table) =>
    namedIndexes(table).map((index) => {
      const { scans, rows } = usage.index(table.id, index.id);
      return {
        ...nameOf(table),
        indexrelid: index.oid,
        indexrelname: index.name,
        idx_scan: BigInt(scans),
        idx_tup_read: BigInt(rows),
        idx_tup_fetch: BigInt(rows),
      };
    }),
  );
}

/** Counts are of the cluster, and stand with the session's database. */
async function databases({ run, snapshot }: RowSource): Promise<Iterable<NamedRow>> {
  const [{ sessions }, { usage }] = await Promise.all([run.readSessions(), run.readUsage()]);
  const tables = [...usage.tables().values()];
  const whole = sumOf(tables.map((table) => table.whole));
  const searched = sumOf(tables.flatMap((table) => [...table.indexes.values()]));
  const sum = (count: (table: TableUsage) => number): bigint =>
    BigInt(tables.reduce((total, table) => total + count(table), 0));
  const connected = ({ id, name }: DatabaseDescriptor): NamedRow => ({
    datid: id,
    datname: name,
    numbackends: sessions.filter(({ database }) => database === name).length,
  });
  return [
    ...snapshot.databases.filter(({ id }) => id !== snapshot.database.id).map(connected),
    {
      ...connected(snapshot.database),
      xact_commit: BigInt(usage.committed),
      xact_rollback: BigInt(usage.rolledBack),
      tup_returned: BigInt(whole.rows + searched.rows),
      tup_fetched: BigInt(searched.rows),
      tup_inserted: sum(({ inserted }) => inserted),
      tup_updated: sum(({ updated }) => updated),
      tup_deleted: sum(({ deleted }) => deleted),
    },
  ];
}

/** As of now. Daylight saving is the larger of a zone's two offsets in a year. */
async function timeZones({ context, run }: RowSource): Promise<Iterable<NamedRow>> {
  const now = secondsOfMicros(context.statementTimestamp);
  const rows: NamedRow[] = [];
  for (const name of timeZoneNames()) {
    const zone = findTimeZone(name);
    if (zone === undefined) continue;
    const offset = zone.offsetAt(now);
    rows.push({
      name,
      abbrev: zone.abbreviationAt(now) ?? formatOffset(offset),
      utc_offset: new Interval(0, 0, BigInt(offset) * 1_000_000n),
      is_dst: offset > zone.offsetAt(now + halfYearSeconds),
    });
    // The rules of a zone take a millisecond or more to find.
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  return rows;
}

const halfYearSeconds = 182 * 86_400;

function* zoneWords(): Generator<NamedRow> {
  for (const [word, offset] of zoneAbbreviations) {
    yield {
      abbrev: word.toUpperCase(),
      utc_offset: new Interval(0, 0, BigInt(offset) * 1_000_000n),
      is_dst: summerAbbreviations.has(word),
    };
  }
}

/** Nothing is archived, and no replica that is read from cancels queries. */
const nothingArchived = (): readonly NamedRow[] => [{ archived_count: 0n, failed_count: 0n }];

function conflicts({ snapshot }: RowSource): readonly NamedRow[] {
  return snapshot.databases.map(({ id, name }) => ({
    datid: id,
    datname: name,
    confl_tablespace: 0n,
    confl_lock: 0n,
    confl_snapshot: 0n,
    confl_bufferpin: 0n,
    confl_deadlock: 0n,
  }));
}

const onlyRow = (): readonly NamedRow[] => [{}];

/** Whether a session is encrypted is not known here. */
async function sslOfSessions({ run }: RowSource): Promise<Iterable<NamedRow>> {
  const { sessions } = await run.readSessions();
  return sessions.map(({ processId }) => ({ pid: processId }));
}

async function gssOfSessions(source: RowSource): Promise<Iterable<NamedRow>> {
  const rows = [...(await sslOfSessions(source))];
  return rows.map((row) => ({ ...row, gss_authenticated: false, encrypted: false }));
}

export const statisticsRows: RelationRows = {
  pg_stat_all_tables: countedTables,
  pg_stat_user_tables: countedUserTables,
  pg_stat_sys_tables: systemTables,
  pg_stat_xact_all_tables: allTables,
  pg_stat_xact_user_tables: userTables,
  pg_stat_xact_sys_tables: systemTables,
  pg_statio_all_tables: allTables,
  pg_statio_user_tables: userTables,
  pg_statio_sys_tables: systemTables,
  pg_stat_all_indexes: countedIndexes,
  pg_stat_user_indexes: countedIndexes,
  pg_statio_all_indexes: indexes,
  pg_statio_user_indexes: indexes,
  pg_statio_all_sequences: sequences,
  pg_statio_user_sequences: sequences,
  pg_stat_database: databases,
  pg_stat_database_conflicts: conflicts,
  pg_stat_archiver: nothingArchived,
  pg_stat_bgwriter: onlyRow,
  pg_stat_wal: onlyRow,
  pg_stat_ssl: sslOfSessions,
  pg_stat_gssapi: gssOfSessions,
  pg_timezone_names: timeZones,
  pg_timezone_abbrevs: zoneWords,
};
