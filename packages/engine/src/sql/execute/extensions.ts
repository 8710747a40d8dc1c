import { assert } from "#base/assert.ts";
import { notSupported } from "#base/errors.ts";
import { changeColumn } from "#catalog/changed-table.ts";
import type { TableDescriptor } from "#catalog/descriptor.ts";
import type { CreatedExtension } from "#catalog/extension.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { AttributeDescriptor } from "#catalog/user-type.ts";
import type {
  CreateExtensionStatement,
  DropExtensionStatement,
  MoveExtensionStatement,
} from "#sql/bind/statement.ts";
import { operatorReference } from "#sql/types/extension-references.ts";
import { findExtension } from "#sql/types/extensions.ts";
import { lostColumn, lostViews, type LostObject } from "./views/lost-views.ts";
import type { SqlFunction } from "#sql/types/function.ts";
import { trigramClassName } from "#sql/types/trigram-terms.ts";
import { findType, formatType, getType, itemTypeOf } from "#sql/types/type.ts";
import { dropColumn } from "./alter-table.ts";
import { dropDependents, shownRelation } from "./foreign-keys/drop-referrers.ts";
import { dropIndexes, takeOids, type SchemaChangeOptions } from "./schema-change.ts";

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

export async function dropExtensions(
  { extensions, cascade, notices }: DropExtensionStatement,
  options: SchemaChangeOptions,
): Promise<void> {
  for (const message of notices) options.notice(message);
  const [only] = extensions.length === 1 ? extensions : [];
  const subject = only && `extension ${only.extension.name}`;
  const uses = extensions.flatMap((one) => usesOfExtension(one, options));
  const views = lostViews(
    options,
    extensions.flatMap((one) => lostWith(one, options)),
  );
  dropDependents(options, [], { subject, cascade, others: uses, views });
  for (const use of uses) await use.remove();
  const { catalog } = options.run;
  for (const { schema, extension } of extensions) {
    const current = catalog.snapshot.findSchemaById(schema.id) ?? schema;
    const left = current.extensions?.filter(({ oid }) => oid !== extension.oid);
    catalog.putSchema({ ...current, extensions: left });
  }
}

/** What of an extension views may need: its functions, its types, and columns of these. */
export function lostWith(
  { extension }: CreatedExtension,
  options: SchemaChangeOptions,
): readonly LostObject[] {
  const columns = options.run.catalog.snapshot.tables.flatMap((table) =>
    table.columns
      .filter(({ type }) => getType(type.oid).extension === extension.name)
      .map(({ id, name }) => {
        return lostColumn(table.id, id, `column ${name} of table ${shownRelation(options, table)}`);
      }),
  );
  const called = callablesOf(extension.name).map(({ name, isIn }): LostObject => ({
    name,
    isNeededBy: ({ sql }) => isIn(sql),
  }));
  const type: LostObject = {
    name: `type ${extension.name}`,
    isNeededBy: ({ sql }) => sql.includes(`::${extension.name}`),
  };
  return [...called, type, ...columns];
}

/** Something that calls a function of an extension and cannot be without it. */
export interface ExtensionUse {
  readonly table: TableDescriptor;
  /** As `dropDependents` has it. */
  readonly name: string;
  readonly needs: string;
  remove(): void | Promise<unknown>;
}

