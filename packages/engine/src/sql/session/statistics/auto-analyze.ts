import { isSqlError } from "#base/errors.ts";
import type { Timestamp } from "#base/hlc.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import { decodeTable, tableKey } from "#catalog/record.ts";
import { collectedAtMs, isOfRows, type TableSummary } from "#catalog/statistics.ts";
import type { KvTransaction } from "#kv/api.ts";
import type { Cancel } from "#runtime/ports.ts";
import { analyzeTable, defaultTarget } from "#sql/execute/analyze/analyze-table.ts";
import { MemoryAccount, TransactionMemory } from "#sql/execute/memory-account.ts";
import { Pacer, type StatementPlace } from "#sql/execute/pacer.ts";
import type { SqlEngine } from "#sql/session/engine.ts";
import type { TableChanges } from "./table-changes.ts";

const roundMs = 10_000;

/** A table is analysed again when so many rows, and this share of those it had, have been changed through one node. */
export const changedRowsMin = 50;
export const changedShare = 0.1;

/** Between two analyses of a table there is at least this time, and so many times as much as the first one took. */
const pauseMsMin = 30_000;
const pauseFactor = 50;
/** The same once the table has got all its rows anew. */
const renewedPauseFactor = 5;
/** A slow disk or a busy node may have made one take long, which is no reason to do without the next for days. */
const pauseMsMax = 6 * 3_600_000;

/** Longer than clocks differ. Nobody writes at a time so long ago, so reading there is in nobody's way. */
const settledMs = 500;
const tablesPerRoundMax = 100;
/** Further tables are wanted again when their plans are made anew. */
const wantedMax = 10_000;

/** What has to be so before a table is looked at again. */
interface Due {
  readonly changedRows: number;
  readonly atMs: number;
}

/**
 * Collects statistics in the background: of tables that a plan has missed them for, and of those that have changed much.
 *
 * - A round after which no statement has run, and with nothing left to do, reads nothing.
 * - It analyses one table at a time, as a statement of the background class, which rests while clients have statements run.
 * - Each node goes by its own counts. The stored time of the last analysis keeps them from repeating each other's work.
 */
export class AutoAnalyze {
  readonly changes: TableChanges;
  readonly #engine: () => SqlEngine;
  readonly #signal: AbortSignal;
  /** With the time at which they were wanted. */
  readonly #wanted = new Map<number, number>();
  readonly #due = new Map<number, Due>();
  #statementCount = 0;
  #stopRounds: Cancel = () => {};
  #round: Promise<void> | undefined;

  constructor(engine: () => SqlEngine, changes: TableChanges, signal: AbortSignal) {
    this.#engine = engine;
    this.changes = changes;
    this.#signal = signal;
  }

