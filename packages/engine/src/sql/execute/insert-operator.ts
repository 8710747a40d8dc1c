import { andThen, type Eventual } from "#base/and-then.ts";
import { tablePrefix } from "#base/keys.ts";
import { isRowId } from "#catalog/descriptor.ts";
import { hasEffects, someExpression } from "#sql/bind/expression-walk.ts";
import type { Expression } from "#sql/bind/expression.ts";
import type { InsertPlan, QueryPlan } from "#sql/bind/query-plan.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { batchBytesMax, leastBytes } from "./batch-bytes.ts";
import type { BulkInsert } from "./bulk-insert.ts";
import {
  CheckedInsert,
  lockedRowsMax,
  type ProposedRows,
  type RowPlace,
} from "./checked-insert.ts";
import type { Frame } from "./frame.ts";
import { evaluateOne } from "./operator.ts";
import type { Batch, Compiled, Operator, RowMaker, RunSingle } from "./operator.ts";
import type { PlanCompiler } from "./compile-plan.ts";
import { areVacant, KeyFrontier } from "./key-frontier.ts";
import { SpoolWriter } from "./spool-writer.ts";
import type { StatementRun } from "./statement-run.ts";
import { TableWriter, type EncodedRow } from "./table-writer.ts";
import { rowTicks } from "./ticks.ts";

/** Where the value of one column of a new row comes from. */
type ColumnSource =
  | { readonly kind: "source"; readonly slot: number }
  | { readonly kind: "default"; readonly value: Compiled }
  | { readonly kind: "rowId" }
  | { readonly kind: "null" };

/** What became of the first rows of a batch. Defaults may make rows much longer than they came, so no more than `batchBytesMax` are made at a time. */
interface Inserted {
  /** So many of the batch have been taken. */
  readonly count: number;
  /** Those that were inserted or, by ON CONFLICT, updated, as RETURNING sees them. */
  readonly rows: readonly Row[];
  /** Unless it is done, some that were taken are still to be stored. */
  readonly proposed: ProposedRows | undefined;
}

/** Of rows that are encoded before others get their turn. */
const longBatchBytes = 256 * 1024;

/** Of rows and index entries that are stored before others get their turn. */
const batchKeysMax = 2_048;

/** Fewer keys are as quickly looked for one by one as with a scan between the first and the last. */
const scannedRowsMin = 100;

/**
 * Whether it is an upsert that leaves no trace before it reads its key. That read checks the catalog as well, and saves the
 * request for it. An outdated plan must not take a number from a sequence, though.
 */
function readsFirst({ onConflict, source, defaults, checks }: InsertPlan): boolean {
  return (
    onConflict?.action.kind === "update" &&
    isOneRowWithoutTrace(source) &&
    defaults.every(({ value }) => leavesNoTrace(value)) &&
    checks.every(({ condition }) => leavesNoTrace(condition))
  );
}

function isOneRowWithoutTrace(plan: QueryPlan): boolean {
  return plan.kind === "project"
    ? isOneRowWithoutTrace(plan.input) && plan.expressions.every(leavesNoTrace)
    : plan.kind === "values" && plan.rows.length === 1 && plan.rows.flat().every(leavesNoTrace);
}

function leavesNoTrace(expression: Expression): boolean {
  return !hasEffects(expression) && !someExpression(expression, ({ kind }) => kind === "subquery");
}

export class InsertOperator implements Operator {
  readonly #plan: InsertPlan;
  readonly #source: Operator;
  readonly #writer: TableWriter;
  readonly #columns: readonly ColumnSource[];
  /** The source has just the table's columns, in their order. */
  readonly #isSame: boolean;
  readonly #checkedInsert: CheckedInsert;
  readonly #returning: RowMaker | undefined;
  readonly #prefix: Uint8Array;
  readonly #readsFirst: boolean;
  readonly runSingle: RunSingle | undefined;

  constructor(plan: InsertPlan, compiler: PlanCompiler, source = compiler.operator(plan.source)) {
    this.#plan = plan;
    this.#source = source;
    this.#writer = new TableWriter(plan.table, plan.checks, compiler.expression);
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
    const { runSingle } = source;
    this.#checkedInsert = new CheckedInsert(plan, compiler, this.#writer, runSingle !== undefined);
    this.#returning = plan.returning === undefined ? undefined : compiler.maker(plan.returning);
    this.#prefix = tablePrefix(plan.table.id);
    this.#readsFirst = readsFirst(plan);
    this.runSingle = runSingle && ((frame) => this.#insertSingle(runSingle, frame));
  }

  /** Another part of the statement might remove a unique entry that was there before, and with it the commit's check. */
  #isBlind({ mayInsertBlind, writes }: StatementRun): boolean {
    return mayInsertBlind && this.#plan.onConflict === undefined && !writes.hasSeveralWriters;
  }

