import { SqlError } from "#base/errors.ts";
import { generatedFrom } from "#catalog/changed-table.ts";
import { readsColumn, type TableDescriptor } from "#catalog/descriptor.ts";
import type { Referrer } from "#catalog/relations.ts";
import { quoteIdentifier } from "#sql/types/object-names.ts";
import type { DropOptions } from "#sql/execute/drop-options.ts";
import { removeOwner, shownOwner, type LostView } from "#sql/execute/views/lost-views.ts";

/** A foreign key that cannot stay when something is dropped. */
export interface Dependent extends Referrer {
  /** What of the dropped it needs, as `table orders`. */
  readonly needs: string;
}

export interface DropRequest {
  /** What is dropped, as `table orders`; undefined: several objects. */
  readonly subject: string | undefined;
  readonly cascade: boolean;
  /** Whatever else depends on it, as `table orders`, each with what it needs. */
  readonly others?: readonly { readonly name: string; readonly needs: string }[];
  readonly views?: readonly LostView[];
}

/** The name of a table or sequence in the words of PostgreSQL: with its schema, if that is not in the search path. */
export function shownRelation(
  { run }: DropOptions,
  { id, name }: { readonly id: number; readonly name: string },
): string {
  return run.context.catalog.relationName(id) ?? quoteIdentifier(name);
}

/** The foreign keys of other tables to these. Of what is dropped together, the last goes first. */
export function dependentsOf(
  options: DropOptions,
  tables: readonly TableDescriptor[],
): readonly Dependent[] {
  const ids = new Set(tables.map(({ id }) => id));
  const { snapshot } = options.run.catalog;
  return tables.toReversed().flatMap((table) =>
    snapshot
      .referrersOf(table.id)
      .filter(({ child }) => !ids.has(child.id))
      .map((referrer) => ({ ...referrer, needs: `table ${shownRelation(options, table)}` })),
  );
}

/** Drops foreign keys and views with what they refer to. 2BP01 without CASCADE. */
export function dropDependents(
  options: DropOptions,
  dependents: readonly Dependent[],
  { subject, cascade, others = [], views = [] }: DropRequest,
): void {
  const all = [
    ...others,
    ...views.map(({ owner, needs }) => ({ name: shownOwner(options, owner), needs })),
    ...dependents.map(({ child, key, needs }) => {
      return { name: `constraint ${key.name} on table ${shownRelation(options, child)}`, needs };
    }),
  ];
  const [first] = all;
  if (first === undefined) return;
  if (!cascade) {
    throw new SqlError(
      "dependent_objects_still_exist",
      subject === undefined
        ? "cannot drop desired object(s) because other objects depend on them"
        : `cannot drop ${subject} because other objects depend on it`,
      {
        detail: all.map(({ name, needs }) => `${name} depends on ${needs}`).join("\n"),
        hint: "Use DROP ... CASCADE to drop the dependent objects too.",
      },
    );
  }
  const lines = all.map(({ name }) => `drop cascades to ${name}`);
  if (lines.length === 1) options.notice(lines.join());
  else {
    options.notice(`drop cascades to ${lines.length} other objects`, undefined, lines.join("\n"));
  }
  const { catalog } = options.run;
  for (const { owner } of views) removeOwner(options, owner);
  for (const { child, key } of dependents) {
    const table = catalog.snapshot.findTableById(child.id);
    if (table === undefined) continue;
    const foreignKeys = table.foreignKeys?.filter(({ oid }) => oid !== key.oid);
    catalog.putTable({ ...table, foreignKeys });
  }
}

/** The foreign keys to a column, to one that is generated from it, or to an index that includes either. Its own go with it. */
export function dependentsOnColumn(
  options: DropOptions,
  table: TableDescriptor,
  column: { readonly id: number; readonly name: string },
): readonly Dependent[] {
  const lost = [column, ...generatedFrom(table, column.id)];
  return options.run.catalog.snapshot.referrersOf(table.id).flatMap(({ child, key }) => {
    if (child.id === table.id && lost.some(({ id }) => key.columnIds.includes(id))) return [];
    const named = lost.find(({ id }) => key.parentColumnIds.includes(id));
    if (named !== undefined) {
      return [
        { child, key, needs: `column ${named.name} of table ${shownRelation(options, table)}` },
      ];
    }
    const index = table.secondaryIndexes.find(({ oid }) => oid === key.parentIndexOid);
    const isLost = index !== undefined && lost.some(({ id }) => readsColumn(index, id));
    return isLost ? [{ child, key, needs: `index ${index.name}` }] : [];
  });
}

/** Drops the foreign keys to a column of the table, or to one of its indexes. Returns the table without its own. */
export function dropKeysTo(
  options: DropOptions,
  table: TableDescriptor,
  target:
    | { readonly kind: "column"; readonly id: number; readonly name: string }
    | { readonly kind: "index"; readonly oid: number; readonly name: string },
  request: DropRequest,
): TableDescriptor {
  const { catalog } = options.run;
  const dependents =
    target.kind === "column"
      ? dependentsOnColumn(options, table, target)
      : catalog.snapshot
          .referrersOf(table.id)
          .filter(({ key }) => key.parentIndexOid === target.oid)
          .map((referrer) => ({ ...referrer, needs: `index ${target.name}` }));
  dropDependents(options, dependents, request);
  return catalog.snapshot.findTableById(table.id) ?? table;
}