  want(tableId: number): void {
    if (this.#wanted.size >= wantedMax || this.#wanted.has(tableId)) return;
    this.#wanted.set(tableId, this.#engine().runtime.clock.wallMs());
  }

  /** Another node has analysed the table. */
  told(tableId: number): void {
    this.changes.collected(tableId, this.changes.settledOf(tableId));
    this.#due.delete(tableId);
  }

  start(): void {
    this.#stopRounds = this.#engine().runtime.clock.every(roundMs, () => {
      this.#round ??= this.#analyzeDue().finally(() => {
        this.#round = undefined;
      });
    });
  }

  /** Call it once the signal has aborted. */
  async close(): Promise<void> {
    this.#stopRounds();
    await this.#round;
  }

  async #analyzeDue(): Promise<void> {
    const { kv, knobs, statistics, statements, admission, runtime } = this.#engine();
    if (!knobs.autoAnalyzeEnabled || !statistics.isEnabled) return;
    if (statements.startedCount !== this.#statementCount || !this.changes.isSettled) {
      this.#statementCount = statements.startedCount;
      this.changes.settle();
    }
    const tables = [...this.#candidates()].slice(0, tablesPerRoundMax);
    if (tables.length === 0 || !admission.tryEnter("background")) return;
    try {
      const asOf = kv.now();
      const endMs = runtime.clock.monotonicMs() + roundMs;
      await runtime.clock.sleep(settledMs, this.#signal);
      for (const [tableId, changedRows] of tables) {
        await this.#consider(tableId, changedRows, asOf);
        // The others are read at a later time, in the next round.
        if (runtime.clock.monotonicMs() > endMs) break;
      }
    } catch (error) {
      const level = isSqlError(error) ? "debug" : "warn";
      runtime.log[level]("statistics are collected later", { error });
    } finally {
      admission.leave("background");
    }
  }

  /** With their counts of changed rows. */
  #candidates(): ReadonlyMap<number, number> {
    const nowMs = this.#engine().runtime.clock.wallMs();
    const unseen = new Map(this.changes.unseen());
    const candidates = new Map<number, number>();
    for (const tableId of [...this.#wanted.keys(), ...unseen.keys()]) {
      const { changedRows = changedRowsMin, atMs = 0 } = this.#due.get(tableId) ?? {};
      const rows = unseen.get(tableId) ?? 0;
      const isNeeded = this.#wanted.has(tableId) || rows >= changedRows;
      if (isNeeded && nowMs >= atMs) candidates.set(tableId, rows);
    }
    for (const id of this.#due.keys()) {
      if (!unseen.has(id) && !this.#wanted.has(id)) this.#due.delete(id);
    }
    return candidates;
  }

  async #consider(tableId: number, changedRows: number, asOf: Timestamp): Promise<void> {
    const { kv, statistics, runtime, knobs } = this.#engine();
    if (!knobs.autoAnalyzeEnabled) return;
    const startMs = runtime.clock.monotonicMs();
    const transaction = kv.begin({ label: "ANALYZE", readOnly: true, asOf, signal: this.#signal });
    try {
      const record = await transaction.get(tableKey(tableId));
      const table = record && decodeTable(record);
      // As in PostgreSQL, temporary tables are left to their sessions.
      if (table !== undefined && !table.schemaName.startsWith("pg_temp")) {
        const summary = await statistics.summaryOf(tableId);
        if (summary !== undefined && !this.#isDue(table, summary, changedRows)) return;
        if (!(await this.#analyze(table, transaction, summary))) return;
      }
      this.changes.collected(tableId, this.changes.settledOf(tableId));
      this.#wanted.delete(tableId);
      this.#due.delete(tableId);
    } catch (error) {
      // A table that fails must neither keep the others from their turn nor be read over and over.
      const atMs = runtime.clock.wallMs() + pauseAfter(runtime.clock.monotonicMs() - startMs);
      this.#due.set(tableId, { changedRows: changedRowsMin, atMs });
      throw error;
    } finally {
      transaction.rollback();
    }
  }

  #isDue(table: TableDescriptor, summary: TableSummary, changedRows: number): boolean {
    const isUseful = isOfRows(summary, table);
    const due = {
      changedRows: changedRowsMin + (isUseful ? summary.rowCount * changedShare : 0),
      atMs:
        collectedAtMs(summary) +
        pauseAfter(summary.tookMs, isUseful ? pauseFactor : renewedPauseFactor),
    };
    this.#due.set(table.id, due);
    // Somebody has collected them at about the time when they were wanted, or since.
    if (isUseful && (this.#wanted.get(table.id) ?? 0) < due.atMs) this.#wanted.delete(table.id);
    const isNeeded = this.#wanted.has(table.id) || changedRows >= due.changedRows;
    return isNeeded && this.#engine().runtime.clock.wallMs() >= due.atMs;
  }

  /** False if it has come too late: it rests beside clients, so an ANALYZE that began after it may have seen newer rows. */
  async #analyze(
    table: TableDescriptor,
    transaction: KvTransaction,
    known: TableSummary | undefined,
  ): Promise<boolean> {
    const { runtime, knobs, admission, statistics, memory: nodeMemory } = this.#engine();
    const { clock, random } = runtime;
    const startMs = clock.monotonicMs();
    let restedMs = 0;
    const place: StatementPlace = {
      isBackground: true,
      restMs: (workedMs) => {
        const restMs = admission.upkeepRestMs(workedMs);
        restedMs += restMs;
        return restMs;
      },
      releaseWhile: (_, wait) => wait,
    };
    const pacer = new Pacer(runtime, () => this.#signal, place);
    const share = new TransactionMemory(nodeMemory);
    const options = { transaction, pacer, random, memory: new MemoryAccount(knobs, share) };
    const analysis = await analyzeTable(table, {
      ...options,
      target: defaultTarget,
      columns: undefined,
    }).finally(() => share.close());
    // A table without rows is about to be filled, or of no concern.
    if (analysis.rowCount === 0 && known === undefined) return true;
    const tookMs = clock.monotonicMs() - startMs - restedMs;
    const collected = { ...analysis, by: "automatic", tookMs } as const;
    const isOvertaken = (stored: TableSummary): boolean =>
      known === undefined || collectedAtMs(stored) !== collectedAtMs(known);
    if (!(await statistics.store(table, collected, this.#signal, isOvertaken))) return false;
    await statistics.tellOthers(table.id);
    const { rowCount: rows } = analysis;
    runtime.log.debug("collected statistics", { table: table.name, rows, tookMs });
    return true;
  }
}

function pauseAfter(tookMs: number, factor = pauseFactor): number {
  return Math.min(pauseMsMax, Math.max(pauseMsMin, tookMs * factor));
}
