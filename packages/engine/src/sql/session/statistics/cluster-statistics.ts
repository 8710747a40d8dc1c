import { isSqlError } from "#base/errors.ts";
import type { NodeId } from "#base/ids.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { decodeTable, tableKey } from "#catalog/record.ts";
import {
  collectedAtMs,
  indexStatisticsId,
  isOfRows,
  putStatistics,
  readStatistics,
  readSummaries,
  readSummary,
  removeStatistics,
  statisticsClusterVersion,
  type TableStatistics,
  type TableSummary,
} from "#catalog/statistics.ts";
import type { KvClient, KvTransaction } from "#kv/api.ts";
import { retryTransaction } from "#kv/retry-transaction.ts";
import { NodeQuestion } from "#runtime/node-question.ts";
import type { Runtime } from "#runtime/ports.ts";
import type { Analysis } from "#sql/execute/analyze/analyze-table.ts";
import type { StatisticsView } from "#sql/execute/analyze/statistics-view.ts";
import type { SessionPeers } from "#sql/session/cluster-sessions.ts";
import { StatisticsCache } from "./statistics-cache.ts";

const label = "statistics";
const tellTimeoutMs = 1_000;
/** What a node has missed being told, it finds in the summaries after this time. */
const summariesMsMax = 60_000;

/** What a node tells the others when it has stored a table's statistics. */
export const storedMethod = "sql.statisticsStored";
export interface Stored {
  readonly tableId: number;
}

interface ClusterStatisticsOptions {
  readonly runtime: Runtime;
  readonly kv: KvClient;
  readonly nodeId: NodeId;
  readonly knobs: { readonly clusterVersion: number };
  readonly peers: SessionPeers | undefined;
  /** Aborts when the node stops. */
  readonly signal: AbortSignal;
  /** Another node has collected them. */
  readonly onTold: (tableId: number) => void;
  /** A plan was made without them, or with very old ones. */
  readonly onWanted: (tableId: number) => void;
}

/** An analysis, and how it came about. */
export interface Collected extends Analysis {
  readonly by: "manual" | "automatic";
  readonly tookMs: number;
}

/**
 * The statistics of all tables, as one node stores and reads them.
 *
 * - They are read and written in transactions of their own, so no client's transaction conflicts over them.
 * - Only those of a table that a transaction has made or changed are written with it, and are its own until it commits.
 */
export class ClusterStatistics implements StatisticsView {
  readonly cache: StatisticsCache;
  readonly #options: ClusterStatisticsOptions;
  readonly #stored: NodeQuestion<Stored, null> | undefined;
  readonly #uncommitted = new WeakMap<KvTransaction, Map<number, TableStatistics>>();
  readonly #replaced = new WeakSet<TableStatistics>();
  #summaries:
    | {
        readonly catalogVersion: number | undefined;
        readonly atMs: number;
        readonly all: Promise<ReadonlyMap<number, TableSummary>>;
      }
    | undefined;

