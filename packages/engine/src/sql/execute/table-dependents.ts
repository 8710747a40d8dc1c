import { generatedFrom } from "#catalog/changed-table.ts";
import type { ColumnDescriptor, IndexDescriptor, TableDescriptor } from "#catalog/descriptor.ts";
import type { DropOptions } from "./drop-options.ts";
import { dropKeysTo, shownRelation } from "./foreign-keys/drop-referrers.ts";
import { lostDefaults } from "./sequences/change-sequences.ts";
import { lostPrimaryKey } from "./views/grouped-by-key.ts";
import { lostColumn, lostViews, type LostObject } from "./views/lost-views.ts";

/*
 * Both drop the views and foreign keys that need a part of a table, or throw 2BP01 without CASCADE. They return the table without
 * its own foreign keys to that part.
 */

export function dropDependentsOfColumn(
  options: DropOptions,
  table: TableDescriptor,
  column: ColumnDescriptor,
  cascade: boolean,
): TableDescriptor {
  const { id, name } = column;
  const ofTable = `of table ${shownRelation(options, table)}`;
  const subject = `column ${name} ${ofTable}`;
  const generated = generatedFrom(table, id).map((one) => {
    return { name: `column ${one.name} ${ofTable}`, needs: subject };
  });
  const defaults = lostDefaults(
    options,
    options.run.catalog.snapshot.sequencesOf(table.id, id),
    (user) => user.table.id === table.id && user.column.id === id,
  );
  const views = lostViews(options, lostWithColumn(options, table, column));
  const request = { subject, cascade, others: [...generated, ...defaults], views };
  return dropKeysTo(options, table, { kind: "column", id, name }, request);
}

export function dropDependentsOfKey(
  options: DropOptions,
  table: TableDescriptor,
  key: IndexDescriptor,
  cascade: boolean,
): TableDescriptor {
  const subject = `constraint ${key.name} on table ${shownRelation(options, table)}`;
  const views = key.isPrimary ? lostViews(options, [lostPrimaryKey(options, table, subject)]) : [];
  return dropKeysTo(options, table, { kind: "index", ...key }, { subject, cascade, views });
}

/** The column, and those that are generated from it. */
export function lostWithColumn(
  options: DropOptions,
  table: TableDescriptor,
  column: ColumnDescriptor,
): readonly LostObject[] {
  return [column, ...generatedFrom(table, column.id)].map(({ id, name }) =>
    lostColumn(table.id, id, `column ${name} of table ${shownRelation(options, table)}`),
  );
}
