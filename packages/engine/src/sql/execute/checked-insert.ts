import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { keyString } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { indexesOf, readsColumn, type IndexDescriptor } from "#catalog/descriptor.ts";
import { fitsTarget, noArbiter, withValuesOfRun } from "#sql/bind/conflict-target.ts";
import { expressionsOf } from "#sql/bind/index-binding.ts";
import type { InsertPlan } from "#sql/bind/query-plan.ts";
import type { Row } from "#sql/types/datum.ts";
import { batchBytesMax } from "./batch-bytes.ts";
import type { PlanCompiler } from "./compile-plan.ts";
import type { Frame } from "./frame.ts";
import { IndexEntries, type IndexEntry } from "./index-entries.ts";
import { KeyView, type KeyLockStrength } from "./key-view.ts";
import { evaluateOne, type Compiled, type RowMaker } from "./operator.ts";
import { changedColumnIds, hasKeyAmong, showsNothing } from "./row-change.ts";
import { tableCodec, type IndexCodec } from "./row-codec.ts";
import { statementContext } from "./statement-context.ts";
import type { StatementRun } from "./statement-run.ts";
import type { NamedKey } from "./statement-writes.ts";
import { storedBytes, type EncodedRow, type TableWriter } from "./table-writer.ts";
import { rowTicks } from "./ticks.ts";

/** The row that is being worked on, for errors: how many came before it, and whether it is being stored. */
export interface RowPlace {
  number: number;
  isStored: boolean;
}

/** A plain insert locks the keys of no more rows. Locks would take most of a load's time and memory. */
export const lockedRowsMax = 10_000;

/** New rows that are to be stored, and what is known of their unique keys. */
export class ProposedRows {
  readonly rows: readonly EncodedRow[];
  readonly view: KeyView;
  /** The first one that has not been dealt with. */
  next = 0;

  constructor(rows: readonly EncodedRow[], view: KeyView) {
    this.rows = rows;
    this.view = view;
  }

  get isDone(): boolean {
    return this.next === this.rows.length;
  }
}

interface CompiledUpdate {
  readonly slots: readonly number[];
  readonly values: RowMaker;
  readonly where: Compiled | undefined;
  /** The secondary ones whose keys it may change. */
  readonly uniqueIndexes: readonly IndexCodec[];
  /** See LockOptions. */
  readonly takesPending: boolean;
  /** As in PostgreSQL, it goes by the columns that are assigned, whatever their values. */
  readonly strength: KeyLockStrength;
}

/** Stores new rows whose unique keys are looked for first, and does what ON CONFLICT says where one is taken. */
export class CheckedInsert {
  readonly #plan: InsertPlan;
  readonly #writer: TableWriter;
  /** The statement has one row at most. */
  readonly #isSingle: boolean;
  readonly #update: CompiledUpdate | undefined;
  /** Proposed rows for which an index has no entry, and why. That is an error only if they are inserted. */
  #unindexable: WeakMap<EncodedRow, SqlError> | undefined;
  readonly #arbitersOfRuns = new WeakMap<StatementRun, readonly IndexDescriptor[]>();
  /** A proposed row need not be one of the view unless it is inserted. */
  readonly checksViewsLast: boolean;

  constructor(plan: InsertPlan, compiler: PlanCompiler, writer: TableWriter, isSingle: boolean) {
    this.#plan = plan;
    this.#writer = writer;
    this.#isSingle = isSingle;
    this.#update = compileUpdate(plan, compiler);
    this.checksViewsLast =
      plan.onConflict !== undefined && plan.checks.some(({ isOfView }) => isOfView === true);
  }

