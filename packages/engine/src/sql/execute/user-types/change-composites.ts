import { assert } from "#base/assert.ts";
import { SqlError, notSupported } from "#base/errors.ts";
import { roleName } from "#catalog/builtin-objects.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { StoredRelation } from "#catalog/relations.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { CompositeDescriptor } from "#catalog/user-type.ts";
import type {
  AlterCompositeStatement,
  CreateCompositeStatement,
} from "#sql/bind/composite-statements.ts";
import { fieldReaders } from "#sql/execute/dependencies/field-readers.ts";
import { columnObject } from "#sql/execute/dependencies/schema-object.ts";
import type { SchemaChangeOptions } from "#sql/execute/schema-change.ts";
import { rowArrayOid, rowTypeOid, typesIn } from "#sql/types/user-type.ts";
import { columnsHolding, keepFields } from "./composite-values.ts";

export async function createComposite(
  { type }: CreateCompositeStatement,
  { run: { catalog, reserveOids } }: SchemaChangeOptions,
): Promise<void> {
  const schema = catalog.snapshot.findSchema(type.schemaName);
  assert(schema !== undefined, `schema ${type.schemaName} was not checked by the binder`);
  catalog.putType({
    ...type,
    kind: "composite",
    id: await reserveOids(1),
    schemaId: schema.id,
    owner: roleName,
    comment: undefined,
    lastAttributeId: type.attributes.length,
  });
}

/** Values get shorter with the type, but not longer: what they lack at their end is null. */
export async function alterComposite(
  { type, attributes, lastAttributeId, notices }: AlterCompositeStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  for (const message of notices) options.notice(message);
  const { catalog } = options.run;
  const now = new Map(attributes.map((attribute) => [attribute.id, attribute]));
  const kept = [...type.attributes.keys()].filter((at) => now.has(type.attributes[at]?.id ?? 0));
  const isRetyped = type.attributes.some((before) => {
    const after = now.get(before.id);
    return (
      after !== undefined &&
      (after.type.oid !== before.type.oid ||
        after.type.typmod !== before.type.typmod ||
        after.domain !== before.domain)
    );
  });
  if (isRetyped) refuseHolders(catalog.snapshot, type);
  refuseUnderExpressions(options, type, attributes);
  if (kept.length < type.attributes.length) await keepFields(type.id, kept, options);
  catalog.putType({ ...type, attributes, lastAttributeId });
}

function refuseHolders(snapshot: CatalogSnapshot, type: CompositeDescriptor): void {
  const [first] = columnsHolding(snapshot, [type.id]);
  if (first === undefined) return;
  throw new SqlError(
    "feature_not_supported",
    `cannot alter type "${type.name}" because column "${first.table.name}.${first.column.name}" uses it`,
  );
}

/** 0A000 where PostgreSQL would write a new row of the other table, whose column has the type of this one's rows. */
export function refuseRowHolders(snapshot: CatalogSnapshot, table: TableDescriptor): void {
  const [first] = columnsHolding(snapshot, [table.id]);
  if (first === undefined) return;
  throw new SqlError(
    "feature_not_supported",
    `cannot alter table "${table.name}" because column "${first.table.name}.${first.column.name}" uses its row type`,
  );
}

/** Stored expressions have attributes by their names, and rows as texts. So what these say must go on being true. */
function refuseUnderExpressions(
  { run }: SchemaChangeOptions,
  type: CompositeDescriptor,
  attributes: readonly CompositeDescriptor["attributes"][number][],
): void {
  const { snapshot } = run.catalog;
  const changed = type.attributes.filter((before) => {
    const after = attributes.find(({ id }) => id === before.id);
    return after?.name !== before.name || after.type.oid !== before.type.oid;
  });
  const oids = [rowTypeOid(type.id), rowArrayOid(type.id)];
  const namesType = (sql: string): boolean => typesIn(sql).some((oid) => oids.includes(oid));
  const lost = changed.find(
    ({ id, type: { oid } }) =>
      storedExpressions(snapshot).some(namesType) ||
      fieldReaders(snapshot, run.context, columnObject(type.id, id), {
        onlyByName: attributes.some((one) => one.id === id && one.type.oid === oid),
      }).length > 0,
  );
  if (lost === undefined) return;
  throw notSupported(`changing attribute "${lost.name}" while stored expressions may read it`);
}

/** 0A000 for the drop of a column, or a new type, if a stored expression spells out a whole row of its table, as `ROW(1, 2)::orders`. */
export function refuseWrittenRows(snapshot: CatalogSnapshot, { id, name }: TableDescriptor): void {
  const ofDomains = typesWrittenIn(expressionsOfDomains(snapshot));
  const isWritten = (oid: number): boolean =>
    snapshot.relationsBy(typesWrittenBy, oid).length > 0 || ofDomains.includes(oid);
  if (![rowTypeOid(id), rowArrayOid(id)].some(isWritten)) return;
  throw notSupported(`changing a column of "${name}" while a stored expression has a row of it`);
}

type StoredText = string | undefined;

function storedExpressions(snapshot: CatalogSnapshot): readonly string[] {
  const { tables, views } = snapshot;
  return [
    ...tables.flatMap(expressionsOfTable),
    ...expressionsOfDomains(snapshot),
    ...views.map(({ query }) => query.sql),
  ].filter((sql) => sql !== undefined);
}

function expressionsOfTable(table: TableDescriptor): readonly StoredText[] {
  return [
    ...table.columns.flatMap(({ defaultSql, generated }) => [defaultSql, generated?.sql]),
    ...table.checks.map(({ conditionSql }) => conditionSql),
    ...table.secondaryIndexes.flatMap(({ expressions = [], predicate }) => [
      ...expressions.map(({ sql }) => sql),
      predicate?.sql,
    ]),
    table.materialized?.sql,
  ];
}

function expressionsOfDomains({ types }: CatalogSnapshot): readonly StoredText[] {
  return types.flatMap((type) =>
    type.kind === "domain"
      ? [type.defaultSql, ...type.checks.map(({ conditionSql }) => conditionSql)]
      : [],
  );
}

function typesWrittenBy(relation: StoredRelation): readonly number[] {
  if (relation.kind === "sequence") return [];
  return typesWrittenIn(
    relation.kind === "view" ? [relation.view.query.sql] : expressionsOfTable(relation.table),
  );
}

/** The oids of the types that the texts spell out values of. */
function typesWrittenIn(texts: readonly StoredText[]): readonly number[] {
  const casts = texts.join(" ").matchAll(/[')]::pg_type\."(\d+)"/g);
  return [...casts].map(([, oid]) => Number(oid));
}
