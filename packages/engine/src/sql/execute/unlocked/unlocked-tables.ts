import { assert } from "#base/assert.ts";
import { compareBytes, keyString } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { isBefore, type Timestamp } from "#base/hlc.ts";
import type { Span } from "#base/ids.ts";
import { indexPrefix, indexPrefixOf, indexSpan, tableSpan } from "#base/keys.ts";
import { indexesOf, type TableDescriptor } from "#catalog/descriptor.ts";
import { hasOpenParts } from "#catalog/successor.ts";
import { concurrentChange } from "#catalog/transaction-catalog.ts";
import type { KvClient, ReadOptions } from "#kv/api.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { hasMoreRows } from "#sql/execute/table-rows.ts";
import type { PassMarks } from "./checkpoints.ts";
import { RowChanges } from "./row-changes.ts";
import { PastReader, type RowReader } from "./row-reader.ts";

/** Writers may wait while so many changed rows are caught up with. */
const lockedRowsMax = 200;
/** Writers that are faster than the rounds have to wait after twice so many. */
const roundsMax = 6;

export interface UnlockedTablesOptions {
  readonly kv: KvClient;
  /** Of the present statement. */
  readonly signal: () => AbortSignal;
  /** A table with no more rows is locked at once: to wait for its rows takes less than the commit. */
  readonly lockedRowsMax: number;
  /** 40001 unless all that the transaction has staged is still there. */
  readonly requireStaged: () => Promise<void>;
  /** Does the waiting that the commit would do, for promises about the catalog, while writers still go on. */
  readonly prepareCommit: () => Promise<void>;
}

/** Does for changed rows what a pass has done for all. It may fail as the pass does. */
export type Follow = (changes: RowChanges) => Promise<void>;

/** Tables and passes are numbered as they come, for savepoints. */
interface Numbered {
  readonly number: number;
}

interface UnlockedTable extends Numbered {
  /** As others see it. */
  readonly committed: TableDescriptor;
}

interface Pass extends Numbered {
  readonly table: TableDescriptor;
  readonly follow: Follow;
}

/**
 * The large tables whose schema a transaction changes while others go on writing to them
 * ([why](../../../../../../docs/decisions/0023-blocks-catch-up-with-writers.md)).
 *
 *   admitted ── passes over all rows ── rounds that catch up ── locked ── the last round ── as any locked table
 *
 * - Whatever a pass has checked or staged holds for the rows of all these tables at one time, `#past.asOf`.
 * - The transaction itself neither reads nor writes their rows. Before it does, and before its commit, all of them are locked.
 * - Only passes write to the indexes that the transaction has given them. Each comes after those whose indexes it reads.
 * - No other schema change of them commits first: it waits for a lock that writers do not look for, or the transaction gets 40001.
 */
export class UnlockedTables implements RowReader {
  readonly #options: UnlockedTablesOptions;
  readonly #tables = new Map<number, UnlockedTable>();
  /** Tables that the transaction has locked, and that stay so. */
  readonly #lockedIds = new Set<number>();
  #passes: readonly Pass[] = [];
  #nextNumber = 0;
  #past: PastReader | undefined;
  /** A round has ended half-way, so staged indexes are those of no one time. */
  #isTorn = false;
  #locksAfterStatement = false;

  constructor(options: UnlockedTablesOptions) {
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#tables.size === 0;
  }

  has({ id }: TableDescriptor): boolean {
    return this.#tables.has(id);
  }

  /** Leaves the table to its writers if it is large, or `atAnySize`, and the transaction has not used it. Says whether it is so. */
  async admit(table: TableDescriptor, run: StatementRun, { atAnySize = false } = {}) {
    this.#requireCurrent(run);
    if (this.has(table)) return true;
    const committed = run.catalog.committedTable(table.id);
    if (committed === undefined || !this.#isUnused(table, committed, run)) return false;
    const { kv, signal, lockedRowsMax: rowsMax } = this.#options;
    const counting = { kv, pacer: run.pacer, signal: signal() };
    if (!atAnySize && !(await hasMoreRows(table, rowsMax, counting))) {
      await this.#options.prepareCommit();
      return false;
    }
    await run.lockTable(table, { mode: "shareUpdateExclusive" });
    // Whoever had that lock may have changed the table.
    await run.transaction.catchUp();
    run.catalog.requireCurrent([table]);
    this.#tables.set(table.id, { committed, number: this.#nextNumber++ });
    return true;
  }

  /** A change by itself waits for no lock. What passes have read of the table may lie elsewhere after it. */
  #requireCurrent({ catalog }: StatementRun): void {
    for (const { committed } of this.#tables.values()) {
      if (catalog.committedTable(committed.id)?.version === committed.version) continue;
      throw concurrentChange(`The definition of table "${committed.name}"`);
    }
  }

