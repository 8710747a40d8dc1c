import { isSqlError } from "#base/errors.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import {
  collectedAtMs,
  isOfRows,
  type TableStatistics,
  type TableSummary,
} from "#catalog/statistics.ts";
import type { Runtime } from "#runtime/ports.ts";

/** An entry that is used after this time is compared with the store, in the background. */
const checkedMsMax = 60_000;
/** The same for one that stands in for statistics that could not be read. */
const unreadMsMax = 5_000;
/** A statement waits so long for statistics, and is then planned without them. */
const waitMsMax = 250;
/** Counts of changed rows end with their node's process, so statistics of this age are not trusted to be fresh. */
const freshMsMax = 24 * 3_600_000;
/** As stored. At the limit, the entries that were read first make room. */
const cachedBytesMax = 8 * 1024 * 1024;
const entryBytes = 256;

interface StatisticsStore {
  read(tableId: number): Promise<(TableStatistics & { readonly bytes: number }) | undefined>;
  readSummary(tableId: number): Promise<TableSummary | undefined>;
  onWanted(tableId: number): void;
}

/** What a node knows of one table's statistics. Plans keep the entries that they were made by. */
export interface StatisticsEntry {
  readonly tableId: number;
  /** Of the descriptor that it was read for. A later one may have been committed together with other statistics. */
  readonly tableVersion: number;
  readonly bytes: number;
  /** Undefined: there are none, or the entry is outdated. */
  statistics: TableStatistics | undefined;
  isOutdated: boolean;
  checkAtMs: number;
}

/** The statistics that this node plans with. It reads nothing unless a statement asks, so it costs an idle node nothing. */
export class StatisticsCache {
  readonly #runtime: Runtime;
  readonly #store: StatisticsStore;
  readonly #entries = new Map<number, StatisticsEntry>();
  readonly #reading = new Map<number, Promise<void>>();
  #bytes = 0;

  constructor(runtime: Runtime, store: StatisticsStore) {
    this.#runtime = runtime;
    this.#store = store;
  }

  /** Undefined: `load` it first. */
  find({ id, version }: TableDescriptor): StatisticsEntry | undefined {
    const entry = this.#entries.get(id);
    const isUsable = entry !== undefined && entry.tableVersion >= version && this.isCurrent(entry);
    return isUsable ? entry : undefined;
  }

  /** Whether plans that were made by the entry may still be used. */
  isCurrent(entry: StatisticsEntry): boolean {
    if (entry.isOutdated) return false;
    const nowMs = this.#runtime.clock.monotonicMs();
    if (nowMs >= entry.checkAtMs) {
      entry.checkAtMs = nowMs + checkedMsMax;
      this.#check(entry).catch((error: unknown) => this.#log(error));
    }
    return true;
  }

  /** Never fails, and never waits for long. */
  load(table: TableDescriptor): Promise<void> {
    const known = this.#reading.get(table.id);
    if (known !== undefined) return known;
    const reading = new Promise<void>((resolve) => {
      const keep = (found: Awaited<ReturnType<StatisticsStore["read"]>>, forMs: number): void => {
        // What has been told of in the meantime may be newer.
        if (this.#reading.get(table.id) === reading) this.#keep(table, found, forMs);
        resolve();
      };
      const giveUp = (): void => keep(undefined, unreadMsMax);
      const stopWaiting = this.#runtime.clock.after(waitMsMax, giveUp);
      void this.#store
        .read(table.id)
        .then((found) => {
          keep(found, checkedMsMax);
          const isUseful = found !== undefined && isOfRows(found.summary, table);
          if (!isUseful || this.#isOld(found.summary)) this.#store.onWanted(table.id);
        })
        .catch((error: unknown) => {
          this.#log(error);
          giveUp();
        })
        .finally(() => {
          stopWaiting();
          if (this.#reading.get(table.id) === reading) this.#reading.delete(table.id);
        });
    });
    this.#reading.set(table.id, reading);
    return reading;
  }

  /** The table's statistics have changed. */
  forget(tableId: number): void {
    this.#reading.delete(tableId);
    this.#drop(tableId);
  }

  #keep(
    { id: tableId, version: tableVersion }: TableDescriptor,
    statistics: (TableStatistics & { readonly bytes: number }) | undefined,
    forMs: number,
  ): void {
    this.#drop(tableId);
    const bytes = entryBytes + (statistics?.bytes ?? 0);
    for (const oldest of this.#entries.keys()) {
      if (this.#bytes + bytes <= cachedBytesMax) break;
      this.#drop(oldest);
    }
    const checkAtMs = this.#runtime.clock.monotonicMs() + forMs;
    const entry = { tableId, tableVersion, bytes, statistics, isOutdated: false, checkAtMs };
    this.#entries.set(tableId, entry);
    this.#bytes += bytes;
  }

  #drop(tableId: number): void {
    const entry = this.#entries.get(tableId);
    if (entry === undefined) return;
    this.#entries.delete(tableId);
    this.#bytes -= entry.bytes;
    entry.isOutdated = true;
    entry.statistics = undefined;
  }

  async #check(entry: StatisticsEntry): Promise<void> {
    const stored = await this.#store.readSummary(entry.tableId);
    if (entry.isOutdated) return;
    const known = entry.statistics?.summary;
    if ((stored && collectedAtMs(stored)) !== (known && collectedAtMs(known))) {
      this.forget(entry.tableId);
    } else if (stored !== undefined && this.#isOld(stored)) this.#store.onWanted(entry.tableId);
  }

  #isOld(summary: TableSummary): boolean {
    return this.#runtime.clock.wallMs() - collectedAtMs(summary) > freshMsMax;
  }

  #log(error: unknown): void {
    this.#runtime.log[isSqlError(error) ? "debug" : "warn"]("statistics are read later", { error });
  }
}