  /**
   * For a row that could not be encoded: as much of it as finds its conflicts. Throws the error unless the row's values
   * are the cause and ON CONFLICT may still keep it out.
   */
  async encodeForConflicts(row: Row, error: unknown, run: StatementRun): Promise<EncodedRow> {
    if (this.#plan.onConflict === undefined || !isOfValues(error)) throw error;
    const { codec } = this.#writer;
    const key = codec.primaryKey(row);
    const entries: IndexEntry[] = [];
    try {
      for (const one of codec.secondary) {
        if (!one.index.unique || !this.#isArbiter(one.index.id, run)) continue;
        const index = new IndexEntries(codec, [one]);
        await index.prepare(row, run);
        entries.push(...index.of(row, key, run));
      }
    } catch (again) {
      // PostgreSQL too looks into one index after the other, and a conflict in an earlier one saves the row.
      if (!isOfValues(again)) throw again;
    }
    const primary = { key, name: keyString(key), value: new Uint8Array() };
    const encoded = { row, primary, entries, copies: [], terms: [] };
    (this.#unindexable ??= new WeakMap()).set(encoded, error);
    return encoded;
  }

  propose(rows: readonly EncodedRow[], run: StatementRun): ProposedRows {
    return new ProposedRows(rows, new KeyView(run, this.#update?.strength ?? "noKeyUpdate"));
  }

  /**
   * Deals with the next rows, and resolves to those that were inserted or updated, as RETURNING sees them. An update may be much
   * longer than the row that was proposed, so it stops once its updates have `batchBytesMax`.
   */
  async storeSome(proposed: ProposedRows, frame: Frame, place: RowPlace): Promise<readonly Row[]> {
    const { run } = frame;
    const { view } = proposed;
    const loading = proposed.next === 0 ? this.#load(proposed, run, place) : undefined;
    if (loading !== undefined) await loading;
    const rows: Row[] = [];
    const changes = run.changesOf(this.#plan.table);
    for (let bytes = 0; bytes < batchBytesMax;) {
      const one = proposed.rows[proposed.next];
      if (one === undefined) break;
      proposed.next++;
      const pause = this.#isSingle ? undefined : run.pacer.paceAfter(rowTicks * one.entries.length);
      if (pause !== undefined) await pause;
      const conflict = this.#findConflict(one, view);
      if (conflict === undefined) {
        const failure = this.#unindexable?.get(one);
        if (failure !== undefined) throw failure;
        if (this.checksViewsLast) await this.#writer.checkViews(one.row, frame);
        const writing = this.#writer.insert(one, view, run);
        if (writing !== undefined) await writing;
        changes?.inserted(one);
        place.number++;
        rows.push(this.returned(one.row, 0));
        continue;
      }
      if (this.#update === undefined) continue;
      const primaryKey =
        conflict === "primary" ? one.primary : this.#rowKeyOf(conflict, await view.value(conflict));
      if (run.writes.has(primaryKey)) throw secondChange();
      const updated = await this.#updateExisting(primaryKey, one, view, frame);
      // A row that WHERE has left as it is may be proposed again.
      if (updated === undefined) continue;
      bytes += storedBytes(updated);
      rows.push(
        this.returned(updated.row, this.#plan.returnsXmax === true ? transactionId(frame) : 0),
      );
    }
    return rows;
  }

  /** What RETURNING sees. */
  returned(row: Row, xmax: number): Row {
    return this.#plan.returnsXmax === true ? [...row, xmax] : row;
  }

  /** Reads the keys of proposed rows. Their locks make a second insert of one wait, and get 23505 instead of 40001. */
  #load({ rows, view }: ProposedRows, run: StatementRun, place: RowPlace): Eventual<void> {
    const { table, onConflict } = this.#plan;
    const keys = this.#writer.uniqueKeys(rows);
    if (this.#update !== undefined) {
      const only = keys.length === 1 && this.#isSingle ? keys[0] : undefined;
      if (only !== undefined) return view.loadToChange(only, table, this.#update.takesPending);
      if (rows.length > 1) return this.#loadToUpdate(rows, keys, view, run);
      return run.locksWrites ? this.#loadWithRows(rows, keys, view) : view.look(keys);
    }
    // Each of these keys is written, and so checked. Very many reads would count as those of all keys between them.
    if (onConflict === undefined && place.number >= lockedRowsMax) return view.look(keys, true);
    if (run.hasManyLocks) return view.look(keys);
    if (!run.locksWrites || onConflict === undefined) return view.load(keys, table);
    // DO NOTHING lets rows be that are there: only keys that are free are locked.
    return andThen(view.look(keys), () => view.load(keys, table));
  }

  #loadWithRows(
    rows: readonly EncodedRow[],
    keys: readonly NamedKey[],
    view: KeyView,
  ): Eventual<void> {
    const { table } = this.#plan;
    return table.secondaryIndexes.some(({ id, unique }) => unique && this.#isArbiter(id, view.run))
      ? view.loadWithRows(keys, table, () => this.#keysNamedByEntries(rows, view))
      : view.load(keys, table);
  }

  /** Loads what the updates of several rows will ask for, in three requests at most. */
  async #loadToUpdate(
    rows: readonly EncodedRow[],
    keys: readonly NamedKey[],
    view: KeyView,
    run: StatementRun,
  ): Promise<void> {
    const { table } = this.#plan;
    const assigned = this.#update?.uniqueIndexes ?? [];
    await this.#loadWithRows(rows, keys, view);
    if (assigned.length === 0) return;
    view.keepFree(keys);
    const givenUp = new Map<string, NamedKey>();
    for (const row of rows) {
      for (const entry of await this.#entriesToGiveUp(row, assigned, view, run)) {
        givenUp.set(entry.name, entry);
      }
    }
    await view.load([...givenUp.values()], table);
  }

  /** The entries that the row in this one's way has in those indexes where this one's key is free. Most updates take that key instead. */
  async #entriesToGiveUp(
    proposed: EncodedRow,
    indexes: readonly IndexCodec[],
    view: KeyView,
    run: StatementRun,
  ): Promise<readonly IndexEntry[]> {
    const isTaken = (index: IndexCodec): boolean =>
      proposed.entries.some((entry) => entry.codec === index && entry.isUnique && view.has(entry));
    const changing = indexes.filter((index) => !isTaken(index));
    const rowKey = changing.length > 0 ? this.#rowInTheWay(proposed, view) : undefined;
    const value = rowKey && view.valueAtHand(rowKey);
    if (rowKey === undefined || value === undefined) return [];
    const existing = this.#writer.decode({ key: rowKey.key, value });
    const { entries } = await this.#writer.encodeKeys(existing, run);
    return entries.filter(({ codec, isUnique }) => isUnique && changing.includes(codec));
  }

  /** Of the rows that these conflict with in another index than the primary one. Each would take a request of its own. */
  #keysNamedByEntries(proposed: readonly EncodedRow[], view: KeyView): readonly NamedKey[] {
    const keys = new Map<string, NamedKey>();
    for (const row of proposed) {
      const key = this.#rowInTheWay(row, view);
      if (key !== undefined && key !== row.primary) keys.set(key.name, key);
    }
    return [...keys.values()];
  }

  /** The key of the row that this one conflicts with, if that is known without a request. */
  #rowInTheWay(proposed: EncodedRow, view: KeyView): NamedKey | undefined {
    const conflict = this.#findConflict(proposed, view);
    if (conflict === "primary") return proposed.primary;
    const value = conflict && view.valueAtHand(conflict);
    return conflict && value && this.#rowKeyOf(conflict, value);
  }

  #rowKeyOf({ codec }: IndexEntry, value: Uint8Array | undefined): NamedKey {
    assert(value !== undefined, "an entry that was found is there");
    const key = this.#writer.codec.primaryKeyOfEntry(codec, value);
    return { key, name: keyString(key) };
  }

  /** The first of the row's keys that is taken, among those that ON CONFLICT speaks of. */
  #findConflict(proposed: EncodedRow, view: KeyView): IndexEntry | "primary" | undefined {
    const { table, onConflict } = this.#plan;
    if (onConflict === undefined) return undefined;
    if (this.#isArbiter(table.primaryIndex.id, view.run) && view.has(proposed.primary))
      return "primary";
    for (const entry of proposed.entries) {
      if (entry.isUnique && this.#isArbiter(entry.codec.index.id, view.run) && view.has(entry))
        return entry;
    }
    return undefined;
  }

  #isArbiter(indexId: number, run: StatementRun): boolean {
    const { onConflict, table } = this.#plan;
    if (onConflict === undefined) return false;
    const { indexIds, openTarget } = onConflict;
    if (openTarget === undefined) return indexIds.length === 0 || indexIds.includes(indexId);
    const ofRun = this.#arbitersOfRuns.getOrInsertComputed(run, () => {
      const target = withValuesOfRun(openTarget, run.parameters);
      return indexesOf(table).filter(
        (index) => indexIds.includes(index.id) && fitsTarget(expressionsOf(table, index), target),
      );
    });
    if (ofRun.length === 0) throw noArbiter();
    return ofRun.some(({ id }) => id === indexId);
  }

  /** Undefined when WHERE lets the existing row be. */
  async #updateExisting(
    primaryKey: NamedKey,
    proposed: EncodedRow,
    view: KeyView,
    frame: Frame,
  ): Promise<EncodedRow | undefined> {
    const { run } = frame;
    const update = this.#update;
    assert(update !== undefined, "DO NOTHING updates nothing");
    const loading = view.load([primaryKey], this.#plan.table);
    if (loading !== undefined) await loading;
    const reading = view.value(primaryKey);
    const value = reading instanceof Promise ? await reading : reading;
    assert(value !== undefined, "a unique entry names a row that is there");
    const existing = this.#writer.decode({ key: primaryKey.key, value });
    const pair = [...existing, ...proposed.row];
    if (update.where !== undefined && (await evaluateOne(update.where, pair, frame)) !== true) {
      return undefined;
    }
    const making = update.values.make(pair, frame);
    const values = making instanceof Promise ? await making : making;
    const row = [...existing];
    for (let at = 0; at < values.length; at++) {
      const slot = update.slots[at];
      if (slot !== undefined) row[slot] = values[at] ?? null;
    }
    const checking = this.#writer.completeAndCheck(row, frame, existing);
    if (checking !== undefined) await checking;
    const keying = this.#writer.encodeKeys(existing, run);
    const before = keying instanceof Promise ? await keying : keying;
    const encoding = this.#writer.encode(row, run);
    const after = encoding instanceof Promise ? await encoding : encoding;
    const uniqueKeys = this.#writer.changedUniqueKeys(before, after);
    if (uniqueKeys.length > 0) await view.load(uniqueKeys, this.#plan.table);
    if (run.writes.hasChanged(primaryKey)) return undefined;
    const writing = this.#writer.update(before, after, view, run);
    if (writing !== undefined) await writing;
    run.changesOf(this.#plan.table)?.updated(before, after);
    return after;
  }
}

function compileUpdate(plan: InsertPlan, compiler: PlanCompiler): CompiledUpdate | undefined {
  const action = plan.onConflict?.action;
  if (action?.kind !== "update") return undefined;
  const change = { ...plan, assignments: action.assignments };
  return {
    slots: action.assignments.map((assignment) =>
      plan.table.columns.findIndex((column) => column.id === assignment.columnId),
    ),
    values: compiler.maker(action.assignments.map((assignment) => assignment.value)),
    where: action.where === undefined ? undefined : compiler.expression(action.where),
    uniqueIndexes: tableCodec(plan.table).secondary.filter(
      ({ index }) =>
        index.unique && action.assignments.some(({ columnId }) => readsColumn(index, columnId)),
    ),
    takesPending: action.where === undefined && showsNothing(change),
    strength: hasKeyAmong(plan.table, changedColumnIds(change)) ? "update" : "noKeyUpdate",
  };
}

/** Never 0, and an `integer`: applications ask `xmax::text::int > 0` to tell an update from an insert. */
function transactionId({ context }: Frame): number {
  return Number(BigInt.asUintN(31, statementContext(context).transactionNumber())) || 1;
}

function secondChange(): SqlError {
  return new SqlError(
    "cardinality_violation",
    "ON CONFLICT DO UPDATE command cannot affect row a second time",
    {
      hint: "Ensure that no rows proposed for insertion within the same command have duplicate constrained values.",
    },
  );
}

/** Whether an expression has failed on its values, as by a division by zero or a cast. */
function isOfValues(error: unknown): error is SqlError {
  return error instanceof SqlError && error.code.startsWith("22");
}