  #insertSingle(source: RunSingle, frame: Frame): Eventual<readonly Row[]> {
    const { run } = frame;
    const isBlind = this.#isBlind(run);
    const verifying = this.#readsFirst ? undefined : run.verifyCatalog(this.#prefix);
    const finding = verifying?.then(() => source(frame)) ?? source(frame);
    const place = { number: 0, isStored: false };
    const inserting = andThen(finding, (rows) => this.#insert(rows, isBlind, frame, place));
    return andThen(inserting, ({ rows }) => {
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
    const indexedRowsMax = Math.ceil(batchKeysMax / (1 + this.#writer.codec.secondary.length));
    let spoolWriter: SpoolWriter | undefined;
    for await (const found of this.#source.run(frame)) {
      for (let from = 0; from < found.length;) {
        const spilling = run.makeRoom();
        if (spilling !== undefined) await spilling;
        const sending = bulk?.makeRoom(run, this.#writer);
        if (sending !== undefined) await sending;
        const rowsMax = Math.min(run.pacer.batchRows, indexedRowsMax, bulk?.room ?? Infinity);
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
          const { count, rows: first, proposed } = await explained(inserting, run, place);
          from += count;
          // A bulk insert rests by itself, between its chunks.
          if (bulk === undefined && before + count >= lockedRowsMax) run.pacer.restFor(run.company);
          for (let rows = first; ;) {
            run.countAffected(this.#plan, rows.length);
            if (this.#returning !== undefined) yield* this.#returning.makeParts(rows, frame);
            if (proposed === undefined || proposed.isDone) break;
            await run.makeRoom();
            rows = await this.#checkedInsert.storeSome(proposed, frame, place);
          }
          place.number = before + count;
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
  ): Promise<Inserted> {
    const { run } = frame;
    const rows: Row[] = [];
    const first = place.number;
    let bytes = 0;
    place.isStored = false;
    for (const source of batch) {
      const making = this.#checkedRow(source, frame);
      const row = making instanceof Promise ? await making : making;
      rows.push(row);
      place.number++;
      const pause = run.pacer.paceAfter(rowTicks);
      if (pause !== undefined) await pause;
      if ((bytes += leastBytes(row)) >= batchBytesMax) break;
    }
    place.number = first;
    const span = writer.spanOf(rows);
    const isNew =
      span !== undefined &&
      frontier.advanceOver(span) &&
      (isBlind || (await areVacant([span], run)));
    const inserted = { count: rows.length, rows, proposed: undefined };
    if (!isNew) {
      // Rows may be longer than `leastBytes` can tell.
      for (let left: Batch = rows; left.length > 0;) {
        const { count } = await this.#insert(left, isBlind, frame, place, frontier, true);
        left = left.slice(count);
        if (left.length > 0) await run.makeRoom();
      }
      return inserted;
    }
    for (const row of rows) {
      const writing = writer.insert(row, isBlind, run);
      if (writing !== undefined) await writing;
      place.number++;
    }
    run.usage.table(this.#plan.table.id).inserted += rows.length;
    return inserted;
  }

  /** A new row with its generated columns, which satisfies its domains and checks. */
  #checkedRow(source: Row, frame: Frame): Eventual<Row> {
    const row = this.#newRow(source, frame);
    if (row instanceof Promise) return row.then((made) => this.#checked(made, frame));
    return this.#checked(row, frame);
  }

  #checked(row: Datum[], frame: Frame): Eventual<Row> {
    const withViews = !this.#checkedInsert.checksViewsLast;
    const checking = this.#writer.completeAndCheck(row, frame, undefined, withViews);
    return checking?.then(() => row) ?? row;
  }

  /** `areChecked`: the batch has rows from `#checkedRow`. */
  async #insert(
    batch: Batch,
    isBlind: boolean,
    frame: Frame,
    place: RowPlace,
    frontier?: KeyFrontier,
    areChecked = false,
  ): Promise<Inserted> {
    const encoded: EncodedRow[] = [];
    const first = place.number;
    let bytes = 0;
    let pacedBytes = 0;
    place.isStored = false;
    for (const source of batch) {
      const making = areChecked ? source : this.#checkedRow(source, frame);
      const row = making instanceof Promise ? await making : making;
      let one: EncodedRow;
      try {
        const encoding = this.#writer.encode(row, frame.run);
        one = encoding instanceof Promise ? await encoding : encoding;
      } catch (error) {
        one = await this.#checkedInsert.encodeForConflicts(row, error, frame.run);
      }
      encoded.push(one);
      place.number++;
      bytes += one.primary.value.length;
      if (bytes < pacedBytes + longBatchBytes) continue;
      pacedBytes = bytes;
      const pause = frame.run.pacer.pace();
      if (pause !== undefined) await pause;
      if (bytes >= batchBytesMax) break;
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
    const proposed = isBlind || isNew ? undefined : this.#checkedInsert.propose(encoded, frame.run);
    const rows =
      proposed === undefined
        ? encoded.map((one) => this.#checkedInsert.returned(one.row, 0))
        : await this.#checkedInsert.storeSome(proposed, frame, place);
    frame.run.bulk?.added(encoded);
    return { count: encoded.length, rows, proposed };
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