export function usesOfExtension(
  { extension }: CreatedExtension,
  options: SchemaChangeOptions,
): readonly ExtensionUse[] {
  const callables = callablesOf(extension.name);
  const { catalog } = options.run;
  refuseInTypes(catalog.snapshot, extension.name);
  return catalog.snapshot.tables.flatMap((table) => {
    if (table.materialized !== undefined) return [];
    const shown = shownRelation(options, table);
    const current = (): TableDescriptor => catalog.snapshot.findTableById(table.id) ?? table;
    const use = (
      name: string,
      sql: string,
      remove: ExtensionUse["remove"],
    ): readonly ExtensionUse[] => {
      const needs = callables.find(({ isIn }) => isIn(sql))?.name;
      return needs === undefined ? [] : [{ table, name, needs, remove }];
    };
    return [
      ...table.checks.flatMap(({ oid, name, conditionSql }) =>
        use(`constraint ${name} on table ${shown}`, conditionSql, () => {
          const checks = current().checks.filter((check) => check.oid !== oid);
          catalog.putTable({ ...current(), checks });
        }),
      ),
      ...table.secondaryIndexes.flatMap((index) => {
        const parts = [...(index.expressions ?? []), ...(index.predicate ? [index.predicate] : [])];
        const sql = parts.map((part) => part.sql).join(" ");
        const name = `index ${index.name}`;
        const remove = (): void => {
          const indexes = [{ table, index }];
          const request = { isConcurrent: false, indexes, cascade: true, notices: [] };
          dropIndexes({ kind: "dropIndex", ...request }, options);
        };
        const hasTrigrams = index.columnOrders?.some(
          (one) => one.operatorClass === trigramClassName,
        );
        if (hasTrigrams !== true || extension.name !== "pg_trgm") return use(name, sql, remove);
        const needs = `operator class ${trigramClassName} for access method gin`;
        return [{ table, name, needs, remove }];
      }),
      ...table.columns.flatMap(({ id, name, generated }) =>
        use(`column ${name} of table ${shown}`, generated?.sql ?? "", () =>
          dropColumn(current(), id, options),
        ),
      ),
      ...table.columns.flatMap(({ id, name, type }) => {
        const { extension: owner } = getType(type.oid);
        if (owner !== extension.name) return [];
        const remove = (): Promise<unknown> => dropColumn(current(), id, options);
        const needs = `type ${findType(type.oid)?.displayName ?? ""}`;
        return [{ table, name: `column ${name} of table ${shown}`, needs, remove }];
      }),
      ...table.columns.flatMap(({ id, name, defaultSql = "" }) =>
        use(`default value for column ${name} of table ${shown}`, defaultSql, () => {
          catalog.putTable(changeColumn(current(), id, { defaultSql: undefined }));
        }),
      ),
    ];
  });
}

function refuseInTypes({ types }: CatalogSnapshot, extension: string): void {
  const isOwn = ({ type }: Pick<AttributeDescriptor, "type">): boolean =>
    findType(itemTypeOf(type.oid) ?? type.oid)?.extension === extension;
  const user = types.find((type) =>
    type.kind === "domain"
      ? isOwn({ type: type.base })
      : type.kind === "composite" && type.attributes.some(isOwn),
  );
  if (user === undefined) return;
  throw notSupported(`dropping extension "${extension}" under ${user.kind} type "${user.name}"`);
}

/** A function or operator, named as in messages. */
interface Callable {
  readonly name: string;
  /** Whether a stored expression calls it. That has a bare name before each parenthesis. */
  readonly isIn: (sql: string) => boolean;
}

function callablesOf(extensionName: string): readonly Callable[] {
  const { functions = [], operators = [] } = findExtension(extensionName) ?? {};
  const callable = (
    kind: string,
    fn: SqlFunction,
    isCalled: (code: string) => boolean,
  ): Callable => ({
    name: `${kind} ${fn.name}(${fn.argTypes.map((oid) => formatType(oid)).join(",")})`,
    isIn: (sql) => sql.includes(fn.name) && isCalled(sql.replaceAll(/'(?:[^']|'')*'/g, "''")),
  });
  return [
    ...functions
      .filter(({ name }) => name !== "gen_random_uuid")
      .map((fn) => callable("function", fn, (code) => new RegExp(`\\b${fn.name}\\(`).test(code))),
    ...operators.map((fn) =>
      callable("operator", fn, (code) => code.includes(operatorReference(fn.name, fn.argTypes[0]))),
    ),
  ];
}