  #isUnused(table: TableDescriptor, committed: TableDescriptor, run: StatementRun): boolean {
    const { catalog, transaction, deferredKeys } = run;
    if (this.#lockedIds.has(table.id) || catalog.hasWatched(table)) return false;
    if (committed.successor !== undefined || hasOpenParts(committed)) return false;
    const ids = indexesOf(committed).map(({ id }) => id);
    if (!indexesOf(table).every(({ id }) => ids.includes(id))) return false;
    return deferredKeys.isEmpty && !transaction.hasWritten(tableSpan(table.id));
  }

  /** Call it before the transaction locks a table against its writers. */
  async beforeLock(table: TableDescriptor, run: StatementRun): Promise<void> {
    run.progress?.checkpoints?.close();
    if (this.has(table)) await this.lockAll(run);
    this.#lockedIds.add(table.id);
  }

  /** Call it before a pass, so that it finds no fault that was mended before its statement. */
  async catchUp(run: StatementRun): Promise<void> {
    const repeatsAt = run.progress?.checkpoints?.repeatsAt;
    if (repeatsAt === undefined) await this.#round(await this.#present(), run);
    else this.#past ??= this.#readerAt(repeatsAt);
  }

  /** Catches up, and returns what reads the table's rows. */
  async readerOf(table: TableDescriptor, run: StatementRun): Promise<RowReader> {
    await this.catchUp(run);
    return this.readerAt(rowsOf(table).start);
  }

