import { assert } from "#base/assert.ts";
import { roleName } from "#catalog/builtin-objects.ts";
import type { ViewColumn } from "#catalog/view.ts";
import type {
  AlterViewStatement,
  CreateViewStatement,
  DropViewStatement,
} from "#sql/bind/views/view-statement.ts";
import { dropDependents } from "#sql/execute/foreign-keys/drop-referrers.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import {
  describeUse,
  lostColumns,
  lostUses,
  removeUse,
} from "#sql/execute/user-types/drop-types.ts";
import { lostRelation, lostViews, removeOwner, shownOwner } from "./lost-views.ts";

export async function createView(
  { schema, name, replaced, columns, query, checkOption, options }: CreateViewStatement,
  { run: { catalog, reserveOids } }: SchemaChangeOptions,
): Promise<void> {
  const found = catalog.snapshot.findSchema(schema);
  assert(found !== undefined, `schema ${schema} was not checked by the binder`);
  const definition = { query, checkOption, options };
  if (replaced !== undefined) {
    // Defaults and comments of the columns stay.
    const kept = columns.map((column, at): ViewColumn => ({ ...column, ...replaced.columns[at] }));
    catalog.putView({ ...replaced, ...definition, columns: kept });
    return;
  }
  const id = await reserveOids(1);
  catalog.putView({
    id,
    schemaId: found.id,
    schemaName: found.name,
    name,
    owner: roleName,
    comment: undefined,
    columns,
    ...definition,
  });
}

export function alterView(
  { view, change, notices }: AlterViewStatement,
  options: SchemaChangeOptions,
): void {
  for (const message of notices) options.notice(message);
  if (view !== undefined) options.run.catalog.putView({ ...view, ...change });
}

export async function dropViews(
  { views, cascade, notices }: DropViewStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  for (const message of notices) options.notice(message);
  const [only] = views.length === 1 ? views : [];
  const subject = only && shownOwner(options, only);
  const uses = lostUses(
    options,
    views.map(({ view }) => view),
  );
  const lost = lostViews(
    options,
    [
      ...views.map((one) => lostRelation(one.view.id, shownOwner(options, one))),
      ...lostColumns(options, uses),
    ],
    (owner) => views.some((one) => one.view.id === owner.view.id),
  );
  const others = uses.map((use) => describeUse(options, use));
  dropDependents(options, [], { subject, cascade, others, views: lost });
  for (const use of uses) await removeUse(use, options);
  for (const view of views) removeOwner(options, view);
}
