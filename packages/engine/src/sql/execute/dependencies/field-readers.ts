import { isSqlError, notSupported } from "#base/errors.ts";
import { withChanges, type ObjectChange } from "#catalog/object-change.ts";
import type { CatalogSnapshot } from "#catalog/snapshot.ts";
import type { BindCatalog } from "#sql/bind/bind-catalog.ts";
import { bindStoredExpressions } from "#sql/bind/bind-statement.ts";
import { bindStoredCheck } from "#sql/bind/domain-check.ts";
import { bindStoredQuery } from "#sql/bind/views/view-item.ts";
import { withoutText } from "#sql/bind/without-text.ts";
import { bindCatalogOf } from "#sql/execute/bind-catalog-of.ts";
import { statementContext } from "#sql/execute/statement-context.ts";
import { queryOf, queryOwners } from "#sql/execute/views/query-owners.ts";
import type { EvalContext } from "#sql/types/function.ts";
import type { DropOptions } from "./drop-options.ts";
import { columnsOf, relationObject, shownObject, type SchemaObject } from "./schema-object.ts";

/*
 * A column of a table or view is also a field of its rows, as in `(old_row).total`. Stored texts have such a field by its name, and
 * do not say whose it is. So its readers are those that can no longer be bound when it has another name.
 */

interface Reader {
  readonly object: SchemaObject;
  bind(catalog: BindCatalog): unknown;
}

export function fieldReaders(
  snapshot: CatalogSnapshot,
  context: EvalContext,
  { ownerId, id }: SchemaObject,
): readonly SchemaObject[] {
  const name = columnsOf(snapshot, ownerId)
    .find((one) => one.id === id)
    ?.name.replaceAll('"', '""');
  if (name === undefined) return [];
  const suspects = [...readers(snapshot, (sql) => sql.includes(name) && /[)\]]\./.test(sql))];
  if (suspects.length === 0) return [];
  const renamed = withChanges(snapshot, renaming(snapshot, ownerId, id));
  const binds = (reader: Reader, under: CatalogSnapshot): boolean => {
    try {
      reader.bind({ ...bindCatalogOf(statementContext(context)), snapshot: under });
      return true;
    } catch (error) {
      if (isSqlError(error)) return false;
      throw error;
    }
  };
  return suspects
    .filter((one) => !binds(one, renamed) && binds(one, snapshot))
    .map(({ object }) => object);
}

/** Gives the column a name that no text can have. */
function renaming(
  snapshot: CatalogSnapshot,
  id: number,
  columnId: number,
): readonly ObjectChange[] {
  const renamed = <Column extends { readonly id: number }>(columns: readonly Column[]): Column[] =>
    columns.map((one) => (one.id === columnId ? { ...one, name: "" } : one));
  const owner = snapshot.findRelationById(id);
  switch (owner?.kind) {
    case "table":
      return [
        { kind: "table", id, after: { ...owner.table, columns: renamed(owner.table.columns) } },
      ];
    case "view":
      return [{ kind: "view", id, after: { ...owner.view, columns: renamed(owner.view.columns) } }];
    case "composite":
      return [
        { kind: "type", id, after: { ...owner.type, attributes: renamed(owner.type.attributes) } },
      ];
    default:
      return [];
  }
}

/** 0A000 if another name for the column would break a view or check. */
export function requireRenamable(
  { run: { catalog, context } }: DropOptions,
  column: SchemaObject,
): void {
  const [reader] = fieldReaders(catalog.snapshot, context, column);
  if (reader === undefined) return;
  const shown = (object: SchemaObject) => shownObject(object, catalog.snapshot, context.catalog);
  throw notSupported(
    `renaming ${shown(column)} while ${shown(reader)} reads it as a field of a row`,
  );
}

function* readers(
  snapshot: CatalogSnapshot,
  isSuspect: (sql: string) => boolean,
): Generator<Reader> {
  for (const owner of queryOwners(snapshot)) {
    const query = queryOf(owner);
    if (!isSuspect(query.sql)) continue;
    yield {
      object: relationObject(owner.view.id),
      bind: (catalog) => bindStoredQuery(withoutText(catalog), 0, query),
    };
  }
  for (const owner of [...snapshot.tables, ...snapshot.types]) {
    if (!("checks" in owner)) continue;
    for (const { oid, conditionSql } of owner.checks) {
      if (!isSuspect(conditionSql)) continue;
      yield {
        object: { kind: "constraint", ownerId: owner.id, id: oid },
        bind: (catalog) =>
          "base" in owner
            ? bindStoredCheck(owner, conditionSql, catalog.snapshot)
            : bindStoredExpressions(catalog, {
                ...owner,
                checks: owner.checks.filter((one) => one.oid === oid),
              }),
      };
    }
  }
}