  /** The same for a pass, which may have been begun by an earlier run of the statement. */
  async beginPass(
    table: TableDescriptor,
    run: StatementRun,
  ): Promise<{ readonly reader: RowReader; readonly marks: PassMarks | undefined }> {
    const reader = await this.readerOf(table, run);
    run.pacer.restFor(run.company);
    assert(this.#past !== undefined, "a round has left no time");
    const unlocked = [...this.#tables.values()].map(({ committed }) => committed);
    const rows = { asOf: this.#past.asOf, unlocked };
    return { reader, marks: await run.progress?.checkpoints?.beginPass(table, rows, run) };
  }

  /** Call it after a pass over the table's rows. */
  follow(table: TableDescriptor, follow: Follow): void {
    assert(this.has(table), "a locked table is followed");
    this.#passes = [...this.#passes, { table, follow, number: this.#nextNumber++ }];
  }

  /** For a pass with effects that a rollback to a later savepoint would take back, such as numbers of a new sequence. */
  lockAfterStatement(): void {
    this.#locksAfterStatement = true;
  }

  async endStatement(run: StatementRun): Promise<void> {
    if (this.#locksAfterStatement) await this.lockAll(run);
  }

  getMany(keys: readonly Uint8Array[], options?: ReadOptions): ReturnType<RowReader["getMany"]> {
    const [first] = keys;
    return first === undefined ? Promise.resolve([]) : this.readerAt(first).getMany(keys, options);
  }

  scan(span: Span, options: { readonly rowsMax: number }) {
    return this.readerAt(span.start).scan(span, options);
  }

  /** For the index of this key, until the next round or write to it. */
  readerAt(key: Uint8Array): PastReader {
    assert(this.#past !== undefined, "rows are read before the first round");
    return this.#isCommitted(key) ? this.#past : this.#readerAt(this.#options.kv.now());
  }

  #isCommitted(key: Uint8Array): boolean {
    const prefix = indexPrefixOf(key);
    return [...this.#tables.values()].some(({ committed }) =>
      indexesOf(committed).some(
        ({ id }) => compareBytes(indexPrefix(committed.id, id), prefix) === 0,
      ),
    );
  }

  /** From now on the transaction may use all tables as its own. Errors as for a lock and for the passes. */
  async lockAll(run: StatementRun): Promise<void> {
    await this.#lock([...this.#tables.values()], run);
  }

  /** Call it before the commit. A table whose rows nobody has looked at needs no lock: its fence is enough. */
  async finish(run: StatementRun): Promise<void> {
    const isRead = ({ committed }: UnlockedTable): boolean =>
      this.#passes.some(({ table }) => table.id === committed.id);
    await this.#lock([...this.#tables.values()].filter(isRead), run);
  }

  async #lock(tables: readonly UnlockedTable[], run: StatementRun): Promise<void> {
    const { transaction } = run;
    this.#requireCurrent(run);
    for (const { committed } of this.#tables.values()) {
      if (!transaction.hasWritten(tableSpan(committed.id))) continue;
      throw new SqlError(
        "internal_error",
        `table "${committed.name}" was written without its lock`,
      );
    }
    run.progress?.checkpoints?.close();
    const isFollowed = this.#passes.length > 0;
    if (isFollowed) {
      await this.#closeIn(run);
      await this.#options.prepareCommit();
      await this.#closeIn(run);
    }
    for (const { committed } of tables) await run.takeTableLock(committed);
    // A lock is lost if its node dies.
    for (const { committed } of tables) transaction.watch(rowsOf(committed));
    if (isFollowed) {
      assert(transaction.readTimestamp !== undefined, "a lock has left no snapshot");
      await this.#round(transaction.readTimestamp, run);
      await transaction.catchUp();
      await this.#options.requireStaged();
    }
    for (const id of this.#tables.keys()) this.#lockedIds.add(id);
    this.#tables.clear();
    this.#passes = [];
    this.#locksAfterStatement = false;
  }

  /** Does rounds until one is short. */
  async #closeIn(run: StatementRun): Promise<void> {
    for (let round = 0; round < roundsMax; round++) {
      if ((await this.#round(await this.#present(), run)) <= lockedRowsMax) return;
    }
  }

  /** Has all passes follow what was written up to this time. Returns the most rows that one of them had to. */
  async #round(to: Timestamp, { pacer }: StatementRun): Promise<number> {
    if (this.#isTorn) throw torn();
    const { kv, signal } = this.#options;
    const from = this.#past;
    if (from !== undefined && !isBefore(from.asOf, to)) return 0;
    this.#past = this.#readerAt(to);
    if (from === undefined) return 0;
    const stagedBefore = this.#readerAt(kv.now());
    const byIndex = new Map<string, RowChanges>();
    this.#isTorn = true;
    for (const { table, follow } of this.#passes) {
      const span = rowsOf(table);
      const name = keyString(span.start);
      const before = this.#isCommitted(span.start) ? from : stagedBefore;
      const options = { kv, from: before, to: this.readerAt(span.start), pacer, signal: signal() };
      const changes = byIndex.get(name) ?? new RowChanges(span, options);
      byIndex.set(name, changes);
      await follow(changes);
    }
    this.#isTorn = false;
    return Math.max(0, ...[...byIndex.values()].map(({ count }) => count));
  }

  /** A time above all that was written to the tables so far, by the clocks of their leaseholders. */
  async #present(): Promise<Timestamp> {
    const { kv, signal } = this.#options;
    const spans = [...this.#tables.values()].map(({ committed }) => rowsOf(committed));
    const reader = kv.begin({ readOnly: true, signal: signal() });
    try {
      await reader.expectScans(spans.sort((one, other) => compareBytes(one.start, other.start)));
      if (spans[0] !== undefined) await reader.get(spans[0].start);
      return kv.now();
    } finally {
      reader.rollback();
    }
  }

  #readerAt(asOf: Timestamp): PastReader {
    return new PastReader(this.#options.kv, asOf, this.#options.signal);
  }

  savepoint(): number {
    return this.#nextNumber;
  }

  /** Tables that were locked since stay among the locked ones: their rows are watched. */
  rollbackTo(savepoint: number): void {
    for (const [id, { number }] of this.#tables) if (number >= savepoint) this.#tables.delete(id);
    this.#passes = this.#passes.filter(({ number }) => number < savepoint);
    this.#locksAfterStatement = false;
    if (this.#passes.length === 0) this.#isTorn = false;
  }
}

function rowsOf({ id, primaryIndex }: TableDescriptor): Span {
  return indexSpan(id, primaryIndex.id);
}

function torn(): SqlError {
  return new SqlError(
    "serialization_failure",
    "could not serialize access: a schema change of this transaction has not caught up with other writers",
    { detail: "An earlier statement failed while it did so.", hint: "Run the transaction again." },
  );
}
