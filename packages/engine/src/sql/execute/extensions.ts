import { assert } from "#base/assert.ts";
import { createdExtensions } from "#catalog/extension.ts";
import type { CreateExtensionStatement, MoveExtensionStatement } from "#sql/bind/statement.ts";
import { takeOids, type SchemaChangeOptions } from "./schema-change.ts";

export async function createExtension(
  { name, created }: CreateExtensionStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  if (created === undefined) {
    options.notice(`extension "${name}" already exists, skipping`, "duplicate_object");
    return;
  }
  const { catalog } = options.run;
  const schema = catalog.snapshot.findSchema(created.schema);
  assert(schema !== undefined, `schema ${created.schema} was not checked by the binder`);
  const nextOid = await takeOids(options.run, 1);
  const { version, comment } = created;
  const extension = { oid: nextOid(), name, version, comment };
  catalog.putSchema({ ...schema, extensions: [...(schema.extensions ?? []), extension] });
}

export function moveExtension(
  { extension: { schema, extension }, schema: target }: MoveExtensionStatement,
  { run: { catalog } }: SchemaChangeOptions,
): void {
  if (schema.name === target) return;
  const left = schema.extensions?.filter(({ oid }) => oid !== extension.oid);
  catalog.putSchema({ ...schema, extensions: left });
  const next = catalog.snapshot.findSchema(target);
  assert(next !== undefined, `schema ${target} was not checked by the binder`);
  catalog.putSchema({ ...next, extensions: [...(next.extensions ?? []), extension] });
}

export function removeExtension(name: string, { run: { catalog } }: SchemaChangeOptions): void {
  const found = createdExtensions(catalog.snapshot).find((one) => one.extension.name === name);
  assert(found !== undefined, `extension ${name} is there`);
  const { schema, extension } = found;
  catalog.putSchema({
    ...schema,
    extensions: schema.extensions?.filter((one) => one !== extension),
  });
}
