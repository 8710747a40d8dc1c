import type { ForeignKeyAction } from "#catalog/descriptor.ts";
import type { BoundTableExpressions } from "#sql/bind/table-expressions.ts";
import { findCast } from "#sql/types/cast.ts";
import type { Datum } from "#sql/types/datum.ts";
import { compileScalar } from "#sql/execute/compile-plan.ts";
import { Frame } from "#sql/execute/frame.ts";
import { evaluateOne } from "#sql/execute/operator.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { KeyView } from "#sql/execute/key-view.ts";
import { TableWriter } from "#sql/execute/table-writer.ts";
import type { EncodedRow } from "#sql/execute/table-writer.ts";
import { typmodCoercion } from "#sql/types/typmod.ts";
import type { ReferringRow } from "./child-search.ts";
import { keepsKey, type ParentEvent } from "./key-changes.ts";
import { missingParent } from "./key-violation.ts";
import type { Reference } from "./reference.ts";

/**
 * CASCADE of a DELETE, as a DELETE of the child would do it. What refers to the rows in turn comes to the end of the
 * statement's key changes.
 */
export async function deleteReferring(
  run: StatementRun,
  { child }: Reference,
  found: readonly ReferringRow[],
): Promise<void> {
  const writer = new TableWriter(child, [], compileScalar);
  const rows: EncodedRow[] = [];
  for (const { row } of found) rows.push(await writer.encodeKeys(row, run));
  await lockRows(run, writer, rows, "update");
  const unique = rows.flatMap(({ entries }) => entries.filter(({ isUnique }) => isUnique));
  // As a DELETE does: whoever inserts the same value waits until the row is certainly gone.
  if (run.locksWrites) await new KeyView(run).load(unique, child);
  const changes = run.changesOf(child);
  for (const row of rows) {
    await writer.remove(row, run);
    changes?.removed(row.row);
  }
  await run.writes.flush(run.transaction, run.pacer);
}

/** SET NULL, SET DEFAULT, and CASCADE of an UPDATE: new values for the columns that refer to the parent. */
export async function updateReferring(
  run: StatementRun,
  reference: Reference,
  found: readonly ReferringRow[],
  action: ForeignKeyAction,
): Promise<void> {
  const { child } = reference;
  const { checks, defaults } = run.expressionsOf(child);
  const writer = new TableWriter(child, checks, compileScalar);
  const given = action === "setDefault" ? defaults : noDefaults;
  const frame = new Frame(run, undefined, []);
  const changed: { readonly before: EncodedRow; readonly after: EncodedRow }[] = [];
  for (const { row, event } of found) {
    const after =
      action === "cascade"
        ? followParent(row, reference, event, run)
        : await clearKey(row, reference, event, given, frame);
    await writer.completeAndCheck(after, frame, row);
    changed.push({
      before: await writer.encodeKeys(row, run),
      after: await writer.encode(after, run),
    });
  }
  const unique = changed.flatMap(({ before, after }) => writer.changedUniqueKeys(before, after));
  const rows = changed.map(({ before }) => before);
  await lockRows(run, writer, rows, unique.length > 0 ? "update" : "noKeyUpdate");
  const view = new KeyView(run);
  await view.load(unique, child);
  const changes = run.changesOf(child);
  for (const { before, after } of changed) {
    await writer.update(before, after, view, run);
    changes?.updated(before, after);
  }
  await run.writes.flush(run.transaction, run.pacer);
}

const noDefaults: BoundTableExpressions["defaults"] = new Map();

/** The row with the values that its parent has now. 22001 or 22003 for one that the column cannot hold. */
function followParent(
  row: readonly Datum[],
  reference: Reference,
  event: ParentEvent,
  { context }: StatementRun,
): Datum[] {
  const { child, childSlots, parentTypes } = reference;
  const fitted = (event.after ?? []).map((value, at) => {
    const type = child.columns[childSlots[at] ?? 0]?.type;
    if (value === null || type === undefined) return null;
    const cast = findCast(parentTypes[at] ?? 0, type.oid, "assignment");
    const converted = cast?.convert?.(value, context) ?? value;
    return typmodCoercion(type.oid, type.typmod, false)?.(converted) ?? converted;
  });
  // A value that is rounded to what it was would pass for unchanged, and not be checked.
  if (reference.parentKey(fitted, context)?.name === event.parentKey.name && !keepsKey(event)) {
    throw missingParent(reference, fitted, context);
  }
  const changed = [...row];
  for (const [at, slot] of childSlots.entries()) changed[slot] = fitted[at] ?? null;
  return changed;
}

/** The row with nulls, or defaults, in the columns that the action speaks of. */
async function clearKey(
  row: readonly Datum[],
  { key, childSlots }: Reference,
  { after }: ParentEvent,
  defaults: BoundTableExpressions["defaults"],
  frame: Frame,
): Promise<Datum[]> {
  const changed = [...row];
  const ids = (after === undefined ? key.deleteSetColumnIds : undefined) ?? key.columnIds;
  for (const [at, slot] of childSlots.entries()) {
    const id = key.columnIds[at] ?? 0;
    if (!ids.includes(id)) continue;
    const value = defaults.get(id);
    changed[slot] = value === undefined ? null : await evaluateOne(compileScalar(value), [], frame);
  }
  return changed;
}

async function lockRows(
  run: StatementRun,
  { table }: TableWriter,
  rows: readonly EncodedRow[],
  strength: "update" | "noKeyUpdate",
): Promise<void> {
  if (!run.locksWrites || rows.length === 0) return;
  const keys = rows.map(({ primary }) => primary.key);
  await run.lock(keys, { strength, conflict: "wait", table, isImplicit: true });
}