  constructor(options: ClusterStatisticsOptions) {
    this.#options = options;
    const { runtime, peers, onTold, onWanted } = options;
    this.cache = new StatisticsCache(runtime, {
      read: (tableId) => this.#read((transaction) => readStatistics(transaction, tableId)),
      readSummary: (tableId) => this.summaryOf(tableId),
      onWanted,
    });
    if (peers === undefined) return;
    this.#stored = new NodeQuestion(peers.calls, storedMethod, ({ tableId }) => {
      this.#forget(tableId);
      onTold(tableId);
      return null;
    });
  }

  /** False while releases that know no statistics may serve the cluster. */
  get isEnabled(): boolean {
    return this.#options.knobs.clusterVersion >= statisticsClusterVersion;
  }

  uncommittedOf(transaction: KvTransaction, tableId: number): TableStatistics | undefined {
    return this.#uncommitted.get(transaction)?.get(tableId);
  }

  /** Whether the transaction that has collected these has analysed the table again. */
  isReplaced(uncommitted: TableStatistics): boolean {
    return this.#replaced.has(uncommitted);
  }

  summaryOf(tableId: number): Promise<TableSummary | undefined> {
    return this.#read((transaction) => readSummary(transaction, tableId));
  }

  async read(transaction: KvTransaction, tableId: number): Promise<TableStatistics | undefined> {
    if (!this.isEnabled) return undefined;
    return (
      this.uncommittedOf(transaction, tableId) ??
      (await this.#read((own) => readStatistics(own, tableId)))
    );
  }

  async summaries(
    transaction: KvTransaction,
    catalogVersion: number | undefined,
  ): Promise<ReadonlyMap<number, TableSummary>> {
    if (!this.isEnabled) return new Map();
    const stored = await this.#storedSummaries(catalogVersion);
    const own = this.#uncommitted.get(transaction);
    if (own === undefined) return stored;
    return new Map([...stored, ...[...own].map(([id, { summary }]) => [id, summary] as const)]);
  }

  /**
   * `tellOthers` afterwards. Nothing is stored for a table that has been dropped or has got all its rows anew, or if `isOvertaken` is
   * true of what is stored now. Resolves to false then.
   */
  async store(
    table: TableDescriptor,
    collected: Collected,
    signal: AbortSignal,
    isOvertaken?: (stored: TableSummary) => boolean,
  ): Promise<boolean> {
    const { runtime, kv } = this.#options;
    const write = async (transaction: KvTransaction): Promise<boolean> => {
      const record = await transaction.get(tableKey(table.id));
      if (record === undefined) return false;
      if (decodeTable(record).primaryIndex.id !== table.primaryIndex.id) return false;
      const before = await readStatistics(transaction, table.id);
      if (before !== undefined && isOvertaken?.(before.summary) === true) return false;
      putStatistics(transaction, this.#merge(table, before, collected));
      return true;
    };
    const { result } = await retryTransaction(runtime, kv, write, { label, signal });
    this.#forget(table.id);
    return result;
  }

  /** When it resolves, all nodes that answer plan with what has been stored. It does not fail. */
  async tellOthers(tableId: number): Promise<void> {
    const { peers, nodeId } = this.#options;
    const others = [...(peers?.nodes() ?? [])].filter((node) => node !== nodeId);
    const tell = async (node: NodeId) => this.#stored?.of(node, { tableId }, tellTimeoutMs);
    // A node that does not hear it looks for itself within a minute.
    await Promise.allSettled(others.map(tell));
  }

  /** The nodes find them when they see the table's new version. */
  async storeWith(
    transaction: KvTransaction,
    table: TableDescriptor,
    collected: Collected,
  ): Promise<void> {
    const statistics = this.#merge(table, await this.read(transaction, table.id), collected);
    putStatistics(transaction, statistics);
    const own = this.#uncommitted.get(transaction) ?? new Map<number, TableStatistics>();
    const before = own.get(table.id);
    if (before !== undefined) this.#replaced.add(before);
    this.#uncommitted.set(transaction, own.set(table.id, statistics));
    this.#forget(table.id);
  }

  /** Of a table that has been dropped. */
  async remove(tableId: number): Promise<void> {
    if (!this.isEnabled) return;
    const { runtime, kv, signal } = this.#options;
    await retryTransaction(runtime, kv, (transaction) => removeStatistics(transaction, tableId), {
      label,
      signal,
    });
    this.cache.forget(tableId);
  }

  /** Columns that were not looked at keep what is known of them. */
  #merge(
    table: TableDescriptor,
    before: TableStatistics | undefined,
    { by, tookMs, rowCount, columns }: Collected,
  ): TableStatistics {
    const kept = before !== undefined && isOfRows(before.summary, table) ? before.columns : [];
    const ids = new Set([
      ...table.columns.map(({ id }) => id),
      ...table.secondaryIndexes.flatMap((index) =>
        index.columnIds.map((id) => indexStatisticsId(index, id)),
      ),
    ]);
    const isKept = (id: number): boolean =>
      ids.has(id) && !columns.some(({ columnId }) => columnId === id);
    // The time tells one collection from the next, also where the nodes' clocks differ.
    const earliestMs = before === undefined ? 0 : collectedAtMs(before.summary) + 1;
    const lastAtMs = Math.max(earliestMs, Math.floor(this.#options.runtime.clock.wallMs()));
    return {
      summary: {
        ...before?.summary,
        tableId: table.id,
        primaryIndexId: table.primaryIndex.id,
        rowCount,
        tookMs: Math.round(tookMs),
        [by]: { count: (before?.summary[by]?.count ?? 0) + 1, lastAtMs },
      },
      columns: [...kept.filter(({ columnId }) => isKept(columnId)), ...columns],
    };
  }

  /** Clients read pg_class often, and few of them for its row counts: it does not fail for want of these. */
  #storedSummaries(catalogVersion: number | undefined): Promise<ReadonlyMap<number, TableSummary>> {
    const atMs = this.#options.runtime.clock.monotonicMs();
    const known = this.#summaries;
    const isSameSchema = catalogVersion === undefined || known?.catalogVersion === catalogVersion;
    if (known !== undefined && isSameSchema && atMs - known.atMs < summariesMsMax) return known.all;
    const all = this.#read(readSummaries).catch((error: unknown) => {
      if (!isSqlError(error)) throw error;
      this.#summaries = undefined;
      return new Map<number, TableSummary>();
    });
    this.#summaries = { catalogVersion, atMs, all };
    return all;
  }

  #forget(tableId: number): void {
    this.cache.forget(tableId);
    this.#summaries = undefined;
  }

  async #read<Result>(read: (transaction: KvTransaction) => Promise<Result>): Promise<Result> {
    const { runtime, kv, signal } = this.#options;
    return (await retryTransaction(runtime, kv, read, { label, readOnly: true, signal })).result;
  }
}
