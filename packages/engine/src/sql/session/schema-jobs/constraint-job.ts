import { SqlError } from "#base/errors.ts";
import { addMs, laterTimestamp, type Timestamp } from "#base/hlc.ts";
import { indexSpan } from "#base/keys.ts";
import type { Span } from "#base/ids.ts";
import { changeColumn } from "#catalog/changed-table.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { JobKind } from "#jobs/job-runner.ts";
import type { JobRun } from "#jobs/job-run.ts";
import type { KeyValue } from "#kv/api.ts";
import { slotsOf } from "#sql/execute/columns/compute/row-by-row.ts";
import { conditionCheck, noNullsCheck, type RowCheck } from "#sql/execute/existing-rows.ts";
import { referenceCheck } from "#sql/execute/foreign-keys/define-key.ts";
import { Reference } from "#sql/execute/foreign-keys/reference.ts";
import { tableCodec } from "#sql/execute/row-codec.ts";
import type { NewConstraint } from "#sql/execute/schema-change.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { SqlEngine } from "#sql/session/engine.ts";
import type { Datum, Row } from "#sql/types/datum.ts";
import { BackgroundWork, type SchemaTarget } from "./background-work.ts";
import { outlastEarlierWriters } from "./earlier-writers.ts";
import { estimateRows } from "./row-estimate.ts";

export interface ConstraintTarget extends SchemaTarget {
  readonly constraint: NewConstraint;
}

interface ConstraintCheckpoint {
  readonly primaryId: number;
  /** Rows below this key satisfy the constraint. */
  readonly next: string;
}

/** Rows that are looked at as they were at one time. */
const pieceRows = 20_000;
const batchRows = 1_000;
/** Rows are read as they were so long ago, once that is after the fence. Longer than clocks differ, so the reads meet no writers. */
const agoMs = 500;

/**
 * Looks at the rows from before a constraint, which everybody who changes rows heeds already.
 *
 * - So a row that satisfies it at any time after the fence was set does so from then on. Each piece may be read at a
 *   time of its own.
 * - A constraint that some row does not satisfy goes in one transaction with the job's end.
 */
export class ConstraintJob implements JobKind {
  readonly #engine: () => SqlEngine;

  constructor(engine: () => SqlEngine) {
    this.#engine = engine;
  }

  async run(job: JobRun): Promise<void> {
    const engine = this.#engine();
    const target = job.record.target as ConstraintTarget;
    const work = new BackgroundWork(engine, job);
    try {
      await outlastEarlierWriters(work, target.tableId);
      const fencedAt = engine.kv.now();
      await estimateRows(work, job);
      const checking = { work, job, target, fencedAt, parents: new Set<string>() };
      while (await work.inTurn(() => checkPiece(checking), { onlyReads: true })) {
        // Until all rows were looked at.
      }
      await work.changeCatalog(
        (catalog) => {
          catalog.putTable(withChecked(requireTable(catalog.snapshot, target), target.constraint));
        },
        (transaction, nowMs) => job.succeed(transaction, nowMs),
      );
    } finally {
      await work.close();
    }
  }

  async undo(job: JobRun, error: SqlError): Promise<void> {
    const engine = this.#engine();
    const { tableId, constraint } = job.record.target as ConstraintTarget;
    const work = new BackgroundWork(engine, job);
    try {
      await work.changeCatalog(
        (catalog) => {
          const table = catalog.snapshot.findTableById(tableId);
          const changed = table && withoutUnchecked(table, constraint);
          if (changed !== undefined && changed !== table) catalog.putTable(changed);
        },
        (transaction, nowMs) => job.fail(transaction, nowMs, error),
      );
    } finally {
      await work.close();
    }
  }
}

interface Checking {
  readonly work: BackgroundWork;
  readonly job: JobRun;
  readonly target: ConstraintTarget;
  /** Every later commit heeds the constraint. */
  readonly fencedAt: Timestamp;
  /** Of a foreign key: those that earlier pieces have found. A row that refers to one of them did so then, or its writer has checked it. */
  readonly parents: Set<string>;
}

/** False: there are no more rows. */
async function checkPiece(checking: Checking): Promise<boolean> {
  const { work, job, target, fencedAt } = checking;
  const run = await work.newRunAt(laterTimestamp(fencedAt, addMs(work.engine.kv.now(), -agoMs)));
  const table = requireTable(run.catalog.snapshot, target);
  const { check, slots } = checkOf(table, checking, run);
  const decode = sparseDecoder(table, slots);
  const all = indexSpan(table.id, table.primaryIndex.id);
  const checkpoint = job.checkpoint as ConstraintCheckpoint | undefined;
  // Another schema change may have written all rows anew. Then all are looked at again.
  const isValid = checkpoint?.primaryId === table.primaryIndex.id;
  let rows = isValid ? job.rowsDone : 0;
  let span: Span | undefined = isValid
    ? { start: Buffer.from(checkpoint.next, "base64"), end: all.end }
    : all;
  for (let left = pieceRows; span !== undefined && left > 0; left -= batchRows) {
    const chunk = await run.scan(span, { rowsMax: batchRows });
    await check(chunk.rows.map((stored) => ({ row: decode(stored) })));
    rows += chunk.rows.length;
    ({ rest: span } = chunk);
    const pause = run.pacer.pace();
    if (pause !== undefined) await pause;
  }
  const next = Buffer.from(span?.start ?? all.end ?? all.start).toString("base64");
  job.reached(rows, { primaryId: table.primaryIndex.id, next } satisfies ConstraintCheckpoint);
  return span !== undefined;
}

