import { ByteReader } from "#base/byte-reader.ts";
import { ByteWriter } from "#base/byte-writer.ts";
import type { Span } from "#base/ids.ts";
import { KeyWriter } from "#base/key-encoding.ts";
import { prefixSpan, statisticsKey } from "#base/keys.ts";
import { xxh32 } from "#base/xxh32.ts";
import type { KvTransaction } from "#kv/api.ts";
import type { Datum } from "#sql/types/datum.ts";
import { findType } from "#sql/types/type.ts";
import { expressionAt, type IndexDescriptor, type TableDescriptor } from "./descriptor.ts";
import { decodeRecord, encodeRecord } from "./record.ts";

/** Statistics are stored, and told of, from this version of the cluster on. */
export const statisticsClusterVersion = 4;

/**
 * What ANALYZE has found in a table. It steers plans and decides no result, so it may be old or missing.
 *
 * - Its records lie outside the catalog. To write them is no schema change, and no client's transaction depends on them.
 * - The summary has a record of its own, which is small enough to be read for all tables at once.
 */
export interface TableStatistics {
  readonly summary: TableSummary;
  readonly columns: readonly ColumnStatistics[];
}

export interface TableSummary {
  readonly tableId: number;
  /** Under which the rows were. TRUNCATE and rewrites give the table another one. */
  readonly primaryIndexId: number;
  readonly rowCount: number;
  /** How long it took to collect. */
  readonly tookMs: number;
  /** By ANALYZE; absent: never. */
  readonly manual?: Collections | undefined;
  /** In the background; absent: never. */
  readonly automatic?: Collections | undefined;
}

export interface Collections {
  readonly count: number;
  readonly lastAtMs: number;
}

/**
 * Shares are of all rows, those with nulls included. An entry with an `indexStatisticsId` describes a part of an index instead, by the
 * rows that the index has. Of a GIN index its values are terms, as `bytea`, and one in `distinct` rows has any given term that is not common.
 */
export interface ColumnStatistics {
  readonly columnId: number;
  readonly typeOid: number;
  readonly nullShare: number;
  readonly averageBytes: number;
  /** As in pg_stats: the number of values, or if negative that number as a share of the rows. 0: not known. */
  readonly distinct: number;
  /** The most common first. */
  readonly commonValues: readonly Datum[];
  readonly commonShares: readonly number[];
  /** In ascending order, with equally many of the other values between two neighbours. None, or two at least. */
  readonly bounds: readonly Datum[];
}

const parts = { summary: 0x73, columns: 0x63 } as const;
const columnsFormat = 1;

export function summaryKey(tableId: number): Uint8Array {
  return statisticsKey(new KeyWriter().u8(parts.summary).id(tableId).finish());
}

export function columnsKey(tableId: number): Uint8Array {
  return statisticsKey(new KeyWriter().u8(parts.columns).id(tableId).finish());
}

/** Whether they are of the rows that the table has now. */
export function isOfRows(summary: TableSummary, table: TableDescriptor): boolean {
  return summary.primaryIndexId === table.primaryIndex.id;
}

/** Undefined if the column has none, or has another type by now. */
export function findColumnStatistics(
  { columns }: TableStatistics,
  table: TableDescriptor,
  columnId: number,
): ColumnStatistics | undefined {
  const found = columns.find((one) => one.columnId === columnId);
  const column = table.columns.find(({ id }) => id === columnId);
  return found?.typeOid === column?.type.oid ? found : undefined;
}

/**
 * Stands for a column's id in the statistics of an index's expression, or of the terms of a GIN index; undefined for a plain column. It
 * follows from the definition, so REINDEX keeps them. It lies above the ids of columns, so releases that know of no such entries pass over them.
 */
export function indexStatisticsId(index: IndexDescriptor, partId: number): number | undefined {
  const expression = expressionAt(index, partId);
  if (expression === undefined && index.method !== "gin") return undefined;
  const { operatorClass } = index.columnOrders?.[index.columnIds.indexOf(partId)] ?? {};
  const kind = index.method === "gin" ? ["terms", operatorClass] : [];
  const part = expression === undefined ? partId : [expression.sql, expression.type.oid];
  const name = Buffer.from(JSON.stringify([part, index.predicate?.sql, ...kind]));
  return 2 ** 32 + xxh32(name, 0, name.length, 0);
}

