import { andThen, type Eventual } from "#base/and-then.ts";
import { assert } from "#base/assert.ts";
import { keyString } from "#base/bytes.ts";
import { SqlError } from "#base/errors.ts";
import { tablePrefix } from "#base/keys.ts";
import { isRowId } from "#catalog/descriptor.ts";
import type { InsertPlan, OnConflict } from "#sql/bind/query-plan.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import type { BulkInsert } from "./bulk-insert.ts";
import type { Frame } from "./frame.ts";
import { statementContext } from "./statement-context.ts";
import { evaluateOne } from "./operator.ts";
import type { Batch, Compiled, Operator, RowMaker, RunSingle } from "./operator.ts";
import type { PlanCompiler } from "./compile-plan.ts";
import { areVacant, KeyFrontier } from "./key-frontier.ts";
import { showsNothing } from "./row-change.ts";
import { SpoolWriter } from "./spool-writer.ts";
import type { StatementRun } from "./statement-run.ts";
import type { NamedKey } from "./statement-writes.ts";
import { KeyView, TableWriter } from "./table-writer.ts";
import type { IndexEntry } from "./index-entries.ts";
import type { EncodedRow } from "./table-writer.ts";
import { rowTicks } from "./ticks.ts";

/** Where the value of one column of a new row comes from. */
type ColumnSource =
  | { readonly kind: "source"; readonly slot: number }
  | { readonly kind: "default"; readonly value: Compiled }
  | { readonly kind: "rowId" }
  | { readonly kind: "null" };

/** The row that is being worked on, for errors: how many came before it, and whether it is being stored. */
interface RowPlace {
  number: number;
  isStored: boolean;
}

/** Of rows that are encoded before others get their turn. */
const longBatchBytes = 256 * 1024;

/** A plain insert locks the keys of no more rows. Locks would take most of a load's time and memory. */
const lockedRowsMax = 10_000;
/** Fewer keys are as quickly looked for one by one as with a scan between the first and the last. */
const scannedRowsMin = 100;

interface CompiledUpdate {
  readonly slots: readonly number[];
  readonly values: RowMaker;
  readonly where: Compiled | undefined;
  /** See LockOptions. */
  readonly takesPending: boolean;
}

export class InsertOperator implements Operator {
  readonly #plan: InsertPlan;
  readonly #source: Operator;
  readonly #writer: TableWriter;
  readonly #columns: readonly ColumnSource[];
  /** The source has just the table's columns, in their order. */
  readonly #isSame: boolean;
  /** A proposed row need not be one of the view unless it is inserted. */
  readonly #checksViewsLast: boolean;
  readonly #update: CompiledUpdate | undefined;
  readonly #returning: RowMaker | undefined;
  readonly #prefix: Uint8Array;
  readonly runSingle: RunSingle | undefined;