/** Gives rows of the table in which only these slots have their values. */
function sparseDecoder(
  table: TableDescriptor,
  slots: readonly number[],
): (stored: KeyValue) => Row {
  const decoder = tableCodec(table).decoder(slots.map((slot) => table.columns[slot]?.id ?? 0));
  return ({ key, value }) => {
    const values = decoder.decode(key, value);
    const row = new Array<Datum>(table.columns.length).fill(null);
    for (let at = 0; at < slots.length; at++) row[slots[at] ?? 0] = values[at] ?? null;
    return row;
  };
}

/** The check, and the slots that it reads. */
function checkOf(
  table: TableDescriptor,
  { work, target: { constraint }, parents }: Checking,
  run: StatementRun,
): { readonly check: RowCheck; readonly slots: readonly number[] } {
  switch (constraint.kind) {
    case "notNull": {
      const column = table.columns.find(({ id }) => id === constraint.columnId);
      if (column?.notNull !== true) throw dropped();
      return { check: noNullsCheck(table, column), slots: [table.columns.indexOf(column)] };
    }
    case "check": {
      const name = table.checks.find(({ oid }) => oid === constraint.oid)?.name;
      const check = work.checksOf(table).find((one) => one.name === name);
      if (check === undefined) throw dropped();
      const { condition } = check;
      return {
        check: conditionCheck(table, check.name, condition, run),
        slots: slotsOf(condition),
      };
    }
    case "foreignKey": {
      const key = table.foreignKeys?.find(({ oid }) => oid === constraint.oid);
      const parent = run.catalog.snapshot.findTableById(key?.parentId ?? 0);
      if (key === undefined || parent === undefined) throw dropped();
      const reference = new Reference(key, table, parent);
      return {
        check: referenceCheck(reference, run, parents),
        slots: [...new Set(reference.childSlots)],
      };
    }
  }
}

function requireTable(snapshot: CatalogSnapshot, { tableId }: ConstraintTarget): TableDescriptor {
  const table = snapshot.findTableById(tableId);
  if (table === undefined) throw dropped();
  return table;
}

/** The table when all rows satisfy the constraint. Throws 42704 when somebody has dropped it. */
function withChecked(table: TableDescriptor, constraint: NewConstraint): TableDescriptor {
  switch (constraint.kind) {
    case "notNull": {
      const { columnId } = constraint;
      const column = table.columns.find(({ id }) => id === columnId);
      if (column?.notNull !== true) throw dropped();
      return changeColumn(table, columnId, { isCheckingNulls: undefined });
    }
    case "check":
      if (!table.checks.some(({ oid }) => oid === constraint.oid)) throw dropped();
      return {
        ...table,
        checks: table.checks.map((check) =>
          check.oid === constraint.oid
            ? { ...check, isChecking: undefined, validated: undefined }
            : check,
        ),
      };
    case "foreignKey":
      if (table.foreignKeys?.some(({ oid }) => oid === constraint.oid) !== true) throw dropped();
      return {
        ...table,
        foreignKeys: table.foreignKeys.map((key) =>
          key.oid === constraint.oid ? { ...key, validated: true, isChecking: undefined } : key,
        ),
      };
  }
}

/** The same table if the constraint may stay, because others have seen to it meanwhile. */
function withoutUnchecked(table: TableDescriptor, constraint: NewConstraint): TableDescriptor {
  switch (constraint.kind) {
    case "notNull": {
      const { columnId } = constraint;
      const column = table.columns.find(({ id }) => id === columnId);
      if (column?.isCheckingNulls !== true) return table;
      return changeColumn(table, columnId, { notNull: false, isCheckingNulls: undefined });
    }
    case "check": {
      const checks = table.checks.filter(
        ({ oid, isChecking }) => oid !== constraint.oid || isChecking !== true,
      );
      return checks.length === table.checks.length ? table : { ...table, checks };
    }
    case "foreignKey": {
      if (!constraint.isNew) return table;
      const foreignKeys = table.foreignKeys?.filter(
        ({ oid, validated }) => oid !== constraint.oid || validated,
      );
      return foreignKeys?.length === table.foreignKeys?.length ? table : { ...table, foreignKeys };
    }
  }
}

function dropped(): SqlError {
  return new SqlError("undefined_object", "the constraint was dropped while rows were checked");
}
