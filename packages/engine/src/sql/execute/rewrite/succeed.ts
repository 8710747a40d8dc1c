import { SqlError } from "#base/errors.ts";
import { indexesOf, isNamedIndex, isRowId } from "#catalog/descriptor.ts";
import type { ColumnDescriptor, TableDescriptor, TableSuccessor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { indexesBeyond, succeeded, withoutSuccessor } from "#catalog/successor.ts";
import type { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import {
  dropDependents,
  dropIdentitySequence,
  keyObject,
  removeSequences,
} from "#sql/execute/dependencies/drop-dependents.ts";
import type { DropOptions } from "#sql/execute/dependencies/drop-options.ts";
import { columnObject, type SchemaObject } from "#sql/execute/dependencies/schema-object.ts";
import { renewParents, requireReferableTypes } from "#sql/execute/foreign-keys/define-key.ts";
import { alterSequence } from "#sql/execute/sequences/change-sequences.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { refuseRowHolders } from "#sql/execute/user-types/change-composites.ts";
import { viewOfColumn } from "#sql/execute/views/query-owners.ts";
import { keepsReferences } from "./plan-successor.ts";

export type SucceededTable = TableDescriptor & { readonly successor: TableSuccessor };

type Run = Pick<StatementRun, "catalog" | "transaction" | "context" | "sequences">;

/**
 * Puts the successor in the table's place, and does all that its statement does to other objects. The statement takes place
 * now, so this throws where it would if it came now; nothing of the transaction must be committed then.
 */
export async function succeed(table: SucceededTable, run: Run): Promise<void> {
  const { catalog } = run;
  const { successor } = table;
  const after = succeeded(successor);
  if (successor.next !== undefined) {
    replaceTable(catalog, table, after);
    return;
  }
  const ownNames = indexesOf(table).map(({ name }) => name);
  for (const { name } of indexesOf(after)) {
    if (!ownNames.includes(name)) requireFree(catalog.snapshot, table.schemaName, name);
  }
  replaceTable(catalog, table, after);
  // The statement has told its client what it drops.
  const options = { run, notice: () => undefined };
  dropDependentsOfParts(table, options);
  removeSequencesBeyond(catalog, table, after);
  requireSuitable(catalog.snapshot, table);
  const isLate = ({ oid }: { readonly oid: number }): boolean =>
    table.foreignKeys?.some((key) => key.oid === oid) !== true;
  renewParents(catalog, table, after.foreignKeys?.filter(isLate) ?? []);
  await changeSequences(successor, options);
}

/** Leaves the table as it was before its job. */
export function giveUpSuccessor(table: SucceededTable, catalog: TransactionCatalog): void {
  const { successor } = table;
  const kept = withoutSuccessor(table);
  replaceTable(catalog, successor.table, kept);
  removeSequencesBeyond(catalog, (successor.next ?? successor).table, kept);
}

/** Stores the one that stays, and gives up the indexes that only the other has. */
function replaceTable(
  catalog: TransactionCatalog,
  gone: TableDescriptor,
  kept: TableDescriptor,
): void {
  catalog.putTable(kept);
  for (const { id } of indexesBeyond(gone, kept)) catalog.addGarbage(gone.id, id);
}

function columnsBeyond(one: TableDescriptor, other: TableDescriptor): readonly ColumnDescriptor[] {
  return one.columns.filter(
    ({ id, hidden }) => !hidden && !other.columns.some((column) => column.id === id),
  );
}

function removeSequencesBeyond(
  catalog: TransactionCatalog,
  gone: TableDescriptor,
  kept: TableDescriptor,
): void {
  const sequences = columnsBeyond(gone, kept).flatMap(({ id }) =>
    catalog.snapshot.sequencesOf(gone.id, id),
  );
  removeSequences(catalog, sequences);
}

/** Of the dropped columns and keys. What a CASCADE takes goes first, so that it is in the way of no other drop. */
function dropDependentsOfParts(table: SucceededTable, options: DropOptions): void {
  const { table: after, cascadingColumnIds = [], cascadingIndexOids = [] } = table.successor;
  const columns = columnsBeyond(table, after);
  const drop = (part: SchemaObject, cascade: boolean): void => {
    // The table is as the job leaves it, but the dropped parts are still there to be needed.
    const present = options.run.catalog.snapshot.findTableById(table.id) ?? after;
    const bare = columns.map((one) => ({ ...one, generated: undefined, defaultSql: undefined }));
    const whole = {
      ...present,
      columns: [
        ...present.columns.filter(({ hidden }) => !hidden),
        ...bare,
        ...table.columns.filter(isRowId),
      ],
      primaryIndex: table.primaryIndex,
      secondaryIndexes: table.secondaryIndexes,
    };
    // What came meanwhile and is more than a job can drop ends it, as if there were no CASCADE.
    if (!dropDependents(options, whole, part, cascade)) dropDependents(options, whole, part, false);
  };
  // An index that is no constraint goes only with a column.
  const keys = indexesOf(table).filter(
    (key) =>
      key.isConstraint &&
      isNamedIndex(table, key) &&
      !indexesOf(after).some(({ oid }) => oid === key.oid),
  );
  for (const cascade of [true, false]) {
    for (const column of columns) {
      if (cascadingColumnIds.includes(column.id) !== cascade) continue;
      drop(columnObject(table.id, column.id), cascade);
    }
    for (const key of keys) {
      if (cascadingIndexOids.includes(key.oid) !== cascade) continue;
      drop(keyObject(table, key), cascade);
    }
  }
}

/** Throws when something has been made, changed or dropped since that the successor does not suit. */
function requireSuitable(snapshot: CatalogSnapshot, table: SucceededTable): void {
  const { successor } = table;
  const { conversions, parents = [] } = successor;
  const isViewed = (columnId: number): boolean =>
    viewOfColumn(snapshot, table.id, columnId) !== undefined;
  const after = (id: number) => successor.table.columns.find((column) => column.id === id);
  const isRetyped = ({ id, type }: ColumnDescriptor): boolean =>
    conversions.some(({ columnId }) => columnId === id) ||
    (after(id) ?? { type }).type.oid !== type.oid;
  const retypedIds = table.columns.filter(isRetyped).map(({ id }) => id);
  if (retypedIds.some(isViewed)) {
    throw new SqlError(
      "feature_not_supported",
      "cannot alter type of a column used by a view or rule",
    );
  }
  if (columnsBeyond(table, successor.table).length + conversions.length > 0) {
    refuseRowHolders(snapshot, table);
  }
  requireReferableTypes(snapshot, successor.table, retypedIds);
  const meanwhile = (what: string): SqlError =>
    new SqlError(
      "dependent_objects_still_exist",
      `${what} while the table's rows were written anew`,
    );
  if (!keepsReferences(snapshot, table, successor)) {
    throw meanwhile(`a foreign key to table "${table.name}" was added`);
  }
  for (const { tableId, indexId } of parents) {
    const parent = snapshot.findTableById(tableId);
    if (parent !== undefined && indexesOf(parent).some(({ id }) => id === indexId)) continue;
    throw meanwhile(`a table that "${table.name}" is to refer to was changed or dropped`);
  }
}

function requireFree(snapshot: CatalogSnapshot, schemaName: string, name: string): void {
  if (snapshot.findRelation(schemaName, name) === undefined) return;
  throw new SqlError("duplicate_table", `relation "${name}" already exists`);
}

async function changeSequences(
  { sequence: wider, sequenceChanges = [] }: TableSuccessor,
  options: Pick<DropOptions, "notice"> & { readonly run: Run },
): Promise<void> {
  const { catalog } = options.run;
  const widened = catalog.snapshot.findSequenceById(wider?.id ?? 0);
  // Its type only gets wider, so the numbers that nodes have taken stay good.
  if (widened !== undefined) catalog.putSequence({ ...widened, ...wider });
  for (const change of sequenceChanges) {
    if (change.kind === "create") {
      requireFree(catalog.snapshot, change.sequence.schemaName, change.sequence.name);
      catalog.putSequence(change.sequence);
      continue;
    }
    const sequence = catalog.snapshot.findSequenceById(change.id);
    if (sequence === undefined) continue;
    if (change.kind === "drop") {
      dropIdentitySequence(options, sequence);
      continue;
    }
    const restart = change.restart === undefined ? undefined : BigInt(change.restart);
    await alterSequence(
      { kind: "alterSequence", sequence, change: change.rules, restart, notices: [] },
      options,
    );
  }
}
