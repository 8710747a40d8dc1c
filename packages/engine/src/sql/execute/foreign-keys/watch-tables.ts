import type { ForeignKeyDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { StatementRun } from "#sql/execute/statement-run.ts";
import { changesRows } from "./event-groups.ts";
import type { KeyEvent } from "./key-changes.ts";
import type { Reference } from "./reference.ts";

/**
 * Makes the commit fail if one of the tables gets a version that outdates this one: those of the events, and those that actions may reach.
 * Before the transaction takes another snapshot, because the catalog stays as it was.
 */
export function watchTables({ catalog }: StatementRun, events: readonly KeyEvent[]): void {
  const references = new Set<Reference>();
  let watched: TableDescriptor | undefined;
  for (const event of events) {
    if (event.kind !== "unique") references.add(event.reference);
    else if (event.table !== watched) catalog.watch((watched = event.table));
  }
  for (const { child, parent } of references) {
    catalog.watch(child);
    catalog.watch(parent);
  }
  const reached = new Set<TableDescriptor>();
  for (const event of events) if (event.kind === "parent") reached.add(event.reference.child);
  for (const table of reached) {
    catalog.watch(table);
    // An action writes rows of the new snapshot, which may have more columns and entries than this version knows.
    const acts = ({ onDelete, onUpdate }: ForeignKeyDescriptor) =>
      changesRows(onDelete) || changesRows(onUpdate);
    if (table.foreignKeys?.some(acts) === true) catalog.expectUnchanged(table);
    for (const { child } of catalog.snapshot.referrersOf(table.id)) reached.add(child);
    for (const { parentId } of table.foreignKeys ?? []) {
      const parent = catalog.snapshot.findTableById(parentId);
      if (parent !== undefined) catalog.watch(parent);
    }
  }
}