export function findIndexStatistics(
  { columns }: TableStatistics,
  index: IndexDescriptor,
  partId: number,
): ColumnStatistics | undefined {
  const id = indexStatisticsId(index, partId);
  return id === undefined ? undefined : columns.find(({ columnId }) => columnId === id);
}

export function collectedAtMs({ manual, automatic }: TableSummary): number {
  return Math.max(manual?.lastAtMs ?? 0, automatic?.lastAtMs ?? 0);
}

export async function readSummary(
  transaction: KvTransaction,
  tableId: number,
): Promise<TableSummary | undefined> {
  const bytes = await transaction.get(summaryKey(tableId));
  return bytes && decodeSummary(bytes);
}

/** Of all tables, by their ids. */
export async function readSummaries(
  transaction: KvTransaction,
): Promise<ReadonlyMap<number, TableSummary>> {
  const summaries = new Map<number, TableSummary>();
  let rest: Span | undefined = prefixSpan(statisticsKey(Uint8Array.of(parts.summary)));
  while (rest !== undefined) {
    const chunk = await transaction.scan(rest);
    for (const { value } of chunk.rows) {
      const summary = decodeSummary(value);
      summaries.set(summary.tableId, summary);
    }
    ({ rest } = chunk);
  }
  return summaries;
}

/** With the length of what is stored. A commit does not mind if they have changed since, unless it writes them. */
export async function readStatistics(
  transaction: KvTransaction,
  tableId: number,
): Promise<(TableStatistics & { readonly bytes: number }) | undefined> {
  const keys = [summaryKey(tableId), columnsKey(tableId)];
  const [summary, columns] = await transaction.getMany(keys, { isUnchecked: true });
  if (summary === undefined || columns === undefined) return undefined;
  const bytes = summary.length + columns.length;
  return { summary: decodeSummary(summary), columns: decodeColumns(columns), bytes };
}

/** Of two who write at once, the later one wins, and neither fails. */
export function putStatistics(transaction: KvTransaction, statistics: TableStatistics): void {
  const { summary, columns } = statistics;
  const put = (key: Uint8Array, value: Uint8Array): void => {
    transaction.overrule(prefixSpan(key));
    transaction.put(key, value);
  };
  put(summaryKey(summary.tableId), encodeRecord(summary));
  put(columnsKey(summary.tableId), encodeColumns(columns));
}

export async function removeStatistics(transaction: KvTransaction, tableId: number): Promise<void> {
  if ((await transaction.get(summaryKey(tableId))) === undefined) return;
  transaction.remove(summaryKey(tableId));
  transaction.remove(columnsKey(tableId));
}

function decodeSummary(bytes: Uint8Array): TableSummary {
  return decodeRecord(bytes) as TableSummary;
}

/** Each column stands behind its length, so that a reader can pass over one whose type it does not know. */
function encodeColumns(columns: readonly ColumnStatistics[]): Uint8Array {
  const all = new ByteWriter(1_024).u8(columnsFormat);
  const one = new ByteWriter(1_024);
  for (const column of columns) {
    const { columnId, typeOid, commonValues, commonShares, bounds } = column;
    const codec = findType(typeOid)?.value;
    one.reset().varint(columnId).varint(typeOid);
    one.f64(column.nullShare).varint(column.averageBytes).f64(column.distinct);
    one.varint(commonValues.length).varint(bounds.length);
    for (const share of commonShares) one.f64(share);
    for (const value of [...commonValues, ...bounds]) codec?.write(one, value);
    all.bytes(one.view());
  }
  return all.finish();
}

function decodeColumns(bytes: Uint8Array): readonly ColumnStatistics[] {
  const all = new ByteReader(bytes);
  const columns: ColumnStatistics[] = [];
  if (all.u8() !== columnsFormat) return columns;
  while (!all.isAtEnd) {
    const one = new ByteReader(all.bytes());
    const [columnId, typeOid] = [one.varint(), one.varint()];
    const codec = findType(typeOid)?.value;
    if (codec === undefined) continue;
    const [nullShare, averageBytes, distinct] = [one.f64(), one.varint(), one.f64()];
    const [commonCount, boundCount] = [one.varint(), one.varint()];
    const commonShares = Array.from({ length: commonCount }, () => one.f64());
    const commonValues = Array.from({ length: commonCount }, () => codec.read(one));
    const bounds = Array.from({ length: boundCount }, () => codec.read(one));
    const figures = { nullShare, averageBytes, distinct };
    columns.push({ columnId, typeOid, ...figures, commonValues, commonShares, bounds });
  }
  return columns;
}