  constructor(plan: InsertPlan, compiler: PlanCompiler, source = compiler.operator(plan.source)) {
    this.#plan = plan;
    this.#source = source;
    this.#writer = new TableWriter(plan.table, plan.checks, compiler.expression);
    this.#checksViewsLast =
      plan.onConflict !== undefined && plan.checks.some(({ isOfView }) => isOfView === true);
    this.#columns = plan.table.columns.map((column): ColumnSource => {
      // Carriers are filled by the writer, which leaves LASTVAL alone.
      if (column.hidden) return { kind: isRowId(column) ? "rowId" : "null" };
      const slot = plan.columnIds.indexOf(column.id);
      if (slot >= 0) return { kind: "source", slot };
      const given = plan.defaults.find((one) => one.columnId === column.id);
      return given === undefined
        ? { kind: "null" }
        : { kind: "default", value: compiler.expression(given.value) };
    });
    this.#isSame =
      plan.columnIds.length === this.#columns.length &&
      this.#columns.every((column, at) => column.kind === "source" && column.slot === at);
    this.#update = compileUpdate(plan, compiler);
    this.#returning = plan.returning === undefined ? undefined : compiler.maker(plan.returning);
    this.#prefix = tablePrefix(plan.table.id);
    const { runSingle } = source;
    this.runSingle = runSingle && ((frame) => this.#insertSingle(runSingle, frame));
  }

  /** Another part of the statement might remove a unique entry that was there before, and with it the commit's check. */
  #isBlind({ mayInsertBlind, writes }: StatementRun): boolean {
    return mayInsertBlind && this.#plan.onConflict === undefined && !writes.hasSeveralWriters;
  }

  #insertSingle(source: RunSingle, frame: Frame): Eventual<readonly Row[]> {
    const { run } = frame;
    const isBlind = this.#isBlind(run);
    const finding = run.verifyCatalog(this.#prefix)?.then(() => source(frame)) ?? source(frame);
    const place = { number: 0, isStored: false };
    const inserting = andThen(finding, (rows) => this.#insert(rows, isBlind, frame, place));
    return andThen(inserting, (rows) => {
      run.countAffected(this.#plan, rows.length);
      return this.#returning?.makeBatch(rows, frame) ?? [];
    });
  }

  async *run(frame: Frame): AsyncGenerator<Batch> {
    try {
      yield* this.#insertAll(frame);
    } finally {
      await frame.run.bulk?.close();
    }
  }

  async *#insertAll(frame: Frame): AsyncGenerator<Batch> {
    const { run } = frame;
    await run.verifyCatalog(this.#prefix);
    const isBlind = this.#isBlind(run);
    const { bulk } = run;
    const isPlain = this.#plan.onConflict === undefined && !run.writes.hasSeveralWriters;
    const frontier = isPlain ? new KeyFrontier() : undefined;
    const place: RowPlace = { number: 0, isStored: false };
    let spoolWriter: SpoolWriter | undefined;
    for await (const found of this.#source.run(frame)) {
      for (let from = 0; from < found.length;) {
        const spilling = run.makeRoom();
        if (spilling !== undefined) await spilling;
        const sending = bulk?.makeRoom(run, this.#writer);
        if (sending !== undefined) await sending;
        const rowsMax = Math.min(run.pacer.batchRows, bulk?.room ?? Infinity);
        const isWhole = from === 0 && found.length <= rowsMax;
        const batch = isWhole ? found : found.slice(from, from + rowsMax);
        if (bulk?.isStreaming === true) {
          const count = await explained(this.#stream(batch, bulk, frame, place), run, place);
          from += count;
          run.countAffected(this.#plan, count);
        } else {
          const before = place.number;
          const inserting =
            frontier !== undefined && (isBlind || mayScan(batch, run, place)) && this.#maySpool(run)
              ? this.#spool(batch, isBlind, frame, place, {
                  frontier,
                  writer: (spoolWriter ??= new SpoolWriter(this.#writer)),
                })
              : this.#insert(batch, isBlind, frame, place, frontier);
          const rows = await explained(inserting, run, place);
          from += batch.length;
          place.number = before + batch.length;
          // A bulk insert rests by itself, between its chunks.
          if (bulk === undefined && place.number >= lockedRowsMax) run.pacer.restFor(run.company);
          run.countAffected(this.#plan, rows.length);
          if (this.#returning !== undefined && rows.length > 0) {
            yield await this.#returning.makeBatch(rows, frame);
          }
        }
        const pause = run.pacer.pace();
        if (pause !== undefined) await pause;
      }
    }
    await bulk?.finish(run, this.#writer);
  }

  /** Gives rows to the present chunk of a bulk insert until that is full. Resolves to their number. */
  async #stream(batch: Batch, bulk: BulkInsert, frame: Frame, place: RowPlace): Promise<number> {
    const { run } = frame;
    const changes = run.changesOf(this.#plan.table);
    const first = place.number;
    place.isStored = false;
    for (const source of batch) {
      const row = this.#checkedRow(source, frame);
      const streaming = bulk.stream(row instanceof Promise ? await row : row, changes);
      if (streaming !== undefined) await streaming;
      place.number++;
      if (bulk.hasFullChunk) break;
    }
    const count = place.number - first;
    run.usage.table(this.#plan.table.id).inserted += count;
    return count;
  }

  /** Whether all that has to be known of new rows is that their primary keys are free. */
  #maySpool(run: StatementRun): boolean {
    const { table, returning } = this.#plan;
    if (returning !== undefined || !SpoolWriter.serves(table, run)) return false;
    const arePlain = this.#writer.codec.secondary.every(
      ({ index, terms, computed }) =>
        !index.unique && terms === undefined && computed === undefined,
    );
    return arePlain && run.changesOf(table)?.watchesInserts !== true;
  }

  /** As `#insert`. Rows whose keys ascend behind all earlier ones, blindly or into a vacant span, become bytes of the spool at once. */
  async #spool(
    batch: Batch,
    isBlind: boolean,
    frame: Frame,
    place: RowPlace,
    { frontier, writer }: { readonly frontier: KeyFrontier; readonly writer: SpoolWriter },
  ): Promise<readonly Row[]> {
    const { run } = frame;
    const rows: Row[] = [];
    const first = place.number;
    place.isStored = false;
    for (const source of batch) {
      const making = this.#checkedRow(source, frame);
      rows.push(making instanceof Promise ? await making : making);
      place.number++;
      const pause = run.pacer.paceAfter(rowTicks);
      if (pause !== undefined) await pause;
    }
    place.number = first;
    const span = writer.spanOf(rows);
    const isNew =
      span !== undefined &&
      frontier.advanceOver(span) &&
      (isBlind || (await areVacant([span], run)));
    if (!isNew) return this.#insert(rows, isBlind, frame, place, frontier, true);
    for (const row of rows) {
      const writing = writer.insert(row, isBlind, run);
      if (writing !== undefined) await writing;
      place.number++;
    }
    run.usage.table(this.#plan.table.id).inserted += rows.length;
    return rows;
  }

  /** A new row with its generated columns, which satisfies its domains and checks. */
  #checkedRow(source: Row, frame: Frame): Eventual<Row> {
    const row = this.#newRow(source, frame);
    if (row instanceof Promise) return row.then((made) => this.#checked(made, frame));
    return this.#checked(row, frame);
  }

  #checked(row: Datum[], frame: Frame): Eventual<Row> {
    const checking = this.#writer.completeAndCheck(row, frame, undefined, !this.#checksViewsLast);
    return checking?.then(() => row) ?? row;
  }

  /** The rows that were inserted or, by ON CONFLICT, updated. `areChecked`: the batch has rows from `#checkedRow`. */
  async #insert(
    batch: Batch,
    isBlind: boolean,
    frame: Frame,
    place: RowPlace,
    frontier?: KeyFrontier,
    areChecked = false,
  ): Promise<readonly Row[]> {
    const encoded: EncodedRow[] = [];
    const first = place.number;
    let bytes = 0;
    place.isStored = false;
    for (const source of batch) {
      const row = areChecked ? source : this.#checkedRow(source, frame);
      const encoding = this.#writer.encode(row instanceof Promise ? await row : row, frame.run);
      const one = encoding instanceof Promise ? await encoding : encoding;
      encoded.push(one);
      place.number++;
      bytes += one.primary.value.length;
      if (bytes < longBatchBytes) continue;
      bytes = 0;
      const pause = frame.run.pacer.pace();
      if (pause !== undefined) await pause;
    }
    place.number = first;
    place.isStored = true;
    const spans = frontier?.advance(encoded);
    const isNew =
      !isBlind &&
      spans !== undefined &&
      mayScan(batch, frame.run, place) &&
      (await areVacant(spans, frame.run));
    if (isBlind || isNew) {
      const changes = frame.run.changesOf(this.#plan.table);
      for (const one of encoded) {
        const writing = isNew
          ? this.#writer.insertNew(one, frame.run)
          : this.#writer.insertBlind(one, frame.run);
        if (writing !== undefined) await writing;
        changes?.inserted(one);
        place.number++;
      }
    }
    const rows =
      isBlind || isNew
        ? encoded.map((one) => this.#returned(one.row, 0))
        : await this.#insertChecked(encoded, frame, place);
    frame.run.bulk?.added(encoded);
    return rows;
  }

  #newRow(source: Row, frame: Frame): Datum[] | Promise<Datum[]> {
    // The source's row may have more behind them, and is not to be changed.
    if (this.#isSame && source.length === this.#columns.length) return [...source];
    return this.#fillRow([], source, frame);
  }

  /** A promise only where a default has to wait for its value. */
  #fillRow(row: Datum[], source: Row, frame: Frame): Datum[] | Promise<Datum[]> {
    for (let column = this.#columns[row.length]; column !== undefined;) {
      switch (column.kind) {
        case "source":
          row.push(source[column.slot] ?? null);
          break;
        case "rowId":
          row.push(frame.run.rowIds.next());
          break;
        case "null":
          row.push(null);
          break;
        case "default": {
          const value = evaluateOne(column.value, source, frame);
          if (value instanceof Promise) return this.#fillAfter(value, row, source, frame);
          row.push(value);
        }
      }
      column = this.#columns[row.length];
    }
    return row;
  }

  async #fillAfter(
    value: Promise<Datum>,
    row: Datum[],
    source: Row,
    frame: Frame,
  ): Promise<Datum[]> {
    row.push(await value);
    return this.#fillRow(row, source, frame);
  }

  async #insertChecked(
    encoded: readonly EncodedRow[],
    frame: Frame,
    place: RowPlace,
  ): Promise<readonly Row[]> {
    const { run } = frame;
    const { onConflict } = this.#plan;
    const { table } = this.#plan;
    const view = new KeyView(run);
    const keys = this.#writer.uniqueKeys(encoded);
    const loading = this.#load(keys, view, run, place);
    if (loading !== undefined) await loading;
    if (this.#update !== undefined && encoded.length > 1)
      await view.load(this.#keysNamedByEntries(encoded, view), table);
    const rows: Row[] = [];
    const changes = run.changesOf(table);
    for (const proposed of encoded) {
      const conflict =
        onConflict === undefined
          ? undefined
          : findConflict(proposed, table.primaryIndex.id, onConflict, view);
      if (conflict === undefined) {
        if (this.#checksViewsLast) await this.#writer.checkViews(proposed.row, frame);
        const writing = this.#writer.insert(proposed, view, run);
        if (writing !== undefined) await writing;
        changes?.inserted(proposed);
        place.number++;
        rows.push(this.#returned(proposed.row, 0));
        continue;
      }
      if (this.#update === undefined) continue;
      const primaryKey =
        conflict.entry === undefined
          ? proposed.primary.key
          : this.#writer.codec.primaryKeyOfEntry(conflict.entry.codec, conflict.value);
      const named: NamedKey = { key: primaryKey, name: keyString(primaryKey) };
      if (run.writes.has(named)) throw secondChange();
      const updated = await this.#updateExisting(named, proposed, view, frame);
      // A row that WHERE has left as it is may be proposed again.
      if (updated === undefined) continue;
      rows.push(
        this.#returned(updated.row, this.#plan.returnsXmax === true ? transactionId(frame) : 0),
      );
    }
    return rows;
  }

  /** Of the rows that these conflict with in another index than the primary one. Each would take a request of its own. */
  #keysNamedByEntries(proposed: readonly EncodedRow[], view: KeyView): readonly NamedKey[] {
    const { table, onConflict } = this.#plan;
    const keys = new Map<string, NamedKey>();
    for (const row of proposed) {
      const conflict = onConflict && findConflict(row, table.primaryIndex.id, onConflict, view);
      if (conflict?.entry === undefined) continue;
      const key = this.#writer.codec.primaryKeyOfEntry(conflict.entry.codec, conflict.value);
      const name = keyString(key);
      keys.set(name, { key, name });
    }
    return [...keys.values()];
  }

  /** Reads the keys of proposed rows. Their locks make a second insert of one wait, and get 23505 instead of 40001. */
  #load(
    keys: readonly NamedKey[],
    view: KeyView,
    run: StatementRun,
    place: RowPlace,
  ): Eventual<void> {
    const { table, onConflict } = this.#plan;
    const only = keys.length === 1 && this.runSingle !== undefined ? keys[0] : undefined;
    if (this.#update !== undefined) {
      if (only === undefined) return view.load(keys, table);
      return view.loadToChange(only, table, this.#update.takesPending);
    }
    // Each of these keys is written, and so checked. Very many reads would count as those of all keys between them.
    if (onConflict === undefined && place.number >= lockedRowsMax) {
      return view.look(keys, { isUnchecked: true });
    }
    if (run.hasManyLocks) return view.look(keys);
    if (!run.locksWrites || onConflict === undefined) return view.load(keys, table);
    // DO NOTHING lets rows be that are there: only keys that are free are locked.
    return andThen(view.look(keys), () => view.load(keys, table));
  }

  /** What RETURNING sees. */
  #returned(row: Row, xmax: number): Row {
    return this.#plan.returnsXmax === true ? [...row, xmax] : row;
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
    const value = view.find(primaryKey);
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

/** Whether a scan between the keys of the batch may take the place of their reads, or of their locks. */
function mayScan(batch: Batch, run: StatementRun, { number }: RowPlace): boolean {
  return number >= lockedRowsMax || (!run.locksWrites && batch.length >= scannedRowsMin);
}

/** Errors of a COPY name their line. */
function explained<Result>(
  work: Promise<Result>,
  { rowSource }: StatementRun,
  place: RowPlace,
): Promise<Result> {
  if (rowSource === undefined) return work;
  return work.catch((error: unknown) => {
    throw rowSource.explain(error, place.number, place.isStored);
  });
}

function compileUpdate(plan: InsertPlan, compiler: PlanCompiler): CompiledUpdate | undefined {
  const action = plan.onConflict?.action;
  if (action?.kind !== "update") return undefined;
  return {
    slots: action.assignments.map((assignment) =>
      plan.table.columns.findIndex((column) => column.id === assignment.columnId),
    ),
    values: compiler.maker(action.assignments.map((assignment) => assignment.value)),
    where: action.where === undefined ? undefined : compiler.expression(action.where),
    takesPending:
      action.where === undefined && showsNothing({ ...plan, assignments: action.assignments }),
  };
}

/** The first unique index whose key already exists; an undefined entry stands for the primary key. */
function findConflict(
  proposed: EncodedRow,
  primaryIndexId: number,
  onConflict: OnConflict,
  view: KeyView,
): { readonly entry: IndexEntry | undefined; readonly value: Uint8Array } | undefined {
  const isArbiter = (indexId: number): boolean =>
    onConflict.indexIds.length === 0 || onConflict.indexIds.includes(indexId);
  if (isArbiter(primaryIndexId)) {
    const value = view.find(proposed.primary);
    if (value !== undefined) return { entry: undefined, value };
  }
  for (const entry of proposed.entries) {
    if (!entry.isUnique || !isArbiter(entry.codec.index.id)) continue;
    const value = view.find(entry);
    if (value !== undefined) return { entry, value };
  }
  return undefined;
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
