import { assert } from "#base/assert.ts";
import { roleName } from "#catalog/builtin-objects.ts";
import type { ViewColumn } from "#catalog/view.ts";
import type { AlterViewStatement, CreateViewStatement } from "#sql/bind/views/view-statement.ts";
import { requireRenamable } from "#sql/execute/dependencies/field-readers.ts";
import { columnObject } from "#sql/execute/dependencies/schema-object.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";

export async function createView(
  {
    schema,
    name,
    replaced,
    columns,
    query,
    checkOption,
    options,
    becomesTemporary,
  }: CreateViewStatement,
  { run: { catalog, reserveOids }, notice }: SchemaChangeOptions,
): Promise<void> {
  const found = catalog.snapshot.findSchema(schema);
  assert(found !== undefined, `schema ${schema} was not checked by the binder`);
  if (becomesTemporary) notice(`view "${name}" will be a temporary view`);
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
  if (view === undefined) return;
  for (const [at, { id, name }] of (change.columns ?? []).entries()) {
    if (name !== view.columns[at]?.name) requireRenamable(options, columnObject(view.id, id));
  }
  options.run.catalog.putView({ ...view, ...change });
}
