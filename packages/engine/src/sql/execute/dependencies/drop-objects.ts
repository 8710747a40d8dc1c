import { assert, unreachable } from "#base/assert.ts";
import { withoutColumn, withoutIndex } from "#catalog/changed-table.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { TypeDescriptor } from "#catalog/user-type.ts";
import type { Statement } from "#sql/bind/statement.ts";
import { dropPrimaryKey } from "#sql/execute/drop-primary-key.ts";
import { eachPaced } from "#sql/execute/each-paced.ts";
import { removeExtension } from "#sql/execute/extensions.ts";
import { inSteps } from "#sql/execute/pacer.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { alterComposite, refuseWrittenRows } from "#sql/execute/user-types/change-composites.ts";
import { keepFields } from "#sql/execute/user-types/composite-values.ts";
import { removePlain } from "./drop-dependents.ts";
import { DropPlan } from "./drop-plan.ts";
import { extensionName, extensionObject, relationObject } from "./schema-object.ts";
import { schemaObject, typeObject, type SchemaObject } from "./schema-object.ts";

type DropStatement = Extract<
  Statement,
  { kind: `drop${"Table" | "View" | "Sequence" | "Index" | "Type" | "Extension" | "Schema"}` }
>;

export async function drop(statement: DropStatement, options: SchemaChangeOptions): Promise<void> {
  await eachPaced(statement.notices, options.run.pacer, (message) => options.notice(message));
  const targets = targetsOf(statement, options.run.catalog.snapshot);
  return dropObjects(targets, statement.cascade, options);
}

function targetsOf(statement: DropStatement, snapshot: CatalogSnapshot): readonly SchemaObject[] {
  switch (statement.kind) {
    case "dropTable":
      return statement.tables.map(({ id }) => relationObject(id));
    case "dropView":
      return statement.views.map(({ view }) => relationObject(view.id));
    case "dropSequence":
      return statement.sequences.map(({ id }) => relationObject(id));
    case "dropIndex":
      return statement.indexes.map(({ table, index }) => {
        return { kind: "index", ownerId: table.id, id: index.oid };
      });
    case "dropType":
      return statement.types.map(typeObject);
    case "dropExtension":
      return statement.extensions.map(({ extension }) => extensionObject(extension.name));
    case "dropSchema":
      return statement.names.map((name) => {
        const schema = snapshot.findSchema(name);
        assert(schema !== undefined, `schema ${name} was not checked by the binder`);
        return schemaObject(schema.id);
      });
    default:
      return unreachable(statement);
  }
}

/** With all that needs them. 2BP01 if that takes CASCADE. */
export async function dropObjects(
  targets: readonly SchemaObject[],
  cascade: boolean,
  options: SchemaChangeOptions,
): Promise<void> {
  if (targets.length === 0) return;
  const { catalog, context, pacer } = options.run;
  const plan = await inSteps(DropPlan.of(catalog.snapshot, context, targets), pacer);
  plan.announce(cascade, options.notice);
  const objects = plan.objects.toSorted((one, other) => stages[one.kind] - stages[other.kind]);
  for (const object of objects) {
    await remove(object, options);
    await pacer.pace();
  }
}

/** Rows that are written anew for a column or key still need their types, and those need their schemas. */
const stages: Readonly<Record<SchemaObject["kind"], number>> = {
  default: 0,
  index: 0,
  constraint: 1,
  relation: 1,
  column: 1,
  type: 2,
  extension: 3,
  schema: 4,
};

async function remove(object: SchemaObject, options: SchemaChangeOptions): Promise<void> {
  const { catalog } = options.run;
  const { kind, ownerId } = object;
  const type = catalog.snapshot.findTypeById(ownerId);
  const table = catalog.snapshot.findTableById(ownerId);
  const schema = kind === "schema" ? catalog.snapshot.findSchemaById(ownerId) : undefined;
  if (schema !== undefined) catalog.removeSchema(schema);
  else if (kind === "extension") removeExtension(extensionName(object), options);
  else if (type !== undefined) await removeOfType(type, object, options);
  else if (table !== undefined) await removeOfTable(table, object, options);
  else removePlain(catalog, object);
}

async function removeOfType(
  type: TypeDescriptor,
  { kind, id }: SchemaObject,
  options: SchemaChangeOptions,
): Promise<void> {
  const { catalog } = options.run;
  if (kind === "type") catalog.removeType(type);
  else if (type.kind === "domain") {
    catalog.putType({ ...type, checks: type.checks.filter(({ oid }) => oid !== id) });
  } else if (type.kind === "composite") {
    const attributes = type.attributes.filter((one) => one.id !== id);
    const { lastAttributeId } = type;
    await alterComposite(
      { kind: "alterComposite", type, attributes, lastAttributeId, notices: [] },
      options,
    );
  }
}

async function removeOfTable(
  table: TableDescriptor,
  object: SchemaObject,
  options: SchemaChangeOptions,
): Promise<void> {
  const { run } = options;
  const { kind, id } = object;
  if (kind === "column") {
    refuseWrittenRows(run.catalog.snapshot, table);
    const visible = table.columns.filter(({ hidden }) => !hidden);
    const kept = [...visible.keys()].filter((at) => visible[at]?.id !== id);
    await keepFields(table.id, kept, options);
    run.catalog.putTable(withoutColumn(table, id));
  } else if (kind === "index") {
    // The primary index goes with its constraint.
    const index = table.secondaryIndexes.find(({ oid }) => oid === id);
    if (index === undefined) return;
    run.catalog.putTable(withoutIndex(table, index.id));
    run.catalog.addGarbage(table.id, index.id);
  } else if (kind === "constraint" && id === table.primaryIndex.constraintOid) {
    await dropPrimaryKey(table, options);
  } else removePlain(run.catalog, object);
}
