import { assert } from "#base/assert.ts";
import type { ForeignKeyDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import { isReferable, indexesOf } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { TransactionCatalog } from "#catalog/transaction-catalog.ts";
import { requireReferable } from "#sql/bind/foreign-key.ts";
import type { ForeignKeyDefinition } from "#sql/bind/table-elements.ts";
import type { Row } from "#sql/types/datum.ts";
import type { RowCheck } from "#sql/execute/existing-rows.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import type { OidSource } from "#sql/execute/table-descriptors.ts";
import { missingParent, mixedNulls } from "./key-violation.ts";
import type { Reference } from "./reference.ts";

/**
 * Stores a version of the table with the foreign key. The parent gets a new version, too: transactions that were planned
 * without the constraint must not change its keys any more.
 */
export function putForeignKey(
  run: StatementRun,
  table: TableDescriptor,
  definition: ForeignKeyDefinition,
  nextOid: OidSource,
): TableDescriptor {
  const { catalog } = run;
  const key = foreignKeyOf(catalog.snapshot, table, definition, nextOid);
  renewParents(catalog, table, [key]);
  return catalog.putTable({ ...table, foreignKeys: [...(table.foreignKeys ?? []), key] });
}

/** Gives the other tables that these keys refer to a new version. */
export function renewParents(
  catalog: TransactionCatalog,
  child: TableDescriptor,
  keys: readonly ForeignKeyDescriptor[],
): void {
  for (const { parentId } of keys) {
    const parent = catalog.snapshot.findTableById(parentId);
    if (parent !== undefined && parent.id !== child.id) catalog.renewParent(parent);
  }
}

export function foreignKeyOf(
  snapshot: CatalogSnapshot,
  table: TableDescriptor,
  definition: ForeignKeyDefinition,
  nextOid: OidSource,
): ForeignKeyDescriptor {
  const parent =
    definition.parentId === undefined || definition.parentId === table.id
      ? table
      : snapshot.findTableById(definition.parentId);
  assert(parent !== undefined, `the parent of ${definition.name} was not checked by the binder`);
  const { name, match, onUpdate, onDelete, deferrable, initiallyDeferred, validated } = definition;
  const parentColumnIds = columnIdsOf(parent, definition.parentColumns);
  return {
    oid: nextOid(),
    name,
    columnIds: columnIdsOf(table, definition.columns),
    parentId: parent.id,
    parentIndexOid: uniqueIndexOn(parent, parentColumnIds),
    parentColumnIds,
    match,
    onUpdate,
    onDelete,
    deleteSetColumnIds:
      definition.deleteSetColumns && columnIdsOf(table, definition.deleteSetColumns),
    deferrable,
    initiallyDeferred,
    validated,
  };
}

/** 42804 when the types that these columns have in this version of the table do not suit a foreign key from or to it. */
export function requireReferableTypes(
  snapshot: CatalogSnapshot,
  table: TableDescriptor,
  columnIds: readonly number[],
): void {
  const own = (table.foreignKeys ?? []).map((key) => ({ child: table, key }));
  const others = snapshot.referrersOf(table.id).filter(({ child }) => child.id !== table.id);
  for (const { child, key } of [...own, ...others]) {
    const parent = key.parentId === table.id ? table : snapshot.findTableById(key.parentId);
    // The statement may drop the key that it refers to, and it with that.
    const index = parent && indexesOf(parent).find(({ oid }) => oid === key.parentIndexOid);
    if (!key.parentColumnIds.every((id) => index?.columnIds.includes(id))) continue;
    for (const [at, id] of key.columnIds.entries()) {
      const from = child.columns.find((column) => column.id === id);
      const to = parent?.columns.find((column) => column.id === key.parentColumnIds[at]);
      if (from === undefined || to === undefined) continue;
      const isChanged =
        (child === table && columnIds.includes(from.id)) ||
        (parent === table && columnIds.includes(to.id));
      if (!isChanged) continue;
      requireReferable(key.name, { ...from.type, name: from.name }, { ...to.type, name: to.name });
    }
  }
}

function columnIdsOf(table: TableDescriptor, names: readonly string[]): readonly number[] {
  return names.map((name) => {
    const column = table.columns.find((one) => one.name === name);
    assert(column !== undefined, `column ${name} was not checked by the binder`);
    return column.id;
  });
}

/** The oldest unique index of just these columns. */
function uniqueIndexOn(table: TableDescriptor, columnIds: readonly number[]): number {
  const oids = indexesOf(table)
    .filter((index) => isReferable(index) && index.columnIds.length === columnIds.length)
    .filter((index) => index.columnIds.every((id) => columnIds.includes(id)))
    .map(({ oid }) => oid);
  assert(oids.length > 0, "a unique index was not checked by the binder");
  return Math.min(...oids);
}

/** Of the keys of parents that are remembered. */
const known = { countMax: 100_000, keyBytesMax: 64 };

/** 23503 when a row refers to one that is not there. Those in `parents` count as there, and it adds those that it finds. */
export function referenceCheck(
  reference: Reference,
  run: Pick<StatementRun, "context" | "getMany">,
  parents?: Set<string>,
): RowCheck {
  const { key } = reference;
  return async (rows) => {
    const found = new Map<string, { readonly key: Uint8Array; readonly values: Row }>();
    for (const { row } of rows) {
      const values = reference.childSlots.map((slot) => row[slot] ?? null);
      if (values.every((value) => value === null)) continue;
      if (values.includes(null)) {
        if (key.match === "full") throw mixedNulls(reference);
        continue;
      }
      const parentKey = reference.parentKey(values, run.context);
      if (parentKey === undefined) throw missingParent(reference, values, run.context);
      if (parents?.has(parentKey.name) === true) continue;
      found.set(parentKey.name, { key: parentKey.key, values });
    }
    const wanted = [...found.values()];
    const keys = wanted.map((one) => one.key);
    const stored = await run.getMany(keys, { onlyExistence: true });
    for (const [at, { values }] of wanted.entries()) {
      if (stored[at] === undefined) throw missingParent(reference, values, run.context);
    }
    if (parents === undefined || parents.size >= known.countMax) return;
    for (const name of found.keys()) if (name.length <= known.keyBytesMax) parents.add(name);
  };
}
