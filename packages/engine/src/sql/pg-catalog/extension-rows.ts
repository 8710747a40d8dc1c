import { builtinOids } from "#catalog/builtin-objects.ts";
import { createdExtensions } from "#catalog/extension.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import { functionsUnder } from "#sql/bind/extension.ts";
import { functionsWithOids } from "#sql/execute/function-oids.ts";
import { extensions, findExtension, plpgsql } from "#sql/types/extensions.ts";
import type { SqlFunction } from "#sql/types/function.ts";
import type { FunctionRegistry } from "#sql/types/registry.ts";
import { supportFunctions } from "#sql/types/support-functions.ts";
import { builtinTypes } from "#sql/types/type.ts";
import { catalogOids } from "./catalog-oids.ts";
import { extensionClasses } from "./operator-class-rows.ts";
import type { NamedRow, RelationRows, RowSource } from "./virtual-relation.ts";

/** PostgreSQL gives plpgsql one of the oids below those of users. */
const plpgsqlOid = 13_559;
export const plpgsqlLanguage = 13_563;

function* extensionRows({ snapshot }: RowSource): Generator<NamedRow> {
  const common = { extowner: builtinOids.role };
  yield {
    ...common,
    oid: plpgsqlOid,
    extname: plpgsql.name,
    extnamespace: builtinOids.pgCatalog,
    extrelocatable: false,
    extversion: plpgsql.version,
  };
  for (const { schema, extension } of createdExtensions(snapshot)) {
    yield {
      ...common,
      oid: extension.oid,
      extname: extension.name,
      extnamespace: schema.id,
      extrelocatable: true,
      extversion: extension.version,
    };
  }
}

function* availableExtensionRows({ snapshot }: RowSource): Generator<NamedRow> {
  const created = createdExtensions(snapshot);
  for (const { name, version, comment } of extensions) {
    const installed = created.find(({ extension }) => extension.name === name)?.extension;
    yield {
      name,
      default_version: version,
      installed_version: name === plpgsql.name ? version : (installed?.version ?? null),
      comment,
    };
  }
}

/** Each extension has one version. In the order of the columns of pg_available_extension_versions(). */
export const extensionVersions = extensions.map(({ name, version, comment }) => {
  const schema = name === plpgsql.name ? "pg_catalog" : null;
  const relocatable = schema === null;
  return {
    name,
    version,
    superuser: true,
    trusted: true,
    relocatable,
    schema,
    requires: null,
    comment,
  };
});

function* availableVersionRows({ snapshot }: RowSource): Generator<NamedRow> {
  const installed = [plpgsql, ...createdExtensions(snapshot).map(({ extension }) => extension)];
  for (const row of extensionVersions) {
    yield { ...row, installed: installed.some(({ name }) => name === row.name) };
  }
}

/** The oids of the schemas that extensions have put their functions in. What is built in as well stays in pg_catalog. */
export function schemasOfFunctions(
  snapshot: CatalogSnapshot,
  builtIn: FunctionRegistry,
): ReadonlyMap<SqlFunction, number> {
  return new Map(
    createdExtensions(snapshot).flatMap(({ schema, extension }) =>
      (findExtension(extension.name)?.functions ?? [])
        .filter((fn) => !builtIn.functions(fn.name).includes(fn))
        .map((fn) => [fn, schema.id] as const),
    ),
  );
}

/** The comments on extensions, by their oids. */
export function extensionComments(snapshot: CatalogSnapshot): ReadonlyMap<number, string> {
  const created = createdExtensions(snapshot).flatMap(
    ({ extension: { oid, comment } }): (readonly [number, string])[] =>
      comment === undefined ? [] : [[oid, comment]],
  );
  return new Map([[plpgsqlOid, plpgsql.comment], ...created]);
}

export function* extensionDescriptionRows({ snapshot }: RowSource): Generator<NamedRow> {
  for (const [objoid, description] of extensionComments(snapshot)) {
    yield { objoid, classoid: catalogOids.pgExtension, description };
  }
}

/** What extensions have brought goes with them. pg_dump leaves it to CREATE EXTENSION. */
export function* extensionDependRows({ snapshot, context }: RowSource): Generator<NamedRow> {
  const depends = (oid: number) => {
    return { refclassid: catalogOids.pgExtension, refobjid: oid, deptype: "e" };
  };
  yield { classid: catalogOids.pgLanguage, objid: plpgsqlLanguage, ...depends(plpgsqlOid) };
  for (const { oid, name } of supportFunctions) {
    if (!name.startsWith("plpgsql_")) continue;
    yield { classid: catalogOids.pgProc, objid: oid, ...depends(plpgsqlOid) };
  }
  const created = createdExtensions(snapshot);
  if (created.length === 0) return;
  const builtIn = context.server.functions;
  const functionOids = new Map<SqlFunction, number>();
  for (const [oid, fn] of functionsWithOids(functionsUnder(snapshot, builtIn))) {
    functionOids.set(fn, oid);
  }
  for (const { schema, extension } of created) {
    yield {
      classid: catalogOids.pgExtension,
      objid: extension.oid,
      refclassid: catalogOids.pgNamespace,
      refobjid: schema.id,
      deptype: "n",
    };
    for (const { extension: owner, oid, familyOid } of extensionClasses) {
      if (owner !== extension.name) continue;
      yield { classid: catalogOids.pgOpclass, objid: oid, ...depends(extension.oid) };
      yield { classid: catalogOids.pgOpfamily, objid: familyOid, ...depends(extension.oid) };
    }
    for (const type of builtinTypes) {
      if (type.extension !== extension.name || type.elementOid !== 0) continue;
      yield { classid: catalogOids.pgType, objid: type.oid, ...depends(extension.oid) };
    }
    for (const fn of findExtension(extension.name)?.functions ?? []) {
      if (builtIn.functions(fn.name).includes(fn)) continue;
      const objid = functionOids.get(fn);
      if (objid !== undefined) {
        yield { classid: catalogOids.pgProc, objid, ...depends(extension.oid) };
      }
    }
  }
}

export const extensionRelationRows: RelationRows = {
  pg_extension: extensionRows,
  pg_available_extensions: availableExtensionRows,
  pg_available_extension_versions: availableVersionRows,
};
